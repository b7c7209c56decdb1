import Checks
import Consensus
import HashRing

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
    private enum State: Sendable {
        /// Reading the current generation from the home shard.
        case looking(EndingCause)
        case beginning
        case cancelling(generation: UInt64, outstanding: Int)
        /// Waiting for the home shard to finish the unregistration or list the slots that are still open.
        case finishing(generation: UInt64)
        /// A step failed. Waiting to retry.
        case resting(generation: UInt64)
    }

    private enum Step {
        static let begin = 0
        static let finish = 1
        static let closed = 2
        /// The base step number. The slot's index is added to it.
        static let cancel = 3
    }

    let client: ClientID
    private var state: State
    private var slots: [SlotAsk]
    private var hasLost = false

    var delivery: DeliveryOutcome {
        if case .looking = state { .notApplied } else { .unknown }
    }

    /// Starts an unregistration for a caller.
    init(client: ClientID, cause: EndingCause) {
        self.client = client
        state = .looking(cause)
        slots = []
    }

    /// Resumes an unregistration that a previous leader started.
    init(resuming ending: OpenWork.Ending) {
        client = ending.client
        slots = ending.open
        state = .cancelling(generation: ending.generation, outstanding: 0)
    }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch (state, event) {
        case (.looking(let cause), .begin):
            node.ask(.mayUnregister(client, by: cause), of: home(in: node), step: Step.begin)
        case (.looking(let cause), .answer(_, .success(.registration(let generation)))):
            state = .beginning
            node.admit(
                .beginUnregister(client, by: cause, generation: generation), to: home(in: node), step: Step.begin)
        case (.looking, .abandoned): throw .timeout(.notApplied)
        case (.cancelling(let generation, _), .begin): cancel(generation, in: &node)
        case (.beginning, .outcome(_, .success(.ending(let generation, let open)))):
            slots = open
            node.leasing.endRequests(of: client)
            cancel(generation, in: &node)
        case (.cancelling(let generation, let outstanding), .outcome(let step, let result)):
            return try cancelled(step, result, generation, outstanding, in: &node)
        case (.finishing(let generation), .outcome(_, let result)): return try finished(result, generation, in: &node)
        case (.resting(let generation), .due): finish(generation, in: &node)
        default: try event.refuseIfReply()
        }
        return .running
    }

    private func home(in node: NodeContext) -> ShardID { node.home(of: client) }

    private mutating func cancel(_ generation: UInt64, in node: inout NodeContext) {
        guard !slots.isEmpty else {
            finish(generation, in: &node)
            return
        }
        hasLost = false
        state = .cancelling(generation: generation, outstanding: slots.count)
        for (position, slot) in slots.enumerated() {
            node.propose(.cancel(slot.lease, client: client), to: slot.lease.shard, step: Step.cancel + position)
        }
    }

    private mutating func cancelled(
        _ step: Int, _ result: Result<Outcome, Loss>, _ generation: UInt64, _ outstanding: Int,
        in node: inout NodeContext
    ) throws(Refusal) -> Progress {
        if step >= Step.cancel, case .success = result {
            let slot = slots[step - Step.cancel]
            node.propose(.slotCancelled(slot: slot.slot, lease: slot.lease), to: home(in: node), step: Step.closed)
            return .running
        }
        if case .failure = result { hasLost = true }
        state = .cancelling(generation: generation, outstanding: outstanding - 1)
        guard outstanding == 1 else { return .running }
        if hasLost { return try rest(generation, in: &node) }
        finish(generation, in: &node)
        return .running
    }

    private mutating func finish(_ generation: UInt64, in node: inout NodeContext) {
        state = .finishing(generation: generation)
        node.propose(.finishUnregister(client, generation: generation), to: home(in: node), step: Step.finish)
    }

    private mutating func finished(
        _ result: Result<Outcome, Loss>, _ generation: UInt64, in node: inout NodeContext
    ) throws(Refusal) -> Progress {
        switch result {
        case .success(.ending(_, let open)):
            slots = open
            cancel(generation, in: &node)
            return .running
        case .failure: return try rest(generation, in: &node)
        case .success: return node.finish(.done)
        }
    }

    /// Schedules a retry if this node still leads the home shard. Otherwise the next leader resumes the work.
    private mutating func rest(_ generation: UInt64, in node: inout NodeContext) throws(Refusal) -> Progress {
        guard node.leads(home(in: node)) else { throw Loss.deposed.refusal }
        state = .resting(generation: generation)
        node.wake(after: Limits.recoveryRetry)
        return .running
    }
}

/// Settles a slot whose last ask has an unknown outcome. It fences the lease id at its shard and commits the result
/// (granted, or never to be granted) at the home shard. A new leader does this for every undecided slot.
struct SlotSettlement: Duty {
    let client: ClientID
    let ask: SlotAsk

    private enum Step {
        static let fence = 0
        static let settle = 1
    }

    func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        let home = node.home(of: client)
        switch event {
        case .begin, .due:
            node.propose(.fence(ask.lease, client: client), to: ask.lease.shard, step: Step.fence)
        case .outcome(Step.fence, .success(.fenced(.some(let lease)))):
            node.propose(
                .granted(slot: ask.slot, lease: lease.id, users: lease.users.count, deadline: lease.deadline), to: home,
                step: Step.settle)
        case .outcome(Step.fence, .success):
            node.propose(.exhausted(slot: ask.slot, lease: ask.lease), to: home, step: Step.settle)
        case .outcome(Step.settle, .success): return .finished
        case .outcome(_, .failure):
            // Retry while this node leads the home shard. Otherwise the next leader starts again.
            guard node.leads(home) else { return .finished }
            node.wake(after: Limits.recoveryRetry)
        default: try event.refuseIfReply()
        }
        return .running
    }
}
