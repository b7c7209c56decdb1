import Files
import Values

/// Reads a file of which no account may be missed: every visible sheet, and a column for each platform. It also collects
/// the accounts in other cells, because only the caller can tell whether they matter.
package struct AccountSearch {
    /// A cell outside the columns of accounts that may be an account.
    package struct Stray: Sendable {
        package let name: ScreenName
        package let place: String
        /// `false` for what may as well be a word or a web site.
        package let isLikely: Bool
    }

    /// A row whose id has lost digits, or may have.
    package struct RoundedRow: Sendable {
        package let id: RoundedID
        /// `nil` if the row has nothing else that tells its account.
        package let account: NamedAccount?
        package let place: String
    }

    /// What one reading of a sheet has found.
    private struct Column {
        var layout = TableLayout(headings: [], accountColumn: 0)
        var platforms: Set<Platform> = []
        /// The lines whose cell has an account, or says that there is none.
        var filled: Set<Int> = []
        /// The lines that have given an account beyond doubt, each with whether it has an id.
        var hasID: [Int: Bool] = [:]
        /// Whether an account is more than a capitalised word, such as the title of some notes.
        var hasClearAccount: Bool = false
        /// For each platform, the first cell that seems to name an account there, but gives none.
        var rejected: [Platform: InvalidRow] = [:]
        var unreadable: InvalidRow?
        var others: [(name: ScreenName, line: Int, weight: Weight)] = []
        var rounded: [(id: RoundedID, account: NamedAccount?, line: Int)] = []

        var heading: Heading { Heading(layout.headings[layout.accountColumn]) }
    }

    /// When a cell outside the column of accounts is likely to be an account of the list.
    private enum Weight {
        case always, inEmptyRow, never
        /// Under a heading such as `note`, it is only mentioned unless its row is empty.
        case remark
    }

    /// The line of the rows that stand for a word which only may be an account.
    package static let lineOfGuesses: Int = 0

    /// The platforms of the accounts, and those that the headings of their columns name.
    package private(set) var platforms: Set<Platform> = []
    package private(set) var strays: [Stray] = []
    package private(set) var rounded: [RoundedRow] = []
    /// The DIDs and handles in the rows that have given no account.
    package private(set) var mentions: [Stray] = []
    /// The first cell of each column that has a harmless text instead of an account.
    package private(set) var skipped: [String] = []
    private var hasAccounts: Bool = false
    private let file: ScratchFile
    private let options: ReadingOptions

    /// - Parameter take: gets each row with an account. A word that may be an account counts as one.
    /// - Throws: if a cell in a column of accounts may hide one.
    package init(in file: ScratchFile, onlySheet: String? = nil, _ options: ReadingOptions, take: (TableRow) -> Void)
        async throws
    {
        self.file = file
        self.options = options
        let sheets: [String] = (try? await Workbook(Archive(file)).sheetNames(withHidden: onlySheet != nil)) ?? []
        var failure: TableError?
        for sheet in sheets.isEmpty || onlySheet != nil ? [onlySheet] : sheets.map(Optional.some) {
            let place: String = sheets.count > 1 ? " of the sheet \(TableError.quoted(sheet ?? ""))" : ""
            if try await readAnswersWithoutHeadings(in: sheet, place: place, take) { continue }
            var columns: [Column] = []
            do { columns = try await readColumns(of: sheet, take) } catch let error as TableError
                where sheets.count > 1 && error.rivalColumns.isEmpty && !error.isTooLarge && !error.isLocal
            {
                failure = failure ?? error
            }
            let isList: Bool = columns.contains {
                sheets.count < 2 || $0.layout.hasHeader && $0.heading.meaning >= .phrase || $0.hasClearAccount
            }
            guard isList else {
                try await searchNotes(in: sheet, place: place)
                continue
            }
            try await searchOtherRows(in: sheet, beside: columns, place: place, take)
            for column in columns {
                try add(column, beside: columns, place: place)
                let notes: ReadingNotes = column.layout.notes
                if notes.invalidCells + notes.emptyCells > 0 { failure = failure ?? .noAccount(in: column.layout) }
                guard sheet == nil, let other = notes.otherSheets.first else { continue }
                throw TableError("it also has the list \(TableError.quoted(other)); unpack it, and give each list")
            }
        }
        if !hasAccounts, let failure { throw failure }
    }

    /// Of two columns on one platform, one may be about other people.
    private func readColumns(of sheet: String?, _ take: (TableRow) -> Void) async throws -> [Column] {
        do { return [try await readColumn(ReadingChoices(sheet: sheet), take)] } catch let error as TableError
            where !error.rivalColumns.isEmpty
        {
            var columns: [Column] = []
            for number in error.rivalColumns {
                columns.append(try await readColumn(ReadingChoices(column: String(number), sheet: sheet), take))
            }
            columns.removeAll { $0.heading.isRemark }
            guard let first = columns.first,
                columns.dropFirst().allSatisfy({ $0.platforms.isDisjoint(with: first.platforms) })
            else { throw error }
            return columns
        }
    }

    private func readColumn(_ choices: ReadingChoices, _ take: (TableRow) -> Void) async throws -> Column {
        var column = Column()
        var headings: [Heading] = []
        func takeWord(_ name: ScreenName) {
            take(TableRow(line: Self.lineOfGuesses, cells: [], user: NamedAccount(screenName: name)))
        }
        let whole: TableLayout = try await read(choices) { layout, rows in
            headings += layout.headings.dropFirst(headings.count).map(Heading.init)
            guard choices.column == nil || !headings[layout.accountColumn].isRemark else { return }
            for row in rows {
                let own: String = row.cells.dropFirst(layout.accountColumn).first?.text ?? ""
                if row.user != nil || !own.withoutBlanks.isEmpty { column.filled.insert(row.line) }
                if let user = row.user {
                    take(row)
                    if !row.isDoubtful { column.hasID[row.line] = user.accountID != nil }
                    column.hasClearAccount = column.hasClearAccount || CellShape(own) != .word
                    column.platforms.insert(user.screenName.platform)
                } else if let invalid = row.invalid, !row.isTotals {
                    if let name = Self.name(in: own), invalid.reason == .invalidScreenName {
                        takeWord(name)
                        let isTitle: Bool = CellShape(own) == .word
                        if !isTitle, column.rejected[name.platform] == nil { column.rejected[name.platform] = invalid }
                    } else if column.unreadable == nil, Self.mayHideAccount(invalid, cell: own) {
                        column.unreadable = invalid
                    }
                }
                if let id = Self.roundedID(in: row, under: headings, accountColumn: layout.accountColumn) {
                    column.rounded.append((id, row.user, row.line))
                }
                for (position, (cell, heading)) in zip(row.cells, headings).enumerated()
                where position != layout.accountColumn && layout.headings[position] != layout.notes.idColumn {
                    guard let (name, weight) = Self.weigh(cell.text, under: heading), name != row.user?.screenName
                    else { continue }
                    // An id beside a name is probably that account's.
                    let isBesideName: Bool = name.isID && row.user != nil && weight != .remark
                    column.others.append((name, row.line, isBesideName ? .never : weight))
                }
            }
        }
        column.layout = whole
        // The first name of a plain list may have been taken for its heading.
        if column.layout.hasHeader, column.heading.meaning == .none, !column.heading.isCommon,
            let name = Self.name(in: column.layout.headings[column.layout.accountColumn])
        {
            takeWord(name)
        }
        // So may a misspelt handle or another app's link.
        let heading: String = column.layout.headings[column.layout.accountColumn]
        if let line = column.layout.shape.header?.line, Self.name(in: heading) == nil, !heading.contains(" "),
            heading.contains(".bsky.") || heading.contains("/profile/")
        {
            column.unreadable = InvalidRow(line: line, value: heading, reason: .invalidScreenName)
        }
        return column
    }

    private func read(_ choices: ReadingChoices, each: (TableLayout, [TableRow]) throws -> Void) async throws
        -> TableLayout
    {
        var options: ReadingOptions = options
        options.choices = choices
        return try await TableReader.read(Pieces(file: file), options, each: each)
    }

    private mutating func add(_ column: Column, beside all: [Column], place: String) throws(TableError) {
        let foreign: InvalidRow? = column.rejected.first { !column.platforms.contains($0.key) }?.value
        if let row = column.unreadable ?? foreign {
            throw TableError(
                "row \(row.line)\(place) may name an account, but cannot be read: \(TableError.quoted(row.value)); "
                    + "correct it, or if it is from another table, give it in a file with that table's headings")
        }
        hasAccounts = hasAccounts || !column.platforms.isEmpty
        platforms.formUnion(column.platforms.union(column.heading.platform.map { [$0] } ?? []))
        if let row = column.layout.notes.firstInvalid.first(where: { Self.name(in: $0.value) == nil }) {
            skipped.append("row \(row.line)\(place): \(TableError.quoted(row.value))")
        }
        rounded += column.rounded.map { RoundedRow(id: $0.id, account: $0.account, place: "row \($0.line)\(place)") }
        for (name, line, weight) in column.others {
            let isEmpty: Bool = !all.contains { $0.filled.contains(line) }
            guard weight != .remark || isEmpty else { continue }
            let isLikely: Bool = weight == .always || weight != .never && isEmpty
            strays.append(Stray(name: name, place: "row \(line)\(place)", isLikely: isLikely))
        }
    }

    /// Reads rows that were copied from an answer table. Returns `false` if the sheet does not begin with such a row.
    private mutating func readAnswersWithoutHeadings(in sheet: String?, place: String, _ take: (TableRow) -> Void)
        async throws -> Bool
    {
        var found: [TableRow] = []
        do {
            _ = try await read(.allCells(of: sheet)) { _, rows in
                for row in rows {
                    let accounts: [NamedAccount] = LooseRow(cells: row.cells).answeredAccounts
                    guard !accounts.isEmpty else {
                        throw TableError(
                            "it has rows of an answer table without their headings, so row \(row.line)\(place) cannot be "
                                + "read; copy that table's row of headings above them")
                    }
                    found += accounts.map { TableRow(line: row.line, cells: [], user: $0) }
                }
            }
        } catch is TableError where found.isEmpty {
            return false
        }
        add(answered: found, take)
        return !found.isEmpty
    }

    /// Searches all cells of the rows that have given no account or no id, and those of the titles.
    private mutating func searchOtherRows(
        in sheet: String?, beside columns: [Column], place: String, _ take: (TableRow) -> Void
    ) async throws {
        guard let layout = columns.first?.layout else { return }
        var choices: ReadingChoices = .allCells(of: sheet)
        if !layout.shape.isText, !layout.shape.isWorkbook {
            // JSON has no titles, and its keys keep each cell under its heading.
            guard layout.notes.emptyCells + layout.notes.invalidCells > 0 else { return }
            choices.headerRow = nil
        }
        let headings: [Heading] = layout.shape.keys.map(Heading.init)
        var answered: [TableRow] = []
        var found: [Stray] = []
        _ = try await read(choices) { _, rows in
            for row in rows where row.line != layout.shape.header?.line {
                let hasIDs: [Bool] = columns.compactMap { $0.hasID[row.line] }
                guard !hasIDs.contains(true) else { continue }
                let loose = LooseRow(cells: row.cells)
                let accounts: [NamedAccount] = loose.answeredAccounts
                answered += accounts.map { TableRow(line: row.line, cells: [], user: $0) }
                guard hasIDs.isEmpty, accounts.isEmpty else { continue }
                found += loose.mentions(under: headings).map {
                    Stray(name: $0, place: "row \(row.line)\(place)", isLikely: true)
                }
            }
        }
        add(answered: answered, take)
        mentions += found
    }

    private mutating func add(answered rows: [TableRow], _ take: (TableRow) -> Void) {
        for row in rows { take(row) }
        platforms.formUnion(rows.compactMap(\.user?.screenName.platform))
        hasAccounts = hasAccounts || !rows.isEmpty
    }

    /// Searches a sheet that has no column of accounts.
    private mutating func searchNotes(in sheet: String?, place: String) async throws {
        var found: [Stray] = []
        var mentioned: [Stray] = []
        do {
            _ = try await read(.allCells(of: sheet)) { _, rows in
                for row in rows {
                    mentioned += LooseRow(cells: row.cells).mentions(under: []).map {
                        Stray(name: $0, place: "row \(row.line)\(place)", isLikely: true)
                    }
                    for case let (name, weight)? in row.cells.map({ Self.weigh($0.text, under: Heading("")) }) {
                        found.append(Stray(name: name, place: "row \(row.line)\(place)", isLikely: weight != .never))
                    }
                }
            }
        } catch let error as TableError where error.isAboutEmptyTable {}
        strays += found
        mentions += mentioned
    }

    // MARK: Cells

    private static func name(in text: String) -> ScreenName? {
        ColumnForm.fillers.contains(text.withoutBlanks.lowercased()) || text.withoutBlanks.count < 2
            ? nil : AccountCell.account(in: text)
    }

    /// `nil` if the row has an exact id, or none at all.
    private static func roundedID(in row: TableRow, under headings: [Heading], accountColumn: Int) -> RoundedID? {
        if let id = row.user?.accountID { return AccountCell.mayBeRounded(id) ? RoundedID(id.text) : nil }
        guard !row.isBesideList else { return nil }
        let ofIDs: [Cell] = zip(row.cells, headings).enumerated().filter { column, pair in
            column == accountColumn || pair.1.meaning == .accountID || pair.1.meaning == .bareID
                || pair.1.isID(of: headings[accountColumn])
        }.map(\.element.0)
        return row.earlier?.roundedID ?? ofIDs.compactMap { RoundedID($0.text) }.first
    }

    /// `nil` unless the whole cell may be an account that belongs to the list.
    private static func weigh(_ text: String, under heading: Heading) -> (ScreenName, Weight)? {
        let shape = CellShape(text)
        guard shape.isCertain || shape.isName, let name = name(in: text), !heading.isForeign,
            !text.contains("/post/"), !text.contains("/status/"), !heading.isOfAnswers
        else { return nil }
        if shape.isCertain { return (name, heading.isAboutOthers ? .remark : .always) }
        guard shape != .word else { return heading.meaning == .name || heading.isAboutOthers ? nil : (name, .never) }
        if heading.platform == name.platform, shape == .domain || heading.meaning > .mention { return (name, .always) }
        guard !heading.isAboutOthers, heading.meaning != .address, !heading.folded.contains("web") else { return nil }
        return (name, shape == .domain ? .inEmptyRow : .never)
    }

    /// Whether the row is damaged, or its cell has a link or a handle, also a misspelt one or among other text, or a
    /// name before a remark. `none yet` or `Bob Smith` is harmless.
    private static func mayHideAccount(_ row: InvalidRow, cell: String) -> Bool {
        let beginning: String = String(cell.replacing(" - ", with: ",").prefix { !"(,;/?*&".contains($0) })
        let words: [String] = cell.split { $0.isWhitespace || "\",;()".contains($0) }.map(String.init)
        return [.malformedRow, .unclosedQuote, .lineTooLong, .roundedAccountID].contains(row.reason)
            || cell.hasPrefix("=") || name(in: beginning) != nil
            || words.contains { word in
                WrittenName.isOnPlatform(word) || word.contains(where: "@.:_".contains) && name(in: word) != nil
            } || resemblesAccount(cell)
    }

    /// Whether a word of the cell looks like a link or a handle, valid or not. An address for e-mail does not.
    private static func resemblesAccount(_ cell: String) -> Bool {
        let words: [Substring] = cell.lowercased().split { $0.isWhitespace || "\",;()<>[]".contains($0) }
        return words.contains { word in
            let hasLetters: Bool = word.contains(where: \.isLetter)
            let isMarked: Bool = word.hasPrefix("@") && hasLetters || word.hasPrefix("did:") && word.count > 4
            if isMarked || word.contains("://") || word.contains("bsky.") || word.contains(".bsky") { return true }
            // In a sentence, a dot or an underscore proves little.
            guard words.count == 1 || word.contains("/") else { return false }
            let host: Substring = word.prefix { $0 != "/" }
            let labels: [Substring] = host.split(separator: ".")
            let isDomain: Bool =
                labels.count > 1 && labels.last.map { $0.count > 1 && $0.allSatisfy(\.isLetter) } == true
            return !host.contains("@") && (isDomain || words.count == 1 && hasLetters && word.contains("_"))
        }
    }
}

extension ReadingChoices {
    /// Gives every row with all its cells, whatever they mean.
    fileprivate static func allCells(of sheet: String?) -> ReadingChoices {
        var choices = ReadingChoices(column: "1", idColumn: noColumn, sheet: sheet, headerRow: noColumn)
        choices.findsAnswers = false
        return choices
    }
}

extension Heading {
    private static let answers: [String] = AnswerColumn.allCases.map { $0.rawValue.lowercased() }

    fileprivate var isOfAnswers: Bool { Self.answers.contains(where: folded.hasSuffix) }
    /// Whether accounts in its column are only mentioned.
    fileprivate var isRemark: Bool { isAboutOthers || isOfAnswers && meaning == .none }
}

/// The bytes of a file, piece by piece.
struct Pieces: AsyncSequence, AsyncIteratorProtocol {
    let file: ScratchFile
    var offset: Int = 0

    func makeAsyncIterator() -> Self { self }

    mutating func next() throws -> [UInt8]? {
        defer { offset += TableLimits.blockBytes }
        return offset < file.size ? try file.read(TableLimits.blockBytes, at: offset) : nil
    }
}
