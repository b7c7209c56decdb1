import Checks
import Consensus
import HashRing

/// The first steps of a new leader of group 0: it commits the founding registry if there is none, or its own addresses
/// if they changed.
struct RegistryRecovery: Duty {
    let term: Term

    func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        guard node.leads(.registry, in: term) else { return .finished }
        switch event {
        case .begin, .due:
            if node.registry.version == 0 {
                node.propose(.found(.founding(node.identity, at: node.now.wall)))
            } else if node.registry.shardCount == 0 {
                // A data folder from a version without clusters has no layout.
                node.propose(.layOut(Layout(node.identity)))
            } else if let moved = node.registry.unreportedMove(of: node.identity) {
                node.propose(.putMember(moved))
            } else {
                return serve(in: &node)
            }
            return .running
        case .registry(_, .success): return serve(in: &node)
        case .registry(_, .failure):
            node.wake(after: Limits.recoveryRetry)
            return .running
        default: return .running
        }
    }

    private func serve(in node: inout NodeContext) -> Progress {
        node.note(.registryRecovered)
        node.start(WaitWatch(term: term))
        return .finished
    }
}

/// The steps of a shard's new leader before it serves. It proposes the registry's configuration, which also reports all
/// live leases for the expiry timers. Then it resumes undecided slots, unregistrations, jobs and outbox deliveries.
struct ShardRecovery: Duty {
    let shard: ShardID
    let term: Term

    func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        guard node.leads(.shard(shard), in: term) else { return .finished }
        switch event {
        case .begin, .due, .ready:
            guard node.registry.version > 0 else {
                node.awaitFounding()
                return .running
            }
            node.propose(.configure(node.registry.domain), to: shard, step: 0)
        case .outcome(_, .success): node.ask(.openWork, of: shard)
        case .answer(_, .success(.openWork(let work))):
            node.note(.shardRecovered(shard, work))
            return .finished
        case .outcome, .answer: node.wake(after: Limits.recoveryRetry)
        default: break
        }
        return .running
    }
}

/// Checks once a minute for tasks that have waited longer than `maxWaitSeconds` (N8), and raises an alarm per service.
/// Runs on the registry's leader. It only reads, so an idle cluster writes nothing.
struct WaitWatch: Duty {
    let term: Term
    private var totals = ShardStatistics()
    private var outstanding = 0

    init(term: Term) { self.term = term }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin: node.wake(after: Limits.waitWatch)
        case .due:
            guard node.leads(.registry, in: term) else { return .finished }
            node.wake(after: Limits.waitWatch)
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
    private mutating func look(in node: inout NodeContext) {
        totals = ShardStatistics()
        outstanding = node.shards.count
        for shard in node.shards { node.ask(.statistics, of: shard) }
    }

    private func judge(in node: inout NodeContext) {
        for part in totals.services {
            guard let service = node.registry.service(part.service), service.state == .active,
                let waiting = part.counts.oldestWaiting,
                waiting.adding(seconds: service.settings.maxWaitSeconds) < node.now.wall
            else { continue }
            node.raise(.waitExceeded(service.name, oldest: waiting))
        }
    }
}
