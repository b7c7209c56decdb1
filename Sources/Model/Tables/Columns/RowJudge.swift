import Values

/// Turns the records below the header into rows: it finds each one's account, and keeps the headings up to date.
struct RowJudge {
    let plan: ColumnPlan
    private(set) var layout: TableLayout
    /// Whether a name was rejected because it has no domain, in a column of Bluesky handles.
    private(set) var hasNameWithoutDomain: Bool = false
    private var form: ColumnForm
    private let options: ReadingOptions
    private var headingBytes: Int = 0
    private var count: Int = 0
    /// For JSON objects: other keys of names and of ids, for an object that lacks the usual one.
    private var otherNames: [Int] = []
    private var otherIDs: [Int] = []
    /// The headings that would be misread as account names if the header row is repeated in the file.
    private let headingNames: Set<ScreenName>
    /// The columns of flags and of reasons, also the owner's and those for another column of accounts. A mark counts in
    /// any of them.
    private var markColumns: [Int]
    /// The columns of an answer table that count as the owner's, and whose unknown words may be refusals.
    private var flagColumns: [(position: Int, column: AnswerColumn)] = []

    private static let usualHeadings: [String] = ["screenname", "screen_name", "username", "user_name", "handle"]

    init(_ plan: ColumnPlan, _ options: ReadingOptions) throws(TableError) {
        self.plan = plan
        self.options = options
        form = plan.form
        markColumns = [.flags, .why, .canWrite].compactMap { plan.added?.positions[$0] }
        layout = TableLayout(headings: [], accountColumn: plan.names - (plan.added?.all.count { $0 < plan.names } ?? 0))
        layout.chosen = SharedPlan(plan)
        let words = plan.origin == .objects ? [] : Self.usualHeadings + [plan.header?[plan.names] ?? ""]
        headingNames = Set(words.compactMap(ScreenName.init(typed:)))
        for column in 0..<plan.count where plan.added?.all.contains(column) != true {
            layout.idNotations[layout.headings.count] = plan.idNotations[column]
            try addHeading(
                plan.header?[column] ?? (column == plan.names ? "account" : "column\(column + 1)"), at: column)
        }
    }

    /// - Parameter column: the position in the file.
    mutating func addHeading(_ text: String, at column: Int) throws(TableError) {
        headingBytes += text.utf8.count
        guard headingBytes <= TableLimits.headingBytes else {
            throw .tooLarge(
                "its headings are too long: the limit is \(TableLimits.headingBytes >> 10) KiB for all; shorten them")
        }
        layout.headings.append(text)
        if AnswerColumn.why.isNamed(by: text) || text == AnswerColumn.canWrite.rawValue { markColumns.append(column) }
        // If many of its answers are typed over, the column counts as the owner's.
        if let typedOver = [AnswerColumn.why, .verdict, .canWrite].first(where: { $0.rawValue == text }),
            let added = plan.added?.positions, added[typedOver] == nil
        {
            flagColumns.append((column, typedOver))
        }
        if AnswerColumn.flags.isNamed(by: text) {
            markColumns.append(column)
            if plan.answerColumns.contains(column) { flagColumns.append((column, .flags)) }
        }
        guard plan.origin == .objects, options.choices.column == nil, column != plan.names, column != plan.ids.index
        else { return }
        let heading = Heading(text)
        if heading.meaning == .screenName { otherNames.append(column) }
        let takesIDs: Bool = options.choices.idColumn == nil && !plan.ids.doubted.contains(column)
        if takesIDs, Heading.accountIDs.contains(heading.folded), !plan.answerColumns.contains(column) {
            otherIDs.append(column)
        }
    }

