import Values

/// What each column of a file means. Column indices refer to the file as it is, including the answer columns that an
/// earlier check has added.
struct ColumnPlan {
    /// Where the rows come from.
    enum Origin {
        case text
        case workbook
        /// JSON objects, whose keys are the headings.
        case objects
    }

    let origin: Origin
    /// The headings as written; `nil` for a file without a header.
    let header: [String]?
    /// The number of columns.
    let count: Int
    let names: Int
    let form: ColumnForm
    /// What to tell the user if no row turns out to have an account.
    let remedy: Remedy?
    /// Set if the names are nested inside JSON values.
    let nested: NestedColumn?
    /// Whether the column of accounts contains ids instead of names.
    let hasOnlyIDs: Bool
    private(set) var ids = IDColumn()
    let added: AddedColumns?
    let answerPrefix: AnswerPrefix
    /// The columns of all earlier answers, including those for another column of accounts.
    let answerColumns: Set<Int>
    /// Whether the earlier answers are known to belong to this column of accounts. An answer table without prefixed
    /// headings does not record which column was checked.
    let areAnswersOwn: Bool
    /// The line of the first row below the titles and the header.
    let firstLine: Int
    /// Whether the account cells of an answer table are labels whose hyperlinks were lost. This is assumed if most of
    /// them differ from `currentName`, which is too many to be manual corrections.
    let hasLabels: Bool
    private(set) var headerRow: Record?
    private(set) var found = HeaderSearch.Finding(header: nil, body: 0)

    /// The heading of the id column that is used.
    var idHeading: String? {
        let column: Int? = (added?.usesIDs == true ? added?.positions[.accountID] : nil) ?? ids.index
        return column.map { header?[$0] ?? "column\($0 + 1)" }
    }

    /// Finds the header and the columns from the first rows of a text or a sheet.
    init(rows sample: [Record], origin: Origin, _ options: ReadingOptions) throws(TableError) {
        guard !sample.isEmpty else { throw .empty }
        let top: ArraySlice<Record> = sample.prefix(TableLimits.titleRows + 1)
        if let odd = top.first(where: { $0.cells.contains(where: \.text.hasEndlessMarks) }) {
            throw TableError("a letter on line \(odd.line) has thousands of accents; remove it")
        }
        let found: HeaderSearch.Finding = try HeaderSearch(sample).find(options.choices, isText: origin == .text)
        var header: [String]? = found.header.map {
            Array(repeating: "", count: found.offset) + sample[$0].cells.map(\.text)
        }
        // Some programs pad every row with empty cells up to their maximum number of columns. Remove that padding.
        if let all = header, all.count > TableLimits.columns {
            header = Array(all[...(all.lastIndex { !$0.isEmpty } ?? 0)])
        }
        try self.init(
            header: header, rows: sample[found.body...], origin: origin, line: sample[found.header ?? 0].line, options)
        headerRow = found.header.map { sample[$0] }
        self.found = found
    }

    /// Finds the columns from the first JSON objects.
    ///
    /// - Parameter isPage: the objects came from a page of an API response.
    init(keys: [String], rows sample: [Record], isPage: Bool, _ options: ReadingOptions) throws(TableError) {
        guard options.choices.headerRow == nil else {
            throw TableError("the keys of JSON objects are their headings; leave --header-row out", field: "headerRow")
        }
        try self.init(header: keys, rows: sample[...], origin: .objects, line: 1, isPage: isPage, options)
    }

    private init(
        header: [String]?, rows: ArraySlice<Record>, origin: Origin, line: Int, isPage: Bool = false,
        _ options: ReadingOptions
    ) throws(TableError) {
        let widths = rows.lazy.map { ($0.cells.lastIndex { !$0.isBlank } ?? 0) + 1 }
        let count = header?.count ?? widths.max() ?? 1
        guard count <= TableLimits.columns else { throw .tooManyColumns(line: line) }
        if options.purpose == .dataset, header == nil, rows.count == 1, let only = rows.first, only.filled == 1,
            let remedy = Remedy(forLink: only[0])
        {
            throw TableError("it holds only a link", remedy: remedy)
        }
        let choices: ReadingChoices = options.choices
        let nested: NestedColumn? = header.flatMap { NestedColumn(choices, header: $0) }
        let rows: ArraySlice<Record> = nested.map { rows.map($0.opened)[...] } ?? rows
        let sets = AnswerSets(header ?? [], rows: rows, idColumn: choices.idColumn)
        let own = (0..<count).filter { !sets.all.contains($0) }
        let choice = ColumnChoice(headings: header, indices: own, rows: rows, origin: origin, purpose: options.purpose)
        self.origin = origin
        self.header = header
        self.count = count
        self.nested = nested
        names = if let nested { nested.column } else { try choice.names(wanted: choices.column) }
        form = ColumnForm(of: names, in: choice, hasHeader: header != nil, headerRow: choices.headerRow)
        remedy = choice.remedy(insteadOf: names)
        let (added, prefix) = sets.answers(
            ofColumn: names, platform: form.platform, path: nested == nil ? nil : choices.column)
        self.added = added
        answerPrefix = prefix
        answerColumns = sets.all
        areAnswersOwn =
            added != nil
            && (prefix.isRequired || choices.areAnswersOwn || !choice.hasRival(of: names) || sets.namesMatch(names))
        hasLabels = added?.areLabels(in: names, of: rows) ?? false
        firstLine = rows.first?.line ?? .max
        hasOnlyIDs = choice.hasIDs(inColumn: names)
        ids.isRounded = hasOnlyIDs && IDShape(rows, column: names).hasSurelyLostDigits
        let isSettled: Bool = hasOnlyIDs || nested?.hasIDs == true || added?.usesIDs == true && choices.idColumn != nil
        if !isSettled { ids = try choice.ids(beside: names, choices, isPage: isPage) }
        if let added, added.usesIDs, added.areIDsRounded {
            ids.remarks.append("the long ids of the earlier answers are not used, because they look rounded")
        }
    }
}

