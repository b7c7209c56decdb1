import Checks
import HashRing

/// The state of group 0: members, replicas, services, settings, operators, invites, join tokens and secrets.
///
/// It is a pure value: the same entries give the same registry on every node. Its limits keep it small, so the whole
/// image is written after each change.
public struct Registry: Hashable, Sendable {
    /// A node of the cluster.
    public struct Member: Hashable, Sendable {
        /// The node's id, generated when its data folder was created.
        public var node: NodeID
        /// SHA-256 of its public key (`SubjectPublicKeyInfo`): the member is whoever holds that key. It never changes.
        public var key: [UInt8]
        public var name: String
        /// The address for clients.
        public var http: String
        /// The address for peers.
        public var peer: String
        /// The failure zone. Replicas are spread over zones.
        public var zone: String
        /// The node's relative share of the shards.
        public var weight: Int
        /// Only active members are assigned shards.
        public var state: ClusterView.MemberState
        /// The registry version at which it joined. The oldest members vote in group 0.
        public var joined: UInt64 = 0
        /// Whether it will be removed once it holds no replica.
        public var isLeaving = false
        /// The newest version of commands that its program applies.
        public var stateVersion: UInt32 = 1
        /// It is being removed because others may have its disk.
        public var isCompromised = false
        /// Its previous peer addresses, newest first. It may return to one of them.
        public var formerPeers: [String] = []
    }

    /// A right to register while enrollment is by invite; only the digest of its text is kept.
    public struct Invite: Hashable, Sendable {
        /// SHA-256 of the text.
        public var digest: [UInt8]
        /// The number of clients that may use it.
        public var uses: Int
        public var expiresAt: Timestamp
        /// Clients that have used it, in order: a use that is repeated counts once.
        public var clients: [ClientID]
    }

    /// Rises with every change; 0 before the founding.
    public internal(set) var version: UInt64 = 0
    /// The version at which services or settings last changed. Shards are configured with this version.
    public internal(set) var configurationVersion: UInt64 = 0
    /// The cluster's id.
    public internal(set) var cluster = ""
    /// In order of their ids.
    public internal(set) var members: [Member] = []
    /// In order of their names.
    public internal(set) var services: [Service] = []
    /// The cluster's settings.
    public internal(set) var settings = ClusterSettings()
    /// In order of their names.
    public internal(set) var operators: [Operator] = []
    /// The most recently revoked operators, oldest first.
    var revokedOperators: [Operator] = []
    /// In the order they were made.
    public internal(set) var invites: [Invite] = []
    /// Shards of the cluster; 0 before the founding.
    public internal(set) var shardCount = 0
    /// The target number of replicas per shard.
    public internal(set) var replicationFactor = 0
    /// Which node holds which replica, in order of groups, then of ids.
    public internal(set) var replicas: [Replica] = []
    /// The id that the next replica gets.
    public internal(set) var nextReplica: UInt64 = 0
    /// Removed nodes, which may never join again, oldest first.
    public internal(set) var removed: [NodeID] = []
    /// In the order they were made.
    public internal(set) var joinTokens: [JoinToken] = []
    /// The leaders chosen by operators, sorted by shard. A pin is removed when its node is no longer active.
    public internal(set) var pins: [Pin] = []
    public internal(set) var secrets = ClusterSecrets()
    /// The version of commands that may be proposed: every member applies it.
    public internal(set) var stateVersion: UInt32 = 1
    /// The maximum of all stamps.
    public internal(set) var time = Timestamp(milliseconds: 0)

    /// The empty registry, before the founding.
    public init() {}

    /// The service with this name. A linear search is enough for at most a hundred services.
    public func service(_ name: ServiceName) -> Service? { services.first { $0.name == name } }

    /// The configuration that shards need.
    public var domain: DomainConfiguration {
        DomainConfiguration(version: configurationVersion, services: services, settings: settings)
    }
}
