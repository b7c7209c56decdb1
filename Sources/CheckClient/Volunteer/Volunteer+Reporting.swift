extension Volunteer {
    /// Sends the reports that are due: by count, by age, when a lease is checked, and everything when stopping.
    mutating func reportLeases(now: Double, stopping: Bool) {
        for place in leases.indices {
            let lease = leases[place]
            guard lease.report.isReady(now), lease.isReportDue(now: now, stopping: stopping) else { continue }
            if case .stopping(let until, _) = phase, isPaying, lease.isInRun, now < until - Limits.lastReportSeconds {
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
            leases[place].report.begin()
            call(.report(lease: lease.id, Report(results: leases[place].reporting.map(\.result), release: release)))
        }
    }

    mutating func reported(_ lease: String, _ report: Report, _ receipt: Receipt) {
        let rejected = Set(receipt.rejected.map(\.index))
        var unfinished = 0
        for (index, row) in report.results.enumerated() {
            guard let list = row.list else { continue }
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
        if receipt.state != "open" { remove(lease) }
    }

    mutating func reportFailed(_ lease: String, _ report: Report, _ error: ClientError, now: Double) {
        if error.isTransient {
            change(lease) { lease, jitter in
                lease.takeBackRows()
                lease.report.failed(retryAfter: error.retryAfter, now: now, jitter: &jitter)
            }
            say(waitingFor: .reporting, "cannot report yet: \(error)")
            return
        }
        switch error {
        case .refused(let problem) where [400, 413, 415, 422].contains(problem.status) && !report.results.isEmpty:
            say(.reportRefused(rows: report.results.count, "\(error)"))
            change(lease) { lease, _ in
                lease.report.succeeded()
                for row in report.results {
                    if lease.hasLists { lease.giveUpList(of: row.screenName) } else { lease.unanswered += 1 }
                }
                lease.reporting = []
            }
        default: lose(lease, "\(error)")
        }
    }

    /// Stops: what the checker has now is dropped unless it is paid for, what it found is reported, the rest is
    /// given back.
    mutating func stop(_ outcome: VolunteerOutcome, now: Double) {
        switch phase {
        case .stopping(let until, let first):
            // A second signal stops at once, unless it is a duplicate, as when a process group is signalled.
            if now >= until - Limits.stopSeconds + Limits.secondStopSeconds { finish(first) }
        case .finished: break
        case .registering, .listingLeases, .working:
            for lease in leases { abandonRun(of: lease.id) }
            if !leasing.inFlight { leaseRequest = nil }
            phase = .stopping(until: now + Limits.stopSeconds, outcome)
        }
    }
}

extension HeldLease {
    /// Requeues the rows of a failed report.
    mutating func takeBackRows() {
        rows = reporting + rows
        reporting = []
    }
}
