/// Decodes a list of users from chunks of any size, in bounded memory.
///
/// The stages are bytes, text (``ImportText``), lines (``LineSplitter``), records (``CSVDecoder`` or ``NDJSONDecoder``)
/// and rows (``ImportBatch``). Every row is counted as valid or invalid.
package struct ImportDecoder: Sendable {
    private var text = ImportText()
    private var lines = LineSplitter()
    /// `nil`: the list is NDJSON.
    private var csv: CSVDecoder?

    package init(_ format: RowStream.Format) {
        switch format {
        case .csv: csv = CSVDecoder()
        case .ndjson: csv = nil
        }
    }

    /// Adds the rows that these bytes complete to the batch.
    package mutating func push(_ bytes: [UInt8], into batch: inout ImportBatch) throws(ImportError) {
        try read(text.decode(bytes[...]), into: &batch)
    }

    /// Decodes the buffered input at the end of the list.
    package mutating func finish(into batch: inout ImportBatch) throws(ImportError) {
        try read(text.finish(), into: &batch)
        if let last = lines.finish() { try read(last, into: &batch) }
        try csv?.finish(into: &batch)
    }

    private mutating func read(_ text: ArraySlice<UInt8>, into batch: inout ImportBatch) throws(ImportError) {
        var text = text
        while let line = lines.next(&text) { try read(line, into: &batch) }
    }

    private mutating func read(_ line: LineSplitter.Line, into batch: inout ImportBatch) throws(ImportError) {
        if csv == nil {
            NDJSONDecoder.read(line, into: &batch)
        } else {
            try csv?.read(line, into: &batch)
        }
    }
}

/// Splits chunks of text into lines that end in `LF`, `CRLF` or `CR`.
struct LineSplitter: Sendable {
    /// A line without its terminator.
    struct Line: Sendable {
        /// The line number, from 1.
        var number: Int
        /// The line's bytes, truncated if it is too long.
        var bytes: ArraySlice<UInt8>
        var isTooLong = false
    }

    /// The buffered start of an unfinished line, at most ``ImportLimits/lineBytes``.
    private var begun: [UInt8] = []
    private var isTooLong = false
    /// The last line ended with `CR`: an `LF` right after it belongs to that end.
    private var endedWithReturn = false
    private var count = 0

    /// Removes and returns the next line of `text`. If there is no complete line, buffers the text and returns `nil`.
    mutating func next(_ text: inout ArraySlice<UInt8>) -> Line? {
        if endedWithReturn, let first = text.first {
            endedWithReturn = false
            if first == UInt8(ascii: "\n") { text = text.dropFirst() }
        }
        guard let end = text.firstIndex(where: { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }) else {
            keep(text)
            text = []
            return nil
        }
        endedWithReturn = text[end] == UInt8(ascii: "\r")
        let last = text[..<end]
        text = text[(end + 1)...]
        count += 1
        if begun.isEmpty, last.count <= ImportLimits.lineBytes { return Line(number: count, bytes: last) }
        keep(last)
        return takePartialLine()
    }

    /// The last line, if it has no terminator.
    mutating func finish() -> Line? {
        guard !begun.isEmpty else { return nil }
        count += 1
        return takePartialLine()
    }

    private mutating func keep(_ part: ArraySlice<UInt8>) {
        let room = ImportLimits.lineBytes - begun.count
        if part.count > room { isTooLong = true }
        begun += part.prefix(room)
    }

    private mutating func takePartialLine() -> Line {
        defer {
            begun = []
            isTooLong = false
        }
        return Line(number: count, bytes: begun[...], isTooLong: isTooLong)
    }
}

/// `{"screenName": "...", "accountID": "..."}`, an object on each line; empty lines are skipped.
enum NDJSONDecoder {
    static func read(_ line: LineSplitter.Line, into batch: inout ImportBatch) {
        guard !line.isTooLong else { return batch.refuse(line, .lineTooLong) }
        guard line.bytes.contains(where: { $0 > UInt8(ascii: " ") }) else { return }
        do throws(JSONSyntaxError) {
            batch.judge(streamed: try JSONDocument(parsing: Array(line.bytes)).root, line: line.number)
        } catch {
            batch.refuse(line, .malformedRow)
        }
    }
}

extension ImportBatch {
    /// Validates a row of the `users` array of a JSON body. Unknown fields make it invalid.
    package mutating func judge(_ row: JSONValue, line: Int) {
        var screenName: String?
        var accountID: String?
        for member in row.members {
            if member.key == "screenName", let text = member.value.string {
                screenName = text
            } else if member.key == "accountID", let text = member.value.string {
                accountID = text
            } else {
                return refuse(line, row.text, .malformedRow)
            }
        }
        guard let screenName else { return refuse(line, row.text, .malformedRow) }
        if accountID?.isEmpty == true { return refuse(line, row.text, .invalidAccountID) }
        judge(screenName, accountID ?? "", line: line)
    }

    /// Validates a row of a stream. Unknown fields are ignored, because the file may come from another program.
    mutating func judge(streamed row: JSONValue, line: Int) {
        let name = row["screenName"] ?? ImportHeadings.screenName.member(of: row)
        let id = row["accountID"] ?? ImportHeadings.accountID.member(of: row)
        let isWithoutID = id == nil || id?.kind == .null
        guard let screenName = name?.field, let accountID = isWithoutID ? "" : id?.field else {
            return refuse(line, row.text, .malformedRow)
        }
        judge(screenName, accountID, line: line)
    }
}

extension JSONValue {
    /// The text of a string, or a number exactly as it is written: many programs write ids, and names of digits, as
    /// numbers.
    fileprivate var field: String? { kind == .number ? String(decoding: text, as: UTF8.self) : string }

    /// The source text of the value. Objects and arrays are truncated for display.
    var text: ArraySlice<UInt8> {
        let start = Int(node.start)
        switch node.kind {
        case .array, .object: return bracketed(document.bytes[start...].prefix(ImportLimits.shownCharacters * 4))
        case .null, .false, .true, .number, .string: return document.bytes[start..<start + Int(node.length)]
        }
    }

    /// The bytes up to the matching closing bracket, or all bytes if it is not among them.
    private func bracketed(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var depth = 0
        var isText = false
        var isEscaped = false
        for (index, byte) in zip(bytes.indices, bytes) {
            switch byte {
            case _ where isEscaped: isEscaped = false
            case UInt8(ascii: "\\"): isEscaped = isText
            case UInt8(ascii: "\""): isText.toggle()
            case _ where isText: continue
            case UInt8(ascii: "["), UInt8(ascii: "{"): depth += 1
            case UInt8(ascii: "]"), UInt8(ascii: "}"):
                depth -= 1
                if depth == 0 { return bytes[...index] }
            default: break
            }
        }
        return bytes
    }
}
