import Foundation
import HashRing
import Values

package struct ShowCluster: APIOperation {
    package static let endpoint = Endpoint<Cluster>(
        Self(), .GET, "/v1/cluster", "Members and shards", access: .operator, answers: .json(200, "The cluster"))
    @QueryItem(note: "ask every replica for the digest of its contents") package var digest = false
}

package struct DrainNode: APIOperation {
    package static let endpoint = Endpoint<NodeOrder>(
        Self(), .POST, "/v1/nodes/{name}/drain", "Move all replicas off a node", access: .operator,
        answers: .json(202, "Accepted; /v1/cluster shows the progress"), problems: [.notFound, .conflict])
    @Path package var name = ""
}

package struct UndrainNode: APIOperation {
    package static let endpoint = Endpoint<NodeOrder>(
        Self(), .POST, "/v1/nodes/{name}/undrain", "Give a drained node its share of the shards again",
        access: .operator, answers: .json(202, "Accepted; /v1/cluster shows the progress"),
        problems: [.notFound, .conflict])
    @Path package var name: String = ""
}

package struct RemoveNode: APIOperation {
    package static let endpoint = Endpoint<NodeOrder>(
        Self(), .DELETE, "/v1/nodes/{name}", "Drain a node and remove it from the cluster", access: .operator,
        answers: .json(202, "Accepted; /v1/cluster shows the progress"), problems: [.notFound, .conflict])
    @Path package var name = ""
    @QueryItem(note: "the node's keys may be stolen: clients stop trusting the current authority at once")
    package var compromised = false
}

package struct MoveShard: APIOperation {
    package static let endpoint = Endpoint<ShardOrder>(
        Self(), .POST, "/v1/shards/{id}/move",
        "Make a node the leader of a shard; it first gets a replica if it has none", access: .operator,
        answers: .json(202, "Accepted; /v1/cluster shows the progress"), problems: [.notFound, .conflict])
    @Path package var id: ShardID = .blank
    @Field(.valid(.nodeName), note: "a node's name") package var to = ""
}

package struct CreateJoinToken: APIOperation {
    package static let endpoint = Endpoint<JoinToken>(
        Self(), .POST, "/v1/join-tokens", "Create a join token for new nodes", access: .operator,
        answers: .json(201, "The token, which is not shown again"), problems: [.conflict])
    @Field(.range(1...CommonLimits.usesPerJoinToken), note: "nodes that may use it") package var uses = 0
    @Field(.range(1...CommonLimits.tokenSeconds)) package var expiresInSeconds = 0
}

extension Call {
    /// The status of members and shards.
    public static func cluster(digest: Bool = false) -> Self where Answer == Cluster {
        Self(ShowCluster(digest: digest))
    }

    /// Moves everything away from a node; it stays a member.
    public static func drainNode(_ name: String) -> Self where Answer == Done {
        Call<NodeOrder>(DrainNode(name: name)).answering(Done.self)
    }

    /// Makes a drained node active again.
    public static func undrainNode(_ name: String) -> Self where Answer == Done {
        Call<NodeOrder>(UndrainNode(name: name)).answering(Done.self)
    }

    /// Drains a node and removes it from the cluster.
    ///
    /// - Parameter isCompromised: Whether others may have its disk. If so, clients need the new authority at once
    ///   instead of after a day.
    public static func removeNode(_ name: String, isCompromised: Bool = false) -> Self where Answer == Done {
        Call<NodeOrder>(RemoveNode(name: name, compromised: isCompromised)).answering(Done.self)
    }

    /// Moves a shard's leadership to a node, first adding a replica there if needed.
    public static func moveShard(_ id: String, to node: String) -> Self where Answer == Done {
        Call<ShardOrder>(MoveShard(to: node)) { $0.$id = id }.answering(Done.self)
    }

    /// Creates a join token for `uses` nodes.
    public static func createJoinToken(uses: Int, expiresInSeconds: Int) -> Self where Answer == JoinToken {
        Self(CreateJoinToken(uses: uses, expiresInSeconds: expiresInSeconds))
    }
}

