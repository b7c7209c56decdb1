/// A parsed JSON text (RFC 8259): its bytes and a flat list of its values in document order.
///
/// Foundation's decoder is unsuitable for untrusted input. It accepts duplicate keys, may round integers above 2^53,
/// has no configurable depth limit and loses the path of an error. Here a value is a 16-byte node that points into the
/// text. Parsing allocates one array, and strings are built on demand.
package final class JSONDocument: Sendable {
    let bytes: [UInt8]
    let nodes: [JSONNode]

    /// Parses a whole text in linear time.
    ///
    /// - Throws: ``JSONSyntaxError`` for the first error: bad syntax, a duplicate key, invalid UTF-8, an unpaired
    ///   surrogate, nesting beyond ``JSONLimits/depth``, or trailing bytes.
    package init(parsing bytes: [UInt8]) throws(JSONSyntaxError) {
        self.nodes = try JSONParser.parse(bytes)
        self.bytes = bytes
    }

    /// The outermost value.
    package var root: JSONValue { JSONValue(document: self, index: 0) }
}

/// One value, or the key of a member, which is a string node directly before its value.
struct JSONNode {
    var kind: JSONKind
    /// Whether a string contains an escape, so that its text is not its value.
    var isEscaped: Bool
    /// Offset of the text: after the opening quote for a string.
    var start: UInt32
    /// The byte length without quotes. For an array or object, the number of elements or members.
    var length: UInt32
    /// Index of the first node after this value and everything in it.
    var end: UInt32
}

/// The type of a JSON value.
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
    /// Offsets are 32 bits wide; bodies are limited far below by ``HTTPLimits``.
    package static let bytes = Int(UInt32.max)
    /// Members of an object up to which keys are compared pairwise rather than through a set.
    static let pairwiseKeys = 16
}
