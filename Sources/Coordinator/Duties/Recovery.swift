import Checks
import Consensus
import HashRing

/// The first steps of a new leader of group 0: it commits the founding registry if there is none, or its own addresses
/// if they changed.
struct RegistryRecovery: Duty {
    let term: Term

    func perform(_ event: Event, in node: inout NodeState) -> Progress {
        guard node.isEstablishedLeader(.registry, term: term) else { return .finished }
        switch event {
        case .begin, .due:
            if node.registry.version == 0 {
                node.propose(.found(.founding(node.identity, at: node.now.wall)), ticket: node.agenda.ticket())
            } else if node.registry.shardCount == 0 {
                // A data folder from a version without clusters has no layout.
                node.propose(.layOut(Layout(node.identity)), ticket: node.agenda.ticket())
            } else if let moved = node.registry.unreportedMove(of: node.identity) {
                node.propose(.putMember(moved), ticket: node.agenda.ticket())
            } else {
                return serve(in: &node)
            }
            return .running
        case .registry(_, .success): return serve(in: &node)
        case .registry(_, .failure):
            node.agenda.wake(after: Limits.recoveryRetry)
            return .running
        default: return .running
        }
    }

    private func serve(in node: inout NodeState) -> Progress {
        node.serve(.registry)
        node.agenda.start(WaitWatch(term: term))
        return .finished
    }
}

/// The steps of a shard's new leader before it serves. It proposes the registry's configuration, which also reports all
/// live leases for the expiry timers. Then it resumes undecided slots, unregistrations, jobs and outbox deliveries.
struct ShardRecovery: Duty {
    let shard: ShardID
    let term: Term

    mutating func perform(_ event: Event, in node: inout NodeState) -> Progress {
        guard node.isEstablishedLeader(.shard(shard), term: term) else { return .finished }
        switch event {
        case .begin, .due, .ready:
            guard node.registry.version > 0 else {
                node.registryReplica.awaitFounding(node.agenda.current)
                return .running
            }
            node.propose(.configure(node.registry.domain), to: shard, ticket: node.agenda.ticket())
        case .outcome(_, .success): node.ask(.openWork, of: shard, ticket: node.agenda.ticket())
        case .answer(_, .success(.openWork(let work))):
            takeUp(work, in: &node)
            return .finished
        case .outcome, .answer: node.agenda.wake(after: Limits.recoveryRetry)
        default: break
        }
        return .running
    }

    private func takeUp(_ work: OpenWork, in node: inout NodeState) {
        for slot in work.undecided { node.agenda.start(SlotSettlement(client: slot.client, ask: slot.ask)) }
        for ending in work.ending { node.agenda.start(Unregistration(resuming: ending)) }
        node.outboxes.resume(work.outbox, of: shard, in: &node.agenda)
        node.sources.begin(shard, with: work.sources)
        node.serve(.shard(shard))
        node.scheduleUpkeep(shard)
        if let summary = node.groups[shard.index + 1].summary {
            node.readiness.note(summary.ready, of: shard, in: &node.agenda)
        }
    }
}

/// Checks once a minute for tasks that have waited longer than `maxWaitSeconds` (N8), and raises an alarm per service.
/// Runs on the registry's leader. It only reads, so an idle cluster writes nothing.
struct WaitWatch: Operation {
    let delivery = DeliveryOutcome.unknown
    let term: Term
    private var totals = ShardStatistics()
    private var outstanding = 0

    init(term: Term) { self.term = term }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin: node.wake(after: Limits.waitWatch)
        case .due:
            guard node.leadsRegistry(in: term) else { return .finished }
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
