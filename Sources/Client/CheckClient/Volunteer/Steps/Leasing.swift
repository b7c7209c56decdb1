import API

/// How a volunteer gets leases, and parts with them.
extension Volunteer {
    // MARK: Asking

    private var demand: LeaseDemand.Amount {
        guard requests.finalRefusal == nil else { return (0, nil) }
        return LeaseDemand(
            configuration: configuration, leases: leases.all, service: services.next,
            isForLists: services.isNextForLists, checker: runs.checker, cap: requests.cap, outlook: counters.outlook,
            now: agenda.now
        ).amount
    }

    private var affordableUsers: Int {
        spending.affordableUsers(beside: leases.withoutStranded(now: agenda.now), now: agenda.now)
    }

    /// Whether it works on several leases at once, and holds some. They end within seconds.
    private var isBusy: Bool { runs.kind.isConcurrent && leases.hasReachable }

    /// Whether it may wait in long polls. The volunteer of `check` ends when it finds no work, so it need not.
    private var mayIdle: Bool { !configuration.isAlone && !leases.hasReachable }

    /// How long the next request may wait for work.
    private var waitSeconds: Int {
        if mayIdle, let seconds = services.idleSeconds { return seconds }

        // A wait would keep the volunteer from learning that only list tasks are waiting.
        guard listRefusal.reason == nil, !isBusy else { return 0 }
        guard services.names.count > 1 else { return Limits.leaseWaitSeconds }
        return mayIdle && services.isAtEndOfEmptyRound ? Limits.idlePollSeconds.first : 0
    }

    mutating func wantsLeases() -> Bool {
        guard requests.isDue(mayIdle: mayIdle, in: &agenda), agenda.isDue(runs.checker.restUntil) else { return false }
        return !spending.isUsedUp && affordableUsers > 0 && demand.leases > 0
    }

    mutating func askForLeases() {
        guard wantsLeases() else { return }
        guard agenda.isDue(runs.window.nextMoment(now: agenda.now)) else {
            return waits.announceWait(for: runs.window, in: &agenda)
        }

        let (count, users) = demand
        var request = LeaseRequest(service: services.next, count: count, waitSeconds: waitSeconds)
        if configuration.onlyConfirms { request.onlyConfirm = true }
        request.leaseSeconds = configuration.leaseSeconds
        request.maxUsers = users
        let inHand = leases.withoutStranded(now: agenda.now)
        spending.fit(&request, isForLists: services.isNextForLists, beside: inHand, now: agenda.now)
        if waitSeconds > 0, services.names.count > 1 { request.watchOthers = true }
        requests.send(request, isIdlePoll: mayIdle && services.idleSeconds != nil, in: &agenda)
    }

    mutating func take(_ grant: Grant) {
        let service = requests.service ?? services.names.first ?? ""
        let wait = requests.wait(endingAt: agenda.now)
        if isWorking { isRegisteringAgain = false }
        requests.note(grant)
        waits.note(grant, of: service)
        stopIfOnlyListsWait(after: grant, of: service)

        let new = grant.leases.filter { leases[$0.id] == nil }
        guard !new.isEmpty else { return takeEmpty(grant, of: service, after: wait) }

        for lease in new { hold(lease) }
        services.advanceAfterGrant()
        requests.pause(leases.pause(afterGrantOf: new.count), now: agenda.now)
        waits.endAfterGrant()
        agenda.say(.granted(leases: new.count, users: new.reduce(0) { $0 + $1.users.count }))
    }

    private mutating func takeEmpty(_ grant: Grant, of service: String, after wait: LeaseRequests.Wait) {
        services.noteWork(in: grant.servicesWithWork ?? [], now: agenda.now)
        let isAtCap = grant.outstanding >= grant.cap
        if isAtCap {
            leases.makeRoom(in: service, cap: requests.cap, now: agenda.now)
            if runs.kind.isConcurrent { requests.noteCap() }
        }

        // The held leases may be the reason for a limit, so a busy volunteer asks again soon.
        let longestPause = isBusy && !grant.lacksWork ? Limits.idleRetrySeconds : .infinity
        let asked = min(grant.retryAfterSeconds ?? 1, longestPause)
        guard let pause = services.advance(after: grant, of: service, wait: wait, delay: asked, mayIdle: mayIdle) else {
            return
        }
        requests.pauseAfterRound(pause, now: agenda.now)

        if grant.emptyReason == .noWork, !isStopping { stopIfTrialIsOver() }
        guard leases.isEmpty, !isStopping else { return }
        waits.announceNoGrant(
            grant, from: services.names, pause: pause.seconds, clockOffset: leases.clockOffset, in: &agenda)
    }

    mutating func leasingFailed(_ error: ClientError) {
        // The outcome is unknown. If a lease was granted, it will expire.
        if isStopping, error.isTransient { return requests.finish() }

        if error.isThrottle, let seconds = error.retryAfter {
            // It asks again earlier, because an operator may lift the throttle. That does not count against the client.
            requests.pause(min(seconds, Limits.longestPauseSeconds), now: agenda.now)
            waits.announceThrottle(seconds: seconds, in: &agenda)
        } else if error.kind == .quarantined {
            requests.pause(Limits.quarantinePauseSeconds, now: agenda.now)
            waits.announce(.quarantine, "\(error)", in: &agenda)
        } else if error.kind == .idempotencyMismatch {
            requests.retry(after: error, in: &agenda)
        } else if error.isTransient {
            requests.retry(after: error, in: &agenda)
            waits.announceRetry(.leasing, "cannot get a lease yet", error, in: &agenda)
        } else {
            if !services.drop(requests.service) { requests.stop(after: error) }
            requests.finish()
        }
    }

    // MARK: Resuming

