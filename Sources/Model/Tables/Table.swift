import Values

/// One cell of a table.
package struct Cell: Hashable, Sendable {
    /// The raw values are stored on disk, so they must never change.
    package enum Kind: UInt8, Sendable {
        case text = 0
        case number = 1
        /// The text is an ISO date, a time of day, or both.
        case date = 2
        /// The text is `true` or `false`, in any letter case.
        case flag = 3
        /// An array or an object as its JSON text. An empty text is `null`.
        case json = 4
    }

    package var text: String
    package var kind: Kind

    package init(_ text: String, kind: Kind = .text) {
        self.text = text
        self.kind = kind
    }

    var isBlank: Bool { text.utf8.allSatisfy { $0 <= .space } }
    /// Whether it can be a name or an id.
    var isValue: Bool { kind != .json && kind != .flag }
}

/// The user's options for reading a file. An option that is `nil` is detected from the file's contents.
package struct ReadingChoices: Sendable {
    /// The value of ``idColumn`` for a file whose ids are not to be used.
    package static let noColumn: String = "none"

    /// The column of accounts: its heading, its number from 1, or a path into its JSON, such as `user.handle`.
    package var column: String?
    package var idColumn: String?
    package var sheet: String?
    /// The encoding of a text without a byte-order mark; `nil` for UTF-8.
    package var encoding: String?
    /// The encoding of the file that this one corrects. It applies to a text that is not UTF-8, if no other is named.
    package var earlierEncoding: String?
    /// The line of the headings, from 1, or `none`.
    package var headerRow: String?
    /// Whether the user has confirmed that the file's earlier answers belong to this column, even if another column
    /// also has accounts.
    package var areAnswersOwn: Bool = false
    /// Whether an answer table's column `groups` is renewed. Otherwise it is kept like the owner's columns.
    package var renewsGroups: Bool = false
    package var records: RecordPlaces = RecordPlaces()
    package var recordUse: RecordSurvey.Use = .answers
    /// Whether the columns of earlier answers are recognised. Otherwise they are read like the owner's.
    var findsAnswers: Bool = true

    package init(
        column: String? = nil, idColumn: String? = nil, sheet: String? = nil, encoding: String? = nil,
        headerRow: String? = nil
    ) {
        self.column = column
        self.idColumn = idColumn
        self.sheet = sheet
        self.encoding = encoding
        self.headerRow = headerRow
    }

    package var isHeaderRowValid: Bool { headerRow.map { $0 == Self.noColumn || Int($0) ?? 0 >= 1 } ?? true }
}

/// How a file is read.
package struct ReadingOptions: Sendable {
    package enum Purpose: Sendable {
        /// Imports a list of users: only the accounts are kept. A row with a wrong id, too many cells or too many bytes
        /// is invalid.
        case users
        /// Reads a dataset: every cell is kept. An id that cannot be used is ignored, and a row that is too large
        /// causes the whole file to be rejected.
        case dataset
    }

    package var purpose: Purpose
    package var choices: ReadingChoices
    /// An existing private folder for temporary files.
    package var scratchFolder: String
    /// The sender says that the text is NDJSON, so it is read as that even if its first line is broken.
    package var isNDJSON: Bool = false
    /// Whether a row may have only an id. It always may in a dataset.
    package var takesIDs: Bool
    /// Whether a row that has lost its id goes by its `currentName`. The caller must then flag it `renamed` itself.
    package var followsRenames: Bool = false
    private(set) var chosen: SharedPlan?
    private(set) var sheetLists: [SheetList]?

    package init(purpose: Purpose, choices: ReadingChoices = ReadingChoices(), scratchFolder: String) {
        self.purpose = purpose
        takesIDs = purpose == .dataset
        self.choices = choices
        self.scratchFolder = scratchFolder
    }

    /// The options for reading the same bytes again. They skip the choice of columns, which is slow.
    ///
    /// - Parameter layout: what the first reading with these options has returned.
    package func repeating(_ layout: TableLayout) -> ReadingOptions {
        var options: ReadingOptions = self
        options.chosen = layout.chosen
        options.sheetLists = layout.sheetLists
        return options
    }
}

