import Checks
import HashRing

/// The cluster as this node sees it.
public struct ClusterView: Hashable, Sendable {
    public var id: String
    /// The registry's version.
    public var registryVersion: UInt64
    /// The version of commands that every member understands.
    public var stateVersion: Int
    /// Every member, in order of ids.
    public var members: [Member]
    /// Every shard, in order.
    public var shards: [Shard]
    /// The registry version from which the ring was built.
    public var ringVersion: UInt64
    /// Whether every shard is at its target placement.
    public var balanced: Bool
    /// Whether every shard has a leader.
    public var healthy: Bool
    /// The number of shards with a dead or missing voter.
    public var underReplicated: Int

    /// A member's state in the registry.
    public enum MemberState: String, Hashable, Sendable { case joining, active, draining, lost }
    /// A member's liveness according to gossip.
    public enum Health: String, Hashable, Sendable { case alive, suspect, dead }
    /// Whether a replica votes.
    public enum ReplicaRole: String, Hashable, Sendable { case voter, learner }

    public struct Member: Hashable, Sendable {
        public var name: String
        public var id: NodeID
        /// The address for clients.
        public var http: String
        /// The address for peers.
        public var peer: String
        public var state: MemberState
        public var health: Health
        /// The failure zone. Replicas are spread over zones.
        public var zone: String
        /// The node's relative share of the shards.
        public var weight: Int
        /// Shards of which it holds a replica.
        public var shards: Int
        /// Shards that it leads.
        public var leaders: Int
        /// How far its clock is from its peers' median.
        public var clockOffsetMilliseconds: Int
        public init(
            name: String, id: NodeID, http: String, peer: String, state: MemberState, health: Health, zone: String,
            weight: Int, shards: Int, leaders: Int, clockOffsetMilliseconds: Int
        ) {
            self.name = name
            self.id = id
            self.http = http
            self.peer = peer
            self.state = state
            self.health = health
            self.zone = zone
            self.weight = weight
            self.shards = shards
            self.leaders = leaders
            self.clockOffsetMilliseconds = clockOffsetMilliseconds
        }
    }

    public struct Shard: Hashable, Sendable {
        public var id: ShardID
        /// The leader, if one is known.
        public var leader: NodeID?
        /// Its leader's term.
        public var term: UInt64
        /// Its replicas, in order of nodes.
        public var replicas: [Replica]
        /// The target placement, with the preferred leader first.
        public var target: [NodeID]
        /// The current change of replicas, if any.
        public var move: Move?
        public init(
            id: ShardID, leader: NodeID?, term: UInt64, replicas: [Replica], target: [NodeID], move: Move? = nil
        ) {
            self.id = id
            self.leader = leader
            self.term = term
            self.replicas = replicas
            self.target = target
            self.move = move
        }
    }

    /// A change of a shard's replicas that is under way, or waits.
    public struct Move: Hashable, Sendable {
        public enum Stage: String, Hashable, Sendable {
            /// A replica is being made.
            case adding
            /// A learner is catching up.
            case copying
            /// Voters change.
            case joint
            /// Leadership is being transferred.
            case leading
            /// A replica is being removed.
            case removing
            /// The move is blocked by an unreachable node.
            case waiting
        }
        /// The destination node.
        public var to: NodeID?
        public var stage: Stage
        /// 0 to 100 while copying.
        public var percent: Int?
        public init(to: NodeID?, stage: Stage, percent: Int? = nil) {
            self.to = to
            self.stage = stage
            self.percent = percent
        }
    }

    /// One replica of a shard.
    public struct Replica: Hashable, Sendable {
        public var node: NodeID
        public var role: ReplicaRole
        /// The last entry it has applied.
        public var applied: UInt64
        /// Its contents' digest, when asked for.
        public var digest: [UInt8]?
        public init(node: NodeID, role: ReplicaRole, applied: UInt64, digest: [UInt8]? = nil) {
            self.node = node
            self.role = role
            self.applied = applied
            self.digest = digest
        }
    }

    public init(
        id: String, registryVersion: UInt64, stateVersion: Int, members: [Member], shards: [Shard], ringVersion: UInt64,
        balanced: Bool, healthy: Bool, underReplicated: Int
    ) {
        self.id = id
        self.registryVersion = registryVersion
        self.stateVersion = stateVersion
        self.members = members
        self.shards = shards
        self.ringVersion = ringVersion
        self.balanced = balanced
        self.healthy = healthy
        self.underReplicated = underReplicated
    }
}
