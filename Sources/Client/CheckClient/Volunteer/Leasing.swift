import Foundation
import Values

/// How a volunteer registers, and how it takes, renews and reports leases.
extension Volunteer {
    mutating func registered(now: Double) {
        registration.succeeded()
        announcedWaits.remove(.registering)
        say(.registered)
        guard case .registering = phase else { return }
        phase = .listingLeases
    }

    mutating func registrationFailed(_ error: ClientError, now: Double) {
        guard case .registering = phase else { return }
        let isHopeless =
            switch error {
            case .untrusted, .malformedAnswer: leases.isEmpty
            case .refused, .unreachable, .badInput, .cancelled: !error.isTransient
            }
        if isHopeless {
            stop(.failed("cannot register: \(error)"), now: now)
        } else {
            registration.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
            say(waitingFor: .registering, "cannot register yet: \(error)")
        }
    }

    /// Handles a `401`: registers again, then lists the leases that remain.
    mutating func registerAgain(after call: VolunteerCall, now: Double) {
        switch call {
        case .lease: leasing.pause(0, now: now)
        case .listServices: serviceListing.pause(0, now: now)
        case .listLeases: leaseListing.pause(0, now: now)
        case .renew(let lease): change(lease) { lease, _ in lease.renewal.pause(0, now: now) }
        case .report(let lease, _), .giveBack(let lease):
            change(lease) { lease, _ in
                lease.takeBackRows()
                lease.report.pause(0, now: now)
            }
        case .register: break
        }
        // A retry with the same key would replay leases that ended with the old registration.
        if !leasing.inFlight { leaseRequest = nil }
        switch phase {
        case .registering, .finished: return
        case .stopping(_, let outcome): finish(outcome)
        case .listingLeases, .working:
            guard !isRegisteringAgain else {
                stop(
                    .failed(
                        "the cluster refuses this volunteer's token right after registering it; use another profile"),
                    now: now)
                return
            }
            isRegisteringAgain = true
            say(.registeringAgain)
            phase = .registering
        }
    }

    /// Handles the list of the client's leases, to resume work after a restart or a new registration.
    mutating func handleLeaseList(_ listed: [Lease], now: Double) {
        leaseListing.succeeded()
        switch phase {
        case .listingLeases:
            isRegisteringAgain = false
            phase = .working
            let listedIDs = Set(listed.map(\.id))
            for lease in leases where !listedIDs.contains(lease.id) && lease.reporting.isEmpty {
                lose(lease.id)
            }
            resume(listed, now: now)
            ownLeases.formIntersection(leases.map(\.id))
            isWorkSaved = false
        case .working: resume(listed, now: now)
        case .registering, .stopping, .finished: break
        }
    }

    /// Resumes this process's own leases and adopts leases past their deadline. A live process with the same profile
    /// would have renewed or returned those. Other leases are checked again at their deadlines.
    private mutating func resume(_ listed: [Lease], now: Double) {
        let heldIDs = Set(leases.map(\.id))
        let others = listed.filter { !heldIDs.contains($0.id) && services.names.contains($0.service) }
        let own = others.filter { ownLeases.contains($0.id) }
        let neglected = others.filter { !ownLeases.contains($0.id) && $0.state == "dead" }
        for lease in own { hold(lease, now: now) }
        var resumed: [Lease] = own
        for lease in neglected.prefix(wantedLeases(now: now)) where lease.users.count <= affordableUsers(now: now) {
            hold(lease, now: now)
            resumed.append(lease)
        }
        if !resumed.isEmpty {
            say(.resumed(leases: resumed.count, users: resumed.reduce(0) { $0 + $1.users.count }))
        }
        let left = others.filter { lease in !resumed.contains { $0.id == lease.id } }
        let next = left.map { lease in
            let deadline = lease.deadline.timeIntervalSince1970 - clockOffset
            // A dead lease is waiting for a free worker, so check again soon.
            return deadline > now ? deadline : now + max(1, lease.deadline.timeIntervalSince(lease.grantedAt) / 20)
        }.min()
        // Add jitter, so that one process renews the lease first and the others see that.
        checkOtherLeasesAt = next.map { now + ($0 - now) * Double.random(in: 1...1.01, using: &jitter) }
        if !left.isEmpty {
            say(
                waitingFor: .others,
                "\(left.count) of this volunteer's leases belong to another process with the same profile; "
                    + "this process takes them over if they are not renewed")
        }
    }

    /// Lists the leases again when due, because other processes with this profile may have ended.
    mutating func checkOtherLeases(now: Double) {
        guard isDue(checkOtherLeasesAt, now: now), isDue(leaseListing.readyAt, now: now) else { return }
        leaseListing.begin()
        call(.listLeases)
    }

