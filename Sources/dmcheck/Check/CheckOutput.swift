import ArgumentParser
import Checks
import Foundation
import Node
import Tables

/// Writes the answers of a check beside the rows of its file: as a new table, or into a copy of the file.
struct CheckOutput: Sendable {
    /// The rows that are appended to the file.
    struct NewRows {
        let lines: Range<Int>
        /// The next ones after a place, from 0 on.
        let next: (_ place: Int) throws -> [(place: Int, row: AnswerRow)]

        func forEach(_ body: (AnswerRow) async throws -> Void) async throws {
            var place: Int = 0
            while case let page = try next(place), let last = page.last {
                for (_, row) in page { try await body(row) }
                place = last.place
            }
        }
    }

    private let command: CheckCommand
    private let input: CheckInput
    private let table: AnswerTable
    /// `nil`: the file is given back.
    private let format: TableFormat?
    /// Whether a person has typed some names, and reads the answers on the terminal.
    let isForReading: Bool

    /// - Throws: if the file is to be given back, and something of it would be lost.
    init(_ command: CheckCommand, _ input: CheckInput, of origin: RowSource) async throws {
        isForReading = origin.isNames && command.output == nil && !command.json && isatty(STDOUT_FILENO) == 1
        self.command = command
        self.input = input
        table = AnswerTable(
            ownHeadings: input.layout.headings, questions: command.source.questions, hasDetails: command.source.details,
            hasSenders: command.source.hasSenders)
        let shape: FileShape = input.layout.shape
        format = !command.isLikeInput ? try command.tableFormat() : shape.isJSONLines ? .ndjson : nil
        guard command.isLikeInput else { return }
        do { if format == nil { _ = try await copy() } } catch let error as TableError where !error.isLocal {
            let usual: String = command.writesOverInput ? "give -o another file" : "leave --like-input out"
            let remedy: String = command.update == nil ? usual : "check it with -o and a new file, and update that"
            throw ValidationError("\(command.source.name) cannot be given back as it is: \(error). Or \(remedy).")
        }
        guard let path = command.output, path != "-" else {
            guard shape.isWorkbook, isatty(STDOUT_FILENO) == 1 else { return }
            throw ValidationError("A workbook cannot be shown on a terminal; give -o FILE.xlsx.")
        }
        guard path.formatEnding == command.source.file.formatEnding || Self.isKind(TableFormat(path: path), of: shape)
        else {
            throw ValidationError("--like-input keeps the format, so -o needs the ending of the input; not '\(path)'.")
        }
    }

    private static func isKind(_ format: TableFormat?, of shape: FileShape) -> Bool {
        switch format {
        case .csv, .tsv: shape.isText
        case .xlsx: shape.isWorkbook
        case .ndjson: shape.isJSONLines
        case nil: false
        }
    }

    /// What the owner should know about the file that is written.
    var advice: String? {
        let shape: FileShape = input.layout.shape
        if format == nil, shape.hasExcelTable {
            return "the answers stand beside an Excel table; before you sort it, see that it includes their columns"
        }
        guard shape.isMoreThanItsCells, Self.isKind(format, of: shape) else { return nil }
        let kept: String = shape.isWorkbook ? "sheets, titles, formulas and colours" : "separator, encoding and titles"
        return "this is a new table; --like-input gives your own file back, with its \(kept)"
    }

    private func copy(newLines: Range<Int> = 0..<0) async throws -> AnsweredCopy {
        try await AnsweredCopy(
            of: input.file, layout: input.layout, input.options, headings: table.addedHeadings,
            prefersTabs: command.output.flatMap(TableFormat.init(path:)) == .tsv, newLines: newLines)
    }

    /// - Parameter answer: the answer to each row of the file, in their order.
    func write(
        answer: (TableRow) async throws -> AnswerRow, appending new: NewRows? = nil,
        to write: ([UInt8]) async throws -> Void
    ) async throws {
        guard !isForReading else {
            var answers: [AnswerRow] = []
            _ = try await TableReader.read(input.contents(), input.options) { _, rows in
                for row in rows { answers.append(try await answer(row)) }
            }
            let shown = ReadableAnswers(
                questions: command.source.questions, hasDetails: command.source.details,
                hasSenders: command.source.hasSenders)
            return try await write(Array(shown.text(of: answers.filter(command.verdicts.filter.keeps)).utf8))
        }
        guard let format else {
            let copy: AnsweredCopy = try await copy(newLines: new?.lines ?? 0..<0)
            _ = try await TableReader.read(input.contents(), input.options) { _, rows in
                for row in rows { try await copy.add(table.addedCells(of: answer(row)), to: row, write) }
            }
            try await new?.forEach { row in
                // A code page lacks most letters of names and bios.
                let own: [Cell] = row.ownCells.map { copy.isUnicode || $0.text.allSatisfy(\.isASCII) ? $0 : Cell("") }
                try await copy.append(own, with: table.addedCells(of: row), write)
            }
            return try await copy.finish(write)
        }
        let writer = try TableWriter(format, headings: table.headings, scratchFolder: input.options.scratchFolder)
        let (filter, width): (RowFilter, Int) = (command.verdicts.filter, input.layout.headings.count)
        _ = try await TableReader.read(input.contents(), input.options) { _, rows in
            var (cells, looks): ([[Cell]], [RowLook?]) = ([], [])
            for row in rows {
                let answered: AnswerRow = try await answer(row)
                guard filter.keeps(answered) else { continue }
                let missing: Int = max(0, width - row.cells.count)
                cells.append(row.cells + repeatElement(Cell(""), count: missing) + table.addedCells(of: answered))
                looks.append(row.look?.limited(to: width))
            }
            try await write(writer.add(cells, looks: looks))
        }
        try await new?.forEach { try await write(writer.add([table.cells(of: $0)])) }
        try await writer.finish(write)
    }
}
