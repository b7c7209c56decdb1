import API

/// What a volunteer does with the answers to its calls.
extension Volunteer {
    mutating func take(_ answer: VolunteerAnswer, to call: VolunteerCall) {
        switch (call, answer) {
        case (_, .failed(let error)): take(error, of: call)
        case (.register, .registered): registered()
        case (.listServices, .services(let offered)): chooseServices(from: offered)
        case (.listLeases, .leases(let listed)): takeListing(listed)
        case (.showLease, .shown(let lease)): takeSaved(lease)
        case (.lease, .granted(let grant)): take(grant)
        case (.renew(let lease), .renewed(let renewal)):
            let deadline = leases.localTime(of: renewal.deadline)
            leases.change(lease) { $0.term.noteRenewal(until: deadline, now: agenda.now) }
        case (.report(let lease, let report), .received(let receipt)): take(receipt, for: report, of: lease)
        case (.giveBack(let lease), .givenBack): end(lease)
        case (.register, _), (.listServices, _), (.listLeases, _), (.showLease, _), (.lease, _), (.renew, _),
            (.report, _), (.giveBack, _):
            preconditionFailure("an answer fits its call")
        }
    }

    private mutating func take(_ error: ClientError, of call: VolunteerCall) {
        if error.kind == .unauthenticated, call != .register {
            retry(call, after: error)
            return registerAgain()
        }
        switch call {
        case .register: registrationFailed(error)
        case .lease: leasingFailed(error)
        case .listLeases:
            retry(call, after: error)
            waits.announceRetry(.listing, "cannot list this volunteer's leases yet", error, in: &agenda)
        case .listServices where error.isTransient:
            retry(call, after: error)
            waits.announceRetry(.listing, "cannot list the services yet", error, in: &agenda)
        case .report(let lease, _) where error.isTransient:
            retry(call, after: error)
            freeWorker(from: lease)
            waits.announceRetry(.reporting, "cannot report yet", error, in: &agenda)
        case .renew(let lease) where error.isTransient:
            retry(call, after: error)
            freeWorker(from: lease)
        case _ where error.isTransient: retry(call, after: error)
        // The request for a lease follows, and its refusal is explained to the user.
        case .listServices: chooseServices(from: [])
        case .showLease(let lease): leases.endInquiry(about: lease)
        case .renew(let lease) where error.kind == .conflict: leases.change(lease) { $0.term.stopRenewing() }
        case .report(let lease, let report) where error.isAboutBody && !report.results.isEmpty:
            agenda.say(.reportRefused(rows: report.results.count, error.cause))
            leases.change(lease) { $0.dropReport() }
        case .renew(let lease), .report(let lease, _): lose(lease, after: error)
        case .giveBack(let lease): end(lease)
        }
    }

    private mutating func retry(_ call: VolunteerCall, after error: ClientError) {
        switch call {
        case .register: registration.retry(after: error, in: &agenda)
        case .listServices: services.retryListing(after: error, in: &agenda)
        case .listLeases: leases.retryListing(after: error, in: &agenda)
        case .showLease(let lease): leases.retryInquiry(about: lease, after: error, in: &agenda)
        case .lease: requests.retry(after: error, in: &agenda)
        case .renew(let lease): leases.change(lease) { $0.term.retryRenewal(after: error, in: &agenda) }
        case .report(let lease, _), .giveBack(let lease):
            leases.change(lease) { $0.retryReport(after: error, in: &agenda) }
        }
    }

    // MARK: Registering

    private mutating func registered() {
        registration.succeeded()
        proxyAnswersSince = nil
        waits.end(.registering)
        agenda.say(.registered)
        if case .registering = phase { phase = .listingLeases }
    }

    private mutating func registrationFailed(_ error: ClientError) {
        guard case .registering = phase else { return }
        let since = proxyAnswersSince ?? agenda.now
        proxyAnswersSince = error.isMalformedAnswer ? since : nil
        let isHopeless =
            switch error {
            case .untrusted: leases.isEmpty
            case .malformedAnswer: leases.isEmpty && agenda.now >= since + Limits.restartSeconds
            case .refused, .unreachable, .badInput, .cancelled: !error.isTransient
            }
        guard !isHopeless else { return stop(.failed("cannot register: \(error)")) }
        retry(.register, after: error)
        waits.announce(.registering, "cannot register yet: \(error)", in: &agenda)
    }

    /// After a `401`, it registers again, and then lists the leases that remain.
    private mutating func registerAgain() {
        requests.noteNewRegistration()
        switch phase {
        case .registering, .finished: break
        case .stopping(_, let outcome): finish(outcome)
        case _ where isRegisteringAgain:
            stop(.failed("the cluster refuses this volunteer's token right after registering it; use another profile"))
        case .listingLeases, .working:
            isRegisteringAgain = true
            agenda.say(.registeringAgain)
            phase = .registering
        }
    }

    private mutating func chooseServices(from offered: [OfferedService]) {
        guard !isStopping, let obstacle = services.choose(from: offered, in: &agenda) else { return }
        stop(.failed(obstacle))
    }

    // MARK: Receipts

    private mutating func take(_ receipt: Receipt, for report: Report, of lease: String) {
        spending.noteConfirmed(report.results)
        let places = Set(receipt.rejected.map(\.index))
        let rejected = report.results.enumerated().filter { places.contains($0.offset) }.map { $0.element }
        let parts = report.results.enumerated().compactMap { places.contains($0.offset) ? nil : $0.element.list }
        let unfinished = parts.count { !$0.isLast }
        counters.relations += parts.reduce(0) { $0 + $1.related.count }
        counters.accepted += max(0, receipt.accepted + receipt.replayed - unfinished)
        counters.refused += receipt.rejected.count

        for row in receipt.rejected.prefix(Limits.shownRemarks) {
            agenda.say(.rowRefused(screenName: row.screenName, reason: row.explanation))
        }
        if receipt.rejected.count > Limits.shownRemarks {
            agenda.say(.moreRefused(rows: receipt.rejected.count - Limits.shownRemarks))
        }
        if !leases.all.contains(where: { $0.isCutOff && $0.id != lease }) { waits.end(.reporting) }
        agenda.say(.reported(accepted: max(0, receipt.accepted - unfinished), remaining: receipt.remaining))

        leases.change(lease) { $0.noteReceipt(rejecting: rejected) }
        if receipt.state != "open" { end(lease) }
    }
}

extension ClientError {
    /// Whether the node has refused what was sent, and not the sender.
    fileprivate var isAboutBody: Bool {
        if case .refused(let problem) = self { [400, 413, 415, 422].contains(problem.status) } else { false }
    }
}
