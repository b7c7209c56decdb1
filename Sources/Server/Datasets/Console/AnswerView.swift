import API
import AnswerRules
import Foundation
import ShardMessages
import ShardStore
import Tables
import Values

/// A filtered and sorted view of an answer table. Only the ``OfferedAccounts`` of a work list are held in memory.
package struct AnswerView: Sendable {
    package let copy: AnswerCopy
    package var filter: RowFilter = RowFilter()
    /// The texts that must all occur. Letter case does not count. A profile's address also finds that account's rows.
    package var texts: [String] = []
    /// The text that a row must have in these columns.
    package var cells: [Int: String] = [:]
    /// The name that a row must have in its cell `via`.
    package var sender: String?
    /// The title that a row must have in its cell `groups`.
    package var groupTitle: String?
    package var sortColumn: Int?
    package var isDescending: Bool = false
    package var groupColumn: Int?

    private let viaColumn: Int?, titlesColumn: Int?

    package init(of copy: AnswerCopy) {
        self.copy = copy
        let table: AnswerTable = copy.table
        func position(of column: AnswerColumn) -> Int? {
            table.addedNames.firstIndex(of: column.rawValue).map { table.headings.count - table.addedNames.count + $0 }
        }
        viaColumn = position(of: .via)
        titlesColumn = position(of: .groups)
    }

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

    /// How many matching rows do not sort after the row with this number; 0 if that row is gone.
    ///
    /// Rows leave a work list while it is read, so a page that began at a fixed position would skip or repeat some.
    package func position(afterRow number: Int) async throws -> Int {
        guard let last = try await copy.find(row: number) else { return 0 }
        let lastKey: [UInt8] = key(of: last.cells)
        var position: Int = 0
        var offered = OfferedAccounts()
        try await copy.scan(having: texts) { rows in
            for row in rows where shows(row, after: &offered) {
                let own: [UInt8] = key(of: row.cells)
                let isPassed: Bool = own == lastKey ? row.number <= last.place : own.lexicographicallyPrecedes(lastKey)
                if isPassed { position += 1 }
            }
        }
        return position
    }

    /// The matching rows at these positions, with the counts of all.
    package func page(_ positions: Range<Int>, scratchFolder: String) async throws -> DatasetView {
        let order = try RowOrder(keeping: positions.upperBound, in: scratchFolder)
        var view = DatasetView(headingsOf: copy.table)
        var groups = Groups()
        var leftOut = DatasetView.LeftOut()
        var (offered, inWorkList, writable) = (OfferedAccounts(), OfferedAccounts(), OfferedAccounts())
        view.writable = 0
        var byContact = DatasetView.ByContact()
        let (worklist, contacted, all) = (tab(isWorkList: true), tab(contacted: true), tab())
        try await copy.scan(having: texts) { rows in
            for row in rows where matches(row) {
                if worklist.omission(of: row.summary, after: &inWorkList) == nil { byContact.worklist += 1 }
                if RowFilter.writable.omission(of: row.summary) == nil, !writable.repeats(row.summary) {
                    view.writable? += 1
                }
                if contacted.omission(of: row.summary) == nil { byContact.contacted += 1 }
                if all.omission(of: row.summary) == nil { byContact.all += 1 }
                if let omission = filter.omission(of: row.summary, after: &offered) {
                    leftOut.count(omission)
                    continue
                }
                view.matching += 1
                try order.add(key(of: row.cells), number: row.number)
                guard let groupColumn else { continue }
                let cell: String = row.cells[groupColumn]
                for value in groupColumn == titlesColumn && !cell.isEmpty ? GroupTitles.titles(in: cell) : [cell] {
                    groups.count(row, under: value)
                }
            }
        }
        let numbers: [Int] = try order.next(positions.count, skipping: positions.lowerBound)
        view.rows = try await copy.rows(numbered: numbers).map { row in
            .with {
                $0.number = row.number
                $0.cells = row.cells.map(\.text)
                $0.account = row.account
            }
        }
        (view.total, view.flags, view.choices) = await (copy.count, copy.flags, copy.choices)
        view.groups = groups.largest
        view.byContact = byContact
        if filter.holdsRowsBack { view.leftOut = leftOut }
        return view
    }

    /// Writes all matching rows as an answer table.
    package func write(
        _ format: TableFormat, scratchFolder: String, showingOn meter: WorkMeter,
        to write: ([UInt8]) async throws -> Void
    ) async throws {
        var count: Int = 0
        let order = try RowOrder(keeping: .max, in: scratchFolder)
        var offered = OfferedAccounts()
        try await copy.scan(having: texts) { rows in
            for row in rows where shows(row, after: &offered) {
                try order.add(key(of: row.cells), number: row.number)
                count += 1
            }
        }
        meter.begin(upTo: 1, units: count)
        let writer = try TableWriter(format, headings: copy.table.headings, scratchFolder: scratchFolder)
        while case let numbers = try order.next(500), !numbers.isEmpty {
            let rows = try await copy.rows(numbered: numbers)
            let bytes: [UInt8] = try writer.add(rows.map(\.cells), looks: rows.map(\.look))
            if !bytes.isEmpty { try await write(bytes) }
            meter.advance(by: numbers.count)
        }
        try await writer.finish(write)
    }

    private func matches(_ row: AnswerCopy.Row) -> Bool {
        if let sender, let viaColumn, !row.cells[viaColumn].split(separator: " ").contains(sender[...]) { return false }
        if let groupTitle, let titlesColumn, !GroupTitles.titles(in: row.cells[titlesColumn]).contains(groupTitle) {
            return false
        }
        return cells.isEmpty || cells.allSatisfy { row.cells[$0.key] == $0.value }
    }

    private func shows(_ row: AnswerCopy.Row, after offered: inout OfferedAccounts) -> Bool {
        filter.omission(of: row.summary) == nil && matches(row)
            && filter.omission(of: row.summary, after: &offered) == nil
    }

    /// The filter of one of the console's tabs, which differ only in whom they show of the matching rows.
    private func tab(isWorkList: Bool = false, contacted: Bool = false) -> RowFilter {
        var tab: RowFilter = filter
        tab.reachable = isWorkList
        tab.notContacted = isWorkList
        tab.contacted = contacted
        return tab
    }

    private func key(of cells: JoinedCells) -> [UInt8] {
        sortColumn.map { SortKey.of(cells[$0], isDescending: isDescending) } ?? []
    }
}

