import Tables
import Values

/// Where a file has ticks, notes and marks, and what its cells say.
package struct ContactColumns: Sendable {
    /// Words that make a heading look like a record of who was contacted.
    static let tickWords: Set<String> = [
        "contacted", "messaged", "pitched", "sent", "written", "dmed", "dmsent", "reached",
    ]
    private static let negations: Set<String> = ["not", "never", "don", "dont", "no", "be"]

    var records: RecordColumns
    /// The columns `contactedAt` and `note` of an answer table, which become the dataset's. All others stay the owner's.
    let pair: (time: Int, note: Int?)?
    /// A further column with ticks, which the owner has named.
    let ticks: Int?

    /// - Parameter contactedColumn: the heading of ``ticks``.
    package init(of layout: TableLayout, contactedColumn: String? = nil) throws(TableError) {
        records = RecordColumns(of: layout)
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

    /// When the row's account was contacted, by any of the columns; `nil` if it was not.
    ///
    /// - Parameter now: the time of a tick without a date.
    func contactTime(in row: TableRow, now: Timestamp) -> Timestamp? {
        let named: Tick? = ticks.flatMap { records.contacts.contains($0) ? nil : Tick(row.text(in: $0)) }
        return pair.flatMap { row.tick(in: $0.time).time(now: now) } ?? named?.time(now: now)
            ?? records.contact(in: row).time(now: now)
    }

    /// A heading that seems to say who was contacted and is not read as that, to offer as `contactedColumn`.
    package func suggestion(in layout: TableLayout) -> String? {
        layout.headings.enumerated().first { column, heading in
            let words = Set(heading.headingWords.map(String.init))
            let isTick: Bool = !words.isDisjoint(with: Self.tickWords) || words.isSuperset(of: ["last", "contact"])
            return column != layout.accountColumn && !records.all.contains(column)
                && isTick && words.isDisjoint(with: Self.negations)
        }?.element
    }

    /// What a preview says about the columns that are read.
    package func hints(about layout: TableLayout) -> [String] {
        func name(_ column: Int) -> String { TableError.quoted(layout.headings[column]) }
        let contacts: [String] = records.contacts.map { column in
            guard column == pair?.time, let note = pair?.note else {
                return "the column \(name(column)) records who was contacted"
            }
            return "the columns \(name(column)) and \(name(note)) are imported as contacts and notes"
        }
        return contacts + records.marks.map { "the column \(name($0)) records who must not be contacted" }
    }
}
