import Checks
import HashRing

/// Settles a slot whose last ask has an unknown outcome. It fences the lease id at its shard and commits the result
/// (granted, or never to be granted) at the home shard. A new leader does this for every undecided slot.
struct SlotSettlement: Operation {
    let client: ClientID
    let ask: SlotAsk

    init(client: ClientID, ask: SlotAsk) {
        self.client = client
        self.ask = ask
    }

    private enum Step {
        static let fence = 0
        static let settle = 1
    }

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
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
            node.wake(at: node.now.monotonic + Limits.recoveryRetry)
        default: break
        }
        return .running
    }
}
