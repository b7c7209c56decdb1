import Values

/// A column whose account names are nested inside JSON values, selected by a path such as `--column user.handle`.
struct NestedColumn {
    let column: Int
    private let path: [String]
    /// The possible paths to the account's id. The first path that exists in the value is used.
    private let idPaths: [[String]]

    /// The limits of the search for accounts: the nesting depth, and the number of members examined in each value.
    private static let searched: (depth: Int, members: Int) = (6, 200)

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
        let wantedID: [[String]]? = choices.idColumn.map { $0.hasPrefix(header[column] + ".") ? [keys($0)] : [] }
        idPaths = wantedID ?? ["did", "id_str"].map { path.dropLast() + [$0] }
    }

    var hasIDs: Bool { !idPaths.isEmpty }

    /// Returns the record with the nested name stored as the cell's link, and the nested id in ``Record/nestedID``.
    func opened(_ record: Record) -> Record {
        var record: Record = record
        let text: String = record[column]
        record.links[column] = Self.value(at: path, in: text).flatMap { $0.isValue ? $0.text : nil } ?? ""
        record.nestedID = idPaths.lazy.compactMap { Self.value(at: $0, in: text) }.first
        return record
    }

    /// The paths to the values that look like accounts. A path has a higher weight if both its key and its value
    /// indicate an account.
    static func paths(to cell: Cell, at keys: [String]) -> [(path: String, weight: Int)] {
        guard keys.count <= searched.depth, !Heading(keys.last ?? "").isForeign else { return [] }
        if let first = cell.text.utf8.first, first == .openBrace || first == .openBracket {
            return members(of: cell.text).prefix(searched.members).flatMap { paths(to: $1, at: keys + [$0]) }
        }
        let shape = CellShape(cell.text)
        guard cell.isValue, shape.isName || shape.isCertain else { return [] }
        let meaning: Heading.Meaning = Heading(keys.last { !$0.isDigits } ?? "").meaning
        let byKey: Int = meaning >= .account || meaning == .phrase ? 2 : 0
        let weight: Int = byKey + (shape.isCertain ? 2 : shape == .domain || cell.text.contains("_") ? 1 : 0)
        return weight > 0 ? [(keys.joined(separator: "."), weight)] : []
    }

    private static func value(at path: [String], in text: String) -> Cell? {
        path.reduce(Cell(text)) { (cell: Cell?, key) in
            cell.flatMap { members(of: $0.text).first { $0.key == key }?.cell }
        }
    }

    /// The members of a JSON object or array. The keys of an array's elements are their indices, from 0.
    static func members(of text: String) -> [(key: String, cell: Cell)] {
        guard let value = ParsedJSON.inFile(text.utf8) else { return [] }
        return value.items.enumerated().map { (value.kind == .object ? $1.key : String($0), $1.cell) }
    }
}
