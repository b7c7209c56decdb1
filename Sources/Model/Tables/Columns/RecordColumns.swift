import Values

/// The columns in which an organiser records refusals, contacts and notes, in any list.
///
/// This is the one place that knows their headings and reads their cells. The indices are into ``TableLayout/headings``.
package struct RecordColumns: Sendable {
    /// The headings of `dmcheck export --what do-not-contact`. Earlier releases did not write the last one.
    private static let ofExport: Set<String> = ["account", "accountid", "markedat", "donotcontact"]
    /// Headings that may as well mean a newsletter or a party.
    private static let ofPossibleRefusals: Set<String> = ["refused", "dnc", "optout", "optedout", "unsubscribed"]

    /// The columns whose headings begin with "do not contact", or else `markedAt` in an export of refusals.
    package let marks: [Int]
    /// The columns `contactedAt` and `contacted`.
    package let contacts: [Int]
    /// The columns `note`.
    package let notes: [Int]
    /// The columns that may record refusals. A tick in one counts as an unknown word among the flags.
    private let possibleMarks: [Int]
    private let headings: [String]
    /// Whether the table is nothing but an export of refusals. A row that was added to it needs no tick.
    private let isExport: Bool

    package init(of layout: TableLayout) {
        let words: [String] = layout.headings.map(Self.word(in:))
        let own: [Int] = words.indices.filter { $0 != layout.accountColumn }
        func columns(_ names: String...) -> [Int] { own.filter { names.contains(words[$0]) } }
        let named: [Int] = own.filter { Self.isMark(words[$0]) }
        let dates: [Int] = columns("markedat")
        possibleMarks = own.filter { Self.ofPossibleRefusals.contains(words[$0]) }
        headings = layout.headings
        isExport = !dates.isEmpty && words.allSatisfy(Self.ofExport.contains)
        marks = named.isEmpty && (isExport || words.contains("accountid")) ? dates : named
        contacts = columns("contactedat", "contacted")
        notes = columns("note")
    }

    package var all: [Int] { (marks + possibleMarks + contacts + notes).sorted() }

    /// What the row's ``contacts`` say. A date wins over a tick without one.
    package func contact(in row: TableRow) -> Tick {
        let ticks: [Tick] = contacts.map(row.tick(in:)).filter { $0 != .no }
        return ticks.first { $0 != .unclear && $0 != .yes(at: nil) } ?? ticks.first ?? .no
    }

    /// - Throws: if an account's cell in one of these columns has the text of a formula, whose result may be yes as
    ///   well as no.
    package func requireValues(in rows: [TableRow], columns: [Int]) throws(TableError) {
        for row in rows where row.user != nil {
            for column in columns where row.text(in: column).hasPrefix("=") {
                throw TableError(
                    "row \(row.line) has a formula without a saved value in the column "
                        + "\(TableError.quoted(headings[column])), so it is not known who "
                        + "\(marks.contains(column) ? "has refused" : "was contacted"); open the workbook in a "
                        + "spreadsheet, save it, and give it again", field: "contactedColumn")
            }
        }
    }

    /// - Throws: if the file may hold a refusal that marks nobody: on a sheet that is not read, or in a row whose
    ///   account is unreadable.
    package static func requireEveryRefusal(in rows: [TableRow], of layout: TableLayout) throws(TableError) {
        for sheet in layout.notes.otherSheets {
            guard isMark(word(in: sheet)) || ofPossibleRefusals.contains(word(in: sheet)) else { continue }
            throw TableError(
                "the sheet \(TableError.quoted(sheet)) is not read, and may list people who have refused; tick those "
                    + "in a column doNotContact of your list, and then give that sheet another name", field: "sheet")
        }
        for row in rows where row.user == nil && row.lasting.marks.contains(.doNotContact) {
            let cell: String = row.text(in: layout.accountColumn)
            // A repeated row of headings has text in the column of marks too.
            if AccountCell.isPlaceholder(cell.withoutBlanks) || cell == layout.headings[layout.accountColumn] {
                continue
            }
            throw TableError(
                "row \(row.line) is marked doNotContact, but \(TableError.quoted(cell)) is no account, so another row "
                    + "or list could offer that person; correct the cell, or empty it if there is no account")
        }
    }

    /// Gives the mark `doNotContact` to the rows that have it in one of the ``marks``.
    func addMarks(to rows: inout [TableRow]) {
        guard !marks.isEmpty || !possibleMarks.isEmpty else { return }
        for index in rows.indices where !rows[index].isBesideList {
            let row: TableRow = rows[index]
            let isMarked: Bool = marks.contains { row.tick(in: $0) != .no || isExport && row.text(in: $0).isEmpty }
            if isMarked { rows[index].lasting.marks.insert(.doNotContact) }
            if let column = possibleMarks.first(where: { row.tick(in: $0) != .no }) {
                rows[index].lasting.unknownWord = row.lasting.unknownWord ?? headings[column]
            }
        }
    }

    private static func isMark(_ word: String) -> Bool {
        word.hasPrefix("donotcontact") || word.hasPrefix("dontcontact")
    }

    /// The heading without dmcheck's prefix, letter case, spaces and punctuation.
    private static func word(in heading: String) -> String {
        var rest: Substring = heading.foldedHeading[...]
        while rest.hasPrefix(AnswerColumn.prefix) { rest = rest.dropFirst(AnswerColumn.prefix.count) }
        return String(rest.filter { !$0.isPunctuation })
    }
}

extension TableRow {
    /// The text that the row shows in a column, which may come from a merged cell above.
    package func text(in column: Int?) -> String {
        guard let column else { return "" }
        return (mergedValues.first { $0.column == column }?.cell ?? cells.dropFirst(column).first)?.text ?? ""
    }

    /// What the row says in one of the ``RecordColumns``. `NA` and the like count as empty, and so does a formula
    /// without a saved value.
    package func tick(in column: Int) -> Tick {
        let text: String = text(in: column).answerText
        return text.hasPrefix("=") ? .no : Tick(text)
    }

    /// The first word in a column of flags that dmcheck never writes, or a heading such as "Refused" above a tick. It
    /// may be a refusal, so no work list is made while a row has one.
    /// `nil` if the row is marked anyway, or has no account to offer.
    package var unknownFlag: String? {
        user == nil || lasting.marks.contains(.doNotContact) ? nil : lasting.unknownWord
    }
}

extension TableError {
    /// Why no work list is made of a table. See ``TableRow/unknownFlag``.
    package static func unknownFlag(_ word: String, line: Int) -> TableError {
        TableError(
            "row \(line) has the unknown word \(quoted(word)) in flags or above a tick, which may be a refusal; if it "
                + "is one, type doNotContact in its place, and otherwise keep it under another heading", field: "only")
    }
}