    mutating func row(_ record: Record) throws(TableError) -> TableRow {
        let record: Record = plan.nested?.opened(record) ?? record
        var row = TableRow(line: record.line, cells: record.cells)
        row.look = record.look
        row.span = record.span
        let hadNameWithoutDomain: Bool = hasNameWithoutDomain
        form.advance(to: record)
        while row.cells.count > plan.count, plan.origin != .objects, row.cells.last?.isBlank == true {
            row.cells.removeLast()
        }
        let extra = plan.origin == .objects ? 0 : max(row.cells.count - plan.count, 0)
        switch user(of: record, extra: extra) {
        case .success(let user): row.user = user
        case .failure(let invalid): row.invalid = invalid
        }
        let hasOwnID: Bool = row.user?.accountID != nil
        if let added = plan.added {
            row.cells = row.cells.indices.filter { !added.all.contains($0) }.map { row.cells[$0] }
            row.look?.places = record.look?.places.enumerated().filter { !added.all.contains($0.0) }.map(\.1) ?? []
            row.wasAnswered = added.isAnswered(record)
            row.lasting = added.lastingCells(in: record)
            row.lasting.typedWords = row.lasting.words
            takeEarlierAnswer(of: record, added, into: &row)
        }
        for column in markColumns where FlagCell(record[column].answerText).known.contains(.doNotContact) {
            row.lasting.marks.insert(.doNotContact)
        }
        for (position, column) in flagColumns where column.word(like: record[position].answerText) == nil {
            row.lasting.typedWords += FlagCell(record[position].answerText).otherWords
        }
        if !hasOwnID || row.user?.accountID == nil { applyForm(to: &row, of: record) }
        if options.choices.idColumn == nil, let user = row.user, user.accountID != nil, !user.screenName.isID {
            row.hasUnprovenID = hasOwnID || row.earlier?.knownFlags.isSuperset(of: [.doubtful, .renamed]) == true
        }
        row.takeRole(from: record, plan)
        if row.isBesideList { hasNameWithoutDomain = hadNameWithoutDomain }
        // A line that is not a valid JSON object has no keys, so its text is put in the account column.
        if plan.origin == .objects, record.fault != nil {
            row.cells = Array(repeating: Cell(""), count: layout.accountColumn) + record.cells
        }
        switch options.purpose {
        case .users: row.cells.removeLast(max(row.cells.count - layout.headings.count, 0))
        case .dataset: try keep(&row)
        }
        return row
    }

    /// Whether a row looks like a totals row. The caller treats it as one only if no account follows it.
    func mayBeTotal(_ row: TableRow) -> Bool {
        guard let name = row.user?.screenName, layout.accountColumn < row.cells.count else { return false }
        let own = row.cells[layout.accountColumn].text
        guard own.utf8.count <= Self.longestTotal else { return false }
        // If the account cell is a number, the label `Total` may be in the row's first filled cell.
        let label = name.folded.isDigits ? row.cells.first { !$0.isBlank }?.text ?? "" : own
        guard label.utf8.count <= Self.longestTotal,
            label.utf8.contains(where: { $0 | 0x20 == UInt8(ascii: "m") || $0 | 0x20 == UInt8(ascii: "l") })
        else { return false }
        let word = label.withoutBlanks
        return ["total", "sum", "total:", "sum:"].contains(word.lowercased())
            && (plan.origin != .objects || word.utf8.first?.isUppercase == true)
    }

    private static let longestTotal: Int = 8

    /// Checks the limits of a row whose cells are stored, and gives its extra cells headings.
    private mutating func keep(_ row: inout TableRow) throws(TableError) {
        count += 1
        guard count <= TableLimits.rows else {
            throw .tooLarge("it has too many rows: the limit is \(TableLimits.rows); split it")
        }
        guard row.cells.count <= TableLimits.columns else { throw .tooManyColumns(line: row.line) }
        var bytes = 0
        for cell in row.cells {
            guard cell.text.utf8.count <= TableLimits.cellBytes else { throw .cellTooLarge(line: row.line) }
            bytes += cell.text.utf8.count
        }
        guard bytes <= TableLimits.rowBytes else { throw .rowTooLarge(line: row.line) }
        if let look = row.look, bytes + look.size > TableLimits.rowBytes { row.look = nil }
        while layout.headings.count < row.cells.count {
            try addHeading("column\(layout.headings.count + 1)", at: layout.headings.count)
        }
    }

