import Values

/// Chooses the column of accounts from the headings and the cells. If the evidence is ambiguous, it throws an error
/// instead of guessing.
struct ColumnChoice {
    /// The option with which a user chooses a column, and its name over HTTP.
    enum Option: String {
        case names = "column", ids = "idColumn"

        var flag: String { self == .names ? "--column" : "--id-column" }
    }

    struct Column {
        var index: Int
        var text: String
        var heading: Heading
        var shape: ColumnShape

        var meaning: Heading.Meaning { heading.meaning }
        var isCertain: Bool { shape.isCertain && !heading.isForeign }
        var isAddresses: Bool { meaning == .address || shape[.address] * 2 > shape.filled }
    }

    let columns: [Column]
    let rows: ArraySlice<Record>
    let hasHeader: Bool
    let origin: ColumnPlan.Origin
    let purpose: ReadingOptions.Purpose
    /// Whether the column of accounts may hold ids.
    var takesIDs: Bool

    /// - Parameters:
    ///   - headings: `nil` for a file without a header.
    ///   - indices: the candidate columns.
    init(
        headings: [String]?, indices: [Int], rows: ArraySlice<Record>, origin: ColumnPlan.Origin,
        purpose: ReadingOptions.Purpose
    ) {
        columns = indices.map { index in
            let text = headings?[index] ?? ""
            return Column(index: index, text: text, heading: Heading(text), shape: ColumnShape(rows, column: index))
        }
        self.rows = rows
        // Generated headings, such as `V1`, carry no information, so they are treated as missing.
        hasHeader = columns.contains { !$0.text.isEmpty && !Heading.isGenerated($0.text) }
        self.origin = origin
        self.purpose = purpose
        takesIDs = purpose == .dataset
    }

    /// The indices of the headings that match `name`. It tries an exact match, then a case-insensitive match, and then
    /// compares only letters and digits.
    static func columns(called name: String, in headings: [String]) -> [Int] {
        let forms: [(String) -> String] = [
            { String($0.withoutBlanks) }, { $0.withoutBlanks.lowercased() },
            { $0.lowercased().filter { $0.isLetter || $0.isNumber } },
        ]
        for form in forms {
            let wanted = form(name)
            let found = headings.indices.filter { form(headings[$0]) == wanted }
            if !wanted.isEmpty, !found.isEmpty { return found }
        }
        return []
    }

    // MARK: Names

    /// The column of accounts. Earlier answers show which column was checked, whatever its heading is now.
    func names(_ choices: ReadingChoices, answeredIn sets: AnswerSets) throws(TableError) -> Int {
        if let wanted = choices.column { return try names(wanted: wanted) }
        let checked: [Int] = choices.areAnswersOwn ? sets.checkedColumns : []
        if checked.count == 1 { return checked[0] }
        do { return try byEvidence().index } catch {
            let checked: [Int] = sets.checkedColumns
            // The title of a group may look like an account.
            let hasOther: Bool = columns.contains {
                !checked.contains($0.index) && (isHeadedAsAccounts($0) || $0.isCertain)
                    && !AnswerColumn.groups.isNamed(by: $0.text)
            }
            guard let first = checked.first, choices.areAnswersOwn || !hasOther else { throw error }
            return first
        }
    }

    /// - Parameter wanted: the heading or the number that the user gave.
    private func names(wanted: String) throws(TableError) -> Int {
        let column: Column = try column(wanted, option: .names)
        if holdsIDs(column), !takesIDs { throw .idsOnly("in column \(label(column))") }
        return column.index
    }

    func column(_ wanted: String, option: Option) throws(TableError) -> Column {
        let called: [Column] = Self.columns(called: wanted, in: columns.map(\.text)).map { columns[$0] }
        let numbered: Column? = columns.first { $0.index + 1 == Int(wanted) }
        guard let column = numbered ?? called.first else {
            throw unclear("it has no column \(TableError.quoted(wanted))", option: option)
        }
        guard numbered != nil || called.count == 1 else {
            throw unclear("two columns are called \(TableError.quoted(wanted))", option: option)
        }
        return column
    }

