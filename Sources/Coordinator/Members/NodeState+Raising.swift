import HashRing

// Cluster-wide changes that the registry's leader makes once all members are ready.

extension NodeState {
    /// Advances a gossip key rotation when all live members are ready or the timeout has passed. First the new key is
    /// used for encryption. Then the old key, which a removed node still has, is dropped.
    mutating func promoteGossipKey() {
        guard let (number, version) = registry.secrets.gossipStep else { return gossip.awaitedVersion = nil }
        let since = gossip.awaitedVersion.flatMap { $0.version == version ? $0.since : nil } ?? now.monotonic
        gossip.awaitedVersion = (version, since)
        let isEverywhere = registry.members.allSatisfy { member in
            member.node == identity.node || health(of: member.node) == .dead
                || gossip.registryVersion(of: member.node) >= version
        }
        guard isEverywhere || now.monotonic - since >= Limits.gossipKeyTimeout else { return }
        propose(.promoteGossipKey(number), ticket: nil)
    }

    /// Raises the state version when all members support it. This includes members that are down, because they must
    /// apply the new commands when they return.
    mutating func raiseStateVersion() {
        let common = registry.commonStateVersion
        if common > registry.stateVersion { propose(.raiseStateVersion(common), ticket: nil) }
    }
}

extension Registry {
    /// The version of commands that every member's program applies.
    var commonStateVersion: UInt32 { members.map(\.stateVersion).min() ?? stateVersion }

    /// The version never decreases, because logged commands must stay readable.
    mutating func raiseStateVersion(to wanted: UInt32) -> RegistryOutcome {
        if wanted > stateVersion, wanted <= commonStateVersion {
            adopt(stateVersion: wanted)
            changed(configuration: false)
        }
        return .done
    }
}
