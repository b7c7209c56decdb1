import API
import AnswerRules
import Coding
import ShardMessages
import ShardStore
import Tables
import Values

/// A dataset's answer table in a temporary database. Going through it is far faster than asking the shards again.
package actor AnswerCopy {
    /// The conditions that the database can test.
    package struct Conditions: Sendable {
        package var only: RowFilter.Answers?
        package var flags: Set<AnswerFlag> = []
        /// Both are compared with the dates as they are shown, as in ``RowFilter``.
        package var changedSince: Timestamp?
        package var leftSince: Timestamp?
        /// The texts that must all occur. Letter case does not count. A profile's address also finds that account's rows.
        package var texts: [String] = []

        package init() {}

        /// The words of a search. What stands between quotation marks is one phrase, and the last of them may be missing.
        package static func texts(inSearch search: String) -> [String] {
            let parts: [Substring] = search.split(omittingEmptySubsequences: false) { "\"“”„".contains($0) }
            return parts.enumerated().flatMap { index, part -> [String] in
                let words: [Substring] = part.split(whereSeparator: \.isWhitespace)
                // Most cells have a name without its @.
                return index.isMultiple(of: 2)
                    ? words.map { String($0.count > 1 ? $0.trimmingPrefix("@") : $0) } : [words.joined(separator: " ")]
            }.filter { !$0.isEmpty }
        }
    }

    struct Row: Sendable {
        /// Its place in the copy, from 0.
        let number: Int
        let verdict: Values.Verdict?
        let canWrite: Bool?
        /// See ``AnswerRow/isReachable``.
        let isReachable: Bool
        let isContacted: Bool
        fileprivate let mask: Int
        let cells: JoinedCells

        func has(_ flag: AnswerFlag) -> Bool { mask & AnswerCopy.bits[flag, default: 0] != 0 }
    }

    /// A row as it is shown.
    package struct ShownRow: Sendable {
        /// Its number in the dataset.
        let number: Int
        let cells: [Cell]
        let account: String?
        let look: RowLook?
    }

    fileprivate static let bits: [AnswerFlag: Int] = Dictionary(
        uniqueKeysWithValues: AnswerFlag.allCases.enumerated().map { ($1, 1 << $0) })
    /// A column with more distinct values than this gets no filter menu.
    private static let choicesPerColumn: Int = 50
    private static let longestChoice: Int = 200
    private static let rowsAtOnce: Int = 1000
    /// The added columns in which a search looks, besides the note.
    private static let searched: Set<AnswerColumn> = [.currentName, .displayName, .bio]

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
                    account TEXT, look BLOB, cells BLOB);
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
        try sql.run(
            "REPLACE INTO answers VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", place, number,
            row.answer?.user.accountID?.text, Int(row.answer?.verdict?.rawValue ?? 0), Self.mask(of: row.flags),
            row.lastChange.at?.onCalendar.milliseconds, row.leftAt?.time?.onCalendar.milliseconds,
            row.platformReach.canWrite,
            row.isReachable, row.contact.note.contactedAt != nil, row.accountName, look?.encoded(),
            JoinedCells(cells).bytes)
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
        for (number, row) in rows {
            guard let place = places[number] else { continue }
            let before: Int = try sql.value("SELECT flags FROM answers WHERE number = ?", place) ?? 0
            for (flag, bit) in Self.bits where before & bit != 0 { flags[flag.rawValue, default: 0] -= 1 }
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

    /// Passes the rows that meet the conditions to `each`, in their order. Other tasks get their turn in between.
    nonisolated func scan(_ conditions: Conditions, each: ([Row]) async throws -> Void) async throws {
        for first in stride(from: 0, to: await count, by: Self.rowsAtOnce) {
            try Task.checkCancellation()
            try await each(rows(from: first, conditions))
        }
    }

    private func rows(from first: Int, _ conditions: Conditions) throws -> [Row] {
        let end: Int = min(count, first + Self.rowsAtOnce)
        if !conditions.texts.isEmpty, searchableRows < end {
            try makeSearchable(searchableRows..<end)
            searchableRows = end
        }
        try setWanted(conditions.texts.map { ($0.lowercasedUTF8, AccountCell.account(in: $0)?.folded) })
        let only: RowFilter.Answers? = conditions.only
        let verdicts: Int = only?.verdicts.reduce(0) { $0 | 1 << Int($1.rawValue) } ?? 0
        return try sql.all(
            """
            SELECT number, verdict, flags, canWrite, contacted, cells, reachable FROM answers
                WHERE number >= ?1 AND number < ?2
                AND ((1 << verdict) & ?3 OR ?4 AND canWrite) AND (?5 = 0 OR flags & ?5) AND flags & ?6 = ?6
                AND (?7 IS NULL OR changed >= ?7) AND (?8 IS NULL OR leftAt > ?8)
                AND NOT EXISTS(SELECT 1 FROM wanted CROSS JOIN searched
                    WHERE searched.number = answers.number AND NOT instr(words, text)
                        AND (wanted.account IN (answers.account, 'id:' || id)) IS NOT 1)
            """, first, end, only?.asksForAnswers == true ? verdicts : -1, only?.canWrite == true,
            Self.mask(of: only?.flags ?? []), Self.mask(of: conditions.flags),
            conditions.changedSince?.onCalendar.milliseconds,
            conditions.leftSince?.onCalendar.milliseconds
        ) { found in
            let mask: Int = try found[2]
            let isMarked: Bool = mask & Self.bits[.doNotContact, default: 0] != 0
            // Without senders there is no answer `canWrite` that a mark could change.
            let canWrite: Bool? = try Reach.canWrite(byPlatform: found[3] as Bool?, isMarked: isMarked && hasSenders)
            return try Row(
                number: found[0], verdict: Values.Verdict(rawValue: UInt8(found[1] as Int)),
                canWrite: canWrite, isReachable: found[6], isContacted: found[4], mask: mask,
                cells: JoinedCells(bytes: found[5]))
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

    private static func mask(of flags: Set<AnswerFlag>) -> Int { flags.reduce(0) { $0 | bits[$1, default: 0] } }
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
