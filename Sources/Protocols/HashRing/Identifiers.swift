/// A node's id: 128 random bits, generated with its data folder and never reused.
///
/// Its text form in files, JSON and logs is 32 lower-case hexadecimal digits.
package struct NodeID: Hashable, Comparable, Sendable {
    /// The 128 bits.
    package let rawValue: UInt128

    /// Wraps a number.
    package init(rawValue: UInt128) {
        self.rawValue = rawValue
    }

    /// Reads the text form: exactly 32 lower-case hexadecimal digits, and nothing else.
    package init?(_ text: some StringProtocol) {
        var value: UInt128 = 0
        var digits = 0
        for byte in text.utf8 {
            let digit: UInt8
            switch byte {
            case UInt8(ascii: "0")...UInt8(ascii: "9"): digit = byte - UInt8(ascii: "0")
            case UInt8(ascii: "a")...UInt8(ascii: "f"): digit = byte - UInt8(ascii: "a") + 10
            default: return nil
            }
            digits += 1
            guard digits <= Self.textLength else { return nil }
            value = value << 4 | UInt128(digit)
        }
        guard digits == Self.textLength else { return nil }
        rawValue = value
    }

    /// Orders by number, which is also the order of the text forms.
    package static func < (left: NodeID, right: NodeID) -> Bool {
        left.rawValue < right.rawValue
    }

    /// Hexadecimal digits in the text form.
    private static let textLength = 32
}

extension NodeID: CustomStringConvertible {
    /// The text form: 32 lower-case hexadecimal digits.
    package var description: String {
        let digits = String(rawValue, radix: 16)
        return String(repeating: "0", count: Self.textLength - digits.utf8.count) + digits
    }
}

extension NodeID: Codable {
    /// Reads the text form.
    ///
    /// - Throws: `DecodingError.dataCorrupted` when the text is not 32 lower-case hexadecimal digits.
    package init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        guard let id = NodeID(text) else {
            throw DecodingError.dataCorruptedError(
                in: container, debugDescription: "a node's id is 32 lower-case hexadecimal digits")
        }
        self = id
    }

    /// Writes the text form.
    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }
}

/// The number of a shard: one of the 1 to 1024 slices of the key space.
///
/// Shards are numbered from 1. Zero is the number of the registry's group, which is not a shard.
package struct ShardID: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The shard's number, in `valid`.
    package let rawValue: UInt16

    /// The shard with this number, or `nil` when the number is not in `valid`.
    package init?(rawValue: UInt16) {
        guard Self.valid.contains(rawValue) else { return nil }
        self.rawValue = rawValue
    }

    /// Reads the text form: the number in decimal, without a sign or leading zeros.
    package init?(_ text: some StringProtocol) {
        guard text.utf8.first != UInt8(ascii: "0"), text.utf8.first != UInt8(ascii: "+"),
            let number = UInt16(text)
        else { return nil }
        self.init(rawValue: number)
    }

    /// The numbers a shard can have.
    package static let valid: ClosedRange<UInt16> = 1...UInt16(Limits.shards)

    /// The first `count` shards, in order. `count` is clamped to the valid range.
    package static func all(count: Int) -> [ShardID] {
        (0..<min(max(count, 0), Limits.shards)).map { ShardID(index: $0) }
    }

    /// Orders shards by number.
    package static func < (left: ShardID, right: ShardID) -> Bool {
        left.rawValue < right.rawValue
    }

    /// The zero-based index, for arrays with one element per shard.
    package var index: Int { Int(rawValue) - 1 }

    /// The shard with a zero-based index in `0..<Limits.shards`.
    package init(index: Int) {
        precondition((0..<Limits.shards).contains(index), "a shard's index is below the largest number of shards")
        rawValue = UInt16(index + 1)
    }

    /// The number in decimal.
    package var description: String { String(rawValue) }
}
