import HashRing
import Values

/// The target placement of every group. Recomputed when the members change.
struct RingTarget: Sendable {
    private var ring: HashRing?
    /// The registry's version at which the members last changed.
    private(set) var version: UInt64 = 0
    /// The target number of voters per shard: the largest odd number not above the replication factor and the member
    /// count.
    private(set) var voterCount = 1
    private(set) var zones: Zones = Zones()
    /// The voters of group 0, oldest members first, and everyone else.
    private var registryVoters: [NodeID] = []
    private var registryLearners: [NodeID] = []
    /// By shard.
    private var shardTargets: [GroupTarget] = []

    /// The voters of group 0, unless the shards have more. Five survive two simultaneous failures. More would only slow
    /// down commits.
    private static let usualRegistryVoters: Int = 5

    /// Rebuilds the ring from the registry.
    mutating func update(_ registry: Registry, choosesByZone: Bool, isOnRing: (Registry.Member) -> Bool) {
        version = registry.version
        let active = registry.members.filter(isOnRing)
        // Members that are lost count: a failure never lowers the number of a shard's voters.
        let counted = registry.members.count { ($0.state == .active || $0.state == .lost) && !$0.isLeaving }
        voterCount = Self.odd(min(registry.replicationFactor, counted))

        zones = Zones(choosesByZone ? registry.members : [])

        placeShards(of: registry, on: active)
        chooseRegistryVoters(among: active, countedMembers: counted)
        updateCopies(registry)
    }

    /// The ring spreads a shard's replicas over the zones. Its voters may still crowd in one, if a replica is only a learner
    /// or a pinned leader takes its place.
    private mutating func placeShards(of registry: Registry, on active: [Registry.Member]) {
        let members = active.map { HashRing.Member(id: $0.node, weight: $0.weight, zone: $0.zone) }
        func makeRing(replicas: Int) -> HashRing? {
            let factor = min(max(replicas, 1), CommonLimits.replicaCounts.upperBound)
            return try? HashRing(members: members, shardCount: registry.shardCount, replicationFactor: factor)
        }
        ring = makeRing(replicas: registry.replicationFactor)
        // Four replicas may lie in two zones. A ring of only the voters then names a node in a third.
        let ringOfVoters = voterCount == registry.replicationFactor ? nil : makeRing(replicas: voterCount)
        let pins = Dictionary(registry.pins.map { ($0.shard, $0.node) }) { first, _ in first }

        shardTargets = ShardID.all(count: registry.shardCount).map { shard in
            let nodes = placement(of: shard)
            var target = GroupTarget(
                voters: Array(nodes.prefix(voterCount)), learners: Array(nodes.dropFirst(voterCount)),
                voterCount: voterCount, leader: nodes.first)
            if let pinned = pins[shard] { target.prefer(pinned) }
            target.spread(over: zones, substitutes: nodes + (ringOfVoters?.placement(of: shard) ?? []))
            return target
        }
    }

    /// Takes the oldest members that the zones allow. Three that are spread are better than five that are not.
    private mutating func chooseRegistryVoters(among active: [Registry.Member], countedMembers: Int) {
        let oldest = active.sorted { ($0.joined, $0.node) < ($1.joined, $1.node) }.map(\.node)
        let most = Self.odd(min(max(Self.usualRegistryVoters, voterCount), countedMembers))
        let choices = stride(from: most, through: voterCount, by: -2).map { zones.choose($0, from: oldest) }
        registryVoters = choices.first(where: zones.areSpread) ?? zones.choose(most, from: oldest)
    }

    /// Makes all other members learners of the registry. A leaving member stays one until it holds no shard, because it
    /// must learn where to move the shards that it leads.
    mutating func updateCopies(_ registry: Registry) {
        let holding = Set(registry.replicas.lazy.filter { $0.group != .registry }.map(\.node))
        registryLearners = registry.members
            .filter { !$0.isLeaving || holding.contains($0.node) }.map(\.node)
            .filter { !registryVoters.contains($0) }
    }

    /// The largest odd number up to this one, and at least 1.
    static func odd(_ number: Int) -> Int { max(1, number % 2 == 0 ? number - 1 : number) }

    /// The nodes that should hold the shard, the preferred leader first.
    func placement(of shard: ShardID) -> [NodeID] { ring?.placement(of: shard) ?? [] }

    /// Where a group's replicas should be.
    func target(of key: GroupKey) -> GroupTarget {
        switch key {
        case .registry:
            GroupTarget(
                voters: registryVoters, learners: registryLearners,
                voterCount: max(registryVoters.count, voterCount), leader: nil)
        case .shard(let shard) where shard.index < shardTargets.count: shardTargets[shard.index]
        // The shards are not laid out yet.
        case .shard: GroupTarget(voters: [], learners: [], voterCount: voterCount, leader: nil)
        }
    }
}

/// Where one group's replicas should be.
struct GroupTarget: Hashable, Sendable {
    var voters: [NodeID]
    var learners: [NodeID]
    /// The required number of voters, even if fewer nodes are available.
    var voterCount: Int
    /// The preferred leader, if any.
    var leader: NodeID?

    var nodes: [NodeID] { voters + learners }

    /// Makes `node` a voter and the preferred leader, at an operator's request.
    fileprivate mutating func prefer(_ node: NodeID) {
        leader = node
        guard !voters.contains(node) else { return }
        learners.removeAll { $0 == node }
        if voters.count >= voterCount { voters.removeLast() }
        voters.insert(node, at: 0)
    }

    /// Replaces the voters that crowd a zone: by learners if possible, and otherwise by substitutes. The leader stays.
    fileprivate mutating func spread(over zones: Zones, substitutes: [NodeID]) {
        let holders = nodes
        let chosen = zones.choose(voters.count, from: holders.filter { $0 == leader } + holders + substitutes)
        guard Set(chosen) != Set(voters) else { return }
        voters = chosen
        learners = Array(holders.filter { !chosen.contains($0) }.prefix(learners.count))
    }
}
