import Checks
import HashRing

extension NodeState {
    /// Updates a shard's readiness and wakes one long poll per new bucket.
    mutating func noteReadiness(_ ready: [ShardSummary.Readiness], of shard: ShardID) {
        for (service, more) in readiness.note(ready, of: shard) {
            readiness.beginRound(of: service)
            wakeWaiting(for: service, count: min(more, Limits.wakesAtOnce))
        }
    }

    /// Wakes the next long poll, after a woken one could not use the available work.
    mutating func wakeNextWaiter(_ service: ServiceName) { wakeWaiting(for: service, count: 1) }

    private mutating func wakeWaiting(for service: ServiceName, count: Int) {
        for operation in readiness.takeWaiting(for: service, count: count) { events.append((operation, .ready)) }
    }

    /// The shards that may have work in that lane, in a random order that nothing a client sends can influence.
    mutating func shuffledShards(of service: ServiceName, lane: Lane, without exhaustedShards: Set<ExhaustedShard>)
        -> [ShardID]
    {
        let shards = readiness.shards(of: service, lane: lane)
            .filter { serves($0) && !exhaustedShards.contains(ExhaustedShard(shard: $0, lane: lane)) }
        return entropy.permutation(of: shards)
    }
}

/// A shard's lane in which a request found no bucket, regardless of the hints.
struct ExhaustedShard: Hashable, Sendable {
    let shard: ShardID
    let lane: Lane
}
