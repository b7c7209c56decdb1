import Values

/// Converts the records of any format to rows, and buffers the rows until the reader takes them in batches.
///
/// The first records are buffered until the columns are known. So if the columns are ambiguous, no row is returned.
final class RowCollector {
    let options: ReadingOptions
    var origin: ColumnPlan.Origin = .text
    var shape = FileShape()
    var notes = ReadingNotes()
    /// Whether the JSON objects came from a page of an API response, or from an X archive.
    var isPage: Bool = false
    /// The keys of JSON objects, in the order of their first appearance.
    private(set) var keys: [String] = []

    private var judge: RowJudge?
    private var sample: [Record] = []
    private var sampleBytes: Int = 0
    private var isAfterGap: Bool = false
    /// A possible totals row and the invalid rows after it. They are held back until it is known whether an account
    /// follows.
    private var held: [TableRow] = []
    private var full: [[TableRow]] = []
    private var rows: [TableRow] = []
    private var bytes: Int = 0
    private var roundedIDs: Int = 0

    /// The maximum number of rows, such as notes, that may follow a totals row.
    private static let footerRows: Int = 10

    init(_ options: ReadingOptions) { self.options = options }

    var hasBatch: Bool { !full.isEmpty }

    var layout: TableLayout {
        var layout = judge?.layout ?? TableLayout(headings: ["account"], accountColumn: 0)
        layout.shape = shape
        layout.notes = notes
        if roundedIDs > 0 {
            layout.notes.remarks.append(
                "a spreadsheet has rounded \(roundedIDs) of the ids in the earlier answers; an .xlsx file that dmcheck writes keeps them whole"
            )
        }
        if let judge, judge.hasNameWithoutDomain {
            let place: String = judge.plan.form.platform == nil ? "there" : "in a column with another heading"
            layout.notes.hints.append(
                "among Bluesky handles, a name without a domain is invalid; write the whole handle, or for X write @name \(place)"
            )
        }
        return layout
    }

    func takeBatch() -> [TableRow]? { full.isEmpty ? nil : full.removeFirst() }

    /// Starts with known columns, for a format that identifies them itself.
    func begin(_ plan: ColumnPlan) throws(TableError) {
        judge = try RowJudge(plan, options)
        notes.idColumn = plan.idHeading
        notes.remarks = plan.ids.remarks
        notes.remedy = plan.remedy
        if plan.found.offset > 0 {
            notes.hints.append("the header is one cell shorter than the rows, so the first column has no heading")
        }
        shape.header = plan.headerRow.map { ($0.line, $0.span) }
        shape.headerOffset = plan.found.offset
        shape.hasExtras = (plan.found.header ?? plan.found.body) > 0
        shape.width = (plan.headerRow?.cells.count ?? 0) + plan.found.offset
        shape.added = plan.added?.positions ?? [:]
        shape.keys = plan.header ?? []
        shape.answerPrefix = plan.answerPrefix
    }

    func addKey(_ key: String) throws(TableError) {
        try judge?.addHeading(key, at: keys.count)
        keys.append(key)
        shape.keys.append(key)
    }

    /// Records that there are empty rows before the next record.
    func addGap() { isAfterGap = true }

    func add(_ record: Record) throws(TableError) {
        guard !record.isBlank else { return addGap() }
        var record: Record = record
        if isAfterGap { record.followsGap = true }
        isAfterGap = false
        if let row = try judge?.row(record) {
            shape.width = max(shape.width, record.cells.count)
            shape.firstRow = min(shape.firstRow, record.span.lowerBound)
            if record.fault != nil, shape.obstacle == nil {
                shape.obstacle = "line \(record.line) is broken, as by a quotation mark that is not closed; correct it"
            }
            return add(row)
        }
        sample.append(record)
        sampleBytes += record.size
        if sample.count >= TableLimits.sampleRows || sampleBytes >= TableLimits.sampleBytes { try decide() }
    }

    /// Chooses the columns now from the rows so far, for a format that needs them before the end of the file.
    func findColumns() throws(TableError) {
        if judge == nil, !sample.isEmpty { try decide() }
    }

    func finish() throws(TableError) {
        // A program that sends NDJSON may have nothing to send.
        let mayBeEmpty = options.isNDJSON && options.purpose == .users
        if judge == nil, !(sample.isEmpty && mayBeEmpty) { try decide() }
        if let total = held.first?.cells[layout.accountColumn].text { held[0].invalidate(total) }
        release()
        if !rows.isEmpty { full.append(rows) }
        rows = []
    }

    private func decide() throws(TableError) {
        guard !sample.isEmpty else { throw .empty }
        let plan: ColumnPlan =
            if let chosen = options.chosen { chosen.plan } else if origin == .objects { try planOfObjects() } else {
                try ColumnPlan(rows: sample, origin: origin, options)
            }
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
        // The sender declared the format as NDJSON, so report each line as invalid instead of rejecting the whole
        // input.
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
        shape.end.pass(row)
        rows.append(row)
        if row.earlier?.roundedID != nil, row.user?.accountID == nil { roundedIDs += 1 }
        if row.invalid != nil && !row.isBesideList || row.isDoubtful {
            let text: String = row.cells.dropFirst(judge?.layout.accountColumn ?? 0).first?.text ?? ""
            if let invalid = row.invalid {
                notes.count(invalid, isEmpty: AccountCell.isPlaceholder(text.withoutBlanks))
            }
            if row.isDoubtful { notes.countDoubtful(text, line: row.line) }
        }
        for cell in row.cells { bytes += cell.text.utf8.count + MemoryLayout<Cell>.stride }
        guard rows.count >= TableLimits.batchRows || bytes >= TableLimits.batchBytes else { return }
        full.append(rows)
        rows = []
        bytes = 0
    }
}
