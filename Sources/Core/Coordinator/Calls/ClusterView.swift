import Coding
import HashRing
import ShardMessages
import Values

/// The cluster as this node sees it.
package struct ClusterView: Hashable, Sendable {
    package var id: String
    /// The registry's version.
    package var registryVersion: UInt64
    /// The version of commands that every member understands.
    package var stateVersion: Int
    /// Every member, in order of ids.
    package var members: [Member]
    /// Every shard, in order.
    package var shards: [Shard]
    /// The registry version from which the ring was built.
    package var ringVersion: UInt64
    /// Whether every shard is at its target placement.
    package var balanced: Bool
    /// Whether every shard has a leader, and no damaged replica waits for its replacement.
    package var healthy: Bool
    /// The number of shards with a voter that is missing or does not work.
    package var underReplicated: Int
    /// The registry's replicas, in order of nodes.
    package var registryReplicas: [Replica] = []
    /// Whether a voter of the registry is missing or does not work.
    package var isRegistryUnderReplicated: Bool = false
    /// How many more nodes may fail, whichever they are, before a shard or the registry has no majority.
    package var survivesFailures: Int = 0
    /// In order of names; empty if no member has a zone.
    package var zones: [Zone] = []
    /// The voters that each shard should have.
    package var replicationFactor: Int = 0
    /// Whether this node reaches too few members to know how the cluster is.
    package var isMinority: Bool = false
    /// Whether the state version is too old to be served.
    package var isBelowFloor: Bool = false

    /// A member's state in the registry.
    package enum MemberState: String, Hashable, Sendable, CodedByProxy { case joining, active, draining, lost }
    /// A member's liveness according to gossip.
    package enum Health: String, Hashable, Sendable { case alive, suspect, dead }
    /// Whether a replica votes.
    package enum ReplicaRole: String, Hashable, Sendable { case voter, learner }
    /// Why a voter does not work.
    package enum Fault: String, Hashable, Sendable {
        /// Its node does not answer.
        case silent
        case damaged
        case diskStalled
        /// Its node answers, but does not have this replica.
        case missing
        /// It does not answer its leader, or has no link to another voter.
        case cutOff
        /// It waits for a snapshot.
        case copying
        /// It lacks what was committed a few seconds ago.
        case behind
    }

    package struct Zone: Hashable, Sendable {
        /// Empty for the members without a zone.
        package var name: String
        /// Whether every group has a majority of working voters outside it.
        package var survivesLoss: Bool
    }

    package struct Member: Hashable, Sendable {
        package var name: String
        package var id: NodeID
        /// The address for clients.
        package var http: String
        /// The address for peers.
        package var peer: String
        package var state: MemberState
        package var health: Health
        /// The failure zone. Replicas are spread over zones.
        package var zone: String
        /// The node's relative share of the shards.
        package var weight: Int
        /// Shards of which it holds a replica.
        package var shards: Int
        /// Shards that it leads.
        package var leaders: Int
        /// How far its clock is from its peers' median.
        package var clockOffsetMilliseconds: Int
        /// The version of its program; empty if it does not answer, or is too old to say.
        package var programVersion: String
        /// Whether its disk does not answer. It is `suspect` then, although it answers gossip.
        package var isDiskStalled: Bool = false
        /// Whether it holds new leases back.
        package var isAtCapacity: Bool = false
        /// Set if the leases of the whole cluster wait for this node.
        package var bottleneck: Bottleneck?
        /// The members to which it has a TCP link, but from which it receives no UDP datagrams.
        package var unheard: [NodeID] = []
        package var findings: [NodeReport.Finding] = []
        /// The space that its files take; 0 if it does not say.
        package var bytesOnDisk: Int = 0
        package var load: DatabaseLoad?
        package var warnings: NodeWarnings?
        /// Whether its report did not arrive.
        package var isSilent: Bool = false
        /// Whether it is silent although it evidently runs.
        package var isBlocked: Bool = false
        /// The members that have answered, and to which it has no link.
        package var unlinked: [NodeID] = []
        /// Whether it is silent, and a recovery has gone on without its replicas.
        package var isLeftOut: Bool = false
        /// When the answering node found it dead.
        package var downSince: Timestamp?
        /// Whether the state version cannot rise until it is upgraded or removed.
        package var holdsVersionBack: Bool = false
        package init(
            name: String, id: NodeID, http: String, peer: String, state: MemberState, health: Health, zone: String,
            weight: Int, shards: Int, leaders: Int, clockOffsetMilliseconds: Int, programVersion: String = ""
        ) {
            self.programVersion = programVersion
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

    package struct Shard: Hashable, Sendable {
        package var id: ShardID
        /// The leader, if one is known.
        package var leader: NodeID?
        /// Its leader's term.
        package var term: UInt64
        /// Its replicas, in order of nodes.
        package var replicas: [Replica]
        /// The target placement, with the preferred leader first.
        package var target: [NodeID]
        /// The current change of replicas, if any.
        package var move: Move?
        /// Whether a voter is missing or does not work.
        package var isUnderReplicated: Bool = false
        package init(
            id: ShardID, leader: NodeID?, term: UInt64, replicas: [Replica], target: [NodeID], move: Move? = nil
        ) {
            self.id = id
            self.leader = leader
            self.term = term
            self.replicas = replicas
            self.target = target
            self.move = move
        }

        /// For how long the move has made no progress. Learners are promoted together, so any of them can hold it up.
        package var moveStalledSeconds: Int? {
            guard let move else { return nil }
            return replicas.filter { $0.role == .learner || $0.node == move.to }.compactMap(\.stalledSeconds).max()
        }
    }

    /// A change of a shard's replicas that is under way, or waits.
    package struct Move: Hashable, Sendable {
        package enum Stage: String, Hashable, Sendable {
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
        package var to: NodeID?
        package var stage: Stage
        /// 0 to 100 while copying.
        package var percent: Int?
        package init(to: NodeID?, stage: Stage, percent: Int? = nil) {
            self.to = to
            self.stage = stage
            self.percent = percent
        }
    }

    /// One replica of a shard.
    package struct Replica: Hashable, Sendable {
        package var node: NodeID
        package var role: ReplicaRole
        /// The last entry it has applied.
        package var applied: UInt64
        /// Its contents' digest, when asked for.
        package var digest: [UInt8]?
        /// Seconds without replication progress, if it has stalled.
        package var stalledSeconds: Int?
        /// Whether the digest that was asked for is still being computed.
        package var isDigesting: Bool = false
        /// `nil` for a voter that works, and for a learner.
        package var fault: Fault?
        package init(
            node: NodeID, role: ReplicaRole, applied: UInt64, digest: [UInt8]? = nil, stalledSeconds: Int? = nil
        ) {
            self.node = node
            self.role = role
            self.applied = applied
            self.digest = digest
            self.stalledSeconds = stalledSeconds
        }
    }

    package init(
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
