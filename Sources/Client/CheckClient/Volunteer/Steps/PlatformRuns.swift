/// How a volunteer ends a request to a platform. Every wait happens between runs, while leases are renewed as usual.
extension Volunteer {
    /// The users of each lease that a run has left without an answer.
    private typealias Unanswered = [(lease: String, users: [UserReference])]

    /// Starts no run and takes no lease until the platform's rate limit has room again.
    mutating func pauseForRateLimit(seconds: Double) {
        runs.rest(seconds, now: agenda.now)
        guard seconds >= Limits.shownWaitSeconds else { return }
        let text = "the platform's rate limit is used up; continuing in \(Wording.duration(seconds: seconds))"
        waits.announce(.window, text, in: &agenda)
    }

    /// The checker cannot judge this user, and asking again would not help.
    mutating func skip(_ name: String, of id: String) {
        if leases[id]?.hasLists == true {
            return giveUpList(of: name, in: id, because: "the platform refuses to show it")
        }
        leases.change(id) { lease in
            for user in lease.takeBack([name]) { lease.setAside(user.screenName) }
        }
        remark(
            .checkerRemark("the platform does not tell who may write to \(name), so that user is given back"), on: id)
    }

    mutating func endPlatformRun(_ name: String, failure: PlatformFailure?) {
        if case .program = runs.kind, case .wait(let seconds) = failure { return postponeRun(of: name, by: seconds) }
        guard let run = runs.end(name) else { return }
        var left: Unanswered = []
        for id in run.leases {
            leases.change(id) { lease in
                left.append((id, lease.takeBack(run.names(in: id).sorted())))
                if !runs.hasRun(for: id) { lease.endRun() }
            }
        }

        if let charge = run.pageCharge {
            if failure?.mayBeCharged != true { spending.refund(charge) }
        } else if !configuration.isPaying || failure?.mayBeCharged == false {
            spending.refund(left.reduce(0) { $0 + $1.users.count })
        }

        guard !isStopping else { return }
        if let failure { retry(left, of: run, after: failure) } else { retryOmitted(left, of: run) }
    }

    private mutating func retryOmitted(_ left: Unanswered, of run: RunSchedule.Run) {
        counters.outlook.noteRequest(taking: agenda.now - run.startedAt)
        for (id, users) in left {
            let givenUp = leases.change(id) { $0.retryOmitted(users) } ?? 0
            if givenUp > 0 { agenda.say(.unanswered(users: givenUp)) }
        }
        if left.contains(where: { !$0.users.isEmpty }), runs.isFirstToFail(run) { runs.backOff(now: agenda.now) }
    }

    private mutating func retry(_ left: Unanswered, of run: RunSchedule.Run, after failure: PlatformFailure) {
        // After a fault they are tried last, because one of them may have caused it.
        for (id, users) in left { leases.change(id) { $0.retry(users, first: failure.isWait) } }
        switch failure {
        case .wait(let seconds): pauseForRateLimit(seconds: seconds)
        case .temporary(let reason, let mayBeCharged):
            if mayBeCharged, configuration.isPaying { runs.noteChargedFailure() }
            if runs.isFirstToFail(run) { handleOutage(reason) }
        case .permanent(let reason, _): stop(.failed(reason))
        case .listsRefused(let reason): stopLists(because: reason)
        }
    }

    /// The last words of a volunteer whose platform keeps failing.
    static func adviceAfter(failures: Int, _ reason: String) -> String {
        "\(failures) requests in a row failed: \(reason); check the connection to the platform and start again"
    }

    private mutating func handleOutage(_ reason: String) {
        counters.crashes += 1
        runs.backOff(now: agenda.now)
        let checker = runs.checker
        let counted = checker.hasWorked ? checker.chargedFailures : checker.failures
        guard counted < Limits.platformFailuresBeforeExit else {
            return stop(.failed(Self.adviceAfter(failures: checker.failures, reason)))
        }

        let pause = Wording.duration(seconds: checker.restUntil - agenda.now)
        if !agenda.hasJustWoken { agenda.say(.checkerFailed("\(reason); trying again in \(pause)")) }
        if checker.seemsDown {
            for lease in leases.all { giveUp(lease.id) }
        }
    }
}
