/// The structure around a sheet's rows that matters when columns or rows are added.
struct SheetOutline: Sendable {
    /// The number of columns in an Excel sheet.
    static let allColumns: Int = 16_384
    /// Limits the memory for filters and sort orders. A real sheet has one of each for every saved view.
    static let mostRanges: Int = 256

    /// The sheet's path in the archive.
    let path: String
    let allSheets: Int
    /// The sheets that have cells, this one among them.
    let sheets: [(name: String, path: String)]
    /// The path of the XML part that lists the sheets, and this sheet's index in that list, from 0.
    let listing: (path: String, index: Int)
    /// The paths of the sheet's Excel tables.
    let tablePaths: [String]
    let pivotTablePaths: [String]
    /// The ranges that one formula fills with its results.
    private(set) var spills: [CellRange] = []
    /// The formulas that several cells share, by their number (the attribute `si`).
    private(set) var sharedFormulas: [String: PlacedFormula] = [:]
    private var sharedBytes: Int = 0
    private(set) var dimension: KeptTag?
    /// The `col` tags, which set the widths of columns or hide them, and the byte range of the enclosing `cols`
    /// element.
    private(set) var columns: [KeptTag] = []
    private(set) var columnsSpan: Range<Int>?
    /// The `sheetData` start tag, which precedes the rows.
    private(set) var rows: KeptTag?
    /// The sheet's filter, and those of its saved views.
    private(set) var filters: [KeptTag] = []
    private(set) var sortOrders: [KeptTag] = []
    /// The merged cells, without the titles above the header.
    private(set) var merges: [CellRange] = []
    private(set) var hasTables: Bool = false
    /// The hidden columns, counted from 0.
    private(set) var hidden: [Range<Int>] = []
    /// The number of columns up to the last with a value, a formula, or a merged cell beside the table.
    var width: Int = 0

    init(
        path: String, allSheets: Int, sheets: [(name: String, path: String)], listing: (path: String, index: Int),
        tablePaths: [String], pivotTablePaths: [String]
    ) {
        self.path = path
        self.allSheets = allSheets
        self.sheets = sheets
        self.listing = listing
        self.tablePaths = tablePaths
        self.pivotTablePaths = pivotTablePaths
    }

    /// The range of columns that a `col` tag applies to, counted from 0.
    static func range(of tag: KeptTag) -> Range<Int> {
        let (first, last): (Int, Int) = (tag["min"].flatMap { Int($0) } ?? 0, tag["max"].flatMap { Int($0) } ?? 0)
        return (1...allColumns).contains(first) && first <= last ? first - 1..<min(last, allColumns) : 0..<0
    }

    /// - Parameter size: the length of the formula's text.
    mutating func share(_ formula: PlacedFormula, as number: String, size: Int) {
        sharedBytes += size + number.utf8.count + MemoryLayout<PlacedFormula>.stride
        if sharedBytes <= TableLimits.batchBytes { sharedFormulas[number] = formula }
    }

    mutating func noteSpill(of formula: XMLTag) {
        guard formula["t"] == "array" || formula["t"] == "dataTable", let range = formula.kept.range else { return }
        if range.rows.count * range.columns.count > 1, spills.count < TableLimits.sheetRows { spills.append(range) }
    }

    /// - Parameter headerLine: merged cells above it are titles.
    mutating func start(_ tag: XMLTag, headerLine: Int) {
        if tag.isCalled("col"), columns.count < Self.allColumns {
            columns.append(tag.kept)
            if tag["hidden"].isOn { hidden.append(Self.range(of: tag.kept)) }
        } else if tag.isCalled("mergeCell"), let range = tag.kept.range, range.rows.upperBound >= headerLine {
            width = max(width, range.columns.upperBound + 1)
            if merges.count < TableLimits.sheetRows { merges.append(range) }
        } else if tag.isCalled("cols") {
            columnsSpan = columnsSpan ?? tag.span
        } else if tag.isCalled("dimension"), rows == nil {
            dimension = tag.kept
        } else if tag.isCalled("sheetData") {
            rows = rows ?? tag.kept
        } else if tag.isCalled("autoFilter"), rows != nil, filters.count < Self.mostRanges {
            filters.append(tag.kept)
        } else if tag.isCalled("sortState"), rows != nil, sortOrders.count < Self.mostRanges {
            sortOrders.append(tag.kept)
        } else if tag.isCalled("tablePart") {
            hasTables = true
        }
    }

    mutating func end(_ tag: XMLTag) {
        if tag.isCalled("cols"), let span = columnsSpan { columnsSpan = span.lowerBound..<tag.span.upperBound }
    }
}

extension String? {
    /// The value of a Boolean XML attribute.
    var isOn: Bool { self == "1" || self == "true" }
}
