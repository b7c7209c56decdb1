import HashRing
import ShardMessages

/// Asks many shards for their digests, a few at a time. A small shard is read by its applier, so hundreds at once would
/// hold up all other work for many seconds.
///
/// Meanwhile, this node reports all shards as being read.
struct DigestRound: Duty {
    enum Step { case digested(ShardID), awaitedFollowers }

    var waiting: ArraySlice<ShardID>
    var outstanding: Int = 0
    /// These are asked again at the end, because a round may take a minute, in which a node can pause.
    var failed: [ShardID] = []
    var attempts: Int = 1

    mutating func begin(in node: inout NodeContext) {
        node.note(.digestRound(isUnderWay: true))
        askNext(in: &node)
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .digested(let shard):
            if reply.loss != nil, attempts < Limits.digestAttempts { failed.append(shard) }
            outstanding -= 1
            askNext(in: &node)
            if outstanding == 0 { node.wake(after: Limits.digestLag, then(.awaitedFollowers)) }
        case .awaitedFollowers:
            guard !failed.isEmpty else { return node.end(with: .digestRound(isUnderWay: false)) }
            attempts += 1
            waiting = failed.takeAll()[...]
            askNext(in: &node)
        }
    }

    private mutating func askNext(in node: inout NodeContext) {
        while outstanding < Limits.digestsAtOnce, let shard = waiting.popFirst() {
            outstanding += 1
            node.admit(.digest, to: shard, then(.digested(shard)))
        }
    }
}
