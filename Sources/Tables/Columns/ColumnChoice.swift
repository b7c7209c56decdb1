import Checks

/// Chooses the column of accounts, and that of their ids, by the evidence of headings and cells. It never guesses.
struct ColumnChoice {
    private struct Column {
        var index: Int
        var text: String
        var heading: Heading
        var shape: ColumnShape

        var meaning: Heading.Meaning { heading.meaning }
        var isCertain: Bool { shape.isCertain && !heading.isForeign }
        var isAddresses: Bool { meaning == .address || shape[.address] * 2 > shape.filled }
    }

    private let columns: [Column]
    private let rows: ArraySlice<Record>
    private let hasHeader: Bool
    private let origin: ColumnPlan.Origin
    private let purpose: ReadingOptions.Purpose

    /// - Parameters:
    ///   - headings: `nil` for a file without a header.
    ///   - indices: the columns that compete.
    init(
        headings: [String]?, indices: [Int], rows: ArraySlice<Record>, origin: ColumnPlan.Origin,
        purpose: ReadingOptions.Purpose
    ) {
        columns = indices.map { index in
            let text = headings?[index] ?? ""
            return Column(index: index, text: text, heading: Heading(text), shape: ColumnShape(rows, column: index))
        }
        self.rows = rows
        hasHeader = headings != nil
        self.origin = origin
        self.purpose = purpose
    }

    /// The headings that equal a text: exactly, or else without regard to case, or else by their letters and digits.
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

    /// - Parameter wanted: the heading or the number that the user gave.
    func names(wanted: String?) throws(TableError) -> Int {
        guard let wanted else { return try byEvidence().index }
        let called = Self.columns(called: wanted, in: columns.map(\.text)).map { columns[$0] }
        let numbered = columns.first { $0.index + 1 == Int(wanted) }
        guard let column = numbered ?? called.first else {
            throw unclear("it has no column \(TableError.quoted(wanted))", field: "column")
        }
        guard numbered != nil || called.count == 1 else {
            throw unclear("two columns are called \(TableError.quoted(wanted))", field: "column")
        }
        if holdsIDs(column), purpose == .users { throw .idsOnly("in column \(label(column))") }
        return column.index
    }

    private func byEvidence() throws(TableError) -> Column {
        let headed = columns.filter(isHeadedAsAccounts)
        if let best = try best(of: headed) {
            try refuseOtherPlatform(than: best)
            return best
        }
        if let only = try one(of: columns.filter(\.isCertain)) {
            try refuseOtherPlatform(than: only)
            // `name` holds accounts after all if the addresses beside it say the same.
            let names = columns.first { $0.meaning == .name && !$0.shape.isProse && isRepeated(only, in: $0) }
            return names ?? only
        }
        let filled = columns.filter { $0.shape.filled > 0 }
        let weak: Column? = try byWeakEvidence()
        if purpose == .dataset, let ids = try onlyIDs(among: filled, rather: weak) { return ids }
        if let weak { return weak }
        if purpose == .users,
            let ids = filled.first(where: holdsIDs)
                ?? (filled.count == 1 && filled[0].shape.isNumbers ? filled[0] : nil)
        {
            let hasOthers = filled.contains { $0.shape.isMostlyNames }
            var error = TableError.idsOnly("in column \(label(ids))")
            if hasOthers { error.description += ". If it has one, \(remedy)" }
            throw error
        }
        throw unclear("no column clearly holds accounts")
    }

    /// Whether the heading means an account, and the cells do not say otherwise.
    private func isHeadedAsAccounts(_ column: Column) -> Bool {
        let shape = column.shape
        switch column.meaning {
        case .screenName: return shape.names + shape[.digits] > 0
        case .account:
            // Many rows may say that there is no account.
            if column.heading.platform != nil, shape[.marked, .address, .domain] > 0 { return true }
            // People's names also stand under `User` and `Account`.
            return shape.names > 0 && shape.names * 3 >= shape.filled - shape[.certainID]
                && (column.heading.platform != nil && !column.heading.folded.hasSuffix("name") || !shape.isProse)
        case .phrase: return shape.isMostlyNames && !shape.isProse
        // Many people call a name their `Twitter ID`.
        case .accountID: return column.heading.platform != nil && shape.isMostlyNames
        case .mention:
            return shape.isCertain
                || column.heading.platform?.definition.namesResemble == .domains && shape[.domain] * 2 > shape.filled
        case .address: return column.heading.platform != nil && shape.isMostlyNames && !shape.isProse
        case .name, .bareID, .none: return false
        }
    }

