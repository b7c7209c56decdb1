/// Repeats the value of a merged cell in each of its rows. A workbook stores the value only in the first row, which a
/// filter may leave out.
package struct MergedCells {
    /// The ranges that begin below the rows so far, from the top.
    private var upcoming: ArraySlice<CellRange> = []
    private var current: [(column: Int, lastLine: Int, cell: Cell, format: String)] = []
    private let positions: [Int]

    package init(of layout: TableLayout) {
        positions = layout.filePositions
        guard case .workbook(let outline) = layout.shape.kind else { return }
        upcoming = outline.merges.sorted { $0.rows.lowerBound < $1.rows.lowerBound }[...]
    }

    /// Call it for every row of the file, in order.
    package mutating func fill(_ row: inout TableRow) {
        current.removeAll { $0.lastLine < row.line }
        for (column, _, cell, format) in current {
            while row.cells.count <= column { row.cells.append(Cell("")) }
            guard row.cells[column].isBlank else { continue }
            row.cells[column] = cell
            var look: RowLook = row.look ?? RowLook()
            look[column].format = format
            row.look = look
        }
        while let range = upcoming.first, range.rows.lowerBound <= row.line {
            upcoming.removeFirst()
            guard range.rows.lowerBound == row.line, let column = positions.firstIndex(of: range.columns.lowerBound),
                column < row.cells.count
            else { continue }
            current.removeAll { $0.column == column }
            current.append((column, range.rows.upperBound, row.cells[column], row.look?[column].format ?? ""))
        }
    }
}
