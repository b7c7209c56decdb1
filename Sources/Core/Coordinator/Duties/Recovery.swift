import Consensus
import HashRing
import ShardMessages
import Values

/// The first steps of a new leader of group 0: it commits the founding registry if there is none, or its own addresses
/// if they changed.
struct RegistryRecovery: Duty {
    enum Step { case proposed, rested }

    let term: Term

    func begin(in node: inout NodeContext) {
        guard node.leads(.registry, in: term) else { return node.end() }
        if node.registry.version == 0 {
            node.propose(.found(.founding(node.identity, at: node.now.wall)), then(.proposed))
        } else if node.registry.shardCount == 0 {
            // A data folder from a version without clusters has no layout.
            node.propose(.layOut(Layout(node.identity)), then(.proposed))
        } else if let moved = node.registry.unreportedMove(of: node.identity) {
            node.propose(.putMember(moved), then(.proposed))
        } else {
            serve(in: &node)
        }
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        guard node.leads(.registry, in: term) else { return node.end() }
        switch step {
        case .proposed where reply.loss == nil: serve(in: &node)
        case .proposed: node.wake(after: Limits.recoveryRetry, then(.rested))
        case .rested: begin(in: &node)
        }
    }

    private func serve(in node: inout NodeContext) {
        node.note(.registryRecovered)
        node.start(WaitWatch(term: term))
        node.end()
    }
}

/// The steps of a shard's new leader before it serves. It proposes the registry's configuration, which also reports all
/// live leases for the expiry timers. Then it resumes undecided slots, unregistrations, jobs and outbox deliveries.
struct ShardRecovery: Duty {
    enum Step { case configured, found, rested }

    let shard: ShardID
    let term: Term

    func begin(in node: inout NodeContext) {
        guard node.leads(.shard(shard), in: term) else { return node.end() }
        guard node.registry.version > 0 else { return node.awaitFounding(then(.rested)) }
        node.propose(.configure(node.registry.domain), to: shard, then(.configured))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        guard node.leads(.shard(shard), in: term) else { return node.end() }
        switch step {
        case .configured:
            guard reply.loss == nil else { return retry(in: &node) }
            node.ask(.openWork, of: shard, then(.found))
        case .found:
            guard case .answer(.openWork(let work)) = reply else { return retry(in: &node) }
            node.end(with: .shardRecovered(shard, work))
        case .rested: begin(in: &node)
        }
    }

    private func retry(in node: inout NodeContext) { node.wake(after: Limits.recoveryRetry, then(.rested)) }
}

/// Checks once a minute for tasks that have waited longer than `maxWaitSeconds`, and raises an alarm per service.
/// Runs on the registry's leader. It only reads, so an idle cluster writes nothing.
struct WaitWatch: Duty {
    enum Step { case due, counted }

    let term: Term
    private var totals = ShardStatistics()
    private var outstanding = 0

    init(term: Term) { self.term = term }

    func begin(in node: inout NodeContext) { node.wake(after: Limits.waitWatch, then(.due)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .due:
            guard node.leads(.registry, in: term) else { return node.end() }
            begin(in: &node)
            if outstanding == 0 { queryShards(in: &node) }
        case .counted:
            outstanding -= 1
            if case .answer(.statistics(let part)) = reply { totals.add(part) }
            if outstanding == 0 { judge(in: &node) }
        }
    }

    /// Asks each shard once, however many services there are.
    private mutating func queryShards(in node: inout NodeContext) {
        totals = ShardStatistics()
        outstanding = node.shards.count
        for shard in node.shards { node.ask(.statistics, of: shard, then(.counted)) }
    }

    private func judge(in node: inout NodeContext) {
        for part in totals.services {
            guard let service = node.registry.service(part.service), service.state == .active,
                let waiting = part.counts.oldestWaiting,
                waiting < node.registry.clocks.time(service.settings.maxWaitSeconds, before: node.now.wall)
            else { continue }
            node.raise(.waitExceeded(service.name, oldest: waiting))
        }
    }
}