    func byEvidence() throws(TableError) -> Column {
        let headed: [Column] = columns.filter { isHeadedAsAccounts($0) && !isOutranked($0) }
        if let best = try best(of: headed) {
            try refuseOtherPlatform(than: best)
            if let rival = equalRival(of: best) { throw twoColumns(best, rival) }
            try refuseOtherNetwork(in: best)
            try refuseDisplayNames(in: best)
            return best
        }
        if let only = try one(of: columns.filter(\.isCertain)) {
            try refuseOtherPlatform(than: only)
            // Prefer a column headed `name` if it has the same accounts as the column that was found, such as one of
            // URLs.
            let names = columns.first { $0.meaning == .name && !$0.shape.isProse && isRepeated(only, in: $0) }
            return names ?? only
        }
        let filled = columns.filter { $0.shape.filled > 0 }
        let weak: Column? = try byWeakEvidence()
        if takesIDs, let ids = try onlyIDs(among: filled, rather: weak) { return ids }
        if let weak {
            try refuseOtherNetwork(in: weak)
            return weak
        }
        if !takesIDs, let ids = filled.first(where: { holdsIDs($0) || filled.count == 1 && $0.shape.isNumbers }) {
            var error = TableError.idsOnly("in column \(label(ids))")
            error.remedy = remedy(insteadOf: ids.index)
            throw error
        }
        throw unclear("no column clearly holds accounts")
    }

    /// Whether the heading indicates accounts, and the cells do not contradict it.
    func isHeadedAsAccounts(_ column: Column) -> Bool {
        let shape = column.shape
        switch column.meaning {
        case .screenName: return shape.names + shape[.digits] > 0
        case .account:
            // One clear account is enough under a platform's name, because many rows may say that there is no account.
            if column.heading.platform != nil, shape[.marked, .address, .domain] > 0 { return true }
            // Columns headed `User` or `Account` may also contain people's real names.
            return shape.names > 0 && shape.names * 3 >= shape.filled - shape[.certainID]
                && (column.heading.platform != nil && !column.heading.folded.hasSuffix("name") || !shape.isProse)
        case .phrase: return shape.isMostlyNames && !shape.isProse
        // Many people use the heading `Twitter ID` for account names.
        case .accountID: return column.heading.platform != nil && shape.isMostlyNames && !holdsIDs(column)
        case .mention:
            return shape.isCertain
                || column.heading.platform?.definition.namesResemble == .domains && shape[.domain] * 2 > shape.filled
        case .address: return column.heading.platform != nil && shape.isMostlyNames && !shape.isProse
        case .name, .bareID, .none: return false
        }
    }

    private func best(of headed: [Column]) throws(TableError) -> Column? {
        if let first = try first(of: headed, by: Heading.screenNames) { return first }
        // Prefer a column of names to a column of URLs, and a heading of only known words to a longer phrase.
        let names = headed.filter { $0.meaning != .address }
        let exact = names.filter(\.heading.isExact)
        var rivals = [exact, names, headed].first { !$0.isEmpty } ?? []
        if rivals.allSatisfy({ Heading.accounts.contains($0.heading.folded) }) {
            rivals = try first(of: rivals, by: Heading.accounts).map { [$0] } ?? []
        } else if rivals.contains(where: { !$0.isAddresses }) {
            rivals.removeAll { $0.isAddresses && $0.heading.platform == nil }
        }
        guard let best = try one(of: rivals) else { return nil }
        let isSettled =
            Heading.accounts.contains(best.heading.folded)
            && (best.heading.platform != nil || best.shape[.plain, .word] * 2 <= best.shape.filled)
        let certain = columns.filter { $0.index != best.index && $0.isCertain && $0.meaning != .address }
        return isSettled ? best : try one(of: [best] + certain)
    }

