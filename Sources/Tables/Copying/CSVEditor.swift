import Files

/// Adds answers to the lines of a CSV or similar text file. The owner's cells keep their quotation marks and spaces.
struct CSVEditor: RowEditor {
    private let separator: UInt8
    private let placement: Placement
    private let layout: TableLayout
    /// The line ending of the header, or else of the first row.
    private let lineEnd: [UInt8]

    init(separator: UInt8, placement: Placement, layout: TableLayout, source: ScratchFile) throws(TableError) {
        self.separator = separator
        self.placement = placement
        self.layout = layout
        lineEnd = try source.lineEnd(after: layout.shape.header?.span.upperBound ?? layout.shape.firstRow)
    }

    func edits(in source: ScratchFile) throws(TableError) -> [Edit] {
        let headings: [PlacedCell] = placement.placed(placement.newHeadings)
        if let span = layout.shape.header?.span {
            let own: [UInt8] = try source.read(span.count, at: span.lowerBound)
            // R writes no heading for its column of row names. Pad the header to align it, and then remove the padding.
            let missing = [UInt8](repeating: separator, count: layout.shape.headerOffset)
            return [Edit(span: span, bytes: Array(line(missing + own, with: headings).dropFirst(missing.count)))]
        }
        // Without a header, neither people nor the next check could tell what the added cells are.
        let start: Int = layout.shape.firstRow
        let header: [UInt8] = line(
            Array(layout.headings.joined(separator: String(Unicode.Scalar(separator))).utf8), with: headings)
        return [Edit(span: start..<start, bytes: header + lineEnd)]
    }

    func row(_ own: [UInt8], line: Int, with answers: [Cell?]) -> [UInt8] {
        self.line(own, with: placement.placed(answers))
    }

    func newRow(line: Int, own: [PlacedCell], answers: [Cell], at position: Int, in source: ScratchFile) -> Edit {
        Edit(span: position..<position, bytes: lineEnd + self.line([], with: own + placement.placed(answers)))
    }

    private func line(_ own: [UInt8], with cells: [PlacedCell]) -> [UInt8] {
        var fields: [ArraySlice<UInt8>] = CSVFields(separator: separator).written(in: own)
        let width: Int = cells.reduce(placement.end) { max($0, $1.column + 1) }
        while fields.count < width { fields.append([]) }
        for (column, cell) in cells {
            var written: [UInt8] = []
            written.append(row: [cell], width: 1, separator: separator)
            fields[column] = written.dropLast()
        }
        for column in placement.emptied.reversed() where column < fields.count { fields.remove(at: column) }
        return Array(fields.joined(separator: [separator]))
    }
}

extension OpenFile where Failure == TableError {
    /// The first line ending after a position; a line feed if there is none.
    func lineEnd(after start: Int) throws(TableError) -> [UInt8] {
        let near: [UInt8] = try read(2 * TableLimits.rowBytes + 2, at: min(start, size))
        let ending: ArraySlice<UInt8> = near.drop { $0 != .lineFeed && $0 != .carriageReturn }
        let isBoth: Bool = ending.starts(with: [.carriageReturn, .lineFeed])
        return ending.isEmpty ? [.lineFeed] : Array(ending.prefix(isBoth ? 2 : 1))
    }
}
