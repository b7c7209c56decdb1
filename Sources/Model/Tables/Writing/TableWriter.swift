import Values

extension TableFormat {
    /// The format for the file extension of `path`.
    package init?(path: String) { self.init(rawValue: path.formatEnding) }

    package var contentType: String {
        switch self {
        case .csv: "text/csv; charset=utf-8"
        case .tsv: "text/tab-separated-values; charset=utf-8"
        case .ndjson: "application/x-ndjson"
        case .xlsx: "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
        }
    }
}

/// Writes a table incrementally. Text cells stay text, so that no cell becomes a formula and no id is rounded.
package final class TableWriter {
    private let format: TableFormat
    private let width: Int
    /// The encoded header row, until the first call of ``add(_:looks:)`` returns it.
    private var header: [UInt8] = []
    private let keys: [String]
    private let workbook: WorkbookWriter?

    /// - Parameter accountColumns: the owner's columns of accounts in an answer table. A workbook links their cells to
    ///   the profiles.
    package init(_ format: TableFormat, headings: [String], accountColumns: [Int] = [], scratchFolder: String) throws {
        self.format = format
        width = headings.count
        keys = format == .ndjson ? Self.keys(for: headings) : []
        workbook =
            format == .xlsx
            ? try WorkbookWriter(headings: headings, accountColumns: accountColumns, scratchFolder: scratchFolder) : nil
        if format == .csv || format == .tsv { header = try add([headings.map { Cell($0) }]) }
    }

    /// Encodes rows and returns the next bytes of the file. Short rows are padded with empty cells. For a workbook it
    /// returns no bytes, because ``finish(_:)`` writes the whole file.
    ///
    /// - Parameter looks: the formatting that each row had in the workbook that it came from.
    package func add(_ rows: [[Cell]], looks: [RowLook?] = []) throws -> [UInt8] {
        var bytes = header
        header = []
        for (index, cells) in rows.enumerated() {
            let look: RowLook? = index < looks.count ? looks[index] : nil
            switch format {
            case .csv: bytes.append(row: look?.withZeros(cells) ?? cells, width: width, separator: .comma)
            case .tsv: bytes.append(row: look?.withZeros(cells) ?? cells, width: width, separator: .tab)
            case .ndjson:
                bytes.append(object: cells, keys: keys)
                bytes.append(.lineFeed)
            case .xlsx: try workbook?.add(cells, look: look)
            }
        }
        return bytes
    }

    /// Writes the rest of the file, in pieces.
    package func finish(_ write: ([UInt8]) async throws -> Void) async throws {
        let rest = try add([])
        if !rest.isEmpty { try await write(rest) }
        try await workbook?.finish(write)
    }

    /// The keys of NDJSON. An empty heading becomes `column3`, and a repeated one `name_2`.
    package static func keys(for headings: [String]) -> [String] { headings.madeUnique { $0 } }

    /// One row as in NDJSON, without a line end.
    package static func jsonObject(keys: [String], cells: [Cell]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(object: cells, keys: keys)
        return bytes
    }
}

extension RowLook {
    /// Pads numbers with the leading zeros that their format displays. A workbook stores a postcode as a number, and
    /// keeps its leading zeros only in a format such as `00000`.
    fileprivate func withZeros(_ cells: [Cell]) -> [Cell] {
        cells.enumerated().map { column, cell in
            let format: String = self[column].format
            let missing: Int = format.utf8.count - cell.text.utf8.count
            guard missing > 0, cell.kind == .number, cell.text.isDigits, format.allSatisfy({ $0 == "0" }) else {
                return cell
            }
            return Cell(String(repeating: "0", count: missing) + cell.text)
        }
    }
}

extension String {
    /// The path's file extension in lower case. `jsonl` is returned as `ndjson`.
    package var formatEnding: String {
        guard let dot = lastIndex(of: ".") else { return "" }
        let ending = self[dot...].dropFirst().lowercased()
        return ending == "jsonl" ? "ndjson" : ending
    }
}

extension [String] {
    /// Makes the names unique and non-empty. The first occurrence of a name is unchanged, and later ones get a number.
    ///
    /// - Parameter form: normalises a name. Names with the same normalised form count as equal.
    func madeUnique(reserved: Set<String> = [], form: (String) -> String) -> [String] {
        var taken = reserved.union(map(form))
        var seen = reserved
        var numbers: [String: Int] = [:]
        return enumerated().map { index, name in
            if !name.isEmpty, seen.insert(form(name)).inserted { return name }
            let stem = name.isEmpty ? "column\(index + 1)" : name
            var unique = stem
            while !taken.insert(form(unique)).inserted {
                numbers[stem, default: 1] += 1
                unique = "\(stem)_\(numbers[stem, default: 1])"
            }
            return unique
        }
    }
}

extension [UInt8] {
    /// Appends a line of CSV or TSV.
    mutating func append(row cells: [Cell], width: Int, separator: UInt8) {
        for column in 0..<Swift.max(width, cells.count) {
            if column > 0 { append(separator) }
            guard column < cells.count else { continue }
            append(cell: cells[column].text, separator: separator)
        }
        append(.lineFeed)
    }

    /// Appends a text as one cell of CSV or TSV.
    package mutating func append(cell: String, separator: UInt8) {
        var text: String = FormulaGuard.added(to: cell, between: separator)
        text.withUTF8 { text in
            let isQuoted = text.contains {
                $0 == separator || $0 == .quote || $0 == .lineFeed || $0 == .carriageReturn
            }
            guard isQuoted else { return append(contentsOf: text) }
            append(.quote)
            for byte in text {
                if byte == .quote { append(.quote) }
                append(byte)
            }
            append(.quote)
        }
    }

    mutating func append(object cells: [Cell], keys: [String]) {
        var json = JSONWriter()
        json.object { json in
            for (column, key) in keys.enumerated() {
                json.key(named: key)
                json.value(column < cells.count ? cells[column] : Cell(""))
            }
        }
        self += json.bytes
    }
}

extension JSONWriter {
    mutating func value(_ cell: Cell) {
        switch cell.kind {
        case .text, .date: value(cell.text)
        case .number, .json: raw((cell.text.isEmpty ? "null" : cell.text).utf8)
        case .flag: raw((cell.text.isEmpty ? "null" : cell.text.lowercased()).utf8)
        }
    }
}
