/// The request content types that the server distinguishes.
package enum MediaType: Equatable, Sendable {
    case json, ndjson, csv
    /// None was sent.
    case absent
    case other

    /// Parses `type/subtype; parameter=value`. JSON in a charset other than UTF-8 gives `.other`. The charset of CSV
    /// and NDJSON is ignored and detected from the data, because senders rarely know it.
    package init(_ field: String?) {
        guard let field else {
            self = .absent
            return
        }
        // No known type is this long, and comparing long strings can be slow.
        guard field.utf8.count <= Self.longestField else {
            self = .other
            return
        }
        let parts = field.split(separator: ";", omittingEmptySubsequences: false).map(Self.trimmed)
        self =
            switch parts[0].lowercased() {
            case "application/json": Self.isUTF8(parts.dropFirst()) ? .json : .other
            case "application/x-ndjson": .ndjson
            case "text/csv": .csv
            default: .other
            }
    }

    private static let longestField = 256

    private static func isUTF8(_ parameters: ArraySlice<Substring>) -> Bool {
        parameters.allSatisfy { parameter in
            let parameter = parameter.lowercased()
            guard parameter.hasPrefix("charset=") else { return true }
            return ["utf-8", "utf8", "us-ascii"].contains(parameter.dropFirst("charset=".count).filter { $0 != "\"" })
        }
    }

    private static func trimmed(_ text: Substring) -> Substring {
        var text = text.drop { $0 == " " || $0 == "\t" }
        while text.last == " " || text.last == "\t" { text.removeLast() }
        return text
    }
}