    private func byWeakEvidence() throws(TableError) -> Column? {
        let promising = columns.filter { $0.shape.filled == 0 || $0.shape.names > 0 }
        let hasOnlyIDs = columns.contains(where: holdsIDs) && columns.allSatisfy { $0.shape.names == 0 }
        if !hasOnlyIDs, let first = try first(of: columns.filter { !holdsIDs($0) }, by: Heading.screenNames) {
            return first
        }
        let accounts = promising.filter { $0.meaning == .account && ($0.shape.isMostlyNames || rows.isEmpty) }
        if let only = try one(of: accounts) { return only }
        let names = promising.filter {
            $0.meaning == .name && (rows.isEmpty || $0.shape.isMostlyNames && !$0.shape.isProse)
        }
        if let only = try one(of: names) { return only }
        // Accept an empty column with a platform's heading: its accounts may come after the sampled rows.
        let unfilled = columns.filter { $0.meaning == .account && $0.heading.platform != nil && $0.shape.filled == 0 }
        if unfilled.count == 1, !columns.contains(where: holdsIDs) { return unfilled[0] }
        let filled = columns.filter { $0.shape.filled > 0 }
        if filled.count == 1, let only = filled.first, !only.heading.isAboutOthers, !only.heading.isForeign,
            only.meaning != .name
        {
            // This is a plain list without a header. Some of its names may consist only of digits.
            if !hasHeader { return only.shape.names > 0 ? only : nil }
            // Any word can be an account name, so words are weak evidence. They are enough in a list with one heading.
            // In a wider table or in JSON objects, the column must also contain a domain name.
            let isList = origin != .objects && columns.count { !$0.text.isEmpty } <= 1
            return only.shape.isMostlyNames && !only.shape.isProse && (isList || only.shape[.domain] > 0) ? only : nil
        }
        guard !hasHeader else { return nil }
        let possible = filled.filter(\.shape.isMostlyNames)
        let likely = possible.filter { !$0.shape.isProse }
        return possible.count == 1 || likely.count == 1 && columns.contains(where: \.shape.isCertainIDs)
            ? likely.first : nil
    }

    /// The column whose heading comes earliest in `order`.
    func first(of rivals: [Column], by order: [String]) throws(TableError) -> Column? {
        for word in order {
            let found = rivals.filter { $0.heading.folded == word }
            if found.count > 1 { throw unclear("two columns are called \(word)") }
            if let column = found.first { return column }
        }
        return nil
    }

    /// Returns the only candidate. If there are several, they must name the same account in every row, or this throws.
    private func one(of rivals: [Column]) throws(TableError) -> Column? {
        func rank(_ column: Column) -> (Int, Int) { (column.shape.names, column.isAddresses ? 0 : 1) }
        guard let best = rivals.max(by: { rank($0) < rank($1) }) else { return nil }
        if let other = rivals.first(where: { !isRepeated($0, in: best) }) { throw twoColumns(best, other) }
        return best
    }

    /// Whether every account in `column` also appears in the same row of `other`.
    private func isRepeated(_ column: Column, in other: Column) -> Bool {
        column.index == other.index
            || rows.allSatisfy { row in
                let name = ScreenName(typed: row.account(at: column.index))
                return name == nil || name == ScreenName(typed: row.account(at: other.index))
            }
    }

    /// Throws if another column has accounts of a different platform. The user must then choose, even if one heading is
    /// a better match.
    private func refuseOtherPlatform(than best: Column) throws(TableError) {
        // As in earlier releases, a list of users reads a column such as `username` whatever the others contain.
        let found: Set<Platform> = purpose == .dataset && best.heading.folded != "screenname" ? platforms(in: best) : []
        guard let platform = best.heading.platform ?? (found.count == 1 ? found.first : nil) else { return }
        let other = columns.first { column in
            column.heading.platform != nil && column.heading.platform != platform
                && (isHeadedAsAccounts(column) || column.shape.isCertain
                    || column.shape.filled == 0 && column.meaning >= .account && best.heading.platform != nil)
        }
        if let other { throw twoColumns(best, other) }
    }

    /// Whether another column may hold other accounts of the same platform.
    func hasRival(of names: Int) -> Bool {
        guard let own = columns.first(where: { $0.index == names }) else { return false }
        return columns.contains { other in
            let mayHoldAccounts: Bool =
                isHeadedAsAccounts(other) || other.isCertain
                || !other.heading.isAboutOthers && other.shape[.domain, .plain] * 2 > other.shape.filled
            return mayHoldAccounts && !isRepeated(other, in: own) && shareAPlatform(other, own)
        }
    }

