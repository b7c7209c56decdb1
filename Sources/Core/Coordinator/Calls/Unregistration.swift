import Consensus
import HashRing
import ShardMessages
import Values

/// Unregisters the caller, or anyone for an operator.
package struct UnregisterCall: CoordinatorCall {
    package let client: ClientID

    package init(client: ClientID) { self.client = client }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Void> {
        guard case .client(let own, _) = caller else {
            return Plan(Unregistration(client: client, cause: .operatorUnregisters))
        }
        guard own == client else { return .check(caller, .failure(.ownOnly)) }
        return .client(caller) { Unregistration(client: $0, cause: .client($1)) }
    }
}

/// Ends a client's leases and lets its id register with a new secret.
package struct ResetCall: CoordinatorCall {
    package let client: ClientID

    package init(client: ClientID) { self.client = client }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Void> {
        Plan(Unregistration(client: client, cause: .operatorResets))
    }
}

/// Unregisters a client:
/// 1. Read the current registration's generation from the home shard.
/// 2. Mark the client as `ending`, so that it gets no more leases.
/// 3. Cancel each open slot's lease at its shard, then close the slot.
/// 4. Finish the unregistration, and only then answer.
///
/// Meanwhile another operation may unregister the client, and the client may register again. So this operation ends
/// only the generation from step 1 and cancels only the slots listed for it.
///
/// From step 2 it continues without its caller, and any new leader resumes it. If the caller gives up earlier, nothing
/// is started, because the client may have registered again.
struct Unregistration: Operation {
    typealias Answer = Void
    enum Step { case read(EndingCause), begun, cancelled(SlotAsk), closed, finished, retry }

    let client: ClientID
    /// Who wants the unregistration; `nil` once it is proposed.
    private var cause: EndingCause?
    private var generation: UInt64 = 0
    private var slots: [SlotAsk] = []
    /// The slots that are being cancelled and closed, and whether that has failed for one.
    private var outstanding = 0
    private var hasFailed = false

    var delivery: DeliveryOutcome { cause == nil ? .unknown : .notApplied }
    var endsIfAbandoned: Bool { cause != nil }

    /// Starts an unregistration for a caller.
    init(client: ClientID, cause: EndingCause) {
        self.client = client
        self.cause = cause
    }

    /// Resumes an unregistration that a previous leader started.
    init(resuming ending: OpenWork.Ending) {
        (client, generation, slots) = (ending.client, ending.generation, ending.open)
    }

    mutating func begin(in node: inout NodeContext) {
        guard let cause else { return cancelSlots(in: &node) }
        node.ask(.mayUnregister(client, by: cause), of: node.home(of: client), then(.read(cause)))
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        let home = node.home(of: client)
        switch step {
        case .read(let cause):
            guard case .answer(.registration(let generation)) = reply else { throw reply.failure }
            self.cause = nil
            node.admit(.beginUnregister(client, by: cause, generation: generation), to: home, then(.begun))
        case .begun:
            guard case .outcome(.ending(let ending, let open)) = reply else { throw reply.failure }
            (generation, slots) = (ending, open)
            node.leasing.endRequests(of: client)
            cancelSlots(in: &node)
        case .cancelled(let slot) where reply.loss == nil:
            node.propose(.slotCancelled(slot: slot.slot, lease: slot.lease), to: home, then(.closed))
        case .cancelled, .closed:
            if reply.loss != nil { hasFailed = true }
            outstanding -= 1
            guard outstanding == 0 else { return }
            if hasFailed { try retryLater(in: &node) } else { commit(in: &node) }
        case .finished:
            guard reply.loss == nil else { return try retryLater(in: &node) }
            // The home shard lists the slots that are still open.
            guard case .outcome(.ending(_, let open)) = reply else { return finish(in: &node) }
            slots = open
            cancelSlots(in: &node)
        case .retry: commit(in: &node)
        }
    }

    private mutating func cancelSlots(in node: inout NodeContext) {
        guard !slots.isEmpty else { return commit(in: &node) }
        (outstanding, hasFailed) = (slots.count, false)
        for slot in slots {
            node.propose(.cancel(slot.lease, client: client), to: slot.lease.shard, then(.cancelled(slot)))
        }
    }

    private func commit(in node: inout NodeContext) {
        node.propose(.finishUnregister(client, generation: generation), to: node.home(of: client), then(.finished))
    }

    /// Schedules a retry if this node still leads the home shard. Otherwise the next leader resumes the work.
    private func retryLater(in node: inout NodeContext) throws(Refusal) {
        guard node.leads(node.home(of: client)) else { throw Loss.deposed.at(.shard(node.home(of: client))).refusal }
        node.wake(after: Limits.recoveryRetry, then(.retry))
    }
}

/// Settles a slot whose last ask has an unknown outcome. It fences the lease id at its shard and commits the result
/// (granted, or never to be granted) at the home shard. A new leader does this for every undecided slot.
struct SlotSettlement: Duty {
    enum Step { case fenced, settled, retry }

    let client: ClientID
    let ask: SlotAsk

    func begin(in node: inout NodeContext) {
        node.propose(.fence(ask.lease, client: client), to: ask.lease.shard, then(.fenced))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        let home = node.home(of: client)
        guard reply.loss == nil else {
            // Retry while this node leads the home shard. Otherwise the next leader starts again.
            return node.leads(home) ? node.wake(after: Limits.recoveryRetry, then(.retry)) : node.end()
        }
        switch step {
        case .fenced:
            guard case .outcome(.fenced(let lease?)) = reply else {
                return node.propose(.exhausted(slot: ask.slot, lease: ask.lease), to: home, then(.settled))
            }
            node.propose(
                .granted(slot: ask.slot, lease: lease.id, users: lease.users.count, deadline: lease.deadline), to: home,
                then(.settled))
        case .settled: node.end()
        case .retry: begin(in: &node)
        }
    }
}
