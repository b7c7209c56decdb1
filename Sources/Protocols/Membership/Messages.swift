// MARK: - Datagrams

/// One unreliable message between two members: a header, one ``Message``, and as many rumors as fit.
package struct Datagram: Hashable, Sendable {
    /// The sender.
    package let source: MemberID
    /// The sender's registry version.
    package let registryVersion: UInt64
    /// The request or reply.
    package let message: Message
    /// Piggybacked rumors.
    package let rumors: [Rumor]

    /// Validates a decoded datagram. Throws ``MembershipError/datagramSize(_:)`` or an error of ``Rumor/validate()``.
    package init(source: MemberID, registryVersion: UInt64, message: Message, rumors: [Rumor]) throws(MembershipError) {
        self.init(packed: source, registryVersion, message, rumors)
        let size = encodedSize
        guard size <= Limits.plainBytes else { throw .datagramSize(size) }
        for rumor in rumors { try rumor.validate() }
    }

    /// Skips validation, for parts that are known to fit.
    init(packed source: MemberID, _ registryVersion: UInt64, _ message: Message, _ rumors: [Rumor]) {
        self.source = source
        self.registryVersion = registryVersion
        self.message = message
        self.rumors = rumors
    }
}

/// The request or reply in a datagram.
package enum Message: Hashable, Sendable {
    /// A probe. It names `target` because another member may now have its address. `digest` is the sender's.
    case ping(ProbeSequence, target: MemberID, digest: ViewDigest)
    /// Asks the recipient to ping `target` for the sender (SWIM's ping-req).
    case pingRequest(ProbeSequence, target: MemberID, address: PeerAddress)
    /// `member` answered the probe, directly or through the sender.
    case ack(ProbeSequence, member: MemberID, digest: ViewDigest)
    /// The sender relayed the ping and got no answer (Lifeguard, IV-A).
    case nack(ProbeSequence)
    /// The datagram carries only rumors.
    case gossip
}

/// Identifies a probe at its sender. The number wraps around, long after old probes have ended.
package struct ProbeSequence: RawRepresentable, Hashable, Sendable {
    /// The number.
    package let rawValue: UInt32
    /// Wraps a number.
    package init(rawValue: UInt32) { self.rawValue = rawValue }
}

/// An update about one member, spread by gossip.
package enum Rumor: Hashable, Sendable {
    /// The member is alive with this record.
    case alive(MemberRecord)
    /// Probes by these members, 1 to ``Limits/suspecters``, failed while it was at this incarnation.
    case suspect(MemberID, Incarnation, by: [MemberID])
    /// A suspicion of this incarnation timed out (SWIM's *confirm*).
    case dead(MemberID, Incarnation)
    /// The member left at this incarnation.
    case left(MemberID, Incarnation)

    /// The member that the rumor is about.
    package var subject: MemberID {
        switch self {
        case .alive(let record): record.id
        case .suspect(let id, _, _), .dead(let id, _), .left(let id, _): id
        }
    }

    /// Checks a decoded rumor against ``Limits``.
    package func validate() throws(MembershipError) {
        guard case .suspect(_, _, let suspecters) = self else { return }
        guard (1...Limits.suspecters).contains(suspecters.count) else { throw .suspecterCount(suspecters.count) }
    }
}

// MARK: - Peer links

/// A message in a comparison of views, sent over the reliable peer link.
///
/// An *offer* carries a digest. The reply is an *agreement* if the digests are equal, and otherwise the full *state*,
/// which may ask for the other side's state. This is memberlist's push/pull with an extra step, so that equal views
/// cost only a few bytes.
package struct PushPull: Hashable, Sendable {
    /// The three steps.
    package enum Content: Hashable, Sendable {
        /// The sender's digest. A joining sender always gets the state.
        case offer(ViewDigest, joining: Bool)
        /// The digests are equal.
        case agreement
        /// The sender's whole view, at most ``Limits/members`` rows.
        case state([Member], wantsAnswer: Bool)
    }

    /// The sender's record.
    package let sender: MemberRecord
    /// The sender's registry version.
    package let registryVersion: UInt64
    /// The step of the comparison.
    package let content: Content

    /// Throws ``MembershipError/stateCount(_:)`` for more rows than ``Limits/members``.
    package init(sender: MemberRecord, registryVersion: UInt64, content: Content) throws(MembershipError) {
        if case .state(let members, _) = content, members.count > Limits.members {
            throw .stateCount(members.count)
        }
        self.init(checked: sender, registryVersion, content)
    }

    init(checked sender: MemberRecord, _ registryVersion: UInt64, _ content: Content) {
        self.sender = sender
        self.registryVersion = registryVersion
        self.content = content
    }
}
