import Foundation
import ShardMessages
import Tables
import Values

/// Where a file has ticks, notes and marks, and what its cells say.
package struct ContactColumns: Sendable {
    /// What a cell says about whether its account was contacted.
    enum Tick: Hashable {
        case notContacted
        case contacted(at: Timestamp?)
        /// The cell has more than a tick, but is no certain date.
        case unclear

        private static let noWords: Set<String> = ["no", "false", "0", "-"]
        private static let yesWords: Set<String> = ["yes", "true", "1", "x", "✓", "✔"]

        init(_ cell: String) {
            let text: String = cell.isEmpty ? "" : cell.trimmingCharacters(in: .whitespacesAndNewlines)
            if text.isEmpty || Self.noWords.contains(text.lowercased()) {
                self = .notContacted
            } else if Self.yesWords.contains(text.lowercased()) {
                self = .contacted(at: nil)
            } else if let time = CellDate(text).time, time > .never {
                self = .contacted(at: time)
            } else {
                self = .unclear
            }
        }

        /// - Parameter now: the time of a tick without a date.
        func time(now: Timestamp) -> Timestamp? {
            switch self {
            case .notContacted: nil
            case .contacted(let time): time ?? now
            case .unclear: now
            }
        }
    }

    /// Words that make a heading look like a record of who was contacted.
    private static let tickWords: Set<String> = [
        "contacted", "contactedat", "messaged", "pitched", "sent", "written", "dmed", "dmsent", "reached",
    ]
    private static let negations: Set<String> = ["not", "never", "don", "dont", "no", "be"]

    /// The columns `contactedAt` and `note` of an answer table. A `note` alone is the owner's column.
    let pair: (time: Int, note: Int?)?
    /// The column of the owner's that has ticks.
    let ticks: Int?

    /// - Parameter contactedColumn: the heading of ``ticks``.
    package init(of layout: TableLayout, contactedColumn: String? = nil) throws(TableError) {
        let own: [Int] = layout.headings.indices.filter { $0 != layout.accountColumn }
        /// The heading with the most prefixes is dmcheck's, because it has made way for the others. Next comes the one
        /// that is spelt as dmcheck does.
        func added(_ name: String) -> Int? {
            func rank(_ column: Int) -> (Int, Int, Int) {
                let heading = layout.headings[column]
                return (heading.foldedHeading.utf8.count, heading.hasSuffix(name) ? 1 : 0, column)
            }
            return layout.columns(headed: name).filter(own.contains).max { rank($0) < rank($1) }
        }
        let found: [Int?] = AnswerTable.noteColumns.map(added)
        pair = layout.shape.answerColumns.isEmpty ? nil : found[0].map { (time: $0, note: found[1]) }
        guard let wanted = contactedColumn else {
            ticks = nil
            return
        }
        ticks =
            own.first { layout.headings[$0] == wanted }
            ?? own.first { layout.headings[$0].foldedHeading == wanted.foldedHeading }
        guard ticks == nil else { return }
        let others: String = own.prefix(20).map { TableError.quoted(layout.headings[$0]) }.joined(separator: ", ")
        throw TableError(
            "it has no column \(TableError.quoted(wanted)) beside the accounts; "
                + (own.isEmpty ? "leave --contacted-column out" : "give --contacted-column one of \(others)"),
            field: "contactedColumn")
    }

    /// The columns that `check` reads as contacts, but an upload does not.
    func unusedColumns(in layout: TableLayout) -> [Int] {
        layout.columns(headed: "contactedAt").filter { ![layout.accountColumn, pair?.time, ticks].contains($0) }
    }

    /// A heading that seems to say who was contacted, to offer as `contactedColumn`.
    package func suggestion(in layout: TableLayout) -> String? {
        if let column = unusedColumns(in: layout).first { return layout.headings[column] }
        return layout.headings.enumerated().first { column, heading in
            let words = Set(heading.lowercased().split { !$0.isLetter }.map(String.init))
            return column != layout.accountColumn && column != pair?.time && !words.isDisjoint(with: Self.tickWords)
                && words.isDisjoint(with: Self.negations)
        }?.element
    }

    /// What a preview says about the pair.
    package func hint(about layout: TableLayout) -> String? {
        guard let pair else { return nil }
        let time: String = TableError.quoted(layout.headings[pair.time])
        guard let note = pair.note else { return "the column \(time) records who was contacted" }
        return
            "the columns \(time) and \(TableError.quoted(layout.headings[note])) are imported as contacts and notes"
    }

    /// The text that a row shows in a column, which may come from a merged cell above.
    static func text(of row: TableRow, in column: Int?) -> String {
        guard let column else { return "" }
        let own: Cell? = row.cells.dropFirst(column).first
        return (row.mergedValues.first { $0.column == column }?.cell ?? own)?.text ?? ""
    }
}
