import Foundation
import TestSupport
import Testing

/// An answer table in a CSV file, as its owner's programs read, edit and save it. No cell has a comma or a line break.
struct OwnersTable {
    var headings: [String]
    var rows: [[String]]
    var separator = ","

    init(_ path: String) throws { try self.init(text: String(contentsOfFile: path, encoding: .utf8)) }

    init(text: String) throws {
        let lines = text.split(whereSeparator: \.isNewline)
        try #require(!lines.isEmpty, "a table needs headings")
        let separator: Character = lines[0].contains(";") ? ";" : ","
        let cells = lines.map { $0.split(separator: separator, omittingEmptySubsequences: false).map(String.init) }
        (headings, rows, self.separator) = (cells[0], Array(cells.dropFirst()), String(separator))
    }

    func save(to path: String) throws {
        try ([headings] + rows).map { $0.joined(separator: separator) + "\r\n" }.joined()
            .write(toFile: path, atomically: true, encoding: .utf8)
    }

    /// The columns with this heading, letter case and spaces aside.
    func columns(_ heading: String) -> [Int] {
        headings.indices.filter { headings[$0].lowercased().replacing(" ", with: "") == heading.lowercased() }
    }

    /// Empty if the column is missing.
    subscript(row: Int, heading: String) -> String {
        get { columns(heading).first.map { rows[row][$0] } ?? "" }
        set { for column in columns(heading) { rows[row][column] = newValue } }
    }

    subscript(heading: String) -> [String] { rows.indices.map { self[$0, heading] } }

    func flags(_ row: Int) -> [String] { self[row, "flags"].split(separator: " ").map(String.init) }
    func row(of account: String) -> Int? { self["account"].firstIndex(of: account) }

    mutating func change(_ heading: String, _ change: (String) -> String) {
        for row in rows.indices where !self[row, heading].isEmpty { self[row, heading] = change(self[row, heading]) }
    }

    mutating func arrange(_ columns: [Int]) {
        headings = columns.map { headings[$0] }
        rows = rows.map { row in columns.map { row[$0] } }
    }

    mutating func delete(_ heading: String) { arrange(headings.indices.filter { !columns(heading).contains($0) }) }

    mutating func add(_ heading: String, cell: (Int) -> String) {
        headings.append(heading)
        for row in rows.indices { rows[row].append(cell(row)) }
    }

    /// LibreOffice keeps 15 digits in a CSV file, and Excel 6.
    mutating func roundIDs(digits: Int) {
        change("accountID") { id in Double(id).map { String(format: "%.\(digits - 1)E", $0) } ?? id }
    }
}
