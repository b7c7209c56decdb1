import Coding

/// A user together with one service: the *owner* of that service's lists of the user.
///
/// A shard numbers its services in the order of their first tasks. The lowest 7 bits hold that number. Revoked services
/// keep theirs, so there can be more than 128: each further 128 have a block of ids above all before.
package struct OwnerID: Hashable, Comparable, Sendable, CodedByProxy {
    private static let blockBits: Int64 = 56

    package let rawValue: Int64

    package init(rawValue: Int64) { self.rawValue = rawValue }
    package init(uid: Int64, service: Int) {
        rawValue = Int64(service >> 7) << Self.blockBits + uid << 7 + Int64(service & 0x7F)
    }

    /// The ids of one user, in order.
    package static func all(of uid: Int64) -> [ClosedRange<OwnerID>] {
        stride(from: 0, to: Limits.servicesEver, by: 128).map {
            OwnerID(uid: uid, service: $0)...OwnerID(uid: uid, service: $0 + 0x7F)
        }
    }

    /// Rounds to the nearest block, because known answers have negative uids.
    private var block: Int64 { (rawValue >> (Self.blockBits - 1) + 1) >> 1 }
    package var uid: Int64 { (rawValue &- block << Self.blockBits) >> 7 }
    package var service: Int { Int(block << 7 | rawValue & 0x7F) }
    package var next: OwnerID { OwnerID(rawValue: rawValue + 1) }

    package static func < (lhs: OwnerID, rhs: OwnerID) -> Bool { lhs.rawValue < rhs.rawValue }
    package var columnValue: Int64 { rawValue }

    /// Refuses the ends of the range, where the id before or after it would overflow.
    package init?(columnValue: Int64) {
        guard columnValue.magnitude < 1 << 62 else { return nil }
        rawValue = columnValue
    }

    package var proxy: Int64 { rawValue }
    package init?(proxy: Int64) { self.init(rawValue: proxy) }
}

package struct ListID: Hashable, Sendable, PackedRecord {
    package var owner: OwnerID
    /// Counts the owner's lists from 1.
    package var number: Int

    package init(owner: OwnerID, number: Int) {
        self.owner = owner
        self.number = number
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(owner: coder.next(\.owner), number: coder.next(\.number))
    }
}

/// The first 64 bits of the keyed hash of a name, or of `id:ID`. It stands for the text wherever that is not needed.
package typealias NameKey = Int64