    // MARK: Ids

    private func holdsIDs(_ column: Column) -> Bool {
        guard column.meaning == .accountID, takesIDs else {
            return column.shape.isCertainIDs || column.meaning == .accountID && column.shape.isNumbers
        }
        let shape = IDShape(rows, column: column.index)
        return column.shape.isCertainIDs || column.shape.isNumbers || shape.isMostlyNumbers || shape.isMostlyCertain
    }

    /// The id column to use as the column of accounts, for a file that identifies accounts only by id. Returns `nil` if
    /// the ids can belong to the names in `weak`, the column that was found by weak evidence.
    private func onlyIDs(among filled: [Column], rather weak: Column?) throws(TableError) -> Column? {
        let found: [Column] = filled.filter { column in
            let shape = IDShape(rows, column: column.index)
            // In JSON, such as an X archive, consecutive numbers can be real ids. In other tables they may be the
            // owner's own numbering of people.
            guard origin == .objects || !shape.isCounting || filled.count == 1 && !numbersRows(column) else {
                return false
            }
            return holdsIDs(column) || filled.count == 1 && hasIDs(inColumn: column.index) && !numbersRows(column)
        }
        func exactIDs(in column: Column) -> Int { rows.count { id(in: $0, at: column.index) != nil } }
        // A spreadsheet rounds numbers, but not the links beside them.
        guard let first = found.max(by: { exactIDs(in: $0) < exactIDs(in: $1) }),
            weak.map({ IDShape(rows, column: first.index).fits(platforms(in: $0)) }) != true
        else { return nil }
        func contradictsFirst(_ other: Column, in row: Record) -> Bool {
            let (own, text): (AccountID?, String) = (id(in: row, at: first.index), row[other.index])
            guard !text.isEmpty, id(in: row, at: other.index) != own else { return false }
            return own.map { RoundedID(text)?.fits($0) != true } ?? true
        }
        if let other = found.first(where: { other in rows.contains { contradictsFirst(other, in: $0) } }) {
            guard weak == nil else { return nil }
            throw twoColumns(first, other)
        }
        return first
    }

    private func id(in row: Record, at column: Int) -> AccountID? { AccountCell.id(in: row.account(at: column)) }

    /// For the column of ids, and each column that repeats them, the text that stands before an id.
    func idNotations(beside ids: Int) -> [Int: String] {
        var notations: [Int: String] = [ids: ""]
        for column in columns.map(\.index) {
            let filled: [Record] = rows.filter { !$0[column].isEmpty && id(in: $0, at: ids) != nil }
            guard filled.allSatisfy({ id(in: $0, at: column) == id(in: $0, at: ids) }), let row = filled.first,
                let id = id(in: row, at: ids)?.text, row[column].hasSuffix(id)
            else { continue }
            notations[column] = String(row[column].dropLast(id.count))
        }
        return notations
    }

    /// Whether the column contains row numbers: consecutive integers that start at 0 or 1.
    func numbersRows(_ column: Column) -> Bool {
        let numbers: [Int?] = rows.map { Int($0[column.index]) }
        return (0...1).contains { first in numbers.elementsEqual(first..<first + numbers.count) { $0 == $1 } }
    }

    /// Whether the column of accounts contains ids instead of names. If the heading indicates names, cells of digits
    /// are read as names.
    func hasIDs(inColumn index: Int) -> Bool {
        guard takesIDs, let column = columns.first(where: { $0.index == index }) else { return false }
        return holdsIDs(column) || column.shape.isNumbers && (!hasHeader || column.meaning == .bareID)
    }

    func shareAPlatform(_ first: Column, _ second: Column) -> Bool {
        !platforms(in: first).isDisjoint(with: platforms(in: second))
    }

    func platforms(in column: Column) -> Set<Platform> {
        Set(rows.compactMap { ScreenName(typed: $0.account(at: column.index))?.platform })
    }
}
