extension Placement {
    /// Moves leaderships until every node has its minimum (`FairShare.floor`), as far as its replicas allow.
    ///
    /// The upper limit is not enough: with 16 shards, four nodes could lead four each and a fifth none. A change of
    /// leader copies no data, so this balancing is cheap.
    mutating func raiseLeaders() {
        let floors = shares.leading.map(\.floor)
        guard led.indices.contains(where: { led[$0] < floors[$0] }) else { return }
        let shards = HoldingsByNode(of: self)
        for node in led.indices {
            while led[node] < floors[node], addLeadership(to: node, floors: floors, shards: shards) {}
        }
    }

    /// Gives `root` one more leadership along a shortest path to a node above its floor (Ford and Fulkerson 1956).
    /// Prefers the node with the largest surplus.
    private mutating func addLeadership(to root: Int, floors: [Int], shards: HoldingsByNode) -> Bool {
        // For each node reached except the root: the shard that it would stop leading, and the new leader.
        var givenShard = [Int](repeating: -1, count: led.count)
        var newLeader = givenShard
        var queue = [root]
        newLeader[root] = root
        var next = 0
        while next < queue.count {
            let node = queue[next]
            next += 1
            var donor: Int?
            for shard in shards[node] {
                let leader = leaders[shard]
                guard newLeader[leader] < 0 else { continue }
                givenShard[leader] = shard
                newLeader[leader] = node
                queue.append(leader)
                let surplus = led[leader] - floors[leader]
                if surplus > donor.map({ led[$0] - floors[$0] }) ?? 0 { donor = leader }
            }
            if var node = donor {
                led[node] -= 1
                led[root] += 1
                while node != root {
                    leaders[givenShard[node]] = newLeader[node]
                    node = newLeader[node]
                }
                return true
            }
        }
        return false
    }
}
