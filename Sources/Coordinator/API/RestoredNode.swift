import Checks
import Consensus
import HashRing

/// The state that a node loads from disk at startup.
public struct RestoredNode: Sendable {
    /// One group's log and the index up to which its state is applied.
    public struct Group: Sendable {
        public var key: GroupKey
        /// This node's replica of it.
        public var replica: ReplicaID
        public var restored: Restored
        /// The generation of the shard's file; 0 for the registry.
        public var generation: UInt64
        public init(key: GroupKey, replica: ReplicaID, restored: Restored, generation: UInt64 = 1) {
            self.key = key
            self.replica = replica
            self.restored = restored
            self.generation = generation
        }
    }

    public var identity: NodeIdentity
    /// Group 0 and those of the shards that this node holds, sorted.
    public var groups: [Group]
    /// `nil` for a newly founded cluster, whose first registry the coordinator proposes. A newly joined node has the
    /// image that it received, with applied index 0.
    public var registry: RegistryImage?
    /// Each shard's summary as its file was opened.
    public var summaries: [ShardID: ShardSummary]

    public init(
        identity: NodeIdentity, groups: [Group], registry: RegistryImage?, summaries: [ShardID: ShardSummary]
    ) {
        self.identity = identity
        self.groups = groups
        self.registry = registry
        self.summaries = summaries
    }
}

/// The node's identity and the cluster's constants.
public struct NodeIdentity: Sendable {
    /// The node's id, generated when its data folder was created.
    public var node: NodeID
    /// SHA-256 of the node's public key, by which peers authenticate it.
    public var key: [UInt8] = []
    /// The cluster's id.
    public var cluster: String
    public var name: String
    /// The address for clients.
    public var http: String
    /// The address for peers.
    public var peer: String
    /// The failure zone. Replicas are spread over zones.
    public var zone: String
    /// The node's relative share of the shards.
    public var weight: Int
    /// Shards of the cluster, chosen at founding.
    public var shardCount: Int
    /// The target number of replicas per shard.
    public var replicationFactor: Int
    /// Maps keys to shards with HMAC-SHA-256. Injected, like the functions below, because this layer does no
    /// cryptography.
    public var placement: @Sendable (PlacementKey) -> ShardID
    /// SHA-256 of an invite's text.
    public var inviteDigest: @Sendable (String) -> [UInt8]
    /// SHA-256 of bytes.
    public var digest: @Sendable ([UInt8]) -> [UInt8]
    /// The operators of the first registry.
    public var foundingOperators: [Registry.Operator]
    /// The secrets of the first registry.
    public var secrets = ClusterSecrets()
    /// Creates the successor of the current authority, or returns `nil` if that fails. With `isCompromised` there is no
    /// cross-certificate from the old authority.
    public var nextAuthority:
        @Sendable (ClusterSecrets, _ isCompromised: Bool, Timestamp) -> ClusterSecrets.Authority? = { _, _, _ in nil }
    /// The newest version of commands that its program applies.
    public var stateVersion = StateVersion.newest
    /// How often the node has started. Gossip from a later start overrides gossip from earlier ones.
    public var starts: UInt64 = 0

    public init(
        node: NodeID, cluster: String, name: String, http: String, peer: String, zone: String, weight: Int,
        shardCount: Int,
        replicationFactor: Int, placement: @escaping @Sendable (PlacementKey) -> ShardID,
        inviteDigest: @escaping @Sendable (String) -> [UInt8], foundingOperators: [Registry.Operator]
    ) {
        self.node = node
        self.cluster = cluster
        self.name = name
        self.http = http
        self.peer = peer
        self.zone = zone
        self.weight = weight
        self.shardCount = shardCount
        self.replicationFactor = replicationFactor
        self.placement = placement
        self.inviteDigest = inviteDigest
        digest = { bytes in inviteDigest(bytes.map { String($0, radix: 16) }.joined(separator: ":")) }
        self.foundingOperators = foundingOperators
    }
}

/// A key that is mapped to a shard.
public enum PlacementKey: Hashable, Sendable {
    case user(ScreenName)
    /// Hashed as `c:` and the id.
    case client(ClientID)
    /// Hashed as `s:` and the network.
    case source(Source)
}
