import CommandIO
import Datasets
import Files
import Foundation
import ShardMessages
import Tables
import Values

/// Writes the answers of a check beside the rows of its file: as a new table, or into a copy of the file.
struct CheckOutput: Sendable {
    /// Gives the answer for the next row of one column of accounts. Columns count from 0, in the order of `--column`.
    typealias Answer = (_ column: Int, InputRow) async throws -> AnswerRow

    /// What was left out of the table.
    struct Omissions {
        var rows: RowSelection
        /// Newcomers whose name or bio the file's code page cannot represent.
        var texts: Int = 0
        /// The length of a new table; `nil` for any other output.
        var remaining: Int?
        /// The first rows of the table, for the first column of accounts.
        var firstRows: [AnswerRow] = []
    }

    /// A row with its answers for every column of accounts, and the answer of the first column as it was found.
    private typealias AnsweredRow = (given: InputRow, answers: [AnswerCells], first: AnswerRow)

    /// The rows that are written together. Each is copied several times on its way, so this bounds the memory.
    private static let rowsPerWrite: Int = 200
    /// How many rows a terminal shows of a long table.
    private static let shownRows: Int = 20

    private let plan: CheckPlan
    /// The file, as it was read for each column of accounts.
    private let inputs: [CheckInput]
    private let exclusions: Exclusions
    private let contacted: ContactMarks
    private let sets: [AnswerHeadings]
    /// The columns of the first input that a new table keeps: all but the earlier answers of the other inputs.
    private let keptColumns: [Int]
    /// The format of a new table; `nil` for a copy of the file.
    private let format: TableFormat?
    /// Whether a person has typed some names, and reads the answers on the terminal.
    let isForReading: Bool
    /// What the owner should know about the file that is written.
    private(set) var advice: String?

    private var input: CheckInput { inputs[0] }

    /// - Throws: if a copy of the file is wanted, and would lose something.
    init(_ plan: CheckPlan, _ inputs: [CheckInput], of origin: RowSource, without exclusions: Exclusions = Exclusions())
        async throws
    {
        let layout: TableLayout = inputs[0].layout
        let replaced = Set(inputs.flatMap(\.layout.answerPositions))
        let keptColumns: [Int] = layout.filePositions.enumerated().filter { !replaced.contains($1) }.map(\.offset)
        isForReading = origin.isNames && plan.output == nil && !plan.json && isatty(STDOUT_FILENO) == 1
        self.plan = plan
        self.inputs = inputs
        self.exclusions = exclusions
        contacted = plan.filter.leavesRowsOut ? try await ContactMarks(contactedIn: inputs) : ContactMarks()
        try await exclusions.requireNoStray(in: inputs)
        self.keptColumns = keptColumns
        sets = Self.answerHeadings(for: inputs.map(\.layout), beside: keptColumns.map { layout.headings[$0] }, plan)
        format = plan.isLikeInput ? nil : plan.tableFormat
        if plan.writesOverInput, plan.source.checkerTokenFile == nil { try requirePaidColumnsStay() }
        if plan.writesOverInput, let other = inputs.compactMap(\.layout.shape.answerPrefix.replacedColumn).first {
            throw CommandFailure(
                "\(plan.source.name) is unchanged, because this check would replace the answers for its column "
                    + "\(TableError.quoted(other)); give -o another file")
        }
        if plan.isLikeInput {
            advice = try await validatedCopy().note
            if input.newRows > 0 { try await requireRoomForNewcomers() }
            // An Excel table that cannot grow downwards is refused before its group is read.
            if plan.update != nil, input.reading == nil, layout.shape.hasExcelTable {
                _ = try await makeCopy(newRows: 1)
            }
        } else if layout.shape.isMoreThanItsCells, isFormatOfInput(format) {
            let kept: String =
                layout.shape.isWorkbook ? "sheets, titles, formulas and colours" : "separator, encoding and titles"
            advice = "to keep your file's \(kept), add --like-input"
        }
    }

