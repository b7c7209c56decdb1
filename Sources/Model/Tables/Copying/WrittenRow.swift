import Files

/// The cells in the XML of one row, with their byte ranges.
final class WrittenRow: XMLHandler {
    struct Place {
        let column: Int
        let style: String?
        let isText: Bool
        var span: Range<Int>
        var hasValue: Bool = false
        /// The start tag of its formula.
        var formula: KeptTag?
        var formulaText: [UInt8] = []
    }

    private(set) var tag: KeptTag?
    private(set) var cells: [Place] = []
    /// The end of the row's element, once it is read.
    private var end: Int?
    private var isInFormula: Bool = false

    private init() {}

    init(_ bytes: [UInt8]) throws(TableError) { try XMLStream(self).push(bytes, isLast: true) }

    /// The bytes of a line's element. If the sheet has none, an empty range at the place where it belongs.
    ///
    /// - Parameter position: the end of a row above that line. It must be the row directly above, unless the rows
    ///   between them have their numbers.
    static func span(ofLine line: Int, after position: Int, in sheet: ScratchFile) throws(TableError) -> Range<Int> {
        var start: Int = position
        while let (tag, end) = try next(at: start, in: sheet) {
            let number: Int = tag["r"].flatMap { Int($0) } ?? line
            if number == line { return start + tag.span.lowerBound..<start + end }
            if number > line { break }
            start += end
        }
        return start..<start
    }

    /// The row that begins at a position; `nil` at the end of the rows.
    private static func next(at start: Int, in sheet: ScratchFile) throws(TableError) -> (KeptTag, end: Int)? {
        let row = WrittenRow()
        let stream = try XMLStream(row)
        for offset in stride(from: start, to: sheet.size, by: TableLimits.pieceBytes) {
            let piece: [UInt8] = try sheet.read(TableLimits.pieceBytes, at: offset)
            // The parser fails at whatever follows the first element.
            let hasFailed: Bool = (try? stream.push(piece, isLast: false)) == nil
            if let tag = row.tag, let end = row.end { return (tag, end) }
            if hasFailed { break }
        }
        return nil
    }

    func start(_ tag: XMLTag) {
        if self.tag == nil {
            self.tag = tag.kept
        } else if tag.isCalled("c") {
            let column: Int = tag["r"].flatMap(SheetParser.column) ?? (cells.last?.column ?? -1) + 1
            let isText: Bool = tag["t"] == "s" || tag["t"] == "inlineStr"
            cells.append(Place(column: column, style: tag["s"], isText: isText, span: tag.span))
        } else if let last = cells.indices.last {
            cells[last].hasValue = true
            isInFormula = tag.isCalled("f")
            if isInFormula { cells[last].formula = tag.kept }
        }
    }

    func end(_ tag: XMLTag) {
        isInFormula = false
        if tag.isCalled("row") { end = tag.span.upperBound }
        guard tag.isCalled("c"), let last = cells.indices.last else { return }
        cells[last].span = cells[last].span.lowerBound..<tag.span.upperBound
    }

    func text(_ bytes: UnsafeRawBufferPointer) {
        if isInFormula, let last = cells.indices.last { cells[last].formulaText += bytes }
    }
}
