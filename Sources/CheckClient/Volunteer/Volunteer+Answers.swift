import Foundation

extension Volunteer {
    /// Handles the answer to a call.
    mutating func absorb(_ answer: VolunteerAnswer, to call: VolunteerCall, now: Double) {
        if case .failed(let error) = answer {
            absorb(error, to: call, now: now)
            return
        }
        switch (call, answer) {
        case (.register, .registered): registered(now: now)
        case (.listServices, .services(let offered)): chooseServices(from: offered, now: now)
        case (.listLeases, .leases(let listed)): handleLeaseList(listed, now: now)
        case (.lease, .granted(let grant)): granted(grant, now: now)
        case (.renew(let lease), .renewed(let renewal)): renewed(lease, renewal, now: now)
        case (.report(let lease, let report), .received(let receipt)):
            if isPaying {
                paid.remove(report.results)
                isWorkSaved = false
            }
            reported(lease, report, receipt)
        case (.giveBack(let lease), .givenBack): remove(lease)
        default: assertionFailure("an answer fits its call")
        }
    }

    private mutating func absorb(_ error: ClientError, to call: VolunteerCall, now: Double) {
        if error.slug == "unauthenticated", call != .register {
            registerAgain(after: call, now: now)
            return
        }
        let retryAfter = error.retryAfter
        switch call {
        case .register: registrationFailed(error, now: now)
        case .listServices: serviceListingFailed(error, now: now)
        case .listLeases:
            leaseListing.failed(retryAfter: retryAfter, now: now, jitter: &jitter)
            say(waitingFor: .listing, "cannot list the leases held: \(error)")
        case .lease: leasingFailed(error, now: now)
        case .renew(let lease): renewalFailed(lease, error, now: now)
        case .report(let lease, let report): reportFailed(lease, report, error, now: now)
        case .giveBack(let lease):
            if error.isTransient {
                change(lease) { $0.report.failed(retryAfter: retryAfter, now: now, jitter: &$1) }
            } else {
                remove(lease)
            }
        }
    }

    /// Changes a lease, if it is still held.
    mutating func change(_ lease: String, _ body: (inout HeldLease, inout SplitMix64) -> Void) {
        guard let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        body(&leases[place], &jitter)
    }

    /// Removes a lease that ended normally.
    mutating func remove(_ lease: String) {
        guard let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        let ended = leases.remove(at: place)
        disown(lease)
        // A checker that has answered everything ends by itself.
        if !ended.isChecked { abandonRun(of: lease) }
    }

    /// Removes a lost lease, reports the loss and cancels its checker run.
    mutating func lose(_ lease: String, _ reason: String) {
        guard let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        let lost = leases.remove(at: place)
        say(.leaseLost(lease: lease, unreported: lost.unreported, reason))
        disown(lease)
        abandonRun(of: lease)
    }

    private mutating func disown(_ lease: String) {
        ownLeases.remove(lease)
        isWorkSaved = false
    }

    /// Schedules the next wake-up.
    mutating func planWake(now: Double) {
        var moments: [Double] = []
        switch phase {
        case .registering: moments += [registration.readyAt].compactMap(\.self)
        case .listingLeases: moments += [leaseListing.readyAt, serviceListing.readyAt].compactMap(\.self)
        case .working: moments += workMoments(now: now)
        case .stopping(let until, _):
            moments += [until, until - Limits.lastReportSeconds] + leases.compactMap(\.report.readyAt)
        case .finished: return
        }
        // Everything due now is already done, so only future times need a wake-up.
        guard let next = moments.filter({ $0 > now && $0.isFinite }).min(), next != wakeAt else { return }
        wakeAt = next
        effects.append(.wake(at: next))
    }

    private func workMoments(now: Double) -> [Double] {
        var moments: [Double] = []
        for lease in leases {
            if lease.needsRenewal, let ready = lease.renewal.readyAt {
                moments.append(max(lease.renewAt, ready))
            }
            if let ready = lease.report.readyAt {
                if lease.isChecked { moments.append(ready) }
                if let due = lease.reportAt { moments.append(max(due, ready)) }
            }
            if case .none(let notBefore) = lease.run, !lease.waiting.isEmpty {
                moments.append(max(notBefore, restUntil))
            }
            moments += [lease.endsAt, lease.hangsAt].compactMap(\.self)
        }
        if leases.contains(where: { !$0.waiting.isEmpty && !$0.isInRun }), let opening = window.nextOpening(now: now) {
            moments.append(opening)
        }
        if wantedLeases > 0, let ready = leasing.readyAt {
            moments.append(max(ready, window.nextMoment(now: now), restUntil))
        }
        moments += runs.values
        if let reopening = budget.reopening(now: now) { moments.append(reopening) }
        if let look = checkOtherLeasesAt, let ready = leaseListing.readyAt { moments.append(max(look, ready)) }
        return moments
    }
}

extension ClientError {
    /// The retry delay that the node asked for.
    var retryAfter: Double? {
        if case .refused(let problem) = self { problem.retryAfterSeconds } else { nil }
    }

    /// Whether the error is transient, so that a retry may succeed.
    package var isTransient: Bool {
        switch self {
        case .refused(let problem): problem.status == 429 || problem.status == 408 || problem.status >= 500
        case .unreachable, .untrusted, .malformedAnswer, .cancelled: true
        case .badInput: false
        }
    }
}