/// The cluster as the answering node sees it.
public struct Cluster: Model {
    /// A node of the cluster.
    public struct Member: Model {
        /// Its name.
        public var name = ""
        /// Its identity.
        public var id = ""
        /// Where clients reach it, `HOST:PORT`.
        public var http = ""
        /// Where other nodes reach it, `HOST:PORT`.
        public var peer = ""
        /// `joining`, `active`, `draining` or `lost`.
        @Field(.oneOf(["joining", "active", "draining", "lost"])) public var state = ""
        /// `alive`, `suspect` or `dead`.
        @Field(.oneOf(["alive", "suspect", "dead"])) public var health = ""
        /// Its failure zone.
        public var zone = ""
        /// Its share of the shards, relative to others.
        public var weight = 0
        /// Replicas that it holds.
        public var shards = 0
        /// Shards that it leads.
        public var leaders = 0
        /// Its clock's offset from the median of the other nodes.
        @Always public var clockOffsetSeconds: Double? = nil
        /// The version of its program; `nil` if it does not answer.
        public var version: String?
        /// `true` if its disk does not answer. Its health is `suspect` then.
        public var diskStalled: Bool?
        /// `true` while it holds new leases back, because the clients report more than some node can store.
        public var atCapacity: Bool?
        /// Set if the leases of the whole cluster wait for this node: for its `disk`, for the `copy` of a shard that it
        /// receives, or for its other `work`.
        @Field(.oneOf(BottleneckCause.allCases.map(\.rawValue))) public var bottleneck: String? = nil
        /// The members that it reaches by TCP, but gets no UDP from; `nil` if there are none.
        public var noUDPFrom: [String]?
        /// Where the answering node reaches it, if it does not answer at `peer`.
        public var reachedOnlyAt: String?
        /// The addresses of its `--join` that lead to another cluster. Only the answering node reports its own.
        public var otherClusterAt: [String]?
        /// Damage that it still has, or has found within the last day; `nil` if there is none.
        public var damage: [Damage]?
        /// The space that its logs, shards and snapshots take; `nil` if it does not answer.
        public var bytesOnDisk: Int?
        /// The recent load on its database; `nil` if it does not answer, or has just started.
        public var load: Load?
        /// `true` if it has not answered the node that was asked.
        public var silent: Bool?
        /// `true` if it is silent although it was just heard, as when a firewall lets only gossip through.
        public var blocked: Bool?
        /// The members that answer, and to which it has no connection; `nil` if there are none.
        public var noTCPTo: [String]?
        /// `true` if a recovery has gone on without it. Unless that was for single shards, its folder must not be used.
        public var leftOut: Bool?
        /// When the answering node found it dead; `nil` if it is not dead, or that node does not know.
        public var downSince: Date?
        /// The end of its public certificate, from 14 days before.
        public var certificateExpiresAt: Date?
        /// `true` if its public certificate has expired.
        public var certificateExpired: Bool?
        /// The address of a trusted proxy that passes volunteers on to it without their addresses.
        public var proxyWithoutClients: String?
        /// Why it cannot reach Bluesky, where it would confirm results. Other volunteers wait for it for two minutes.
        public var blueskyUnreachable: String?
        /// The id of its own volunteer, if most of the others disagree with that.
        public var outvotedClient: String?
        /// `true` if the state version cannot rise until it is upgraded or removed.
        public var holdsVersionBack: Bool?

        package init() {}

        /// Whether it does not answer. A member that answers has a version, whatever its health.
        package var isAbsent: Bool { silent == true || diskStalled == true || health != "alive" && version == nil }
        /// A report calls the dead `unreachable` if its own node is in a minority.
        package var isGone: Bool { health == "dead" || health == "unreachable" }
    }

    /// The load on one node's database, as an average over about the last minute.
    public struct Load: Model {
        /// SQL statements.
        public var statementsPerSecond: Double = 0
        /// Rows written, changed and deleted.
        public var rowsPerSecond: Double = 0
        /// Bytes written to disk.
        public var bytesPerSecond: Double = 0
        /// Flushes to disk.
        public var fsyncsPerSecond: Double = 0

        package static let schemaNote: String =
            "on the node's database, in about the last minute; bytes: written to disk"
        package init() {}
    }

    /// A damaged file, or a replica that differs from the majority.
    public struct Damage: Model {
        /// The shard's id; `nil` for the node's log, on which all of its replicas depend.
        public var shard: String?
        /// What is wrong.
        public var detail = ""
        /// Whether the node has discarded the damaged data, to copy it from the other nodes.
        public var replaced = false

        package init() {}
    }

    /// A running or waiting change of a shard's replicas or leader.
    public struct Move: Model {
        /// The destination node; `nil` if a replica is only being removed.
        public var to: String?
        /// `adding`, `copying`, `joint`, `leading`, `removing`, or `waiting` for a node that is not alive.
        @Field(.oneOf(["adding", "copying", "joint", "leading", "removing", "waiting"])) public var stage = ""
        /// 0 to 100 while copying.
        public var percent: Int?
        /// For how long the move has made no progress; `nil` unless it has stalled.
        public var stalledSeconds: Int?

        package static let schemaNote = "percent: while copying; stalledSeconds: if it makes no progress"
        package init() {}
    }

    /// A replica of a shard.
    public struct Replica: Model {
        /// The name of the node that holds it.
        public var node = ""
        /// `voter` or `learner`.
        @Field(.oneOf(["voter", "learner"])) public var role = ""
        /// The last log index that it applied.
        public var applied = 0
        /// The digest of its contents, if requested.
        public var digest: String?
        /// `true` while that digest is being computed. Ask again; with `consistency=stale` that begins no new one.
        public var digestPending: Bool?
        /// Seconds without replication progress; `nil` unless it has stalled.
        public var stalledSeconds: Int?
        /// Why this voter does not work: `silent`, `damaged`, `diskStalled`, `missing`, `cutOff`, `copying` or `behind`.
        @Field(.oneOf(VoterFault.allCases.map(\.rawValue))) public var fault: String? = nil

