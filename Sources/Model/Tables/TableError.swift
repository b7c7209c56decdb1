import Values

/// Why a file cannot be read or written. The description is one line with the cause and the remedy.
package struct TableError: Error, Hashable, Sendable, CustomStringConvertible {
    package internal(set) var cause: String
    /// What follows the cause and names options, with the punctuation before it.
    var advice: String = ""
    var remedy: Remedy?
    package var description: String { cause + advice + (remedy.map { ". \($0.text)" } ?? "") }
    /// The request parameter or field that the HTTP error response names.
    package var field: String
    /// Whether the file exceeds one of the ``TableLimits``.
    package var isTooLarge: Bool
    /// Whether the cause is a problem of this machine, such as a full disk, and not of the file.
    package var isLocal: Bool = false
    private(set) var isAboutEmptyTable: Bool = false
    /// Whether the text has bytes that are invalid whatever follows them, unlike a character that is cut off.
    package internal(set) var isAboutInvalidBytes: Bool = false
    /// If two columns hold accounts, their numbers from 1.
    package internal(set) var rivalColumns: [Int] = []
    /// The places that seem to hold records, and about which it asks.
    package internal(set) var question: RecordPlaces = RecordPlaces()

    /// Whether the description goes on after the cause.
    package var hasAdvice: Bool { !advice.isEmpty || remedy != nil }

    package init(
        _ cause: String, advice: String = "", field: String = "screenName", isTooLarge: Bool = false,
        remedy: Remedy? = nil
    ) {
        self.cause = cause
        self.advice = advice
        self.remedy = remedy
        self.field = field
        self.isTooLarge = isTooLarge
    }

    static var empty: TableError {
        var error = TableError("it is empty; give a file with one account in each row")
        error.isAboutEmptyTable = true
        return error
    }

    /// A dataset needs at least one account.
    package static func noAccount(in layout: TableLayout) -> TableError {
        let column: String = quoted(layout.headings.dropFirst(layout.accountColumn).first ?? "")
        return TableError(
            "no row has a valid account in the column \(column)",
            advice: "; correct it, or choose another with --column",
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
            "it has only account ids (\(what)) and no names; add a column of names, or write each id as id:ID")
    }

    /// Joins user-supplied texts with commas for an error message, and shortens a long list.
    static func listing(_ texts: [String]) -> String {
        let shown = texts.prefix(TableLimits.shownColumns).joined(separator: ", ")
        return texts.count > TableLimits.shownColumns ? shown + ", ..." : shown
    }

    /// Quotes user-supplied text for an error message. The text is shortened, and control characters become spaces.
    package static func quoted(_ text: String) -> String {
        let scalars = text.unicodeScalars.prefix(TableLimits.shownCharacters).map { $0.isBlank ? " " : $0 }
        return "\"\(String(String.UnicodeScalarView(scalars)))\""
    }
}

/// The size limits for files. They are far above the sizes of real files, and keep memory use bounded.
package enum TableLimits {
    /// A cell of Excel has at most 32,767 characters, of up to four bytes.
    package static let cellBytes: Int = 128 << 10
    /// The total size of the cell texts in one row. With four more bytes for each column, a row stays within 200 KiB.
    package static let rowBytes: Int = 180 << 10
    /// The total size of all headings. With four more bytes for each column, they stay within 100 KiB.
    package static let headingBytes: Int = 80 << 10
    package static let columns: Int = 4096
    /// The rows of a dataset: ten full sheets. A list of users has no limit.
    package static let rows: Int = 10_000_000
    /// The size of one row in a list of users. A longer row is reported as invalid, and reading continues.
    package static let lineBytes: Int = 64 << 10
    /// One JSON value that holds rows, such as a page of the X API. A page of 1,000 users has about 1 MiB.
    package static let pageBytes: Int = 8 << 20
    /// A gzip file, or one part of a workbook, after unpacking. Also the limit before unpacking.
    package static let unpackedBytes: Int = 2 << 30
    /// The maximum compression ratio. Real tables reach about 30, and only highly repetitive data compresses better.
    package static let unpackedRatio: Int = 300
    /// Up to this unpacked size, any ratio is accepted.
    package static let unpackedFreely: Int = 64 << 20
    /// Excel's limits on the rows of a sheet, including the header, and on the characters in a cell.
    package static let sheetRows: Int = 1_048_576
    package static let sheetCellCharacters: Int = 32_767

    /// The size of the sample at the start of a file, from which the header and the column of accounts are detected.
    static let sampleRows: Int = 1000
    static let sampleBytes: Int = 1 << 20
    /// The maximum number of title rows above the header.
    static let titleRows: Int = 30
    /// The maximum size of one batch of rows that the reader passes on.
    static let batchRows: Int = 2000
    static let batchBytes: Int = 1 << 20
    /// The number of bytes decoded at a time. It is small, because a few bytes can expand to many cells.
    static let pieceBytes: Int = 4096
    /// Bytes read from a temporary file or written to it at a time.
    static let blockBytes: Int = 64 << 10
    /// Bytes from which a text is told from other formats.
    static let beginningBytes: Int = 256
    /// The maximum length of user-supplied text in a message, and the maximum number of columns or sheets that a
    /// message lists.
    package static let shownCharacters: Int = 64
    static let shownColumns: Int = 30

    /// Rejects a file whose parsed rows are far larger than the file. A workbook can refer to one long shared string
    /// from every cell.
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