/// The answer columns that an earlier check has added to the owner's own columns.
struct AddedColumns {
    let positions: [AnswerColumn: Int]
    let all: Set<Int>
    /// Whether the rows take their ids from the column `accountID`. The user may have chosen another id column, or
    /// none.
    let usesIDs: Bool
    /// Whether a spreadsheet has rounded those ids.
    let areIDsRounded: Bool

    private static let verdicts: Set<String> = ["", "dm", "non_dm", "protected", "suspended", "nonexistent", "unknown"]

    /// `nil` if the header is not that of an answer table.
    init?(_ header: [String], rows: ArraySlice<Record>, idColumn: String?) {
        func position(_ column: AnswerColumn) -> Int? {
            let (prefix, name): (String, String) = (AnswerColumn.prefix, column.rawValue)
            return [prefix + prefix + name, prefix + name, name].lazy.compactMap { header.lastIndex(of: $0) }.first
        }
        var positions: [AnswerColumn: Int] = [:]
        for column in AnswerColumn.allCases where column.condition == .always {
            guard let found = position(column) else { return nil }
            positions[column] = found
        }
        // These answer columns are optional, so the owner may have a column with the same heading. Such a column counts
        // as an answer column only if it has dmcheck's prefix, is in its usual place, or satisfies `isMoved`.
        func take(
            _ columns: [AnswerColumn], after first: AnswerColumn, before last: AnswerColumn,
            orIf isMoved: (AnswerColumn, Int) -> Bool
        ) {
            let places: [Int] = columns.compactMap(position)
            for column in columns {
                guard let found = position(column) else { continue }
                let start: Int? = (0..<found).last { !places.contains($0) }
                let end: Int? = (found..<header.count).first { !places.contains($0) }
                if header[found] != column.rawValue || start == positions[first] || end == positions[last]
                    || isMoved(column, found)
                {
                    positions[column] = found
                }
            }
        }
        take([.verdict, .followings, .followers], after: .currentName, before: .checkedAt) { column, found in
            column == .verdict && position(.previousVerdict) != nil
                && rows.allSatisfy { Self.verdicts.contains($0[found]) }
        }
        let hasVerdict: Bool = positions[.verdict] != nil
        take([.changedAt, .previousVerdict], after: .checkedAt, before: .flags) { _, _ in hasVerdict }
        // The details, and the columns about senders, count as dmcheck's only if all of them are present, and the
        // details only after the column of flags. Otherwise, columns with such headings are the owner's.
        for (group, start) in [(AnswerColumn.details, positions[.flags] ?? 0), (AnswerColumn.reach, -1)] {
            let found: [Int] = group.compactMap(position).filter { $0 > start }
            if found.count == group.count { positions.merge(zip(group, found)) { $1 } }
        }
        self.positions = positions
        all = Set(positions.values)
        let ids: Int = positions[.accountID] ?? 0
        usesIDs = [nil, header[ids], String(ids + 1)].contains(idColumn)
        let shape = IDShape(rows, column: ids)
        areIDsRounded = idColumn == nil ? shape.hasProbablyLostDigits : shape.hasSurelyLostDigits
    }

    func areLabels(in column: Int, of rows: ArraySlice<Record>) -> Bool {
        let named: [Record] = rows.filter { !text(.currentName, $0).isEmpty && !text(.flags, $0).contains("renamed") }
        let labels: Int = named.count { row in
            let cell: String = row.account(at: column)
            return CellShape(cell).certainty < 2 && cell.lowercased() != text(.currentName, row)
        }
        return labels > 1 && labels * 2 > named.count
    }

    /// The account id in the row's earlier answer; `nil` if it is missing or may have been rounded.
    func accountID(in record: Record) -> AccountID? {
        guard case .known(let id) = AccountCell.Identifier(text(.accountID, record)) else { return nil }
        // dmcheck writes ids as text, so a numeric cell has been converted by another program and may be rounded.
        let isNumber: Bool = positions[.accountID].map { record.cells[$0].kind == .number } ?? false
        return (areIDsRounded || isNumber) && AccountCell.mayBeRounded(id) ? nil : id
    }

    func hasLostID(in record: Record) -> Bool { !text(.accountID, record).isEmpty && accountID(in: record) == nil }

    func answer(in record: Record) -> EarlierAnswer {
        var answer = EarlierAnswer(
            verdict: text(.verdict, record), checkedAt: text(.checkedAt, record),
            changedAt: text(.changedAt, record), previousVerdict: text(.previousVerdict, record))
        answer.currentName = text(.currentName, record)
        answer.flags = text(.flags, record)
        answer.followings = positions[.followings].map { record[$0] }
        answer.followers = positions[.followers].map { record[$0] }
        answer.details = positions[.bio].map { _ in AnswerColumn.details.map { text($0, record) } }
        answer.reach = positions[.canWrite].map { _ in AnswerColumn.reach.map { text($0, record) } }
        return answer
    }

    private func text(_ column: AnswerColumn, _ record: Record) -> String { positions[column].map { record[$0] } ?? "" }
}
