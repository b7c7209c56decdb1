import AnswerRules
import CommandIO
import Cryptography
import Files
import Foundation
import ShardMessages
import Tables
import Values

import struct CheckClient.GroupReading

/// The rows of a check, for one column of accounts: those of a file, the members of a group, or both in an update.
struct CheckInput: Sendable {
    let layout: TableLayout
    let options: ReadingOptions
    /// SHA-256 of the file, or of the groups' saved pages.
    let digest: [UInt8]
    /// A private copy of the file, which cannot change between passes; `nil` for a group.
    private(set) var file: ScratchFile?
    /// The number of rows, without totals.
    private(set) var rows: Int = 0
    /// Whether a row has an earlier answer from a platform that charges.
    private(set) var hasPaidAnswers: Bool = false
    /// The lines that have the flag `doNotContact`, and those that have `contactedElsewhere`.
    private(set) var markedLines: [Int] = [], linesContactedElsewhere: [Int] = []
    private(set) var survey: RecordSurvey = RecordSurvey(for: .answers)
    /// Whether a row has an id that may not belong to its name.
    private(set) var hasUnprovenIDs: Bool = false
    /// The number of rows that an update adds.
    private(set) var newRows: Int = 0
    /// Identifies the download of an update, and the rows that are left out, so that work for other rows is not resumed.
    private(set) var reading: String?
    private(set) var departures: Departures?
    /// Set if the answers have the column `groups`.
    private(set) var titles: GroupTitles?
    /// The rows that `--except` leaves out before any look-up.
    private(set) var excepted: Int = 0
    private(set) var exceptedAccounts: AccountSet = AccountSet()
    private var exceptedLines: Set<Int> = []
    private var roster: GroupRoster?
    /// The file's rows, if they are kept in memory.
    private var heldRows: [[InputRow]]?
    /// The number of the file's rows with an account on each platform.
    private var byPlatform: [Platform: Int] = [:]
    /// The first paid answer whose date cannot be read.
    private var undated: (line: Int, cell: String)?

    var accounts: Int { byPlatform.values.reduce(0, +) }
    /// The platform of most of its accounts.
    private var platform: Platform? { Platform.allCases.max { accounts(on: $0) < accounts(on: $1) } }

    func accounts(on platform: Platform) -> Int { byPlatform[platform] ?? 0 }

    var heading: String { layout.headings[layout.accountColumn] }
    /// Whether all rows come from a group's pages, and none from the owner's file.
    var isOfPages: Bool { file == nil }

    /// Reads and validates a file.
    ///
    /// - Parameters:
    ///   - first: the same file, read for another column. Standard input can be read only once.
    ///   - scratchFolder: where the copy is kept, in a file without a name.
    ///   - holdsRows: keeps the rows of a small table in memory, for an update.
    init(
        _ source: SourceOptions, sharing first: CheckInput? = nil, scratchFolder: String, holdsRows: Bool = false,
        each: ([TableRow]) -> Void = { _ in }
    ) async throws {
        var options = ReadingOptions(purpose: .dataset, choices: source.choices, scratchFolder: scratchFolder)
        options.followsRenames = true
        self.options = options
        var hash = SHA256()
        var byPlatform: [Platform: Int] = [:]
        var found: (rows: Int, hasPaid: Bool, marked: [Int], elsewhere: [Int]) = (0, false, [], [])
        var undated: TableRow?
        var survey = RecordSurvey(for: source.choices.recordUse)
        var hasUnprovenIDs: Bool = false
        var held: HeldRows? = holdsRows ? HeldRows(ofFile: source.file) : nil
        do {
            let copy: ScratchFile = try first?.file ?? .nameless(in: scratchFolder)
            let lists: ScratchFile? =
                first == nil ? try await XArchive.lists(at: source.file, scratchFolder: scratchFolder) : nil
            defer { withExtendedLifetime(lists) {} }
            var chunks: FileChunks =
                try (first?.file ?? lists).map { try FileChunks(rewinding: $0.number) } ?? FileChunks(at: source.file)
            if first == nil {
                chunks.each = { chunk in
                    hash.update(chunk)
                    try copy.write(chunk)
                }
            }
            layout = try await TableReader.read(chunks, options) { soFar, rows in
                let flagColumns: [Int] = soFar.columnsWithMarks
                found.rows += rows.count { !$0.isBesideList }
                found.marked += rows.filter { $0.lasting.marks.contains(.doNotContact) }.map(\.line)
                found.elsewhere += rows.filter { $0.isContactedElsewhere(alsoBy: flagColumns) }.map(\.line)
                undated = undated ?? rows.first(where: Self.hasUndatedPaidAnswer)
                survey.add(rows, of: soFar)
                hasUnprovenIDs = hasUnprovenIDs || rows.contains(where: \.hasUnprovenID)
                found.hasPaid = found.hasPaid || rows.contains(where: Self.hasPaidAnswer)
                for user in rows.compactMap(\.user) { byPlatform[user.screenName.platform, default: 0] += 1 }
                held?.append(rows)
                each(rows)
            }
            guard !byPlatform.isEmpty else { throw TableError.noAccount(in: layout) }
            file = copy
        } catch let error as TableError {
            throw CommandFailure(source.name, error)
        }
        digest = first?.digest ?? hash.finalize()
        self.byPlatform = byPlatform
        self.hasUnprovenIDs = hasUnprovenIDs
        self.survey = survey
        heldRows = held?.batches
        self.undated = undated.map { ($0.line, $0.earlier?.checkedAt ?? "") }
        (rows, hasPaidAnswers, markedLines, linesContactedElsewhere) = found
    }