    /// Tells the owner which columns of the earlier answers were missing.
    var repairs: [String] {
        let restored: [(column: AnswerColumn, heading: String)] = sets.flatMap(\.restored)
        let own: [String] = keptColumns.map { input.layout.headings[$0] }
        let doubted: [String] = zip(inputs, sets).flatMap { input, set in
            let prefix: String = input.layout.shape.answerPrefix.isRequired ? input.layout.shape.answerPrefix.text : ""
            return own.filter { heading in
                // An old `canWrite` beside the new one would be taken for today's answer.
                let columns: [AnswerColumn] =
                    set.restored.map(\.column) + input.layout.shape.answerColumns.intersection([.canWrite])
                return columns.contains { (prefix + $0.rawValue).foldedHeading == heading.foldedHeading }
            }
        }
        let missing: String = restored.map(\.heading).joined(separator: ", ")
        return (restored.isEmpty ? [] : ["these columns were missing, and are added again: \(missing)"])
            + doubted.map {
                "the column \(TableError.quoted($0)) seems to be yours, so it is kept as it is, and not renewed"
            }
    }

    private static func answerHeadings(for layouts: [TableLayout], beside own: [String], _ plan: CheckPlan)
        -> [AnswerHeadings]
    {
        layouts.enumerated().map { number, layout in
            // Earlier answers that have no id match every column of accounts, so only the first such column replaces
            // them.
            let replaces: Bool = !layouts[..<number].contains { $0.answerPositions == layout.answerPositions }
            // Formulas refer to the columns of an Excel table by their headings, so those are never renamed.
            let keepsHeadings: Bool =
                plan.isLikeInput && layout.shape.hasExcelTable && replaces && !layout.answerPositions.isEmpty
            var prefix: String = ""
            if layout.shape.answerPrefix.isRequired || layouts.count > 1 && !keepsHeadings {
                prefix = layout.hasHeader ? layout.shape.answerPrefix.text : own[layout.accountColumn] + "_"
            }
            let table = AnswerTable(
                ownHeadings: own.map { $0.heading(after: prefix) }, questions: plan.source.questions,
                hasDetails: plan.source.details, hasSenders: plan.source.hasSenders,
                hasGroup: plan.update != nil || layout.hasGroupColumns,
                hasSeveralGroups: plan.source.origin.groups?.areSeveral == true
                    || layout.shape.answerColumns.contains(.groups))
            var added: [(column: AnswerColumn, heading: String)] = table.addedHeadings
            // The column `groups` follows `bio`, which without details is the last of a group's own columns.
            if own.last == AnswerColumn.bio.rawValue, !plan.source.details {
                added = added.filter { $0.column == .groups } + added.filter { $0.column != .groups }
            }
            return AnswerHeadings(added, prefix: prefix, replacing: replaces ? layout.shape : nil)
        }
    }

    private func isFormatOfInput(_ format: TableFormat?) -> Bool {
        switch format {
        case .csv, .tsv: input.layout.shape.isText
        case .xlsx: input.layout.shape.isWorkbook
        case .ndjson: input.layout.shape.isJSONLines
        case nil: false
        }
    }

    /// Refuses to drop columns with paid answers. Columns of questions that are not asked are dropped, and a run
    /// without a token could not fill them again.
    private func requirePaidColumnsStay() throws {
        let paid: [AnswerColumn] = inputs.filter(\.hasPaidAnswers).flatMap(\.layout.shape.answerColumns)
        let lost: Set<AnswerColumn> = Set(paid).subtracting(sets.flatMap(\.answerColumns))
        guard !lost.isEmpty else { return }
        let names: String = AnswerColumn.allCases.filter { lost.contains($0) }.map(\.rawValue).joined(separator: ", ")
        throw CommandFailure(
            "\(plan.source.name) is unchanged, because this check would erase paid answers from X (\(names)); give "
                + "the same token, --ask, --from and --details as before, or give -o another file")
    }

