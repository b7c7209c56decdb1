import Values

/// Finds the columns of a CSV file that hold plain counts, so that a workbook can sort and sum them as numbers.
///
/// Codes and ids stay text. They are recognised by their heading, a leading zero, or their length.
package struct CountColumns {
    /// The maximum number of digits in a count. Phone numbers and most ids are longer.
    private static let mostDigits: Int = 9
    /// Real counts vary in length. A column is treated as codes if it has at least `rows` numbers, all of the same
    /// length, and that length is at least `digits`.
    private static let fixedLength: (rows: Int, digits: Int) = (10, 5)
    private static let codeWords: Set<Substring> = [
        "id", "ids", "uid", "userid", "accountid", "code", "zip", "zipcode", "postcode", "postal", "plz", "fips",
        "phone",
        "telephone", "tel", "mobile", "fax", "pin", "sku",
    ]
    /// Words that indicate a code only at the end of a heading: `Member number` is a code, but `Number of posts` is a
    /// count.
    private static let lastCodeWords: Set<Substring> = ["no", "nr", "number"]

    /// The columns that have contained only counts so far, each with the number of counts and their lengths in digits.
    private var candidates: [Int: (rows: Int, lengths: Set<Int>)] = [:]

    /// - Parameter excluded: the columns of accounts and of their ids.
    package init(headings: [String], excluding excluded: [Int]) {
        for (column, heading) in headings.enumerated() where !excluded.contains(column) {
            let words: [Substring] = heading.headingWords
            let isCode: Bool =
                words.contains(where: Self.codeWords.contains) || Self.lastCodeWords.contains(words.last ?? "")
            if !isCode { candidates[column] = (0, []) }
        }
    }

    /// Whether no further row can change the result.
    package var isEmpty: Bool { candidates.isEmpty }

    /// Examines a row that has an account. Other rows may be titles or repeated headers.
    package mutating func examine(_ cells: [Cell]) {
        // In a file whose cells have types, the owner has chosen which are numbers.
        if cells.contains(where: { $0.kind != .text }) { candidates = [:] }
        for (column, cell) in cells.enumerated() where candidates[column] != nil {
            if Self.isCount(cell.text) {
                candidates[column]?.rows += 1
                candidates[column]?.lengths.insert(cell.text.utf8.count)
            } else if !AccountCell.isPlaceholder(cell.text.withoutBlanks) {
                candidates[column] = nil
            }
        }
    }

    /// The cells with their counts as numbers. Call it after all rows were examined.
    package func withNumbers(_ cells: [Cell]) -> [Cell] {
        var cells: [Cell] = cells
        for (column, (rows, lengths)) in candidates where column < cells.count && Self.isCount(cells[column].text) {
            let hasFixedLength: Bool = lengths.count == 1 && cells[column].text.utf8.count >= Self.fixedLength.digits
            if !hasFixedLength || rows < Self.fixedLength.rows { cells[column].kind = .number }
        }
        return cells
    }

    private static func isCount(_ text: String) -> Bool {
        text.isDigits && text.utf8.count <= mostDigits && (text == "0" || !text.hasPrefix("0"))
    }
}

extension String {
    /// The words of a heading in lower case: `member` and `id` for `memberID`.
    package var headingWords: [Substring] {
        let spaced: String = replacing(/([a-z])([A-Z])/) { "\($0.1) \($0.2)" }
        return spaced.lowercased().split { !$0.isLetter }
    }
}
