import Files

/// Extends a list's filter, the filter's defined name and the list's Excel table over added columns and rows.
///
/// Sorting moves only the cells inside these ranges, so an answer outside them would end up in another person's row.
struct ListRanges {
    private let outline: SheetOutline
    /// The position of a header cell that identifies the list's ranges. It is usually the heading of the account
    /// column.
    private var heading: (line: Int, column: Int)
    private let tables: [ExcelTable]
    let pivotTables: [CellRange]
    /// The last column of the answers, and the last appended row.
    var end: (column: Int, line: Int) = (0, 0)
    /// The line of the last row of totals above the appended rows.
    var totalsLine: Int = 0

    init(of outline: SheetOutline, heading: (line: Int, column: Int), header: [String], in archive: Archive)
        async throws
    {
        var tables: [ExcelTable] = []
        for path in outline.tablePaths.sorted() where archive.contains(path) {
            let table = ExcelTable(path: path)
            try await archive.parse(path, with: table)
            tables.append(table)
        }
        var pivotTables: [CellRange] = []
        for path in outline.pivotTablePaths.sorted() where archive.contains(path) {
            try await archive.tags(in: path) { tag throws(TableError) in
                guard tag.isCalled("location"), let range = tag.kept.range else { return }
                if pivotTables.count < SheetOutline.mostRanges { pivotTables.append(range) }
            }
        }
        self.pivotTables = pivotTables
        self.outline = outline
        self.heading = heading
        self.tables = tables
        // The account column may have been added to the right of an existing filter or table, so search to the left.
        // Stop at an empty heading, which separates two lists.
        while lastSortedColumn == nil, header.prefix(self.heading.column).last?.isEmpty == false {
            self.heading.column -= 1
        }
    }

    private var table: ExcelTable? { tables.first { isOfList($0.range) } }
    private var filters: [CellRange] { outline.filters.compactMap(\.range).filter(isOfList) }

    /// The columns of the list's Excel table; `nil` if the list is not such a table.
    var tableColumns: ClosedRange<Int>? { table?.range?.columns }
    /// The last column of the list's filter or table before it is extended; `nil` if the list has neither.
    var lastSortedColumn: Int? { (tableColumns ?? filters.first?.columns)?.upperBound }

    /// The line that the list's Excel table reserves for totals.
    var tableTotals: Int? { table?.hasTotals == true ? table?.range?.rows.upperBound : nil }
    var tableFormulas: [PlacedFormula] { table?.calculatedColumns ?? [] }

    /// The last line of the list's Excel table, if totals keep it from growing downwards. Its own totals must stay its
    /// last row, and others would count themselves.
    private var fixedTableEnd: Int? {
        guard let last = table?.range?.rows.upperBound else { return nil }
        return tableTotals != nil || totalsLine > last ? last : nil
    }

    /// A formula of the list as it must be written in a line; `nil` if it cannot be. Below an Excel table, the table's
    /// names for the cells of a row mean nothing.
    func formula(_ text: String, inLine line: Int) -> String? {
        guard let table, let last = fixedTableEnd, line > last else { return text }
        let plain: String = table.replacingColumns(in: text, mayOmitName: true) {
            (ownRow: "$\($0)\(line)", whole: nil)
        }
        return plain.contains(Formula.thisRow) ? nil : plain
    }

    /// A formula with addresses in place of the columns of the list's Excel table, as far as it names them simply.
    ///
    /// - Parameter isBesideTable: whether the formula is on the list's sheet, where it may omit the table's name.
    func withAddresses(_ formula: String, isBesideTable: Bool) -> String {
        guard let table, let range = table.range, let sheet = outline.sheets.first(where: { $0.path == outline.path })
        else { return formula }
        let prefix: String = "'\(sheet.name.replacing("'", with: "''"))'!"
        let (first, last): (Int, Int) = (range.rows.lowerBound, extended(range).rows.upperBound)
        return table.replacingColumns(in: formula, mayOmitName: isBesideTable && tables.count == 1) {
            (ownRow: "\(prefix)\($0)\(first)", whole: "\(prefix)\($0)\(first):\($0)\(last)")
        }
    }

    /// Whether a range belongs to the list: it contains the heading or the cell below it. The range of a saved sort
    /// order begins below the heading.
    private func isOfList(_ range: CellRange?) -> Bool {
        range.map { $0.columns.contains(heading.column) && $0.rows.overlaps(heading.line...heading.line + 1) } ?? false
    }

    private func extended(_ range: CellRange) -> CellRange {
        range.extended(toColumn: end.column, row: fixedTableEnd == nil ? end.line : 0)
    }

