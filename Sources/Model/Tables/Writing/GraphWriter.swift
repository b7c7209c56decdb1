import Values

extension GraphFormat {
    /// The format that a file's ending names.
    package init?(path: String) { self.init(rawValue: path.formatEnding) }

    package var contentType: String {
        switch self {
        case .graphml: "application/graphml+xml"
        case .csv: TableFormat.csv.contentType
        case .ndjson: TableFormat.ndjson.contentType
        case .html: "text/html; charset=utf-8"
        }
    }
}

/// Writes a directed graph in pieces: the header, nodes and edges, and the footer.
package struct GraphWriter: Sendable {
    /// Something that nodes have.
    package struct Attribute: Sendable {
        package var name: String
        package var kind: Kind

        package init(_ name: String, kind: Kind = .text) {
            self.name = name
            self.kind = kind
        }
    }

    /// The type of an attribute. Of `integer`, `real` and `text`, each can hold the values of those before it.
    package enum Kind: Sendable, Comparable {
        case integer, real, text, flag

        /// Digits with a leading zero are a code, and more than 15 are an id that a number would round.
        package init(of value: String) {
            let parts: [Substring] = value.dropFirst(value.hasPrefix("-") ? 1 : 0).split(
                separator: ".", omittingEmptySubsequences: false)
            let isNumber: Bool =
                value.utf8.count <= 32 && parts.count <= 2 && parts[0].utf8.count <= 15
                && (parts[0] == "0" || !parts[0].hasPrefix("0"))
                && parts.allSatisfy {
                    !$0.isEmpty && $0.utf8.allSatisfy((UInt8(ascii: "0")...UInt8(ascii: "9")).contains)
                }
            self = !isNumber ? .text : parts.count == 1 ? .integer : .real
        }

        fileprivate var inGraphML: String {
            switch self {
            case .integer: "long"
            case .real: "double"
            case .text: "string"
            case .flag: "boolean"
            }
        }
    }

    private let format: GraphFormat
    private let attributeCount: Int
    package private(set) var header: [UInt8] = []
    package private(set) var footer: [UInt8] = []

    /// Names that Gephi, igraph or networkx use themselves. An attribute with such a name gets `_2`, as a repeated one does.
    private static let reserved: Set<String> = [
        "id", "timeset", "x", "y", "z", "xpos", "ypos", "zpos", "size", "r", "g", "b", "color", "self",
        "node_for_adding",
    ]

    package init(_ format: GraphFormat, attributes: [Attribute]) {
        self.format = format
        attributeCount = attributes.count
        switch format {
        case .ndjson, .html: break
        case .csv: header = Array("Source,Target\n".utf8)
        case .graphml:
            header += #"<?xml version="1.0" encoding="UTF-8"?>"#.utf8
            header += "\n<graphml xmlns=\"http://graphml.graphdrawing.org/xmlns\">\n".utf8
            let written = attributes.map { attribute in
                String(
                    String.UnicodeScalarView(
                        attribute.name.withoutBlanks.unicodeScalars.map { $0.isAllowedInXML ? $0 : " " }))
            }
            // Gephi ignores the letter case of names.
            for (index, name) in written.madeUnique(reserved: Self.reserved, form: { $0.lowercased() }).enumerated() {
                header += #"  <key id="a\#(index)" for="node" attr.name=""#.utf8
                header.append(xml: name)
                header += "\" attr.type=\"\(attributes[index].kind.inGraphML)\"/>\n".utf8
            }
            header += "  <graph id=\"follows\" edgedefault=\"directed\">\n".utf8
            footer = Array("  </graph>\n</graphml>\n".utf8)
        }
    }

    /// - Parameter values: in the order of the attributes. Empty ones are left out.
    package func node(_ id: String, values: [String], into bytes: inout [UInt8]) {
        guard format == .graphml else { return }
        bytes += "    <node id=\"".utf8
        bytes.append(xml: id)
        bytes += "\">".utf8
        for (index, value) in values.prefix(attributeCount).enumerated() where !value.isEmpty {
            bytes += "<data key=\"a\(index)\">".utf8
            bytes.append(xml: value)
            bytes += "</data>".utf8
        }
        bytes += "</node>\n".utf8
    }

    package func edge(from source: String, to target: String, into bytes: inout [UInt8]) {
        switch format {
        case .csv: bytes.append(row: [Cell(source), Cell(target)], width: 2, separator: .comma)
        case .html: preconditionFailure("a picture is made of the whole graph, and not in pieces")
        case .ndjson:
            bytes.append(object: [Cell(source), Cell(target)], keys: ["source", "target"])
            bytes.append(.lineFeed)
        case .graphml:
            bytes += "    <edge source=\"".utf8
            bytes.append(xml: source)
            bytes += "\" target=\"".utf8
            bytes.append(xml: target)
            bytes += "\"/>\n".utf8
        }
    }
}

extension Unicode.Scalar {
    var isAllowedInXML: Bool { value >= 0x20 ? value | 1 != 0xFFFF : self == "\t" || self == "\n" || self == "\r" }
}

extension [UInt8] {
    /// Appends text for an element or an attribute. Characters that XML forbids become spaces.
    mutating func append(xml text: String) {
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": self += "&amp;".utf8
            case "<": self += "&lt;".utf8
            case ">": self += "&gt;".utf8
            case "\"": self += "&quot;".utf8
            case "\t", "\n", "\r": self += "&#\(scalar.value);".utf8
            case _ where !scalar.isAllowedInXML: append(.space)
            default: UTF8.encode(scalar) { append($0) }
            }
        }
    }
}
