import Files
import Values

/// Adds answers to the XML of a sheet. They are strings within their cells, so no other part of the workbook changes.
struct SheetEditor: RowEditor {
    /// In characters.
    private static let widths: [AnswerColumn: Int] = [
        .accountID: 34, .currentName: 28, .via: 28, .checkedAt: 25, .changedAt: 25, .displayName: 28, .bio: 50,
        .createdAt: 25,
    ]
    private static let usualWidth: Int = 16

    private let placement: Placement
    private let outline: SheetOutline
    private let header: (line: Int, span: Range<Int>)
    /// The last column with a heading, and the widths of the columns that are new.
    private let lastOwn: Int
    private let newWidths: [(column: Int, width: Int)]
    /// The rows that have only formats, and that appended rows fill.
    private let emptyRows: [Int: Range<Int>]
    /// The filter over the list's own headings.
    private let filter: KeptTag?
    /// `nil` if no row is appended.
    let ranges: ListRanges?

    init(
        _ headings: [(column: AnswerColumn, heading: String)], outline: SheetOutline, shape: FileShape,
        accountColumn: Int, newLines: Range<Int>
    ) throws(TableError) {
        guard newLines.last ?? 0 <= TableLimits.sheetRows else {
            throw TableError("its sheet has no room for \(newLines.count) more rows; save it as CSV")
        }
        guard let header = shape.header else {
            throw TableError("its sheet has no row of headings for those of the answers; add one")
        }
        var free: Int = outline.width
        // Hidden columns stay hidden, unless they are simply all that are not used.
        for hidden in outline.hidden.sorted(by: { $0.lowerBound < $1.lowerBound })
        where shape.added.isEmpty && hidden.upperBound < SheetOutline.allColumns
            && hidden.overlaps(free..<free + headings.count)
        {
            free = hidden.upperBound
        }
        placement = try Placement(headings, after: free, replacing: shape.added)
        let renames: Bool = placement.columns.contains { $0.heading != nil && shape.added.values.contains($0.index) }
        guard !outline.hasTables || !renames && placement.emptied.isEmpty else {
            throw TableError("it has an Excel table, and answers to other questions; delete their columns first")
        }
        self.outline = outline
        self.header = header
        let filter: KeptTag? = outline.filter.flatMap {
            $0["ref"].flatMap(SheetOutline.firstRow) == header.line ? $0 : nil
        }
        self.filter = filter
        ranges = newLines.last.map {
            ListRanges(outline: outline, heading: (header.line, accountColumn), lastLine: $0, hasFilter: filter != nil)
        }
        emptyRows = Dictionary(outline.emptyRows.filter { newLines.contains($0.line) }.map { ($0.line, $0.span) }) {
            $1
        }
        lastOwn = outline.width - 1
        newWidths = zip(placement.columns, headings).filter { $0.0.heading != nil }.map {
            ($0.index, Self.widths[$1.column] ?? Self.usualWidth)
        }
    }

    func edits(in source: ScratchFile) throws(TableError) -> [Edit] {
        guard let rows = outline.rows, try !source.read(4, at: 0).contains(0) else {
            throw TableError("its sheet is written in an unusual way; open the workbook and save it again")
        }
        let own: [UInt8] = try source.read(header.span.count, at: header.span.lowerBound)
        let headings: [PlacedCell] = placement.placed(placement.newHeadings)
        var edits: [Edit] = [Edit(span: header.span, bytes: try row(own, line: header.line, with: headings))]
        if !newWidths.isEmpty {
            let before: Range<Int> = rows.span.lowerBound..<rows.span.lowerBound
            edits.append(Edit(span: outline.columnsSpan ?? before, bytes: columns(prefix: rows.prefix)))
        } else if ranges == nil {
            return edits
        }
        // Sorting by a filter that left the answers out would put them beside strangers.
        for var tag in [outline.dimension, filter].compactMap(\.self) {
            guard let range = tag["ref"], let corner = SheetOutline.corner(of: range), corner.row < .max else {
                continue
            }
            let last: String = max(corner.column, newWidths.isEmpty ? 0 : placement.end - 1).columnLetters
            tag["ref"] = "\(range.prefix { $0 != ":" }):\(last)\(max(corner.row, ranges?.lastLine ?? 0))"
            let isEmpty: Bool = try source.read(1, at: tag.span.upperBound - 2) == [UInt8(ascii: "/")]
            edits.append(Edit(span: tag.span, bytes: tag.bytes(isEmpty: isEmpty)))
        }
        return edits
    }

