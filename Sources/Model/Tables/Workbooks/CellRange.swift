/// A rectangle of cells in a sheet, written as `A1:C9`, `$A$1:$C$9`, `A:C` or `A1`.
struct CellRange: Hashable, Sendable {
    /// Counted from 0.
    private(set) var columns: ClosedRange<Int>
    /// Counted from 1.
    private(set) var rows: ClosedRange<Int>
    private let isAbsolute: Bool
    private let isWholeColumns: Bool

    init?(_ text: some StringProtocol) {
        let corners: [String] = String(text).filter { $0 != "$" }.split(separator: ":").map { String($0) }
        let columns: [Int] = corners.compactMap(SheetParser.column(of:)).sorted()
        let rows: [Int] = corners.compactMap { Int32($0.drop(while: \.isLetter)) }.map { Int($0) }.sorted()
        guard let first = columns.first, let last = columns.last, corners.count <= 2 else { return nil }
        self.columns = first...last
        self.rows = (rows.first ?? 1)...(rows.last ?? TableLimits.sheetRows)
        isAbsolute = text.hasPrefix("$")
        isWholeColumns = rows.isEmpty
    }

    /// The range in the notation that it was read from.
    var text: String {
        let dollar: String = isAbsolute ? "$" : ""
        func corner(_ column: Int, _ row: Int) -> String {
            dollar + column.columnLetters + (isWholeColumns ? "" : dollar + String(row))
        }
        return corner(columns.lowerBound, rows.lowerBound) + ":" + corner(columns.upperBound, rows.upperBound)
    }

    func overlaps(_ other: CellRange) -> Bool { columns.overlaps(other.columns) && rows.overlaps(other.rows) }

    /// The same columns in other rows.
    func moved(toRows rows: ClosedRange<Int>) -> CellRange {
        var range: CellRange = self
        range.rows = rows
        return range
    }

    /// The range grown to the right and downwards. It never shrinks.
    func extended(toColumn column: Int, row: Int) -> CellRange {
        var range: CellRange = self
        range.columns = columns.lowerBound...max(columns.upperBound, column)
        range.rows = rows.lowerBound...max(rows.upperBound, row)
        return range
    }
}

extension KeptTag {
    /// The cells that its attribute `ref` names.
    var range: CellRange? { self["ref"].flatMap { CellRange($0) } }
}
