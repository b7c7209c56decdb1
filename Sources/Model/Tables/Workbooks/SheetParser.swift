/// Collects the text of a string, which may be split into runs of different fonts.
private struct RunText {
    private(set) var bytes: [UInt8] = []
    private var isInText: Bool = false
    /// Whether the parser is inside a phonetic guide (`rPh`) of Japanese text, which is not part of the cell's value.
    private var isInPronunciation: Bool = false

    mutating func pass(_ tag: XMLTag, isStart: Bool) {
        if tag.isCalled("t") || tag.isCalled("v") {
            isInText = isStart && !isInPronunciation
        } else if tag.isCalled("rPh") {
            isInPronunciation = isStart
        }
    }

    mutating func add(_ text: UnsafeRawBufferPointer) throws(TableError) {
        guard isInText else { return }
        bytes += text
        guard bytes.count <= 2 * TableLimits.cellBytes else {
            throw .tooLarge(
                "a cell of the workbook is too long: the limit is \(TableLimits.cellBytes >> 10) KiB; shorten it")
        }
    }

    mutating func clear() { bytes.removeAll(keepingCapacity: true) }
}

/// Reads the shared strings of a workbook.
final class StringsParser: XMLHandler {
    private(set) var strings: SharedStrings
    private var run: RunText = RunText()

    init(scratchFolder: String) throws(TableError) { strings = try SharedStrings(scratchFolder: scratchFolder) }

    func start(_ tag: XMLTag) { run.pass(tag, isStart: true) }
    func text(_ bytes: UnsafeRawBufferPointer) throws(TableError) { try run.add(bytes) }

    func end(_ tag: XMLTag) throws(TableError) {
        guard tag.isCalled("si") else { return run.pass(tag, isStart: false) }
        try strings.append(run.bytes)
        run.clear()
    }
}

/// Reads the rows of a sheet. A formula gives the value that was saved with it.
final class SheetParser: XMLHandler {
    private let collector: RowCollector
    private var strings: SharedStrings
    private let styles: [NumberStyle]
    private let countsFrom1904: Bool
    private let links: [Int: [Int: String]]
    private(set) var outline: SheetOutline
    /// Whether a formula has no value, or the 0 that programs write when they do not compute it.
    private(set) var lacksFormulaValues: Bool = false
    /// The first cell that is read as the text of its formula, because it has no saved value.
    private(set) var firstUncomputed: String?
    /// Whether each column is hidden, up to the widest row read so far.
    private var hidden: [Bool] = []
    /// The shared formulas that are hyperlinks, by their shared index (the attribute `si`).
    private var sharedLinks: [String: LinkFormula] = [:]

    private var record: Record = Record(line: 0, cells: [])
    private var rowBytes: Int = 0
    private var rowCount: Int = 0
    private var column: Int = -1
    private var type: String?
    private var style: Int = 0
    private var run: RunText = RunText()
    /// The cell's inline string (`is`). Some programs also write a value (`v`) in the same cell.
    private var inline = RunText()
    private var isInline: Bool = false
    private var formula: [UInt8] = []
    private var sharedNumber: String?
    /// The row's hyperlink formulas. They are evaluated at the end of the row, because they may refer to its other
    /// cells.
    private var rowLinks: [(column: Int, formula: LinkFormula, hasValue: Bool)] = []
    private var isInFormula: Bool = false
    private var isInCell: Bool = false
    private var isInRow: Bool = false

    init(
        _ collector: RowCollector, strings: SharedStrings, styles: [NumberStyle], countsFrom1904: Bool,
        links: [Int: [Int: String]], outline: SheetOutline
    ) {
        self.collector = collector
        self.strings = strings
        self.styles = styles
        self.outline = outline
        self.countsFrom1904 = countsFrom1904
        self.links = links
    }

