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
    private let folder: String
    /// The positions of the owner's columns in the file.
    private let ownColumns: [Int]
    private var newLines: Range<Int>
    /// Whether the file's encoding can represent every Unicode character.
    package private(set) var isUnicode: Bool = true
    /// The file extension that a workbook's content type requires. Excel does not open it under another one.
    package private(set) var workbookEnding: String?
    /// A message about a change to the file that its owner may not expect.
    package private(set) var note: String?

    private enum Packing {
        /// - Parameter converter: `nil` if the decoded text is in the file's own encoding.
        case text(mark: [UInt8], converter: Converter?)
        /// - Parameter others: the parts that change besides the sheet.
        case workbook(original: ScratchFile, path: String, sheet: ScratchFile, others: [Archive.Part])
    }

    /// - Parameters:
    ///   - layout: what ``TableReader`` has returned for the file.
    ///   - sets: the answer columns for each column of accounts.
    ///   - prefersTabs: for a list of one column, which has no separator yet.
    ///   - newLines: the line numbers of the rows that will be appended, directly below the last one.
    /// - Throws: ``TableError`` if the copy would lose any of the file's contents.
    package init(
        of file: ScratchFile, layout: TableLayout, _ options: ReadingOptions,
        adding sets: [AnswerHeadings], prefersTabs: Bool = false, newLines: Range<Int> = 0..<0
    ) async throws {
        let shape: FileShape = layout.shape
        if let obstacle = shape.obstacle { throw TableError(obstacle) }
        folder = options.scratchFolder
        self.newLines = newLines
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
            let sheet = try await SheetEditor(sets, outline: outline, layout: layout, newLines: newLines, in: archive)
            let others: [Archive.Part] = try await sheet.ranges.parts(
                of: archive, addingTableColumns: sheet.newTableColumns.map(\.cell.text), in: folder)
            note = sheet.note
            workbookEnding = try await Self.ending(of: archive)
            packing = .workbook(original: file, path: outline.path, sheet: try .nameless(in: folder), others: others)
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
        try await copy(upTo: row.span.lowerBound, write)
        let own: [UInt8] = try source.read(row.span.count, at: row.span.lowerBound)
        try await put(editor.row(own, line: row.line, with: answers), write)
        position = row.span.upperBound
    }

    /// Adds a row below the last one.
    ///
    /// - Parameter own: the cells under the owner's headings.
    package func append(_ own: [Cell], with answers: [Cell], _ write: ([UInt8]) async throws -> Void) async throws {
        guard let line = newLines.popFirst() else { preconditionFailure("more rows are appended than announced") }
        let cells: [PlacedCell] = zip(ownColumns, own).map { ($0, $1) }
        let edit: Edit = try editor.newRow(line: line, own: cells, answers: answers, at: position, in: source)
        try await copy(upTo: edit.span.lowerBound, write)
        try await put(edit.bytes, write)
        position = edit.span.upperBound
    }

    package func finish(_ write: ([UInt8]) async throws -> Void) async throws {
        try await copy(upTo: source.size, write)
        try await flush(write)
        switch packing {
        case .text(_, let converter): try await write(converter?.finish() ?? [])
        case .workbook(let original, let path, let sheet, let others):
            try await Archive.pack([(path, sheet)] + others, over: original, scratchFolder: folder, to: write)
        }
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
        case .workbook(_, _, let sheet, _): try sheet.write(waiting)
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

/// Replaces a range of bytes.
struct Edit {
    let span: Range<Int>
    let bytes: [UInt8]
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
