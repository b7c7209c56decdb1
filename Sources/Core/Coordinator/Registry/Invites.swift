import Coding
import ShardMessages
import Values

extension Registry {
    /// A right to register while enrollment is by invite; only the digest of its text is kept.
    package struct Invite: Hashable, Sendable {
        /// SHA-256 of the text.
        package var digest: [UInt8]
        /// The number of clients that may use it.
        package var uses: Int
        package var expiresAt: Timestamp
        /// Clients that have used it, in order: a use that is repeated counts once.
        package var clients: [ClientID]
        /// Whether those clients are vouched for.
        package var vouches: Bool = false
        /// Whether an operator has made it expire early.
        package var isRevoked: Bool = false
    }

    mutating func create(_ invite: Invite) -> RegistryOutcome {
        let digest: [UInt8] = invite.digest
        func isSpent(_ other: Invite) -> Bool {
            other.expiresAt <= time || other.clients.count >= other.uses && other.digest != digest
        }
        let kept: Int = stateVersion >= StateVersion.console ? Limits.spentInvites : 0
        let dropped: [[UInt8]] = invites.filter(isSpent).dropLast(kept).map(\.digest)
        invites.removeAll { dropped.contains($0.digest) }
        if invites.contains(where: { $0.digest == digest }) { return .done }
        guard invites.count(where: { !isSpent($0) }) < Limits.invites else { return .refused(.tooManyInvites) }
        invites.append(invite)
        changed(configuration: false)
        return .done
    }

    mutating func use(_ digest: [UInt8], _ client: ClientID) -> RegistryOutcome {
        guard let position = invites.firstIndex(where: { $0.digest == digest && $0.expiresAt > time }) else {
            return .refused(.noInvite)
        }
        if invites[position].clients.contains(client) { return .done }
        guard invites[position].clients.count < invites[position].uses else { return .refused(.noInvite) }
        invites[position].clients.append(client)
        changed(configuration: false)
        return .done
    }

    mutating func revokeInvite(_ id: InviteID) -> RegistryOutcome {
        let places: [Int] = invites.indices.filter { InviteID(digest: invites[$0].digest) == id }
        guard !places.isEmpty else { return .refused(.unknownInvite) }
        for place in places where invites[place].expiresAt > time {
            (invites[place].expiresAt, invites[place].isRevoked) = (time, true)
            changed(configuration: false)
        }
        return .done
    }
}

extension Registry.Invite: NumberedRecord {
    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            digest: coder.field(1, \.digest), uses: coder.field(2, \.uses), expiresAt: coder.time(3, \.expiresAt),
            clients: coder.rows(4, \.clients), vouches: coder.field(5, \.vouches),
            isRevoked: coder.field(6, \.isRevoked))
    }
}