    /// The column index, from 0, of a cell reference such as `AB12`.
    static func column(of place: String) -> Int? {
        let letters = place.utf8.prefix(while: \.isLetter)
        guard (1...3).contains(letters.count) else { return nil }
        return letters.reduce(0) { $0 * 26 + Int($1 & 0x1F) } - 1
    }

    func start(_ tag: XMLTag) throws(TableError) {
        if tag.isCalled("c") {
            column = tag["r"].flatMap(Self.column) ?? column + 1
            type = tag["t"]
            style = tag["s"].flatMap { Int($0) } ?? 0
            isInCell = true
            run.clear()
            inline.clear()
            (formula, sharedNumber, isInline) = ([], nil, false)
        } else if tag.isCalled("row") {
            guard !isInRow else { throw Archive.damaged }
            isInRow = true
            rowCount += 1
            guard rowCount <= 2 * TableLimits.sheetRows else {
                throw .tooLarge("the sheet has too many rows: the limit is \(TableLimits.sheetRows); save it as CSV")
            }
            let line = max(tag["r"].flatMap { Int32($0) }.map { Int($0) } ?? 0, record.line + 1)
            if line > record.line + 1 { collector.addGap() }
            record = Record(line: line, cells: [], links: links[line] ?? [:])
            record.span = tag.span
            if tag["hidden"].isOn { record.look = RowLook(isHidden: true) }
            (column, rowBytes, rowLinks) = (-1, 0, [])
        } else if isInCell {
            isInFormula = tag.isCalled("f")
            if isInFormula {
                sharedNumber = tag["si"]
                outline.noteSpill(of: tag)
            }
            if tag.isCalled("is") { isInline = true }
            if isInline { inline.pass(tag, isStart: true) } else { run.pass(tag, isStart: true) }
        } else {
            if tag.isCalled("mergeCells") { try collector.findColumns() }
            outline.start(tag, headerLine: collector.shape.header?.line ?? 0)
        }
    }

    func text(_ bytes: UnsafeRawBufferPointer) throws(TableError) {
        if isInFormula, formula.count < TableLimits.cellBytes { return formula += bytes }
        if isInline { try inline.add(bytes) } else { try run.add(bytes) }
    }

    func end(_ tag: XMLTag) throws(TableError) {
        isInFormula = false
        if tag.isCalled("c") {
            isInCell = false
            try place(try cell())
        } else if tag.isCalled("row") {
            isInRow = false
            record.span = record.span.lowerBound..<tag.span.upperBound
            try finishRow()
        } else if isInCell {
            if isInline { inline.pass(tag, isStart: false) } else { run.pass(tag, isStart: false) }
            if tag.isCalled("is") { isInline = false }
        } else {
            outline.end(tag)
        }
    }

    private func finishRow() throws(TableError) {
        for link in rowLinks {
            if !link.hasValue, let shown = link.formula.shown(in: record) {
                column = link.column
                try place(Cell(shown))
            }
            if !record[link.column].isEmpty {
                record.links[link.column] = link.formula.link(
                    in: record, showing: link.hasValue ? record[link.column] : "")
            }
        }
        if !outline.hidden.isEmpty {
            while hidden.count < min(outline.width, TableLimits.columns) {
                hidden.append(outline.hidden.contains { $0.contains(hidden.count) })
            }
            for column in hidden.indices where hidden[column] { look[column].isHidden = true }
        }
        try collector.add(record)
    }

    private var look: RowLook {
        get { record.look ?? RowLook() }
        set { record.look = newValue }
    }

    private func place(_ cell: Cell) throws(TableError) {
        guard !cell.text.isEmpty else { return }
        guard column < TableLimits.columns else { throw .tooManyColumns(line: record.line) }
        rowBytes += cell.text.utf8.count
        guard rowBytes <= TableLimits.rowBytes else { throw .rowTooLarge(line: record.line) }
        while record.cells.count <= column { record.cells.append(Cell("")) }
        record.cells[column] = cell
        outline.width = max(outline.width, column + 1)
        guard cell.kind != .text, styles.indices.contains(style), !styles[style].format.isEmpty else { return }
        look[column].format = styles[style].format
    }

