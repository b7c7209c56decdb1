import Values

/// What is left of a long numeric id that a spreadsheet has rounded, such as `1.13403E+18`.
package struct RoundedID: Hashable, Sendable {
    /// Programs drop the zeros at the end. A cell with this many digits has lost no more than the others in its column.
    private static let nearlyAllDigits: Int = 12

    /// The ids that round to it.
    package let range: ClosedRange<UInt64>
    /// The cell in a form that is never taken for an exact id.
    package let text: String
    let digits: Int
    /// Whether 15 digits remain. Two accounts with such close ids would have been made in the same millisecond.
    package let isNearlyExact: Bool

    /// `nil` unless the cell is a number with more digits than a spreadsheet keeps, or is written with an exponent.
    ///
    /// - Parameter keptDigits: the most digits that any rounded id in the cell's column has.
    package init?(_ cell: String, keptDigits: Int = 0) {
        guard cell.utf8.first?.isDigit == true else { return nil }
        let parts: [Substring] = cell.lowercased().split(separator: "e", omittingEmptySubsequences: false)
        let number: [Substring] = parts[0].split { $0 == "." || $0 == "," }
        guard parts.count <= 2, number.count <= 2, let power = parts.count == 2 ? Int8(parts[1]) : 0 else { return nil }
        let length: Int = number[0].count + Int(power)
        var shown: String = number.joined()
        while shown.last == "0" { shown.removeLast() }
        guard shown.isDigits, shown.first != "0", (1...XPlatform.longestID).contains(length), shown.count <= length,
            parts.count == 2 || length > AccountCell.exactDigits,
            let value = UInt64(shown + String(repeating: "0", count: length - shown.count))
        else { return nil }
        digits = shown.count
        let unit: UInt64 = (min(digits, AccountCell.exactDigits)..<length).reduce(1) { unit, _ in unit * 10 }
        // Excel cuts a number off after 15 digits. Wherever it shows fewer, it rounds.
        let mayBeCut: Bool = digits >= Self.nearlyAllDigits
        range = value - unit / 2...value + (mayBeCut ? unit - 1 : unit / 2)
        isNearlyExact = mayBeCut && max(digits, keptDigits) >= AccountCell.exactDigits
        text = parts.count == 2 ? cell : "\(shown.prefix(1)).\(shown.dropFirst())E+\(length - 1)"
    }

    package func fits(_ id: AccountID) -> Bool { UInt64(id.text).map(range.contains) ?? false }
}
