import Coding

/// A parsed JSON text (RFC 8259): its bytes and a flat list of its values in document order.
///
/// Foundation's decoder accepts duplicate keys, and takes 15 times as long. Here a value is a 16-byte node that points
/// into the text. Parsing allocates one array, and strings are built on demand.
@usableFromInline
package final class JSONDocument: Sendable {
    @usableFromInline let bytes: [UInt8]
    @usableFromInline let nodes: [JSONNode]

    /// Parses a whole text in linear time.
    ///
    /// - Parameter isLenient: accepts what programs and people write into files: `NaN` and `Infinity`, which count as
    ///   `null`, a comma before a closing bracket, a duplicate key, any bytes in a string, half of a surrogate pair,
    ///   control characters as white space, and deeper nesting.
    /// - Throws: ``JSONSyntaxError`` for the first error: bad syntax, a duplicate key, invalid UTF-8, an unpaired
    ///   surrogate, nesting beyond ``JSONLimits/depth``, or trailing bytes.
    package init(parsing bytes: [UInt8], isLenient: Bool = false) throws(JSONSyntaxError) {
        self.nodes = try JSONParser.parse(bytes, isLenient: isLenient)
        self.bytes = bytes
    }

    /// The outermost value.
    package var root: ParsedJSON { ParsedJSON(document: self, index: 0) }
}

/// One value, or the key of a member, which is a string node directly before its value.
@usableFromInline
struct JSONNode: Sendable {
    @usableFromInline var kind: JSONKind
    /// Whether a string contains an escape, so that its text is not its value.
    @usableFromInline var isEscaped: Bool
    /// Offset of the text: after the opening quote for a string.
    @usableFromInline var start: UInt32
    /// The byte length without quotes. For an array or object, the number of elements or members.
    @usableFromInline var length: UInt32
    /// Index of the first node after this value and everything in it.
    @usableFromInline var end: UInt32
}

/// The type of a JSON value.
@usableFromInline
package enum JSONKind: UInt8, Sendable {
    case null, `false`, `true`, number, string, array, object

    /// The name of the type as a client would write it.
    package var name: String {
        switch self {
        case .null: "null"
        case .false, .true: "boolean"
        case .number: "number"
        case .string: "string"
        case .array: "array"
        case .object: "object"
        }
    }
}

/// Limits of the parser.
package enum JSONLimits {
    /// Maximum nesting depth, as documented in the API.
    package static let depth = 32
    static let lenientDepth: Int = 65
    /// Offsets are 32 bits wide; bodies are limited far below that.
    static let bytes = Int(UInt32.max)
    /// Members of an object up to which keys are compared pairwise rather than through a set.
    static let pairwiseKeys = 16
}

/// A value in a ``JSONDocument``; as cheap to pass around as two words.
@usableFromInline
package struct ParsedJSON: Sendable {
    @usableFromInline let document: JSONDocument
    @usableFromInline let index: Int

    @inlinable
    init(document: JSONDocument, index: Int) { (self.document, self.index) = (document, index) }

    @inlinable
    var node: JSONNode { document.nodes[index] }

    @inlinable
    package var kind: JSONKind { node.kind }

    /// The text of a string, escapes resolved; `nil` for anything else. Up to 15 bytes need no allocation.
    package var string: String? {
        guard node.kind == .string else { return nil }
        return document.bytes.withUnsafeBufferPointer { JSONText.decoded(node, in: $0) }
    }

    /// The text of a string, for a name, an id or a word; `nil` for anything else.
    @inlinable @inline(__always)
    package var shortText: ShortText? {
        let node = node
        guard node.kind == .string else { return nil }
        guard !node.isEscaped else { return escapedText }
        return document.withText(of: node) { ShortText($0) }
    }

    @usableFromInline var escapedText: ShortText? { string.map { ShortText($0) } }

    package var boolean: Bool? {
        switch node.kind {
        case .true: true
        case .false: false
        case .null, .number, .string, .array, .object: nil
        }
    }

    package var number: JSONNumber? {
        guard node.kind == .number else { return nil }
        return document.bytes.withUnsafeBufferPointer {
            JSONNumber(text: JSONText.decoded(node, in: $0))
        }
    }

    /// Elements of an array or members of an object.
    package var count: Int {
        switch node.kind {
        case .array, .object: Int(node.length)
        case .null, .false, .true, .number, .string: 0
        }
    }

    /// The elements of an array in order; empty for anything else.
    package var elements: JSONElements {
        let holds = node.kind == .array ? Int(node.length) : 0
        return JSONElements(document: document, position: index + 1, remaining: holds)
    }

    /// The members of an object in document order; empty for other types.
    @inlinable
    package var members: JSONMembers {
        let holds = node.kind == .object ? Int(node.length) : 0
        return JSONMembers(document: document, position: index + 1, remaining: holds)
    }

    /// The member with a key that is known only at run time.
    package func member(_ name: String) -> ParsedJSON? { members.first { $0.key.equals(name) }?.value }

    /// The member with that key, in time linear in the number of members.
    package subscript(key: StaticString) -> ParsedJSON? {
        guard node.kind == .object else { return nil }
        var next = index + 1
        for _ in 0..<Int(node.length) {
            if document.key(at: next, equals: key) { return ParsedJSON(document: document, index: next + 1) }
            next = Int(document.nodes[next + 1].end)
        }
        return nil
    }
}