    private mutating func hold(_ lease: Lease, now: Double) {
        let deadline = lease.deadline.timeIntervalSince1970 - clockOffset
        let stated = lease.direction ?? services.directions[lease.service]
        let direction = configuration.direction(of: lease.service, stated: stated)
        var held = HeldLease(lease, direction: direction, deadline: deadline, now: now)
        // If all its users were deleted, the next report ends the lease.
        held.releasing = lease.users.isEmpty
        // Asking for short leases must not shorten the checker's timeout. If the service itself sets a shorter lease, that holds.
        if let asked = configuration.leaseSeconds, lease.deadline >= lease.grantedAt + Double(asked),
            held.patience <= Double(asked) || ownLeases.contains(lease.id)
        {
            held.patience = max(held.patience, Double(ServiceSettings().leaseSeconds))
        }
        if configuration.isAlone, let platform = concurrentPlatform { held.rowsPerReport = platform.usersPerRequest }
        let needsOtherChecker = lease.ownChecker == true && configuration.platform != nil
        if needsOtherChecker {
            held.unanswered = held.waiting.count
            held.waiting = []
        }
        reusePaidResults(in: &held, now: now)
        setAside.apply(to: &held, now: now)
        if configuration.platform != nil, let saved = configuration.saved.lists?[lease.id] {
            held.restore(saved, now: now)
        }
        leases.append(held)
        ownLeases.insert(lease.id)
        isWorkSaved = false
        totals.leases += 1
        if !held.hasLists { hasHeldVerdicts = true }
        applyListRefusal()
        if needsOtherChecker { leave(lease.service, now: now) }
    }

    /// The number of leases to request: one for each worker that will soon have nothing to do.
    func wantedLeases(now: Double) -> Int {
        guard noMoreLeases == nil else { return 0 }
        if trialSize != nil { return leases.allSatisfy(\.isChecked) ? 1 : 0 }
        if let platform = concurrentPlatform { return demand(platform, now: now).leases }
        let supplied = leases.count {
            // A single list may take hours.
            !$0.waiting.isEmpty || $0.beingChecked.count > ($0.hasLists ? 0 : Limits.usersBeforeNextLease)
        }
        return max(0, min(configuration.workers - supplied, min(cap, configuration.workers * 2) - leases.count))
    }

    /// The most users to lease while the checker has not given a result yet.
    private var trialSize: Int? {
        guard configuration.triesCheckerFirst, !checker.hasWorked else { return nil }
        return concurrentPlatform?.usersPerRequest ?? Limits.usersOfFirstRun
    }

    mutating func mayAskForLeases(now: Double) -> Bool {
        isDue(leasing.readyAt, now: now) && isDue(checker.restUntil, now: now) && canAffordLease(now: now)
            && wantedLeases(now: now) > 0
    }

    mutating func askForLeases(now: Double) {
        guard mayAskForLeases(now: now) else { return }
        guard isDue(window.nextMoment(now: now), now: now) else {
            announceWindowWait(now: now)
            return
        }
        if leaseRequest == nil {
            leaseRequests += 1
            let service = configuration.platform == nil ? configuration.service : services.names.first
            // A long poll at one service would keep the volunteer from other services, or from learning that only list
            // tasks are waiting.
            let isBusy: Bool = concurrentPlatform != nil && !leases.isEmpty
            let wait: Int = services.names.count > 1 || listRefusal != nil || isBusy ? 0 : Limits.leaseWaitSeconds
            var request = LeaseRequest(service: service, count: wantedLeases(now: now), waitSeconds: wait)
            if now >= omitsNewFieldsUntil {
                request.leaseSeconds = configuration.leaseSeconds
                request.maxUsers = trialSize ?? concurrentPlatform.flatMap { demand($0, now: now).users }
                fitToLimits(&request, now: now)
            }
            leaseRequest = (request, "\(configuration.keyPrefix)-\(leaseRequests)")
        }
        guard let leaseRequest else { return }
        leasing.begin()
        waitsAtCap = false
        call(.lease(leaseRequest.request, key: leaseRequest.key))
    }

