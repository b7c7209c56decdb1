import ShardMessages
import Values

/// Takes the reports of clients: it stores the accepted rows, updates the counters and ends the lease.
struct Reporting: UsesUsers, UsesQueues, UsesBuckets, UsesLeases, UsesObservations, UsesMismatches, UsesChannels {
    let stores: Stores

    private var leaseReader: LeaseReader { LeaseReader(stores: stores) }
    private var judge: ReportJudge { ReportJudge(stores: stores) }
    private var ending: LeaseEnding { LeaseEnding(stores: stores) }
    private var hooks: ReportHooks { ReportHooks(stores: stores) }

    /// Applies a report row by row. The lease ends when no user remains or `release` is set.
    func report(
        _ id: LeaseID, _ client: ClientID, _ secret: SecretHash, rows: [ReportedResult], release: Bool
    ) throws -> Outcome {
        switch try leaseReader.holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .held(let lease, _) where judge.isOfOtherSchema(rows, lease),
            .ended(let lease) where judge.isOfOtherSchema(rows, lease):
            return .refused(.wrongSchema)
        case .ended(let lease):
            guard let receipt = try judge.repeated(rows, under: lease) else { return .refused(.leaseGone) }
            return .reported(receipt)
        case .held(var lease, let held):
            let report = try judge.evaluate(rows, under: lease, held, isPreview: false)
            var bucket = report.bucket
            try store(report, &lease)
            let receipt = report.answer(release: release)
            switch receipt.state {
            case .done: try ending.end(&lease, &bucket, .done)
            case .released: try ending.end(&lease, &bucket, .releasedByReport)
            case .open where report.changesAnything:
                try buckets.table.save(bucket)
                try leases.save(lease)
            case .open: break
            }
            return .reported(receipt)
        }
    }

    /// Previews a report without changing anything.
    func mayReport(
        _ id: LeaseID, _ client: ClientID, _ secret: SecretHash, rows: [ReportedResult], release: Bool
    ) throws -> QueryResult {
        switch try leaseReader.holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .held(let lease, _) where judge.isOfOtherSchema(rows, lease),
            .ended(let lease) where judge.isOfOtherSchema(rows, lease):
            return .refused(.wrongSchema)
        case .ended(let lease):
            guard let receipt = try judge.repeated(rows, under: lease) else { return .refused(.leaseGone) }
            return .mayReport(ReportPreview(receipt: receipt, rows: [], isOver: true))
        case .held(let lease, let bucket):
            let report = try judge.evaluate(rows, under: lease, bucket, isPreview: true)
            let receipt: ReportReceipt = report.answer(release: release)
            return .mayReport(ReportPreview(receipt: receipt, rows: report.changingRows, isOver: false))
        }
    }

    // MARK: Storing

    /// Writes what the judge has found, and tells the homes of the clients that it concerns.
    private func store(_ report: ReportInProgress, _ lease: inout Lease) throws {
        for found in report.accounts { try addMismatch(found, by: lease) }
        queues.move(report.failed, from: .leased, to: .failed, in: report.service)

        if !report.rows.isEmpty || !report.partialRows.isEmpty { lease.reported = true }
        if !report.rows.isEmpty {
            try storeResults(of: report, under: lease)
            creditHolder(of: lease, for: report)
            creditEarlierClients(for: report)
        }
        countFaults(in: report, under: lease)
    }

    /// Writes the accepted rows as one record, and updates the counters.
    private func storeResults(of report: ReportInProgress, under lease: Lease) throws {
        let rows: [ObservationRow] = report.rowsByPosition
        try observations.table.add(bucket: lease.first, lease: lease.number, at: context.now, rows: rows)
        try hooks.resultsStored(rows, of: report, under: lease)

        try noteStreaks(in: report, under: lease)
        users.countResults(rows.count)
        queues.finish(with: report.verdicts, replacing: report.replaced, in: report.service)
        try hooks.resultsCounted(of: report)
    }

    private func noteStreaks(in report: ReportInProgress, under lease: Lease) throws {
        guard context.version.includes(.longHistories) else { return }
        for index in report.rechecks {
            let row: ObservationRow = report.rows[index]
            let task: TaskKey = lease.first.advanced(by: row.position)
            let uid: Int64 = report.users.entries[row.position].uid
            try observations.streaks.note(row, on: task, of: uid, in: report.service)
        }
    }

    // MARK: Telling the homes

    private func creditHolder(of lease: Lease, for report: ReportInProgress) {
        let rows: [ObservationRow] = report.rows
        let conclusive: Int = rows.indices.count { rows[$0].isConclusive }
        let tally: AgreementTally = report.judged[lease.client] ?? AgreementTally()
        let event: OutboxEvent = .resultsAccepted(
            client: lease.client, counts: report.accepted.verdictCounts, conclusive: conclusive,
            agreeing: tally.agreeing, judged: tally.judged, at: context.now)
        channels.emit(event, to: lease.home)
    }

    /// A new verdict also shows whether the clients that voted before were right.
    private func creditEarlierClients(for report: ReportInProgress) {
        for client in report.judged.keys.sorted() where client != report.lease.client {
            guard let tally = report.judged[client], let home = report.homes[client] else { continue }
            let event: OutboxEvent = .resultsAccepted(
                client: client, counts: [], conclusive: 0, agreeing: tally.agreeing, judged: tally.judged,
                at: context.now)
            channels.emit(event, to: home)
        }
    }

    /// A row about a user outside the lease counts against the client.
    private func countFaults(in report: ReportInProgress, under lease: Lease) {
        let count: Int = report.receipt.rejected.count { $0.reason == .notInBucket }
        guard count > 0 else { return }
        let event: OutboxEvent = .faults(
            client: lease.client, fault: .unassignedUser, count: count, lease: lease.id, at: context.now)
        channels.emit(event, to: lease.home)
    }
}
