extension HashRing {
    /// One step from one placement to another.
    package struct Move: Hashable, Sendable {
        /// The kinds of steps.
        package enum Change: Hashable, Sendable {
            /// A replica moves from the first node to the second.
            case replace(NodeID, with: NodeID)
            /// The shard gains a replica on this node.
            case add(NodeID)
            /// The shard loses its replica on this node.
            case remove(NodeID)
            /// The preferred leader is now this node.
            case lead(NodeID)
        }

        /// The shard that changes.
        package let shard: ShardID
        /// The change to make.
        package let change: Change

        /// Creates a step.
        package init(shard: ShardID, change: Change) {
            self.shard = shard
            self.change = change
        }

        /// Whether a node has to receive a copy of the shard.
        package var copiesReplica: Bool {
            switch change {
            case .replace, .add: true
            case .remove, .lead: false
            }
        }
    }

    /// The steps from one placement to another, ordered by shard. Replica changes come before the change of leader.
    ///
    /// If only one ring has a shard, all its replicas are added or removed.
    package static func plan(from old: HashRing, to new: HashRing) -> [Move] {
        var moves: [Move] = []
        for shard in ShardID.all(count: max(old.shardCount, new.shardCount)) {
            let before = old.placement(of: shard)
            let after = new.placement(of: shard)
            let leaving = before.filter { !after.contains($0) }
            let arriving = after.filter { !before.contains($0) }
            for (out, into) in zip(leaving, arriving) {
                moves.append(Move(shard: shard, change: .replace(out, with: into)))
            }
            moves += arriving.dropFirst(leaving.count).map { Move(shard: shard, change: .add($0)) }
            moves += leaving.dropFirst(arriving.count).map { Move(shard: shard, change: .remove($0)) }
            if let leader = after.first, leader != before.first {
                moves.append(Move(shard: shard, change: .lead(leader)))
            }
        }
        return moves
    }
}
