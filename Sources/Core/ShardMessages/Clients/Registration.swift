import Coding

/// A client's registration data. It is validated before it is proposed.
package struct Registration: Hashable, Sendable, NumberedRecord {
    /// The screen name as it was given.
    package var screenName: String
    /// The hash of the client's own secret.
    package var secret: SecretHash
    /// `nil`: the defaults of ``Capability``.
    package var capability: Capability?
    /// The registry has admitted an invite for this client (or enrollment is open).
    package var invited: Bool
    /// The valid invite that came with the registration.
    package var invite: InviteID?
    /// `nil` keeps the client's display name, and an empty text removes it.
    package var displayName: String?
    /// Whether a node registers its own volunteer, whose secret is new at each start. From state version 17 on.
    package var isByNode: Bool = false

    package init(screenName: String, secret: SecretHash, capability: Capability?, invited: Bool) {
        self.screenName = screenName
        self.secret = secret
        self.capability = capability
        self.invited = invited
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        // Field 1 is the client's id.
        var registration = try Self(
            screenName: coder.field(2, \.screenName), secret: coder.field(3, \.secret),
            capability: coder.field(4) { $0.capability.map(NumberedCapability.init(value:)) }?.value,
            invited: coder.field(5, \.invited))
        let invite = try coder.field(70) { $0.invite.map { LittleEndian($0.rawValue) } }
        registration.invite = invite.map { InviteID(rawValue: $0.value) }
        registration.displayName = try coder.field(120, \.displayName)
        registration.isByNode = try coder.field(130, \.isByNode)
        return registration
    }

    private struct NumberedCapability: NumberedRecord {
        let value: Capability

        static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            var value = try Capability(
                usersPerWindow: coder.field(1, \.value.usersPerWindow),
                windowSeconds: coder.field(2, \.value.windowSeconds), maxBuckets: coder.field(3, \.value.maxBuckets))
            let isRestricted = try coder.field(4) { $0.value.services != nil }
            if isRestricted { value.services = try coder.repeated(5) { $0.value.services ?? [] } }
            value.byID = try coder.field(6, \.value.byID)
            return Self(value: value)
        }
    }
}

/// Why and by whom a client's leases are ended.
package enum EndingCause: Hashable, Sendable, NumberedRecord {
    /// The client itself; its secret is checked in the apply.
    case client(SecretHash)
    case operatorUnregisters
    /// Afterwards the id may register with a new secret and screen name.
    case operatorResets

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        // Fields 1 and 4 are the client's id and generation.
        switch try coder.field(2, \.parts.number) {
        case 0: return try .client(coder.field(3, \.parts.secret).orMalformed())
        case 1: return .operatorUnregisters
        case 2: return .operatorResets
        default: throw .unknownCase
        }
    }

    private var parts: (number: Int, secret: SecretHash?) {
        switch self {
        case .client(let secret): (0, secret)
        case .operatorUnregisters: (1, nil)
        case .operatorResets: (2, nil)
        }
    }
}
