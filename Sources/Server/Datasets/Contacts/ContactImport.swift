import API
import Coding
import ShardMessages
import ShardStore
import Tables
import Values

/// Takes the ticks, notes and marks out of the rows of an upload.
///
/// The columns `contactedAt` and `note` of an answer table become the dataset's own, unless that would lose something.
/// Only the last row shows that, so the rows of such a table wait in a temporary database.
final class ContactImport {
    /// How much is released at a time: about as much as a file's reader gives.
    private static let batch: (rows: Int, bytes: Int) = (2000, 1 << 20)

    private let access: DatasetAccess
    /// The columns `contactedAt` and `note` of an answer table, which become the dataset's. All others stay the owner's.
    private let pair: (time: Int, note: Int?)?
    private var headings: [String]
    /// The dataset that is replaced, to whose notes the file's are added.
    private let replaced: DatasetRecord?
    private let now: Timestamp
    private let inherited: WaitingContacts?
    private let waiting: StatementCache?
    private var lastReleased: Int = 0
    /// The first line whose note is too long, and the first whose `contactedAt` is no certain date.
    private var longNote: Int?, unclearTime: Int?
    private var tally = DatasetTally()
    private var marks: Int = 0

    init(
        of layout: TableLayout, replacing replaced: DatasetRecord?,
        inheriting inherited: WaitingContacts?, with access: DatasetAccess
    ) throws {
        self.access = access
        self.replaced = replaced
        self.inherited = inherited
        /// The heading with the most prefixes is dmcheck's, because it has made way for the others. Next comes the one
        /// that is spelt as dmcheck does.
        func added(_ name: String) -> Int? {
            func rank(_ column: Int) -> (Int, Int, Int) {
                let heading = layout.headings[column]
                return (heading.foldedHeading.utf8.count, heading.hasSuffix(name) ? 1 : 0, column)
            }
            return layout.columns(headed: name).filter { $0 != layout.accountColumn }.max { rank($0) < rank($1) }
        }
        let found: [Int?] = AnswerTable.noteColumns.map(added)
        pair = layout.shape.answerColumns.isEmpty ? nil : found[0].map { (time: $0, note: found[1]) }
        headings = layout.headings
        now = access.environment.now()
        let tables: String = """
            CREATE TABLE rows(number INTEGER PRIMARY KEY, row BLOB);
            CREATE TABLE texts(account TEXT PRIMARY KEY, text TEXT) WITHOUT ROWID;
            """
        waiting = pair == nil ? nil : try .scratch(in: access.environment.scratchFolder, tables: tables)
    }

    /// Returns the rows that can be stored at once.
    func add(_ rows: [TableRow], of layout: TableLayout) async throws -> [UploadRow] {
        // In JSON, a later row may bring a new key.
        let records = RecordColumns(of: layout)
        headings = layout.headings
        let read: [UploadRow] = try rows.map { row in
            var upload = try UploadRow(row, contact: contact(in: row, by: records))
            upload.cells.keepRemarks(about: row)
            return upload
        }
        guard let waiting else { return counted(read) }
        if longNote == nil { try await findLongNote(in: read, lines: rows.map(\.line), waiting) }
        for row in read { try waiting.run("INSERT INTO rows VALUES(NULL, ?)", row.encoded()) }
        return []
    }

    /// After the last ``add(_:of:)``: the next of the rows that have waited; `nil` at their end.
    func release() throws -> [UploadRow]? {
        var rows: [UploadRow] = []
        var bytes: Int = 0
        let _: Bool? = try waiting?.scan("SELECT row FROM rows WHERE number > ? ORDER BY number", lastReleased) {
            let encoded: [UInt8] = try $0[0]
            rows.append(try UploadRow(encoded: encoded))
            bytes += encoded.count
            return rows.count < Self.batch.rows && bytes < Self.batch.bytes ? nil : true
        }
        lastReleased += rows.count
        for index in rows.indices {
            for column in takenColumns { rows[index].cells.remove(column) }
            if longNote != nil { rows[index].contact.note.text = "" }
        }
        return rows.isEmpty ? nil : counted(rows)
    }

