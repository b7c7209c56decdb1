import Checks
import HashRing

/// Starts a durable job over all users in every shard. It answers with the number of affected users when the jobs end
/// or ``Limits/jobWait`` has passed. The jobs continue after the answer.
struct JobCall: Operation {
    enum Kind: Sendable {
        case markUnmarked
        case recheckOlder(than: Timestamp)
    }

    enum Phase: Sendable { case countingBefore, starting, waiting, countingAfter }

    let kind: Kind
    let marking: Marking
    var outstanding = 0
    var phase = Phase.countingBefore
    var before = ShardCounts()
    var after = ShardCounts()

    var delivery: DeliveryOutcome { phase == .countingBefore ? .notApplied : .unknown }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch (phase, event) {
        case (_, .begin): askAll(in: &node)
        case (.countingBefore, .answer(_, .success(.counts(let counts)))):
            before.add(counts)
            outstanding -= 1
            if outstanding == 0 { startJobs(in: &node) }
        case (.countingBefore, .abandoned): throw .timeout(.notApplied)
        case (.starting, .outcome(_, .success(.jobStarted))), (.starting, .outcome(_, .success(.done))):
            outstanding -= 1
            if outstanding == 0 { awaitJobs(in: &node) }
        case (.waiting, .ready):
            outstanding -= 1
            if outstanding == 0 { return count(in: &node) }
        case (.waiting, .due), (.waiting, .shuttingDown): return count(in: &node)
        case (.countingAfter, .answer(_, .success(.counts(let counts)))):
            after.add(counts)
            outstanding -= 1
            if outstanding == 0 { return finish(in: &node) }
        default: try event.refuseIfReply(outcome: delivery)
        }
        return .running
    }

    private mutating func askAll(in node: inout NodeContext) {
        outstanding = node.shards.count
        for shard in node.shards { node.ask(.counts(marking.service), of: shard) }
    }

    private mutating func startJobs(in node: inout NodeContext) {
        phase = .starting
        outstanding = node.shards.count
        for shard in node.shards {
            switch kind {
            case .markUnmarked: node.propose(.markUnmarked(marking), to: shard, step: 0)
            case .recheckOlder(let moment):
                node.propose(.recheckOlder(than: moment, marking), to: shard, step: 0)
            }
        }
    }

    private mutating func awaitJobs(in node: inout NodeContext) {
        phase = .waiting
        node.wake(after: Limits.jobWait)
        outstanding = node.awaitJobs()
        if outstanding == 0 || node.isDraining { node.wakeNow() }
    }

    private mutating func count(in node: inout NodeContext) -> Progress {
        phase = .countingAfter
        if case .markUnmarked = kind { return finish(in: &node) }
        askAll(in: &node)
        return .running
    }

    private func finish(in node: inout NodeContext) -> Progress {
        switch kind {
        case .markUnmarked:
            var tally = MarkTally()
            tally.marked = before.unmarked
            return node.finish(.marked(tally))
        case .recheckOlder:
            var tally = RecheckTally()
            tally.requeued = max(0, before.ended - after.ended)
            return node.finish(.rechecked(tally))
        }
    }
}

extension ShardCounts {
    /// Tasks that are over.
    fileprivate var ended: Int { done + failed }
}
