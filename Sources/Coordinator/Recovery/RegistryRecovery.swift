import Checks
import Consensus
import HashRing

/// The first steps of a new leader of group 0: it commits the founding registry if there is none, or its own addresses
/// if they changed.
struct RegistryRecovery: Operation {
    let term: Term

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        guard node.isEstablishedLeader(.registry, term: term) else { return .finished }
        switch event {
        case .begin, .due:
            if node.registry.version == 0 {
                node.propose(.found(.founding(node.identity, at: node.now.wall)), step: 0)
            } else if node.registry.shardCount == 0 {
                // A data folder from a version without clusters has no layout.
                node.propose(.layOut(Layout(node.identity)), step: 0)
            } else if let moved = node.unreportedMove {
                node.propose(.putMember(moved), step: 0)
            } else {
                return serve(in: &node)
            }
            return .running
        case .registry(_, .success): return serve(in: &node)
        case .registry(_, .failure):
            node.wake(at: node.now.monotonic + Limits.recoveryRetry)
            return .running
        default: return .running
        }
    }

    private func serve(in node: inout NodeState) -> Progress {
        node.serve(.registry)
        node.start(WaitWatch(term: term))
        return .finished
    }
}
