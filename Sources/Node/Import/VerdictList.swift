import Checks

/// A list of users that may have a column or field named `verdict`. The command line reads known answers with it.
package struct VerdictList: Sendable {
    package struct Row: Sendable {
        package let line: Int
        package let screenName: String
        package let accountID: String?
        /// `nil` if the row has none. The text is not validated.
        package let verdict: String?
    }

    package let rows: [Row]
    package let invalid: [InvalidRow]

    package init(_ bytes: [UInt8], _ format: RowStream.Format) throws(ImportError) {
        var batch = ImportBatch()
        var decoder = ImportDecoder(format)
        try decoder.push(bytes, into: &batch)
        try decoder.finish(into: &batch)
        let verdicts = Self.verdicts(in: try Self.lines(of: bytes), format, firstRow: batch.rows.first?.line ?? 0)
        invalid = batch.invalid
        rows = batch.rows.map {
            Row(
                line: $0.line, screenName: $0.user.screenName.folded, accountID: $0.user.accountID?.text,
                verdict: verdicts[$0.line])
        }
    }

    private static func lines(of bytes: [UInt8]) throws(ImportError) -> [LineSplitter.Line] {
        var encoding = ImportText()
        var text = try encoding.decode(bytes[...])
        text += try encoding.finish()
        var splitter = LineSplitter()
        var lines: [LineSplitter.Line] = []
        while let line = splitter.next(&text) { lines.append(line) }
        if let last = splitter.finish() { lines.append(last) }
        return lines
    }

    /// The verdicts by line number.
    private static func verdicts(in lines: [LineSplitter.Line], _ format: RowStream.Format, firstRow: Int) -> [Int:
        String]
    {
        var verdicts: [Int: String] = [:]
        switch format {
        case .ndjson:
            for line in lines {
                verdicts[line.number] = (try? JSONDocument(parsing: Array(line.bytes)))?.root["verdict"]?.string
            }
        case .csv:
            let headers = lines.prefix { $0.number < firstRow }
            for separator in ",;\t".utf8 {
                let columns = headers.compactMap { words(of: $0, separator).firstIndex(of: "verdict") }
                guard let column = columns.first else { continue }
                for line in lines { verdicts[line.number] = words(of: line, separator).dropFirst(column).first }
            }
        }
        return verdicts.filter { !$0.value.isEmpty }
    }

    /// The fields of a line in lower case, without blanks.
    private static func words(of line: LineSplitter.Line, _ separator: UInt8) -> [String] {
        CSVFields(line.bytes, separator: separator).map { field in
            String(decoding: field.text.filter { $0 > UInt8(ascii: " ") }, as: UTF8.self).lowercased()
        }
    }
}
