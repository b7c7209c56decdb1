import HashRing
import ShardMessages
import Values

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
        case remote(NodeID)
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
    /// Why the node takes no new requests; `nil` if it does.
    fileprivate var obstacle: Unavailability?
    /// Whether the node holds new leases back.
    package fileprivate(set) var isAtCapacity: Bool = false
    fileprivate var fullShards: [ShardID] = []
    /// The router's revision at which `leaders` was filled.
    private var revision: UInt64?
    private let placement: @Sendable (PlacementKey) -> ShardID

    /// The empty table serves every call on this node.
    package init(
        _ leaders: [Leader] = [], placement: @escaping @Sendable (PlacementKey) -> ShardID = { _ in ShardID(index: 0) }
    ) {
        self.leaders = leaders
        self.placement = placement
    }

    /// The shard that stores the user with this key.
    package func shard(of user: ScreenName) -> ShardID { placement(.user(user)) }

    /// The refusal that a report would get. Decoding it first would take a good part of the time that its shard lacks.
    package func refusalOfReport(to owner: Owner?) -> Refusal? {
        guard let shard = owner?.shard(by: placement), fullShards.contains(shard) else { return nil }
        return Loss.overloaded.refusal
    }

    /// The cause of ``Decision/refuse``.
    package func causeOfRefusal(for owner: Owner?) -> Unavailability {
        obstacle ?? owner.map { .noLeader(.shard($0.shard(by: placement))) } ?? .change
    }

    /// - Parameters:
    ///   - owner: `nil` if any node can serve the call.
    ///   - isForwarded: whether the call came from another node. It is never forwarded twice.
    package func decide(_ owner: Owner?, isForwarded: Bool) -> Decision {
        guard let shard = owner?.shard(by: placement), shard.index < leaders.count else { return .serve }
        guard obstacle == nil else { return .refuse }
        return switch leaders[shard.index] {
        case .here: .serve
        case .soon: .wait(shard)
        case .remote(let node): isForwarded ? .refuse : .forward(shard, to: node.description)
        case .unknown: isForwarded ? .refuse : .wait(shard)
        }
    }
}

/// A node's id as text. Forwarding uses it instead of `NodeID`, because the optimiser miscompiles async functions that
/// hold a 128-bit integer across an `await` (see the Contributing page).
package typealias NodeName = String

extension LeaderTable {
    package func hasRemoteLeader(_ shard: ShardID) -> Bool {
        if case .remote = leaders[shard.index] { true } else { false }
    }

    /// Returns whether the table changed. O(1) below the capacity, unless a route has changed.
    mutating func update(from node: NodeState) -> Bool {
        let before = (obstacle, isAtCapacity, fullShards)
        obstacle = node.requests.obstacle
        isAtCapacity = node.requests.load.leases.isPacing
        fullShards =
            isAtCapacity
            ? node.shards.filter { node.requests.load.isFull($0, at: node.now.monotonic) }
            : []
        let hasNewLeaders = revision != node.router.revision && updateLeaders(from: node)
        return hasNewLeaders || before != (obstacle, isAtCapacity, fullShards)
    }

    /// Returns whether any leader differs. O(shards).
    mutating func updateLeaders(from node: NodeState) -> Bool {
        revision = node.router.revision
        var hasChanged = false
        for shard in node.shards {
            // After a flush the leader states are current. Asking Raft would copy each group.
            let leader: Leader =
                switch node.groups[shard].leaderState {
                case .following: node.remoteRoute(to: .shard(shard))
                case .elected: .soon
                case .recovering, .serving: .here
                }
            guard leaders[shard.index] != leader else { continue }
            leaders[shard.index] = leader
            hasChanged = true
        }
        return hasChanged
    }
}

/// Answers as soon as a shard has a reachable leader, or refuses after the time of a normal election.
package struct LeaderWait: CoordinatorCall, Operation {
    package typealias Answer = Void

    let shard: ShardID

    package init(shard: ShardID) { self.shard = shard }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Void> {
        Plan(self, as: nil, needs: .belowFloor(), unless: cluster.unknownShardRefusal(of: .shard(shard)))
    }

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) {
        guard node.awaitLeader(of: shard) else { return finish(in: &node) }
        node.wake(after: Limits.leaderWait, thenResume)
    }

    func resume(at _: Void, with _: Reply, in node: inout NodeContext) throws(Refusal) {
        node.stopAwaitingLeader(of: shard)
        throw .because(of: .noLeader(.shard(shard)))
    }

    func handle(_ notice: Notice, in node: inout NodeContext) throws(Refusal) {
        node.stopAwaitingLeader(of: shard)
        switch notice {
        case .ready: finish(in: &node)
        case .abandoned: throw .timeout(.notApplied)
        case .shuttingDown, .ending: throw .because(of: .shutdown)
        }
    }
}
