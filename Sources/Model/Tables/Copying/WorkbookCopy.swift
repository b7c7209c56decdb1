import Files
import Values

/// What a copy of a workbook changes besides the rows of its list: ranges, links, and the saved values of formulas.
final class WorkbookCopy {
    /// Receives the XML of the list's sheet.
    let sheet: ScratchFile
    private let original: ScratchFile
    private let folder: String
    private let path: String
    /// The parts that change, by their paths.
    private var parts: [String: ScratchFile]
    private var ruleEdits: [Edit] = []
    private let links: NewLinks
    private let staleValues: StaleValues
    private let hasNewFormulas: Bool

    /// - Parameters:
    ///   - source: the XML of the list's sheet.
    ///   - layouts: one for each column of accounts.
    init(
        of original: ScratchFile, _ archive: Archive, editing source: ScratchFile, with editor: SheetEditor,
        outline: SheetOutline, layouts: [TableLayout], in folder: String
    ) async throws {
        let (layout, end): (TableLayout, ListEnd) = (layouts[0], layouts[0].shape.end)
        self.original = original
        self.folder = folder
        path = outline.path
        sheet = try .nameless(in: folder)
        let ranges: [Archive.Part] = try await editor.ranges.parts(
            of: archive, addingTableColumns: editor.newTableColumns.map(\.cell.text), in: folder)
        parts = Dictionary(ranges.map { ($0.path, $0.file) }) { $1 }
        hasNewFormulas = editor.writesFormulas
        links = NewLinks(column: layout.filePositions[layout.accountColumn], like: end)

        let header: Int = layout.shape.header?.line ?? 0
        let lastAccount: Int = layouts.map(\.shape.end.lastAccountLine).max() ?? 0
        let columns = Set(layouts.flatMap(Self.readColumns))
        staleValues = try await StaleValues(
            in: archive, outline: outline, editor: editor
        ) { line, column in line == header || line > header && line <= lastAccount && columns.contains(column) }

        guard !editor.newLines.isEmpty else { return }
        if try await archive.mentions("sqref", in: path) {
            let rules = RuleRanges()
            try await source.parse(with: rules)
            ruleEdits = try rules.edits(from: end.lastAccountLine, to: editor.newLines, in: source)
        }
        if try await archive.mentions("hyperlink", in: path) {
            try await source.parse(with: links)
            try await links.prepare(sheet: path, in: archive, folder: folder)
        }
    }

    /// The positions of the accounts, their ids, their flags, their marks and their contacts.
    private static func readColumns(of layout: TableLayout) -> [Int] {
        let keys: [String] = layout.shape.keys
        let records = RecordColumns(of: layout)
        return ([layout.accountColumn] + (records.ofRefusals + records.ofContacts).flatMap(\.columns)).map {
            layout.filePositions[$0]
        }
            + keys.indices.filter { keys[$0] == layout.notes.idColumn || AnswerColumn.flags.isNamed(by: keys[$0]) }
    }

    /// Links the account of a new row to its profile, if the accounts above it have links.
    func link(_ cells: [PlacedCell], line: Int) throws(TableError) { try links.add(cells, line: line) }

    /// The edits of the list's sheet behind its rows. Call it after the last new row.
    func lastEdits() throws(TableError) -> [Edit] {
        guard let (edit, relations) = try links.changes(in: folder) else { return ruleEdits }
        parts[relations.path] = relations.file
        return ruleEdits + [edit]
    }

    func finish(_ write: ([UInt8]) async throws -> Void) async throws {
        parts[path] = sheet
        try await staleValues.remove(from: &parts, of: Archive(original), hasNewFormulas: hasNewFormulas, in: folder)
        try await Archive.pack(parts.map { ($0, $1) }, over: original, scratchFolder: folder, to: write)
    }
}