    /// Reads a file for each of its columns of accounts, which count from 0.
    static func columns(of source: SourceOptions, each: (Int, [TableRow]) -> Void = { _, _ in }) async throws
        -> [CheckInput]
    {
        var inputs: [CheckInput] = []
        for number in 0..<max(1, source.columns.count) {
            var one: SourceOptions = source
            one.choices.column = source.columns.dropFirst(number).first
            let input = try await CheckInput(one, sharing: inputs.first, scratchFolder: KeptWork.parent()) {
                each(number, $0)
            }
            for other in inputs { try input.requireCompatible(with: other) }
            inputs.append(input)
        }
        try requireClearRecords(in: inputs, of: source)
        return inputs
    }

    /// - Parameter inputs: the same file, read for each column of accounts.
    static func requireClearRecords(in inputs: [CheckInput], of source: SourceOptions) throws {
        var survey: RecordSurvey = inputs[0].survey
        for other in inputs.dropFirst() { survey.merge(other.survey) }
        let lacksContacts: Bool =
            source.needsContacts && !RecordColumns(of: inputs[0].layout).hasContacts
            && inputs.allSatisfy(\.linesContactedElsewhere.isEmpty)
        let mayHaveContacts: Bool = !survey.question.contacted.isEmpty
        let fault: String =
            "--not-contacted would leave nobody out, because the list has no column contactedAt or contacted; name "
            + "yours with --contacted-column. If you have written to nobody yet, add an empty one, or leave "
            + "--not-contacted out"
        let refusals: [TableError?] =
            [survey.refusal(also: lacksContacts && !mayHaveContacts ? fault : nil)]
            + inputs.dropFirst().map { $0.survey.refusal() }
        guard let refusal = refusals.compactMap(\.self).first else { return }
        var failure = CommandFailure(source.name, refusal)
        failure.needsContacts = lacksContacts
        throw failure
    }

    /// The members of a group as a new table; `nil` if the source is no group.
    init?(ofGroup group: SourceFile) async throws {
        guard let roster = group.roster else { return nil }
        var layout = TableLayout(headings: Member.headings(withTexts: !group.source.details), accountColumn: 0)
        layout.notes.idColumn = group.source.choices.idColumn
        layout.notes.encoding = "UTF-8"
        self.layout = layout
        options = ReadingOptions(purpose: .dataset, scratchFolder: try KeptWork.parent())
        digest = try await Self.digest(ofFiles: group.pages)
        self.roster = roster
        rows = await roster.withoutRow
        titles = group.source.origin.groups?.areSeveral == true ? group.group?.titles : nil
        let left: Set<UInt64> = await roster.excepted
        excepted = left.count
        exceptedAccounts = await roster.exceptedAccounts
        reading = left.isEmpty ? nil : "except \(left.reduce(0, ^))"
    }

    /// Leaves out the rows of a file that have an excluded account in any column.
    ///
    /// - Parameter inputs: the same file, read for each column of accounts.
    static func leaveOut(_ exclusions: Exclusions, of inputs: inout [CheckInput]) async throws {
        var lines: Set<Int> = []
        var accounts = AccountSet()
        for input in inputs {
            try await input.forEachBatch { rows in
                for row in rows {
                    guard let account = KnownAccount(row.table), exclusions.cover(account) else { continue }
                    lines.insert(row.table.line)
                    accounts.insert(account)
                }
            }
        }
        guard !lines.isEmpty else { return }
        let hash: UInt64 = lines.reduce(0) { $0 ^ GroupReading.hash(ofID: String($1)) }
        for column in inputs.indices {
            inputs[column].exceptedLines = lines
            inputs[column].exceptedAccounts = accounts
            inputs[column].excepted = lines.count
            inputs[column].rows -= lines.count
            inputs[column].reading = "except \(hash)"
        }
    }

    /// The file's rows with a new reading of their group.
    func joined(
        with roster: GroupRoster, newcomers: Int, reading: [UInt8], departures: Departures?, titles: GroupTitles?
    ) async throws -> CheckInput {
        var input: CheckInput = self
        input.roster = roster
        input.newRows = newcomers
        input.reading = reading.map(String.init).joined(separator: " ")
        input.departures = departures
        input.titles = titles
        for (number, batch) in (heldRows ?? []).enumerated() {
            let rows: [InputRow] = try await input.withMembers(batch.map(\.table))
            input.heldRows?[number] = rows
        }
        return input
    }

