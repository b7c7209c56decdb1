import Checks
import Consensus
import HashRing

/// Checks once a minute for tasks that have waited longer than `maxWaitSeconds` (N8), and raises an alarm per service.
/// Runs on the registry's leader. It only reads, so an idle cluster writes nothing.
struct WaitWatch: Operation {
    let term: Term
    private var totals = ShardStatistics()
    private var outstanding = 0

    init(term: Term) { self.term = term }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin: node.wake(at: node.now.monotonic + Limits.waitWatch)
        case .due:
            guard node.isEstablishedLeader(.registry, term: term) else { return .finished }
            node.wake(at: node.now.monotonic + Limits.waitWatch)
            if outstanding == 0 { look(in: &node) }
        case .answer(_, let result):
            outstanding -= 1
            if case .success(.statistics(let part)) = result { totals.add(part) }
            if outstanding == 0 { judge(in: &node) }
        default: break
        }
        return .running
    }

    /// Asks each shard once, however many services there are.
    private mutating func look(in node: inout NodeState) {
        totals = ShardStatistics()
        outstanding = node.shards.count
        for shard in node.shards { node.ask(.statistics, of: shard, step: 0) }
    }

    private func judge(in node: inout NodeState) {
        for part in totals.services {
            guard let service = node.registry.service(part.service), service.state == .active,
                let waiting = part.counts.oldestWaiting,
                waiting.adding(seconds: service.settings.maxWaitSeconds) < node.now.wall
            else { continue }
            node.raise(.waitExceeded(service.name, oldest: waiting))
        }
    }
}
