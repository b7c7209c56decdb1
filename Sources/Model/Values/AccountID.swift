import Coding

/// The lasting id of an account, in the form of its platform.
///
/// Digits are kept as text, too, because 64-bit ids do not survive JavaScript.
package struct AccountID: Hashable, Sendable, CustomStringConvertible {
    /// The id as it was given. A DID is case-sensitive.
    package let ascii: ShortText
    package var text: String { ascii.string }

    /// `nil` when `text` is an id of no platform.
    package init?(_ text: ShortText) {
        guard Platform(ofID: text).definition.isID(text) else { return nil }
        ascii = text
    }

    package init?(_ text: String) { self.init(ShortText(text)) }

    /// `nil` for a negative number.
    package init?(number: Int64) {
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

    package var platform: Platform { Platform(ofID: ascii) }

    /// The id.
    package var description: String { text }

    /// Whether it is long, and ends in a zero that rounding may have left.
    package var mayBeRounded: Bool {
        platform.definition.idsAreNumbers && ascii.count > 15 && text.hasSuffix("0")
    }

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
