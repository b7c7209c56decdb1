import Coordinator
import ShardMessages
import Tables
import Values

import struct API.ExportCounts

/// Reads the rows of a dataset in their order, by merging those of all shards.
///
/// It fails if the dataset is replaced or deleted meanwhile. It never skips a row.
package struct DatasetRows: Sendable {
    /// How much of the organisers' ticks, notes and marks the rows have.
    package enum Contacts: Sendable {
        /// For what people pass on, such as a graph.
        case omitted
        case included
        /// With the notes of other datasets.
        case withHistory
    }

    package typealias Row = (number: Int, row: AnswerRow)

    /// The range of row numbers that the shards are asked for at a time.
    private static let widths: ClosedRange<Int> = 16...2000

    /// A look at the first rows ends after so many, because reading all rows twice would double an export's time.
    private static let sampleRows: Int = 10_000
    /// So many look-ups are enough to judge a file's ids.
    private static let sampleIDs: Int = 500

    private let access: DatasetAccess
    private let record: DatasetRecord
    private let asOf: Timestamp?
    private let contacts: Contacts
    /// The number of the next row; `nil` at the end.
    package private(set) var position: Int?
    /// How many row numbers are requested at once. It adapts to the last answer, so that large rows are not read
    /// repeatedly.
    private var width: Int = 256
    /// Whether the file's ids mostly belong to other names; `nil` until a row's id has.
    private var areIDsInDoubt: Bool?

    package init(
        of record: DatasetRecord, from row: Int = 0, asOf: Timestamp? = nil, contacts: Contacts = .included,
        with access: DatasetAccess
    ) {
        self.access = access
        self.record = record
        self.asOf = asOf
        self.contacts = contacts
        position = row
    }

    /// The next rows with their numbers; `nil` after the last.
    package mutating func next(patiently: Bool = true) async throws -> [Row]? {
        guard var rows = try await nextPage(patiently: patiently) else { return nil }
        try await flagDoubtfulIDs(in: &rows)
        access.meter.advance(by: rows.count)
        return rows
    }

    /// The next rows that have ``AnswerRow/filed``; `nil` after the last. Their ids are not judged.
    mutating func nextWithWaitingContacts() async throws -> [Row]? {
        guard let first = position else { return nil }
        let page: AnsweredPage = try await access.run(QueryCall.rowsWithWaitingContacts(of: record.id, from: first))
        position = page.next
        return try await complete(page.rows)
    }

    private mutating func nextPage(patiently: Bool = true) async throws -> [Row]? {
        guard let first = position else { return nil }
        let page: AnsweredPage = try await access.run(
            QueryCall.rows(of: record.id, from: first, count: width, asOf: asOf), patiently: patiently)
        position = page.next
        width = min(max(Self.widths.lowerBound, 2 * ((page.next ?? first) - first)), Self.widths.upperBound)
        return try await complete(page.rows)
    }

    /// The rows with these numbers that exist, in ascending order. The cost does not grow with the dataset.
    func rows(numbered numbers: [Int]) async throws -> [Row] {
        var found: [AnsweredRow] = []
        var rest: [Int] = Set(numbers).sorted()
        while !rest.isEmpty {
            let page: AnsweredPage = try await access.run(
                QueryCall.rows(of: record.id, numbered: rest), patiently: false)
            found += page.rows
            rest.removeAll { $0 < page.next ?? .max }
        }
        var (reader, rows): (DatasetRows, [Row]) = (self, try await complete(found))
        try await reader.flagDoubtfulIDs(in: &rows)
        return rows
    }

    /// A row whose id has not led to its name is doubtful, if that is so for most of the file's rows.
    private mutating func flagDoubtfulIDs(in rows: inout [Row]) async throws {
        let strays: [Int] = rows.indices.filter { rows[$0].row.idFinding ?? .sameName != .sameName }
        guard !strays.isEmpty else { return }
        if areIDsInDoubt == nil { areIDsInDoubt = try await judgeIDs(beside: rows) }
        guard areIDsInDoubt == true else { return }
        for place in strays { rows[place].row.answer?.flags.insert(.doubtful) }
    }

    /// - Parameter rows: they count too if the first rows have too few answers.
    private func judgeIDs(beside rows: [Row]) async throws -> Bool {
        var findings: [IDDoubt.Finding] = []
        var sample = DatasetRows(of: record, asOf: asOf, contacts: .omitted, with: access)
        while findings.count < Self.sampleIDs, sample.position ?? 0 < Self.sampleRows,
            let page = try await sample.nextPage()
        {
            findings += page.compactMap(\.row.idFinding)
        }
        findings += rows.filter { $0.number >= sample.position ?? .max }.compactMap(\.row.idFinding)
        var doubt = IDDoubt()
        for finding in findings.prefix(Self.sampleIDs) { doubt.count(finding) }
        return doubt.isRaised
    }

    /// Rows are large, so the loops here and in the callers use them in place.
    private func complete(_ answered: consuming [AnsweredRow]) async throws -> [Row] {
        var answered: [AnsweredRow] = answered
        try await joinHistories(of: &answered)
        let ids: [AccountID?] = answered.indices.map { answered[$0].answer?.user.accountID }
        var found: ArraySlice<Contact> = try await contacts(of: ids.compactMap(\.self))[...]
        let groups = GroupColumn(of: record.terms?.group)
        return try answered.indices.map { place in
            var row = try AnswerRow(answered[place], of: record, groupColumn: groups)
            if contacts != .omitted { row.take((ids[place] == nil ? nil : found.popFirst()) ?? Contact()) }
            return (answered[place].number, row)
        }
    }

    private func contacts(of accounts: [AccountID]) async throws -> [Contact] {
        guard contacts != .omitted else { return [] }
        return try await access.contacts(of: accounts, in: record, withHistory: contacts == .withHistory)
    }

    /// A shard answers from the last checks of its own user only. The whole history is needed in two cases: if the user
    /// has aliases, and to tell since when an account is gone, because the check of any question may have found that.
    private func joinHistories(of rows: inout [AnsweredRow]) async throws {
        let places: [Int] = rows.indices.filter { place in
            guard let answer = rows[place].answer, !rows[place].users.isEmpty else { return false }
            return rows[place].users.count > 1 || asOf == nil && !answer.showsProfile && answer.previousVerdict != nil
        }
        guard !places.isEmpty else { return }
        let histories: [AccountHistory] = try await AccountFinder(access: access).histories(
            of: places.map { rows[$0].users }, since: .never, asOf: asOf)
        let questions: [Question] = asOf.flatMap { record.terms?.questions(asOf: $0) } ?? record.questions
        for (place, history) in zip(places, histories) {
            guard var answer = rows[place].answer else { continue }
            if asOf != nil { history.setPastState(of: &answer, asking: questions) }
            if questions.contains(.dm) { history.setLastChange(of: &answer) }
            rows[place].answer = answer
        }
    }

    /// Finds the columns of counts from the first rows.
    private func countColumns() async throws -> CountColumns {
        var counts = CountColumns(headings: record.headings, excluding: [record.accountColumn])
        var sample: DatasetRows = self
        while !counts.isEmpty, sample.position ?? 0 < Self.sampleRows, let rows = try await sample.nextPage() {
            for (_, row) in rows where row.answer != nil { counts.examine(row.ownCells) }
        }
        return counts
    }

    /// Writes the remaining rows as an answer table.
    @discardableResult
    package consuming func writeTable(
        _ format: TableFormat, keeping filter: RowFilter, to write: ([UInt8]) async throws -> Void
    )
        async throws -> ExportCounts
    {
        let table = AnswerTable(of: record)
        let writer = try TableWriter(
            format, headings: table.headings, accountColumns: [record.accountColumn],
            scratchFolder: access.environment.scratchFolder)
        let numberColumns: CountColumns? = format == .xlsx ? try await countColumns() : nil
        try await access.beginStage(upTo: 1, over: record)
        var counted = ExportCounts()
        var offered = OfferedAccounts()
        while var rows = try await next() {
            try Task.checkCancellation()
            var (cells, looks): ([[Cell]], [RowLook?]) = ([], [])
            for place in rows.indices {
                if filter.leavesRowsOut { rows[place].row.fillMergedValues() }
                if let omission = filter.omission(of: rows[place].row, after: &offered) {
                    counted.count(omission)
                    continue
                }
                counted.count(rows[place].row)
                let plain: [Cell] = table.cells(of: rows[place].row)
                cells.append(numberColumns?.withNumbers(plain) ?? plain)
                looks.append(rows[place].row.look)
            }
            let bytes: [UInt8] = try writer.add(cells, looks: looks)
            if !bytes.isEmpty { try await write(bytes) }
        }
        try await writer.finish(write)
        return counted
    }
}
