import Files
import Tables
import Values

/// What a person has recorded in an answer table: marks, contacts, notes, and the own columns of a group's table.
struct TypedCells {
    enum Source {
        case path(String)
        case open(ScratchFile)

        fileprivate func chunks() throws -> FileChunks {
            switch self {
            case .path(let path): try FileChunks(at: path)
            case .open(let file): try FileChunks(rewinding: file.number)
            }
        }
    }

    /// Ends the reading of a sheet that has no answers.
    private struct NoAnswers: Error {}

    private static let mostSheets: Int = 50

    /// A hash of each cell with its account and its heading, so that a large table takes little memory.
    private var hashes: Set<Int> = []
    private var marked: AccountSet = AccountSet()
    /// A file that cannot be read may have anything.
    private(set) var isUnreadable: Bool = false

    var isEmpty: Bool { hashes.isEmpty && !isUnreadable }

    /// - Parameter mayBeOfGroup: whether to expect a group's table, of which the owner may have deleted columns.
    mutating func collect(from path: String, mayBeOfGroup: Bool) async {
        let isRead: Bool = await Self.readSheets(of: .path(path)) { layout, rows in
            guard !layout.shape.answerColumns.isEmpty || layout.shape.answerPrefix.isRequired else { throw NoAnswers() }
            let ofPages: [Int] = (Member.headings(withTexts: true) + [AnswerColumn.groups.rawValue]).flatMap(
                layout.columns(headed:))
            var columns: [Int] = layout.contactedColumns + layout.columns(headed: "note")
            if layout.isOfGroup || mayBeOfGroup {
                columns = layout.headings.indices.filter { $0 != layout.accountColumn && !ofPages.contains($0) }
                // Other sheets are not compared, so they always count as lost.
                hashes.formUnion(layout.notes.otherSheets.map(\.hashValue))
            }
            for row in rows {
                hashes.formUnion(Self.hashes(of: row, in: columns, of: layout))
                if row.lasting.marks.contains(.doNotContact), let account = KnownAccount(row) { marked.insert(account) }
            }
        }
        isUnreadable = !isRead
    }

    /// Forgets the cells that another file has too. Returns how many marked accounts it has without their mark.
    mutating func subtract(_ source: Source) async -> Int {
        var unmarked: Set<KnownAccount> = []
        _ = await Self.readSheets(of: source) { layout, rows in
            let columns: [Int] = Array(layout.headings.indices)
            for row in rows {
                hashes.subtract(Self.hashes(of: row, in: columns, of: layout))
                guard !row.lasting.marks.contains(.doNotContact), let account = KnownAccount(row) else { continue }
                if marked.contains(account) { unmarked.insert(account) }
            }
        }
        return unmarked.count
    }

    private static func hashes(of row: TableRow, in columns: [Int], of layout: TableLayout) -> [Int] {
        let account: String = row.user?.screenName.folded ?? ""
        let flags: [String] = row.lasting.marks.map(\.rawValue) + row.lasting.words
        let filled: [Int] = columns.filter { $0 < row.cells.count && !row.cells[$0].text.isEmpty }
        return flags.map { [account, $0].hashValue }
            + filled.map { [account, layout.headings[$0], row.cells[$0].text].hashValue }
    }

    /// Passes on the rows of every sheet. Returns whether all of them could be read.
    private static func readSheets(of source: Source, each: (TableLayout, [TableRow]) throws -> Void) async -> Bool {
        guard let folder = try? KeptWork.parent() else { return false }
        var options = ReadingOptions(purpose: .dataset, scratchFolder: folder)
        options.choices.areAnswersOwn = true
        // A text has no sheets, so the first reading names none.
        var sheet: Int = 0
        while sheet <= mostSheets {
            do {
                _ = try await TableReader.read(source.chunks(), options) { try each($0, $1) }
            } catch let error as TableError {
                if error.field == "sheet" { return true }
                if options.choices.column == nil {
                    // If the column of accounts is unclear, any column will do to read the cells.
                    options.choices.column = String(error.rivalColumns.first ?? 1)
                    continue
                }
                if !error.isAboutEmptyTable { return false }
            } catch {
                if !(error is NoAnswers) { return false }
            }
            sheet += 1
            options.choices.sheet = String(sheet)
            options.choices.column = nil
        }
        return false
    }
}
