import Values

/// The columns of a table, and other facts that were found while reading it.
package struct TableLayout: Sendable {
    /// The owner's headings as written; they may be empty or repeated. The added columns of an earlier answer table are
    /// not among them. The list grows when a row has more cells or a new key.
    package var headings: [String]
    /// An index into ``headings``.
    package var accountColumn: Int
    /// If the table names its accounts only by id: the indices of the ``headings`` that have the id, each with the text
    /// before it, such as the beginning of a link.
    package var idNotations: [Int: String] = [:]
    package var notes = ReadingNotes()
    package var shape = FileShape()
    var chosen: SharedPlan?
    /// The places that the owner has named, and the other sheets that may be such places.
    package var records: RecordPlaces = RecordPlaces()
    var sheetLists: [SheetList] = []

    package init(headings: [String], accountColumn: Int) {
        self.headings = headings
        self.accountColumn = accountColumn
    }
}

/// How a file was read, so that its owner can see whether the right accounts are checked.
package struct ReadingNotes: Sendable {
    private static let shownCells: Int = 10

    package var sheet: String?
    /// The other sheets that have rows.
    package var otherSheets: [String] = []
    /// `nil` for a workbook.
    package var encoding: String?
    /// The heading of the id column that is used.
    package var idColumn: String?
    /// Messages for the user about ids that are not used.
    package var remarks: [String] = []
    /// The number of rows without an account: those whose account cell is empty, and those where it is invalid.
    package private(set) var emptyCells: Int = 0, invalidCells: Int = 0
    package private(set) var firstInvalid: [InvalidRow] = []

    package private(set) var doubtfulCells: Int = 0
    package private(set) var firstDoubtful: [(line: Int, value: String)] = []
    /// Other messages for the user about how the file was read.
    package var hints: [String] = []
    /// The warning about formulas without a saved value. It is also among the ``hints``.
    package internal(set) var formulaWarning: String?
    /// What to tell the user if no row has an account.
    var remedy: Remedy?

    mutating func countDoubtful(_ cell: String, line: Int) {
        doubtfulCells += 1
        if firstDoubtful.count < Self.shownCells { firstDoubtful.append((line, InvalidRow.shown(cell))) }
    }

    mutating func count(_ row: InvalidRow, isEmpty: Bool) {
        guard !isEmpty else { return emptyCells += 1 }
        invalidCells += 1
        if firstInvalid.count < Self.shownCells { firstInvalid.append(row) }
    }
}

/// The format of a file and the position of the table in it. ``AnsweredCopy`` uses this to insert the answers.
package struct FileShape: Sendable {
    enum Kind: Sendable {
        case text(separator: UInt8)
        case workbook(SheetOutline)
        /// - Parameter isLines: each row is an object on a line of its own.
        case json(isLines: Bool)
    }

    var kind: Kind = .json(isLines: false)
    /// The header's line number, and its byte range in the decoded text or in the XML of the sheet.
    var header: (line: Int, span: Range<Int>)?
    /// The number of columns to the left of the first heading: 1 for the row names that R writes without a heading.
    var headerOffset: Int = 0
    /// The byte offset of the first data row.
    var firstRow: Int = .max
    /// The most cells that a row has.
    var width: Int = 0
    /// The columns of an earlier answer table.
    var added: [AnswerColumn: Int] = [:]
    package var answerPrefix = AnswerPrefix()
    /// The headings of all columns, or the keys of JSON objects.
    var keys: [String] = []
    /// Whether a text has a title, a byte order mark or another encoding than UTF-8.
    var hasExtras: Bool = false
    /// The rows at the end of the list, which decide where new rows go.
    var end = ListEnd()
    /// Why the answers cannot be added to the file.
    var obstacle: String?

    package var answerColumns: Set<AnswerColumn> { Set(added.keys) }
    package var isText: Bool { if case .text = kind { true } else { false } }
    package var isWorkbook: Bool { if case .workbook = kind { true } else { false } }
    /// Whether the file is JSON Lines with nothing that would be lost if it were rewritten as a new NDJSON file.
    package var isJSONLines: Bool { if case .json(let isLines) = kind { isLines && obstacle == nil } else { false } }

    /// Whether writing only the cells to a new file would lose something, such as titles, formatting or the encoding.
    package var isMoreThanItsCells: Bool {
        switch kind {
        case .text(let separator): hasExtras || separator != .comma && separator != .tab
        case .workbook: true
        case .json: false
        }
    }

    /// The number of other sheets in the workbook, including empty ones.
    package var otherSheets: Int { if case .workbook(let outline) = kind { outline.allSheets - 1 } else { 0 } }

    /// Whether the sheet contains an Excel table (a range defined with "Format as Table").
    package var hasExcelTable: Bool { if case .workbook(let outline) = kind { outline.hasTables } else { false } }
}
