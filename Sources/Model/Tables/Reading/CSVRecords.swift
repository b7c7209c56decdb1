import Values

/// Reads CSV, TSV and plain lists. The first lines are buffered until the separator and the columns are known.
struct CSVRecords {
    private let collector: RowCollector
    private let receive: CSVJoiner.Receiver
    private let limit: Int
    private var lines: LineSplitter
    private var opening: [LineSplitter.Line] = []
    private var openingBytes: Int = 0
    /// The separator of a first line such as `sep=;`.
    private var declared: UInt8?
    private var joiner: CSVJoiner?

    private static let separators: [UInt8] = Array(",;\t|".utf8)

    init(_ collector: RowCollector) {
        self.collector = collector
        receive = { record throws(TableError) in try collector.add(record) }
        // A dataset's line may be twice as long as its cells, because quotation marks are escaped by doubling them.
        limit = collector.options.purpose == .users ? TableLimits.lineBytes : 2 * TableLimits.rowBytes
        lines = LineSplitter(limit: limit)
    }

    mutating func push(_ text: ArraySlice<UInt8>) throws(TableError) {
        var text = text
        while let line = lines.next(&text) { try read(line) }
    }

    mutating func finish() throws(TableError) {
        if let last = lines.finish() { try read(last) }
        if joiner == nil { try begin() }
        try joiner?.finish(receive)
    }

    private mutating func read(_ line: LineSplitter.Line) throws(TableError) {
        if line.isTooLong, collector.options.purpose == .dataset || joiner == nil && opening.isEmpty {
            throw .rowTooLarge(line: line.number, limit: min(limit, TableLimits.rowBytes))
        }
        if try joiner?.read(line, receive) != nil { return }
        if opening.isEmpty {
            if line.bytes.allSatisfy({ $0 <= .space || $0 == .quote || Self.separators.contains($0) }) { return }
            if declared == nil, let separator = Self.declaredSeparator(line.bytes) {
                declared = separator
                return
            }
        }
        // Copy the bytes, so that the slice does not keep the whole input chunk in memory.
        var kept = line
        kept.bytes = Array(line.bytes)[...]
        opening.append(kept)
        openingBytes += line.bytes.count
        if opening.count >= TableLimits.sampleRows || openingBytes >= TableLimits.sampleBytes { try begin() }
    }

    private mutating func begin() throws(TableError) {
        let separator = if let declared { declared } else { try detectSeparator() }
        let plan: ColumnPlan =
            if let chosen = collector.options.chosen { chosen.plan } else {
                try ColumnPlan(rows: try sample(opening[...], separator), origin: .text, collector.options)
            }
        try collector.begin(plan)
        collector.shape.kind = .text(separator: separator)
        if separator == .space, declared == nil {
            collector.shape.obstacle = "spaces separate its cells, so empty answers cannot be written; save it as CSV"
        }
        var joiner = CSVJoiner(separator: separator, limit: limit, plan: plan, purpose: collector.options.purpose)
        for line in opening where line.number >= plan.firstLine { try joiner.read(line, receive) }
        self.joiner = joiner
        opening = []
    }

    /// Parses the lines, and returns the records that are not blank.
    private func sample(_ lines: ArraySlice<LineSplitter.Line>, _ separator: UInt8) throws(TableError) -> [Record] {
        var joiner = CSVJoiner(separator: separator, limit: limit, plan: nil, purpose: .users)
        var records: [Record] = []
        var isAfterGap = false
        func keep(_ record: Record) {
            defer { isAfterGap = record.isBlank }
            guard !record.isBlank else { return }
            var record = record
            let width = (record.cells.lastIndex { !$0.isBlank } ?? 0) + 1
            if record.cells.count > TableLimits.columns { record.cells = Array(record.cells.prefix(width)) }
            record.followsGap = isAfterGap
            records.append(record)
        }
        for line in lines { try joiner.read(line, keep) }
        try joiner.finish(keep)
        return records
    }

