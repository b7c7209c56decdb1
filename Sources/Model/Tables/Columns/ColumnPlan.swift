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
    /// See ``TableLayout/idNotations``.
    private(set) var idNotations: [Int: String] = [:]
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
        func choose(_ sets: AnswerSets) throws(TableError) -> (AnswerSets, ColumnChoice, Int) {
            let own = (0..<count).filter { !sets.all.contains($0) }
            var choice = ColumnChoice(
                headings: header, indices: own, rows: rows, origin: origin, purpose: options.purpose)
            choice.takesIDs = options.takesIDs
            if let nested { return (sets, choice, nested.column) }
            return (sets, choice, try choice.names(choices, answeredIn: sets))
        }
        func chooseBesideAnswers() throws(TableError) -> (AnswerSets, ColumnChoice, Int) {
            let usual = AnswerSets(header ?? [], rows: rows, options)
            do { return try choose(usual) } catch {
                // The only accounts may be those under `accountID` or `currentName`.
                for column in usual.columnsThatMayBeOwn(choices) {
                    let sets = AnswerSets(header ?? [], rows: rows, options, leavingOut: column)
                    if let chosen = try? choose(sets) { return chosen }
                }
                throw error
            }
        }
        let (sets, choice, names) = try chooseBesideAnswers()
        self.origin = origin
        self.header = header
        self.count = count
        self.nested = nested
        self.names = names
        form = ColumnForm(
            of: names, in: choice, hasHeader: header != nil, headerRow: choices.headerRow, isAnswered: !sets.all.isEmpty
        )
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
        if hasOnlyIDs { idNotations = choice.idNotations(beside: names) }
    }
}

/// A plan that later readings of the same file can use. It is a class, because layouts and options are copied often.
final class SharedPlan: Sendable {
    let plan: ColumnPlan

    init(_ plan: ColumnPlan) { self.plan = plan }
}
