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

    private enum State: Sendable {
        case calling
        /// The report was previewed. The rows that change something are being written.
        case writing(ReportPreview)
        /// The lease has ended or is not the caller's. The caller is being authenticated before it gets this answer.
        case authenticating(Result<Response, CheckRefusal>)
        /// The lease is gone. Checking whether it ever belonged to this client.
        case remembering
        /// A fault is being counted before this answer is sent.
        case counting(Result<Response, Refusal>)
    }

    let client: ClientID
    let secret: SecretHash
    let lease: LeaseID
    let kind: Kind
    private var state = State.calling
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

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch (state, event) {
        case (_, .begin): call(in: &node)
        case (.calling, .outcome(_, .success(.refused(let refusal)))),
            (.calling, .answer(_, .success(.refused(let refusal)))),
            (.writing, .outcome(_, .success(.refused(let refusal)))):
            return try refused(refusal, in: &node)
        case (.calling, .outcome(_, .success(.done))): return node.finish(.done)
        case (.calling, .outcome(_, .success(.renewed(let deadline)))):
            node.touch(client)
            return node.finish(.renewed(deadline: deadline))
        case (.calling, .answer(_, .success(.lease(let record)))):
            node.touch(client)
            return node.finish(.lease(record))
        case (.calling, .answer(_, .success(.mayReport(let preview)))): return try judged(preview, in: &node)
        case (_, .outcome(_, .success(.reported(let receipt)))): return try reported(receipt, in: &node)
        case (.authenticating(let answer), .answer(_, .success(.authenticated))):
            return try authenticated(answer, in: &node)
        case (.authenticating, .answer(_, .success)): throw .unauthenticated
        case (.remembering, .answer(_, .success(.lease))):
            node.touch(client)
            throw .leaseGone
        case (.remembering, .answer(_, .success)): return try count(.unknownBucket, .failure(.leaseGone), in: &node)
        case (.counting(let answer), .outcome(_, .success)): return node.finish(try answer.get())
        case (.counting(.success(let response)), .outcome(_, .failure)):
            // The report succeeded even though its faults could not be counted.
            return node.finish(response)
        default: try event.refuseIfReply(outcome: batches.hasBegun ? .unknown : nil)
        }
        return .running
    }

    private func call(in node: inout NodeContext) {
        switch kind {
        case .show: node.ask(.lease(lease, client, secret), of: lease.shard)
        case .renew: node.admit(.renew(lease, client, secret), to: lease.shard)
        case .giveBack: node.admit(.giveBack(lease, client, secret), to: lease.shard)
        case .report:
            node.admit(.report(lease, client, secret, rows: batches.rows, release: batches.release), to: lease.shard)
        }
    }

    // MARK: Reports

    /// Handles the preview of a report. Nothing has been written yet.
    private mutating func judged(_ preview: ReportPreview, in node: inout NodeContext) throws(Refusal) -> Progress {
        guard case .report = kind else { throw .unexpectedReply }
        unassignedRows += preview.unassignedRows
        guard preview.changesAnything else {
            if !preview.isOver { node.touch(client) }
            return try finishBatch(with: preview.receipt, isOver: preview.isOver, in: &node)
        }
        state = .writing(preview)
        node.propose(
            .report(lease, client, secret, rows: preview.written(of: batches.rows), release: batches.release),
            to: lease.shard, step: 0)
        return .running
    }

    private mutating func reported(_ receipt: ReportReceipt, in node: inout NodeContext) throws(Refusal) -> Progress {
        guard case .report(_, _, let source) = kind else { throw .unexpectedReply }
        guard case .writing(let preview) = state else {
            countResults(receipt, of: batches.rows, from: source, in: &node)
            return try finishBatch(with: receipt, in: &node)
        }
        countResults(receipt, of: preview.written(of: batches.rows), from: source, in: &node)
        return try finishBatch(with: preview.answer(with: receipt), in: &node)
    }

    /// Credits conclusive results to the network's budget. All inconclusive rows are assumed to be among the accepted
    /// ones, so the credit may be too low but never too high.
    private func countResults(
        _ receipt: ReportReceipt, of rows: [ReportedResult], from source: Source, in node: inout NodeContext
    ) {
        let known = receipt.accepted - rows.count { !$0.isConclusive }
        if known > 0 { node.leasing.note(SourceTally(source: source, reported: known)) }
    }

    /// Sends the next batch. After the last, it counts the faults that the lease's shard did not see, and replies.
    private mutating func finishBatch(with part: ReportReceipt, isOver: Bool = false, in node: inout NodeContext)
        throws(Refusal) -> Progress
    {
        batches.finishBatch(with: part)
        guard batches.isFinished else {
            state = .calling
            call(in: &node)
            return .running
        }
        let receipt = batches.receipt
        if isOver { return authenticate(.success(.reported(receipt)), in: &node) }
        if unassignedRows > 0 {
            return try count(.unassignedUser, times: unassignedRows, .success(.reported(receipt)), in: &node)
        }
        return node.finish(.reported(receipt))
    }

    // MARK: Ended leases and leases of other clients

    private mutating func refused(_ refusal: CheckRefusal, in node: inout NodeContext) throws(Refusal) -> Progress {
        if let receipt = batches.receipt(despite: refusal) { return try finishBatch(with: receipt, in: &node) }
        if case (.givenBack, .giveBack) = (refusal, kind) { return authenticate(.success(.done), in: &node) }
        guard [.notYours, .leaseGone, .givenBack].contains(refusal) else { throw Refusal(refusal) }
        return authenticate(.failure(refusal), in: &node)
    }

    private mutating func authenticate(
        _ answer: Result<Response, CheckRefusal>, in node: inout NodeContext
    ) -> Progress {
        state = .authenticating(answer)
        node.ask(.authenticate(client, secret), of: node.home(of: client))
        return .running
    }

    private mutating func authenticated(
        _ answer: Result<Response, CheckRefusal>, in node: inout NodeContext
    ) throws(Refusal) -> Progress {
        switch answer {
        case .success(let response):
            node.touch(client)
            return node.finish(response)
        case .failure(.notYours): return try count(.notOwnBucket, .failure(.leaseNotYours), in: &node)
        case .failure:
            state = .remembering
            node.ask(.leaseAsGranted(lease, client), of: lease.shard)
            return .running
        }
    }

    private mutating func count(
        _ fault: ClientFault, times: Int = 1, _ answer: Result<Response, Refusal>, in node: inout NodeContext
    ) throws(Refusal) -> Progress {
        let counted = Command.fault(client, fault, count: times, lease: lease)
        if node.readsStale {
            // A stale read does not wait for a leader.
            node.propose(counted, to: node.home(of: client))
            return node.finish(try answer.get())
        }
        state = .counting(answer)
        node.propose(counted, to: node.home(of: client), step: 0)
        return .running
    }
}