    /// Chooses the separator that best yields a known heading, rows with equal numbers of cells, and cells with
    /// accounts.
    private func detectSeparator() throws(TableError) -> UInt8 {
        let headerLine: Int = collector.options.choices.headerRow.flatMap { Int($0) } ?? 0
        let first = opening.drop { $0.number < headerLine }.prefix(2 * TableLimits.titleRows)
        // By default, R's `write.table` quotes every string and separates the cells with spaces.
        let spaced: Int = first.count { $0.bytes.contains("\" \"".utf8) }
        if let header = first.first?.bytes, header.first == .quote, header.last == .quote,
            !header.contains(where: Self.separators.contains),
            header.contains("\" \"".utf8) || spaced * 2 >= first.count
        {
            return .space
        }
        var best: (separator: UInt8, score: [Int]) = (.comma, [0])
        for separator in Self.separators where first.contains(where: { $0.bytes.contains(separator) }) {
            let all = try sample(first, separator)
            let split = all.filter { $0.cells.count > 1 }.map { $0.cells.prefix(TableLimits.columns).map(\.text) }
            let headings = split.joined().filter { !$0.utf8.contains(where: Self.separators.contains) }.map {
                Heading($0)
            }
            let hasHeading = headings.contains(where: \.isExact)
            guard hasHeading || split.count * 2 > all.count || separator == .comma else { continue }
            let lengths = Dictionary(grouping: split, by: \.count).map { ($0.value.count, $0.key) }
            let (rows, length) = lengths.max { $0 < $1 } ?? (0, 0)
            let withAccounts = split.count { $0.contains { CellShape($0).certainty > 0 } }
            let isSure = headings.contains { $0.meaning == .screenName }
            let score = [isSure ? 1 : 0, (hasHeading ? 2 : 0) + rows + withAccounts, length]
            if best.score.lexicographicallyPrecedes(score) { best = (separator, score) }
        }
        return best.separator
    }

    /// Parses a first line such as `sep=;`, which declares the separator to Excel.
    private static func declaredSeparator(_ line: ArraySlice<UInt8>) -> UInt8? {
        let plain = line.filter { $0 != .quote }
        guard plain.count > 4, String(decoding: plain.prefix(4), as: UTF8.self).lowercased() == "sep=" else {
            return nil
        }
        return plain[4...].allSatisfy { $0 == plain[4] || $0 == .space } ? plain[4] : nil
    }
}

/// Joins lines into records, without losing rows after a stray quotation mark.
///
/// A quoted cell may span lines. Its opening quote is treated as a mistake if it is never closed, or if most of the
/// enclosed lines look like complete rows. The line with that quote is then marked as faulty, and the following lines
/// are parsed again.
private struct CSVJoiner {
    typealias Line = LineSplitter.Line
    typealias Receiver = (Record) throws(TableError) -> Void

    /// The lines of a record so far; the last one ends within a quoted cell.
    private struct OpenRecord {
        var lines: [Line] = []
        var size: Int = 0
        /// The platform of the account on its first line.
        var platform: Platform?
        /// The lines inside the quotation marks, and how many of them are rows on their own.
        var inside: Int = 0
        var rows: Int = 0
        /// How many of those rows are unlikely to be ordinary text: they have tabs, or a name that is not just letters.
        var clearRows: Int = 0
        /// How many of those rows have a word as their name. Capitalised words, as in a postal address, are not
        /// counted.
        var wordRows: Int = 0
    }

    private enum Step { case isOpen, isWhole, isBroken }

    private static let addressLines: Int = 5

    private let fields: CSVFields
    private let limit: Int
    /// `nil` while the columns are not known.
    private let plan: ColumnPlan?
    private let purpose: ReadingOptions.Purpose
    private var open: OpenRecord = OpenRecord()
    /// The number of the last line of a broken record. Lines up to this one cannot start another multi-line record,
    /// which keeps the parsing time linear.
    private var lastBroken: Int = 0

    init(separator: UInt8, limit: Int, plan: ColumnPlan?, purpose: ReadingOptions.Purpose) {
        fields = CSVFields(separator: separator)
        self.limit = limit
        self.plan = plan
        self.purpose = purpose
    }

    mutating func read(_ line: Line, _ receive: Receiver) throws(TableError) {
        guard !open.lines.isEmpty else { return try begin(line, receive) }
        switch try take(line) {
        case .isOpen: break
        case .isWhole:
            var bytes = open.lines[0].bytes
            for line in open.lines.dropFirst() { bytes += line.previousEnd.bytes + line.bytes }
            let number: Int = open.lines[0].number
            let span: Range<Int> = open.lines[0].start..<line.end
            open = OpenRecord()
            try receive(Record(line: number, cells: fields.cells(of: bytes).cells, span: span))
        case .isBroken:
            try finish(receive)
            try begin(line, receive)
        }
    }

    /// Abandons the unfinished record, and parses each of its lines as a separate record.
    mutating func finish(_ receive: Receiver) throws(TableError) {
        let lines = open.lines
        open = OpenRecord()
        lastBroken = lines.last?.number ?? lastBroken
        for line in lines { try begin(line, receive) }
    }