    private func best(of headed: [Column]) throws(TableError) -> Column? {
        if let first = try first(of: headed, by: Heading.screenNames) { return first }
        // A name wins over an address, and a plain heading over a phrase.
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
        // The first rows may have no account yet.
        let unfilled = columns.filter { $0.meaning == .account && $0.heading.platform != nil && $0.shape.filled == 0 }
        if unfilled.count == 1, !columns.contains(where: holdsIDs) { return unfilled[0] }
        let filled = columns.filter { $0.shape.filled > 0 }
        if filled.count == 1, let only = filled.first, !only.heading.isAboutOthers, !only.heading.isForeign,
            only.meaning != .name
        {
            // A plain list. It may have names of digits.
            if !hasHeader { return only.shape.names > 0 ? only : nil }

            // Any word can be a name. That is enough below a title, but not in a table or under a key.
            let isList = origin != .objects && columns.count { !$0.text.isEmpty } <= 1
            return only.shape.isMostlyNames && !only.shape.isProse && (isList || only.shape[.domain] > 0) ? only : nil
        }
        guard !hasHeader else { return nil }
        let possible = filled.filter(\.shape.isMostlyNames)
        let likely = possible.filter { !$0.shape.isProse }
        return possible.count == 1 || likely.count == 1 && columns.contains(where: \.shape.isCertainIDs)
            ? likely.first : nil
    }

    /// The column whose heading comes first in a list.
    private func first(of rivals: [Column], by order: [String]) throws(TableError) -> Column? {
        for word in order {
            let found = rivals.filter { $0.heading.folded == word }
            if found.count > 1 { throw unclear("two columns are called \(word)") }
            if let column = found.first { return column }
        }
        return nil
    }

    /// The only column. Several are as good as one if they name the same account in every row.
    private func one(of rivals: [Column]) throws(TableError) -> Column? {
        guard
            let best = rivals.max(by: {
                ($0.shape.names, $0.isAddresses ? 0 : 1) < ($1.shape.names, $1.isAddresses ? 0 : 1)
            })
        else { return nil }
        if let other = rivals.first(where: { !isRepeated($0, in: best) }) { throw twoColumns(best, other) }
        return best
    }

    /// Whether every account of a column stands in the same row of another one.
    private func isRepeated(_ column: Column, in other: Column) -> Bool {
        column.index == other.index
            || rows.allSatisfy { row in
                let name = ScreenName(typed: row.account(at: column.index))
                return name == nil || name == ScreenName(typed: row.account(at: other.index))
            }
    }

    /// Columns for two platforms side by side are two columns, however well each is headed.
    private func refuseOtherPlatform(than best: Column) throws(TableError) {
        guard let platform = best.heading.platform ?? platformByCells(of: best) else { return }
        let other = columns.first { column in
            column.heading.platform != nil && column.heading.platform != platform
                && (isHeadedAsAccounts(column) || column.shape.isCertain
                    || column.shape.filled == 0 && column.meaning >= .account && best.heading.platform != nil)
        }
        if let other { throw twoColumns(best, other) }
    }

    /// The platform of a column such as `username`, whose heading names none. Earlier releases read such a column
    /// whatever stood beside it, and a list of users still does.
    private func platformByCells(of column: Column) -> Platform? {
        guard purpose == .dataset, column.heading.folded != "screenname" else { return nil }
        let found: Set<Platform> = platforms(in: column)
        return found.count == 1 ? found.first : nil
    }

    /// The platform to which a column's heading confines its names. `X` can mean other things, as in `handle_x`, so
    /// the cells must agree with it.
    func platform(of names: Int) -> Platform? {
        guard let own = columns.first(where: { $0.index == names }) else { return nil }
        guard let named = own.heading.platform, named.definition.namesResemble == .words else {
            return own.heading.platform
        }
        let found: [Platform] = rows.compactMap { ScreenName(typed: $0.account(at: names))?.platform }
        return found.count { $0 == named } * 2 >= found.count ? named : nil
    }

    /// Whether another column may hold other accounts of the same platform.
    func hasRival(of names: Int) -> Bool {
        guard let own = columns.first(where: { $0.index == names }) else { return false }
        return columns.contains { other in
            let mayHoldAccounts: Bool =
                isHeadedAsAccounts(other) || other.isCertain
                || !other.heading.isAboutOthers && other.shape[.domain, .plain] * 2 > other.shape.filled
            return mayHoldAccounts && !isRepeated(other, in: own)
                && !platforms(in: other).isDisjoint(with: platforms(in: own))
        }
    }

    // MARK: Ids

    private func holdsIDs(_ column: Column) -> Bool {
        column.shape.isCertainIDs || column.meaning == .accountID && column.shape.isNumbers
    }

