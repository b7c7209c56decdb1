import Files
import Values

/// Adds answers to the XML of a sheet. They are inline strings, so the workbook's shared strings do not change.
struct SheetEditor: RowEditor {
    static let unusual = TableError("its sheet is written in an unusual way; open the workbook and save it again")
    /// The widths of new columns, in characters.
    private static let widths: [AnswerColumn: Int] = ProfileField.allCases.reduce(
        into: [.accountID: 34, .currentName: 28, .via: 28, .checkedAt: 25, .changedAt: 25, .groups: 50]
    ) { widths, field in
        switch field.kind {
        case .text(let bytes): widths[.profile(field)] = bytes > 1000 ? 50 : 28
        case .count: break
        case .time: widths[.profile(field)] = 25
        }
    }
    private static let usualWidth: Int = 16

    private let placement: Placement
    private let outline: SheetOutline
    private let header: (line: Int, span: Range<Int>)
    /// The last column with a heading, and the widths of the columns that are new.
    private let lastOwn: Int
    private let newWidths: [(column: Int, width: Int)]
    /// The lines of the rows that will be appended, and what they take from the rows above.
    let newLines: Range<Int>
    private let model: RowModel?
    let ranges: ListRanges
    /// The headings of the columns that the list's Excel table gains.
    private(set) var newTableColumns: [PlacedCell] = []
    /// The cells to write into the header.
    private var newHeadings: [PlacedCell]
    /// Messages about changes to the sheet that its owner may not expect.
    private(set) var notes: [String] = []

    var answerColumns: [Int] { placement.columns.map(\.index) + placement.emptied }
    var writesFormulas: Bool { model?.calculations.isEmpty == false }

    init(
        _ sets: [AnswerHeadings], outline: SheetOutline, layout: TableLayout, newRows: Int, source: ScratchFile,
        in archive: Archive
    )
        async throws
    {
        let shape: FileShape = layout.shape
        let headings: [(column: AnswerColumn, heading: String)] = sets.flatMap(\.columns)
        guard try !source.read(4, at: 0).contains(0) else { throw Self.unusual }
        guard let header = shape.header else {
            throw TableError("its sheet has no row of headings, which the answers need; add one")
        }
        var ranges = try await ListRanges(
            of: outline, heading: (header.line, layout.filePositions[layout.accountColumn]), header: shape.keys,
            in: archive)
        let newLines: Range<Int> = shape.end.lines(for: newRows, tableTotals: ranges.tableTotals)
        guard newLines.last ?? 0 <= TableLimits.sheetRows else {
            throw TableError("its sheet has no room for \(newRows) more rows; save it as CSV")
        }
        let tableColumns: ClosedRange<Int>? = ranges.tableColumns
        var free: Int = max(outline.width, (tableColumns?.upperBound ?? 0) + 1)
        // These cells are taken even if the file has no values for them.
        for range in outline.spills + ranges.pivotTables { free = max(free, range.columns.upperBound + 1) }
        // Place the answers after hidden columns, so that those stay hidden. The exception is a hidden range that
        // extends to the end of the sheet: the owner has simply hidden all unused columns.
        for hidden in outline.hidden.sorted(by: { $0.lowerBound < $1.lowerBound })
        where sets.contains(where: \.earlier.isEmpty) && hidden.upperBound < SheetOutline.allColumns
            && hidden.overlaps(free..<free + headings.count)
        {
            free = hidden.upperBound
        }
        placement = try Placement(sets, after: free, header: shape.keys, isExcelTable: tableColumns != nil)
        guard tableColumns == nil || placement.emptied.isEmpty else {
            throw TableError(
                "its Excel table has answer columns that this check omits; give the same --ask, --from and --details as "
                    + "before, or delete those columns")
        }
        ranges.end = (placement.end - 1, newLines.last ?? 0)
        if shape.end.totalsLine < newLines.lowerBound { ranges.totalsLine = shape.end.totalsLine }
        try ranges.requireRoom()
        self.ranges = ranges
        self.outline = outline
        self.header = header
        newHeadings = placement.placed(placement.newHeadings)
        self.newLines = newLines
        model =
            newLines.isEmpty
            ? nil : try RowModel(of: shape.end, in: source, outline: outline, tableFormulas: ranges.tableFormulas)
        lastOwn = outline.width - 1
        newWidths = zip(placement.columns, headings).filter { $0.0.heading != nil }.map {
            ($0.index, Self.widths[$1.column] ?? Self.usualWidth)
        }
        if let note = shape.end.note(for: newLines, tableTotals: ranges.tableTotals) { notes.append(note) }
        guard let last = ranges.lastSortedColumn, last + 1 < placement.end else { return }
        if tableColumns != nil { try nameTableColumns(last + 1..<placement.end, header: shape.keys) }
        try guardOwnCells(in: (last + 1..<placement.end).filter { !answerColumns.contains($0) }, header: shape.keys)
    }

