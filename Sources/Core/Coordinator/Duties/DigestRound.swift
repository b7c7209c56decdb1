import HashRing
import ShardMessages

/// Asks many shards for their digests, a few at a time. A small shard is read by its applier, so hundreds at once would
/// hold up all other work for many seconds.
///
/// Meanwhile, this node reports all shards as being read.
struct DigestRound: Duty {
    enum Step { case digested, awaitedFollowers }

    var waiting: ArraySlice<ShardID>
    var outstanding: Int = 0

    mutating func begin(in node: inout NodeContext) {
        node.note(.digestRound(isUnderWay: true))
        askNext(in: &node)
    }

    mutating func resume(at step: Step, with _: Reply, in node: inout NodeContext) {
        switch step {
        case .digested:
            outstanding -= 1
            askNext(in: &node)
            if outstanding == 0 { node.wake(after: Limits.digestLag, then(.awaitedFollowers)) }
        case .awaitedFollowers: node.end(with: .digestRound(isUnderWay: false))
        }
    }

    private mutating func askNext(in node: inout NodeContext) {
        while outstanding < Limits.digestsAtOnce, let shard = waiting.popFirst() {
            outstanding += 1
            node.admit(.digest, to: shard, then(.digested))
        }
    }
}