    private mutating func begin(_ line: Line, _ receive: Receiver) throws(TableError) {
        func fault(_ reason: InvalidRow.Reason) -> InvalidRow {
            InvalidRow(line: line.number, bytes: line.bytes, reason: reason)
        }
        guard !line.isTooLong else {
            return try receive(Record(line: line.number, cells: [], fault: fault(.lineTooLong)))
        }
        let (cells, isOpen) = fields.cells(of: line.bytes)
        if isOpen, line.number > lastBroken {
            let name: ScreenName? = plan.flatMap {
                $0.names < cells.count ? ScreenName(typed: cells[$0.names].text) : nil
            }
            open = OpenRecord(lines: [line], size: line.bytes.count, platform: name?.platform)
        } else {
            try receive(
                Record(
                    line: line.number, cells: cells, fault: isOpen ? fault(.unclosedQuote) : nil,
                    span: line.start..<line.end))
        }
    }

    /// Adds the next line to the open record, unless it shows that the record is broken.
    private mutating func take(_ line: Line) throws(TableError) -> Step {
        guard !line.isTooLong, open.size + line.bytes.count <= limit else {
            guard purpose == .dataset, open.rows * 2 <= open.inside else { return .isBroken }
            throw .tooLarge(
                "the quoted cell on line \(open.lines[0].number) is too long: the limit is "
                    + "\(TableLimits.cellBytes >> 10) KiB; shorten it, or add its closing quotation mark")
        }
        let close = line.bytes.withUnsafeBufferPointer { CSVFields.closingQuote(in: $0, from: 0) }
        // The line with the closing quote may itself be a row that ends with a literal quote (`5,alice,height 6"`).
        let separators = close.map { line.bytes.prefix($0).count { $0 == fields.separator } } ?? .max
        if let plan, separators > plan.names || isRow(open.lines[0], plan) && isRow(line, plan) {
            open.inside += 1
            if isRow(line, plan) {
                open.rows += 1
                let name: String = fields.cells(of: line.bytes).cells[plan.names].text
                if fields.separator == .tab || CellShape(name).certainty > 0 && !name.utf8.allSatisfy(\.isLetter) {
                    open.clearRows += 1
                } else if CellShape(name) == .plain {
                    open.wordRows += 1
                }
            }
        }
        var step = Step.isOpen
        if let close {
            let rest = line.bytes.dropFirst(close + 1).drop { $0 == .space }
            guard rest.isEmpty || rest.first == fields.separator, !enclosesRows else { return .isBroken }
            if !fields.cells(of: rest).isOpen { step = .isWhole }
        }
        open.lines.append(line)
        open.size += line.bytes.count + 1
        return step
    }

    /// Whether the open record is more likely several rows between two stray quotes than one multi-line cell.
    private var enclosesRows: Bool {
        // An answer table was written by a program, so it has no stray quotes.
        guard let plan, plan.answerColumns.isEmpty, open.rows > 0 else { return false }
        let isFirstWhole: Bool = fields.cells(of: open.lines[0].bytes).cells.count == plan.count
        // Comma-separated words in a bio look like rows too, so such rows are evidence only if every line is a row.
        let areAllRows: Bool =
            open.rows == open.lines.count && plan.count > 2 && open.wordRows + open.clearRows > 0
            && open.rows + plan.count > 4
        if isFirstWhole, fields.separator == .tab || open.clearRows * 2 > open.lines.count || areAllRows { return true }
        guard open.rows * 2 > open.inside else { return false }
        // Any word is a valid name on X, so in a table without ids, the lines of a postal address look like rows.
        if purpose == .dataset, open.platform?.definition.namesResemble == .words, plan.ids.index == nil,
            open.rows <= Self.addressLines, open.clearRows * 2 <= open.lines.count
        {
            return false
        }
        // One or two lines of a real multi-line cell can look like rows. With so few, the first line must be a complete
        // row too.
        return open.rows > 2 || isFirstWhole && open.rows + plan.count > 3
    }

    /// Whether a line is a valid row on its own. A line with a space after a separator is taken for ordinary text.
    private func isRow(_ line: Line, _ plan: ColumnPlan) -> Bool {
        let cells = fields.cells(of: line.bytes).cells
        // People do not type tabs within a cell, so a line with the expected several tabs is a row even without an
        // account.
        if fields.separator == .tab, cells.count == plan.count, plan.count > 2 { return true }
        guard cells.count == plan.count, !cells.contains(where: { $0.text.utf8.first == .space }) else { return false }
        let id = plan.ids.index.map { cells[$0].text } ?? ""
        guard let name = ScreenName(typed: cells[plan.names].text) else { return false }
        // Any word is a valid name on X. If the record began with a Bluesky handle, a bare word is not taken as an
        // account.
        if open.platform?.definition.namesResemble == .domains, name.platform.definition.namesResemble == .words,
            !CellShape(cells[plan.names].text).isCertain
        {
            return false
        }
        return AccountCell.Identifier(id) != .invalid(.invalidAccountID)
    }
}
