import Coding
import HashRing

/// The lasting id of an account: 1 to 19 decimal digits (X) or a DID (Bluesky).
///
/// Digits are kept as text, too, because 64-bit ids do not survive JavaScript.
package struct AccountID: Hashable, Sendable, CustomStringConvertible {
    /// The id as it was given. A DID is case-sensitive.
    package let ascii: ShortText
    package var text: String { ascii.string }

    /// The longest DID, in bytes.
    package static let maximumDIDLength = 128

    /// `nil` when `text` is neither 1 to 19 decimal digits nor a DID.
    package init?(_ text: ShortText) {
        let isNumber = (1...19).contains(text.count) && text.count(from: "0", through: "9") == text.count
        guard isNumber || text.withBytes(Self.isDID) else { return nil }
        ascii = text
    }

    package init?(_ text: String) { self.init(ShortText(text)) }

    /// `nil` for a negative number.
    init?(number: Int64) {
        guard number >= 0 else { return nil }
        ascii = withUnsafeTemporaryAllocation(byteCount: 19, alignment: 1) { digits in
            var (rest, start) = (UInt64(number), digits.count)
            repeat {
                start -= 1
                digits[start] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
                rest /= 10
            } while rest > 0
            return ShortText(UnsafeRawBufferPointer(rebasing: digits[start...]))
        }
    }

    /// `did:METHOD:IDENTIFIER`, by the DID syntax of the AT Protocol.
    private static func isDID(_ text: UnsafeRawBufferPointer) -> Bool {
        guard text.count <= maximumDIDLength, text.starts(with: "did:".utf8) else { return false }
        let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
        let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        let method = text.dropFirst(4).prefix { letters.contains($0) }
        let rest = text[method.endIndex...]
        guard !method.isEmpty, rest.first == UInt8(ascii: ":"), rest.last != UInt8(ascii: ":"),
            rest.last != UInt8(ascii: "%")
        else { return false }
        return rest.allSatisfy { letters.contains($0 | 0x20) || digits.contains($0) || "._:%-".utf8.contains($0) }
    }

    /// Only a DID starts with a letter.
    package var platform: Platform { ascii.withBytes { $0.first == UInt8(ascii: "d") } ? .bluesky : .x }

    /// The id.
    package var description: String { text }

    /// Whether this is `exact` with its last digits lost: spreadsheets and JavaScript keep 15 to 17 of them and write
    /// zeros.
    ///
    /// Two accounts are never that close: they would be made in the same millisecond.
    package func isRounded(from exact: AccountID) -> Bool {
        let length = text.utf8.count
        guard length > 15, exact.text.utf8.count == length, exact != self, let value = UInt64(text),
            let whole = UInt64(exact.text)
        else { return false }
        let zeros = text.utf8.reversed().prefix { $0 == UInt8(ascii: "0") }.count
        let lost = (0..<min(zeros, length - 15)).reduce(UInt64(1)) { unit, _ in unit * 10 }
        // Cut off, or rounded to the nearest.
        return value < whole ? whole - value < lost : value - whole <= lost / 2
    }
}

extension AccountID: CodedByProxy {
    package var proxy: String { text }
    package init?(proxy: String) { self.init(proxy) }
}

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

/// SHA-256 of a secret, 32 bytes. The cluster never keeps the secret itself.
package struct SecretHash: Hashable, Sendable {
    /// The digest, 32 bytes.
    package let bytes: [UInt8]

    /// `nil` when it is not 32 bytes.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count == 32 else { return nil }
        self.bytes = bytes
    }

    /// Compares in constant time, so that an answer's delay tells nothing about the stored digest.
    package func matches(_ other: SecretHash) -> Bool {
        var difference: UInt8 = 0
        for (left, right) in zip(bytes, other.bytes) { difference |= left ^ right }
        return difference == 0
    }
}

extension SecretHash: Coded {
    package func write(to writer: inout ByteWriter) { writer.raw(bytes) }

    package init(from reader: inout ByteReader) throws(CodingError) {
        self = try Self(Array(reader.raw(32))).orMalformed()
    }
}

/// A moment, in milliseconds since 1970-01-01 UTC, as a proposer stamped it.
package struct Timestamp: Hashable, Comparable, Sendable {
    /// Milliseconds since 1970-01-01 UTC.
    package let milliseconds: Int64

    /// The time `milliseconds` after 1970-01-01 UTC.
    package init(milliseconds: Int64) { self.milliseconds = milliseconds }

    /// This moment moved by whole seconds.
    package func adding(seconds: Int) -> Timestamp { Timestamp(milliseconds: milliseconds + Int64(seconds) * 1000) }

    /// The earlier time comes first.
    package static func < (lhs: Timestamp, rhs: Timestamp) -> Bool { lhs.milliseconds < rhs.milliseconds }
}

extension Timestamp: CodedByProxy {
    package var proxy: Int64 { milliseconds }
    package init?(proxy: Int64) { self.init(milliseconds: proxy) }
}

/// 128 random bits that the proposer adds to a command. Apply derives all its random choices from them.
package struct RandomSeed: Hashable, Sendable {
    package let rawValue: UInt128

    package init(rawValue: UInt128) { self.rawValue = rawValue }
}

extension ShardID: CodedByProxy {}