    /// Takes the client's leases, to resume work after a restart or a new registration.
    mutating func takeListing(_ listed: [Lease]) {
        leases.noteListing()
        switch phase {
        case .listingLeases:
            isRegisteringAgain = false
            phase = .working
            let live = Set(listed.map(\.id))
            for lease in leases.all where !live.contains(lease.id) && !lease.isReporting { lose(lease.id) }
            resume(listed)
            leases.forgetEnded()
        case .working:
            resume(listed)
            leases.forgetEnded()
        case .registering, .stopping, .finished: break
        }
    }

    /// Resumes a saved lease that was asked for by its id.
    mutating func takeSaved(_ lease: Lease) {
        if !isStopping, leases.isOwn(lease), leases[lease.id] == nil, services.names.contains(lease.service) {
            hold(lease)
            agenda.say(.resumed(leases: 1, users: lease.users.count))
        }
        leases.endInquiry(about: lease.id)
    }

    /// Resumes this process's own leases, and adopts leases past their deadline. A live process with the same profile
    /// would have renewed or returned those.
    private mutating func resume(_ listed: [Lease]) {
        let unheld = listed.filter { leases[$0.id] == nil && services.names.contains($0.service) }
        let neglected = unheld.filter { !leases.isOwn($0) && $0.state == "dead" }
        for lease in unheld where leases.isOwn(lease) { hold(lease) }
        for lease in neglected.prefix(demand.leases) where lease.users.count <= affordableUsers { hold(lease) }

        let resumed = unheld.filter(leases.isOwn)
        if !resumed.isEmpty {
            agenda.say(.resumed(leases: resumed.count, users: resumed.reduce(0) { $0 + $1.users.count }))
        }

        let others = unheld.filter { !leases.isOwn($0) }
        leases.watch(others, in: &agenda)
        guard !others.isEmpty else { return }
        let text =
            "\(others.count) of this volunteer's leases belong to another process with the same profile; "
            + "this process takes them over if they are not renewed"
        waits.announce(.others, text, in: &agenda)
    }

    // MARK: Holding

    private mutating func hold(_ lease: Lease) {
        // The service has got this setting since the last listing.
        let needsOtherChecker = lease.ownChecker == true && configuration.platform != nil
        leases.add(lease, direction: services.direction(of: lease), now: agenda.now) { held in
            if needsOtherChecker { held.leaveOut { _ in true } }
            spending.reusePaidResults(in: &held, now: agenda.now)
        }
        // The same bucket may come back, and its first user may be the one that makes the checker fail.
        if runs.checker.seemsDown { leases.change(lease.id) { $0.rotate(by: runs.checker.failures) } }
        counters.leases += 1
        if lease.maxConnections == nil { listRefusal.noteVerdicts() }
        // A lease for lists may have been on its way.
        giveUpRefusedLists()

        guard needsOtherChecker, !services.drop(lease.service) else { return }
        stop(.failed("the service \(lease.service) has ownChecker=true; give its checker with --checker exec:COMMAND"))
    }

    /// Removes a lease that has ended normally.
    mutating func end(_ lease: String) {
        guard let ended = leases.end(lease, now: agenda.now) else { return }
        requests.noteEndOfLease(now: agenda.now)
        // A checker that has answered everything ends by itself.
        if !ended.isChecked { cancelRuns(of: lease) }
    }

    /// Removes a lease that the cluster no longer accepts.
    mutating func lose(_ lease: String, after error: ClientError? = nil) {
        if leases.lose(lease, after: error, wokeAt: agenda.wokeAt) { cancelRuns(of: lease) }
    }

    /// Ends the work on a lease. Its next report gives back what has no result.
    mutating func giveUp(_ lease: String) {
        leases.change(lease) { $0.giveUp() }
        cancelRuns(of: lease)
    }

    /// Once a limit is reached and the checker is idle, gives back what is left. The limit of the run also ends the
    /// volunteer, after its last report has arrived.
    mutating func enforceLimits() {
        guard runs.isIdle else { return }
        if spending.available(now: agenda.now) == 0 {
            // A list that has begun is finished if its pages are free.
            for lease in leases.all where !lease.isChecked && (configuration.isPaying || !lease.isPaging) {
                giveUp(lease.id)
            }
        }

        if spending.isUsedUp {
            guard leases.isEmpty, !requests.isUnderWay else { return }
            if let failure = runs.checker.failedRuns.failureOfTrial { return finish(Self.brokenChecker(failure)) }
            agenda.say(.limitReached(users: configuration.limit ?? spending.lookUps))
            finish(.stopped)
        } else if let reopening = spending.reopening(now: agenda.now) {
            let pause = Wording.duration(seconds: reopening - agenda.now)
            waits.announce(.dailyLimit, "the limit per day is reached; continuing in \(pause)", in: &agenda)
        }
    }

    // MARK: Refused lists

    /// Gives back the leases for lists, and asks for no more of them.
    mutating func stopLists(because reason: String) {
        guard services.dropLists(including: leases.all.filter(\.hasLists).map(\.service)) else {
            return stop(.failed(reason))
        }
        listRefusal.begin(because: reason)
        giveUpRefusedLists()
    }

    private mutating func giveUpRefusedLists() {
        guard listRefusal.reason != nil else { return }
        for lease in leases.all where lease.hasLists { giveUp(lease.id) }
        listRefusal.announceIfWorkGoesOn(in: &agenda)
    }

    private mutating func stopIfOnlyListsWait(after grant: Grant, of service: String) {
        guard isWorking else { return }
        let holdsLists = leases.all.contains { $0.hasLists }
        let failure = listRefusal.failure(
            after: grant, of: service, among: services.names, holdsLists: holdsLists, in: &agenda)
        if let failure { stop(.failed(failure)) }
    }
}