    mutating func granted(_ grant: Grant, now: Double) {
        leasing.succeeded()
        stopIfOnlyListsWait(after: grant, for: leaseRequest?.request.service, now: now)
        coolDowns[leaseRequest?.request.service ?? ""] = grant.coolDownUntil
        if let service = leaseRequest?.request.service ?? services.names.first {
            services.emptyReasons[service] = grant.leases.isEmpty ? grant.emptyReason : nil
        }
        leaseRequest = nil
        cap = max(1, grant.cap)
        let heldIDs = Set(leases.map(\.id))
        let new = grant.leases.filter { !heldIDs.contains($0.id) }
        for lease in new { hold(lease, now: now) }
        // The held leases may be the reason for an empty answer. They end within seconds, so ask again soon.
        let longest: Double = concurrentPlatform != nil && !leases.isEmpty ? Limits.idleRetrySeconds : .infinity
        let pause = services.advance(wasGranted: !new.isEmpty, pause: min(grant.retryAfterSeconds ?? 1, longest))
        if !new.isEmpty {
            leasing.pause(setAside.pause(after: leases.suffix(new.count)), now: now)
            announcedWaits = []
            say(.granted(leases: new.count, users: new.reduce(0) { $0 + $1.users.count }))
        } else if let pause {
            leasing.pause(pause, now: now)
            waitsAtCap = concurrentPlatform != nil && grant.outstanding >= grant.cap
            if leases.isEmpty, !isStopping { announceNoGrant(grant, pause, now: now) }
        }
    }

    var isStopping: Bool { if case .stopping = phase { true } else { false } }

    /// Announces a wait for the platform's limit, unless the wait is short.
    mutating func announceWindowWait(now: Double) {
        let pause = window.nextMoment(now: now) - now
        guard pause >= Limits.shownWaitSeconds else { return }
        let length = VolunteerNotice.duration(window.seconds)
        say(
            waitingFor: .window,
            "the platform's limit of \(window.capacity) users in \(length) is used up; continuing in "
                + VolunteerNotice.duration(pause))
    }

    mutating func leasingFailed(_ error: ClientError, now: Double) {
        if case .stopping = phase, error.isTransient {
            // The outcome is unknown. If a lease was granted, it will expire.
            leasing.succeeded()
            return
        }
        if [.invalidRequest, .invalidFields].contains(error.kind), let request = leaseRequest?.request,
            request.leaseSeconds ?? request.maxUsers != nil
        {
            // An older node refuses a field that it does not know.
            omitsNewFieldsUntil = now + Limits.memorySeconds
            leaseRequest = nil
            return leasing.succeeded()
        }
        if error.isThrottle, let seconds = error.retryAfter { return waitForThrottle(seconds: seconds, now: now) }
        switch error.kind {
        case .quarantined:
            leasing.pause(Limits.quarantinePauseSeconds, now: now)
            say(waitingFor: .quarantine, "\(error)")
        case .idempotencyMismatch:
            leaseRequest = nil
            leasing.failed(retryAfter: nil, now: now, jitter: &jitter)
        case .invalidRequest, .unauthenticated, .forbidden, .identityTaken, .inviteRequired, .leaseNotYours, .notFound,
            .methodNotAllowed, .requestTimeout, .conflict, .leaseGone, .tooLarge, .unsupportedMediaType, .invalidFields,
            .rateLimited, .headersTooLarge, .internalError, .unavailable, .timeout, nil:
            if error.isTransient {
                leasing.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
                announceRetry(.leasing, "cannot get a lease yet", error, now: now)
            } else {
                leasing.succeeded()
                if !services.drop(leaseRequest?.request.service) {
                    noMoreLeases = "the cluster gives this volunteer no more leases: \(error)"
                }
                leaseRequest = nil
            }
        }
    }

    mutating func renewLeases(now: Double) {
        for place in leases.indices {
            let lease = leases[place]
            guard lease.needsRenewal, isDue(lease.renewAt, now: now), isDue(lease.renewal.readyAt, now: now) else {
                continue
            }
            leases[place].renewal.begin()
            call(.renew(lease: lease.id))
        }
    }

    mutating func renewed(_ lease: String, _ renewal: Renewal, now: Double) {
        let stated: Double = renewal.deadline.timeIntervalSince1970 - clockOffset
        change(lease) { lease, _ in
            // The node has just renewed the lease. If it still seems over, the clocks disagree: a node of an earlier
            // release does not show that its clock was set back. Renewing it again would change nothing.
            let deadline: Double = stated > now + Limits.firstPauseSeconds ? stated : now + lease.length
            lease.renewal.succeeded()
            lease.renewal.pause(Limits.firstPauseSeconds, now: now)
            // The lease has reached its maximum duration, so further renewals are useless.
            if deadline < lease.deadline + 1, lease.deadline > now { lease.renewable = false }
            lease.extend(to: deadline, now: now)
        }
    }

    mutating func renewalFailed(_ lease: String, _ error: ClientError, now: Double) {
        if error.kind == .conflict {
            change(lease) { lease, _ in
                lease.renewal.succeeded()
                lease.renewable = false
            }
        } else if error.isTransient {
            change(lease) { $0.renewal.failed(retryAfter: error.retryAfter, now: now, jitter: &$1) }
        } else {
            lose(lease, after: error)
        }
    }

