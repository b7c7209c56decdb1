/// The desired placement of shards and their leaders on nodes.
///
/// A ring is a pure function of the *set* of members, the shard count and the replication factor. All nodes that read
/// the same registry compute the same placement.
///
/// Guarantees:
/// - Each shard has `min(replicationFactor, members.count)` replicas on different nodes.
/// - A zone holds as few replicas of a shard as possible: one, if there are enough zones.
/// - No node holds or leads more than ⌈1.1 × its fair share⌉ shards.
///
/// The Performance page describes how many replicas a change of members moves.
package struct HashRing: Hashable, Sendable {
    /// A node that may hold shards.
    package struct Member: Hashable, Sendable, Codable {
        /// The node's id.
        package let id: NodeID
        /// The node's relative capacity, in `1...1000`.
        package let weight: Int
        /// The failure domain, such as a rack or a site. Members without a zone share the empty name.
        package let zone: String

        /// Creates a member. The ring's initializer validates it.
        package init(id: NodeID, weight: Int = 100, zone: String = "") {
            self.id = id
            self.weight = weight
            self.zone = zone
        }
    }

    /// The members, sorted by id.
    package let members: [Member]
    /// Number of shards.
    package let shardCount: Int
    /// The desired replicas per shard. There are fewer if there are fewer members.
    package let replicationFactor: Int

    /// The holders of each shard as indices into `members`, preferred leader first.
    package let replicas: PreferenceLists

    /// Places `shardCount` shards on `members`.
    ///
    /// The cost is O(members × shards) in memory and about O(shards × replicas × log shards) in time.
    ///
    /// - Parameters:
    ///   - members: the nodes that may hold shards, in any order. May be empty.
    ///   - shardCount: number of shards, in `1...1024`.
    ///   - replicationFactor: wanted replicas of each shard, in `1...7`.
    /// - Throws: ``HashRingError``, for the first value that is not acceptable.
    package init(
        members: some Sequence<Member>, shardCount: Int, replicationFactor: Int = 3
    ) throws(HashRingError) {
        let sorted = Self.sorted(Array(members))
        try Self.validate(sorted, shardCount: shardCount, replicationFactor: replicationFactor)
        self.members = sorted
        self.shardCount = shardCount
        self.replicationFactor = replicationFactor
        replicas = Placement.compute(members: sorted, shardCount: shardCount, replicationFactor: replicationFactor)
    }

    /// The nodes that should hold `shard`, the preferred leader first; empty when the ring has no such shard or no member.
    package func placement(of shard: ShardID) -> [NodeID] {
        guard shard.index < shardCount else { return [] }
        return replicas[shard.index].map { members[Int($0)].id }
    }

    /// The placement of every shard, in order of shard.
    package var placements: [(shard: ShardID, nodes: [NodeID])] {
        (0..<shardCount).map { index in
            (ShardID(index: index), replicas[index].map { members[Int($0)].id })
        }
    }

    /// Sorts by id. Sorting indices avoids moving large, reference-counted values.
    private static func sorted(_ members: [Member]) -> [Member] {
        members.indices.sorted { members[$0].id < members[$1].id }.map { members[$0] }
    }

    private static func validate(
        _ sorted: [Member], shardCount: Int, replicationFactor: Int
    ) throws(HashRingError) {
        guard (1...Limits.shards).contains(shardCount) else { throw .invalidShardCount(shardCount) }
        guard (1...Limits.replicas).contains(replicationFactor) else {
            throw .invalidReplicationFactor(replicationFactor)
        }
        guard sorted.count <= Limits.members else { throw .tooManyMembers(sorted.count) }
        for (member, next) in zip(sorted, sorted.dropFirst()) where member.id == next.id {
            throw .repeatedMember(member.id)
        }
        for member in sorted {
            guard Limits.weights.contains(member.weight) else { throw .invalidWeight(member.id, member.weight) }
            guard member.zone.utf8.count <= Limits.zoneBytes else { throw .zoneTooLong(member.id) }
        }
    }
}

/// The reason why a ring's arguments are invalid.
package enum HashRingError: Error, Hashable, Sendable {
    /// The number of shards is not in `1...1024`.
    case invalidShardCount(Int)
    /// The number of replicas is not in `1...7`.
    case invalidReplicationFactor(Int)
    /// There are more members than a ring can have.
    case tooManyMembers(Int)
    /// Two members have the same id.
    case repeatedMember(NodeID)
    /// A member's weight is not in `1...1000`.
    case invalidWeight(NodeID, Int)
    /// The name of a member's zone is longer than 64 bytes.
    case zoneTooLong(NodeID)
}

/// The sizes that a ring accepts.
package enum Limits {
    /// Maximum number of shards. With more, the idle work per group (a timer and a log position) would dominate a
    /// node's load.
    package static let shards = 1024

    /// Maximum number of members: five times the largest ring whose balance is tested.
    package static let members = 1000

    /// Maximum replicas per shard. With more, a write waits for a fifth disk. etcd's FAQ advises the same limit.
    package static let replicas = 7

    /// Valid weights. The largest machine may be a thousand times the smallest.
    package static let weights = 1...1000

    /// Maximum length of a zone name, in UTF-8 bytes.
    static let zoneBytes = 64

    /// A node's maximum load relative to its fair share.
    static let excess = (numerator: 11, denominator: 10)

    /// A node's minimum number of leaderships relative to its fair share. With 0.8, three nodes lead 5, 5 and 6 of 16
    /// shards. A join at 100 nodes changes 27 leaders; with a perfect balance it would change 46.
    static let leading = (numerator: 8, denominator: 10)
}

// MARK: - Fair shares

extension HashRing {
    /// A member's fair shares of replicas and of leaderships.
    package struct Entitlement: Hashable, Sendable {
        package let member: Member
        package let holding: FairShare
        package let leading: FairShare
    }

    /// The entitlement of each member, sorted by id.
    package var entitlements: [Entitlement] {
        guard !members.isEmpty else { return [] }
        let shares = FairShares(members: members, shardCount: shardCount, replicationFactor: replicationFactor)
        return members.indices.map { index in
            Entitlement(member: members[index], holding: shares.holding[index], leading: shares.leading[index])
        }
    }
}
