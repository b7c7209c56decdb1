import Checks
import HashRing

/// Waits until a home shard has applied all earlier proposals, by proposing a no-op after them.
struct HomeBarrier: Operation {
    let home: ShardID
    let waiter: OperationID

    var delivery: DeliveryOutcome { .notApplied }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            node.propose(.touch([]), to: home, step: 0)
            return .running
        case .outcome:
            // Continue even after a failure. The waiter's next request to the shard will report it.
            node.finishDrain(of: waiter)
            return .finished
        default: return .running
        }
    }
}
