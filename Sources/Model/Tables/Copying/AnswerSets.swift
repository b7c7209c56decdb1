import Values

/// The sets of answer columns that earlier checks have added to a file. Each set belongs to one column of accounts.
///
/// A set whose headings have a prefix, as in `Twitter_verdict`, belongs to the column with that heading. The set
/// without a prefix is matched to a column by the platform of its ids. A check replaces only the set of the column that
/// it reads.
struct AnswerSets {
    /// The headings, made unique so that no two columns have the same prefix.
    private let headings: [String]
    private let rows: ArraySlice<Record>
    private let unprefixed: AddedColumns?
    private let byPrefix: [String: AddedColumns]
    /// The columns of all sets. None of them is a column of accounts, or the owner's column of ids.
    let all: Set<Int>

    /// - Parameter own: a column that is the owner's, whatever its heading.
    init(_ header: [String], rows: ArraySlice<Record>, _ options: ReadingOptions, leavingOut own: Int? = nil) {
        let headings: [String] = TableWriter.keys(for: header)
        let header: [String] = header.indices.map { $0 == own ? "" : header[$0] }
        let idColumn: String? = options.choices.idColumn
        var byPrefix: [String: AddedColumns] = [:]
        var seen: Set<String> = [""]
        for heading in header
        where [AnswerColumn.verdict, .canWrite, .checkedAt].contains(where: { $0.isNamed(by: heading) }) {
            var prefix = String(heading.dropLast(heading.reversed().prefix { $0 != "_" }.count))
            while prefix.lowercased().hasSuffix(AnswerColumn.prefix) { prefix.removeLast(AnswerColumn.prefix.count) }
            guard prefix.hasSuffix("_"), seen.insert(prefix.foldedHeading).inserted else { continue }
            byPrefix[prefix] = AddedColumns(
                header.map { $0.heading(afterAnySpellingOf: prefix) }, rows: rows,
                idColumn: idColumn.map { String($0.trimmingPrefix(prefix)) }, options: options)
        }
        let unprefixed = AddedColumns(header, rows: rows, idColumn: idColumn, options: options)
        self.headings = headings
        self.rows = rows
        self.byPrefix = byPrefix
        self.unprefixed = unprefixed
        all = Set(byPrefix.values.flatMap(\.all)).union(unprefixed?.all ?? [])
    }

    /// The columns of names and of ids, if the user has chosen a column, or the set may be no answer table at all.
    func columnsThatMayBeOwn(_ choices: ReadingChoices) -> [Int] {
        guard let unprefixed, !unprefixed.isComplete || choices.column != nil else { return [] }
        return [.currentName, .accountID].compactMap { unprefixed.positions[$0] }
    }

    /// The owner's columns that have the names of most answers without a prefix, or else their ids.
    var checkedColumns: [Int] {
        guard let unprefixed else { return [] }
        let named: [Int] = columnsWithNames(of: unprefixed)
        return named.isEmpty ? columns(matching: unprefixed.accountID, AccountCell.id) : named
    }

    /// The earlier answers of a column of accounts, and the prefix for its new answers.
    ///
    /// - Parameters:
    ///   - platform: the platform that the column's heading names.
    ///   - path: the path to the accounts, if they are nested in the column's JSON values.
    func answers(ofColumn column: Int, platform: Platform?, path: String?) -> (AddedColumns?, AnswerPrefix) {
        let text: String = (path ?? headings.dropFirst(column).first ?? "column\(column + 1)") + "_"
        if let (prefix, own) = byPrefix.first(where: { $0.key.foldedHeading == text.foldedHeading }) {
            return (own, AnswerPrefix(text: prefix, isRequired: true))
        }
        if let unprefixed, !isOfOtherPlatform(unprefixed, than: column, named: platform, isNested: path != nil) {
            let matching: [Int] = columnsWithNames(of: unprefixed)
            let other: String? = matching.contains(column) ? nil : matching.first.map { headings[$0] }
            // A column of ids, or of labels whose hyperlinks were lost, never matches the names in the answers, even if
            // the answers belong to it.
            let hasNames: Bool = rows.contains { CellShape($0.account(at: column)).certainty > 0 }
            return (unprefixed, AnswerPrefix(text: text, replacedColumn: hasNames ? other : nil))
        }
        // The owner may have renamed the column since its check.
        for (prefix, set) in byPrefix.sorted(by: { $0.key < $1.key }) where namesMatch(column, in: set) {
            if !headings.contains(String(prefix.dropLast())),
                !isOfOtherPlatform(set, than: column, named: platform, isNested: path != nil)
            {
                return (set, AnswerPrefix(text: prefix, isRequired: true))
            }
        }
        return (nil, AnswerPrefix(text: text, isRequired: !all.isEmpty))
    }

