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
    /// The voters of group 0, oldest members first, and everyone else.
    private(set) var registryVoters: [NodeID] = []
    private(set) var registryLearners: [NodeID] = []
    private var pins: [Registry.Pin] = []

    /// The maximum number of voters in group 0. Five survive two simultaneous failures. More would only slow down
    /// commits.
    static let registryVoterLimit = 5

    /// Rebuilds the ring from the registry.
    mutating func update(_ registry: Registry, isOnRing: (Registry.Member) -> Bool) {
        version = registry.version
        pins = registry.pins
        let active = registry.members.filter(isOnRing)
        let members = active.map { HashRing.Member(id: $0.node, weight: $0.weight, zone: $0.zone) }
        ring =
            registry.shardCount == 0
            ? nil
            : try? HashRing(
                members: members, shardCount: registry.shardCount,
                replicationFactor: min(max(registry.replicationFactor, 1), CommonLimits.replicaCounts.upperBound))
        // Members that are lost count: a failure never lowers the number of voters.
        let counted = registry.members.count { ($0.state == .active || $0.state == .lost) && !$0.isLeaving }
        voterCount = Self.odd(min(registry.replicationFactor, max(counted, 1)))
        let oldest = active.sorted { ($0.joined, $0.node) < ($1.joined, $1.node) }.map(\.node)
        registryVoters = Array(oldest.prefix(Self.odd(min(Self.registryVoterLimit, max(counted, 1)))))
        updateCopies(registry)
    }

    /// Makes all other members learners of the registry. A leaving member stays one until it holds no shard, because it
    /// must learn where to move the shards that it leads.
    mutating func updateCopies(_ registry: Registry) {
        let holding = Set(registry.replicas.lazy.filter { $0.group != .registry }.map(\.node))
        registryLearners = registry.members
            .filter { !$0.isLeaving || holding.contains($0.node) }.map(\.node)
            .filter { !registryVoters.contains($0) }
    }

    private static func odd(_ number: Int) -> Int { max(1, number % 2 == 0 ? number - 1 : number) }

    /// The nodes that should hold the shard, the preferred leader first.
    func placement(of shard: ShardID) -> [NodeID] { ring?.placement(of: shard) ?? [] }

    /// Where a group's replicas should be.
    func target(of key: GroupKey) -> GroupTarget {
        switch key {
        case .registry:
            GroupTarget(
                voters: registryVoters, learners: registryLearners,
                voterCount: max(registryVoters.count, min(voterCount, Self.registryVoterLimit)), leader: nil)
        case .shard(let shard): target(of: shard)
        }
    }

    private func target(of shard: ShardID) -> GroupTarget {
        let nodes = placement(of: shard)
        var target = GroupTarget(
            voters: Array(nodes.prefix(voterCount)), learners: Array(nodes.dropFirst(voterCount)),
            voterCount: voterCount, leader: nodes.first)
        if let pin = pins.first(where: { $0.shard == shard }) { target.prefer(pin.node) }
        return target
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
}