extension JSONDocument {
    /// Passes the bytes of a string or a number as they were written.
    @inlinable @inline(__always)
    func withText<Result>(of node: JSONNode, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        bytes.withUnsafeBytes { body(.init(rebasing: $0[Int(node.start)..<Int(node.start) + Int(node.length)])) }
    }

    @inlinable @inline(__always)
    func key(at index: Int, equals key: StaticString) -> Bool {
        self.key(at: index, equals: UnsafeRawBufferPointer(start: key.utf8Start, count: key.utf8CodeUnitCount))
    }

    @inlinable @inline(__always)
    func key(at index: Int, equals key: UnsafeRawBufferPointer) -> Bool {
        let node = nodes[index]
        guard !node.isEscaped else { return escapedKey(node, equals: key) }
        return Int(node.length) == key.count && withText(of: node) { $0.elementsEqual(key) }
    }

    /// An escape takes at most six bytes (`\u0041`). A longer key cannot match, so it is not decoded.
    @usableFromInline
    func escapedKey(_ node: JSONNode, equals key: UnsafeRawBufferPointer) -> Bool {
        Int(node.length) <= 6 * key.count
            && bytes.withUnsafeBufferPointer { JSONText.decoded(node, in: $0) }.utf8.elementsEqual(key)
    }
}

@usableFromInline
package struct JSONElements: Sequence, IteratorProtocol, Sendable {
    @usableFromInline let document: JSONDocument
    @usableFromInline var position: Int
    @usableFromInline var remaining: Int

    @usableFromInline package var underestimatedCount: Int { remaining }

    @inlinable
    package mutating func next() -> ParsedJSON? {
        guard remaining > 0 else { return nil }
        remaining -= 1
        defer { position = Int(document.nodes[position].end) }
        return ParsedJSON(document: document, index: position)
    }
}

@usableFromInline
package struct JSONMembers: Sequence, IteratorProtocol, Sendable {
    @usableFromInline let document: JSONDocument
    @usableFromInline var position: Int
    @usableFromInline var remaining: Int

    @inlinable
    init(document: JSONDocument, position: Int, remaining: Int) {
        (self.document, self.position, self.remaining) = (document, position, remaining)
    }

    @inlinable
    package mutating func next() -> (key: JSONKey, value: ParsedJSON)? {
        guard remaining > 0 else { return nil }
        remaining -= 1
        defer { position = Int(document.nodes[position + 1].end) }
        return (JSONKey(document: document, index: position), ParsedJSON(document: document, index: position + 1))
    }
}

/// The key of a member; compared in place.
@usableFromInline
package struct JSONKey: Sendable {
    @usableFromInline let document: JSONDocument
    @usableFromInline let index: Int

    @inlinable
    init(document: JSONDocument, index: Int) { (self.document, self.index) = (document, index) }

    package var text: String { ParsedJSON(document: document, index: index).string ?? "" }

    package func equals(_ name: String) -> Bool { name.withBytes { document.key(at: index, equals: $0) } }

    @inlinable @inline(__always)
    package static func == (key: JSONKey, text: StaticString) -> Bool {
        key.document.key(at: key.index, equals: text)
    }
}

