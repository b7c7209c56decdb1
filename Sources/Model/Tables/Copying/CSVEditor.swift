import Files
import Values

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

    func newRow(line: Int, own: [PlacedCell], answers: [Cell], at position: Int, in source: ScratchFile)
        throws(TableError) -> Edit
    {
        let cells: [PlacedCell] = own.filter { !$0.cell.text.isEmpty } + placement.placed(answers)
        let width: Int = own.last.map { $0.column + 1 } ?? 0
        guard let span = try freeLine(after: position, in: source) else {
            return Edit(span: position..<position, bytes: lineEnd + self.line([], with: cells, width: width))
        }
        return Edit(
            span: span, bytes: self.line(try source.read(span.count, at: span.lowerBound), with: cells, width: width))
    }

    /// The next line, if it is empty or has only empty tick boxes. Empty lines at the end of the file stay there.
    private func freeLine(after position: Int, in source: ScratchFile) throws(TableError) -> Range<Int>? {
        var near: [UInt8] = try source.read(TableLimits.pieceBytes, at: position)
        guard near.contains(where: { $0 > .space }) || near.count == TableLimits.pieceBytes else { return nil }
        if near.dropFirst(2).allSatisfy({ $0 != .lineFeed && $0 != .carriageReturn }) {
            near = try source.read(2 * TableLimits.rowBytes, at: position)
        }
        let line: ArraySlice<UInt8> = near.dropFirst(near.starts(with: [.carriageReturn, .lineFeed]) ? 2 : 1)
            .prefix { $0 != .lineFeed && $0 != .carriageReturn }
        let isFree: Bool = CSVFields(separator: separator).cells(of: line).cells.allSatisfy {
            $0.isBlank || $0.isEmptyTick || $0.text == AnswerFlag.invalid.rawValue
        }
        return isFree ? position + line.startIndex..<position + line.endIndex : nil
    }

    private func line(_ own: [UInt8], with cells: [PlacedCell], width least: Int = 0) -> [UInt8] {
        var fields: [ArraySlice<UInt8>] = CSVFields(separator: separator).written(in: own)
        let width: Int = cells.reduce(max(least, placement.end)) { max($0, $1.column + 1) }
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