extension DatasetView {
    fileprivate init(headingsOf table: AnswerTable) {
        self.init()
        headings = TableWriter.keys(for: table.headings)
        added = Dictionary(uniqueKeysWithValues: zip(table.addedNames, headings.suffix(table.addedNames.count)))
    }

    /// A view without counts. It has the rows with these numbers, in that order, as the shards have them now.
    ///
    /// - Parameter filter: leaves out those who must not be written to, since a copy may lack the last ticks and marks.
    package init(
        rows numbers: [Int], of record: DatasetRecord, respecting filter: RowFilter = RowFilter(),
        with access: DatasetAccess
    ) async throws {
        let table = AnswerTable(of: record)
        self.init(headingsOf: table)
        accountColumn = headings[record.accountColumn]
        let reader = DatasetRows(of: record, contacts: .withHistory, with: access)
        let read: [DatasetRows.Row] = try await reader.rows(numbered: numbers)
        let found = Dictionary(uniqueKeysWithValues: read.map { ($0.number, $0.row) })
        rows = numbers.compactMap { number in
            guard let row = found[number]?.withMergedValues, filter.reasonNotToWrite(to: row) == nil else { return nil }
            var shown = Row()
            shown.number = number
            shown.cells = table.cells(of: row).map(\.text)
            shown.account = row.accountName
            if row.remarks.unknownFlag != nil { shown.unknownWord = true }
            shown.contact = row.answer?.user.accountID == nil ? nil : DatasetNote(row.contact)
            return shown
        }
    }
}

/// Sort keys whose byte order is the order that people expect: numbers, then texts, then empty cells.
private enum SortKey {
    /// Only this many bytes of a text are compared. Texts that are equal that far keep the order of their rows.
    private static let textBytes: Int = 300

    /// Letter case and accents do not count.
    static func of(_ text: String, isDescending: Bool) -> [UInt8] {
        guard !text.isEmpty else { return [2] }
        let flip: UInt8 = isDescending ? 0xFF : 0
        if text.utf8.allSatisfy({ (UInt8(ascii: "+")...UInt8(ascii: "9")).contains($0) }), let number = Double(text) {
            // A long id differs from the next one only in digits that a `Double` loses.
            let rest: UInt64 = number < 1e15 ? 0 : UInt64(text) ?? 0
            let bits: UInt64 = number < 0 ? ~number.bitPattern : number.bitPattern | 1 << 63
            return [0] + withUnsafeBytes(of: (bits.bigEndian, rest.bigEndian)) { $0.map { $0 ^ flip } }
        }
        let isASCII: Bool = text.utf8.allSatisfy { $0 < 0x80 }
        let plain: [UInt8] = (isASCII ? text : withoutAccents(text)).lowercasedUTF8
        return [1] + plain.prefix(textBytes).map { $0 ^ flip } + [flip]
    }

