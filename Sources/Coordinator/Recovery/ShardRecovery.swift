import Checks
import Consensus
import HashRing

/// The steps of a shard's new leader before it serves. It proposes the registry's configuration, which also reports all
/// live leases for the expiry timers. Then it resumes undecided slots, unregistrations, jobs and outbox deliveries.
struct ShardRecovery: Operation {
    let shard: ShardID
    let term: Term

    private enum Step {
        static let configure = 0
        static let openWork = 1
    }

    init(shard: ShardID, term: Term) {
        self.shard = shard
        self.term = term
    }

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        guard node.isEstablishedLeader(.shard(shard), term: term) else { return .finished }
        switch event {
        case .begin, .due, .ready:
            guard node.registry.version > 0 else {
                node.awaitingRegistry.append(node.current)
                return .running
            }
            node.propose(.configure(node.registry.domain), to: shard, step: Step.configure)
        case .outcome(_, .success): node.ask(.openWork, of: shard, step: Step.openWork)
        case .answer(_, .success(.openWork(let work))):
            takeUp(work, in: &node)
            return .finished
        case .outcome, .answer: node.wake(at: node.now.monotonic + Limits.recoveryRetry)
        default: break
        }
        return .running
    }

    private func takeUp(_ work: OpenWork, in node: inout NodeState) {
        for slot in work.undecided { node.start(SlotSettlement(client: slot.client, ask: slot.ask)) }
        for ending in work.ending { node.start(Unregistration(resuming: ending)) }
        node.resumeOutbox(of: shard, heads: work.outbox)
        node.sources.begin(shard, with: work.sources)
        node.serve(.shard(shard))
        node.scheduleUpkeep(shard)
        if let summary = node.summaries[shard.index] { node.noteReadiness(summary.ready, of: shard) }
    }
}
