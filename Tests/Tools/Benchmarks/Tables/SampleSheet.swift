import Foundation
import LocalCluster

/// A generated spreadsheet in CSV. The accounts are in its second column.
struct SampleSheet {
    let rows: Int
    let columns: Int
    /// The account in a row.
    let account: (Int) -> String

    private var header: String { "Person,handle," + (3...columns).map { "Remark \($0)" }.joined(separator: ",") }

    /// Numbers and short texts, one of them in quotes: about twelve bytes for each cell.
    private func line(_ row: Int) -> String {
        let rest = (3...columns).map { $0.isMultiple(of: 3) ? "\(row * $0)" : "région \($0) of \(row % 9973)" }
        return "\"Person, no. \(row)\",\(account(row))," + rest.joined(separator: ",")
    }

    func write(to path: String) throws {
        var text = header + "\n"
        for row in 0..<rows { text += line(row) + "\n" }
        try Data(text.utf8).write(to: URL(filePath: path))
    }

    /// Throws unless the answer table has every row once, in order, with its cells and the right answer.
    ///
    /// - Parameter answer: the cells that a row must have under some of the added headings.
    func compare(withTable path: String, answer: (Int) -> [String: String]) throws {
        let bytes = [UInt8](try Data(contentsOf: URL(filePath: path)))
        let lines = bytes.split { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
        guard lines.count == rows + 1 else { throw LocalFailure("the table has \(lines.count - 1) of \(rows) rows") }
        let headings = try Self.addedCells(of: lines[0], after: header)
        for (row, found) in lines.dropFirst().enumerated() {
            let added = Dictionary(zip(headings, try Self.addedCells(of: found, after: line(row)))) { $1 }
            for (heading, cell) in answer(row) where added[heading] != cell {
                throw LocalFailure("\(account(row)) has \(added), but its \(heading) is '\(cell)'")
            }
        }
    }

    private static func addedCells(of line: ArraySlice<UInt8>, after own: String) throws -> [String] {
        guard line.starts(with: (own + ",").utf8) else {
            throw LocalFailure("the table has '\(String(decoding: line, as: UTF8.self))' in place of '\(own)'")
        }
        return line.dropFirst(own.utf8.count + 1).split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
    }
}
