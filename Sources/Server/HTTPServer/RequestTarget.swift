import Cryptography
import Values

/// A parsed request target: path segments and query, both percent-decoded.
///
/// Non-ASCII text stays encoded. No valid name contains it, and comparing such strings can take quadratic time. Only
/// the parameters that hold people's own words are decoded in full, with `+` for a space as forms write it.
///
/// Paths are not normalized. Dot segments, empty segments and encoded slashes have no special meaning.
package struct RequestTarget: Equatable, Sendable {
    package var segments: [String]
    package var query: [(name: String, value: String)]

    /// - Throws: `invalid-request` for a bad percent-escape, invalid UTF-8, or duplicate or too many parameters.
    package init(_ target: String) throws(HTTPProblem) {
        (segments, query) = ([], [])
        var text = target
        if let problem = text.withUTF8({ read($0) }) { throw problem }
    }

    private mutating func read(_ target: UnsafeBufferPointer<UInt8>) -> HTTPProblem? {
        let path = target.prefix { $0 != UInt8(ascii: "?") }
        for raw in path.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).dropFirst() {
            guard let segment = Self.decoded(raw) else {
                return .invalidRequest("The path holds a percent-escape that cannot be decoded.")
            }
            segments.append(segment)
        }
        for pair in target.dropFirst(path.count + 1).split(separator: UInt8(ascii: "&")) {
            let sides = pair.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = Self.decoded(sides[0]),
                let value = sides.count > 1 ? Self.decoded(sides[1], isProse: Self.prose.contains(name)) : ""
            else {
                return .invalidRequest("The query holds a percent-escape that cannot be decoded.")
            }
            if let earlier = query.firstIndex(where: { $0.name == name }) {
                guard Self.lists.contains(name) else {
                    return .invalidRequest("A query parameter appears twice.", field: name)
                }
                query[earlier].value += "\n" + value
                continue
            }
            query.append((name, value))
            guard query.count <= Self.parameters else { return .invalidRequest("There are too many query parameters.") }
        }
        return nil
    }

    /// Maximum number of query parameters; more than any route has.
    private static let parameters = 32
    /// These may be repeated. Their values become the lines of one.
    private static let lists: [String] = ["contactedColumn", "refused"]
    private static let prose: [String] = [
        "about", "by", "cells", "column", "columns", "contactedColumn", "group", "idColumn", "q", "refused", "sheet",
        "sort", "source", "sourceTitles", "title", "words",
    ]

    package static func == (left: RequestTarget, right: RequestTarget) -> Bool {
        left.segments == right.segments && left.query.elementsEqual(right.query) { $0 == $1 }
    }

    private static func decoded(_ text: Slice<UnsafeBufferPointer<UInt8>>, isProse: Bool = false) -> String? {
        let written = String(decoding: UnsafeBufferPointer(rebasing: text), as: UTF8.self)
        guard isProse || text.contains(UInt8(ascii: "%")) else { return written }
        var bytes: [UInt8] = []
        var rest = text
        while let byte = rest.popFirst() {
            guard byte == UInt8(ascii: "%") else {
                bytes.append(isProse && byte == UInt8(ascii: "+") ? UInt8(ascii: " ") : byte)
                continue
            }
            guard let high = rest.popFirst().flatMap(JSONText.hexValue),
                let low = rest.popFirst().flatMap(JSONText.hexValue)
            else { return nil }
            bytes.append(high << 4 | low)
        }
        guard let decoded = String(validating: bytes, as: UTF8.self) else { return nil }
        return isProse || bytes.allSatisfy { $0 < 0x80 } ? decoded : written
    }
}

/// A query parameter that a route accepts. Unknown parameters are rejected.
package struct QueryParameter: Sendable {
    package enum Form: Sendable {
        case text(JSONStringRule)
        case integer(ClosedRange<Int>)
        case time
        case flag
    }

    package var name: String
    package var form: Form
    package var note: String

    package init(_ name: String, _ form: Form, _ note: String = "") {
        self.name = name
        self.form = form
        self.note = note
    }

    package static let consistency = QueryParameter(
        "consistency", .text(.oneOf(["linearizable", "stale"])),
        "stale: any replica answers, and X-Dmcheck-Staleness-Seconds says how old the answer may be")
    package static let limit = QueryParameter(
        "limit", .integer(1...CommonLimits.pageItems), "items of a page, \(CommonLimits.usualPageItems) if not given")
    package static let cursor = QueryParameter(
        "cursor",
        .text(
            JSONStringRule("a nextCursor of this listing", pattern: "^[A-Za-z0-9_-]{1,1024}$") {
                Base64URL.decode($0) != nil && $0.utf8.count <= 1024
            }), "nextCursor of the page before")

    func accepts(_ value: String) -> Bool {
        switch form {
        case .text(let rule): rule.accepts(value)
        case .integer(let range): value.utf8.count <= 19 && Int(value).map(range.contains) == true && value.first != "+"
        case .time: Timestamp(value) != nil
        case .flag: value == "true" || value == "false"
        }
    }

    var expectation: String {
        switch form {
        case .text(let rule): rule.meaning
        case .integer(let range): "an integer from \(range.lowerBound) to \(range.upperBound)"
        case .time: "a time as in RFC 3339"
        case .flag: "true or false"
        }
    }
}

/// The query of a call, validated against its route's parameters.
package struct QueryValues: Sendable {
    private let values: [(name: String, value: String)]

    /// - Throws: `invalid-request` with the parameter as `field`.
    package init(_ given: [(name: String, value: String)], for known: [QueryParameter]) throws(HTTPProblem) {
        for (name, value) in given {
            guard let parameter = known.first(where: { $0.name == name }) else {
                throw .invalidRequest("This call has no such query parameter.", field: String(name.prefix(64)))
            }
            guard parameter.accepts(value) else {
                throw .invalidRequest("\(name) must be \(parameter.expectation).", field: name)
            }
        }
        values = given
    }

    package subscript(name: String) -> String? { values.first { $0.name == name }?.value }

    /// Each parameter as `name=value`.
    package var pairs: [String] { values.map { "\($0.name)=\($0.value)" } }
}

extension JSONStringRule {
    package static let serviceName = JSONStringRule("the name of a service", pattern: "^[a-z][a-z0-9-]{0,31}$") {
        ServiceName($0) != nil
    }
}