    // MARK: The account

    /// Marks a row as doubtful or invalid if its name does not match the column's form. A row with an id from an
    /// earlier answer is accepted, unless that answer was flagged as doubtful.
    private mutating func applyForm(to row: inout TableRow, of record: Record) {
        let flags: Set<AnswerFlag> = row.earlier?.knownFlags ?? []
        // `--id-column` settles a doubt that was about the row's id.
        let isSettled: Bool =
            options.choices.idColumn != nil
            && (flags.contains(.renamed) || row.earlier?.verdict == Verdict.nonexistent.name)
        let wasDoubtful: Bool = flags.contains(.doubtful) && !isSettled
        guard let user = row.user, user.accountID == nil && row.earlier?.roundedID == nil || wasDoubtful else { return }
        let fit: ColumnForm.Fit = form.fit(of: user.screenName, in: record, wasDoubtful: wasDoubtful)
        if fit == .doubtful { row.isDoubtful = true } else if fit != .fits { row.invalidate(record[plan.names]) }
        if fit == .lacksDomain { hasNameWithoutDomain = true }
    }

    /// - Parameter extra: how many more cells the record has than the header.
    private mutating func user(of record: Record, extra: Int) -> Result<NamedAccount, InvalidRow> {
        let isLenient = options.purpose == .dataset
        if let fault = record.fault, !(isLenient && fault.reason == .unclosedQuote) { return .failure(fault) }
        let column = filled(plan.names, or: otherNames, in: record) ?? plan.names
        let text: String = form.account(in: record, at: column)
        func invalid(_ reason: InvalidRow.Reason, _ value: String) -> Result<NamedAccount, InvalidRow> {
            .failure(InvalidRow(line: record.line, value: value, reason: reason))
        }
        var malformed: Result<NamedAccount, InvalidRow> {
            invalid(.malformedRow, record.cells.prefix(TableLimits.shownCharacters).map(\.text).joined(separator: ","))
        }
        if options.takesIDs, extra == 0 || plan.origin != .text, let id = id(withoutName: text, in: record) {
            return .success(NamedAccount(screenName: ScreenName(id: id), accountID: id))
        }
        guard column < record.cells.count, record.cells[column].isValue || record.links[column] != nil else {
            return plan.origin == .workbook ? invalid(.invalidScreenName, text) : malformed
        }
        // In a text file, an extra separator may have shifted the name into another column.
        let isMoved = extra > 0 && plan.origin == .text
        if isMoved, !isLenient && plan.header != nil || !isInPlace(record, extra: extra) { return malformed }
        if options.takesIDs, let id = id(in: record.cells[column], written: text) {
            return .success(NamedAccount(screenName: ScreenName(id: id), accountID: id))
        }
        guard !plan.hasOnlyIDs || CellShape(text).certainty == 2, let name = ScreenName(typed: text),
            !isHeader(record, name)
        else { return invalid(.invalidScreenName, text) }
        guard !form.excludes(text, name, isNumber: record.cells[column].kind == .number) else {
            if form.platform == .bluesky, !ColumnForm.fillers.contains(name.folded) { hasNameWithoutDomain = true }
            return invalid(.invalidScreenName, text)
        }
        let place: Int? = filled(plan.ids.index, or: otherIDs, in: record)
        let byName: Result<NamedAccount, InvalidRow> = .success(NamedAccount(screenName: name))
        guard !isMoved, let cell = place.map({ record.cells[$0] }) ?? record.nestedID else { return byName }
        let isStrict: Bool = !isLenient && (plan.ids.isStrict || place != plan.ids.index)
        guard cell.isValue else { return isStrict ? malformed : byName }
        var id = AccountCell.Identifier(cell.text, on: name.platform)
        if case .known(let known) = id,
            mayBeRounded(cell) && AccountCell.looksRounded(known)
                || plan.ids.isRounded && AccountCell.mayBeRounded(known)
        {
            id = .invalid(.roundedAccountID)
        }
        if isStrict, case .invalid(let reason) = id { return invalid(reason, cell.text) }
        guard case .known(let known) = id else { return byName }
        return .success(NamedAccount(screenName: name, accountID: known))
    }

