/// Collects the text of a string, which may be split into runs of different fonts.
private struct RunText {
    private(set) var bytes: [UInt8] = []
    private var isInText: Bool = false
    /// Japanese text carries its pronunciation, which is not part of the cell.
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
    private let dateForms: [SheetDate.Form?]
    private let countsFrom1904: Bool
    private let links: [Int: [Int: String]]

    private var record: Record = Record(line: 0, cells: [])
    private var rowBytes: Int = 0
    private var rowCount: Int = 0
    private var column: Int = -1
    private var type: String?
    private var style: Int = 0
    private var run: RunText = RunText()
    private var formula: [UInt8] = []
    private var isInFormula: Bool = false
    private var isInCell: Bool = false

    init(
        _ collector: RowCollector, strings: SharedStrings, dateForms: [SheetDate.Form?], countsFrom1904: Bool,
        links: [Int: [Int: String]]
    ) {
        self.collector = collector
        self.strings = strings
        self.dateForms = dateForms
        self.countsFrom1904 = countsFrom1904
        self.links = links
    }

    /// The column of a place such as `AB12`, from 0.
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
            formula = []
        } else if tag.isCalled("row") {
            rowCount += 1
            guard rowCount <= 2 * TableLimits.sheetRows else {
                throw .tooLarge("the sheet has too many rows: the limit is \(TableLimits.sheetRows); save it as CSV")
            }
            let line = max(tag["r"].flatMap { Int32($0) }.map { Int($0) } ?? 0, record.line + 1)
            if line > record.line + 1 { collector.addGap() }
            record = Record(line: line, cells: [], links: links[line] ?? [:])
            (column, rowBytes) = (-1, 0)
        } else if isInCell {
            isInFormula = tag.isCalled("f")
            run.pass(tag, isStart: true)
        }
    }

    func text(_ bytes: UnsafeRawBufferPointer) throws(TableError) {
        if isInFormula, formula.count < TableLimits.cellBytes { formula += bytes } else { try run.add(bytes) }
    }

    func end(_ tag: XMLTag) throws(TableError) {
        isInFormula = false
        if tag.isCalled("c") {
            isInCell = false
            try place(try cell())
        } else if tag.isCalled("row") {
            try collector.add(record)
        } else if isInCell {
            run.pass(tag, isStart: false)
        }
    }

    private func place(_ cell: Cell) throws(TableError) {
        guard !cell.text.isEmpty else { return }
        guard column < TableLimits.columns else { throw .tooManyColumns(line: record.line) }
        rowBytes += cell.text.utf8.count
        guard rowBytes <= TableLimits.rowBytes else { throw .rowTooLarge(line: record.line) }
        while record.cells.count <= column { record.cells.append(Cell("")) }
        record.cells[column] = cell
    }

    private func cell() throws(TableError) -> Cell {
        if !formula.isEmpty {
            let text = String(decoding: formula, as: UTF8.self)
            // The texts of `HYPERLINK("address", "label")`.
            let texts = text.split(separator: "\"", omittingEmptySubsequences: false).map(String.init)
            let isLink =
                texts[0].uppercased() == "HYPERLINK(" && (texts.count == 3 || texts.count == 5) && texts.last == ")"
            if isLink, CellShape(texts[1]) == .address { record.links[column] = texts[1] }
            // A program that writes formulas does not compute them.
            if run.bytes.isEmpty, type != "str" || isLink { return Cell(isLink ? texts[texts.count - 2] : "=" + text) }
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

    private func number(_ text: String) -> Cell {
        guard let value = Double(text), value.isFinite else { return Cell(text) }
        if dateForms.indices.contains(style), let form = dateForms[style],
            let iso = SheetDate.iso(value, countsFrom1904: countsFrom1904, showsDay: form != .time)
        {
            return Cell(iso, kind: .date)
        }
        // Some programs write all digits of a long id. Otherwise the shortest text of the value is the one that was typed.
        if text.isDigits, text.utf8.first != UInt8(ascii: "0") { return Cell(text, kind: .number) }
        let isWhole = value == value.rounded() && abs(value) < 1e15
        return Cell(isWhole ? String(Int(value)) : "\(value)", kind: .number)
    }
}
