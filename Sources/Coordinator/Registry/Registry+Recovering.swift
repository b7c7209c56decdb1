import Checks
import Consensus
import HashRing
import Wire

/// Registry functions for backup, restore and offline recovery.
extension Registry {
    /// The image for a backup. It keeps the two keys that the shards' contents depend on and omits all other secrets
    /// and the operators. A restored cluster has its own authority and gossip keys.
    package func imageForBackup() throws(WireError) -> [UInt8] {
        var copy = self
        copy.secrets = ClusterSecrets()
        copy.secrets.placement = secrets.placement
        copy.secrets.tombstone = secrets.tombstone
        copy.operators = []
        copy.revokedOperators = []
        return try copy.image()
    }

    /// The image stored in `node.db`.
    package func imageForLog() throws(WireError) -> [UInt8] { try image() }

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
        registry.pins = []
        registry.shardCount = 0
        var member = founder
        member.joined = version + 1
        member.stateVersion = stateVersion
        registry.members = [member]
        _ = registry.layOut(layout)
        return registry
    }

    /// Applies the log entries that follow the image.
    ///
    /// - Throws: ``WireError`` for an entry of a later version. The registry is then unusable.
    package mutating func replay(_ commands: [[UInt8]]) throws(WireError) {
        for command in commands {
            let entry = try RegistryEntry(encoded: command)
            _ = apply(entry.command, at: entry.stamp, faults: [])
        }
    }

    /// Which node holds which replica of a group.
    package func holders(of group: GroupKey) -> [Replica] { Array(replicas(of: group)) }
}

extension Registry.Member {
    /// An active member for a restored cluster. It updates its addresses when it starts.
    package init(restored node: NodeID, key: [UInt8], name: String, http: String, peer: String) {
        self.init(node: node, key: key, name: name, http: http, peer: peer, zone: "", weight: 1, state: .active)
    }
}

extension Coordinator {
    /// Whether this node leads the shard and has finished recovery. Its file then has every acknowledged write.
    package func serves(_ shard: ShardID) -> Bool { node.servesHere(shard) }
}
