/// How a file was read. It shows its owner whether the right accounts are checked.
public struct FileReading: Model {
    /// A cell that is not empty, and that is invalid or doubtful.
    public struct InvalidCell: Model {
        /// The line of a text, the row of a sheet, or the position in a JSON array, from 1.
        public var line: Int = 0
        /// The cell, possibly shortened.
        public var value: String = ""

        package init() {}
    }

    /// The sheet that was read, if the file is a workbook.
    public var sheet: String?
    /// The other sheets that have rows.
    public var otherSheets: [String] = []
    /// The encoding, if the file is a text.
    public var encoding: String?
    /// The heading of the ids that are used.
    public var idColumn: String?
    /// Sentences about ids that are not used.
    public var remarks: [String] = []
    /// Rows whose account cell is empty.
    public var emptyCells: Int = 0
    /// The other rows that name no account.
    public var invalidCells: Int = 0
    /// The first few rows that ``invalidCells`` counts.
    public var firstInvalid: [InvalidCell] = []
    /// Rows whose cell is unlike the rest of its column, and is read as an account all the same; `nil` if there are none.
    public var doubtfulCells: Int?
    /// The first few rows that ``doubtfulCells`` counts.
    public var firstDoubtful: [InvalidCell]?
    /// Other sentences about how the file was read; `nil` if there are none.
    public var hints: [String]?

    package static let schemaNote: String =
        "otherSheets: those with rows; emptyCells and invalidCells: the invalid rows; remarks: ids that are not used"
    static let columnNote: String = "the heading of the accounts, its number from 1, or a path into JSON: user.handle"
    static let idColumnNote: String = "the heading of the accounts' ids, its number from 1, or none; found if not given"
    static let encodingNote: String = "such as Windows-1252, for a text without a byte-order mark; UTF-8 if not given"
    static let headerRowNote: String = "the row of the headings, from 1, or none; found if not given"
    static let refusedNote: String =
        "who has refused, besides those marked doNotContact: HEADING for a tick, HEADING=VALUE, HEADING=* for any text, "
        + "sheet:NAME, all or none. Repeat it, or give one on each line. An upload that asks dm needs it if the file "
        + "seems to have such records"
    static let contactedNote: String =
        "who was contacted, besides contactedAt and contacted: like refused, but without sheet:NAME and all"
    package init() {}
}
