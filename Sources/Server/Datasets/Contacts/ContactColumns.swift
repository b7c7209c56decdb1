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
    /// Whether the owner has said which further column has ticks, or that none has.
    private let isChosen: Bool

    /// - Parameter contactedColumn: the heading of ``ticks``, or `none`.
    package init(of layout: TableLayout, contactedColumn: String? = nil) throws(TableError) {
        records = RecordColumns(of: layout)
        isChosen = contactedColumn != nil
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
        guard ticks == nil, wanted != "none" else { return }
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

    /// The columns whose headings seem to say who was contacted, and that are not read as that.
    package func candidates(in layout: TableLayout) -> [Int] {
        layout.headings.indices.filter { column in
            let words = Set(layout.headings[column].headingWords.map(String.init))
            let isTick: Bool = !words.isDisjoint(with: Self.tickWords) || words.isSuperset(of: ["last", "contact"])
            return isTick && words.isDisjoint(with: Self.negations)
                && column != layout.accountColumn && !records.all.contains(column)
        }
    }

    /// A heading such as "Sent" may mean a message as well as a parcel. Either guess would give a wrong work list.
    ///
    /// - Parameter remedy: what to do about the column with this heading.
    /// - Throws: if only a tick in one of the ``candidates(in:)`` would keep a row off the work list.
    package func requireNoUnreadTick(in rows: [TableRow], of layout: TableLayout, remedy: (String) -> String)
        throws(TableError)
    {
        for column in candidates(in: layout) where !isChosen {
            for row in rows where row.user != nil && row.tick(in: column) != .no {
                guard row.lasting.marks.isEmpty, records.contact(in: row) == .no else { continue }
                let heading: String = layout.headings[column]
                throw TableError(
                    "row \(row.line) has a tick under \(TableError.quoted(heading)), but only the columns contactedAt "
                        + "and contacted are read as contacts; \(remedy(heading))", field: "contactedColumn")
            }
        }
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
