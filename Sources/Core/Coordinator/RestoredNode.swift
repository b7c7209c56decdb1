import Consensus
import HashRing
import ShardMessages
import Values

/// The state that a node loads from disk at startup.
package struct RestoredNode: Sendable {
    /// One group's log and the index up to which its state is applied.
    package struct Group: Sendable {
        package var key: GroupKey
        /// This node's replica of it.
        package var replica: ReplicaID
        package var restored: Restored
        /// The generation of the shard's file; 0 for the registry.
        package var generation: UInt64
        package init(key: GroupKey, replica: ReplicaID, restored: Restored, generation: UInt64 = 1) {
            self.key = key
            self.replica = replica
            self.restored = restored
            self.generation = generation
        }
    }

    package var identity: NodeIdentity
    /// Group 0 and those of the shards that this node holds, sorted.
    package var groups: [Group]
    /// `nil` for a newly founded cluster, whose first registry the coordinator proposes. A newly joined node has the
    /// image that it received, with applied index 0.
    package var registry: RegistryImage?
    /// Each shard's summary as its file was opened.
    package var summaries: [ShardID: ShardSummary]
    /// The shard files that could not be opened.
    package var damage: [FoundDamage] = []
    /// What was wrong with `node.db`, if the node has just replaced it.
    package var replacedLog: String?

    package init(
        identity: NodeIdentity, groups: [Group], registry: RegistryImage?, summaries: [ShardID: ShardSummary]
    ) {
        self.identity = identity
        self.groups = groups
        self.registry = registry
        self.summaries = summaries
    }
}

/// The node's identity and the cluster's constants.
package struct NodeIdentity: Sendable {
    /// The node's id, generated when its data folder was created.
    package var node: NodeID
    /// SHA-256 of the node's public key, by which peers authenticate it.
    package var key: [UInt8] = []
    /// A digest of the cluster secret that the node was started with; empty without one.
    package var secretDigest: [UInt8] = []
    /// The cluster's id.
    package var cluster: String
    package var name: String
    /// The address for clients.
    package var http: String
    /// The address for peers.
    package var peer: String
    /// The failure zone. Replicas are spread over zones.
    package var zone: String
    /// The node's relative share of the shards.
    package var weight: Int
    /// Shards of the cluster, chosen at founding.
    package var shardCount: Int
    /// The target number of replicas per shard.
    package var replicationFactor: Int
    /// Maps keys to shards with HMAC-SHA-256. Injected, like the functions below, because this layer does no
    /// cryptography.
    package var placement: @Sendable (PlacementKey) -> ShardID
    /// SHA-256 of an invite's text.
    package var inviteDigest: @Sendable (String) -> [UInt8]
    /// SHA-256 of bytes.
    package var digest: @Sendable ([UInt8]) -> [UInt8]
    /// The operators of the first registry.
    package var foundingOperators: [Registry.Operator]
    /// Whether the first registry is that of a playground.
    package var foundsPlayground: Bool = false
    /// The secrets of the first registry.
    package var secrets = ClusterSecrets()
    /// Creates the successor of the current authority, or returns `nil` if that fails. With `isCompromised` there is no
    /// cross-certificate from the old authority.
    package var nextAuthority:
        @Sendable (ClusterSecrets, _ isCompromised: Bool, Timestamp) -> ClusterSecrets.Authority? = { _, _, _ in nil }
    /// The newest version of commands that its program applies.
    package var stateVersion = StateVersion.newest
    /// The version of its program, for operators to see.
    package var programVersion: String = ""
    /// How often the node has started. Gossip from a later start overrides gossip from earlier ones.
    package var starts: UInt64 = 0
    /// The most bytes that all its logs together keep for absent replicas. The logs are in memory.
    package var keptLogBytes: Int = 16 << 20
    /// The same for all replicas, also those that are slow or get a snapshot.
    package var mostLogBytes: Int = 256 << 20
    /// Two shards share a thread if their numbers are equal modulo this.
    package var applierThreads: Int = 1

    package init(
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
package enum PlacementKey: Hashable, Sendable {
    case user(ScreenName)
    /// Hashed as `c:` and the id.
    case client(ClientID)
    /// Hashed as `s:` and the network.
    case source(Source)
}
