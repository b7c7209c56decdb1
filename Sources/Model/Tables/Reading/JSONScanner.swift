/// Reads one JSON value as cells. What is nested in it is checked, and kept as text.
///
/// Unlike the parser for requests, it takes what programs write into files: `NaN`, half of a surrogate pair, and a
/// comma before a closing bracket.
struct JSONScanner {
    /// A member of an object or an element of an array.
    struct Item {
        /// Empty for an element.
        var key: String
        /// The position of the value in the scanned bytes.
        var range: Range<Int>
    }

    private let bytes: UnsafeBufferPointer<UInt8>
    private var position: Int

    /// Bounds the stack.
    private static let depth: Int = 64

    /// The members or elements of the object or array in `range`; `nil` if it is not valid JSON.
    static func items(of bytes: UnsafeBufferPointer<UInt8>, in range: Range<Int>) -> [Item]? {
        var scanner = JSONScanner(
            bytes: UnsafeBufferPointer(rebasing: bytes[..<range.upperBound]), position: range.lowerBound)
        var items: [Item] = []
        let isValid = scanner.container(depth: 0) { key, range in
            items.append(Item(key: key.map { text(of: bytes, in: $0) } ?? "", range: range))
        }
        return isValid && scanner.position == range.upperBound ? items : nil
    }

    /// Whether `range` is exactly one value.
    static func isValue(_ bytes: UnsafeBufferPointer<UInt8>, in range: Range<Int>) -> Bool {
        var scanner = JSONScanner(
            bytes: UnsafeBufferPointer(rebasing: bytes[..<range.upperBound]), position: range.lowerBound)
        return scanner.value(depth: 0) && scanner.position == range.upperBound
    }

    /// The cell for a value that is known to be valid.
    static func cell(of bytes: UnsafeBufferPointer<UInt8>, in range: Range<Int>) -> Cell {
        let written = UnsafeBufferPointer(rebasing: bytes[range])
        switch written[0] {
        case .quote: return Cell(text(of: bytes, in: range))
        case .openBrace, .openBracket: return Cell(compact(written), kind: .json)
        case UInt8(ascii: "t"), UInt8(ascii: "f"): return Cell(String(decoding: written, as: UTF8.self), kind: .flag)
        case UInt8(ascii: "n"), UInt8(ascii: "N"): return Cell("", kind: .json)
        default:
            return Cell(String(decoding: written, as: UTF8.self), kind: written.last?.isDigit == true ? .number : .text)
        }
    }

    // MARK: Syntax

    private var next: UInt8 { position < bytes.count ? bytes[position] : 0 }

    private mutating func skipBlanks() { while position < bytes.count, bytes[position] <= .space { position += 1 } }

    private mutating func skip(_ byte: UInt8) -> Bool {
        guard next == byte else { return false }
        position += 1
        return true
    }

    private mutating func value(depth: Int) -> Bool {
        switch next {
        case .quote: return string()
        case .openBrace, .openBracket: return depth < Self.depth && container(depth: depth + 1) { _, _ in }
        default:
            if next.isDigit || next == UInt8(ascii: "-"), number() { return true }
            guard let word = Self.words.first(where: { bytes[position...].starts(with: $0) }) else { return false }
            position += word.count
            return true
        }
    }

    private static let words: [[UInt8]] = ["null", "true", "false", "NaN", "Infinity", "-Infinity"].map {
        Array($0.utf8)
    }

    private mutating func container(depth: Int, each: (_ key: Range<Int>?, _ value: Range<Int>) -> Void) -> Bool {
        let isObject = next == .openBrace
        guard skip(.openBrace) || skip(.openBracket) else { return false }
        let closing: UInt8 = isObject ? .closeBrace : .closeBracket
        while true {
            skipBlanks()
            if skip(closing) { return true }
            var key: Range<Int>?
            if isObject {
                let start = position
                guard string() else { return false }
                key = start..<position
                skipBlanks()
                guard skip(UInt8(ascii: ":")) else { return false }
                skipBlanks()
            }
            let start = position
            guard value(depth: depth) else { return false }
            each(key, start..<position)
            skipBlanks()
            guard skip(.comma) else { return skip(closing) }
        }
    }

