import Values

/// A member of a JSON object, or an element of an array.
struct JSONItem {
    /// Empty for an element.
    let key: String
    let value: ParsedJSON

    var isNested: Bool { value.kind == .object || value.kind == .array }

    /// What is nested in the value is kept as text.
    var cell: Cell {
        func text(_ bytes: some Collection<UInt8>) -> String { String(decoding: bytes, as: UTF8.self) }
        switch value.kind {
        case .string: return Cell(value.string ?? "")
        case .number: return Cell(text(value.written), kind: .number)
        case .true, .false: return Cell(text(value.written), kind: .flag)
        // An infinity stays a word. `NaN` is how Python writes an empty cell.
        case .null: return value.written.last == UInt8(ascii: "y") ? Cell(text(value.written)) : Cell("", kind: .json)
        case .array, .object:
            var json = JSONWriter()
            value.write(to: &json)
            return Cell(text(json.bytes), kind: .json)
        }
    }
}

extension ParsedJSON {
    /// A value in a user's file; `nil` if the bytes are not exactly one.
    static func inFile(_ bytes: some Sequence<UInt8>) -> ParsedJSON? {
        try? JSONDocument(parsing: Array(bytes), isLenient: true).root
    }

    /// Empty unless it is an object or an array.
    var items: [JSONItem] {
        kind == .object
            ? members.map { JSONItem(key: $0.key.text, value: $0.value) }
            : elements.map { JSONItem(key: "", value: $0) }
    }
}
