/// The characters that the formats give a meaning.
extension UInt8 {
    static let tab: UInt8 = 0x09
    static let lineFeed: UInt8 = 0x0A
    static let carriageReturn: UInt8 = 0x0D
    static let space: UInt8 = 0x20
    static let quote: UInt8 = 0x22
    static let apostrophe: UInt8 = 0x27
    static let comma: UInt8 = 0x2C
    static let openBracket: UInt8 = 0x5B
    static let backslash: UInt8 = 0x5C
    static let closeBracket: UInt8 = 0x5D
    static let openBrace: UInt8 = 0x7B
    static let closeBrace: UInt8 = 0x7D

    var isDigit: Bool { self &- 0x30 < 10 }
    var isUppercase: Bool { self &- 0x41 < 26 }
    var isLowercase: Bool { self &- 0x61 < 26 }
    var isLetter: Bool { (self | 0x20).isLowercase }
}

extension String {
    /// Whether one letter has thousands of accents. Comparing such a text takes quadratic time.
    var hasEndlessMarks: Bool {
        let most: Int = 2000
        guard utf8.count > 2 * most else { return false }
        var marks: Int = 0
        return unicodeScalars.contains { scalar in
            marks = scalar.isASCII || !scalar.properties.isGraphemeExtend ? 0 : marks + 1
            return marks > most
        }
    }

    var isDigits: Bool { !isEmpty && utf8.allSatisfy(\.isDigit) }

    /// Whether the text is a decimal number, such as `-5`, `+0.25` or `1e-3`.
    var isPlainNumber: Bool {
        utf8.allSatisfy { $0.isDigit || "+-.eE".utf8.contains($0) } && Double(self) != nil
    }
}

/// A spreadsheet runs a cell of CSV that looks like a formula. A leading `'` keeps it text.
///
/// A spreadsheet that splits on another separator than the file's does not see the quotation marks around a cell. For it, a cell
/// also begins after each `;`, tab, comma and line end inside the text, so those places get the mark too. A comma in a file that
/// has commas between its cells needs none.
enum FormulaGuard {
    /// Whether a text gets the leading mark. So does one that looks marked already, since reading takes one mark off.
    static func isNeeded(for text: String) -> Bool {
        guard let first = text.utf8.first(where: { $0 != .apostrophe }) else { return false }
        var rest: String { String(text.unicodeScalars.drop { $0 == "'" }) }
        switch first {
        case UInt8(ascii: "="), .tab, .carriageReturn: return true
        case UInt8(ascii: "+"), UInt8(ascii: "-"): return !rest.isPlainNumber
        case UInt8(ascii: "@"): return !AccountCell.isName(String(rest.unicodeScalars.dropFirst()))
        default: return false
        }
    }

    static func added(to text: String, between separator: UInt8) -> String {
        let hasBreak: Bool = text.utf8.contains { isBreak($0, between: separator) }
        let inner: String = hasBreak ? changingInnerMarks(of: text, between: separator, adds: true) : text
        return isNeeded(for: text) ? "'" + inner : inner
    }

    static func removed(from text: String, between separator: UInt8) -> String {
        guard text.utf8.contains(.apostrophe) else { return text }
        let inner: String = changingInnerMarks(of: text, between: separator, adds: false)
        return inner.utf8.first == .apostrophe && isNeeded(for: inner)
            ? String(inner.unicodeScalars.dropFirst()) : inner
    }

    private static func isBreak(_ byte: UInt8, between separator: UInt8) -> Bool {
        byte == UInt8(ascii: ";") || byte == .tab || byte == .lineFeed || byte == .carriageReturn
            || byte == .comma && separator != .comma
    }

    private static func changingInnerMarks(of text: String, between separator: UInt8, adds: Bool) -> String {
        var rest: ArraySlice<UInt8> = Array(text.utf8)[...]
        var bytes: [UInt8] = []
        while let byte = rest.popFirst() {
            bytes.append(byte)
            guard isBreak(byte, between: separator),
                let next = rest.first(where: { $0 != .apostrophe && $0 != .quote }),
                "=+-@".utf8.contains(next)
            else { continue }
            if adds { bytes.append(.apostrophe) } else if rest.first == .apostrophe { rest.removeFirst() }
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
