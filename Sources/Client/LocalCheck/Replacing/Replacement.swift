import CheckClient
import CommandIO
import Datasets
import Files
import Foundation
import Tables
import Values

/// What a command writes into an output file.
package enum OutputContents {
    case answers(AnswerSource)
    /// The file itself with answers added, which keeps everything.
    case sameFile
    case changes
    case graph(GraphFormat)
    /// A token or a certificate, which `isSuch` recognises by the whole text of a short file.
    case text(String, isSuch: (String) -> Bool)
}

extension OutputFile {
    /// Decides whether an output may replace the file that has its name. Every command asks here, before it does any work.
    ///
    /// - Parameter option: the one that names the file.
    /// - Throws: ``WrongUsage``, if the file holds more than such an output, or a spreadsheet has it open.
    package func requireReplaceable(by contents: OutputContents, option: String, force: Bool) async throws {
        guard let path, let target, hasContents, !force else { return }
        if let lock = spreadsheetLock {
            throw WrongUsage(
                "\(path) is open in a spreadsheet, which may have unsaved changes; save and close it. If it is not "
                    + "open, delete the lock file \(lock).")
        }
        let replacement = try Replacement(of: target)
        let (losses, suitsUpdate): ([String], Bool) = try await replacement.losses(to: contents)
        guard !losses.isEmpty else { return }
        let remedy: String =
            suitsUpdate
            ? "To keep that, give --update \(path.shellWord) in place of \(option). Or give \(option) another name"
            : "Give \(option) another name"
        throw WrongUsage(
            "\(path) is unchanged, because replacing it would lose \(losses.joined(separator: "; ")). \(remedy), or "
                + "add --force to replace it.")
    }
}

/// Finds out what an existing file has that a new output would lack.
struct Replacement {
    /// Ends the reading of a table that has no answers.
    private struct NoAnswers: Error { let layout: TableLayout }

    private static let longestText: Int = 16 << 10

    private let path: String
    private let file: ScratchFile

    init(of path: String) throws {
        self.path = path
        let opened: OpenFile<CommandFailure> = try .reading(path)
        file = try ScratchFile(sharing: opened.number, shownAs: path)
    }

    func losses(to contents: OutputContents) async throws -> (losses: [String], suitsUpdate: Bool) {
        switch contents {
        case .sameFile: return ([], false)
        case .answers(let source): return try await losses(to: source)
        case .changes: return (try await losses(toTableOf: DatasetChanges.headings, "list of changes"), false)
        case .graph(.csv), .graph(.ndjson): return (try await losses(toTableOf: ["source", "target"], "graph"), false)
        case .graph(let format):
            let beginning: [UInt8] = try FollowGraph.beginning(of: format)
            let isSuch: Bool = try file.read(beginning.count, at: 0) == beginning
            return (isSuch ? [] : [Self.everything(ofNo: "graph that dmcheck has written")], false)
        case .text(let name, let isSuch):
            let text = String(decoding: try file.read(Self.longestText, at: 0), as: UTF8.self)
            return (file.size <= Self.longestText && isSuch(text) ? [] : [Self.everything(ofNo: name)], false)
        }
    }

    private func losses(to source: AnswerSource) async throws -> (losses: [String], suitsUpdate: Bool) {
        guard try await !OutputRecord(of: path).exists else { return ([], false) }
        var work = TypedWork(replacedUnder: source.filter)
        var firstLine: Int?
        let layout: TableLayout
        do {
            layout = try await Self.readAnswers(
                in: file, accountHeading: source.accountHeading, encoding: source.encoding
            ) { layout, rows in
                firstLine = firstLine ?? rows.first?.line
                work.add(rows, of: layout)
            }
        } catch let other as NoAnswers {
            return ([Self.everything(ofNo: "answer table")] + Self.otherSheets(of: other.layout), false)
        } catch let error as TableError where !error.isLocal {
            let form: String =
                error.field == "encoding" ? " in \(source.encoding ?? "UTF-8") (save it as \"CSV UTF-8\" first)" : ""
            return (["all that it holds, since it cannot be read as an answer table\(form)"], false)
        }
        if !work.isEmpty { try await source.read { work.subtract($1, of: $0) } }
        var losses: [String] = Self.otherSheets(of: layout) + work.phrases
        if firstLine ?? 0 > 2, !layout.shape.isJSONLines { losses.append("what stands above its first row") }
        if losses.isEmpty { losses = unseenWork }
        return (losses, source.suitsUpdate)
    }

