import Values

/// What a row without an account is for.
enum RowRole: Hashable, Sendable {
    /// It is meant for an account, or is a remark.
    case entry
    /// It has a formula that sums up other rows.
    case totals
    /// It is prepared for a later account: it has only empty tick boxes, and formulas about its own cells.
    case spare
}

extension TableRow {
    private static let totalLabels: Set<String> = [
        "total", "totals", "subtotal", "grand total", "sum", "count", "summe", "gesamt", "ergebnis", "totale", "totaal",
    ]

    /// Whether the row has totals, or is prepared for a later account. Such a row gets no flag.
    package var isBesideList: Bool { user == nil && (role == .spare || isTotals) }

    var isTotals: Bool {
        guard user == nil else { return false }
        guard role == .entry else { return role == .totals }
        let texts: [Cell] = cells.filter { $0.text.utf8.contains(where: \.isLetter) }
        guard let label = texts.first?.text, label.utf8.count <= TableLimits.shownCharacters else { return false }
        return Self.isTotalLabel(label) || texts.count == 1 && label.lowercased().hasPrefix("total ")
    }

    private static func isTotalLabel(_ text: String) -> Bool {
        totalLabels.contains(text.withoutBlanks.lowercased().filter { $0 != ":" })
    }

    mutating func takeRole(from record: Record, _ plan: ColumnPlan) {
        guard plan.origin != .objects else { return }
        if plan.origin == .text { height += record.cells.reduce(0) { $0 + $1.text.lineBreaks } }
        let account: String = record[plan.names]
        if record.formulas.values.contains(true) {
            role = .totals
            // The label of a total, or a count of the accounts, would be a valid name on X.
            let isCount: Bool = record.formulas[plan.names] == true && account.isDigits
            if user != nil, isCount || Self.isTotalLabel(account) && !wasAnswered { invalidate(account) }
        }
        guard user == nil else { return }
        let flags: Int? = plan.added?.positions[.flags]
        wasInvalid = flags.map { record[$0] } == AnswerFlag.invalid.rawValue
        guard role == .entry, record.fault == nil, account.isEmpty else { return }
        let isSpare: Bool = record.cells.enumerated().allSatisfy { column, cell in
            cell.isBlank || record.formulas[column] != nil || cell.isEmptyTick
                || column == flags && wasInvalid
        }
        if isSpare { role = .spare }
    }

    /// The cells to write into a row beside the list: none, except to erase what an earlier check has written there.
    func withoutFlag(_ answers: [Cell]) -> [Cell?] {
        answers.map { wasAnswered || wasInvalid && $0.text == AnswerFlag.invalid.rawValue ? Cell("") : nil }
    }
}

extension Cell {
    var isEmptyTick: Bool { !isBlank && Tick.answer(in: text) == false }
}

extension String {
    fileprivate var lineBreaks: Int {
        var (count, previous): (Int, UInt8) = (0, 0)
        for byte in utf8 {
            if byte == .carriageReturn || byte == .lineFeed && previous != .carriageReturn { count += 1 }
            previous = byte
        }
        return count
    }
}
