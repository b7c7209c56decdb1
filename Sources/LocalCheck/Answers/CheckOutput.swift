import CommandIO
import Datasets
import Files
import Foundation
import ShardMessages
import Tables

/// Writes the answers of a check beside the rows of its file: as a new table, or into a copy of the file.
struct CheckOutput: Sendable {
    /// Gives the answer for the next row of one column of accounts. Columns count from 0, in the order of `--column`.
    typealias Answer = (_ column: Int, InputRow) async throws -> AnswerRow

    /// The rows that are written together. Each is copied several times on its way, so this bounds the memory.
    private static let rowsPerWrite: Int = 200

    private let plan: CheckPlan
    /// The file, as it was read for each column of accounts.
    private let inputs: [CheckInput]
    private let table: AnswerTable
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
    init(_ plan: CheckPlan, _ inputs: [CheckInput], of origin: RowSource) async throws {
        let layout: TableLayout = inputs[0].layout
        let replaced = Set(inputs.flatMap(\.layout.answerPositions))
        let keptColumns: [Int] = layout.filePositions.enumerated().filter { !replaced.contains($1) }.map(\.offset)
        isForReading = origin.isNames && plan.output == nil && !plan.json && isatty(STDOUT_FILENO) == 1
        self.plan = plan
        self.inputs = inputs
        self.keptColumns = keptColumns
        table = Self.table(for: plan.source, beside: [])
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
            if !input.newLines.isEmpty { try await requireRoomForNewcomers() }
        } else if layout.shape.isMoreThanItsCells, isFormatOfInput(format) {
            let kept: String =
                layout.shape.isWorkbook ? "sheets, titles, formulas and colours" : "separator, encoding and titles"
            advice = "this is a new table; --like-input gives your own file back, with its \(kept)"
        }
    }

    private static func table(for source: SourceOptions, beside headings: [String]) -> AnswerTable {
        AnswerTable(
            ownHeadings: headings, questions: source.questions, hasDetails: source.details,
            hasSenders: source.hasSenders)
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
            let table: AnswerTable = Self.table(for: plan.source, beside: own.map { $0.heading(after: prefix) })
            return AnswerHeadings(table.addedHeadings, prefix: prefix, replacing: replaces ? layout.shape : nil)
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
        let lost: Set<AnswerColumn> = Set(paid).subtracting(table.addedHeadings.map(\.column))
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

    private func makeCopy() async throws -> AnsweredCopy {
        guard let file = input.file else { preconditionFailure("only a file is copied") }
        do {
            return try await AnsweredCopy(
                of: file, layout: input.layout, input.options, adding: sets,
                prefersTabs: plan.output.flatMap(TableFormat.init(path:)) == .tsv, newLines: input.newLines)
        } catch let error as TableError where !error.isLocal {
            let usual: String = plan.writesOverInput ? "give -o another file" : "leave --like-input out"
            let remedy: String = plan.update == nil ? usual : "check it with -o and a new file, and update that"
            throw WrongUsage(
                "\(plan.source.name) cannot be copied with the answers added: \(error). Or \(remedy).")
        }
    }

    // MARK: Writing

    /// - Returns: the number of rows that `--only` has left out because they are doubtful.
    func write(answer: Answer, to write: ([UInt8]) async throws -> Void) async throws
        -> Int
    {
        if isForReading {
            var answers: [AnswerRow] = []
            try await input.forEachBatch { rows in
                for row in rows { answers.append(try await answer(0, row)) }
            }
            let shown = ReadableAnswers(
                questions: plan.source.questions, hasDetails: plan.source.details,
                hasSenders: plan.source.hasSenders)
            try await write(Array(shown.text(of: answers.filter(plan.filter.keeps)).utf8))
            return answers.count(where: plan.filter.dropsAsDoubtful)
        }
        if let format { return try await writeNewTable(format, answer: answer, to: write) }
        try await writeCopy(answer: answer, to: write)
        return 0
    }

    /// Tries the newcomers of an update in a temporary copy, so that a refusal comes before any look-up.
    private func requireRoomForNewcomers() async throws {
        let trial: ScratchFile = try .nameless(in: input.options.scratchFolder)
        try await writeCopy(
            answer: { _, row in
                let answer: AccountAnswer? =
                    row.member?.answer ?? row.table.earlierAnswer ?? row.table.user.map { AccountAnswer(user: $0) }
                return AnswerRow(ownCells: row.table.cells, answer: answer)
            }, to: trial.write)
        try await input.requireSameReading(of: trial, name: plan.source.name)
    }

    private func writeCopy(answer: Answer, to write: ([UInt8]) async throws -> Void) async throws {
        let copy: AnsweredCopy = try await makeCopy()
        try await forEachBatch(answer: answer) { rows in
            for (row, answers) in rows {
                let cells: [Cell?] = answers.flatMap(\.cells)
                guard row.isNewcomer else {
                    try await copy.add(cells, to: row.table, write)
                    continue
                }
                // A legacy code page cannot encode most letters of display names and bios.
                let own: [Cell] = row.table.cells.map {
                    copy.isUnicode || $0.text.allSatisfy(\.isASCII) ? $0 : Cell("")
                }
                try await copy.append(own, with: cells.map { $0 ?? Cell("") }, write)
            }
        }
        try await copy.finish(write)
    }

    private func writeNewTable(_ format: TableFormat, answer: Answer, to write: ([UInt8]) async throws -> Void)
        async throws -> Int
    {
        let headings: [String] = keptColumns.map { input.layout.headings[$0] } + sets.flatMap(\.texts)
        let writer = try TableWriter(format, headings: headings, scratchFolder: input.options.scratchFolder)
        let counts: CountColumns? = format == .xlsx && input.layout.shape.isText ? try await countColumns() : nil
        var doubtful: Int = 0
        try await forEachBatch(answer: answer) { rows in
            var cells: [[Cell]] = []
            var looks: [RowLook?] = []
            for (given, answers) in rows {
                var row: TableRow = given.table
                if plan.filter.only != nil { row.mergedValues.fill(&row.cells, &row.look) }
                guard answers.contains(where: \.isWanted) else {
                    if answers.contains(where: \.isDroppedAsDoubtful) { doubtful += 1 }
                    continue
                }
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
        return doubtful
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
    private func forEachBatch(answer: Answer, _ body: ([(InputRow, [AnswerCells])]) async throws -> Void) async throws {
        let filter: RowFilter = plan.filter
        func cells(_ answered: AnswerRow, for row: InputRow) -> AnswerCells {
            AnswerCells(
                cells: row.table.replacements(table.addedCells(of: answered)), isWanted: filter.keeps(answered),
                isDroppedAsDoubtful: filter.dropsAsDoubtful(answered))
        }
        var queues: [AnswerQueue] = []
        for (column, other) in inputs.enumerated().dropFirst() {
            let queue = try AnswerQueue(in: input.options.scratchFolder)
            try await other.forEachBatch { rows in
                var batch: [AnswerCells] = []
                for row in rows { batch.append(cells(try await answer(column, row), for: row)) }
                try queue.append(batch)
            }
            queues.append(queue)
        }
        try await input.forEachBatch { rows in
            var batch: [(InputRow, [AnswerCells])] = []
            for row in rows {
                let first: AnswerCells = cells(try await answer(0, row), for: row)
                batch.append((row, try [first] + queues.map { try $0.next() }))
                if batch.count == Self.rowsPerWrite { try await body(exchange(&batch, with: [])) }
            }
            if !batch.isEmpty { try await body(batch) }
        }
    }
}

/// One row's answers for one column of accounts, and what `--only` decides about them.
private struct AnswerCells {
    let cells: [Cell?]
    let isWanted: Bool
    let isDroppedAsDoubtful: Bool
}

/// Holds a further column's answers in a temporary file, because the input is read for one column at a time.
private final class AnswerQueue {
    private struct Stored: Codable {
        let texts: [String?]
        let numberColumns: [Int]
        let isWanted: Bool
        let isDroppedAsDoubtful: Bool
    }

    private let file: ScratchFile
    private var batches: ArraySlice<Range<Int>> = []
    private var loaded: ArraySlice<Stored> = []

    init(in folder: String) throws { file = try .nameless(in: folder) }

    func append(_ batch: [AnswerCells]) throws {
        let stored: [Stored] = batch.map { row in
            Stored(
                texts: row.cells.map { $0?.text },
                numberColumns: row.cells.indices.filter { row.cells[$0]?.kind == .number },
                isWanted: row.isWanted, isDroppedAsDoubtful: row.isDroppedAsDoubtful)
        }
        let start: Int = file.size
        try file.write(Array(JSONEncoder().encode(stored)))
        batches.append(start..<file.size)
    }

    func next() throws -> AnswerCells {
        while loaded.isEmpty, let span = batches.popFirst() {
            loaded = try JSONDecoder().decode([Stored].self, from: Data(file.read(span.count, at: span.lowerBound)))[
                ...]
        }
        guard let row = loaded.popFirst() else { preconditionFailure("all columns of accounts have the same rows") }
        var cells: [Cell?] = row.texts.map { $0.map { Cell($0) } }
        for column in row.numberColumns { cells[column]?.kind = .number }
        return AnswerCells(cells: cells, isWanted: row.isWanted, isDroppedAsDoubtful: row.isDroppedAsDoubtful)
    }
}
