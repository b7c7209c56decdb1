/// The kinds of cell that a table's rows have beside their accounts. A title, a note or a header has other kinds.
struct RowPattern {
    private enum Kind {
        /// `word` is a single capitalised word, which headings are more often than values.
        case empty, number, address, ownHeading, lowerCase, capitalised, word

        init(_ text: String, under heading: String) {
            switch text.utf8.first(where: { $0.isLetter || $0.isDigit || $0 >= 0x80 }) {
            case nil: self = .empty
            case let byte? where byte.isDigit: self = .number
            case _ where text == heading: self = .ownHeading
            case _ where text.utf8.contains(UInt8(ascii: ".")) && !text.utf8.contains(.space): self = .address
            case _ where AccountCell.isPlaceholder(text[...]) || ColumnForm.fillers.contains(text): self = .empty
            case let byte?: self = byte.isLowercase ? .lowerCase : text.utf8.contains(.space) ? .capitalised : .word
            }
        }

        var isText: Bool { self == .lowerCase || self == .capitalised || self == .word }
    }

    /// More columns add little evidence, and cost time in every row that is compared.
    private static let mostColumns: Int = 8
    private var columns: [(index: Int, heading: String, kinds: [Kind])] = []

    /// Learns from rows that surely have accounts. It uses the columns that two thirds of them fill.
    mutating func learn(_ rows: [Record], in others: [ColumnChoice.Column]) {
        for column in others where rows.count > 1 && columns.count < Self.mostColumns {
            let kinds: [Kind] = rows.map { Kind($0[column.index], under: column.text) }
            guard kinds.count(where: { $0 == .empty }) * 3 <= kinds.count else { continue }
            columns.append((column.index, column.text, Set(kinds) + (kinds.contains(.word) ? [.capitalised] : [])))
        }
    }

    /// Whether most of a row's cells, and `least` or more, are of a kind that their column does not have. One cell is
    /// enough if it repeats its heading, is text among numbers or addresses, or lacks the number that begins each row.
    func isUnlike(_ row: Record, least: Int = 1, orHalf: Bool = false) -> Bool {
        var unlike: Int = 0
        for (index, heading, kinds) in columns {
            let kind = Kind(row[index], under: heading)
            guard !kinds.contains(kind == .word && !row.followsGap ? .capitalised : kind) else { continue }
            if kind == .ownHeading || (kind.isText || index == 0) && !kinds.contains(where: \.isText) { return true }
            unlike += 1
        }
        return unlike >= least && unlike * 2 + (orHalf ? 1 : 0) > columns.count
    }

    /// Whether a row has only words, as a header does, and is unlike the table's rows.
    func isHeader(_ row: Record) -> Bool {
        row.cells.allSatisfy { Kind($0.text, under: "").isText || $0.isBlank } && isUnlike(row, orHalf: true)
    }
}
