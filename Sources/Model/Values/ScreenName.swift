import Coding
import Invariants

/// The key of a user: its name on a platform, folded to lower case. The form of the name tells the platform.
///
/// An account without a name of its own has the key `id:ID`. A value that exists is valid.
@usableFromInline
package struct ScreenName: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The folded name.
    @usableFromInline package let ascii: ShortText
    package var folded: String { ascii.string }

    /// The longest name of any platform, in bytes.
    package static let maximumLength: Int = Platform.allCases.map { $0.definition.longestName }.max() ?? 0

    package var platform: Platform { id?.platform ?? Platform(ofName: ascii) }

    /// Folds and checks `text`; `nil` when it is a name on no platform. O(length).
    @inlinable @inline(__always)
    package init?(_ text: ShortText) {
        // This runs for every row of every report. A short word is a folded name of the first platform.
        guard let name = text.isShortWord ? text : Self.folded(text) else { return nil }
        ascii = name
    }

    @usableFromInline
    static func folded(_ text: ShortText) -> ShortText? {
        guard hasIDPrefix(text) else { return Platform(ofName: text).definition.folded(text) }
        return id(in: text) == nil ? nil : text
    }

    package init?(_ text: String) { self.init(ShortText(text)) }
    package init?(_ text: Substring) { self.init(String(text)) }

    /// Whether `text` has the characters and the length of the beginning of a name.
    package static func isPrefix(_ text: String) -> Bool {
        (1...maximumLength).contains(text.utf8.count)
            && text.utf8.allSatisfy { $0.foldedAlphanumeric != nil || Platform.nameSigns.utf8.contains($0) }
    }

    /// Takes a name that was folded and checked before it was stored.
    @inlinable @inline(__always)
    package init(stored: ShortText) {
        Invariant.check(ScreenName(stored)?.ascii == stored, "a stored screen name is valid and folded")
        ascii = stored
    }

    /// Unlike the derived comparison, this one is inlined into the loops over rows.
    @inlinable @inline(__always)
    package static func == (lhs: ScreenName, rhs: ScreenName) -> Bool { lhs.ascii == rhs.ascii }
    /// By folded name.
    @usableFromInline
    package static func < (lhs: ScreenName, rhs: ScreenName) -> Bool { lhs.ascii < rhs.ascii }
    /// The name in lower case.
    @usableFromInline package var description: String { folded }
}

/// Keys of the form `id:ID`.
///
/// A user stays in its shard when it gives up its name. It then takes a variant, `id:ID~N`, that belongs to that shard.
extension ScreenName {
    package static let idPrefix: String = "id:"
    private static let longestVariant: Int = 7
    package static let idFormat: TextFormat = TextFormat(
        meaning: "id:ID for an account without a name", pattern: "id:[A-Za-z0-9._:%~-]+")

    package init(id: AccountID, variant: Int = 0) {
        let rest = variant == 0 ? id.ascii : ShortText("\(id.text)~\(variant)")
        ascii = Self.idPrefix.withBytes { prefix in rest.withBytes { ShortText(prefix, $0) } }
    }

    @inlinable @inline(__always)
    package var isID: Bool { Self.hasIDPrefix(ascii) }
    /// The id in the key; `nil` for a name.
    package var id: AccountID? { isID ? Self.id(in: ascii) : nil }
    /// The key as it is shown.
    package var withoutVariant: ScreenName { id.map { ScreenName(id: $0) } ?? self }

    @inlinable @inline(__always)
    static func hasIDPrefix(_ text: ShortText) -> Bool { text.withBytes { $0.count > 3 && $0[2] == UInt8(ascii: ":") } }

    private static func id(in text: ShortText) -> AccountID? {
        text.withBytes { bytes in
            guard bytes.starts(with: idPrefix.utf8) else { return nil }
            let id: Slice<UnsafeRawBufferPointer> = bytes.dropFirst(3).prefix { $0 != UInt8(ascii: "~") }
            let variant: Slice<UnsafeRawBufferPointer> = bytes[id.endIndex...].dropFirst()
            let isNumber: Bool = variant.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            guard id.endIndex == bytes.count || isNumber && (1...longestVariant).contains(variant.count) else {
                return nil
            }
            return AccountID(ShortText(UnsafeRawBufferPointer(rebasing: id)))
        }
    }
}

extension ScreenName: CodedByProxy {
    @usableFromInline package var proxy: String { folded }
    @usableFromInline
    package init?(proxy: String) { self.init(proxy) }
}

extension UInt8 {
    /// A letter in lower case, or a digit; `nil` for any other byte.
    var foldedAlphanumeric: UInt8? {
        switch self {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"): self
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): self | 0x20
        default: nil
        }
    }
}