        package static let schemaNote =
            "applied: index of the last entry applied; digest: of its contents, if requested; "
            + "digestPending: while it is computed; stalledSeconds: if it is behind and makes no progress; "
            + "fault: if it is a voter that does not work"
        package init() {}
    }

    /// Nodes that can fail together.
    public struct Zone: Model {
        /// Empty for the nodes that have no zone.
        public var name: String = ""
        /// Whether every shard and the registry would still serve if all of its nodes failed now.
        public var survivesLoss: Bool = false

        package static let schemaNote: String = "survivesLoss: whether the cluster would serve without the zone's nodes"
        package init() {}
    }

    /// The hash ring, which assigns shards to nodes.
    public struct Ring: Model {
        /// The version of the assignment.
        public var version = 0

        package init() {}
    }

    /// A shard.
    public struct Shard: Model {
        /// Its number, as text like every id.
        public var id = ""
        /// The node that leads it; `nil` while none does.
        @Nullable public var leader: String? = nil
        /// The term of its leader.
        public var term = 0
        /// Its current replicas.
        public var replicas: [Replica] = []
        /// The nodes that the hash ring assigns it to.
        public var target: [String] = []
        /// The current move, if any.
        public var move: Move?
        /// `true` if it has fewer working voters than it should have.
        public var underReplicated: Bool?

        package static let schemaNote = "target: the nodes that the ring assigns it to"
        package init() {}
    }

    /// The cluster's id.
    public var id = ""
    /// The version of the registry.
    public var version = 0
    /// The version of the commands in use.
    public var stateVersion = 0
    /// The nodes.
    public var members: [Member] = []
    /// The shards.
    public var shards: [Shard] = []
    /// The hash ring.
    public var ring = Ring()
    /// Whether every shard is on its target nodes.
    public var balanced = false
    /// Every shard is served, and no damaged replica waits for its replacement.
    public var healthy = false
    /// The word for people: `healthy`, `degraded` or `unavailable`.
    @Always(.oneOf(ClusterStatus.allCases.map(\.rawValue))) public var status: String? = nil
    /// Shards with fewer working voters than they should have.
    public var underReplicated = 0
    /// The replicas of the registry.
    public var registryReplicas: [Replica]?
    /// `true` if the registry has fewer working voters than it should have.
    public var registryUnderReplicated: Bool?
    /// How many more nodes may fail, whichever they are, before a shard stops serving.
    @Always public var survivesFailures: Int? = nil
    /// The members' zones; `nil` if none has one.
    public var zones: [Zone]?
    /// `true` if the answering node reaches no majority. The members that it calls dead may be serving.
    public var minority: Bool?
    /// After the certificate authority was replaced: when older copies of `ca.pem` stop working. `nil` once they have.
    public var formerAuthorityEndsAt: Date?
    /// `true` if it was founded with `--playground`.
    public var playground: Bool?
    /// `true` while its state version is too old to be served. Most calls get `503` until it rises.
    public var waitsForUpgrade: Bool?

    package static let schemaNote =
        "status: unavailable if not healthy or waitsForUpgrade, else degraded if a member does not answer, or a voter "
        + "is missing or does not work; underReplicated: shards with such a voter; survivesFailures: how many more "
        + "nodes may fail"
    package init() {}
}

/// The state of a cluster in one word.
package enum ClusterStatus: String, CaseIterable, Sendable {
    case healthy, degraded, unavailable

    package init(of cluster: Cluster) {
        let lacksMember = cluster.members.contains { $0.health == "dead" || $0.isAbsent && $0.state != "joining" }
        let lacksVoter = cluster.underReplicated > 0 || cluster.registryUnderReplicated == true
        if !cluster.healthy || cluster.waitsForUpgrade == true {
            self = .unavailable
        } else {
            self = lacksMember || lacksVoter ? .degraded : .healthy
        }
    }
}

/// The values of ``Cluster/Replica/fault``.
package enum VoterFault: String, CaseIterable, Sendable {
    case silent, damaged, diskStalled, missing, cutOff, copying, behind
}

/// The values of ``Cluster/Member/bottleneck``.
package enum BottleneckCause: String, CaseIterable, Sendable {
    case copy, disk, work
}

/// An accepted order to drain, undrain or remove a node.
package struct NodeOrder: Model {
    package var name = ""
    /// Set if the cluster will survive fewer failures without the node, or if an old `ca.pem` ends early.
    package var warning: String?

    package init() {}
}

/// An accepted order to move a shard.
package struct ShardOrder: Model {
    package var id = ""
    package var to = ""

    package init() {}
}

/// A token that lets a new node join. It contains the authority's fingerprint and a secret.
public struct JoinToken: Model {
    /// The text that `dmcheck start --join-token-file` reads; it is not shown again.
    public var token = ""
    /// The expiry time, in RFC 3339 format.
    @Field(.valid(.time)) public var expiresAt = ""

    package init() {}
}
