extension Placement {
    /// Finds leaders for the shards whose holders were all at their leader limit.
    ///
    /// Leaderships shift along a shortest path to a node below its limit. If there is no path, such a node first takes
    /// over a replica of a visited shard. That is rare: it needs few shards or small zones.
    mutating func completeLeaders() {
        for shard in 0..<shardCount where leaders[shard] < 0 {
            var search = LeaderSearch(from: shard, in: self)
            search.run(in: self)
            if let node = search.nodeWithRoom {
                shiftLeaders(along: search, to: node)
            } else if let node = admitLeader(among: search.shards) {
                search.reach(node.leader, through: node.shard)
                shiftLeaders(along: search, to: node.leader)
            } else {
                // Fall back to the earliest proposer, which would be the leader if there were no limit.
                leaders[shard] = holders[shard * shares.replicas]
                led[leaders[shard]] += 1
            }
        }
    }

    private mutating func shiftLeaders(along search: LeaderSearch, to last: Int) {
        led[last] += 1
        var node = last
        while node >= 0 {
            let shard = search.shard(ledBy: node)
            let before = leaders[shard]
            leaders[shard] = node
            node = before
        }
    }

    /// Moves a replica of one of `shards` to a node below its leader limit, if necessary in exchange for another
    /// replica.
    private mutating func admitLeader(among shards: [Int]) -> (leader: Int, shard: Int)? {
        for exchanging in [false, true] {
            for node in held.indices where led[node] < leadingLimits[node] {
                guard exchanging || held[node] < holdingLimits[node] else { continue }
                for shard in shards where !holds(node, shard) {
                    for old in holders(of: shard) where old != leaders[shard] {
                        guard allows(node, insteadOf: old, in: shard) else { continue }
                        if exchanging {
                            guard let other = shardToExchange(of: node, for: old) else { continue }
                            replace(node, by: old, in: other)
                        }
                        replace(old, by: node, in: shard)
                        return (node, shard)
                    }
                }
            }
        }
        return nil
    }

    /// A shard that `node` holds without leading it, and that `old` could hold in its place.
    private func shardToExchange(of node: Int, for old: Int) -> Int? {
        (0..<shardCount).first { shard in
            leaders[shard] != node && holds(node, shard) && !holds(old, shard)
                && allows(old, insteadOf: node, in: shard)
        }
    }
}
