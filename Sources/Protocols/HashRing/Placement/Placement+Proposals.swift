extension Placement {
    /// Assigns replicas by proposals. Each node proposes itself to all shards in its own random order, at a rate
    /// proportional to its fair share. A shard accepts the earliest proposals that the zone limit allows. A node stops
    /// at its limit.
    ///
    /// Without node limits this is rendezvous hashing (Thaler and Ravishankar, IEEE/ACM ToN 6:1, 1998): a join or leave
    /// moves only that node's replicas. The score is a rank in a permutation, as in Maglev (Eisenbud et al., NSDI 2016,
    /// section 3.4), divided by the rate. With three replicas, loads then have 5/16 of the variance that independent
    /// scores give. So fewer nodes reach their limit, and fewer replicas move needlessly.
    ///
    /// Proposals are generated and sorted one time window at a time.
    mutating func collectProposals(of members: [HashRing.Member]) {
        var proposers = proposers(for: members)
        var batch = ProposalBatch(windowBits: Proposer.unitBits - Self.windowsPerUnit.trailingZeroBitCount)
        var closed = ClosedShards(shardCount: shardCount)
        var missing = shardCount * shares.replicas
        for _ in 0..<Self.horizon * Self.windowsPerUnit where missing > 0 {
            for node in proposers.indices where held[node] < holdingLimits[node] {
                proposers[node].propose(before: batch.end, to: &batch, skipping: closed)
            }
            batch.sort()
            for proposal in batch.proposals where accepts(proposal) {
                take(proposal.shard, proposal.node)
                missing -= 1
                if filled[proposal.shard] == shares.replicas {
                    closed.close(proposal.shard)
                } else if !accepts(proposal.shard, proposal.node) {
                    closed.close(proposal.shard, to: zones[proposal.node])
                }
            }
            batch.advance()
        }
    }

    private func proposers(for members: [HashRing.Member]) -> [Proposer] {
        let shards = (0..<shardCount).map { UInt16(truncatingIfNeeded: $0) }
        let zoneRates = zoneRates()
        return members.indices.map { node in
            let zone = zones[node]
            return Proposer(
                id: members[node].id, node: node, zone: zone, rate: shares.holding[node].value * zoneRates[zone],
                shards: shards)
        }
    }

    private func accepts(_ proposal: Proposal) -> Bool {
        held[proposal.node] < holdingLimits[proposal.node] && filled[proposal.shard] < shares.replicas
            && accepts(proposal.shard, proposal.node)
    }

    /// Whether the zone limit allows adding `node` to `shard`. The node must not hold the shard yet.
    func accepts(_ shard: Int, _ node: Int) -> Bool {
        guard shares.zoneLimit < shares.replicas else { return true }
        let zone = zones[node]
        var inZone = 0
        let first = shard * shares.replicas
        for place in first..<first + filled[shard] where zones[holders[place]] == zone { inZone += 1 }
        return inZone < shares.zoneLimit
    }

    private mutating func take(_ shard: Int, _ node: Int) {
        holders[shard * shares.replicas + filled[shard]] = node
        filled[shard] += 1
        held[node] += 1
        if leaders[shard] < 0, led[node] < leadingLimits[node] {
            leaders[shard] = node
            led[node] += 1
        }
    }

    /// The factor on the proposal rate of each zone's nodes.
    ///
    /// If a zone has more nodes than it may hold replicas of a shard, they compete and stay below their share. The
    /// exact correction is about -ln(1 - x) / x, where x is the zone's share of its capacity. This uses the weaker 1 /
    /// (1 - x / 2), which moves fewer replicas, because the factor itself changes with the members.
    private func zoneRates() -> [Double] {
        guard shares.zoneLimit < shares.replicas else {
            return Array(repeating: 1, count: shares.population.count)
        }
        var filling = [Double](repeating: 0, count: shares.population.count)
        for node in zones.indices { filling[zones[node]] += shares.holding[node].value }
        let capacity = Double(shares.zoneLimit * shardCount)
        return filling.indices.map { zone in
            shares.population[zone] > shares.zoneLimit ? 1 / (1 - filling[zone] / capacity / 2) : 1
        }
    }

    /// The time units after which proposals stop. With three replicas, one unit assigns 75 % of them and three units
    /// 99.75 %. `completeReplicas` assigns the rest.
    private static let horizon = 8

    /// Windows per time unit, a power of two. Longer windows sort more proposals that are then refused. Shorter ones
    /// have more overhead per proposal.
    private static let windowsPerUnit = 8
}
