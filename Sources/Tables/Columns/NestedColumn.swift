/// Names that stand within the JSON values of a column, as `--column user.handle` says.
struct NestedColumn {
    let column: Int
    private let path: [String]
    /// Where the id may stand. The first path that leads somewhere counts.
    private let idPaths: [[String]]

    /// How many keys deep a refusal looks for names.
    private static let suggestedDepth: Int = 3

    /// `nil` unless the chosen column is a heading followed by keys.
    init?(_ choices: ReadingChoices, header: [String]) {
        guard let wanted = choices.column, !header.contains(wanted),
            let column = header.firstIndex(where: { wanted.hasPrefix($0 + ".") })
        else { return nil }
        func keys(_ text: String) -> [String] {
            text.dropFirst(header[column].count).split(separator: ".").map(String.init)
        }
        self.column = column
        let path: [String] = keys(wanted)
        self.path = path
        if let id = choices.idColumn {
            idPaths = id.hasPrefix(header[column] + ".") ? [keys(id)] : []
        } else {
            idPaths = ["did", "id_str"].map { path.dropLast() + [$0] }
        }
    }

    var hasIDs: Bool { !idPaths.isEmpty }

    /// The record with the name behind its cell.
    func opened(_ record: Record) -> Record {
        var record: Record = record
        let text: String = record[column]
        record.links[column] = Self.value(at: path, in: text).flatMap { $0.isValue ? $0.text : nil } ?? ""
        record.nestedID = idPaths.lazy.compactMap { Self.value(at: $0, in: text) }.first
        return record
    }

    /// The paths below a heading that look as if they lead to accounts.
    static func paths(below heading: String, in text: String, depth: Int = suggestedDepth) -> [String] {
        guard depth > 0, text.utf8.first == .openBrace else { return [] }
        return members(of: text).flatMap { key, cell in
            Heading(key).meaning == .screenName && cell.isValue
                ? ["\(heading).\(key)"] : paths(below: "\(heading).\(key)", in: cell.text, depth: depth - 1)
        }
    }

    private static func value(at path: [String], in text: String) -> Cell? {
        path.reduce(Cell(text)) { (cell: Cell?, key) in
            cell.flatMap { members(of: $0.text).first { $0.key == key }?.cell }
        }
    }

    /// The elements of an array have their positions as keys, from 0.
    private static func members(of text: String) -> [(key: String, cell: Cell)] {
        var text: String = text
        return text.withUTF8 { bytes in
            (JSONScanner.items(of: bytes, in: bytes.indices) ?? []).enumerated().map { position, item in
                (bytes.first == .openBrace ? item.key : String(position), JSONScanner.cell(of: bytes, in: item.range))
            }
        }
    }
}
