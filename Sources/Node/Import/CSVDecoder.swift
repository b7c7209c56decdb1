/// Reads CSV line by line, without losing rows after a stray quotation mark.
///
/// A quoted field may span lines. Its opening quote is treated as a mistake if it is never closed, or if most of the
/// enclosed lines are valid rows. The line with the quote is then invalid, and the following lines are read again.
struct CSVDecoder: Sendable {
    private var opening = CSVOpening()
    /// `nil` until it is detected from the first lines.
    private var layout: CSVLayout?
    private var open: OpenRecord?
    /// The last line number of a broken record. Lines up to it cannot start another multi-line record, which keeps the
    /// time for re-reading linear.
    private var lastBroken = 0

    mutating func read(_ line: LineSplitter.Line, into batch: inout ImportBatch) throws(ImportError) {
        guard let layout else {
            guard let found = try opening.take(line) else { return }
            return begin(found, into: &batch)
        }
        if open == nil, !line.isTooLong, !line.bytes.contains(UInt8(ascii: "\"")) {
            layout.judge(line.bytes, line: line.number, into: &batch)
        } else {
            read([line], layout, into: &batch)
        }
    }

    mutating func finish(into batch: inout ImportBatch) throws(ImportError) {
        if layout == nil { begin(try opening.finish(), into: &batch) }
        while let layout, let record = open {
            open = nil
            giveUp(record, &batch)
            read(record.lines.dropFirst(), layout, into: &batch)
        }
    }

    private mutating func begin(_ found: CSVOpening.Result, into batch: inout ImportBatch) {
        layout = found.layout
        read(found.rows[...], found.layout, into: &batch)
    }

    private mutating func read(
        _ lines: ArraySlice<LineSplitter.Line>, _ layout: CSVLayout, into batch: inout ImportBatch
    ) {
        // A stack of lines. Each is read at most twice: inside a broken record, and on its own.
        var waiting = Array(lines.reversed())
        while let line = waiting.popLast() {
            guard var record = open else {
                begin(line, layout, into: &batch)
                continue
            }
            open = nil
            switch record.take(line, layout) {
            case .isOpen: open = record
            case .isWhole: layout.judge(record.bytes, line: record.lines[0].number, into: &batch)
            case .isBroken:
                giveUp(record, &batch)
                waiting.append(line)
                waiting += record.lines.dropFirst().reversed()
            }
        }
    }

    private mutating func giveUp(_ record: OpenRecord, _ batch: inout ImportBatch) {
        batch.refuse(record.lines[0], .unclosedQuote)
        lastBroken = max(lastBroken, record.lines.last?.number ?? 0)
    }

    private mutating func begin(_ line: LineSplitter.Line, _ layout: CSVLayout, into batch: inout ImportBatch) {
        if line.isTooLong {
            batch.refuse(line, .lineTooLong)
        } else if layout.isOpen(line.bytes) {
            guard line.number > lastBroken else { return batch.refuse(line, .unclosedQuote) }
            open = OpenRecord(lines: [line], size: line.bytes.count)
        } else {
            layout.judge(line.bytes, line: line.number, into: &batch)
        }
    }
}

/// The lines of a record so far; the last one ends within a quoted field.
private struct OpenRecord: Sendable {
    enum Step { case isOpen, isWhole, isBroken }

    var lines: [LineSplitter.Line]
    /// Bytes in all lines.
    var size: Int
    /// The number of lines inside the quotes, and how many of them are valid rows on their own.
    private var inside = 0
    private var rows = 0

    init(lines: [LineSplitter.Line], size: Int) {
        self.lines = lines
        self.size = size
    }

    var bytes: ArraySlice<UInt8> { Array(lines.map(\.bytes).joined(separator: [UInt8(ascii: "\n")]))[...] }

    /// Adds the next line, unless it shows that the record is broken.
    mutating func take(_ line: LineSplitter.Line, _ layout: CSVLayout) -> Step {
        guard !line.isTooLong, size + line.bytes.count <= ImportLimits.lineBytes,
            lines.count < ImportLimits.recordLines
        else { return .isBroken }
        let close = CSVFields.closingQuote(in: line.bytes)
        // A line with the closing mark can be a row whose last field ends with a mark of its own (`5,alice,height 6"`).
        let columns = close.map { close in line.bytes[..<close].count { $0 == layout.separator } } ?? layout.count
        if close == nil || columns > layout.screenName {
            inside += 1
            if layout.isRow(line.bytes) { rows += 1 }
        }
        if let close {
            let rest = line.bytes[(close + 1)...].drop { $0 == UInt8(ascii: " ") }
            guard rest.isEmpty || rest.first == layout.separator, rows * 2 <= inside else { return .isBroken }
            add(line)
            return layout.isOpen(rest) ? .isOpen : .isWhole
        }
        add(line)
        return .isOpen
    }

    private mutating func add(_ line: LineSplitter.Line) {
        lines.append(line)
        size += line.bytes.count
    }
}

/// A lenient parser for the fields of one CSV record.
///
/// A quotation mark is special only at the start of a field (not in `6'2" and growing`). Text between a closing quote
/// and the next separator belongs to the field (`"the "real" one"`).
struct CSVFields: Sequence, IteratorProtocol {
    struct Field {
        var text: ArraySlice<UInt8>
        /// Its quotation mark is not closed.
        var isOpen = false

        var isBlank: Bool { text.allSatisfy { $0 <= UInt8(ascii: " ") } }
    }

    private static let quote = UInt8(ascii: "\"")

    private let bytes: ArraySlice<UInt8>
    private let separator: UInt8
    /// The start of the next field; `nil` after the last one.
    private var position: Int?

    init(_ bytes: ArraySlice<UInt8>, separator: UInt8) {
        self.bytes = bytes
        self.separator = separator
        position = bytes.startIndex
    }

    mutating func next() -> Field? {
        guard let start = position else { return nil }
        let first = bytes[start...].firstIndex { $0 != UInt8(ascii: " ") }
        if let first, bytes[first] == Self.quote { return quoted(from: first + 1) }
        let end = endOfField(from: start)
        return Field(text: bytes[start..<end])
    }

    private mutating func quoted(from start: Int) -> Field {
        guard let close = Self.closingQuote(in: bytes[start...]) else {
            position = nil
            return Field(text: Self.unescaped(bytes[start...]), isOpen: true)
        }
        let end = endOfField(from: close + 1)
        let rest = bytes[(close + 1)..<end]
        let text = Self.unescaped(bytes[start..<close])
        return Field(text: rest.allSatisfy { $0 == UInt8(ascii: " ") } ? text : text + rest)
    }

    private mutating func endOfField(from start: Int) -> Int {
        let end = bytes[start...].firstIndex(of: separator)
        position = end.map { $0 + 1 }
        return end ?? bytes.endIndex
    }

    /// Where a quoted text ends: at the first quotation mark that is not doubled.
    static func closingQuote(in text: ArraySlice<UInt8>) -> Int? {
        var rest = text
        while let quote = rest.firstIndex(of: Self.quote) {
            guard quote + 1 < text.endIndex, text[quote + 1] == Self.quote else { return quote }
            rest = text[(quote + 2)...]
        }
        return nil
    }

    private static func unescaped(_ text: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        guard text.contains(quote) else { return text }
        var plain: [UInt8] = []
        plain.reserveCapacity(text.count)
        var isDoubled = false
        for byte in text {
            isDoubled = byte == quote && !isDoubled
            if !isDoubled { plain.append(byte) }
        }
        return plain[...]
    }
}