    /// Sends the reports that are due: by count, by age, when a lease is checked, and everything when stopping.
    mutating func reportLeases(now: Double, stopping: Bool) {
        for place in leases.indices {
            let lease = leases[place]
            guard isDue(lease.report.readyAt, now: now), stopping || isDue(lease.reportAt, now: now) else { continue }
            if case .stopping(let until, _) = phase, isPaying, lease.isInRun,
                !isDue(until - Limits.lastReportSeconds, now: now)
            {
                continue
            }
            let count = lease.rowsOfNextReport
            let givesBack = stopping || (lease.isChecked && (lease.releasing || lease.unanswered > 0))
            let release = givesBack && count == lease.rows.count
            if stopping, lease.rows.isEmpty {
                leases[place].report.begin()
                call(.giveBack(lease: lease.id))
                continue
            }
            guard !lease.rows.isEmpty || release else { continue }
            leases[place].reporting = Array(lease.rows.prefix(count))
            leases[place].rows.removeFirst(count)
            // One save serves all waiting rows. A save for each report would slow a volunteer more, the more it is behind.
            if lease.hasLists, configuration.platform != nil, !leases[place].reporting.allSatisfy(\.isSaved) {
                isWorkSaved = false
            }
            leases[place].report.begin()
            call(.report(lease: lease.id, Report(results: leases[place].reportedResults, release: release)))
        }
    }

    mutating func reported(_ lease: String, _ report: Report, _ receipt: Receipt, now: Double) {
        let rejected = Set(receipt.rejected.map(\.index))
        var unfinished = 0
        for (index, row) in report.results.enumerated() {
            guard let list = row.list else {
                if rejected.contains(index) { change(lease) { lease, _ in lease.unanswerable.append(row.screenName) } }
                continue
            }
            if rejected.contains(index) {
                change(lease) { lease, _ in lease.giveUpList(of: row.screenName) }
            } else {
                totals.relations += list.related.count
                if !list.isLast { unfinished += 1 }
            }
        }
        totals.accepted += max(0, receipt.accepted + receipt.replayed - unfinished)
        totals.refused += receipt.rejected.count
        for row in receipt.rejected.prefix(Limits.shownRemarks) {
            say(.rowRefused(screenName: row.screenName, reason: row.explanation))
        }
        if receipt.rejected.count > Limits.shownRemarks {
            say(.moreRefused(rows: receipt.rejected.count - Limits.shownRemarks))
        }
        announcedWaits.remove(.reporting)
        say(.reported(accepted: max(0, receipt.accepted - unfinished), remaining: receipt.remaining))
        change(lease) { lease, _ in
            lease.report.succeeded()
            lease.reporting = []
            // All results are sent. If the lease is still open, give back its remaining users.
            if lease.isChecked, lease.rows.isEmpty { lease.releasing = true }
        }
        if receipt.state != "open" { remove(lease, now: now) }
    }

    mutating func reportFailed(_ lease: String, _ report: Report, _ error: ClientError, now: Double) {
        if error.isTransient {
            change(lease) { lease, jitter in
                lease.takeBackRows()
                lease.report.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
            }
            announceRetry(.reporting, "cannot report yet", error, now: now)
            return
        }
        switch error {
        case .refused(let problem) where [400, 413, 415, 422].contains(problem.status) && !report.results.isEmpty:
            say(.reportRefused(rows: report.results.count, error.cause))
            change(lease) { lease, _ in
                lease.report.succeeded()
                for row in report.results {
                    if lease.hasLists {
                        lease.giveUpList(of: row.screenName)
                    } else {
                        lease.unanswered += 1
                        lease.unanswerable.append(row.screenName)
                    }
                }
                lease.reporting = []
            }
        case .refused, .unreachable, .untrusted, .malformedAnswer, .badInput, .cancelled: lose(lease, after: error)
        }
    }

    /// Stops the volunteer. Cancels unpaid checks, reports the results and gives back the remaining users.
    mutating func stop(_ outcome: VolunteerOutcome, now: Double) {
        switch phase {
        case .stopping(let until, let first):
            // A second signal stops at once, unless it is a duplicate, as when a process group is signalled.
            if now >= until - Limits.stopSeconds + Limits.secondStopSeconds { finish(first) }
        case .finished: break
        case .registering, .listingLeases, .working:
            phase = .stopping(until: now + Limits.stopSeconds, outcome)
            for lease in leases { abandonRun(of: lease.id) }
            if !leasing.inFlight { leaseRequest = nil }
        }
    }
}
