import Values

/// One cell of a table.
package struct Cell: Hashable, Sendable {
    /// Cells are stored, so the raw values never change.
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
    package var encoding: String?
    /// The line of the headings, from 1, or `none`.
    package var headerRow: String?
    /// The user has said that an earlier answer table is about this column, although another one has accounts too.
    package var areAnswersOwn: Bool = false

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
        /// Only the accounts are kept. A row with a wrong id, too many cells or too many bytes is invalid.
        case users
        /// Every cell is kept. An id that cannot be used is ignored, and a row that is too large refuses the file.
        case dataset
    }

    package var purpose: Purpose
    package var choices: ReadingChoices
    /// An existing private folder for temporary files.
    package var scratchFolder: String
    /// The sender says that the text is NDJSON, so it is read as that even if its first line is broken.
    package var isNDJSON: Bool = false

    package init(purpose: Purpose, choices: ReadingChoices = ReadingChoices(), scratchFolder: String) {
        self.purpose = purpose
        self.choices = choices
        self.scratchFolder = scratchFolder
    }
}

/// How a workbook shows a row.
package struct RowLook: Hashable, Sendable {
    package struct Place: Hashable, Sendable {
        /// The code of a number format, or ``builtIn`` and its number. It is empty for the general format.
        package var format: String
        package var isHidden: Bool

        package init(format: String = "", isHidden: Bool = false) {
            self.format = format
            self.isHidden = isHidden
        }
    }

    /// No code of a format can begin with it.
    static let builtIn: Character = "\u{1}"

    /// By column. There may be fewer or more than cells.
    package var places: [Place]
    package var isHidden: Bool

    package init(places: [Place] = [], isHidden: Bool = false) {
        self.places = places
        self.isHidden = isHidden
    }

    /// Without the places from this column on, where the answers stand in a new table.
    package func limited(to width: Int) -> RowLook { RowLook(places: Array(places.prefix(width)), isHidden: isHidden) }

    /// About the bytes that it takes when it is stored.
    var size: Int { places.reduce(0) { $0 + $1.format.utf8.count + 3 } }

    subscript(column: Int) -> Place {
        get { column < places.count ? places[column] : Place() }
        set {
            while places.count <= column { places.append(Place()) }
            places[column] = newValue
        }
    }
}

/// What an earlier answer table says about a row. An empty cell is an empty text.
package struct EarlierAnswer: Hashable, Sendable {
    package var verdict: String
    package var checkedAt: String
    package var changedAt: String
    package var previousVerdict: String
    /// If it is not empty, the answer may be about another column. It counts only for the account with this id.
    package var onlyForID: String
    /// The rest of the answer, which a dataset does not store. The length of a list that was not asked for is `nil`.
    package var currentName: String = "", flags: String = ""
    package var followings: String?, followers: String?
    /// The cells of ``AnswerColumn/details``, if the table has them.
    package var details: [String]?
    /// The cells of the columns in ``AnswerColumn/reach``, if the table has them.
    package var reach: [String]?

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
    package var earlier: EarlierAnswer?
    /// Why there is no ``user``.
    package var invalid: InvalidRow?
    /// Whether its cell is unlike the rest of the column, so that ``user`` may be a stranger.
    package var isDoubtful: Bool = false
    /// `nil` if a workbook shows it plainly, and for other files.
    package var look: RowLook?
    /// The values that its empty cells show in a workbook. They are not in ``cells``.
    package var mergedValues: [MergedValue] = []
    /// Whether the added columns of an earlier answer table have an answer in this row.
    var wasAnswered: Bool = false
    /// Its bytes in the decoded text, or in the XML of its sheet.
    var span: Range<Int> = 0..<0

    package init(line: Int, cells: [Cell], user: NamedAccount? = nil, earlier: EarlierAnswer? = nil) {
        self.line = line
        self.cells = cells
        self.user = user
        self.earlier = earlier
    }

    /// About the bytes that it takes when it is stored.
    var size: Int { cells.reduce((look?.size ?? 0) + mergedValues.size) { $0 + $1.text.utf8.count + 2 } }

    /// Takes the account away from a row whose cell only looks like one.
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
        /// A known answer that is `unknown`, or not a verdict of the service.
        case invalidVerdict
        /// A known user of another platform than the service's.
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

    /// A refused value as an answer shows it. A valid name stays whole, so that the caller can find its user.
    package static func shown(_ value: String) -> String {
        ScreenName(value) == nil ? String(value.unicodeScalars.prefix(TableLimits.shownCharacters)) : value
    }
}

/// A row as its format gives it, before the columns have a meaning.
struct Record {
    var line: Int
    var cells: [Cell]
    /// Set if the format could not read the row properly.
    var fault: InvalidRow?
    /// The account behind a cell's text, by column: the target of its hyperlink, or the name inside a JSON value.
    var links: [Int: String] = [:]
    /// The id beside a name in a JSON value.
    var nestedID: Cell?
    var look: RowLook?
    /// Its bytes in the decoded text, or in the XML of its sheet.
    var span: Range<Int> = 0..<0
    /// An empty row stands directly above this one.
    var followsGap: Bool = false

    var isBlank: Bool { fault == nil && cells.allSatisfy(\.isBlank) }
    var filled: Int { cells.count { !$0.isBlank } }
    /// About the memory that the cells take.
    var size: Int { cells.reduce(0) { $0 + $1.text.utf8.count + MemoryLayout<Cell>.stride } }

    subscript(column: Int) -> String { column < cells.count ? cells[column].text : "" }

    /// The link if the cell's text could be a label, such as `profile`, and otherwise the text. This is evidence for
    /// choosing a column. Within the chosen column, ``ColumnForm`` decides.
    func account(at column: Int) -> String {
        let text = self[column]
        guard !links.isEmpty, let link = links[column] else { return text }
        return CellShape(text).certainty == 0 || text.utf8.allSatisfy(\.isLetter) ? link : text
    }
}