    /// Throws if the ranges cannot be extended safely, for example because they would overlap another table. Excel
    /// would report such a workbook as damaged, and remove a table from it.
    func requireRoom() throws(TableError) {
        let otherTables: [CellRange] = tables.filter { $0 !== table }.compactMap(\.range)
        func refuse(_ obstacles: [CellRange], _ kind: String, near range: CellRange, downTo line: Int = 0)
            throws(TableError)
        {
            let needed: CellRange = extended(range).extended(toColumn: 0, row: line)
            guard let obstacle = obstacles.first(where: { $0.overlaps(needed) && !$0.overlaps(range) }) else { return }
            throw TableError(
                "sorting the list in \(range.text) would leave its answers behind, because it cannot grow over the "
                    + "\(kind) in \(obstacle.text); move those cells to another sheet")
        }
        for filter in filters { try refuse(otherTables, "table", near: filter) }
        guard let table, let range = table.range else { return }
        try refuse(otherTables, "table", near: range)
        try refuse(outline.filters.compactMap(\.range), "filter", near: range)
        try refuse(outline.merges, "merged cells", near: range)
        // An update is refused before its group is read, when the number of new rows is not known yet. So a table that
        // grows downwards needs its columns to be free of these all the way down.
        let lastLine: Int = end.line > 0 && fixedTableEnd == nil ? TableLimits.sheetRows : 0
        try refuse(outline.spills, "results of the formula", near: range, downTo: lastLine)
        try refuse(pivotTables, "pivot table", near: range, downTo: lastLine)
        guard end.column <= range.columns.upperBound || table.acceptsColumns else {
            throw TableError(
                "the answers cannot be added to its Excel table, which is filled from another source; convert the "
                    + "table to a normal range")
        }
    }

    /// The edits to the ranges that are stored in the sheet's own XML.
    func edits(inSheet sheet: ScratchFile) throws(TableError) -> [Edit] {
        let sorted: [KeptTag] = filters.isEmpty ? [] : (outline.filters + outline.sortOrders)
        var edits: [Edit] = try self.edits(extending: sorted, in: sheet)
        if var tag = outline.dimension, let range = tag.range {
            tag["ref"] = range.extended(toColumn: end.column, row: end.line).text
            edits.append(try Edit(replacing: tag, in: sheet))
        }
        return edits
    }

    /// The other parts of the workbook that change.
    ///
    /// - Parameter names: the headings of the columns that the table gains.
    func parts(of archive: Archive, addingTableColumns names: [String], in folder: String) async throws
        -> [Archive.Part]
    {
        guard lastSortedColumn != nil else { return [] }
        // LibreOffice takes a filter's range from its defined name.
        let filterNames = FilterNames(sheet: outline.listing.index)
        try await archive.parse(outline.listing.path, with: filterNames)
        let listing: ScratchFile = try await archive.unpack(outline.listing.path, in: folder)
        let nameEdits: [Edit] = try filterNames.spans.compactMap { span in
            let formula: [UInt8] = try listing.read(span.count, at: span.lowerBound)
            let start: Int = formula.lastIndex(of: UInt8(ascii: "!")).map { $0 + 1 } ?? 0
            guard let range = CellRange(String(decoding: formula[start...], as: UTF8.self)), isOfList(range),
                extended(range) != range
            else { return nil }
            return Edit(span: span.dropFirst(start), bytes: Array(extended(range).text.utf8))
        }
        var changes: [(path: String, old: ScratchFile, edits: [Edit])] = [(outline.listing.path, listing, nameEdits)]
        if let table {
            let part: ScratchFile = try await archive.unpack(table.path, in: folder)
            changes.append((table.path, part, try edits(extending: table.tags, in: part) + table.edits(adding: names)))
        }
        return try changes.filter { !$0.edits.isEmpty }.map { path, old, edits in
            (path, try EditedPart(old, in: folder).finish(with: edits))
        }
    }

    private func edits(extending tags: [KeptTag], in part: ScratchFile) throws(TableError) -> [Edit] {
        var edits: [Edit] = []
        for var tag in tags {
            guard let range = tag.range, isOfList(range), extended(range) != range else { continue }
            tag["ref"] = extended(range).text
            edits.append(try Edit(replacing: tag, in: part))
        }
        return edits
    }
}

/// The part of a workbook that defines one Excel table.
private final class ExcelTable: XMLHandler {
    let path: String
    /// The tags that state its range: the table itself, its filter and its sort order.
    private(set) var tags: [KeptTag] = []
    private var columnList: KeptTag?
    private var columnListEnd: Int = 0
    private var highestColumnID: Int = 0
    /// The name of each column, and its formula if it is calculated.
    private var columns: [(name: String, formula: [UInt8])] = []
    private var isInFormula: Bool = false

