import Checks

/// The separator and the column positions of a CSV file.
struct CSVLayout: Sendable {
    var separator: UInt8
    /// The number of columns.
    var count: Int
    var screenName: Int
    var accountID: Int?

    func fields(_ record: ArraySlice<UInt8>) -> CSVFields { CSVFields(record, separator: separator) }

    /// Whether a line ends within a quoted field.
    func isOpen(_ line: ArraySlice<UInt8>) -> Bool { fields(line).contains(where: \.isOpen) }

    /// Validates a record and adds it to the batch. Skips blank records, which spreadsheets leave below a table.
    func judge(_ record: ArraySlice<UInt8>, line: Int, into batch: inout ImportBatch) {
        var name: ArraySlice<UInt8>?
        var id: ArraySlice<UInt8> = []
        var isBlank = true
        var column = 0
        for field in fields(record) {
            if column == screenName { name = field.text }
            if column == accountID { id = field.text }
            if !field.isBlank {
                isBlank = false
                // With an extra field, the position of the name is uncertain.
                if column >= count { return batch.refuse(line, record, .malformedRow) }
            }
            column += 1
        }
        if isBlank { return }
        guard let name else { return batch.refuse(line, record, .malformedRow) }
        batch.judge(Self.text(name), Self.text(id), line: line)
    }

    /// The text of a field, without the no-break spaces around it that Windows' own encodings write as 0xA0.
    private static func text(_ field: ArraySlice<UInt8>) -> String {
        guard field.first == 0xA0 || field.last == 0xA0, let first = field.firstIndex(where: { $0 != 0xA0 }),
            let last = field.lastIndex(where: { $0 != 0xA0 }), field[last] < 0x80
        else { return String(decoding: field, as: UTF8.self) }
        return String(decoding: field[first...last], as: UTF8.self)
    }

    /// Whether a line is a valid row on its own. A blank after a separator indicates prose, so it does not count.
    func isRow(_ line: ArraySlice<UInt8>) -> Bool {
        var column = 0
        for field in fields(line) {
            if field.text.first == UInt8(ascii: " ") { return false }
            if column == screenName, ScreenName(String(decoding: field.text, as: UTF8.self)) == nil { return false }
            if column == accountID, !field.text.isEmpty, AccountID(String(decoding: field.text, as: UTF8.self)) == nil {
                return false
            }
            column += 1
        }
        return column == count
    }
}

/// Buffers the first lines of a CSV file to detect its layout.
///
/// - `sep=;` declares the separator. Otherwise the separator that yields a valid header is used.
/// - Title rows with one field each may precede the header.
/// - A file without a header is accepted if the name column is unambiguous in its first row.
struct CSVOpening: Sendable {
    struct Result {
        var layout: CSVLayout
        /// Buffered lines that are data rows.
        var rows: [LineSplitter.Line]
    }

    private var separators = [UInt8(ascii: ","), UInt8(ascii: ";"), UInt8(ascii: "\t")]
    private var lines: [LineSplitter.Line] = []

    /// Adds a line. Returns the layout once it is known.
    mutating func take(_ line: LineSplitter.Line) throws(ImportError) -> Result? {
        if lines.isEmpty, let declared = Self.declaredSeparator(line.bytes) {
            separators = [declared]
            return nil
        }
        let isBlank = line.bytes.allSatisfy { byte in
            byte <= UInt8(ascii: " ") || byte == UInt8(ascii: "\"") || separators.contains(byte)
        }
        if isBlank { return nil }
        lines.append(line)
        for start in lines.indices {
            if let layout = try header(from: start) { return Result(layout: layout, rows: []) }
        }
        return lines.count < ImportLimits.openingLines ? nil : try finish()
    }

