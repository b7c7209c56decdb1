import Tables
import Values

/// Decides which of the owner's columns a graph has. People pass graphs on, so it has none that looks personal.
package struct GraphColumns: Sendable {
    /// What the accounts have in one column, in bounded memory.
    struct Tally {
        /// Values repeat only if they are few and short, and most accounts share theirs. Addresses and notes do not.
        static let (mostValues, longestValue): (Int, Int) = (50, 200)

        /// How many accounts have each value; `nil` once the values are too many or too long.
        private var counts: [String: Int]? = [:]
        /// `nil` for an empty column.
        private(set) var kind: GraphWriter.Kind?
        private var hasNumber: Bool = false, hasText: Bool = false
        private(set) var hasMailAddress: Bool = false

        mutating func add(_ value: String) {
            if counts != nil { count(value) }
            guard !value.isEmpty else { return }
            if value.utf8.dropFirst().contains(UInt8(ascii: "@")) { hasMailAddress = true }
            guard !hasText else { return }
            let own: GraphWriter.Kind = GraphWriter.Kind(of: value)
            kind = max(kind ?? .integer, own)
            if own != .text { hasNumber = true } else if !value.answerText.isEmpty { hasText = true }
        }

        private mutating func count(_ value: String) {
            counts?[value, default: 0] += 1
            if counts?.count ?? 0 > Self.mostValues || value.count > Self.longestValue { counts = nil }
        }

        var hasOnlyNumbers: Bool { hasNumber && !hasText }
        /// Whether the values tell any two accounts apart.
        var varies: Bool { counts?.count != 1 }
        var repeats: Bool {
            let filled: [Int] = (counts ?? [:]).filter { !$0.key.isEmpty }.map(\.value)
            return 2 * filled.count { $0 == 1 } < filled.reduce(0, +)
        }
    }

    /// Words that make a heading personal, also if its values repeat or are made of digits.
    private static let personalWords: Set<String> = ContactColumns.tickWords.union([
        "phone", "telephone", "tel", "telefon", "mobile", "handy", "cell", "fax", "whatsapp", "signal", "address",
        "note",
        "notes", "comment", "comments", "remark", "remarks", "reply", "contact",
    ])

    /// The columns that the graph has whatever is in them.
    let named: [Int]
    /// The others that it may have. A column of flags is none of them, because it may tell who has refused.
    let candidates: [Int]
    private let headings: [String]

    /// - Parameter wanted: the headings that the user has named.
    /// - Throws: if one of them is missing, or records contacts, notes or refusals.
    package init(of headings: [String], accountColumn: Int, naming wanted: [String]) throws(TableError) {
        let layout = TableLayout(headings: headings, accountColumn: accountColumn)
        let (records, flags): ([Int], [Int]) = (RecordColumns(of: layout).all, layout.columnsWithMarks)
        let allowed: [Int] = headings.indices.filter { !records.contains($0) }
        var named: Set<Int> = []
        for name in wanted {
            let found: [Int] = allowed.filter { headings[$0].foldedHeading == name.foldedHeading }
            guard !found.isEmpty else {
                let others: String = allowed.prefix(20).map { TableError.quoted(headings[$0]) }.joined(separator: ", ")
                throw TableError(
                    "a graph cannot have the column \(TableError.quoted(name)), and never has contacts, notes or "
                        + "refusals; give --columns (over HTTP: columns=) some of \(others)", field: "columns")
            }
            named.formUnion(found)
        }
        self.headings = headings
        self.named = named.sorted()
        candidates = allowed.filter { $0 != accountColumn && !named.contains($0) && !flags.contains($0) }
    }

    /// - Parameter takingNumbers: `false` for the picture, which can only colour by a value.
    func shows(_ column: Int, with tally: Tally, takingNumbers: Bool) -> Bool {
        guard candidates.contains(column) else { return named.contains(column) }
        if tally.hasMailAddress
            || headings[column].headingWords.contains(where: { Self.personalWords.contains(String($0)) })
        {
            return false
        }
        return tally.repeats || takingNumbers && tally.hasOnlyNumbers
    }
}