    init(path: String) { self.path = path }

    var range: CellRange? { tags.first?.range }
    var hasTotals: Bool { tags.first?["totalsRowCount"] ?? "0" != "0" }
    /// Whether columns can be added. A table that is filled by a query cannot grow, because the query lists its columns
    /// too.
    var acceptsColumns: Bool { highestColumnID > 0 && tags.first?["tableType"] != "queryTable" }

    /// Their formulas are written for the first row below the headings.
    var calculatedColumns: [PlacedFormula] {
        guard let range else { return [] }
        return zip(range.columns, columns).filter { !$1.formula.isEmpty }.map {
            PlacedFormula(formula: Formula($1.formula), line: range.rows.lowerBound + 1, column: $0)
        }
    }

    /// Replaces each `Table1[[#This Row],[name]]` and `Table1[name]`.
    ///
    /// - Parameter addresses: what to write for the column with these letters; `nil` keeps the name.
    func replacingColumns(
        in formula: String, mayOmitName: Bool, with addresses: (String) -> (ownRow: String, whole: String?)
    )
        -> String
    {
        guard let range, let table = tags.first?["displayName"] else { return formula }
        var text: String = formula
        for (column, name) in zip(range.columns, columns.map(\.name)) where formula.contains("[\(name)]") {
            let (ownRow, whole): (String, String?) = addresses(column.columnLetters)
            for prefix in mayOmitName ? [table, ""] : [table] {
                text.replace("\(prefix)[\(Formula.thisRow),[\(name)]]", with: ownRow)
            }
            guard let whole else { continue }
            for prefix in mayOmitName ? [table, ""] : [table] { text.replace("\(prefix)[\(name)]", with: whole) }
        }
        return text
    }

    func edits(adding names: [String]) -> [Edit] {
        guard !names.isEmpty, var list = columnList, let range else { return [] }
        list["count"] = String(range.columns.count + names.count)
        let columns: [UInt8] = zip((highestColumnID + 1)..., names).flatMap { id, name -> [UInt8] in
            let escaped: String = SheetText.escaped(name).replacing("\n", with: "_x000a_")
            return KeptTag(name: list.prefix + "tableColumn", attributes: [("id", String(id)), ("name", escaped)])
                .bytes(isEmpty: true)
        }
        return [
            Edit(span: list.span, bytes: list.bytes(isEmpty: false)),
            Edit(span: columnListEnd..<columnListEnd, bytes: columns),
        ]
    }

    func start(_ tag: XMLTag) {
        if tag.isCalled("table") || tag.isCalled("autoFilter") || tag.isCalled("sortState") {
            if tags.count < SheetOutline.mostRanges { tags.append(tag.kept) }
        } else if tag.isCalled("tableColumns") {
            columnList = tag.kept
        } else if tag.isCalled("tableColumn") {
            highestColumnID = max(highestColumnID, Int(tag["id"].flatMap { UInt32($0) } ?? 0))
            if columns.count < TableLimits.columns { columns.append((tag["name"] ?? "", [])) }
        }
        isInFormula = tag.isCalled("calculatedColumnFormula")
    }

    func end(_ tag: XMLTag) {
        isInFormula = false
        if tag.isCalled("tableColumns") { columnListEnd = tag.span.lowerBound }
    }

    func text(_ bytes: UnsafeRawBufferPointer) {
        guard isInFormula, let last = columns.indices.last, columns[last].formula.count < TableLimits.cellBytes else {
            return
        }
        columns[last].formula += bytes
    }
}

/// Finds the defined names that repeat the ranges of one sheet's filters.
private final class FilterNames: XMLHandler {
    private let sheet: Int
    private var textStart: Int?
    /// The bytes of each name's formula.
    private(set) var spans: [Range<Int>] = []

    init(sheet: Int) { self.sheet = sheet }

    func start(_ tag: XMLTag) {
        guard tag.isCalled("definedName"), tag["localSheetId"] == String(sheet), let name = tag["name"] else { return }
        // Names that end in `.wvu.FilterData` belong to saved views of the sheet.
        if name.hasSuffix("_FilterDatabase") || name.hasSuffix(".wvu.FilterData") { textStart = tag.span.upperBound }
    }

    func end(_ tag: XMLTag) {
        if let start = textStart.take() { spans.append(start..<max(start, tag.span.lowerBound)) }
    }

    func text(_ bytes: UnsafeRawBufferPointer) {}
}
