import ShardMessages
import Values

/// Takes the reports of clients: it stores the accepted rows, updates the counters and ends the lease.
struct Reporting: UsesUsers, UsesQueues, UsesBuckets, UsesLeases, UsesObservations, UsesMismatches, UsesChannels,
    UsesDatasets, UsesIdentities
{
    let stores: Stores

    private var leaseReader: LeaseReader { LeaseReader(stores: stores) }
    private var judge: ReportJudge { ReportJudge(stores: stores) }
    private var ending: LeaseEnding { LeaseEnding(stores: stores) }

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
            case .open where report.changes.contains(where: { $0 != nil }) || !report.partialRows.isEmpty:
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
            return .mayReport(
                ReportPreview(
                    receipt: report.answer(release: release),
                    rows: (report.partialRows + report.changes.compactMap(\.self)).sorted(), isOver: false))
        }
    }

    /// Writes the accepted rows as one record, updates the counters and emits events.
    private func store(_ report: ReportInProgress, _ lease: inout Lease) throws {
        for found in report.accounts { try addMismatch(found, by: lease) }
        identities.note(report.nameObservations)
        queues.move(report.failed, from: .leased, to: .failed, in: report.service)
        if !report.partialRows.isEmpty { lease.reported = true }
        if !report.rows.isEmpty {
            lease.reported = true
            let rows = report.rowsByPosition
            try addObservations(rows, about: report.users, under: lease)
            if datasets.asksForDetails {
                for row in rows {
                    try ProfileKeeping(stores: stores).take(
                        report.changes[row.position].flatMap { report.profiles[$0] }, with: row,
                        of: report.users.entries[row.position].uid, from: lease)
                }
            }
            for index in report.rechecks where context.version.includes(.longHistories) {
                let row: ObservationRow = report.rows[index]
                try observations.streaks.note(
                    row, on: lease.first.advanced(by: row.position), of: report.users.entries[row.position].uid,
                    in: report.service)
            }
            users.countResults(rows.count)
            queues.finish(with: report.verdicts, replacing: report.replaced, in: report.service)
            let counts = report.accepted.verdictCounts
            try report.comparison?.save(leases: leases, channels: channels)
            let own = report.judged[lease.client] ?? AgreementTally()
            channels.emit(
                .resultsAccepted(
                    client: lease.client, counts: counts, conclusive: rows.indices.count { rows[$0].isConclusive },
                    agreeing: own.agreeing, judged: own.judged, at: context.now),
                to: lease.home)
            for client in report.judged.keys.sorted() where client != lease.client {
                guard let other = report.judged[client], let home = report.homes[client] else { continue }
                channels.emit(
                    .resultsAccepted(
                        client: client, counts: [], conclusive: 0, agreeing: other.agreeing, judged: other.judged,
                        at: context.now),
                    to: home)
            }
        }
        let unassignedRows = report.receipt.rejected.count { $0.reason == .notInBucket }
        if unassignedRows > 0 {
            channels.emit(
                .faults(
                    client: lease.client, fault: .unassignedUser, count: unassignedRows, lease: lease.id,
                    at: context.now),
                to: lease.home)
        }
    }
}
