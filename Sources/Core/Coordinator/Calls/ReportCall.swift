import HashRing
import ShardMessages
import Values

/// Reports results under one of the caller's leases.
package struct ReportCall: CoordinatorCall {
    package let lease: LeaseID
    package let rows: [ReportedResult]
    /// Whether to give back the users that are not reported.
    package let release: Bool
    /// The network that the client reports from.
    package let source: Source

    package init(lease: LeaseID, rows: [ReportedResult], release: Bool = false, from source: Source = .local) {
        (self.lease, self.rows, self.release, self.source) = (lease, rows, release, source)
    }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<ReportReceipt> {
        .holder(of: lease, caller, in: cluster) {
            Reporting(
                client: $0, secret: $1, lease: lease, source: source, cost: cost,
                batches: ReportBatches(rows, release: release))
        }
    }

    private var cost: Int {
        var cost = Limits.reportCost.base + rows.count
        for index in rows.indices where rows[index].verdict == .listed {
            cost += Limits.reportCost.listedUser * (rows[index].list?.related.count ?? 0)
        }
        return cost
    }
}

/// Only reports that change something are logged. A report is previewed first if it would exceed one row per leased
/// user, for example because it is repeated (``KnownCallers``).
private struct Reporting: LeaseOperation {
    typealias Answer = ReportReceipt

    enum Step {
        case turn, called
        /// The report was previewed, and the rows that change something were written.
        case written(ReportPreview)
        case checked(HolderCheck<ReportReceipt>)
    }

    let client: ClientID
    let secret: SecretHash
    let lease: LeaseID
    let source: Source
    let cost: Int
    var batches: ReportBatches
    /// Rows outside the bucket that a preview kept from the lease's shard.
    var unassignedRows: Int = 0

    var delivery: DeliveryOutcome { .unknown }

    func then(check: HolderCheck<ReportReceipt>) -> Continuation { then(.checked(check)) }

    func begin(in node: inout NodeContext) {
        if node.leasing.takeTurn(toReportTo: lease.shard, cost: cost, then(.turn)) { sendBatch(in: &node) }
    }

    private func sendBatch(in node: inout NodeContext) {
        let report: Command = .report(lease, client, secret, rows: batches.rows, release: batches.release)
        node.admit(report, to: lease.shard, then(.called))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        let reply: Reply = batches.hasBegun ? reply.ifLost(.unknown) : reply
        switch step {
        case .turn:
            if let loss = reply.loss { throw loss.refusal }
            sendBatch(in: &node)
        case .called:
            if let refusal = reply.refusal { return try refused(refusal, in: &node) }
            if case .answer(.mayReport(let preview)) = reply { return judged(preview, in: &node) }
            let receipt: ReportReceipt = try credit(reply, for: batches.rows, in: &node)
            finishBatch(with: receipt, in: &node)
        case .written(let preview):
            if let refusal = reply.refusal { return try refused(refusal, in: &node) }
            let receipt: ReportReceipt = try credit(reply, for: preview.written(of: batches.rows), in: &node)
            finishBatch(with: preview.answer(with: receipt), in: &node)
        case .checked(let check): try resume(check, with: reply, in: &node)
        }
    }

    /// Handles the preview of a report. Nothing has been written yet.
    private mutating func judged(_ preview: ReportPreview, in node: inout NodeContext) {
        unassignedRows += preview.unassignedRows
        guard preview.changesAnything else {
            if !preview.isOver { node.touch(client) }
            return finishBatch(with: preview.receipt, isOver: preview.isOver, in: &node)
        }
        node.propose(
            .report(lease, client, secret, rows: preview.written(of: batches.rows), release: batches.release),
            to: lease.shard, then(.written(preview)))
    }

    /// Returns the receipt for `rows`, and credits conclusive results to the network's budget. All inconclusive rows
    /// are assumed to be among the accepted ones, so the credit may be too low but never too high.
    private func credit(_ reply: Reply, for rows: [ReportedResult], in node: inout NodeContext) throws(Refusal)
        -> ReportReceipt
    {
        guard case .outcome(.reported(let receipt)) = reply else { throw reply.failure }
        let known = receipt.accepted - rows.inconclusiveCount
        if known > 0 { node.leasing.note(SourceTally(source: source, reported: known)) }
        return receipt
    }

    /// Sends the next batch. After the last, it counts the faults that the lease's shard did not see, and replies.
    private mutating func finishBatch(with part: ReportReceipt, isOver: Bool = false, in node: inout NodeContext) {
        batches.finishBatch(with: part)
        guard batches.isFinished else { return sendBatch(in: &node) }
        let receipt = batches.receipt
        if isOver { return authenticate(.success(receipt), in: &node) }
        if unassignedRows > 0 {
            return count(.unassignedUser, times: unassignedRows, .success(receipt), in: &node)
        }
        finish(receipt, in: &node)
    }

    private mutating func refused(_ refusal: CheckRefusal, in node: inout NodeContext) throws(Refusal) {
        if let receipt = batches.receipt(despite: refusal) { return finishBatch(with: receipt, in: &node) }
        try refuse(refusal, in: &node)
    }
}
