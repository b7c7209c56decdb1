import Checks
import HashRing

/// Shows, renews, reports on or gives back a lease, at the lease's shard.
///
/// That shard can authenticate only the holder of a live lease. All other callers are authenticated at their home
/// shard. A call on another client's lease or an unknown lease is then refused and counted as a fault. A call on the
/// caller's own ended lease is answered from the stored lease.
///
/// Only calls that change something are logged. A report is previewed first if it would exceed one row per leased user,
/// for example because it is repeated (``KnownCallers``).
struct LeaseCall: Operation {
    enum Kind: Sendable {
        case show, renew, giveBack
        case report([ReportedResult], release: Bool, from: Source)
    }

    enum Step {
        case called
        /// The report was previewed, and the rows that change something were written.
        case written(ReportPreview)
        /// The lease has ended or is not the caller's. The caller is authenticated before it gets this answer.
        case authenticated(Result<Response, CheckRefusal>)
        /// The lease is gone. Its shard says whether it ever belonged to this client.
        case remembered
        /// A fault is counted before this answer is sent.
        case counted(Result<Response, Refusal>)
    }

    let client: ClientID
    let secret: SecretHash
    let lease: LeaseID
    let kind: Kind
    /// The rows of a report; none for other calls.
    private var batches: ReportBatches
    /// Rows outside the bucket that a preview kept from the lease's shard.
    private var unassignedRows = 0

    init(client: ClientID, secret: SecretHash, lease: LeaseID, kind: Kind) {
        self.client = client
        self.secret = secret
        self.lease = lease
        self.kind = kind
        if case .report(let rows, let release, _) = kind {
            batches = ReportBatches(rows, release: release)
        } else {
            batches = ReportBatches([], release: false)
        }
    }

    var delivery: DeliveryOutcome {
        if case .show = kind { .notApplied } else { .unknown }
    }

    func begin(in node: inout NodeContext) {
        switch kind {
        case .show: node.ask(.lease(lease, client, secret), of: lease.shard, then(.called))
        case .renew: node.admit(.renew(lease, client, secret), to: lease.shard, then(.called))
        case .giveBack: node.admit(.giveBack(lease, client, secret), to: lease.shard, then(.called))
        case .report:
            let report = Command.report(lease, client, secret, rows: batches.rows, release: batches.release)
            node.admit(report, to: lease.shard, then(.called))
        }
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        let reply = batches.hasBegun ? reply.ifLost(.unknown) : reply
        switch step {
        case .called:
            if let refusal = reply.refusal { return try refused(refusal, in: &node) }
            try handleReply(reply, in: &node)
        case .written(let preview):
            if let refusal = reply.refusal { return try refused(refusal, in: &node) }
            let receipt = try credit(reply, for: preview.written(of: batches.rows), in: &node)
            finishBatch(with: preview.answer(with: receipt), in: &node)
        case .authenticated(let answer):
            guard case .answer(.authenticated) = reply else { throw reply.loss?.refusal ?? .unauthenticated }
            authenticated(answer, in: &node)
        case .remembered:
            if let loss = reply.loss { throw loss.refusal }
            guard case .answer(.lease) = reply else { return count(.unknownBucket, .failure(.leaseGone), in: &node) }
            node.touch(client)
            throw .leaseGone
        // A report has succeeded even if its faults could not be counted.
        case .counted(.success(let response)): node.finish(response)
        case .counted(.failure(let refusal)): throw reply.loss?.refusal ?? refusal
        }
    }

    private mutating func handleReply(_ reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch kind {
        case .show:
            guard case .answer(.lease(let record)) = reply else { throw reply.failure }
            node.touch(client)
            node.finish(.lease(record))
        case .renew:
            guard case .outcome(.renewed(let deadline)) = reply else { throw reply.failure }
            node.touch(client)
            node.finish(.renewed(deadline: deadline))
        case .giveBack:
            try reply.expect(outcome: .done)
            node.finish(.done)
        case .report:
            if case .answer(.mayReport(let preview)) = reply { return judged(preview, in: &node) }
            let receipt = try credit(reply, for: batches.rows, in: &node)
            finishBatch(with: receipt, in: &node)
        }
    }

    // MARK: Reports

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
        guard case .outcome(.reported(let receipt)) = reply, case .report(_, _, let source) = kind else {
            throw reply.failure
        }
        let known = receipt.accepted - rows.inconclusiveCount
        if known > 0 { node.leasing.note(SourceTally(source: source, reported: known)) }
        return receipt
    }

    /// Sends the next batch. After the last, it counts the faults that the lease's shard did not see, and replies.
    private mutating func finishBatch(with part: ReportReceipt, isOver: Bool = false, in node: inout NodeContext) {
        batches.finishBatch(with: part)
        guard batches.isFinished else { return begin(in: &node) }
        let receipt = batches.receipt
        if isOver { return authenticate(.success(.reported(receipt)), in: &node) }
        if unassignedRows > 0 {
            return count(.unassignedUser, times: unassignedRows, .success(.reported(receipt)), in: &node)
        }
        node.finish(.reported(receipt))
    }

    // MARK: Ended leases and leases of other clients

    private mutating func refused(_ refusal: CheckRefusal, in node: inout NodeContext) throws(Refusal) {
        if let receipt = batches.receipt(despite: refusal) { return finishBatch(with: receipt, in: &node) }
        if case (.givenBack, .giveBack) = (refusal, kind) { return authenticate(.success(.done), in: &node) }
        guard [.notYours, .leaseGone, .givenBack].contains(refusal) else { throw Refusal(refusal) }
        authenticate(.failure(refusal), in: &node)
    }

    private func authenticate(_ answer: Result<Response, CheckRefusal>, in node: inout NodeContext) {
        node.ask(.authenticate(client, secret), of: node.home(of: client), then(.authenticated(answer)))
    }

    private func authenticated(_ answer: Result<Response, CheckRefusal>, in node: inout NodeContext) {
        switch answer {
        case .success(let response):
            node.touch(client)
            node.finish(response)
        case .failure(.notYours): count(.notOwnBucket, .failure(.leaseNotYours), in: &node)
        case .failure: node.ask(.leaseAsGranted(lease, client), of: lease.shard, then(.remembered))
        }
    }

    private func count(
        _ fault: ClientFault, times: Int = 1, _ answer: Result<Response, Refusal>, in node: inout NodeContext
    ) {
        let counted = Command.fault(client, fault, count: times, lease: lease)
        // A stale read does not wait for a leader.
        guard node.readsStale else { return node.propose(counted, to: node.home(of: client), then(.counted(answer))) }
        node.propose(counted, to: node.home(of: client))
        node.finish(with: answer)
    }
}
