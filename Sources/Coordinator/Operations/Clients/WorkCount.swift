import Checks
import HashRing

/// Counts a client's work in all shards: the dry run of a revert.
///
/// Each shard has one bounded query under way at a time, so it applies other entries in between.
struct WorkCount: Operation {
    private let request: RequestID
    private let work: ClientWork
    private var outstanding = 0
    private var counts = WorkCounts()

    init(request: RequestID, work: ClientWork) {
        self.request = request
        self.work = work
    }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            node.ask(.client(work.client), of: node.home(of: work.client), step: 0)
            return .running
        case .answer(_, .success(.client)):
            outstanding = node.shards.count
            for shard in node.shards { node.ask(.audit(.count(work, after: 0)), of: shard, step: shard.index) }
            return .running
        case .answer(let index, .success(.audit(.counted(let part, let next)))):
            counts.add(part)
            if let next {
                node.ask(.audit(.count(work, after: next)), of: node.shards[index], step: index)
            } else {
                outstanding -= 1
            }
            guard outstanding == 0 else { return .running }
            node.reply(request, .workCounts(counts))
        case .answer(_, .success(.refused(let refusal))): node.refuse(request, Refusal(refusal))
        case .answer(_, .success): node.refuse(request, .unexpectedReply)
        case .answer(_, .failure(let loss)): node.refuse(request, loss)
        case .abandoned: node.refuse(request, .timeout(.notApplied))
        case .outcome, .registry, .room, .report, .silent, .drained, .ready, .ending, .due: return .running
        }
        return .finished
    }
}