    /// Decides the layout when no regular header was found. Throws if the file is not a list of users.
    func finish() throws(ImportError) -> Result {
        guard let first = lines.first else { throw .noNames("it is empty") }
        // Accept a header with an unclosed quotation mark.
        for separator in separators {
            if let layout = try header(first.bytes, separator) {
                return Result(layout: layout, rows: Array(lines.dropFirst()))
            }
        }
        if first.bytes.first == UInt8(ascii: "{") || first.bytes.first == UInt8(ascii: "[") {
            throw .noNames("it is JSON; send it as NDJSON, one object on each line")
        }
        if first.bytes.first == UInt8(ascii: "<") { throw .noNames("it is HTML or XML; save the table as CSV") }
        let found = separators.compactMap { headless(first.bytes, $0) }
        guard let layout = found.max(by: { $0.count < $1.count }) else {
            let shown = String(decoding: first.bytes.prefix(ImportLimits.shownCharacters), as: UTF8.self)
            throw .noNames("no column is called screenName; the first line is: \(shown)")
        }
        return Result(layout: layout, rows: lines)
    }

    /// `sep=;`, as Excel writes and reads it.
    private static func declaredSeparator(_ line: ArraySlice<UInt8>) -> UInt8? {
        let plain = line.filter { $0 != UInt8(ascii: "\"") }
        guard plain.count == 5, String(decoding: plain.prefix(4), as: UTF8.self).lowercased() == "sep=" else {
            return nil
        }
        return plain.last
    }

    /// The layout if the lines from `start` on form one header record.
    private func header(from start: Int) throws(ImportError) -> CSVLayout? {
        var found: CSVLayout?
        for separator in separators where isTitled(start, separator) && isOneRecord(start, separator) {
            let text = Array(lines[start...].map(\.bytes).joined(separator: [UInt8(ascii: "\n")]))[...]
            guard !CSVFields(text, separator: separator).contains(where: \.isOpen),
                let layout = try header(text, separator), start == 0 || layout.count > 1
            else { continue }
            if layout.count > found?.count ?? 0 { found = layout }
        }
        return found
    }

    private func header(_ text: ArraySlice<UInt8>, _ separator: UInt8) throws(ImportError) -> CSVLayout? {
        let fields = Array(CSVFields(text, separator: separator))
        guard let screenName = try ImportHeadings.screenName.column(in: fields) else { return nil }
        return CSVLayout(
            separator: separator, count: fields.count, screenName: screenName,
            accountID: try ImportHeadings.accountID.column(in: fields))
    }

    /// Whether the lines before `start` can be titles: one field each.
    private func isTitled(_ start: Int, _ separator: UInt8) -> Bool {
        lines[..<start].allSatisfy { line in
            CSVFields(line.bytes, separator: separator).count { !$0.isBlank } == 1
        }
    }

    /// Whether the lines from `start` on are one record: it continues in the next line only within quotation marks.
    private func isOneRecord(_ start: Int, _ separator: UInt8) -> Bool {
        guard start < lines.count - 1, let last = lines.last?.bytes else { return true }
        guard CSVFields(lines[start].bytes, separator: separator).contains(where: \.isOpen),
            let close = CSVFields.closingQuote(in: last)
        else { return false }
        return close + 1 == last.endIndex || last[close + 1] == separator
    }

    /// The layout of a file without a header, if exactly one field of its first row can be the name. Account ids need a
    /// header, because a number could mean anything.
    private func headless(_ line: ArraySlice<UInt8>, _ separator: UInt8) -> CSVLayout? {
        let fields = CSVFields(line, separator: separator).map { String(decoding: $0.text, as: UTF8.self) }
        let names = fields.indices.filter { index in
            ImportedField.screenName(fields[index]) != nil
                && ImportedField.trimmed(fields[index]).flatMap { AccountID(String($0)) } == nil
        }
        // `@name` and profile URLs take precedence over other fields that could be names.
        let marked = names.filter { ImportedField.trimmed(fields[$0]).flatMap { ScreenName($0) } == nil }
        guard let name = marked.first ?? names.first, marked.count == 1 || names.count == 1 else { return nil }
        return CSVLayout(separator: separator, count: fields.count, screenName: name, accountID: nil)
    }
}
