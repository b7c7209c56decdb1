import Checks
import HashRing

/// Starts a durable job over all users in every shard. It answers with the number of affected users when the jobs end
/// or ``Limits/jobWait`` has passed. The jobs continue after the answer.
struct JobCall: Operation {
    enum Kind: Sendable {
        case markUnmarked
        case recheckOlder(than: Timestamp)
    }

    private enum Step {
        static let countBefore = 0
        static let job = 1
        static let countAfter = 2
    }

    let kind: Kind
    let marking: Marking
    var outstanding = 0
    var isStarted = false
    var isCounted = false
    var before = ShardCounts()
    var after = ShardCounts()

    var delivery: DeliveryOutcome { isStarted ? .unknown : .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin: askAll(Step.countBefore, in: &node)
        case .answer(let step, .success(.counts(let counts))):
            if step == Step.countBefore { before.add(counts) } else { after.add(counts) }
            outstanding -= 1
            guard outstanding == 0 else { return .running }
            if step == Step.countAfter { return finish(in: &node) }
            startJobs(in: &node)
        case .outcome(_, .success(.jobStarted)), .outcome(_, .success(.done)):
            outstanding -= 1
            if outstanding == 0 { awaitJobs(in: &node) }
        case .ready where !isCounted:
            outstanding -= 1
            if outstanding == 0 { return count(in: &node) }
        case .due:
            if !isCounted { return count(in: &node) }
        case .abandoned where !isStarted: throw .timeout(.notApplied)
        default: try event.refuseIfReply(outcome: delivery)
        }
        return .running
    }

    private mutating func askAll(_ step: Int, in node: inout NodeContext) {
        outstanding = node.shards.count
        for shard in node.shards { node.ask(.counts(marking.service), of: shard, step: step) }
    }

    private mutating func startJobs(in node: inout NodeContext) {
        isStarted = true
        outstanding = node.shards.count
        for shard in node.shards {
            switch kind {
            case .markUnmarked: node.propose(.markUnmarked(marking), to: shard, step: Step.job)
            case .recheckOlder(let moment):
                node.propose(.recheckOlder(than: moment, marking), to: shard, step: Step.job)
            }
        }
    }

    private mutating func awaitJobs(in node: inout NodeContext) {
        node.wake(after: Limits.jobWait)
        outstanding += node.awaitJobs()
        if outstanding == 0 { node.wakeNow() }
    }

    private mutating func count(in node: inout NodeContext) -> Progress {
        isCounted = true
        if case .markUnmarked = kind { return finish(in: &node) }
        askAll(Step.countAfter, in: &node)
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