    /// Prepares a copy, so that anything which prevents one is reported before the first look-up.
    private func validatedCopy() async throws -> AnsweredCopy {
        let copy: AnsweredCopy = try await makeCopy()
        guard let path = plan.output, path != "-" else {
            guard input.layout.shape.isWorkbook, isatty(STDOUT_FILENO) == 1 else { return copy }
            throw WrongUsage("A workbook cannot be shown on a terminal; give -o FILE.xlsx.")
        }
        let fits: Bool = copy.workbookEnding.map { $0 == path.formatEnding } ?? isFormatOfInput(TableFormat(path: path))
        guard fits || path.formatEnding == plan.source.file.formatEnding else {
            let ending: String = copy.workbookEnding.map { "." + $0 } ?? "of the input"
            throw WrongUsage("--like-input keeps the format, so -o needs the ending \(ending); not '\(path)'.")
        }
        return copy
    }

    private func makeCopy(newRows: Int? = nil) async throws -> AnsweredCopy {
        guard let file = input.file else { preconditionFailure("only a file is copied") }
        do {
            return try await AnsweredCopy(
                of: file, layout: input.layout, input.options, adding: sets,
                otherColumns: inputs.dropFirst().map(\.layout),
                prefersTabs: plan.output.flatMap(TableFormat.init(path:)) == .tsv, newRows: newRows ?? input.newRows)
        } catch let error as TableError where !error.isLocal {
            let usual: String = plan.writesOverInput ? "give -o another file" : "leave --like-input out"
            let remedy: String = plan.update == nil ? usual : "check it with -o and a new file, and update that"
            throw WrongUsage(
                "\(plan.source.name) cannot be copied with the answers added: \(error). Or \(remedy).")
        }
    }

    // MARK: Writing

    func write(answer: Answer, to write: ([UInt8]) async throws -> Void) async throws -> Omissions {
        if isForReading {
            var omissions = Omissions(rows: RowSelection(plan.filter))
            var shown: [AnswerRow] = []
            try await forEachBatch(answer: answer) { rows in
                for row in rows where omissions.rows.keeps(row.answers) { shown.append(row.first) }
            }
            try await write(Array(ReadableAnswers(to: plan.source).text(of: shown).utf8))
            return omissions
        }
        if let format { return try await writeNewTable(format, answer: answer, to: write) }
        return try await writeCopy(answer: answer, to: write)
    }

    /// Tries the newcomers of an update in a temporary copy, so that a refusal comes before any look-up.
    private func requireRoomForNewcomers() async throws {
        let trial: ScratchFile = try .nameless(in: input.options.scratchFolder)
        _ = try await writeCopy(
            answer: { _, row in
                let answer: AccountAnswer? =
                    row.member?.answer ?? row.table.earlierAnswer ?? row.table.user.map { AccountAnswer(user: $0) }
                return AnswerRow(ownCells: row.table.cells, answer: answer)
            }, to: trial.write)
        try await input.requireSameReading(of: trial, name: plan.source.name)
    }

    private func writeCopy(answer: Answer, to write: ([UInt8]) async throws -> Void) async throws -> Omissions {
        let copy: AnsweredCopy = try await makeCopy()
        var omissions = Omissions(rows: RowSelection(plan.filter))
        try await forEachBatch(answer: answer) { rows in
            for (row, answers, first) in rows {
                if omissions.firstRows.count < Self.shownRows { omissions.firstRows.append(first) }
                let cells: [Cell?] = answers.flatMap(\.cells)
                guard row.isNewcomer else {
                    try await copy.add(cells, to: row.table, write)
                    continue
                }
                let own: [Cell] = row.table.cells.map { input.layout.canHold($0.text) ? $0 : Cell("") }
                if own != row.table.cells { omissions.texts += 1 }
                try await copy.append(own, with: cells.map { $0 ?? Cell("") }, write)
            }
        }
        try await copy.finish(write)
        return omissions
    }

