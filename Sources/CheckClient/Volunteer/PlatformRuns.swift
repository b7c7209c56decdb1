/// How a volunteer runs the checker of a platform.
///
/// One run is one batch of users, and only one runs at a time. So the rate limit in the last answer is exact, and a
/// failure costs one request at most. Every wait happens between runs, while leases are renewed as usual.
extension Volunteer {
    /// Starts the next run, if the platform and the volunteer's limits allow it.
    mutating func startPlatformRun(_ platform: PlatformTerms, now: Double) {
        guard runs.isEmpty, now >= restUntil, backlog < Limits.unreportedResults else { return }
        for (place, lease) in leases.enumerated() where runs.isEmpty && !lease.waiting.isEmpty && now < lease.deadline {
            if let service = lease.listService {
                startListRun(at: place, of: service, platform, now: now)
            } else {
                let count = min(lease.waiting.count, platform.usersPerRequest, budget.available(now: now))
                if count > 0 { startRun(at: place, users: count, now: now) }
            }
        }
    }

    /// Starts no run and takes no lease until the platform's rate limit has room again.
    mutating func pauseForRateLimit(seconds: Double, now: Double) {
        restUntil = max(restUntil, now + seconds)
        guard seconds >= Limits.shownWaitSeconds else { return }
        say(
            waitingFor: .window,
            "the platform's rate limit is used up; continuing in \(VolunteerNotice.duration(seconds))")
    }

    /// The checker cannot judge this user, and asking again would not help.
    mutating func skip(_ screenName: String, of lease: String) {
        if let place = leases.firstIndex(where: { $0.id == lease && $0.hasLists }) {
            leases[place].giveUpList(of: screenName)
            return say(.listGivenBack(screenName: screenName, "the platform refuses to show it"))
        }
        change(lease) { lease, _ in
            if lease.beingChecked.removeValue(forKey: screenName.lowercased()) != nil { lease.unanswered += 1 }
        }
        remark(.checkerRemark("the platform does not tell who may write to \(screenName); given back"), on: lease)
    }

    mutating func endPlatformRun(of lease: String, failure: PlatformFailure?, now: Double) {
        guard runs.removeValue(forKey: lease) != nil else { return }
        isWorkSaved = false
        var left: [UserReference] = []
        change(lease) { lease, _ in
            left = lease.beingChecked.values.sorted { $0.screenName < $1.screenName }
            lease.beingChecked = [:]
            lease.run = .none(notBefore: now)
        }
        if let charge = pageCharge.take() {
            if failure?.mayBeCharged != true { refund(charge) }
        } else if !isPaying || failure?.mayBeCharged == false {
            refund(left.count)
        }
        if case .stopping = phase { return }
        switch failure {
        case nil: askAgain(about: left, of: lease, now: now)
        case .wait(let seconds):
            change(lease) { lease, _ in lease.waiting = (left + Array(lease.waiting))[...] }
            pauseForRateLimit(seconds: seconds, now: now)
        case .temporary(let reason, let mayBeCharged):
            // Behind the lease's other users: one of these may be the cause.
            change(lease) { lease, _ in lease.waiting += left }
            if mayBeCharged, isPaying { chargedFailures += 1 }
            handleOutage(reason, now: now)
        case .permanent(let reason, _): stop(.failed(reason), now: now)
        }
    }

    /// Users that a good answer did not explain get a few more attempts, and are then given back.
    private mutating func askAgain(about users: [UserReference], of lease: String, now: Double) {
        guard !users.isEmpty, let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        for user in users { leases[place].omissions[user, default: 0] += 1 }
        let again = users.filter { leases[place].omissions[$0, default: 0] < Limits.checkerFailures }
        for user in users where !again.contains(user) { leases[place].forgetList(of: user.screenName) }
        leases[place].waiting += again
        leases[place].unanswered += users.count - again.count
        if again.count < users.count { say(.unanswered(users: users.count - again.count)) }
        backOff(now: now)
    }

    private mutating func handleOutage(_ reason: String, now: Double) {
        totals.crashes += 1
        backOff(now: now)
        guard (hasCheckerWorked ? chargedFailures : checkerFailures) < Limits.platformFailuresBeforeExit else {
            let advice = "check the connection to the platform and start again"
            stop(.failed("\(checkerFailures) requests in a row failed: \(reason); \(advice)"), now: now)
            return
        }
        say(.checkerFailed("\(reason); trying again in \(VolunteerNotice.duration(restUntil - now))"))
        if checkerFailures >= Limits.platformFailuresBeforeRelease {
            for place in leases.indices { giveUp(at: place) }
        }
    }

    /// Pauses for 1, 2, 4, ... seconds. A result starts the sequence again.
    private mutating func backOff(now: Double) {
        restUntil = max(restUntil, now + min(Limits.longestRestSeconds, Double(1 << min(checkerFailures, 10))))
        checkerFailures += 1
    }
}
