import HashRing
import ShardMessages
import Values

/// Joining by the cluster secret. The node that takes the request has checked the proof. The registry knows only digests.
extension Registry {
    /// Adds the node. A member of the same name has lost its disk, and is removed: the newcomer has another id and other
    /// replicas, so it never votes as that member.
    mutating func joinBySecret(_ newcomer: Member) -> RegistryOutcome {
        guard !endedSecrets.contains(newcomer.secretDigest) else { return .refused(.endedSecret) }
        // Only a secret that the registry knows can be ended.
        guard !newcomer.secretDigest.isEmpty, members.contains(where: { $0.secretDigest == newcomer.secretDigest })
        else { return .refused(.unknownSecret) }
        if let refusal = refusal(of: newcomer) { return .refused(refusal) }
        guard member(newcomer.node) == nil else { return .done }
        guard Member.isName(newcomer.name) else { return .refused(.badName) }
        guard !removedNames.contains(newcomer.name) else { return .refused(.removedName) }
        guard members.count < Limits.members else { return .refused(.tooManyMembers) }
        guard var old = member(named: newcomer.name) else {
            insert(newcomer, as: .joining)
            return .done
        }
        guard !old.isLeaving else { return .refused(.removedName) }
        // It takes the old one's place at once. With one member fewer, a cluster of three would go down to one voter.
        let state: ClusterView.MemberState = old.state == .lost ? .active : old.state
        let suffix: String = ".old-" + old.node.description.suffix(8)
        old.name = old.name.prefix(Member.longestName - suffix.count) + suffix
        (old.state, old.isLeaving) = (.draining, true)
        _ = put(old)
        for place in operators.indices where operators[place].node == old.node { operators[place].node = newcomer.node }
        insert(newcomer, as: state)
        return .done
    }

    /// Keeps a member that an operator removes from returning by the secret.
    mutating func bar(_ member: Member, isCompromised: Bool) {
        guard stateVersion >= StateVersion.clusterSecret else { return }
        if !removedNames.contains(member.name) {
            removedNames = removedNames.suffix(Limits.removedNames - 1) + [member.name]
        }
        guard isCompromised, !member.isCompromised else { return }
        for digest in members.map(\.secretDigest) where !digest.isEmpty && !endedSecrets.contains(digest) {
            endedSecrets = endedSecrets.suffix(Limits.removedNames - 1) + [digest]
        }
    }
}
