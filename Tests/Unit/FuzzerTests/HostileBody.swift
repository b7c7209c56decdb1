import Foundation
import FuzzedDecoders
import HTTPServer
import HashRing
import Routes
import ShardMessages
import Values

/// Bodies that fit a call's schema up to one value, which is as long as the call allows and of a kind that is slow to read.
/// They are made from the schema, so that a new call or field is tested without being named here.
struct HostileBody {
    var name: String
    var text: String

    /// A kind of text of any length.
    struct Text {
        var name: String
        var of: @Sendable (Int) -> String

        init(_ name: String, _ of: @escaping @Sendable (Int) -> String) {
            self.name = name
            self.of = of
        }
    }

    static func repeated(_ piece: String, _ bytes: Int) -> String {
        String(repeating: piece, count: max(0, bytes / piece.utf8.count))
    }

    private static let numbers = [
        Text("zeros at the end") { "1" + repeated("0", $0) },
        Text("zeros after the point") { "0." + repeated("0", $0) + "1" },
        Text("nines") { repeated("9", $0) + ".9" },
        Text("a long exponent") { "1e" + repeated("9", $0) },
    ]
    /// Contents of JSON strings. Combining marks are sorted before strings are compared; flags are counted backwards.
    private static let strings = [
        Text("letters") { repeated("a", $0) },
        Text("combining marks") { repeated("\u{300}\u{316}", $0) },
        Text("escaped combining marks") { repeated("\\u0300\\u0316", $0) },
        Text("flags") { repeated("\u{1F1E6}", $0) },
        Text("fractions of a second") { "2026-01-01T00:00:00." + repeated("0", $0) + "Z" },
    ]
    private static let wholes = [
        Text("brackets") { repeated("[", $0) },
        Text("small arrays") { "[" + repeated("[],", $0) + "[]]" },
        Text("keys") { size in "{" + (0..<size / 12).map { "\"\($0)\":1" }.joined(separator: ",") + "}" },
        Text("a long key") { "{\"" + repeated("\u{300}\u{316}", $0) + "\":1}" },
        Text("an escaped key") { "{\"" + repeated("\\u0300\\u0316", $0) + "\":1}" },
        Text("white space") { repeated(" \n", $0) },
    ]
    /// Texts for any decoder.
    static let texts =
        wholes + strings.map { string in Text("\(string.name) in quotes") { "\"" + string.of($0) + "\"" } } + strings
        + numbers + [
            Text("a join request's address") {
                #"{"node":"","name":"","peer":"","zone":"","weight":1,"hosts":[],"secret":"","publicKey":"","http":""#
                    + repeated("\u{1F1E6}", $0) + ":1\"}"
            },
            Text("rows with quotes that stay open") { "screenName\n\"" + repeated("\n", $0) },
            Text("rows with commas") { "screenName\n" + repeated(",", $0) },
        ]

    /// The maximum size of a call's body in bytes; `nil` for a call without one.
    static func limit(of position: Int) -> Int? {
        switch FuzzedDecoder.routes.routes[position].body {
        case .none, .file: nil
        case .json(_, let limit, _), .jsonOrRows(_, let limit): limit
        }
    }

    /// The path of a call, with valid parameters.
    static func path(of route: Route) -> String {
        var path = route.path.text
        let lease = ShardID(rawValue: 1).map { LeaseID(shard: $0, secret: 1).description } ?? ""
        for (parameter, value) in [("{lease}", lease), ("{id}", "7"), ("{name}", "abc"), ("{screenName}", "abc")] {
            path = path.replacingOccurrences(of: parameter, with: value)
        }
        return path
    }

    static func all(for route: Route, bytes: Int) -> [HostileBody] {
        // Room for the fields around the value.
        let room = bytes - 512
        let schema: JSONSchema
        switch route.body {
        case .none, .file: return []
        case .json(let expected, _, _), .jsonOrRows(let expected, _): schema = expected
        }
        return wholes.map { HostileBody(name: $0.name, text: $0.of(room)) } + values(of: schema, bytes: room)
    }

    private static func values(of schema: JSONSchema, bytes: Int) -> [HostileBody] {
        switch schema {
        case .boolean: []
        case .integer, .number: numbers.map { HostileBody(name: $0.name, text: $0.of(bytes)) }
        case .string: strings.map { HostileBody(name: $0.name, text: "\"\($0.of(bytes))\"") }
        case .unchecked(let schema): values(of: schema, bytes: bytes)
        case .oneOf(let alternatives): alternatives.flatMap { values(of: $0, bytes: bytes) }
        case .array(let element, _):
            values(of: element, bytes: bytes).map { HostileBody(name: $0.name, text: "[\($0.text)]") }
                + [
                    HostileBody(
                        name: "elements", text: "[\(repeated(sample(of: element) + ",", bytes))\(sample(of: element))]")
                ]
        case .object(let properties):
            properties.flatMap { property in
                // The value comes first, so that it is validated before a field that is missing or wrong.
                let others = properties.filter { $0.isRequired && $0.name != property.name }
                    .map { ",\"\($0.name)\":\(sample(of: $0.schema))" }.joined()
                return values(of: property.schema, bytes: bytes).map {
                    HostileBody(
                        name: "\(property.name): \($0.name)", text: "{\"\(property.name)\":\($0.text)\(others)}")
                }
            }
        }
    }

    /// A value that the schema accepts.
    private static func sample(of schema: JSONSchema) -> String {
        switch schema {
        case .boolean: "true"
        case .integer(let range): "\(range.lowerBound)"
        case .number(let range): "\(range.lowerBound)"
        case .string(let rule):
            "\"\((rule.choices + ["7", "abc", repeated("s", 43)]).first(where: rule.accepts) ?? "")\""
        case .unchecked(let schema): sample(of: schema)
        case .oneOf(let alternatives): alternatives.first.map(sample) ?? "0"
        case .array(let element, let count): count.lowerBound > 0 ? "[\(sample(of: element))]" : "[]"
        case .object(let properties):
            "{"
                + properties.filter(\.isRequired).map { "\"\($0.name)\":\(sample(of: $0.schema))" }
                .joined(separator: ",") + "}"
        }
    }
}
