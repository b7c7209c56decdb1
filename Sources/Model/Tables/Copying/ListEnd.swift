/// The rows at the end of a list. They decide where new rows go, and what those look like.
///
/// No row of the owner's moves. So new rows take the first lines below the last account that have room for all of them.
struct ListEnd: Sendable {
    /// Enough rows to tell what is usual in a column from a single highlight or correction.
    private static let modelRows: Int = 5

    /// The last rows with an account.
    private(set) var accounts: [(line: Int, span: Range<Int>)] = []
    /// The line of the last row of totals; 0 if there is none.
    private(set) var totalsLine: Int = 0
    /// The runs of empty or spare lines below the last account. Each is longer than those above it.
    private var gaps: [Range<Int>] = []
    /// The first line below all that the owner has written.
    private var free: Int = 1
    private var firstTotalsBelow: Int?
    private var belowAccounts: Int = 1

    var lastAccountLine: Int { accounts.last?.line ?? 0 }

    /// Call it for all rows, in order.
    mutating func pass(_ row: TableRow) {
        if row.user != nil {
            if accounts.count == Self.modelRows { accounts.removeFirst() }
            accounts.append((row.line, row.span))
            (gaps, firstTotalsBelow) = ([], nil)
            belowAccounts = row.line + row.height
        } else if row.role == .spare {
            return
        } else {
            if row.line - free > gaps.last?.count ?? 0 { gaps.append(free..<row.line) }
            if row.isTotals { (totalsLine, firstTotalsBelow) = (row.line, firstTotalsBelow ?? row.line) }
        }
        free = row.line + row.height
    }

    /// - Parameter tableTotals: the line that an Excel table reserves for totals. It may be empty.
    func lines(for count: Int, tableTotals: Int? = nil) -> Range<Int> {
        guard count > 0 else { return 0..<0 }
        var start: Int = gaps.first { $0.count >= count }?.lowerBound ?? free
        if let tableTotals, (start..<start + count).contains(tableTotals) { start = max(free, tableTotals + 1) }
        return start..<start + count
    }

    /// What to tell the owner if other rows are in the way of these new lines.
    func note(for lines: Range<Int>, tableTotals: Int? = nil) -> String? {
        guard let totals = tableTotals ?? firstTotalsBelow, totals < lines.lowerBound else {
            guard !lines.isEmpty, lines.lowerBound > belowAccounts else { return nil }
            return
                "the new rows begin in row \(lines.lowerBound), because there is no room below the last account; move them up"
        }
        return "the new rows begin in row \(lines.lowerBound), below the totals in row \(totals), which may not count "
            + "them; move them above the totals, and leave empty rows there for the next update"
    }
}
