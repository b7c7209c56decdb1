import Checks
import HashRing

/// The state of group 0: members, replicas, services, settings, operators, invites, join tokens and secrets.
///
/// It is a pure value: the same entries give the same registry on every node. Its limits keep it small, so the whole
/// image is written after each change.
package struct Registry: Hashable, Sendable {
    /// A node of the cluster.
    package struct Member: Hashable, Sendable {
        /// The node's id, generated when its data folder was created.
        package var node: NodeID
        /// SHA-256 of its public key (`SubjectPublicKeyInfo`): the member is whoever holds that key. It never changes.
        package var key: [UInt8]
        package var name: String
        /// The address for clients.
        package var http: String
        /// The address for peers.
        package var peer: String
        /// The failure zone. Replicas are spread over zones.
        package var zone: String
        /// The node's relative share of the shards.
        package var weight: Int
        /// Only active members are assigned shards.
        package var state: ClusterView.MemberState
        /// The registry version at which it joined. The oldest members vote in group 0.
        package var joined: UInt64 = 0
        /// Whether it will be removed once it holds no replica.
        package var isLeaving = false
        /// The newest version of commands that its program applies.
        package var stateVersion: UInt32 = 1
        /// It is being removed because others may have its disk.
        package var isCompromised = false
        /// Its previous peer addresses, newest first. It may return to one of them.
        package var formerPeers: [String] = []
    }

    /// A right to register while enrollment is by invite; only the digest of its text is kept.
    package struct Invite: Hashable, Sendable {
        /// SHA-256 of the text.
        package var digest: [UInt8]
        /// The number of clients that may use it.
        package var uses: Int
        package var expiresAt: Timestamp
        /// Clients that have used it, in order: a use that is repeated counts once.
        package var clients: [ClientID]
    }

    /// Rises with every change; 0 before the founding.
    package internal(set) var version: UInt64 = 0
    /// The version at which services or settings last changed. Shards are configured with this version.
    package internal(set) var configurationVersion: UInt64 = 0
    /// The cluster's id.
    package internal(set) var cluster = ""
    /// In order of their ids.
    package internal(set) var members: [Member] = []
    /// In order of their names.
    package internal(set) var services: [Service] = []
    /// The cluster's settings.
    package internal(set) var settings = ClusterSettings()
    /// In order of their names.
    package internal(set) var operators: [Operator] = []
    /// The most recently revoked operators, oldest first.
    var revokedOperators: [Operator] = []
    /// In the order they were made.
    package internal(set) var invites: [Invite] = []
    /// Shards of the cluster; 0 before the founding.
    package internal(set) var shardCount = 0
    /// The target number of replicas per shard.
    package internal(set) var replicationFactor = 0
    /// Which node holds which replica, in order of groups, then of ids.
    package internal(set) var replicas: [Replica] = []
    /// The id that the next replica gets.
    package internal(set) var nextReplica: UInt64 = 0
    /// Removed nodes, which may never join again, oldest first.
    package internal(set) var removed: [NodeID] = []
    /// In the order they were made.
    package internal(set) var joinTokens: [JoinToken] = []
    /// The leaders chosen by operators, sorted by shard. A pin is removed when its node is no longer active.
    package internal(set) var pins: [Pin] = []
    package internal(set) var secrets = ClusterSecrets()
    /// The version of commands that may be proposed: every member applies it.
    package internal(set) var stateVersion: UInt32 = 1
    /// The maximum of all stamps.
    package internal(set) var time = Timestamp(milliseconds: 0)

    /// The empty registry, before the founding.
    package init() {}

    /// The service with this name. A linear search is enough for at most a hundred services.
    package func service(_ name: ServiceName) -> Service? { services.first { $0.name == name } }

    /// The configuration that shards need.
    package var domain: DomainConfiguration {
        DomainConfiguration(
            version: configurationVersion, services: services, settings: settings,
            shardCount: stateVersion >= StateVersion.relationsAndTrust ? shardCount : 0)
    }
}
