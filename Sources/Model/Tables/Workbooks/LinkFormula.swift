import Values

/// A formula `HYPERLINK(address, label)`. The address may be a concatenation of string literals and cells in the same
/// row.
struct LinkFormula {
    private enum Part {
        case text(String)
        case cell(column: Int)
        /// The same expression as the label, whose value the cell shows.
        case label
    }

    /// `nil` if the expression is not such a concatenation, so that it cannot be evaluated here.
    private let address: [Part]?
    private let label: [Part]?

    /// Returns `nil` if the formula has no `HYPERLINK`. The call may be nested, as in `IF(B2="","",HYPERLINK(...))`.
    init?(_ formula: String, row: Int) {
        let bytes: [UInt8] = Array(formula.utf8)
        guard let start = bytes.map({ $0.isLowercase ? $0 - 0x20 : $0 }).firstRange(of: "HYPERLINK(".utf8)?.upperBound
        else { return nil }
        let arguments: [ArraySlice<UInt8>] = Self.split(bytes[start...], at: .comma)
        address = arguments.first.flatMap { Self.parts(of: $0, row: row, label: arguments.dropFirst().first) }
        label = arguments.count > 1 ? Self.parts(of: arguments[1], row: row) : address
    }

    /// What the cell shows, for a workbook that was saved without the values of its formulas.
    func shown(in record: Record) -> String? { label.map { Self.text(of: $0, in: record) } }

    /// The profile that the link leads to. Empty if it leads elsewhere or cannot be computed; the cell then names no
    /// account.
    func link(in record: Record, showing label: String) -> String {
        address.map { Self.text(of: $0, in: record, label: label) }.flatMap { CellShape($0).isCertain ? $0 : nil } ?? ""
    }

    private static func text(of parts: [Part], in record: Record, label: String = "") -> String {
        parts.prefix(mostParts).map { part in
            switch part {
            case .text(let text): text
            case .label: label
            case .cell(let column): String(record[column].withoutBlanks.prefix(TableLimits.pieceBytes))
            }
        }.joined()
    }

    private static let mostParts: Int = 8

    private static func parts(of expression: ArraySlice<UInt8>, row: Int, label: ArraySlice<UInt8>? = nil) -> [Part]? {
        let joining: String? = ["CONCATENATE(", "CONCAT(", "_xlfn.CONCAT("].first { expression.starts(with: $0.utf8) }
        let terms: [ArraySlice<UInt8>] =
            joining.map { split(expression.dropFirst($0.utf8.count), at: .comma) }
            ?? split(expression, at: UInt8(ascii: "&"))
        let parts: [Part] = terms.compactMap { term in
            if term.count > 1, term.first == .quote, term.last == .quote {
                return .text(String(decoding: term.dropFirst().dropLast(), as: UTF8.self).replacing("\"\"", with: "\""))
            }
            // Ignore `TRIM` and `LOWER`, because neither changes which account a cell names.
            let place: String = ["TRIM(", "LOWER(", ")", "$"].reduce(String(decoding: term, as: UTF8.self)) {
                $0.replacing($1, with: "")
            }
            guard Int(place.drop(while: \.isLetter)) == row else { return term == label ? Part.label : nil }
            return SheetParser.column(of: place).map(Part.cell)
        }
        return parts.count == terms.count && parts.count <= mostParts ? parts : nil
    }

    /// Splits at each `divider` outside string literals and nested parentheses. Stops at the parenthesis that closes
    /// the expression.
    private static func split(_ expression: ArraySlice<UInt8>, at divider: UInt8) -> [ArraySlice<UInt8>] {
        var terms: [ArraySlice<UInt8>] = []
        var (start, end, depth, isInText): (Int, Int, Int, Bool) = (
            expression.startIndex, expression.endIndex, 0, false
        )
        for (index, byte) in zip(expression.indices, expression) where depth >= 0 {
            if byte == .quote { isInText.toggle() }
            guard !isInText else { continue }
            depth += byte == UInt8(ascii: "(") ? 1 : byte == UInt8(ascii: ")") ? -1 : 0
            if depth < 0 { end = index }
            guard depth == 0, byte == divider else { continue }
            terms.append(expression[start..<index])
            start = index + 1
        }
        return (terms + [expression[start..<end]]).map { term in
            term.drop { $0 == .space }.dropLast(term.reversed().prefix { $0 == .space }.count)
        }
    }
}