/// The formatting of a row in a workbook: its number formats, and what is hidden.
package struct RowLook: Hashable, Sendable {
    package struct Place: Hashable, Sendable {
        /// A number format code, or ``builtIn`` followed by the id of a built-in format. It is empty for the General
        /// format.
        package var format: String
        package var isHidden: Bool

        package init(format: String = "", isHidden: Bool = false) {
            self.format = format
            self.isHidden = isHidden
        }
    }

    /// The prefix that marks a built-in number format. No format code can begin with this character.
    static let builtIn: Character = "\u{1}"

    /// The formatting of each column. The array may be shorter or longer than the row's cells.
    package var places: [Place]
    package var isHidden: Bool

    package init(places: [Place] = [], isHidden: Bool = false) {
        self.places = places
        self.isHidden = isHidden
    }

    /// The formatting of only the first `width` columns. In a new table, the later columns contain the answers.
    package func limited(to width: Int) -> RowLook { RowLook(places: Array(places.prefix(width)), isHidden: isHidden) }

    /// The approximate size in bytes when stored.
    var size: Int { places.reduce(0) { $0 + $1.format.utf8.count + 3 } }

    subscript(column: Int) -> Place {
        get { column < places.count ? places[column] : Place() }
        set {
            while places.count <= column { places.append(Place()) }
            places[column] = newValue
        }
    }
}

/// What an earlier answer table says about a row. An empty or missing cell is an empty text. A date is in dmcheck's
/// form if it can be read, and otherwise as it is written.
package struct EarlierAnswer: Hashable, Sendable {
    package var verdict: String
    package var checkedAt: String
    package var changedAt: String
    package var previousVerdict: String
    /// If this is not empty, the answer may belong to another column, and applies only to the account with this id.
    package var onlyForID: String
    /// The remaining fields of the answer, which a dataset does not store. `followings` and `followers` are `nil` if
    /// the table has no such column.
    package var currentName: String = "", flags: String = ""
    package var followings: String?, followers: String?
    /// The cells of ``AnswerColumn/details``, if the table has them.
    package var details: [String]?
    /// The cells of the columns in ``AnswerColumn/reach``, if the table has any.
    package var reach: [String]?
    /// Whether the row had an id that cannot be used now, or the column `accountID` is missing.
    package var hasLostID: Bool = false
    package var roundedID: RoundedID?

    package init(verdict: String, checkedAt: String, changedAt: String, previousVerdict: String, onlyForID: String = "")
    {
        self.onlyForID = onlyForID
        self.verdict = verdict
        self.checkedAt = checkedAt
        self.changedAt = changedAt
        self.previousVerdict = previousVerdict
    }
}

/// A row that is not empty.
package struct TableRow: Hashable, Sendable {
    /// From 1: the line of a text, the row of a sheet, or the position in a JSON array.
    package var line: Int
    /// There may be fewer cells than headings.
    package var cells: [Cell]
    /// `nil` if the row is invalid.
    package var user: NamedAccount?
    /// The name in the row's cell, if ``user`` has a later one. See ``ReadingOptions/followsRenames``.
    package var formerName: ScreenName?
    package var earlier: EarlierAnswer?
    /// Why there is no ``user``.
    package var invalid: InvalidRow?
    /// Whether the account cell does not match the rest of its column, so that ``user`` may be an unrelated account.
    package var isDoubtful: Bool = false
    /// Whether the row has a name and an id that may not belong together: the id is from a column of the owner's that
    /// the user has not named, or an earlier check has doubted it. See ``IDDoubt``.
    package internal(set) var hasUnprovenID: Bool = false
    /// The row's formatting; `nil` if it has the default formatting, or if the file is not a workbook.
    package var look: RowLook?
    /// The values that the row's empty cells display because they are merged with a cell above. They are not in
    /// ``cells``.
    package var mergedValues: [MergedValue] = []
    /// Whether the added columns of an earlier answer table have an answer in this row.
    package internal(set) var wasAnswered: Bool = false
    package var lasting = LastingCells()
    /// What the row is if it has no account.
    var role: RowRole = .entry
    /// Whether an earlier answer table has the flag `invalid` in this row.
    var wasInvalid: Bool = false
    /// The number of lines that the row takes. In a text, a cell may have several.
    var height: Int = 1
    /// The row's byte range in the decoded text, or in the XML of its sheet.
    var span: Range<Int> = 0..<0

    package init(line: Int, cells: [Cell], user: NamedAccount? = nil, earlier: EarlierAnswer? = nil) {
        self.line = line
        self.cells = cells
        self.user = user
        self.earlier = earlier
    }

    /// The approximate size in bytes when stored.
    var size: Int { cells.reduce((look?.size ?? 0) + mergedValues.size) { $0 + $1.text.utf8.count + 2 } }

    /// Marks the row as invalid and removes its account, for a cell that only looks like an account.
    mutating func invalidate(_ cell: String) {
        invalid = InvalidRow(line: line, value: cell, reason: .invalidScreenName)
        user = nil
        earlier = nil
        isDoubtful = false
    }
}

