import Values

/// Takes the records of any format and holds their rows until they are handed out.
///
/// The first records wait until the columns are known, so a file whose columns are unclear gives no row.
final class RowCollector {
    let options: ReadingOptions
    var origin: ColumnPlan.Origin = .text
    var shape = FileShape()
    var notes = ReadingNotes()
    /// Whether JSON objects stood in a page of an API, or in an X archive.
    var isPage: Bool = false
    /// The keys of JSON objects, in the order of their first appearance.
    private(set) var keys: [String] = []

    private var judge: RowJudge?
    private var sample: [Record] = []
    private var sampleBytes: Int = 0
    private var isAfterGap: Bool = false
    /// A row that looks like a total, and the invalid rows after it.
    private var held: [TableRow] = []
    private var full: [[TableRow]] = []
    private var rows: [TableRow] = []
    private var bytes: Int = 0

    /// The notes that may stand below a total.
    private static let footerRows: Int = 10

    init(_ options: ReadingOptions) { self.options = options }

    var hasBatch: Bool { !full.isEmpty }

    var layout: TableLayout {
        var layout = judge?.layout ?? TableLayout(headings: ["account"], accountColumn: 0)
        (layout.shape, layout.notes) = (shape, notes)
        return layout
    }

    func takeBatch() -> [TableRow]? { full.isEmpty ? nil : full.removeFirst() }

    /// For a format that finds the columns itself.
    func begin(_ plan: ColumnPlan) throws(TableError) {
        judge = try RowJudge(plan, options)
        (notes.idColumn, notes.remarks) = (plan.idHeading, plan.ids.remarks)
        (shape.header, shape.hasExtras) = (plan.headerRow.map { ($0.line, $0.span) }, plan.hasTitles)
        (shape.width, shape.added) = (plan.headerRow?.cells.count ?? 0, plan.added?.positions ?? [:])
        shape.answerPrefix = plan.answerPrefix
    }

    func addKey(_ key: String) throws(TableError) {
        try judge?.addHeading(key, at: keys.count)
        keys.append(key)
        shape.keys.append(key)
    }

    /// Notes that rows are missing before the next one.
    func addGap() { isAfterGap = true }

    func add(_ record: Record) throws(TableError) {
        guard !record.isBlank else { return addGap() }
        if let row = try judge?.row(record) {
            shape.width = max(shape.width, record.cells.count)
            shape.firstRow = min(shape.firstRow, record.span.lowerBound)
            if record.fault != nil, shape.obstacle == nil {
                shape.obstacle = "line \(record.line) is broken, as by a quotation mark that is not closed; correct it"
            }
            return add(row)
        }
        sample.append(record)
        sample[sample.count - 1].followsGap = isAfterGap
        isAfterGap = false
        sampleBytes += record.size
        if sample.count >= TableLimits.sampleRows || sampleBytes >= TableLimits.sampleBytes { try decide() }
    }

    /// For a format that needs the columns after its last row, and before its end.
    func findColumns() throws(TableError) {
        if judge == nil, !sample.isEmpty { try decide() }
    }

    func finish() throws(TableError) {
        // A program that sends NDJSON may have nothing to send.
        let mayBeEmpty = options.isNDJSON && options.purpose == .users
        if judge == nil, !(sample.isEmpty && mayBeEmpty) { try decide() }
        if let total = held.first {
            held[0].invalid = InvalidRow(
                line: total.line, value: total.cells[layout.accountColumn].text, reason: .invalidScreenName)
            (held[0].user, held[0].earlier) = (nil, nil)
        }
        release()
        if !rows.isEmpty { full.append(rows) }
        rows = []
    }

    private func decide() throws(TableError) {
        guard !sample.isEmpty else { throw .empty }
        let plan = origin == .objects ? try planOfObjects() : try ColumnPlan(rows: sample, origin: origin, options)
        try begin(plan)
        let waiting = sample
        sample = []
        for record in waiting where origin == .objects || record.line >= plan.firstLine { try add(record) }
    }

    private func planOfObjects() throws(TableError) -> ColumnPlan {
        let objects = sample.filter { $0.fault == nil }
        guard objects.isEmpty, let fault = sample.first?.fault else {
            return try ColumnPlan(keys: keys, rows: objects, isPage: isPage, options)
        }
        guard options.isNDJSON, options.purpose == .users else {
            if fault.reason == .lineTooLong { throw JSONRecords.tooLong(line: fault.line) }
            throw TableError(
                "line \(fault.line) is not valid JSON; write one object on each line, or one array of them")
        }
        // The sender named the format, so each line gets its own answer.
        keys = ["screenName"]
        return try ColumnPlan(keys: keys, rows: [], isPage: false, options)
    }

    private func add(_ row: TableRow) {
        if row.user != nil || held.count > Self.footerRows { release() }
        if !held.isEmpty || judge?.mayBeTotal(row) == true { held.append(row) } else { append(row) }
    }

    private func release() {
        guard !held.isEmpty else { return }
        for row in held { append(row) }
        held = []
    }

    private func append(_ row: TableRow) {
        rows.append(row)
        if let invalid = row.invalid {
            let cell: Cell? = row.cells.dropFirst(judge?.layout.accountColumn ?? 0).first
            notes.count(invalid, isEmpty: AccountCell.isPlaceholder((cell?.text ?? "").withoutBlanks))
        }
        for cell in row.cells { bytes += cell.text.utf8.count + MemoryLayout<Cell>.stride }
        guard rows.count >= TableLimits.batchRows || bytes >= TableLimits.batchBytes else { return }
        full.append(rows)
        (rows, bytes) = ([], 0)
    }
}
