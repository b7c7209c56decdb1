import HashRing
import ShardMessages
import Values

/// Shows, renews or gives back one of the caller's leases.
package struct LeaseCall<Answer: Sendable>: CoordinatorCall {
    fileprivate enum Action { case show, renew, giveBack }

    package let lease: LeaseID
    fileprivate let action: Action
    /// The answer in a reply of the lease's shard; `nil` for any other reply.
    fileprivate let answer: @Sendable (Reply) -> Answer?

    package static func show(_ lease: LeaseID) -> Self where Answer == LeaseRecord {
        Self(lease: lease, action: .show) { if case .answer(.lease(let record)) = $0 { record } else { nil } }
    }

    /// Answered with the new deadline.
    package static func renew(_ lease: LeaseID) -> Self where Answer == Timestamp {
        Self(lease: lease, action: .renew) { if case .outcome(.renewed(let deadline)) = $0 { deadline } else { nil } }
    }

    package static func giveBack(_ lease: LeaseID) -> Self where Answer == Void {
        Self(lease: lease, action: .giveBack) { if case .outcome(.done) = $0 { () } else { nil } }
    }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Answer> {
        .holder(of: lease, caller, in: cluster) { LeaseAccess(client: $0, secret: $1, call: self) }
    }
}

private struct LeaseAccess<Answer: Sendable>: LeaseOperation {
    enum Step { case called, checked(HolderCheck<Answer>) }

    let client: ClientID
    let secret: SecretHash
    let call: LeaseCall<Answer>

    var lease: LeaseID { call.lease }
    var delivery: DeliveryOutcome { call.action == .show ? .notApplied : .unknown }

    func then(check: HolderCheck<Answer>) -> Continuation { then(.checked(check)) }

    func begin(in node: inout NodeContext) {
        switch call.action {
        case .show: node.ask(.lease(lease, client, secret), of: lease.shard, then(.called))
        case .renew: node.admit(.renew(lease, client, secret), to: lease.shard, then(.called))
        case .giveBack: node.admit(.giveBack(lease, client, secret), to: lease.shard, then(.called))
        }
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .called:
            // Giving a lease back twice succeeds.
            if reply.refusal == .givenBack, let done = call.answer(.outcome(.done)) {
                return authenticate(.success(done), in: &node)
            }
            if let refusal = reply.refusal { return try refuse(refusal, in: &node) }
            guard let answer = call.answer(reply) else { throw reply.failure }
            if call.action != .giveBack { node.touch(client) }
            finish(answer, in: &node)
        case .checked(let check): try resume(check, with: reply, in: &node)
        }
    }
}

extension Plan {
    /// A client's call on a lease. An id that no node can have made is refused, and counted as a fault.
    static func holder<Steps: LeaseOperation>(
        of lease: LeaseID, _ caller: Caller, in cluster: some ClusterFacts, _ operation: (ClientID, SecretHash) -> Steps
    ) -> Plan where Steps.Answer == Answer {
        cluster.has(lease.shard)
            ? .client(caller, operation) : .check(caller, fault: .unknownBucket, .failure(.leaseGone))
    }
}

/// An operation at the shard of a lease.
///
/// That shard can authenticate only the holder of a live lease. All other callers are authenticated at their home
/// shard. A call on another client's lease or an unknown lease is then refused and counted as a fault. A call on the
/// caller's own ended lease is answered from the stored lease.
protocol LeaseOperation: Operation {
    var client: ClientID { get }
    var secret: SecretHash { get }
    var lease: LeaseID { get }

    /// At this step, the operation calls ``resume(_:with:in:)``.
    func then(check: HolderCheck<Answer>) -> Continuation
}

/// The steps of a call whose lease has ended or is not the caller's.
enum HolderCheck<Answer: Sendable>: Sendable {
    /// The caller is authenticated before it gets this answer.
    case authenticated(Result<Answer, CheckRefusal>)
    /// The lease is gone. Its shard says whether it ever belonged to this client.
    case remembered
    /// A fault is counted before this answer is sent.
    case counted(Result<Answer, Refusal>)
}

extension LeaseOperation {
    func resume(_ check: HolderCheck<Answer>, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch check {
        case .authenticated(let answer):
            guard case .answer(.authenticated) = reply else { throw reply.loss?.refusal ?? .unauthenticated }
            authenticated(answer, in: &node)
        case .remembered:
            if let loss = reply.loss { throw loss.refusal }
            guard case .answer(.lease) = reply else { return count(.unknownBucket, .failure(.leaseGone), in: &node) }
            node.touch(client)
            throw .leaseGone
        // A report has succeeded even if its faults could not be counted.
        case .counted(.success(let answer)): finish(answer, in: &node)
        case .counted(.failure(let refusal)): throw reply.loss?.refusal ?? refusal
        }
    }

    /// Passes on a refusal of the lease's shard. One that says something about the lease needs the caller's secret.
    func refuse(_ refusal: CheckRefusal, in node: inout NodeContext) throws(Refusal) {
        guard [.notYours, .leaseGone, .givenBack].contains(refusal) else { throw Refusal(refusal) }
        authenticate(.failure(refusal), in: &node)
    }

    func authenticate(_ answer: Result<Answer, CheckRefusal>, in node: inout NodeContext) {
        node.ask(.authenticate(client, secret), of: node.home(of: client), then(check: .authenticated(answer)))
    }

    private func authenticated(_ answer: Result<Answer, CheckRefusal>, in node: inout NodeContext) {
        switch answer {
        case .success(let answer):
            node.touch(client)
            finish(answer, in: &node)
        case .failure(.notYours): count(.notOwnBucket, .failure(.leaseNotYours), in: &node)
        case .failure: node.ask(.leaseAsGranted(lease, client), of: lease.shard, then(check: .remembered))
        }
    }

    func count(_ fault: ClientFault, times: Int = 1, _ answer: Result<Answer, Refusal>, in node: inout NodeContext) {
        let counted: Command = .fault(client, fault, count: times, lease: lease)
        // A stale read does not wait for a leader.
        guard node.readsStale else {
            return node.propose(counted, to: node.home(of: client), then(check: .counted(answer)))
        }
        node.propose(counted, to: node.home(of: client))
        finish(with: answer, in: &node)
    }
}