/// A rejected row, as an import lists it.
package struct InvalidRow: Error, Hashable, Sendable {
    package enum Reason: String, CaseIterable, Sendable {
        case invalidScreenName
        case invalidAccountID
        /// In an import of known answers: the verdict is `unknown`, or is not one of the service's verdicts.
        case invalidVerdict
        /// In an import of known answers: the user is on a platform that the service does not check.
        case unsuitable
        /// The id has lost its last digits: `1.13403E+18`, as spreadsheets write long numbers.
        case roundedAccountID
        case malformedRow
        case unclosedQuote
        case lineTooLong
        /// The name was deleted with `block`.
        case blocked
        /// The id differs from the one that is stored.
        case accountMismatch
    }

    package var line: Int
    /// What was refused, shortened by ``shown(_:)``.
    package var value: String
    package var reason: Reason

    package init(line: Int, value: String, reason: Reason) {
        self.line = line
        self.value = Self.shown(value)
        self.reason = reason
    }

    package init(line: Int, bytes: some Collection<UInt8>, reason: Reason) {
        // A character has at most four bytes.
        let value = String(decoding: bytes.prefix(TableLimits.shownCharacters * 4), as: UTF8.self)
        self.init(line: line, value: value, reason: reason)
    }

    /// Shortens a rejected value for a response. A valid name is not shortened, so that the caller can identify the
    /// user.
    package static func shown(_ value: String) -> String {
        ScreenName(value) == nil ? String(value.unicodeScalars.prefix(TableLimits.shownCharacters)) : value
    }
}

/// A row as parsed from the file, before the meaning of its columns is known.
struct Record {
    var line: Int
    var cells: [Cell]
    /// Set if the format could not read the row properly.
    var fault: InvalidRow?
    /// The account that a cell refers to, by column: the target of its hyperlink, or the name inside its JSON value.
    var links: [Int: String] = [:]
    /// The id beside a name in a JSON value.
    var nestedID: Cell?
    var look: RowLook?
    /// The record's byte range in the decoded text, or in the XML of its sheet.
    var span: Range<Int> = 0..<0
    /// Whether the row directly above this one is empty.
    var followsGap: Bool = false
    /// The columns whose formulas sum up other rows (`true`), or are about their own row (`false`).
    var formulas: [Int: Bool] = [:]

    var isBlank: Bool { fault == nil && cells.allSatisfy(\.isBlank) }
    var filled: Int { cells.count { !$0.isBlank } }
    /// The approximate memory use of the cells, in bytes.
    var size: Int { cells.reduce(0) { $0 + $1.text.utf8.count + MemoryLayout<Cell>.stride } }

    subscript(column: Int) -> String { column < cells.count ? cells[column].text : "" }

    /// The cell's link if its text could be a label, such as `profile`, and otherwise its text. Use this when choosing
    /// a column. For the chosen column, use ``ColumnForm/account(in:at:)``.
    func account(at column: Int) -> String {
        let text = self[column]
        guard !links.isEmpty, let link = links[column] else { return text }
        return CellShape(text).certainty == 0 || text.utf8.allSatisfy(\.isLetter) ? link : text
    }
}