    /// The sheet's list of columns, in which the new ones are wide enough and not hidden.
    private func columns(prefix: String) -> [UInt8] {
        func tag(_ base: KeptTag, _ range: Range<Int>) -> KeptTag {
            var tag: KeptTag = base
            (tag["min"], tag["max"]) = (String(range.lowerBound + 1), String(range.upperBound))
            return tag
        }
        var tags: [KeptTag] = outline.columns
        for (column, width) in newWidths {
            var new = KeptTag(name: prefix + "col")
            if let place = tags.firstIndex(where: { SheetOutline.range(of: $0).contains(column) }) {
                let old: KeptTag = tags.remove(at: place)
                let range: Range<Int> = SheetOutline.range(of: old)
                tags += [range.lowerBound..<column, column + 1..<range.upperBound].filter { !$0.isEmpty }.map {
                    tag(old, $0)
                }
                new["style"] = old["style"]
            }
            (new["width"], new["customWidth"]) = (String(width), "1")
            tags.append(tag(new, column..<column + 1))
        }
        tags.sort { SheetOutline.range(of: $0).lowerBound < SheetOutline.range(of: $1).lowerBound }
        return "<\(prefix)cols>".utf8 + tags.flatMap { $0.bytes(isEmpty: true) } + "</\(prefix)cols>".utf8
    }

    func row(_ own: [UInt8], line: Int, with answers: [Cell?]) throws(TableError) -> [UInt8] {
        try row(own, line: line, with: placement.placed(answers))
    }

    func newRow(line: Int, own: [PlacedCell], answers: [Cell], at position: Int, in source: ScratchFile)
        throws(TableError) -> Edit
    {
        let name: String = (outline.rows?.prefix ?? "") + "row"
        let span: Range<Int> = emptyRows[line] ?? position..<position
        var empty: [UInt8] =
            span.isEmpty ? Array("<\(name) r=\"\(line)\"/>".utf8) : try source.read(span.count, at: span.lowerBound)
        if empty.suffix(2).elementsEqual("/>".utf8) { empty = empty.dropLast(2) + "></\(name)>".utf8 }
        let cells: [PlacedCell] = own + placement.placed(answers)
        return Edit(span: span, bytes: try row(empty, line: line, with: cells, isNew: true))
    }

    private func row(_ own: [UInt8], line: Int, with cells: [PlacedCell], isNew: Bool = false) throws(TableError)
        -> [UInt8]
    {
        let isHeader: Bool = line == header.line
        let written = WrittenRow()
        try XMLStream(written).push(own, isLast: true)
        guard var tag = written.tag else { throw Archive.damaged }
        let new: [PlacedCell] = placement.emptied.map { ($0, Cell("")) } + cells
        if isNew { tag["hidden"] = nil }
        // It only says which columns the row has, and may be left out.
        tag["spans"] = nil
        var bytes: [UInt8] = tag.bytes(isEmpty: false)
        var position: Int = tag.span.upperBound
        let headerStyle: String? = isHeader ? written.cells.last { $0.column <= lastOwn && $0.hasValue }?.style : nil
        for (column, cell) in new.sorted(by: { $0.column < $1.column }) {
            let next: WrittenRow.Place? = written.cells.first { $0.column >= column && $0.span.lowerBound >= position }
            let old: WrittenRow.Place? = next?.column == column ? next : nil
            // A formula is the owner's, such as a count below the verdicts.
            guard old?.hasFormula != true, old != nil || !cell.text.isEmpty else { continue }
            let start: Int = max(position, next?.span.lowerBound ?? written.cells.last?.span.upperBound ?? position)
            bytes += own[position..<start]
            bytes.append(
                sheetCell: cell, at: "\(column.columnLetters)\(line)", style: headerStyle ?? old?.style,
                prefix: tag.prefix)
            position = old?.span.upperBound ?? start
        }
        return bytes + own[position...]
    }
}

/// The places of the cells in the XML of one row.
private final class WrittenRow: XMLHandler {
    struct Place {
        let column: Int
        let style: String?
        var span: Range<Int>
        var hasValue: Bool = false
        var hasFormula: Bool = false
    }

    private(set) var tag: KeptTag?
    private(set) var cells: [Place] = []

    func start(_ tag: XMLTag) {
        if self.tag == nil {
            self.tag = tag.kept
        } else if tag.isCalled("c") {
            let column: Int = tag["r"].flatMap(SheetParser.column) ?? (cells.last?.column ?? -1) + 1
            cells.append(Place(column: column, style: tag["s"], span: tag.span))
        } else if let last = cells.indices.last {
            cells[last].hasValue = true
            if tag.isCalled("f") { cells[last].hasFormula = true }
        }
    }

    func end(_ tag: XMLTag) {
        guard tag.isCalled("c"), let last = cells.indices.last else { return }
        cells[last].span = cells[last].span.lowerBound..<tag.span.upperBound
    }

    func text(_ bytes: UnsafeRawBufferPointer) {}
}
