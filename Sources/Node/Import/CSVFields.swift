/// A lenient parser for the fields of one CSV record.
///
/// A quotation mark is special only at the start of a field (not in `6'2" and growing`). Text between a closing quote
/// and the next separator belongs to the field (`"the "real" one"`).
struct CSVFields: Sequence, IteratorProtocol {
    struct Field {
        var text: ArraySlice<UInt8>
        /// Its quotation mark is not closed.
        var isOpen = false

        var isBlank: Bool { text.allSatisfy { $0 <= UInt8(ascii: " ") } }
    }

    private static let quote = UInt8(ascii: "\"")

    private let bytes: ArraySlice<UInt8>
    private let separator: UInt8
    /// The start of the next field; `nil` after the last one.
    private var position: Int?

    init(_ bytes: ArraySlice<UInt8>, separator: UInt8) {
        self.bytes = bytes
        self.separator = separator
        position = bytes.startIndex
    }

    mutating func next() -> Field? {
        guard let start = position else { return nil }
        let first = bytes[start...].firstIndex { $0 != UInt8(ascii: " ") }
        if let first, bytes[first] == Self.quote { return quoted(from: first + 1) }
        let end = endOfField(from: start)
        return Field(text: bytes[start..<end])
    }

    private mutating func quoted(from start: Int) -> Field {
        guard let close = Self.closingQuote(in: bytes[start...]) else {
            position = nil
            return Field(text: Self.unescaped(bytes[start...]), isOpen: true)
        }
        let end = endOfField(from: close + 1)
        let rest = bytes[(close + 1)..<end]
        let text = Self.unescaped(bytes[start..<close])
        return Field(text: rest.allSatisfy { $0 == UInt8(ascii: " ") } ? text : text + rest)
    }

    private mutating func endOfField(from start: Int) -> Int {
        let end = bytes[start...].firstIndex(of: separator)
        position = end.map { $0 + 1 }
        return end ?? bytes.endIndex
    }

    /// Where a quoted text ends: at the first quotation mark that is not doubled.
    static func closingQuote(in text: ArraySlice<UInt8>) -> Int? {
        var rest = text
        while let quote = rest.firstIndex(of: Self.quote) {
            guard quote + 1 < text.endIndex, text[quote + 1] == Self.quote else { return quote }
            rest = text[(quote + 2)...]
        }
        return nil
    }

    private static func unescaped(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        guard text.contains(quote) else { return text }
        var plain: [UInt8] = []
        plain.reserveCapacity(text.count)
        var isDoubled = false
        for byte in text {
            isDoubled = byte == quote && !isDoubled
            if !isDoubled { plain.append(byte) }
        }
        return plain[...]
    }
}
