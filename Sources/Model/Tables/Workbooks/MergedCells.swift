/// The value that a cell shows because it is merged with the cell above it.
///
/// A workbook stores such a value only in the first row. A filter may leave that row out, so a filtered table repeats
/// the value in each row.
package struct MergedValue: Hashable, Sendable {
    /// An index into the row's cells.
    package var column: Int
    package var cell: Cell
    /// See ``RowLook/Place/format``.
    package var format: String

    package init(column: Int, cell: Cell, format: String) {
        self.column = column
        self.cell = cell
        self.format = format
    }
}

extension [MergedValue] {
    /// The approximate size of the values in bytes when stored.
    var size: Int { reduce(0) { $0 + $1.cell.text.utf8.count + $1.format.utf8.count + 4 } }

    /// Writes the values into their row.
    package func fill(_ cells: inout [Cell], _ look: inout RowLook?) {
        for value in self {
            while cells.count <= value.column { cells.append(Cell("")) }
            cells[value.column] = value.cell
            if look == nil { look = RowLook() }
            look?[value.column].format = value.format
        }
    }
}

/// Finds the ``MergedValue``s of a sheet's rows.
struct MergedCells {
    /// The merged ranges that begin below the rows processed so far, sorted by their first row.
    private var upcoming: ArraySlice<CellRange>
    private var current: [(value: MergedValue, lastLine: Int)] = []

    init(_ ranges: [CellRange]) { upcoming = ranges.sorted { $0.rows.lowerBound < $1.rows.lowerBound }[...] }

    /// Sets ``TableRow/mergedValues``. Call it for all rows of the sheet, in order.
    mutating func addValues(to rows: inout [TableRow], of layout: TableLayout) {
        guard !upcoming.isEmpty || !current.isEmpty else { return }
        let positions: [Int] = layout.filePositions
        for (index, row) in rows.enumerated() {
            current.removeAll { $0.lastLine < row.line }
            let values: [MergedValue] = current.map(\.value).filter {
                $0.column >= row.cells.count || row.cells[$0.column].isBlank
            }
            if row.size + values.size <= TableLimits.rowBytes { rows[index].mergedValues = values }
            beginRanges(at: row, positions: positions)
        }
    }

    private mutating func beginRanges(at row: TableRow, positions: [Int]) {
        while let range = upcoming.first, range.rows.lowerBound <= row.line {
            upcoming.removeFirst()
            guard range.rows.lowerBound == row.line, let column = positions.firstIndex(of: range.columns.lowerBound),
                column < row.cells.count
            else { continue }
            let value = MergedValue(column: column, cell: row.cells[column], format: row.look?[column].format ?? "")
            current.removeAll { $0.value.column == column }
            current.append((value, range.rows.upperBound))
        }
    }
}