    private static func withoutAccents(_ text: String) -> String {
        let scalars = String(text.prefix(textBytes)).decomposedStringWithCanonicalMapping.unicodeScalars
        return String(String.UnicodeScalarView(scalars.filter { !(0x300...0x36F).contains($0.value) }))
    }
}

/// A temporary database that sorts the numbers of rows by keys. Rows with equal keys stay in their order.
private final class RowOrder {
    private let sql: StatementCache
    private let wanted: Int
    private var added: Int = 0
    /// Rows with this key or a greater one are not stored, because enough rows sort before it.
    private var bound: [UInt8]?
    private var last: (key: [UInt8], number: Int) = ([0], -1)

    /// - Parameter wanted: only so many of the first rows will be read.
    init(keeping wanted: Int, in folder: String) throws {
        self.wanted = wanted
        sql = try .scratch(
            in: folder, tables: "CREATE TABLE sorted(key BLOB, number INTEGER, PRIMARY KEY(key, number)) WITHOUT ROWID;"
        )
    }

    /// Rows must be added in ascending order of `number`.
    func add(_ key: [UInt8], number: Int) throws {
        // The added byte makes every key non-empty, so that it sorts after the initial value of `last`.
        let key: [UInt8] = key + [0]
        if let bound, !key.lexicographicallyPrecedes(bound) { return }
        try sql.run("INSERT INTO sorted VALUES(?, ?)", key, number)
        added += 1
        guard added / 2 > max(wanted, 500) else { return }
        bound = try sql.value("SELECT key FROM sorted ORDER BY key, number LIMIT 1 OFFSET ?", wanted)
        added = 0
    }

    func next(_ count: Int, skipping: Int = 0) throws -> [Int] {
        let rows: [(key: [UInt8], number: Int)] = try sql.all(
            "SELECT key, number FROM sorted WHERE (key, number) > (?, ?) ORDER BY key, number LIMIT ? OFFSET ?",
            last.key, last.number, count, skipping
        ) { try ($0[0], $0[1]) }
        last = rows.last ?? last
        return rows.map(\.number)
    }
}

/// Counts verdicts by the value of a column.
private struct Groups {
    /// How many distinct values are counted, and how many are shown. The rest are counted as one group.
    private static let (counted, shown): (Int, Int) = (10_000, 100)
    private static let longestValue: Int = 500

    /// For each value of the column, the counts indexed by the verdict's raw value. Index 0 is for rows without a
    /// verdict.
    private var counts: [String?: [Int]] = [:]
    private var byCanWrite: [String?: Dataset.ByCanWrite] = [:]

    mutating func count(_ row: AnswerCopy.Row, under value: String) {
        let hasRoom: Bool =
            value.utf8.count <= Self.longestValue && (counts.count < Self.counted || counts[value] != nil)
        let key: String? = hasRoom ? value : nil
        counts[key, default: Array(repeating: 0, count: 16)][Int(row.summary.verdict?.rawValue ?? 0)] += 1
        if row.canWrite != nil { byCanWrite[key, default: Dataset.ByCanWrite()].count(row.canWrite) }
    }

    var largest: [DatasetView.Group] {
        let all: [DatasetView.Group] = counts.map { value, counts in
            var group = DatasetView.Group()
            group.value = value
            group.rows = counts.reduce(0, +)
            group.byCanWrite = byCanWrite[value]
            for verdict in Values.Verdict.allCases where counts[Int(verdict.rawValue)] > 0 {
                group.byVerdict[verdict.name] = counts[Int(verdict.rawValue)]
            }
            return group
        }
        let named: [DatasetView.Group] = all.filter { $0.value != nil }.sorted {
            ($1.rows, $0.value ?? "") < ($0.rows, $1.value ?? "")
        }
        var rest = DatasetView.Group()
        for group in named.dropFirst(Self.shown) + all.filter({ $0.value == nil }) {
            rest.rows += group.rows
            rest.byVerdict.merge(group.byVerdict, uniquingKeysWith: +)
            guard var sum = group.byCanWrite else { continue }
            sum.yes += rest.byCanWrite?.yes ?? 0
            sum.no += rest.byCanWrite?.no ?? 0
            rest.byCanWrite = sum
        }
        return named.prefix(Self.shown) + (rest.rows > 0 ? [rest] : [])
    }
}