    /// Whether this column, and no other, matches the names in the earlier answers. The earlier check then read this
    /// column.
    ///
    /// - Parameter set: by default the one without a prefix.
    func namesMatch(_ column: Int, in set: AddedColumns? = nil) -> Bool {
        (set ?? unprefixed).map { columnsWithNames(of: $0) } == [column]
    }

    /// The owner's columns that match the answer column `currentName` in most rows.
    private func columnsWithNames(of set: AddedColumns) -> [Int] {
        columns(matching: set.currentName) { ScreenName(typed: $0) }
    }

    private func columns<Key: Equatable>(matching answer: (Record) -> Key?, _ cell: (String) -> Key?) -> [Int] {
        let found: [(row: Record, key: Key)] = rows.compactMap { row in answer(row).map { (row, $0) } }
        func matchesMost(_ index: Int) -> Bool {
            found.count { cell($0.row.account(at: index)) == $0.key } * 2 > found.count
        }
        return headings.indices.filter { !all.contains($0) && matchesMost($0) }
    }

    private func isOfOtherPlatform(_ set: AddedColumns, than column: Int, named: Platform?, isNested: Bool) -> Bool {
        func platform(in row: Record, at index: Int) -> Platform? {
            let text: String = row.account(at: index)
            let found: Platform? =
                ScreenName(typed: text)?.platform ?? (AccountCell.certainID(in: text) ?? AccountID(text))?.platform
            // If the heading names a platform, the cell is assumed to be on that platform, unless it is a URL.
            return index == column && !text.contains("/") ? found.map { named ?? $0 } : found
        }
        let answered: [(row: Record, platform: Platform)] = rows.compactMap { row in
            (set.accountID(in: row)?.platform ?? set.currentName(in: row)?.platform).map { (row, $0) }
        }
        let withAccount: [Record] = rows.filter { platform(in: $0, at: column) != nil }
        guard let first = answered.first else {
            // No sampled answer shows a platform. If the answers mark most of this column's accounts as invalid, they
            // must belong to another column.
            let invalid: Int = withAccount.count { set.answer(in: $0).knownFlags.contains(.invalid) }
            return invalid > 1 && invalid * 2 > withAccount.count
        }
        func matches(_ index: Int) -> Int { answered.count { platform(in: $0.row, at: index) == $0.platform } }
        let ownMatches: Int = matches(column)
        let onSamePlatform: Int = withAccount.count { platform(in: $0, at: column) == first.platform }
        guard ownMatches * 2 < answered.count, onSamePlatform * 2 <= withAccount.count else { return false }
        // If no other column matches the answers better, assume that they belong to this column, and that its cells
        // were edited or have lost their hyperlinks.
        return named != nil || isNested || headings.indices.contains { !all.contains($0) && matches($0) > ownMatches }
    }
}

/// The prefix for the headings of a column's answers, in a file that has answers for several columns.
package struct AnswerPrefix: Sendable {
    /// The column's heading and `_`.
    package var text: String = ""
    /// Whether the file already has answers with this prefix, or answers for another column.
    package var isRequired: Bool = false
    /// Set if the answers that would be replaced belong to another column on the same platform: that column's heading.
    package var replacedColumn: String?
}

extension String {
    /// This heading without the prefix of a set of answers; empty if it does not have that prefix.
    package func heading(after prefix: String) -> String { hasPrefix(prefix) ? String(dropFirst(prefix.count)) : "" }

    /// The same, letter case and spaces aside.
    func heading(afterAnySpellingOf prefix: String) -> String {
        guard foldedHeading.hasPrefix(prefix.foldedHeading) else { return "" }
        let parts: [Substring] = split(separator: "_", omittingEmptySubsequences: false)
        return parts.dropFirst(prefix.count { $0 == "_" }).joined(separator: "_")
    }
}