    /// Takes the columns out of the file's layout, and says what was done.
    func finish(_ layout: inout TableLayout) {
        for column in takenColumns {
            layout.headings.remove(at: column)
            if column < layout.accountColumn { layout.accountColumn -= 1 }
        }
        layout.notes.hints += hints
    }

    /// The columns that are no longer the owner's, the last one first.
    private var takenColumns: [Int] {
        guard let pair else { return [] }
        let time: Int? = unclearTime == nil ? pair.time : nil
        let note: Int? = longNote == nil ? pair.note : nil
        return [time, note].compactMap(\.self).sorted(by: >)
    }

    private func contact(in row: TableRow, by records: RecordColumns) throws -> FiledContact {
        let own: Tick = pair.map { row.tick(in: $0.time) } ?? .no
        if own == .someDay || own == .other { unclearTime = unclearTime ?? row.line }
        var note = RowNote(contactedAt: (own.isYes ? own : records.contact(in: row)).time(now: now))
        note.merge(text: row.text(in: pair?.note))
        let filed = FiledContact(note: note, isMarked: row.lasting.marks.contains(.doNotContact), author: access.author)
        return try inherited?.add(to: filed, of: row.user) ?? filed
    }

    /// Works out each account's note as the catalog will, from its stored text and its rows so far.
    private func findLongNote(in rows: [UploadRow], lines: [Int], _ sql: StatementCache) async throws {
        let noted: [(row: UploadRow, line: Int)] = zip(rows, lines).filter { !$0.0.contact.note.text.isEmpty }
        var stored: [AccountID: String] = [:]
        if let replaced, replaced.showsNotes {
            let ids: [AccountID] = noted.compactMap(\.row.user?.accountID)
            for (id, contact) in try await zip(ids, access.contacts(of: ids, in: replaced, withHistory: false)) {
                stored[id] = contact.note.text
            }
        }
        for (row, line) in noted {
            let id: AccountID? = row.user?.accountID
            let key: String = (id.map { ScreenName(id: $0) } ?? row.user?.screenName)?.folded ?? "line \(line)"
            let earlier: String? = try sql.value("SELECT text FROM texts WHERE account = ?", key)
            var note = RowNote(text: earlier ?? id.flatMap { stored[$0] } ?? "")
            note.merge(text: row.contact.note.text)
            guard note.text.unicodeScalars.count <= CommonLimits.rowNoteLength else { return longNote = line }
            try sql.run("REPLACE INTO texts VALUES(?, ?)", key, note.text)
        }
    }

    private func counted(_ rows: [UploadRow]) -> [UploadRow] {
        for row in rows { tally.count(row.contact.note) }
        marks += rows.count(where: \.contact.isMarked)
        return rows
    }

    private var hints: [String] {
        let counts: [(count: Int, noun: String, rest: String)] = [
            (tally.ticks, "contact", ""), (tally.texts, "note", ""), (marks, "row", " with \"do not contact\""),
        ]
        let taken: [String] = counts.filter { $0.count > 0 }.map { "\($0) \($1)\($0 == 1 ? "" : "s")\($2)" }
        var hints: [String] = taken.isEmpty ? [] : ["taken from the file: \(taken.joined(separator: ", "))"]
        guard let pair else { return hints }
        let time: String = TableError.quoted(headings[pair.time])
        let note: String? = pair.note.map { TableError.quoted(headings[$0]) }
        if let longNote, let note {
            hints.append(
                "\(note) stays your own column, because the note in row \(longNote) would be too long: the limit is "
                    + "\(CommonLimits.rowNoteLength) characters, with what the account has already")
        }
        if let unclearTime {
            hints.append(
                "\(time) stays your own column too, because row \(unclearTime) has no certain date there; a new contact "
                    + "without one gets the time of this upload")
        }
        return hints
    }
}