    private static func hasPaidAnswer(_ row: TableRow) -> Bool {
        guard let user = row.user, row.earlier != nil, row.wasAnswered else { return false }
        return user.screenName.platform.definition.terms.centsPerUser > 0
    }

    private static func hasUndatedPaidAnswer(_ row: TableRow) -> Bool {
        hasPaidAnswer(row) && row.earlier.map { !$0.checkedAt.isEmpty && Timestamp($0.checkedAt) == nil } == true
    }

    /// - Throws: if a date that cannot be read would decide which accounts are paid for.
    func requireDates(for plan: CheckPlan) throws {
        guard let (line, cell) = undated, plan.source.checkerTokenFile != nil, plan.graph == nil else { return }
        let paid: Int = byPlatform.filter { $0.key.definition.terms.centsPerUser > 0 }.values.reduce(0, +)
        let isLimited: Bool = plan.source.limitForRows.map { $0 < paid || plan.source.questions != [.dm] } ?? false
        guard plan.maxAgeSeconds != nil || isLimited else { return }
        throw CommandFailure(
            "nothing was checked, because \(plan.maxAgeSeconds == nil ? "--limit" : "--max-age") needs the age of "
                + "each answer, and \(TableError.quoted(cell)) in \(layout.place(of: .checkedAt, line: line)) of "
                + "\(plan.source.name) \(CellDate(cell) == .ambiguous ? "could be two days" : "is not a date that dmcheck can read"); "
                + "write that column's dates with the year first, as YYYY-MM-DD, or empty those that you do not know")
    }

    /// - Throws: unless the two columns can be checked together.
    func requireCompatible(with other: CheckInput) throws {
        let both: String = "\(TableError.quoted(other.heading)) and \(TableError.quoted(heading))"
        if let platform, platform == other.platform {
            throw WrongUsage(
                "The columns \(both) both hold accounts on \(platform.definition.title). Give --column once for each "
                    + "platform.")
        }
        guard rows == other.rows, layout.hasHeader == other.layout.hasHeader else {
            throw CommandFailure("the columns \(both) seem to begin in different rows; give --header-row N")
        }
    }

    /// The row's cell in the column `groups`; `nil` if there is no such column.
    ///
    /// - Parameter ties: the account's ties with the senders.
    func groups(of row: InputRow, ties: Ties? = nil, showsProfile: Bool = true) -> String? {
        titles.map { titles in
            departures?.groups(of: row, ties: ties, showsProfile: showsProfile)
                ?? titles.cell { row.member?.isListed(in: $0) == true }
        }
    }

    /// Reads all rows again, in order.
    ///
    /// - Parameter withExcepted: also gives the file's rows that `--except` leaves out.
    func forEachBatch(withExcepted: Bool = false, _ body: ([InputRow]) async throws -> Void) async throws {
        if let heldRows, excepted == 0 {
            for batch in heldRows {
                try Task.checkCancellation()
                try await body(batch)
            }
        } else if let file {
            _ = try await TableReader.read(FileChunks(rewinding: file.number), options.repeating(layout)) { _, all in
                let rows: [TableRow] =
                    withExcepted || excepted == 0 ? all : all.filter { !exceptedLines.contains($0.line) }
                try await body(withMembers(rows))
            }
        }
        var place: Int = 0
        while let (members, end) = try await roster?.newcomers(after: place) {
            place = end
            try await body(
                members.map { member in
                    let cells: [Cell] = member.cells(in: layout)
                    let row = TableRow(line: 0, cells: cells, user: member.answer.user)
                    return InputRow(table: row, member: member, isNewcomer: !isOfPages)
                })
        }
    }

    private func withMembers(_ rows: [TableRow]) async throws -> [InputRow] {
        let members: [Member?] = try await roster?.members(of: rows) ?? rows.map { _ in nil }
        return zip(rows, members).map { row, member in
            var row: TableRow = row
            if row.earlier?.roundedID != nil, let member { row.user?.accountID = member.answer.user.accountID }
            return InputRow(table: row, member: member)
        }
    }

    /// Refuses an updated table whose next reading would find other accounts than were written.
    func requireSameReading(of updated: ScratchFile, name: String) async throws {
        var found: Int = 0
        let read: TableLayout
        do {
            read = try await TableReader.read(FileChunks(rewinding: updated.number), options) { _, rows in
                found += rows.count { $0.user != nil }
            }
        } catch let error as TableError {
            throw CommandFailure("\(name) is unchanged, because it could not be read with the new rows", error)
        }
        guard found != accounts + newRows || read.accountColumn != layout.accountColumn else { return }
        throw CommandFailure(
            "\(name) is unchanged, because it would be read differently with the new rows; give --column the "
                + "heading of a column of names, and move any text below the list elsewhere")
    }

    /// SHA-256 of the files, one after the other.
    static func digest(ofFiles paths: [String]) async throws -> [UInt8] {
        var hash = SHA256()
        for path in paths { for try await chunk in try FileChunks(at: path) { hash.update(chunk) } }
        return hash.finalize()
    }
}