    private func losses(toTableOf headings: [String], _ name: String) async throws -> [String] {
        // JSON has no row of headings to name.
        let isJSON: Bool = try file.read(1, at: 0) == Array("{".utf8)
        let options: ReadingOptions = try Self.options(column: headings[1], headerRow: isJSON ? nil : "1")
        let layout: TableLayout
        do {
            layout = try await TableReader.read(FileChunks(rewinding: file.number), options) { _, _ in }
        } catch let error as TableError where !error.isLocal {
            return [Self.everything(ofNo: name)]
        }
        let own: [String] = layout.headings.filter { !headings.map(\.foldedHeading).contains($0.foldedHeading) }
        guard layout.headings.count - own.count == headings.count, layout.shape.answerColumns.isEmpty else {
            return [Self.everything(ofNo: name)]
        }
        let losses: [String] =
            Self.otherSheets(of: layout) + (own.isEmpty ? [] : [TypedWork.phrase("column", naming: own)])
        return losses.isEmpty ? unseenWork : losses
    }

    /// What a workbook may have besides its values.
    private var unseenWork: [String] {
        file.isSavedBySpreadsheet ? ["any colours, comments and formulas that a spreadsheet has saved in it"] : []
    }

    private static func everything(ofNo name: String) -> String { "all that it holds, since it is no \(name)" }

    private static func otherSheets(of layout: TableLayout) -> [String] {
        layout.notes.otherSheets.isEmpty ? [] : [TypedWork.phrase("sheet", naming: layout.notes.otherSheets)]
    }

    /// Reads an answer table. If its column of accounts is unclear, any column will do to compare the cells.
    static func readAnswers(
        in file: ScratchFile, accountHeading: String?, encoding: String? = nil, each: AnswerSource.Rows
    ) async throws
        -> TableLayout
    {
        // A table without rows has no accounts by which to find its headings.
        var attempts: [(column: String?, headerRow: String?)] =
            (accountHeading.map { [($0, nil)] } ?? []) + [(nil, nil), ("1", nil), ("1", "1")]
        var failure: (any Error)?
        while !attempts.isEmpty {
            let (column, headerRow): (String?, String?) = attempts.removeFirst()
            var hasBegun: Bool = false
            func take(_ layout: TableLayout, _ rows: [TableRow]) throws {
                guard !layout.shape.answerColumns.isEmpty || layout.shape.answerPrefix.isRequired else {
                    throw NoAnswers(layout: layout)
                }
                hasBegun = true
                each(layout, rows)
            }
            do {
                let layout: TableLayout = try await TableReader.read(
                    FileChunks(rewinding: file.number),
                    options(column: column, headerRow: headerRow, encoding: encoding)
                ) { try take($0, $1) }
                try take(layout, [])
                return layout
            } catch let error as TableError where !hasBegun && !error.isLocal {
                if column == nil, let rival = error.rivalColumns.first { attempts.insert((String(rival), nil), at: 0) }
                failure = failure ?? error
            } catch let error as NoAnswers {
                failure = error
            }
        }
        throw failure ?? TableError("it cannot be read")
    }

    private static func options(column: String?, headerRow: String?, encoding: String? = nil) throws -> ReadingOptions {
        var choices = ReadingChoices(column: column, encoding: encoding, headerRow: headerRow)
        choices.areAnswersOwn = true
        return ReadingOptions(purpose: .dataset, choices: choices, scratchFolder: try KeptWork.parent())
    }
}
