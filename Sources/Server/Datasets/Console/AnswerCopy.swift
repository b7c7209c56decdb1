import API
import AnswerRules
import Coding
import ShardMessages
import ShardStore
import Tables
import Values

/// A dataset's answer table in a temporary database. Going through it is far faster than asking the shards again.
package actor AnswerCopy {
    struct Row: Sendable {
        /// Its place in the copy, from 0.
        let number: Int
        let summary: RowSummary
        /// Its answer in the column `canWrite`.
        let canWrite: Bool?
        let cells: JoinedCells
    }

    /// A row as it is shown.
    package struct ShownRow: Sendable {
        /// Its number in the dataset.
        let number: Int
        let cells: [Cell]
        let account: String?
        let look: RowLook?
    }

    /// A column with more distinct values than this gets no filter menu.
    private static let choicesPerColumn: Int = 50
    private static let longestChoice: Int = 200
    private static let rowsAtOnce: Int = 1000
    /// The added columns in which a search looks, besides the note.
    private static let searched: Set<AnswerColumn> = Set([.currentName] + ProfileField.texts.map(AnswerColumn.profile))

    package let table: AnswerTable
    /// The headings, each made unique.
    package nonisolated let keys: [String]
    private let sql: StatementCache
    private let searchedColumns: [Int]
    package private(set) var count: Int = 0
    /// How many of the first rows have their text in the table `searched`.
    private var searchableRows: Int = 0
    package private(set) var flags: [String: Int] = [:]
    /// The values of each own column; `nil` once they are too many.
    private var values: [Set<String>?]
    /// The ``ContactChanges/version`` up to which its rows have all ticks, notes and marks.
    private(set) var contactsVersion: Int
    private let hasSenders: Bool

    package init(of record: DatasetRecord, contactsVersion: Int = 0, in folder: String) throws {
        self.contactsVersion = contactsVersion
        hasSenders = record.hasSenders
        let table = AnswerTable(of: record)
        self.table = table
        keys = TableWriter.keys(for: table.headings)
        searchedColumns =
            record.headings.indices
            + zip(record.headings.count..., table.addedHeadings).filter { Self.searched.contains($1.column) }.map(\.0)
            + (record.showsNotes ? [table.headings.count - 1] : [])
        values = record.headings.indices.map { $0 == record.accountColumn ? nil : [] }
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE answers(number INTEGER PRIMARY KEY, row INTEGER, id TEXT, verdict INTEGER, flags INTEGER,
                    changed INTEGER, leftAt INTEGER, canWrite INTEGER, reachable INTEGER, contacted INTEGER,
                    hash INTEGER, account TEXT, look BLOB, cells BLOB);
                CREATE TABLE wanted(text BLOB PRIMARY KEY, account TEXT) WITHOUT ROWID;
                CREATE TABLE searched(number INTEGER PRIMARY KEY, words BLOB);
                """)
    }

    package func add(_ rows: [DatasetRows.Row]) throws {
        for place in rows.indices {
            try store(rows[place].row, numbered: rows[place].number, at: count)
            count += 1
        }
    }

    private func store(_ row: AnswerRow, numbered number: Int, at place: Int) throws {
        var (cells, look): ([Cell], RowLook?) = (table.cells(of: row), row.look)
        row.mergedValues.fill(&cells, &look)
        for column in values.indices where values[column]?.contains(cells[column].text) == false {
            let isFull: Bool =
                values[column]?.count == Self.choicesPerColumn || cells[column].text.utf8.count > Self.longestChoice
            if isFull { values[column] = nil } else { values[column]?.insert(cells[column].text) }
        }
        for flag in row.flags { flags[flag.rawValue, default: 0] += 1 }
        let summary = RowSummary(row)
        try sql.run(
            "REPLACE INTO answers VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", place, number,
            row.answer?.user.accountID?.text, Int(summary.verdict?.rawValue ?? 0), summary.flagBits,
            summary.changedAt?.milliseconds, summary.leftAt?.milliseconds, summary.canWrite, summary.isReachable,
            summary.isContacted, summary.accountHash, row.accountName, look?.encoded(), JoinedCells(cells).bytes)
    }

    // MARK: Ticks, notes and marks

    /// The dataset's numbers of the rows of these accounts, with their places in the copy.
    func places(of accounts: [AccountID]) throws -> [Int: Int] {
        try setWanted(accounts.map { (Array($0.text.utf8), nil) })
        let rows: [(Int, Int)] = try sql.all(
            "SELECT row, number FROM answers WHERE CAST(id AS BLOB) IN (SELECT text FROM wanted)"
        ) { try ($0[0], $0[1]) }
        return Dictionary(uniqueKeysWithValues: rows)
    }

    /// Replaces the rows whose contacts have changed up to a version, unless another caller has got further already.
    func replace(_ rows: [DatasetRows.Row], at places: [Int: Int], upTo version: Int) throws {
        guard version > contactsVersion else { return }
        try setWanted([])
        for (number, row) in rows {
            guard let place = places[number] else { continue }
            let before: RowSummary? = try read(place..<place + 1).first?.summary
            for flag in AnswerFlag.allCases where before?.has(flag) == true { flags[flag.rawValue, default: 0] -= 1 }
            try store(row, numbered: number, at: place)
            if place < searchableRows { try makeSearchable(place..<place + 1) }
        }
        flags = flags.filter { $0.value > 0 }
        contactsVersion = version
    }

    private func setWanted(_ wanted: [(text: [UInt8], account: String?)]) throws {
        try sql.run("DELETE FROM wanted")
        for (text, account) in wanted { try sql.run("INSERT OR IGNORE INTO wanted VALUES(?, ?)", text, account) }
    }

    // MARK: Reading

    /// The own columns whose values repeat.
    package var choices: [DatasetView.Choice] {
        zip(keys, values).compactMap { heading, values in
            guard let values, values.count > 1, values.count < count else { return nil }
            return .with { ($0.heading, $0.values) = (heading, values.sorted()) }
        }
    }

    /// Passes the rows that have all these texts to `each`, in their order. Other tasks get their turn in between.
    nonisolated func scan(having texts: [String], each: ([Row]) async throws -> Void) async throws {
        for first in stride(from: 0, to: await count, by: Self.rowsAtOnce) {
            try Task.checkCancellation()
            try await each(rows(from: first, having: texts))
        }
    }

    private func rows(from first: Int, having texts: [String]) throws -> [Row] {
        let end: Int = min(count, first + Self.rowsAtOnce)
        if !texts.isEmpty, searchableRows < end {
            try makeSearchable(searchableRows..<end)
            searchableRows = end
        }
        try setWanted(texts.map { ($0.lowercasedUTF8, AccountCell.account(in: $0)?.folded) })
        return try read(first..<end)
    }

    /// The rows at these places that have every text of the table `wanted`.
    private func read(_ places: Range<Int>) throws -> [Row] {
        try sql.all(
            """
            SELECT number, verdict, canWrite, reachable, contacted, changed, leftAt, flags, cells, hash FROM answers
                WHERE number >= ? AND number < ?
                AND NOT EXISTS(SELECT 1 FROM wanted CROSS JOIN searched
                    WHERE searched.number = answers.number AND NOT instr(words, text)
                        AND (wanted.account IN (answers.account, 'id:' || id)) IS NOT 1)
            """, places.lowerBound, places.upperBound
        ) { found in
            let summary = try RowSummary(
                verdict: Values.Verdict(rawValue: UInt8(found[1] as Int)), canWrite: found[2], isReachable: found[3],
                isContacted: found[4], changedAt: (found[5] as Int64?).map { Timestamp(milliseconds: $0) },
                leftAt: (found[6] as Int64?).map { Timestamp(milliseconds: $0) }, flagBits: found[7],
                accountHash: found[9])
            // Without senders there is no answer `canWrite` that a mark could change.
            let isMarked: Bool = hasSenders && summary.has(.doNotContact)
            return try Row(
                number: found[0], summary: summary,
                canWrite: Reach.canWrite(byPlatform: summary.canWrite, isMarked: isMarked),
                cells: JoinedCells(bytes: found[8]))
        }
    }

    /// Stores the rows' text in lower case. That is left to the first search, because most copies are never searched.
    private func makeSearchable(_ places: Range<Int>) throws {
        let rows: [[UInt8]] = try sql.all(
            "SELECT cells FROM answers WHERE number >= ? AND number < ? ORDER BY number", places.lowerBound,
            places.upperBound
        ) { try $0[0] }
        for (place, bytes) in zip(places, rows) {
            let cells: [Cell] = JoinedCells(bytes: bytes).all
            let words: String = searchedColumns.map { cells[$0].text }.joined(separator: "\n")
            try sql.run("REPLACE INTO searched VALUES(?, ?)", place, words.lowercasedUTF8)
        }
    }

    /// The dataset's numbers of the rows before `end` that are about the same accounts as these rows.
    func numbers(before end: Int, ofAccountsIn rows: [DatasetRows.Row]) throws -> [Int] {
        try sql.run("CREATE INDEX IF NOT EXISTS answers_hash ON answers(hash, row)")
        return try Set(rows.compactMap(\.row.accountHash)).flatMap { hash in
            try sql.all("SELECT row FROM answers WHERE hash = ? AND row < ?", hash, end) { try $0[0] as Int }
        }
    }

    /// The place and the cells of the row that has this number in the dataset; `nil` if it is gone.
    func find(row number: Int) throws -> (place: Int, cells: JoinedCells)? {
        try sql.first("SELECT number, cells FROM answers WHERE row = ?", number) { row in
            try (place: row[0] as Int, cells: JoinedCells(bytes: row[1]))
        }
    }

    package func rows(numbered numbers: [Int]) throws -> [ShownRow] {
        try numbers.compactMap { number in
            try sql.first("SELECT row, cells, account, look FROM answers WHERE number = ?", number) { row in
                try ShownRow(
                    number: row[0], cells: JoinedCells(bytes: row[1]).all, account: row[2],
                    look: (row[3] as [UInt8]?).map { try RowLook(encoded: $0) })
            }
        }
    }
}

extension AnswerCopy {
    /// For a listing that begins at row `first`: adds those accounts of these rows that its earlier pages have had.
    package nonisolated func addOffered(
        before first: Int, among rows: [DatasetRows.Row], by filter: RowFilter, to offered: inout OfferedAccounts,
        reading reader: DatasetRows
    ) async throws {
        for (_, row) in try await reader.rows(numbered: numbers(before: first, ofAccountsIn: rows)) {
            _ = filter.omission(of: row.withMergedValues, after: &offered)
        }
    }
}

extension String {
    /// The bytes of `lowercased()`. That method is several times slower, because it looks up ASCII letters too.
    var lowercasedUTF8: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(utf8.count)
        for scalar in unicodeScalars {
            guard scalar.isASCII else {
                bytes += scalar.properties.lowercaseMapping.utf8
                continue
            }
            bytes.append(UInt8(scalar.value) | (("A"..."Z").contains(scalar) ? 0x20 : 0))
        }
        return bytes
    }
}

/// The cells of a row, in a form from which one can be read without the others: its kind, its text, and an end mark.
struct JoinedCells: Sendable {
    /// UTF-8 never has this byte.
    private static let end: UInt8 = 0xFF

    let bytes: [UInt8]

    init(bytes: [UInt8]) { self.bytes = bytes }

    init(_ cells: [Cell]) {
        var joined: [UInt8] = []
        joined.reserveCapacity(cells.reduce(0) { $0 + $1.text.utf8.count + 2 })
        for cell in cells {
            joined.append(cell.kind.rawValue)
            joined.append(contentsOf: cell.text.utf8)
            joined.append(Self.end)
        }
        bytes = joined
    }

    subscript(column: Int) -> String {
        var start: Int = 0
        for _ in 0..<column { start = endOfCell(at: start) + 1 }
        return String(decoding: bytes[start + 1..<endOfCell(at: start)], as: UTF8.self)
    }

    var all: [Cell] {
        bytes.split(separator: Self.end).map {
            Cell(String(decoding: $0.dropFirst(), as: UTF8.self), kind: $0.first.flatMap(Cell.Kind.init) ?? .text)
        }
    }

    private func endOfCell(at start: Int) -> Int {
        var position: Int = start
        while bytes[position] != Self.end { position += 1 }
        return position
    }
}
