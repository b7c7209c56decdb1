import Coding
import TrustRules
import Values

/// An operator's word about a client. The raw values are stored: never renumber them.
package enum Vouching: UInt8, Hashable, Sendable, CodedByProxy {
    case given = 1
    /// By an invite. It does not overrule an operator who has withdrawn it.
    case invited = 2
    case withdrawn = 3
    /// Like `given`, for a client that the operator runs herself. From state version 17 on.
    case own = 4
}

/// Whose a client is, if it is no stranger's. From state version 17 on.
package struct ClientRole: Hashable, Sendable, NumberedRecord {
    /// Whether an operator runs it. Its conditional results then hold for her.
    package var isOperatorsOwn: Bool = false
    /// The node in whose process it runs.
    package var node: NodeVolunteer.Host?
    /// The services in which the others wait for that node, even before it has asked for work.
    package var services: [ServiceName] = []

    package init() {}

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var role = Self()
        role.isOperatorsOwn = try coder.field(1, \.isOperatorsOwn)
        role.node = try coder.field(2, \.node)
        role.services = try coder.repeated(3, \.services)
        return role
    }
}

/// How a client stands to the *roots* of trust, which are the vouched clients and the known answers, and to the crew.
package struct RootStatus: Hashable, Sendable, PackedRecord {
    /// When a vouched client last asked for work of a service, to a quarter of ``Limits/presenceSeconds``.
    package struct Visit: Hashable, Sendable, PackedRecord {
        package let service: ServiceName
        package let at: Timestamp

        package init(service: ServiceName, at: Timestamp) {
            self.service = service
            self.at = at
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(service: coder.next(\.service), at: coder.next(\.at))
        }
    }

    /// `nil` unless it is vouched for.
    package var vouchedAt: Timestamp?
    /// Whether it ever was, so that others may have been judged by its results.
    package var wasVouched: Bool = false
    package var visits: [Visit] = []
    /// Whether it has unregistered since its last visit.
    package var hasLeft: Bool = false
    /// The services in which it has earned trust against the roots, or against clients that have done so.
    package var earnedFor: [ServiceName] = []
    /// When it last registered or asked for work with sampling on, as exact as a visit.
    package var seenAt: Timestamp?
    package var hasAskedForWork: Bool = false
    /// A client that the roots back is never contested.
    package var camp: Camp = .none
    /// The records that contain a status store this themselves, because other fields follow the status.
    package var role: ClientRole = ClientRole()

    package init() {}

    /// The role for a trailing field; `nil` if there is none.
    package var storedRole: Counted<ClientRole>? { role == ClientRole() ? nil : Counted(role) }

    /// Whether it is vouched for, and has lately asked for work of the service. A node says where it is present.
    package func isPresent(in service: ServiceName, at now: Timestamp) -> Bool {
        guard vouchedAt != nil else { return false }
        guard role.node == nil else { return role.services.contains(service) }
        return !hasLeft
            && visits.contains { $0.service == service && $0.at.adding(seconds: Limits.presenceSeconds) > now }
    }

    /// Below state version 16, a client counts as present in every service for five minutes after it was vouched for.
    package func oldLogIsExpectedEverywhere(at now: Timestamp) -> Bool {
        guard let vouchedAt, !hasLeft else { return false }
        return vouchedAt.adding(seconds: 300) > now
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var status: Self = Self()
        status.vouchedAt = try coder.next(\.vouchedAt)
        status.visits = try coder.next(\.visits)
        status.earnedFor = try coder.next(\.earnedFor)
        status.seenAt = try coder.next(\.seenAt)
        status.hasAskedForWork = try coder.next(\.hasAskedForWork)
        status.camp = try coder.next(\.camp)
        status.wasVouched = try coder.next(\.wasVouched)
        status.hasLeft = try coder.next(\.hasLeft)
        return status
    }
}

/// A user whose verdict the operator knows.
package struct KnownAnswer: Hashable, Sendable, PackedRecord {
    package var user: UserReference
    package var verdict: Verdict

    package init(user: UserReference, verdict: Verdict) {
        self.user = user
        self.verdict = verdict
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(user: coder.next(\.user), verdict: coder.next(\.verdict))
    }
}

/// Whether a client is trusted or quarantined. Its home shard decides this.
package struct TrustStatus: Hashable, Sendable, PackedRecord {
    package let isQuarantined: Bool
    package let trustedFor: [ServiceName]
    /// The partners that a quarantined client has agreed with.
    package let allies: [ClientID]
    /// Whether it is trusted, and none of its results was ever found wrong or is in dispute. From state version 16 on.
    /// Only the tag of its ``OutboxEvent`` encodes this, because other events follow the record.
    package var isFlawless: Bool = false

    package init(isQuarantined: Bool, trustedFor: [ServiceName], allies: [ClientID] = []) {
        self.isQuarantined = isQuarantined
        self.trustedFor = trustedFor
        self.allies = allies
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            isQuarantined: coder.next(\.isQuarantined), trustedFor: coder.next(\.trustedFor),
            allies: coder.next(\.allies))
    }
}