    private func cell() throws(TableError) -> Cell {
        if !inline.bytes.isEmpty, type == "inlineStr" || run.bytes.isEmpty {
            return Cell(SheetText.unescaped(inline.bytes))
        }
        if !formula.isEmpty || sharedNumber != nil {
            outline.width = max(outline.width, column + 1)
            noteFormula()
            let text = String(decoding: formula, as: UTF8.self)
            let link: LinkFormula? = LinkFormula(text, row: record.line) ?? sharedNumber.flatMap { sharedLinks[$0] }
            if let sharedNumber, sharedLinks.count < TableLimits.columns { sharedLinks[sharedNumber] = link }
            // Libraries that write workbooks usually do not evaluate formulas. They omit the cached value, or write 0.
            let hasValue: Bool =
                type == "str" ? !run.bytes.isEmpty || !text.hasPrefix("HYPERLINK(") : !run.bytes.isEmpty
            let isZero: Bool = type != "str" && run.bytes == [UInt8(ascii: "0")]
            if let link, rowLinks.count < TableLimits.columns { rowLinks.append((column, link, hasValue && !isZero)) }
            if !hasValue || isZero { lacksFormulaValues = true }
            if !hasValue, link == nil {
                firstUncomputed = firstUncomputed ?? "\(column.columnLetters)\(record.line)"
                let shared: PlacedFormula? = text.isEmpty ? sharedNumber.flatMap { outline.sharedFormulas[$0] } : nil
                return Cell("=" + (shared?.text(inLine: record.line, column: column) ?? text))
            }
            if !hasValue, !text.isEmpty { return Cell("=" + text) }
        }
        guard !run.bytes.isEmpty else { return Cell("") }
        let text = SheetText.unescaped(run.bytes)
        switch type {
        case "s":
            guard let index = Int(text), let shared = try strings.text(at: index) else { throw Archive.damaged }
            return Cell(shared)
        case "b": return Cell(text == "1" || text == "true" ? "TRUE" : "FALSE", kind: .flag)
        case "d":
            let midnight = ["T00:00:00", "T00:00:00Z", "T00:00:00.000", "T00:00:00.000Z"].first(where: text.hasSuffix)
            return Cell(String(text.dropLast(midnight?.count ?? 0)), kind: .date)
        case nil, "n": return number(text)
        default: return Cell(text)
        }
    }

    private func noteFormula() {
        var placed = PlacedFormula(formula: Formula(formula), line: record.line, column: column)
        if let sharedNumber, formula.isEmpty {
            placed = outline.sharedFormulas[sharedNumber] ?? placed
        } else if let sharedNumber {
            outline.share(placed, as: sharedNumber, size: formula.count)
        }
        let sums: Bool = placed.formula.sumsUpRows(in: placed.line)
        if column < TableLimits.columns, sums || placed.formula.isAboutOwnRow(placed.line) {
            record.formulas[column] = sums
        }
    }

    private func number(_ text: String) -> Cell {
        guard let value = Double(text), value.isFinite else { return Cell(text) }
        if styles.indices.contains(style), let form = styles[style].dateForm,
            let iso = SheetDate.iso(value, countsFrom1904: countsFrom1904, showsDay: form != .time)
        {
            return Cell(iso, kind: .date)
        }
        // Keep an integer as written, because some programs write all digits of a long id. For other numbers, use the
        // shortest decimal form, which is what the user typed.
        if text.isDigits, text.utf8.first != UInt8(ascii: "0") { return Cell(text, kind: .number) }
        let isWhole = value == value.rounded() && abs(value) < 1e15
        return Cell(isWhole ? String(Int(value)) : "\(value)", kind: .number)
    }
}
