import Coding

/// The social network that an account belongs to. The form of a name or of an account id tells which one it is.
package enum Platform: String, Hashable, Sendable, CaseIterable { case x, bluesky }

extension Platform: CodedByProxy {
    /// Empty for X, so that a service of X has the same bytes in every state version.
    package var proxy: String { self == .x ? "" : rawValue }
    package init?(proxy: String) { self.init(rawValue: proxy.isEmpty ? Platform.x.rawValue : proxy) }
}

/// The key of a user, folded to lower case: an X screen name (1 to 15 of `a-z 0-9 _`) or a Bluesky handle (a domain name).
///
/// A value that exists is valid.
package struct ScreenName: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The folded name.
    package let ascii: ShortText
    package var folded: String { ascii.string }

    /// The longest X screen name, in bytes.
    package static let maximumLength = 15
    /// The longest Bluesky handle, in bytes.
    package static let maximumHandleLength = 253
    /// The longest label of a domain name (RFC 1035, section 2.3.4).
    private static let maximumLabelLength = 63
    /// Bluesky shows this for every account whose handle is broken, so it identifies nobody.
    private static let brokenHandle = "handle.invalid"

    /// Only a handle has a dot.
    package var platform: Platform { ascii.count(from: ".", through: ".") > 0 ? .bluesky : .x }

    /// Folds and checks `text`; `nil` when it is neither a screen name nor a handle. O(length).
    package init?(_ text: ShortText) {
        // This runs for every row of every report, and those names are folded already.
        let valid =
            text.count(from: "a", through: "z") + text.count(from: "0", through: "9")
            + text.count(from: "_", through: "_")
        if valid == text.count, (1...Self.maximumLength).contains(valid) {
            ascii = text
        } else if let name = text.withBytes({ Self.foldedScreenName($0) ?? Self.foldedHandle($0) }) {
            ascii = name.withUnsafeBytes(ShortText.init)
        } else {
            return nil
        }
    }

    package init?(_ text: String) { self.init(ShortText(text)) }
    package init?(_ text: Substring) { self.init(String(text)) }

    private static func foldedScreenName(_ text: UnsafeRawBufferPointer) -> [UInt8]? {
        guard (1...maximumLength).contains(text.count), text.allSatisfy({ fold($0) != nil }) else { return nil }
        return text.map { fold($0) ?? $0 }
    }

    /// Follows the handle syntax of the AT Protocol. The last label starts with a letter, which excludes numbers and addresses.
    private static func foldedHandle(_ text: UnsafeRawBufferPointer) -> [UInt8]? {
        guard text.count <= maximumHandleLength else { return nil }
        let bytes = text.map { fold($0) ?? $0 }
        let labels = bytes.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard labels.count >= 2, labels.allSatisfy(isLabel), let initial = labels.last?.first,
            initial >= UInt8(ascii: "a")
        else { return nil }
        return bytes.elementsEqual(brokenHandle.utf8) ? nil : bytes
    }

    private static func isLabel(_ label: ArraySlice<UInt8>) -> Bool {
        let hyphen = UInt8(ascii: "-")
        guard (1...maximumLabelLength).contains(label.count), label.first != hyphen, label.last != hyphen else {
            return false
        }
        return label.allSatisfy { $0 == hyphen || ($0 != UInt8(ascii: "_") && fold($0) != nil) }
    }

    /// Whether `text` has the characters and the length of the beginning of a name.
    package static func isPrefix(_ text: String) -> Bool {
        (1...maximumHandleLength).contains(text.utf8.count)
            && text.utf8.allSatisfy { fold($0) != nil || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "-") }
    }

    /// Takes a name that was folded and checked before it was stored.
    init(stored: ShortText) {
        assert(ScreenName(stored)?.ascii == stored, "a stored screen name is valid and folded")
        ascii = stored
    }

    /// The folded byte, or `nil` for a byte that no X screen name holds.
    private static func fold(_ byte: UInt8) -> UInt8? {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"): byte
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): byte | 0x20
        default: nil
        }
    }

    /// By folded name.
    package static func < (lhs: ScreenName, rhs: ScreenName) -> Bool { lhs.ascii < rhs.ascii }
    /// The name in lower case.
    package var description: String { folded }
}

extension ScreenName: CodedByProxy {
    package var proxy: String { folded }
    package init?(proxy: String) { self.init(proxy) }
}
