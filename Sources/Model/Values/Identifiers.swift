import Coding
import HashRing

/// A volunteer's identity: the account id of a volunteer, 1 to 19 decimal digits without a leading zero.
package struct ClientID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The number itself: 19 digits fit 64 bits.
    package let rawValue: UInt64

    /// The number as it is kept in records and commands.
    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// `nil` when `text` is not 1 to 19 decimal digits without a leading zero.
    package init?(_ text: Substring) { self.init(String(text)) }

    /// Not generic, because other modules would call it unspecialized for every request.
    package init?(_ text: String) {
        let utf8 = text.utf8
        guard (1...19).contains(utf8.count), utf8.first != 0x30, utf8.allSatisfy({ $0 >= 0x30 && $0 <= 0x39 }),
            let value = UInt64(text)
        else { return nil }
        rawValue = value
    }

    /// Orders ids by their number.
    package static func < (lhs: ClientID, rhs: ClientID) -> Bool { lhs.rawValue < rhs.rawValue }
    /// The decimal digits.
    package var description: String { String(rawValue) }
}

extension ClientID: CodedByProxy {
    package var proxy: UInt64 { rawValue }
    package init?(proxy: UInt64) { self.init(rawValue: proxy) }
}

extension ShardID: CodedByProxy {}

/// Identifies a revert: the client's home shard and 48 random bits. The text form is 16 hexadecimal digits.
///
/// A counter would repeat ids after a backup is restored.
package struct RevertID: Hashable, Sendable, CustomStringConvertible, CodedByProxy {
    package let home: ShardID
    package let rawValue: Int64

    package init(home: ShardID, random: UInt64) {
        self.home = home
        rawValue = Int64(home.rawValue) << 48 | Int64(random & 0xFFFF_FFFF_FFFF)
    }

    package init?(rawValue: Int64) {
        guard let number = UInt16(exactly: rawValue >> 48), let home = ShardID(rawValue: number) else { return nil }
        self.init(home: home, random: UInt64(rawValue))
    }

    /// `nil` for every text that is not exactly what ``description`` gives.
    package init?(_ text: String) {
        guard text.utf8.count == 16, let id = Int64(text, radix: 16).flatMap(RevertID.init(rawValue:)),
            id.description == text
        else { return nil }
        self = id
    }

    package var description: String {
        let digits = String(rawValue, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }

    package var proxy: Int64 { rawValue }
    package init?(proxy: Int64) { self.init(rawValue: proxy) }
}

/// Names the jobs that one call starts, in all shards and for all its services.
package struct JobID: Hashable, Sendable, CodedByProxy, CustomStringConvertible {
    package let proxy: UInt64

    package init(proxy: UInt64) { self.proxy = proxy }

    package init?(_ text: String) {
        guard text.allSatisfy(\.isHexDigit), let number = UInt64(text, radix: 16) else { return nil }
        proxy = number
    }

    package var description: String { String(proxy, radix: 16) }
}

/// The name of a dataset. It follows the rule for a service's name.
package struct DatasetName: Hashable, Sendable, CustomStringConvertible, CodedByProxy {
    package let text: String

    package init?(_ text: String) {
        guard let name = ServiceName(text) else { return nil }
        self.init(name)
    }

    package init(_ name: ServiceName) { text = name.text }

    package var description: String { text }
    package var proxy: String { text }
    package init?(proxy: String) { self.init(proxy) }
}