    /// The id in an account cell that contains an id instead of a name.
    private func id(in cell: Cell, written text: String) -> AccountID? {
        if let certain = AccountCell.certainID(in: text) { return certain }
        guard plan.hasOnlyIDs, case .known(let id) = AccountCell.Identifier(text) else { return nil }
        return hasLostDigits(id, in: cell) ? nil : id
    }

    /// The id of a row whose name is missing or is Bluesky's placeholder for an invalid handle; `nil` if the id is not
    /// reliable.
    private func id(withoutName text: String, in record: Record) -> AccountID? {
        let place: Int? = filled(plan.ids.index, or: otherIDs, in: record)
        guard let cell = place.map({ record.cells[$0] }) ?? record.nestedID, cell.isValue else { return nil }
        let isEmpty: Bool = AccountCell.isPlaceholder(text.withoutBlanks)
        guard isEmpty || text.withoutBlanks.trimmingPrefix("@") == BlueskyPlatform.brokenHandle else { return nil }
        if let certain = AccountCell.certainID(in: cell.text) { return certain }
        // A line that ends before the name column may be a count below the table, so its number is not used as an id.
        guard isEmpty, plan.ids.believesNumbers, place == plan.ids.index,
            plan.origin != .text || plan.names < record.cells.count,
            case .known(let id) = AccountCell.Identifier(cell.text), form.platform ?? id.platform == id.platform,
            cell.kind != .number || !AccountCell.looksRounded(id)
        else { return nil }
        return hasLostDigits(id, in: cell) ? nil : id
    }

    /// Whether an id may have been rounded, for a row that has no name to fall back on. A numeric cell in a workbook
    /// never stores a long id reliably.
    private func hasLostDigits(_ id: AccountID, in cell: Cell) -> Bool {
        plan.origin == .workbook && cell.kind == .number
            ? id.text.utf8.count > AccountCell.exactDigits : plan.ids.isRounded && AccountCell.mayBeRounded(id)
    }

    /// Whether trailing zeros in a long id are treated as a sign of rounding. A list of users keeps such an id from a
    /// text file, because the user's first check result supplies the exact id.
    private func mayBeRounded(_ cell: Cell) -> Bool {
        switch plan.origin {
        case .workbook: cell.kind == .number
        case .objects: cell.kind == .number && options.purpose == .dataset
        case .text: options.purpose == .dataset && options.choices.idColumn == nil
        }
    }

    /// The first of these columns in which the record's cell is not empty.
    private func filled(_ column: Int?, or others: [Int], in record: Record) -> Int? {
        if let column, !record[column].isEmpty { return column }
        return others.first { !record[$0].isEmpty }
    }

    /// Whether the row repeats the header, as happens when files are concatenated.
    private func isHeader(_ record: Record, _ name: ScreenName) -> Bool {
        guard headingNames.contains(name) else { return false }
        let own = record[plan.names].withoutBlanks
        guard own.lowercased() == name.folded || own == plan.header?[plan.names].withoutBlanks else { return false }
        let others = record.cells.indices.filter { $0 != plan.names && !record.cells[$0].isBlank }
        return others.isEmpty
            || others.contains { column in
                let heading = Heading(record[column])
                return heading.meaning == .accountID
                    || heading.folded != "" && plan.header?.contains { Heading($0).folded == heading.folded } == true
                    || record[column] == plan.header?.dropFirst(column).first
            }
    }

