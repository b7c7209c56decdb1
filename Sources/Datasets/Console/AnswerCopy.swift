import API
import Coding
import ShardMessages
import ShardStore
import Tables

/// A dataset's answer table in a temporary database. Going through it is far faster than asking the shards again.
package actor AnswerCopy {
    /// The conditions that the database can test.
    package struct Conditions: Sendable {
        package var only: RowFilter.Answers?
        package var flags: Set<AnswerFlag> = []
        package var changedSince: Timestamp?
        /// The text to search for. Letter case does not count.
        package var text: String?

        package init(
            only: RowFilter.Answers? = nil, flags: Set<AnswerFlag> = [], changedSince: Timestamp? = nil,
            text: String? = nil
        ) {
            self.only = only
            self.flags = flags
            self.changedSince = changedSince
            self.text = text
        }
    }

    struct Row: Sendable {
        let number: Int
        let verdict: Values.Verdict?
        let canWrite: Bool?
        let cells: JoinedCells
    }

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

    package init(of record: DatasetRecord, in folder: String) throws {
        let table = AnswerTable(of: record)
        self.table = table
        keys = TableWriter.keys(for: table.headings)
        searchedColumns =
            record.headings.indices
            + zip(record.headings.count..., table.addedHeadings).filter { Self.searched.contains($1.column) }.map(\.0)
            + (record.hasNotes ? [table.headings.count - 1] : [])
        values = record.headings.indices.map { $0 == record.accountColumn ? nil : [] }
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE answers(number INTEGER PRIMARY KEY, verdict INTEGER, flags INTEGER, changed INTEGER,
                    account TEXT, look BLOB, cells BLOB, canWrite INTEGER);
                CREATE TABLE searched(number INTEGER PRIMARY KEY, words BLOB);
                """)
    }

    package func add(_ rows: [AnswerRow]) throws {
        for row in rows.lazy.map(\.withMergedValues) {
            let cells: [Cell] = table.cells(of: row)
            for column in values.indices where values[column]?.contains(cells[column].text) == false {
                let isFull: Bool =
                    values[column]?.count == Self.choicesPerColumn || cells[column].text.utf8.count > Self.longestChoice
                if isFull { values[column] = nil } else { values[column]?.insert(cells[column].text) }
            }
            for flag in row.flags { flags[flag.rawValue, default: 0] += 1 }
            try sql.run(
                "INSERT INTO answers VALUES(?, ?, ?, ?, ?, ?, ?, ?)", count, Int(row.answer?.verdict?.rawValue ?? 0),
                Self.mask(of: row.flags), row.lastChange.at?.milliseconds,
                row.answer.map { ($0.currentName ?? $0.user.screenName.withoutVariant).folded }, row.look?.encoded(),
                JoinedCells(cells).bytes, row.reach.canWrite)
            count += 1
        }
    }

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
        if conditions.text != nil { try makeSearchable(before: first + Self.rowsAtOnce) }
        let verdicts: Int = conditions.only?.verdicts.reduce(0) { $0 | 1 << Int($1.rawValue) } ?? -1
        let hidesDoubtful: Bool = conditions.only != nil && !conditions.flags.contains(.doubtful)
        return try sql.all(
            """
            SELECT number, verdict, cells, canWrite FROM answers WHERE number >= ?1 AND number < ?2
                AND ((1 << verdict) & ?3 OR ?7 AND canWrite) AND flags & ?8 = 0
                AND flags & ?4 = ?4 AND (?5 IS NULL OR changed >= ?5)
                AND (?6 IS NULL OR (SELECT instr(words, ?6) FROM searched WHERE searched.number = answers.number))
            """, first, first + Self.rowsAtOnce, verdicts, Self.mask(of: conditions.flags),
            conditions.changedSince?.milliseconds, conditions.text?.lowercasedUTF8, conditions.only?.canWrite == true,
            Self.mask(of: hidesDoubtful ? [.doubtful] : [])
        ) {
            try Row(
                number: $0[0], verdict: Values.Verdict(rawValue: UInt8($0[1] as Int)), canWrite: $0[3],
                cells: JoinedCells(bytes: $0[2]))
        }
    }

    /// Stores the rows' text in lower case. That is left to the first search, because most copies are never searched.
    private func makeSearchable(before end: Int) throws {
        let rows: [[UInt8]] = try sql.all(
            "SELECT cells FROM answers WHERE number >= ? AND number < ? ORDER BY number", searchableRows, end
        ) { try $0[0] }
        for bytes in rows {
            let cells: [Cell] = JoinedCells(bytes: bytes).all
            let words: String = searchedColumns.map { cells[$0].text }.joined(separator: "\n")
            try sql.run("INSERT INTO searched VALUES(?, ?)", searchableRows, words.lowercasedUTF8)
            searchableRows += 1
        }
    }

    package func rows(numbered numbers: [Int]) throws -> [(cells: [Cell], account: String?, look: RowLook?)] {
        try numbers.compactMap { number in
            try sql.first("SELECT cells, account, look FROM answers WHERE number = ?", number) { row in
                try (JoinedCells(bytes: row[0]).all, row[1], (row[2] as [UInt8]?).map { try RowLook(encoded: $0) })
            }
        }
    }

    private static func mask(of flags: Set<AnswerFlag>) -> Int {
        flags.reduce(0) { $0 | 1 << (AnswerFlag.allCases.firstIndex(of: $1) ?? 0) }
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
