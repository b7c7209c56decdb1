/// What a sheet has around its rows, as far as added columns and rows concern it.
struct SheetOutline: Sendable {
    /// Excel has so many columns.
    static let allColumns: Int = 16_384

    /// Its part of the archive.
    let path: String
    let allSheets: Int
    /// The part that lists the sheets, and this sheet's place in it from 0.
    let listing: (path: String, index: Int)
    /// The parts of what Excel calls tables.
    let tablePaths: [String]
    /// The rows below the last value, which have only formats.
    private(set) var emptyRows: [(line: Int, span: Range<Int>)] = []
    private(set) var dimension: KeptTag?
    /// The tags that give columns their widths or hide them, and the bytes of the list that holds them.
    private(set) var columns: [KeptTag] = []
    private(set) var columnsSpan: Range<Int>?
    /// The tag that begins the rows.
    private(set) var rows: KeptTag?
    private(set) var filter: KeptTag?
    private(set) var hasTables: Bool = false
    /// The columns, from 0, of the tags that hide them.
    private(set) var hidden: [Range<Int>] = []
    /// The number of columns up to the last with a value, a formula, or a merged cell beside the table.
    var width: Int = 0

    init(path: String, allSheets: Int, listing: (path: String, index: Int), tablePaths: [String]) {
        self.path = path
        self.allSheets = allSheets
        self.listing = listing
        self.tablePaths = tablePaths
    }

    /// The columns of a tag `col`, from 0.
    static func range(of tag: KeptTag) -> Range<Int> {
        let (first, last): (Int, Int) = (tag["min"].flatMap { Int($0) } ?? 0, tag["max"].flatMap { Int($0) } ?? 0)
        return (1...allColumns).contains(first) && first <= last ? first - 1..<min(last, allColumns) : 0..<0
    }

    /// The last cell of a range such as `A1:C9`.
    static func corner(of range: String) -> (column: Int, row: Int)? {
        guard let place = range.split(separator: ":").last, let column = SheetParser.column(of: String(place)) else {
            return nil
        }
        return (column, Int(place.drop(while: \.isLetter)) ?? .max)
    }

    /// The row with which a range begins.
    static func firstRow(of range: String) -> Int? { corner(of: String(range.prefix { $0 != ":" }))?.row }

    mutating func pass(_ row: Record) {
        if row.isBlank { emptyRows.append((row.line, row.span)) } else { emptyRows.removeAll(keepingCapacity: true) }
    }

    /// - Parameter headerLine: merged cells above it are titles.
    mutating func start(_ tag: XMLTag, headerLine: Int) {
        if tag.isCalled("col"), columns.count < Self.allColumns {
            columns.append(tag.kept)
            if tag["hidden"].isOn { hidden.append(Self.range(of: tag.kept)) }
        } else if tag.isCalled("mergeCell"), let corner = tag["ref"].flatMap(Self.corner), corner.row >= headerLine {
            width = max(width, corner.column + 1)
        } else if tag.isCalled("cols") {
            columnsSpan = columnsSpan ?? tag.span
        } else if tag.isCalled("dimension"), rows == nil {
            dimension = tag.kept
        } else if tag.isCalled("sheetData") {
            rows = rows ?? tag.kept
        } else if tag.isCalled("autoFilter"), rows != nil {
            filter = filter ?? tag.kept
        } else if tag.isCalled("tablePart") {
            hasTables = true
        }
    }

    mutating func end(_ tag: XMLTag) {
        if tag.isCalled("cols"), let span = columnsSpan { columnsSpan = span.lowerBound..<tag.span.upperBound }
    }
}

extension String? {
    /// The value of an attribute that is a switch.
    var isOn: Bool { self == "1" || self == "true" }
}
