import Values

/// Why a file cannot be read or written. The description is one line with the cause and the remedy.
package struct TableError: Error, Hashable, Sendable, CustomStringConvertible {
    var cause: String
    var remedy: Remedy?
    package var description: String { remedy.map { "\(cause). \($0.text)" } ?? cause }
    /// The parameter or field that an HTTP answer names.
    package var field: String
    /// Whether the file is past one of the ``TableLimits``.
    package var isTooLarge: Bool
    /// Whether the fault is this machine's, such as a full disk, and not the file's.
    package var isLocal: Bool = false

    package init(_ cause: String, field: String = "screenName", isTooLarge: Bool = false, remedy: Remedy? = nil) {
        self.cause = cause
        self.remedy = remedy
        self.field = field
        self.isTooLarge = isTooLarge
    }

    static let empty: TableError = TableError("it is empty; give a file with one account in each row")

    /// A dataset needs at least one account.
    package static func noAccount(in layout: TableLayout) -> TableError {
        let column: String = quoted(layout.headings.dropFirst(layout.accountColumn).first ?? "")
        return TableError(
            "no row has a valid account in the column \(column); correct it, or choose another with --column",
            remedy: layout.notes.remedy)
    }

    static func tooLarge(_ description: String) -> TableError { TableError(description, isTooLarge: true) }

    static func local(_ description: String) -> TableError {
        var error = TableError(description)
        error.isLocal = true
        return error
    }

    static func rowTooLarge(line: Int, limit: Int = TableLimits.rowBytes) -> TableError {
        tooLarge("the row on line \(line) is too long: the limit is \(limit >> 10) KiB; shorten its cells")
    }

    static func cellTooLarge(line: Int) -> TableError {
        tooLarge("a cell on line \(line) is too long: the limit is \(TableLimits.cellBytes >> 10) KiB; shorten it")
    }

    static func tooManyColumns(line: Int) -> TableError {
        tooLarge("line \(line) has too many columns: the limit is \(TableLimits.columns); remove some")
    }

    static func idsOnly(_ what: String) -> TableError {
        TableError(
            "it has only account ids (\(what)) and no names, and users are added by name; add a column of names, "
                + "or use \"dmcheck dataset add\"")
    }

    /// Some of the user's texts for a message: short, and on one line.
    static func listing(_ texts: [String]) -> String {
        let shown = texts.prefix(TableLimits.shownColumns).joined(separator: ", ")
        return texts.count > TableLimits.shownColumns ? shown + ", ..." : shown
    }

    /// A text of the user's in quotation marks: short, and without characters that steer a terminal.
    package static func quoted(_ text: String) -> String {
        let scalars = text.unicodeScalars.prefix(TableLimits.shownCharacters).map { $0.isBlank ? " " : $0 }
        return "\"\(String(String.UnicodeScalarView(scalars)))\""
    }
}

/// The limits of files. They are far above what people bring, and keep memory bounded.
package enum TableLimits {
    /// A cell of Excel has at most 32,767 characters, of up to four bytes.
    package static let cellBytes: Int = 128 << 10
    /// The texts of one row. With four more bytes for each column, a row stays within 200 KiB.
    package static let rowBytes: Int = 180 << 10
    /// The texts of all headings. With four more bytes for each column, they stay within 100 KiB.
    package static let headingBytes: Int = 80 << 10
    package static let columns: Int = 4096
    /// The rows of a dataset: ten full sheets. A list of users has no limit.
    package static let rows: Int = 10_000_000
    /// A row of a list of users. A longer one is invalid, and reading goes on.
    package static let lineBytes: Int = 64 << 10
    /// One JSON value that holds rows, such as a page of the X API. A page of 1,000 users has about 1 MiB.
    package static let pageBytes: Int = 8 << 20
    /// A gzip file, or one part of a workbook, after unpacking. Also the limit before unpacking.
    package static let unpackedBytes: Int = 2 << 30
    /// How many times larger a file may become by unpacking. Tables reach about 30, and only repetition gives more.
    package static let unpackedRatio: Int = 300
    /// Up to this unpacked size, any ratio is accepted.
    package static let unpackedFreely: Int = 64 << 20
    /// The rows of a sheet with its header, and the characters of its cells, as Excel allows them.
    package static let sheetRows: Int = 1_048_576
    package static let sheetCellCharacters: Int = 32_767

    /// The first rows, from which the header and the column of accounts are found.
    static let sampleRows: Int = 1000
    static let sampleBytes: Int = 1 << 20
    /// The rows that may stand above the header.
    static let titleRows: Int = 30
    /// The maximum size of one batch of rows that the reader passes on.
    static let batchRows: Int = 2000
    static let batchBytes: Int = 1 << 20
    /// Bytes decoded at a time. Few bytes can stand for many cells, so a piece is small.
    static let pieceBytes: Int = 4096
    /// Bytes read from a temporary file or written to it at a time.
    static let blockBytes: Int = 64 << 10
    /// Bytes from which the encoding and the format are detected.
    static let beginningBytes: Int = 256
    /// Bytes from which a code page is detected, counted from the first that is not ASCII.
    static let codePageBytes: Int = 256 << 10
    /// The length of a user's text in a message, and the number of columns or sheets that it lists.
    package static let shownCharacters: Int = 64
    static let shownColumns: Int = 30

    /// Refuses a file whose rows are far larger than itself. A workbook can repeat one long text in every cell.
    static func check(rowBytes: Int, fileBytes: Int) throws(TableError) {
        if rowBytes / 4 > fileBytes { try check(unpacked: rowBytes, packed: fileBytes) }
    }

    /// Refuses a compressed file that grows too much.
    static func check(unpacked: Int, packed: Int) throws(TableError) {
        if unpacked > unpackedBytes {
            throw .tooLarge("it is too large when unpacked: the limit is \(unpackedBytes >> 30) GiB; split it")
        }
        if unpacked > unpackedFreely, unpacked / unpackedRatio > packed {
            throw .tooLarge(
                "it is too large when unpacked: past \(unpackedFreely >> 20) MiB, the limit is \(unpackedRatio) times "
                    + "its packed size; if it is a real table, give it as plain CSV")
        }
    }
}