    /// Refuses or reports the owner's columns that the list's filter must grow over to reach the answers.
    private mutating func guardOwnCells(in columns: [Int], header: [String]) throws(TableError) {
        guard let first = columns.first, let last = columns.last else { return }
        func hasHeading(_ column: Int) -> Bool { header.dropFirst(column).first?.isEmpty == false }
        // Several headings after an empty column are a separate table, which a sort must not shuffle.
        let apart: ArraySlice<Int> = columns.drop(while: hasHeading)
        if let gap = apart.first, apart.count(where: hasHeading) > 1 {
            throw TableError(
                "sorting the list would leave its answers behind, because it cannot grow over the table after column "
                    + "\(gap.columnLetters); move the cells in \((gap + 1).columnLetters):\(last.columnLetters) to another sheet"
            )
        }
        notes.append(
            "to reach the answers, the list's filter now also covers the range \(first.columnLetters):"
                + "\(last.columnLetters); move away any cells there that must not be sorted with the list")
    }

    /// Excel requires that each column of a table has a heading, and that no two headings are the same.
    private mutating func nameTableColumns(_ columns: Range<Int>, header: [String]) throws(TableError) {
        var taken = Set((ranges.tableColumns ?? 0...0).compactMap { header.dropFirst($0).first?.lowercased() })
        for column in columns {
            var name: String =
                newHeadings.first { $0.column == column }?.cell.text ?? header.dropFirst(column).first ?? ""
            if name.isEmpty {
                name = "column\(column + 1)"
                newHeadings.append((column, Cell(name)))
            }
            guard taken.insert(name.lowercased()).inserted else { throw Self.unfitHeading(in: column) }
            newTableColumns.append((column, Cell(name)))
        }
    }

    private static func unfitHeading(in column: Int) -> TableError {
        TableError(
            "its Excel table must grow over column \(column.columnLetters) to include the answers; give that column a "
                + "heading that is plain text, and that no other column has")
    }

    func edits(in source: ScratchFile) throws(TableError) -> [Edit] {
        guard let rows = outline.rows else { throw Self.unusual }
        let own: [UInt8] = try source.read(header.span.count, at: header.span.lowerBound)
        for cell in try WrittenRow(own).cells where cell.hasValue && !cell.isText {
            if newTableColumns.contains(where: { $0.column == cell.column }) {
                throw Self.unfitHeading(in: cell.column)
            }
        }
        var edits: [Edit] = [Edit(span: header.span, bytes: try row(own, line: header.line, with: newHeadings))]
        if !newWidths.isEmpty {
            let before: Range<Int> = rows.span.lowerBound..<rows.span.lowerBound
            edits.append(Edit(span: outline.columnsSpan ?? before, bytes: columns(prefix: rows.prefix)))
        }
        return try edits + ranges.edits(inSheet: source)
    }

    /// The sheet's `cols` element, updated so that the new columns are visible and wide enough.
    private func columns(prefix: String) -> [UInt8] {
        func tag(_ base: KeptTag, _ range: Range<Int>) -> KeptTag {
            var tag: KeptTag = base
            tag["min"] = String(range.lowerBound + 1)
            tag["max"] = String(range.upperBound)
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
            new["width"] = String(width)
            new["customWidth"] = "1"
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
        let span: Range<Int> = try WrittenRow.span(ofLine: line, after: position, in: source)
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
        let written = try WrittenRow(own)
        guard var tag = written.tag else { throw Archive.damaged }
        var new: [PlacedCell] = placement.emptied.map { ($0, Cell("")) } + cells
        let model: RowModel? = isNew ? self.model : nil
        if let model {
            tag["hidden"] = nil
            let others = Set(model.styles.keys).union(model.calculations.keys).subtracting(new.map(\.column))
            new += others.map { ($0, Cell("")) }
        }
        // This optional attribute lists the row's columns, and would now be wrong.
        tag["spans"] = nil
        var bytes: [UInt8] = tag.bytes(isEmpty: false)
        var position: Int = tag.span.upperBound
        let headerStyle: String? = isHeader ? written.cells.last { $0.column <= lastOwn && $0.hasValue }?.style : nil
        for (column, cell) in new.sorted(by: { $0.column < $1.column }) {
            let next: WrittenRow.Place? = written.cells.first { $0.column >= column && $0.span.lowerBound >= position }
            let old: WrittenRow.Place? = next?.column == column ? next : nil
            // Never overwrite a formula. It is the owner's, such as a count below the verdicts.
            guard old?.formula == nil else { continue }
            let isLeftToOwner: Bool = isNew && cell.text.isEmpty && !answerColumns.contains(column)
            // A new row keeps the empty tick boxes that were prepared for it.
            if isLeftToOwner, old?.hasValue == true { continue }
            let calculation: RowModel.Calculation? = isLeftToOwner ? model?.calculations[column] : nil
            let formula: String? = calculation?.formula.text(inLine: line, column: column).flatMap {
                ranges.formula($0, inLine: line)
            }
            let style: String? = headerStyle ?? old?.style ?? model?.styles[column]
            guard old != nil || !cell.text.isEmpty || formula != nil || isNew && style != nil else { continue }
            let start: Int = max(position, next?.span.lowerBound ?? written.cells.last?.span.upperBound ?? position)
            bytes += own[position..<start]
            let place: String = "\(column.columnLetters)\(line)"
            if let formula {
                bytes.append(
                    formula: formula, isArray: calculation?.isArray == true, at: place, style: style, prefix: tag.prefix
                )
            } else {
                bytes.append(sheetCell: cell, at: place, style: style, prefix: tag.prefix)
            }
            position = old?.span.upperBound ?? start
        }
        return bytes + own[position...]
    }
}
