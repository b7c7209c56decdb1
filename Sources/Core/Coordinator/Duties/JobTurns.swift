import DequeModule
import HashRing
import ShardMessages

/// Lets the shards of one thread step their durable jobs in turn (I31).
///
/// A thread works in order. If all its shards handed it a step at once, every lease and read would wait for them all.
struct JobTurns: Sendable {
    /// One step is written to the log while the other is applied.
    private static let stepsPerThread: Int = 2

    /// By thread: the shards that want a step, in order. Those at the front have theirs under way.
    private var lines: [Deque<ShardID>]
    private var inLine: Set<ShardID> = []

    init(threads: Int) { lines = Array(repeating: [], count: threads) }

    private func thread(of shard: ShardID) -> Int { Int(shard.rawValue) % lines.count }

    mutating func enter(_ shard: ShardID, in agenda: inout Agenda) {
        guard inLine.insert(shard).inserted else { return }
        lines[thread(of: shard)].append(shard)
        if lines[thread(of: shard)].count <= Self.stepsPerThread { agenda.start(JobStep(shard: shard)) }
    }

    /// After the shard's step, or when this node no longer leads it.
    mutating func leave(_ shard: ShardID, in agenda: inout Agenda) {
        let thread: Int = thread(of: shard)
        guard inLine.remove(shard) != nil, let place = lines[thread].firstIndex(of: shard) else { return }
        lines[thread].remove(at: place)
        guard place < Self.stepsPerThread, lines[thread].count >= Self.stepsPerThread else { return }
        agenda.start(JobStep(shard: lines[thread][Self.stepsPerThread - 1]))
    }
}

private struct JobStep: Duty {
    let shard: ShardID

    func begin(in node: inout NodeContext) { node.propose(.jobStep, to: shard, thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        node.end(with: .jobsStepped(shard, hasFailed: reply.loss != nil))
    }
}
