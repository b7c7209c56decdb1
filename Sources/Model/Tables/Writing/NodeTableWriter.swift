/// Writes the accounts of a graph as a table, beside the edges of ``GraphWriter``.
package struct NodeTableWriter: Sendable {
    private static let headings: [String] = ["screenName", "accountID", "depth", "list"]

    private let isCSV: Bool

    /// - Parameter isCSV: otherwise NDJSON.
    package init(isCSV: Bool) { self.isCSV = isCSV }

    package var header: [UInt8] { isCSV ? Array("\(Self.headings.joined(separator: ","))\n".utf8) : [] }

    /// - Parameter id: empty if it is not known.
    package func row(name: String, id: String, depth: Int?, list: String, into bytes: inout [UInt8]) {
        let missing = isCSV ? Cell("") : Cell("null", kind: .json)
        let cells = [
            Cell(name), id.isEmpty ? missing : Cell(id), depth.map { Cell("\($0)", kind: .number) } ?? missing,
            Cell(list),
        ]
        if isCSV {
            bytes.append(row: cells, width: cells.count, separator: .comma)
        } else {
            bytes.append(object: cells, keys: Self.headings)
            bytes.append(.lineFeed)
        }
    }
}
