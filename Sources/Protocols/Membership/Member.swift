/// One row of a view.
package struct Member: Hashable, Sendable {
    /// The member's latest known record.
    package let record: MemberRecord
    /// The member's status.
    package let status: MemberStatus
    /// The incarnation that `status` refers to; at least the record's.
    package let incarnation: Incarnation
    /// The member's latest known registry version.
    package let registryVersion: UInt64

    /// Creates a row.
    package init(record: MemberRecord, status: MemberStatus, incarnation: Incarnation, registryVersion: UInt64) {
        self.record = record
        self.status = status
        self.incarnation = incarnation
        self.registryVersion = registryVersion
    }
}

/// A member's status in a view.
package enum MemberStatus: UInt8, Hashable, Sendable, CaseIterable {
    /// The member answers probes.
    case alive
    /// A probe failed. The member can refute until the suspicion times out.
    case suspect
    /// A suspicion timed out.
    case dead
    /// The member announced its departure.
    case left

    /// Alive or suspect.
    var isLive: Bool { self == .alive || self == .suspect }
}

/// A member's description of itself. Only that member changes it.
package struct MemberRecord: Hashable, Sendable {
    /// The member's id.
    package let id: MemberID
    /// The member's current address.
    package internal(set) var address: PeerAddress
    /// The version of this record.
    package internal(set) var incarnation: Incarnation
    /// Opaque application data, at most ``Limits/applicationBytes``.
    package internal(set) var application: [UInt8]

    /// Throws ``MembershipError/applicationLength(_:)`` when there are more than ``Limits/applicationBytes``.
    package init(
        id: MemberID, address: PeerAddress, incarnation: Incarnation = .first, application: [UInt8] = []
    ) throws(MembershipError) {
        guard application.count <= Limits.applicationBytes else { throw .applicationLength(application.count) }
        self.id = id
        self.address = address
        self.incarnation = incarnation
        self.application = application
    }

    /// Whether `other` replaces this record. The later incarnation wins. After a restart, two records can have the same
    /// incarnation. The greater content then wins, so that views agree in any order of arrival.
    func isSuperseded(by other: MemberRecord) -> Bool {
        if other.incarnation != incarnation { return other.incarnation > incarnation }
        if other.address != address { return other.address > address }
        return application.lexicographicallyPrecedes(other.application)
    }
}

/// A member's id: 128 random bits that survive restarts and address changes.
package struct MemberID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The id as a number.
    package let rawValue: UInt128

    /// Wraps a number.
    package init(rawValue: UInt128) { self.rawValue = rawValue }

    /// Orders by number.
    package static func < (lhs: MemberID, rhs: MemberID) -> Bool { lhs.rawValue < rhs.rawValue }

    /// 32 hexadecimal digits.
    package var description: String {
        let digits = String(rawValue, radix: 16)
        return String(repeating: "0", count: 32 - digits.count) + digits
    }
}

/// A member's address for datagrams and peer links. The protocol does not interpret it.
package struct PeerAddress: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// A host name or a numeric address, 1 to ``Limits/hostBytes`` bytes of UTF-8.
    package let host: String
    /// The port, the same number for datagrams and peer links.
    package let port: UInt16

    /// Throws ``MembershipError/hostLength(_:)`` when `host` is empty or longer than ``Limits/hostBytes``.
    package init(host: String, port: UInt16) throws(MembershipError) {
        let length = host.utf8.count
        guard (1...Limits.hostBytes).contains(length) else { throw .hostLength(length) }
        self.host = host
        self.port = port
    }

    /// Orders by host, then port.
    package static func < (lhs: PeerAddress, rhs: PeerAddress) -> Bool {
        lhs.host != rhs.host ? lhs.host < rhs.host : lhs.port < rhs.port
    }

    /// `host:port`.
    package var description: String { "\(host):\(port)" }
}

/// The version of a member's record. Only the member increases it: to refute a rumor, to change its record, or to
/// rejoin (SWIM, section 4.2).
package struct Incarnation: Hashable, Comparable, Sendable {
    /// The number, at most ``Limits/incarnation``.
    package let rawValue: UInt64

    /// The incarnation of a new member.
    package static let first = Incarnation(unchecked: 0)

    /// Throws ``MembershipError/incarnationOutOfRange(_:)`` above ``Limits/incarnation``.
    package init(_ rawValue: UInt64) throws(MembershipError) {
        guard rawValue <= Limits.incarnation else { throw .incarnationOutOfRange(rawValue) }
        self.rawValue = rawValue
    }

    private init(unchecked rawValue: UInt64) { self.rawValue = rawValue }

    /// The next incarnation. Saturates at the limit.
    var next: Incarnation { Incarnation(unchecked: min(rawValue + 1, Limits.incarnation)) }

    /// Orders by number.
    package static func < (lhs: Incarnation, rhs: Incarnation) -> Bool { lhs.rawValue < rhs.rawValue }
}
