import Coding
import Consensus
import HashRing
import ShardMessages
import Values

extension Registry {
    /// The registry of a new cluster: one member, the built-in services, a paused sample service, and the first
    /// operators.
    static func founding(_ identity: NodeIdentity, at moment: Timestamp) -> Registry {
        var registry = Registry()
        registry.cluster = identity.cluster
        registry.isPlayground = identity.foundsPlayground
        var founder = Member(identity)
        founder.joined = 1
        registry.members = [founder]
        registry.services = [
            Service(name: .dmcheck, schema: .verdict, state: .active, settings: ServiceSettings())
        ]
        registry.adopt(stateVersion: identity.stateVersion)
        if let sample = ServiceName("profile-sample") {
            _ = registry.put(sample, ServiceChange(schema: .verdict, settings: []))
            _ = registry.set(sample, .paused)
        }
        registry.operators = identity.foundingOperators
            .map { Operator(name: $0.name, secret: $0.secret, createdAt: moment, node: $0.node) }
            .sorted { $0.name < $1.name }
        _ = registry.layOut(Layout(identity))
        return registry
    }
}

extension Registry.Member {
    /// This node as an active member.
    init(_ identity: NodeIdentity) {
        self.init(
            node: identity.node, key: identity.key, name: identity.name, http: identity.http, peer: identity.peer,
            zone: identity.zone,
            weight: identity.weight, state: .active, stateVersion: identity.stateVersion,
            secretDigest: identity.secretDigest)
    }
}

extension Layout {
    /// A layout with all replicas on the founding node.
    init(_ identity: NodeIdentity) {
        self.init(
            shardCount: identity.shardCount, replicationFactor: identity.replicationFactor, node: identity.node,
            secrets: identity.secrets)
    }
}

/// Registry functions for backup, restore and offline recovery.
extension Registry {
    /// The image for a backup. It keeps the two keys that the shards' contents depend on and omits all other secrets
    /// and the operators. A restored cluster has its own authority and gossip keys.
    package func imageForBackup() -> [UInt8] {
        var copy = self
        copy.secrets = ClusterSecrets()
        copy.secrets.placement = secrets.placement
        copy.secrets.tombstone = secrets.tombstone
        copy.operators = []
        copy.revokedOperators = []
        return copy.encoded()
    }

    /// The registry of a restored cluster with the same services, settings and shards. `founder` is its only member and
    /// holds all replicas. `founding` is its only operator. Join tokens and removed nodes are not carried over.
    package func founded(
        as cluster: String, by founder: Member, operator founding: Operator, secrets: ClusterSecrets
    ) -> Registry {
        var registry = self
        let layout = Layout(
            shardCount: shardCount, replicationFactor: replicationFactor, node: founder.node, secrets: secrets)
        registry.cluster = cluster
        registry.operators = [founding]
        registry.revokedOperators = []
        registry.joinTokens = []
        registry.removed = []
        registry.removedNames = []
        registry.pins = []
        registry.shardCount = 0
        var member = founder
        member.joined = version + 1
        member.stateVersion = stateVersion
        registry.members = [member]
        _ = registry.layOut(layout)
        return registry
    }

    /// Skips the versions and replica ids that lost entries may have used. A shard that has seen such a version would
    /// ignore the next change of a service or a setting.
    package mutating func skipNumbers(_ count: UInt64) {
        version += count
        nextReplica += count
    }

    /// Applies the log entries that follow the image.
    ///
    /// - Throws: ``CodingError`` for an entry of a later version. The registry is then unusable.
    package mutating func replay(_ commands: [[UInt8]]) throws(CodingError) {
        for command in commands {
            let entry = try RegistryEntry(encoded: command)
            _ = apply(entry.command, at: entry.stamp)
        }
    }
}

extension Registry.Member {
    /// An active member for a restored cluster. It updates its addresses when it starts.
    package init(restored node: NodeID, key: [UInt8], name: String, http: String, peer: String) {
        self.init(node: node, key: key, name: name, http: http, peer: peer, zone: "", weight: 1, state: .active)
    }
}
