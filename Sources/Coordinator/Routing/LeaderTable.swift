import HashRing

/// Who leads each shard, as far as this node knows. The coordinator publishes the table when it changes, so that a call
/// can be forwarded without asking the coordinator.
///
/// An outdated table costs only time. A node that does not lead turns a forwarded call away, and an operation that has
/// started sends each of its steps to the current leader.
package struct LeaderTable: Sendable {
    package enum Leader: Equatable, Sendable {
        case here
        /// This node was elected and does not serve yet.
        case soon
        /// A connected peer.
        case elsewhere(NodeID)
        case unknown
    }

    /// What to do with a call.
    package enum Decision: Equatable, Sendable {
        case serve
        /// Send it to that node, and tell the coordinator with ``Input/forwarding(_:)``.
        case forward(ShardID, to: NodeName)
        /// Make the request ``Request/awaitLeader(_:)``, then decide again.
        case wait(ShardID)
        /// The sender must try another node, or try later.
        case refuse
    }

    /// By shard.
    fileprivate var leaders: [Leader]
    /// Whether the node takes new requests.
    fileprivate var hasRoom = true
    private let placement: @Sendable (PlacementKey) -> ShardID

    /// The empty table serves every call on this node.
    package init(
        _ leaders: [Leader] = [], placement: @escaping @Sendable (PlacementKey) -> ShardID = { _ in ShardID(index: 0) }
    ) {
        self.leaders = leaders
        self.placement = placement
    }

    /// - Parameters:
    ///   - owner: `nil` if any node can serve the call.
    ///   - isForwarded: whether the call came from another node. It is never forwarded twice.
    package func decide(_ owner: Owner?, isForwarded: Bool) -> Decision {
        guard let shard = owner?.shard(by: placement), shard.index < leaders.count else { return .serve }
        guard hasRoom else { return .refuse }
        return switch leaders[shard.index] {
        case .here: .serve
        case .soon: .wait(shard)
        case .elsewhere(let node): isForwarded ? .refuse : .forward(shard, to: node.description)
        case .unknown: isForwarded ? .refuse : .wait(shard)
        }
    }
}

/// A node's id as text. Forwarding uses it instead of `NodeID`, because the optimiser miscompiles async functions that
/// hold a 128-bit integer across an `await` (decision 0017).
package typealias NodeName = String

extension LeaderTable {
    package func isLedElsewhere(_ shard: ShardID) -> Bool {
        if case .elsewhere = leaders[shard.index] { true } else { false }
    }

    /// Returns whether the table changed. O(shards), without an allocation unless it did.
    mutating func update(from node: NodeState) -> Bool {
        var hasChanged = hasRoom != node.requests.hasRoom
        hasRoom = node.requests.hasRoom
        for index in leaders.indices {
            // After a flush the leader states are current. Asking Raft would copy each group.
            let leader: Leader =
                switch node.groups[index + 1].leaderState {
                case .following: node.remoteRoute(to: index + 1)
                case .elected: .soon
                case .recovering, .serving: .here
                }
            guard leaders[index] != leader else { continue }
            leaders[index] = leader
            hasChanged = true
        }
        return hasChanged
    }
}

/// Answers as soon as a shard has a reachable leader, or refuses after the time of a normal election.
struct LeaderWait: Operation {
    let shard: ShardID

    var delivery: DeliveryOutcome { .notApplied }

    func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        if case .begin = event, node.awaitLeader(of: shard) {
            node.wake(after: Limits.leaderWait)
            return .running
        }
        node.stopAwaitingLeader(of: shard)
        switch event {
        case .begin, .ready: return node.finish(.done)
        case .abandoned: throw .timeout(.notApplied)
        case .due, .shuttingDown: throw Loss.noLeader.refusal
        case .outcome, .answer, .registry, .room, .report, .silent, .drained, .ending: throw .unexpectedReply
        }
    }
}
