import Files
import Values

/// Writes a copy of a file with the answers added. Every other byte stays as it was.
///
/// Each row records its byte range in the file's decoded text, or in the XML of its sheet. The bytes between the rows
/// are copied.
package final class AnsweredCopy {
    private let source: ScratchFile
    private let editor: any RowEditor
    /// The edits outside the data rows, sorted by position.
    private var edits: ArraySlice<Edit>
    private var position: Int = 0
    private let packing: Packing
    /// The positions of the owner's columns in the file.
    private let ownColumns: [Int]
    /// The lines of the rows that are still to be appended.
    private var newLines: Range<Int>
    /// The rows of the file from the first new line on. They wait for the new rows, each with the place of its new bytes
    /// in ``laterBytes``.
    private var laterRows: [(span: Range<Int>, bytes: Range<Int>)] = []
    private let laterBytes: ScratchFile
    /// Whether the file's encoding can represent every Unicode character.
    package private(set) var isUnicode: Bool = true
    /// The file extension that a workbook's content type requires. Excel does not open it under another one.
    package private(set) var workbookEnding: String?
    /// A message about a change to the file that its owner may not expect.
    package private(set) var note: String?

    private enum Packing {
        /// - Parameter converter: `nil` if the decoded text is in the file's own encoding.
        case text(mark: [UInt8], converter: Converter?)
        case workbook(WorkbookCopy)
    }

    /// - Parameters:
    ///   - layout: what ``TableReader`` has returned for the file.
    ///   - sets: the answer columns for each column of accounts.
    ///   - otherColumns: the same file, read for its further columns of accounts.
    ///   - prefersTabs: for a list of one column, which has no separator yet.
    ///   - newRows: the number of rows that will be appended. ``ListEnd`` decides where.
    /// - Throws: ``TableError`` if the copy would lose any of the file's contents.
    package init(
        of file: ScratchFile, layout: TableLayout, _ options: ReadingOptions,
        adding sets: [AnswerHeadings], otherColumns: [TableLayout] = [], prefersTabs: Bool = false, newRows: Int = 0
    ) async throws {
        let shape: FileShape = layout.shape
        if let obstacle = shape.obstacle { throw TableError(obstacle) }
        let folder: String = options.scratchFolder
        laterBytes = try .nameless(in: folder)
        ownColumns = layout.filePositions
        switch shape.kind {
        case .json(isLines: false):
            throw TableError("it is a JSON document, and answers can be added only to CSV, JSON Lines and workbooks")
        case .text, .json(isLines: true):
            let (text, encoding): (ScratchFile, TextEncoding) = try await Self.decode(file, options)
            isUnicode = encoding.name.uppercased().hasPrefix("UTF")
            guard isUnicode || !sets.flatMap(\.columns).contains(where: { $0.column == .bio }) else {
                throw TableError("\(encoding.name) cannot represent all characters of names and bios; save it as UTF-8")
            }
            source = text
            newLines = shape.end.lines(for: newRows)
            note = shape.end.note(for: newLines)
            packing = .text(
                mark: encoding.mark, converter: encoding.isUnchanged ? nil : try Converter(to: encoding.name))
            let placement = try Placement(sets, after: max(shape.width, shape.keys.count), header: shape.keys)
            if case .text(let separator) = shape.kind {
                editor = try CSVEditor(
                    separator: shape.width == 1 && prefersTabs ? .tab : separator, placement: placement, layout: layout,
                    source: text)
            } else {
                editor = try JSONLinesEditor(placement: placement, shape: shape, source: text)
            }
        case .workbook(let outline):
            let archive = try Archive(file)
            source = try await archive.unpack(outline.path, in: folder)
            let sheet = try await SheetEditor(
                sets, outline: outline, layout: layout, newRows: newRows, source: source, in: archive)
            newLines = sheet.newLines
            note = sheet.notes.isEmpty ? nil : sheet.notes.joined(separator: "; ")
            workbookEnding = try await Self.ending(of: archive)
            packing = .workbook(
                try await WorkbookCopy(
                    of: file, archive, editing: source, with: sheet, outline: outline, layouts: [layout] + otherColumns,
                    in: folder))
            editor = sheet
        }
        edits = try editor.edits(in: source).sorted { $0.span.lowerBound < $1.span.lowerBound }[...]
    }

    private static func ending(of archive: Archive) async throws -> String {
        let path: String = "[Content_Types].xml"
        let endings: [String: String] = [
            "application/vnd.ms-excel.sheet.macroEnabled.main+xml": "xlsm",
            "application/vnd.ms-excel.template.macroEnabled.main+xml": "xltm",
            "application/vnd.openxmlformats-officedocument.spreadsheetml.template.main+xml": "xltx",
        ]
        var ending: String = "xlsx"
        guard archive.contains(path) else { return ending }
        try await archive.tags(in: path) { tag throws(TableError) in
            ending = endings[tag["ContentType"] ?? ""] ?? ending
        }
        return ending
    }

    /// Adds the answers to the next row of the file. An answer that is `nil` keeps the cell that is there.
    package func add(_ answers: [Cell?], to row: TableRow, _ write: ([UInt8]) async throws -> Void) async throws {
        guard !newLines.contains(row.line) else { return }
        let own: [UInt8] = try source.read(row.span.count, at: row.span.lowerBound)
        let bytes: [UInt8] = try editor.row(own, line: row.line, with: answers)
        guard newLines.isEmpty || row.line < newLines.lowerBound else {
            let start: Int = laterRows.last?.bytes.upperBound ?? 0
            laterRows.append((row.span, start..<start + bytes.count))
            return try laterBytes.write(bytes)
        }
        try await apply(Edit(span: row.span, bytes: bytes), write)
    }

    /// Adds a new row. Call it after ``add(_:to:_:)`` for all rows of the file.
    ///
    /// - Parameter own: the cells under the owner's headings.
    package func append(_ own: [Cell], with answers: [Cell], _ write: ([UInt8]) async throws -> Void) async throws {
        guard let line = newLines.popFirst() else { preconditionFailure("more rows are appended than announced") }
        let cells: [PlacedCell] = zip(ownColumns, own).map { ($0, $1) }
        try await apply(editor.newRow(line: line, own: cells, answers: answers, at: position, in: source), write)
        if case .workbook(let workbook) = packing { try workbook.link(cells, line: line) }
    }

    package func finish(_ write: ([UInt8]) async throws -> Void) async throws {
        for (span, bytes) in laterRows where span.lowerBound >= position {
            try await apply(Edit(span: span, bytes: laterBytes.read(bytes.count, at: bytes.lowerBound)), write)
        }
        if case .workbook(let workbook) = packing {
            edits = try (edits + workbook.lastEdits()).sorted { $0.span.lowerBound < $1.span.lowerBound }[...]
        }
        try await copy(upTo: source.size, write)
        try await flush(write)
        switch packing {
        case .text(_, let converter): try await write(converter?.finish() ?? [])
        case .workbook(let workbook): try await workbook.finish(write)
        }
    }

    private func apply(_ edit: Edit, _ write: ([UInt8]) async throws -> Void) async throws {
        try await copy(upTo: edit.span.lowerBound, write)
        try await put(edit.bytes, write)
        position = edit.span.upperBound
    }

    private func copy(upTo end: Int, _ write: ([UInt8]) async throws -> Void) async throws {
        while position < end || edits.first?.span.lowerBound == position {
            if let edit = edits.first, edit.span.lowerBound <= position {
                edits.removeFirst()
                try await put(edit.bytes, write)
                position = max(position, edit.span.upperBound)
                continue
            }
            let count: Int = min(min(end, edits.first?.span.lowerBound ?? end) - position, TableLimits.blockBytes)
            try await put(source.read(count, at: position), write)
            position += count
        }
    }

    // MARK: Bytes

    private var waiting: [UInt8] = []
    private var hasBegun: Bool = false

    private func put(_ bytes: [UInt8], _ write: ([UInt8]) async throws -> Void) async throws {
        waiting += bytes
        if waiting.count >= TableLimits.blockBytes { try await flush(write) }
    }

    private func flush(_ write: ([UInt8]) async throws -> Void) async throws {
        switch packing {
        case .text(let mark, let converter):
            try await write((hasBegun ? [] : mark) + (converter?.convert(waiting[...]) ?? waiting))
        case .workbook(let workbook): try workbook.sheet.write(waiting)
        }
        waiting = []
        hasBegun = true
    }

    /// Decodes the file to the same text that the reader saw, so that the byte ranges of the rows apply to it.
    ///
    /// - Throws: if encoding the text again does not reproduce the file's bytes. Some code pages have two encodings for
    ///   the same character.
    private static func decode(_ file: ScratchFile, _ options: ReadingOptions) async throws
        -> (ScratchFile, TextEncoding)
    {
        let text: ScratchFile = try .nameless(in: options.scratchFolder)
        var encoding = TextEncoding(options)
        try await file.pieces { try text.write(Array(encoding.decode($0[...]))) }
        try text.write(Array(encoding.finish()))
        guard !encoding.isUnchanged else { return (text, encoding) }
        let changed = TableError(
            "some characters would change if it were written again in \(encoding.name); save it as UTF-8")
        let back = try Converter(to: encoding.name)
        var offset: Int = encoding.mark.count
        func compare(_ bytes: [UInt8]?) throws(TableError) {
            guard let bytes, try file.read(bytes.count, at: offset) == bytes else { throw changed }
            offset += bytes.count
        }
        try await text.pieces { try compare(try? back.convert($0[...])) }
        try compare(try? back.finish())
        guard offset == file.size else { throw changed }
        return (text, encoding)
    }
}

/// Puts answers into the rows of one format.
protocol RowEditor {
    /// The edits outside the data rows, such as the new headings.
    func edits(in source: ScratchFile) throws(TableError) -> [Edit]
    /// - Parameter answers: a `nil` answer keeps the existing cell.
    func row(_ own: [UInt8], line: Int, with answers: [Cell?]) throws(TableError) -> [UInt8]
    /// - Parameter position: the end of the row above.
    func newRow(line: Int, own: [PlacedCell], answers: [Cell], at position: Int, in source: ScratchFile)
        throws(TableError) -> Edit
}