    /// The column of ids that has the accounts, unless they fit the names that weak evidence has found.
    private func onlyIDs(among filled: [Column], rather weak: Column?) throws(TableError) -> Column? {
        let found: [Column] = filled.filter {
            holdsIDs($0) || filled.count == 1 && hasIDs(inColumn: $0.index) && !numbersRows($0)
        }
        guard let first = found.first, weak.map({ fits(first, platforms(in: $0)) }) != true else { return nil }
        func id(_ column: Column, _ row: Record) -> AccountID? {
            let text: String = row.account(at: column.index)
            return AccountCell.certainID(in: text) ?? AccountID(text)
        }
        if let other = found.first(where: { other in rows.contains { id(other, $0) != id(first, $0) } }) {
            guard weak == nil else { return nil }
            throw twoColumns(first, other)
        }
        return first
    }

    /// Whether the column counts from 0 or 1.
    private func numbersRows(_ column: Column) -> Bool {
        let numbers: [Int?] = rows.map { Int($0[column.index]) }
        return (0...1).contains { first in numbers.elementsEqual(first..<first + numbers.count) { $0 == $1 } }
    }

    /// Whether the column of accounts has ids in place of names. Digits under a heading of names are names.
    func hasIDs(inColumn index: Int) -> Bool {
        guard purpose == .dataset, let column = columns.first(where: { $0.index == index }) else { return false }
        return holdsIDs(column) || column.shape.isNumbers && (!hasHeader || column.meaning == .bareID)
    }

    /// Whether most long ids of a column end in the zeros that rounding leaves. A few real ids do, too.
    func areRounded(inColumn index: Int) -> Bool {
        let long: [AccountID] = rows.compactMap { AccountID($0[index]) }.filter {
            $0.text.utf8.count > AccountCell.exactDigits
        }
        return long.count(where: AccountCell.looksRounded) * 2 > long.count
    }

    /// The column with the ids of the accounts in column `names`.
    ///
    /// - Parameter isWanted: the user chose the column of names, so the ids may belong to another one.
    /// - Returns: `isStrict` if a value that is no id makes its row invalid.
    func ids(beside names: Int, isWanted: Bool) throws(TableError) -> (index: Int, isStrict: Bool)? {
        guard let own = columns.first(where: { $0.index == names }) else { return nil }
        let platforms = platforms(in: own)
        var others = columns.filter { $0.index != names }
        if isWanted, (try? byEvidence())?.index != names {
            let hasRival = others.contains {
                isHeadedAsAccounts($0) && !self.platforms(in: $0).isDisjoint(with: platforms)
            }
            if hasRival { return nil }
            others.removeAll { !fits($0, platforms) }
        }
        // Ids of the other platform belong to no name here.
        others.removeAll { $0.heading.platform.map { !platforms.isEmpty && !platforms.contains($0) } ?? false }
        if let first = try first(of: others, by: Heading.accountIDs) { return (first.index, true) }
        let found = others.filter { column in
            fits(column, platforms)
                && (column.meaning == .accountID
                    || column.shape.isCertainIDs && (!hasHeader || column.meaning == .bareID))
        }
        return found.count == 1 ? (found[0].index, false) : nil
    }

    /// Whether the numbers of a column can stand for accounts without their names. They cannot if they count the rows, or
    /// if the names are of a platform whose ids are no numbers.
    func believesNumbers(inColumn index: Int, beside names: Int) -> Bool {
        guard let ids = columns.first(where: { $0.index == index }), !numbersRows(ids),
            let own = columns.first(where: { $0.index == names })
        else { return false }
        let found: Set<Platform> = platforms(in: own)
        return found.isEmpty || found.contains { $0.definition.idsAreNumbers }
    }

    private func fits(_ ids: Column, _ platforms: Set<Platform>) -> Bool {
        platforms.contains { ids.shape[$0.definition.idsAreNumbers ? .digits : .certainID] > 0 }
    }

    private func platforms(in column: Column) -> Set<Platform> {
        Set(rows.compactMap { ScreenName(typed: $0.account(at: column.index))?.platform })
    }

    // MARK: Refusals

    private func twoColumns(_ first: Column, _ second: Column) -> TableError {
        let labels = [first, second].sorted { $0.index < $1.index }.map(label)
        return unclear("two columns hold accounts, \(labels[0]) and \(labels[1])")
    }

    private func unclear(_ cause: String, field: String = "screenName") -> TableError {
        TableError("\(cause); \(remedy)", field: field)
    }

    private var remedy: String {
        let shown = columns.filter { !$0.text.isEmpty || $0.shape.filled > 0 }
        return "choose one with --column HEADING or --column NUMBER (over HTTP: column=). The columns are: "
            + TableError.listing(shown.map(label))
    }

    /// The number of a column, with its heading or else its first cell.
    private func label(_ column: Column) -> String {
        let text = hasHeader ? column.text : rows.lazy.map { $0[column.index] }.first { !$0.isEmpty } ?? ""
        return "\(column.index + 1) \(TableError.quoted(text))"
    }
}
