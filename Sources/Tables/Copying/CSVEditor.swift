import Files

/// Adds answers to the lines of a text. The owner's cells keep their quotation marks and blanks.
struct CSVEditor: RowEditor {
    let separator: UInt8
    let placement: Placement
    let layout: TableLayout

    func edits(in source: ScratchFile) throws(TableError) -> [Edit] {
        if let span = layout.shape.header?.span {
            let own: [UInt8] = try source.read(span.count, at: span.lowerBound)
            return [Edit(span: span, bytes: line(own, with: placement.newHeadings))]
        }
        // Without a header, neither people nor the next check could tell what the added cells are.
        let start: Int = layout.shape.firstRow
        let near: [UInt8] = try source.read(2 * TableLimits.rowBytes + 2, at: start)
        let ending: ArraySlice<UInt8> = near.drop { $0 != .lineFeed && $0 != .carriageReturn }
        let isBoth: Bool = ending.starts(with: [.carriageReturn, .lineFeed])
        let header: [UInt8] = line(
            Array(layout.headings.joined(separator: String(Unicode.Scalar(separator))).utf8),
            with: placement.newHeadings)
        return [
            Edit(span: start..<start, bytes: header + (ending.isEmpty ? [.lineFeed] : ending.prefix(isBoth ? 2 : 1)))
        ]
    }

    func row(_ own: [UInt8], line: Int, with answers: [Cell?]) -> [UInt8] { self.line(own, with: answers) }

    /// - Parameter cells: `nil` keeps what is there.
    private func line(_ own: [UInt8], with cells: [Cell?]) -> [UInt8] {
        var fields: [ArraySlice<UInt8>] = CSVFields(separator: separator).written(in: own)
        while fields.count < placement.end { fields.append([]) }
        for case (let column, let cell?) in zip(placement.columns, cells) {
            var written: [UInt8] = []
            written.append(row: [cell], width: 1, separator: separator)
            fields[column.index] = written.dropLast()
        }
        for column in placement.emptied.reversed() where column < fields.count { fields.remove(at: column) }
        return Array(fields.joined(separator: [separator]))
    }
}