    /// For a row with extra cells: whether the account is in its usual column, and was not shifted to the right.
    private func isInPlace(_ record: Record, extra: Int) -> Bool {
        let text = record[plan.names]
        let certainty = CellShape(text).certainty
        if certainty == 2 { return true }
        // A space after the separator suggests that a comma in ordinary text has split a cell.
        if text.utf8.first == .space || certainty == 0 && record[plan.names + 1].utf8.first == .space { return false }
        return plan.names == 0 || (1...extra).allSatisfy { CellShape(record[plan.names + $0]).certainty <= certainty }
    }

    private func takeEarlierAnswer(of record: Record, _ added: AddedColumns, into row: inout TableRow) {
        let id: AccountID? = added.accountID(in: record)
        if row.user == nil, plan.hasOnlyIDs, let rounded = RoundedID(record[plan.names]) {
            // The owner's id is rounded, so only the earlier answer still tells the account.
            let name: ScreenName? =
                id.map { rounded.fits($0) ? ScreenName(id: $0) : nil } ?? added.currentName(in: record)
            row.user = name.map { NamedAccount(screenName: $0, accountID: id) }
            if row.user != nil { row.invalid = nil }
        }
        guard let user = row.user else { return }
        let answer: EarlierAnswer = added.answer(in: record)
        let flags: Set<AnswerFlag> = answer.knownFlags
        let mayBeRenamed: Bool = flags.contains(.renamed) || added.mayLackFlags(in: record)
        let text: String = form.account(in: record, at: plan.names)
        let isOtherPlatform: Bool = id.map { $0.platform != user.screenName.platform } ?? false
        // Detect a word that only looks like an account: the label of a lost hyperlink, a part of a cell that an extra
        // separator has shifted here, or the label of a totals row below which more rows were added.
        let isLeftOver: Bool =
            plan.areAnswersOwn && isOtherPlatform && form.platform == nil
            || flags.contains(.invalid) && text.utf8.first == .space
            || flags.isSubset(of: [.invalid]) && !row.wasAnswered && mayBeTotal(row)
        if isLeftOver, CellShape(text) == .word { return row.invalidate(text) }
        let isLabel: Bool = plan.hasLabels && plan.areAnswersOwn && text.utf8.allSatisfy(\.isLetter)
        guard !isOtherPlatform,
            isLabel || !isEdited(user.screenName, since: answer, about: id, mayBeRenamed: mayBeRenamed)
        else {
            // The name was edited, but the owner's id column may still have the id of the previous account. Ignore that
            // id.
            if user.accountID == id, !user.screenName.isID { row.user?.accountID = nil }
            return
        }
        // The answer may belong to the account in another column, unless its `currentName` is this row's name.
        guard plan.areAnswersOwn || ScreenName(answer.currentName) == user.screenName else {
            guard let id else { return }
            row.earlier = answer
            row.earlier?.onlyForID = id.text
            return
        }
        if let id, added.usesIDs { row.user?.accountID = id }
        row.earlier = answer
        guard row.user?.accountID == nil, answer.hasLostID, let present = ScreenName(answer.currentName),
            present != user.screenName
        else { return }
        // The id of a renamed account is lost, and someone else may have taken the old name.
        if options.followsRenames {
            row.formerName = user.screenName
            row.user?.screenName = present
        } else {
            row.isDoubtful = flags.contains(.renamed)
        }
    }

    /// Whether the cell now names a different account from the one that the earlier answer is about.
    private func isEdited(_ name: ScreenName, since answer: EarlierAnswer, about id: AccountID?, mayBeRenamed: Bool)
        -> Bool
    {
        if let own = name.id { return id != nil && own != id }
        return !mayBeRenamed && ScreenName(typed: answer.currentName) ?? name != name
    }
}