    private mutating func string() -> Bool {
        guard skip(.quote) else { return false }
        while position < bytes.count {
            let byte = bytes[position]
            position += 1
            if byte == .quote { return true }
            guard byte == .backslash else { continue }
            if skip(UInt8(ascii: "u")) {
                guard Self.unit(in: bytes, at: position) != nil else { return false }
            } else {
                guard Self.escapes[next] != nil else { return false }
                position += 1
            }
        }
        return false
    }

    private mutating func number() -> Bool {
        let start = position
        _ = skip(UInt8(ascii: "-"))
        var isValid = skip(UInt8(ascii: "0")) || digits()
        if isValid, skip(UInt8(ascii: ".")) { isValid = digits() }
        if isValid, skip(UInt8(ascii: "e")) || skip(UInt8(ascii: "E")) {
            _ = skip(UInt8(ascii: "+")) || skip(UInt8(ascii: "-"))
            isValid = digits()
        }
        if !isValid { position = start }
        return isValid
    }

    private mutating func digits() -> Bool {
        let start = position
        while next.isDigit { position += 1 }
        return position > start
    }

    // MARK: Texts

    private static let escapes: [UInt8: UInt8] = Dictionary(
        uniqueKeysWithValues: zip("\"\\/bfnrt".utf8, "\"\\/\u{8}\u{C}\n\r\t".utf8))

    /// The four hexadecimal digits at a position.
    private static func unit(in bytes: UnsafeBufferPointer<UInt8>, at position: Int) -> UInt16? {
        guard position + 4 <= bytes.count, bytes[position].isDigit || bytes[position].isLetter else { return nil }
        return UInt16(
            String(decoding: UnsafeBufferPointer(rebasing: bytes[position..<position + 4]), as: UTF8.self), radix: 16)
    }

    /// The value of a valid string, whose range includes its quotation marks.
    private static func text(of bytes: UnsafeBufferPointer<UInt8>, in range: Range<Int>) -> String {
        let written = UnsafeBufferPointer(rebasing: bytes[(range.lowerBound + 1)..<(range.upperBound - 1)])
        guard written.contains(.backslash) else { return String(decoding: written, as: UTF8.self) }
        var plain: [UInt8] = []
        var index = 0
        while index < written.count {
            var units: [UInt16] = []
            while index + 1 < written.count, written[index] == .backslash, written[index + 1] == UInt8(ascii: "u") {
                units.append(unit(in: written, at: index + 2) ?? 0)
                index += 6
            }
            if !units.isEmpty {
                plain += String(decoding: units, as: UTF16.self).utf8
            } else if written[index] == .backslash {
                plain.append(escapes[written[index + 1]] ?? .space)
                index += 2
            } else {
                plain.append(written[index])
                index += 1
            }
        }
        return String(decoding: plain, as: UTF8.self)
    }

    /// A valid array or object as strict JSON on one line.
    private static func compact(_ written: UnsafeBufferPointer<UInt8>) -> String {
        var text: [UInt8] = []
        var scanner = JSONScanner(bytes: written, position: 0)
        while scanner.position < written.count {
            let (start, first) = (scanner.position, scanner.next)
            if first <= .space || "{}[]:,".utf8.contains(first) {
                if first == .closeBrace || first == .closeBracket, text.last == .comma { text.removeLast() }
                if first > .space { text.append(first) }
                scanner.position += 1
                continue
            }
            guard scanner.value(depth: 0) else { break }
            let token = written[start..<scanner.position]
            if first == .quote, token.contains(where: { $0 < .space }) {
                text.append(json: Self.text(of: written, in: start..<scanner.position))
            } else if first == UInt8(ascii: "N") || token.last == UInt8(ascii: "y") {
                text += "null".utf8
            } else {
                text += token
            }
        }
        return String(decoding: text, as: UTF8.self)
    }
}