    private func writeNewTable(_ format: TableFormat, answer: Answer, to write: ([UInt8]) async throws -> Void)
        async throws -> Omissions
    {
        let headings: [String] = keptColumns.map { input.layout.headings[$0] } + sets.flatMap(\.texts)
        let accountColumns: [Int] = inputs.compactMap { other in
            keptColumns.firstIndex {
                input.layout.filePositions[$0] == other.layout.filePositions[other.layout.accountColumn]
            }
        }
        let writer = try TableWriter(
            format, headings: headings, accountColumns: accountColumns, scratchFolder: input.options.scratchFolder)
        let counts: CountColumns? = format == .xlsx && input.layout.shape.isText ? try await countColumns() : nil
        var omissions = Omissions(rows: RowSelection(plan.filter))
        try await forEachBatch(answer: answer) { rows in
            var cells: [[Cell]] = []
            var looks: [RowLook?] = []
            for (given, answers, first) in rows where omissions.rows.keeps(answers) {
                if omissions.firstRows.count < Self.shownRows { omissions.firstRows.append(first) }
                var row: TableRow = given.table
                if plan.filter.leavesRowsOut || !exclusions.isEmpty { row.mergedValues.fill(&row.cells, &row.look) }
                // The name and the bio are those of the page, which was read before the look-up.
                if input.isOfPages, answers[0].hidesProfile { row.cells = Array(row.cells.prefix(1)) }
                let own: [Cell] = counts?.withNumbers(row.cells) ?? row.cells
                let added: [Cell] = answers.flatMap(\.cells).map { $0 ?? Cell("") }
                cells.append(keptColumns.map { $0 < own.count ? own[$0] : Cell("") } + added)
                if let places = row.look?.places {
                    row.look?.places = keptColumns.filter { $0 < places.count }.map { places[$0] }
                }
                looks.append(row.look)
            }
            try await write(writer.add(cells, looks: looks))
        }
        try await writer.finish(write)
        omissions.remaining = omissions.rows.kept
        return omissions
    }

    private func countColumns() async throws -> CountColumns {
        let headings: [String] = input.layout.headings
        let accounts: [String?] = inputs.flatMap { input -> [String?] in [input.heading, input.layout.notes.idColumn] }
        var counts = CountColumns(
            headings: headings, excluding: headings.indices.filter { accounts.contains(headings[$0]) })
        try await input.forEachBatch { rows in
            for row in rows where row.table.user != nil { counts.examine(row.table.cells) }
        }
        return counts
    }

    /// Reads the file, and passes on each row with its answers for every column of accounts.
    private func forEachBatch(answer: Answer, _ body: ([AnsweredRow]) async throws -> Void) async throws {
        let columns: [[AnswerColumn]] = sets.map(\.answerColumns)
        let keepsPlaces: [Bool] = sets.map { format == nil && !$0.hasOtherQuestions }
        func cells(_ column: Int, _ row: InputRow, _ answered: AnswerRow) -> AnswerCells {
            var cells = AnswerCells(
                answered, to: row, in: columns[column], keepsPlaces: keepsPlaces[column], filter: plan.filter)
            if exclusions.cover(answered.answer) { cells.choice = .excepted }
            cells.isContacted = contacted.cover(row, as: answered.answer)
            return cells
        }
        var queues: [AnswerQueue] = []
        for (column, other) in inputs.enumerated().dropFirst() {
            let queue = try AnswerQueue(in: input.options.scratchFolder)
            try await other.forEachBatch { rows in
                var batch: [AnswerCells] = []
                for row in rows { batch.append(cells(column, row, try await answer(column, row))) }
                try queue.append(batch)
            }
            queues.append(queue)
        }
        try await input.forEachBatch { rows in
            var batch: [AnsweredRow] = []
            for row in rows {
                let first: AnswerRow = try await answer(0, row)
                batch.append((row, try [cells(0, row, first)] + queues.map { try $0.next() }, first))
                if batch.count == Self.rowsPerWrite { try await body(exchange(&batch, with: [])) }
            }
            if !batch.isEmpty { try await body(batch) }
        }
    }
}