/// A number as it was written. An integer is read from its digits, so that 64 bits survive.
package struct JSONNumber: Equatable, Sendable {
    package let text: String

    package init(text: String) { self.text = text }

    /// The value as an integer: `nil` when it has a fraction or does not fit. `3.0` and `3e0` are 3.
    package var integer: Int? {
        if let plain = Int(text) { return plain }
        let normal = normalized
        guard normal.exponent >= 0, normal.exponent < 20 else { return nil }
        return Int(normal.sign + normal.digits + String(repeating: "0", count: normal.exponent))
    }

    package var double: Double? { Double(text).flatMap { $0.isFinite ? $0 : nil } }

    /// One spelling for each value: `1`, `1.0`, `10e-1` are the same number in a parsed body.
    package var canonicalText: String {
        let normal = normalized
        return normal.digits == "0" ? "0" : normal.sign + normal.digits + "e" + String(normal.exponent)
    }

    /// The exact value as a sign, digits without leading or trailing zeros, and a power of ten. It must take linear
    /// time, because the input is untrusted.
    private var normalized: (sign: String, digits: String, exponent: Int) {
        let bytes = Array(text.utf8)
        let mantissa = bytes.prefix { $0 | 0x20 != UInt8(ascii: "e") }
        let fraction = mantissa.firstIndex(of: UInt8(ascii: ".")).map { mantissa.endIndex - $0 - 1 } ?? 0
        let digits = mantissa.filter { $0 &- UInt8(ascii: "0") < 10 }
        let isZero = { (digit: UInt8) in digit == UInt8(ascii: "0") }
        let significant = digits.drop(while: isZero)
        guard !significant.isEmpty else { return ("", "0", 0) }
        let zeros = significant.reversed().prefix(while: isZero).count
        return (
            bytes.first == UInt8(ascii: "-") ? "-" : "",
            String(decoding: significant.dropLast(zeros), as: UTF8.self),
            Self.exponent(bytes[mantissa.endIndex...].dropFirst()) - fraction + zeros
        )
    }

    /// Parses an exponent and clamps it to avoid overflow.
    private static func exponent(_ written: ArraySlice<UInt8>) -> Int {
        let limit = 1 << 40
        guard !written.isEmpty else { return 0 }
        let value = Int(String(decoding: written, as: UTF8.self))
        return min(max(value ?? (written.first == UInt8(ascii: "-") ? -limit : limit), -limit), limit)
    }
}

extension ParsedJSON {
    /// The source text of the value. Objects and arrays are cut off after `limit` bytes.
    package func text(upTo limit: Int) -> ArraySlice<UInt8> {
        let start = Int(node.start)
        switch node.kind {
        case .array, .object: return bracketed(document.bytes[start...].prefix(limit))
        case .null, .false, .true, .number, .string: return document.bytes[start..<start + Int(node.length)]
        }
    }

    /// The source text, with the quotation marks of a string. Its indices are those of the parsed bytes.
    package var written: ArraySlice<UInt8> {
        let text: ArraySlice<UInt8> = text(upTo: .max)
        return node.kind == .string ? document.bytes[(text.startIndex - 1)...text.endIndex] : text
    }

    /// Writes the value as strict JSON on one line. Strings and numbers keep their spelling where that is valid.
    package func write(to json: inout JSONWriter) {
        switch node.kind {
        case .null: json.null()
        case .string where written.contains(where: { $0 < 0x20 }): json.value(string ?? "")
        case .string, .number, .false, .true: json.raw(written)
        case .array: json.array { for element in elements { element.write(to: &$0) } }
        case .object:
            json.object { json in
                for (key, value) in members {
                    ParsedJSON(document: document, index: key.index).write(to: &json)
                    json.endKey()
                    value.write(to: &json)
                }
            }
        }
    }

    /// The bytes up to the matching closing bracket, or all bytes if it is not among them.
    private func bracketed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var depth = 0
        var isText = false
        var isEscaped = false
        for (index, byte) in zip(bytes.indices, bytes) {
            switch byte {
            case _ where isEscaped: isEscaped = false
            case UInt8(ascii: "\\"): isEscaped = isText
            case UInt8(ascii: "\""): isText.toggle()
            case _ where isText: continue
            case UInt8(ascii: "["), UInt8(ascii: "{"): depth += 1
            case UInt8(ascii: "]"), UInt8(ascii: "}"):
                depth -= 1
                if depth == 0 { return bytes[...index] }
            default: break
            }
        }
        return bytes
    }
}
