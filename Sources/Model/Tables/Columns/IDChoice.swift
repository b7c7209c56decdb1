import Values

/// The column with the ids of a file's accounts. An id takes precedence over the name in its row, so a wrong id would
/// give the row the verdict of an unrelated account.
struct IDColumn {
    var index: Int?
    /// Whether, in a list of users, a value that is not a valid id makes its row invalid.
    var isStrict: Bool = false
    /// Whether a numeric id alone identifies the account in a row that has no name.
    var believesNumbers: Bool = false
    /// Whether the column's long ids have been rounded by conversion to floating point.
    var isRounded: Bool = false
    /// The columns that were rejected as id columns, because their numbers look like row numbers or look rounded.
    var doubted: [Int] = []
    /// Messages for the file's owner about id columns and ids that are not used.
    var remarks: [String] = []
}

/// Statistics of a column's sampled cells, for deciding whether they are usable account ids.
struct IDShape {
    /// Smaller numbers are probably row numbers. Only the earliest accounts on X have ids below this value.
    private static let smallest: UInt64 = 100_000
    /// Numbers below `upTo` look like row numbers if, when sorted, they differ by at most `step`.
    private static let counted: (upTo: UInt64, step: UInt64) = (10_000_000, 10)
    /// The number of digits in X's ids before 2016, and since then.
    private static let digits: (old: ClosedRange<Int>, new: ClosedRange<Int>) = (6...10, 18...19)
    /// If this many long ids all look like floating-point values, that is very unlikely to be chance.
    private static let convincing: Int = 12

    private var numbers: [AccountID] = []
    /// The number of ids that have visibly lost digits, such as `1.13403E+18`.
    private var cut: Int = 0
    private var certain: Int = 0
    private var filled: Int = 0

    init(_ rows: ArraySlice<Record>, column: Int) {
        for row in rows {
            let identifier = AccountCell.Identifier(row[column])
            if identifier != .none { filled += 1 }
            if identifier == .invalid(.roundedAccountID) { cut += 1 }
            guard case .known(let id) = identifier else { continue }
            if id.platform.definition.idsAreNumbers { numbers.append(id) } else { certain += 1 }
        }
    }

    var isMostlyNumbers: Bool { (numbers.count + cut) * 2 > filled }
    var isMostlyCertain: Bool { certain * 2 > filled }
    var longCount: Int { long.count + cut }

    func fits(_ platforms: Set<Platform>) -> Bool {
        platforms.contains { ($0.definition.idsAreNumbers ? numbers.count + cut : certain) > 0 }
    }

    var isSmall: Bool { values.count { $0 < Self.smallest } * 2 > values.count + cut + certain }

    /// Whether the numbers are consecutive, like row numbers.
    var isCounting: Bool {
        let values: [UInt64] = values
        let steps: Int = zip(values, values.dropFirst()).count {
            $1 - $0 <= Self.counted.step && $1 < Self.counted.upTo
        }
        return values.count > 2 && steps * 2 >= values.count + certain
    }

    /// Whether at least 90 % of the long ids could be the result of floating-point rounding. Many real ids also pass
    /// that test, but usually not nearly all in a column.
    var isRounded: Bool { longCount > 0 && (long.count(where: AccountCell.mayBeRounded) + cut) * 10 >= longCount * 9 }
    /// A stricter test for rounding, for ids without a name to fall back on. It is true if most long ids end in a
    /// spreadsheet's zeros, or if the column is rounded and has enough long ids to rule out chance.
    var hasSurelyLostDigits: Bool {
        long.count(where: AccountCell.looksRounded) * 2 > long.count || isRounded && longCount >= Self.convincing
    }
    /// A test for rounding that needs less evidence. It is for an answer table, where names can replace rejected ids. A
    /// real X id is usually an exact `Double` only if its sequence number, the last 12 bits, is zero. So an id with
    /// other bits there is evidence of rounding.
    var hasProbablyLostDigits: Bool {
        hasSurelyLostDigits
            || isRounded && (longCount * 2 >= Self.convincing || long.contains { (UInt64($0.text) ?? 0) & 0xFFF != 0 })
    }
    var isMostlyLong: Bool { longCount * 2 > filled }

    /// Whether the column has both X's old short ids and its new long ones. Ids of posts or database rows never do.
    var hasBothAges: Bool {
        [Self.digits.old, Self.digits.new].allSatisfy { age in numbers.contains { age.contains($0.text.utf8.count) } }
    }

    private var long: [AccountID] { numbers.filter { $0.text.utf8.count > AccountCell.exactDigits } }
    private var values: [UInt64] { Set(numbers.compactMap { UInt64($0.text) }).sorted() }
}

extension ColumnChoice {
    /// Finds the ids of the accounts in column `names`.
    ///
    /// - Parameter isPage: the rows are objects from a page of an API.
    func ids(beside names: Int, _ choices: ReadingChoices, isPage: Bool) throws(TableError) -> IDColumn {
        guard let own = columns.first(where: { $0.index == names }), choices.idColumn != ReadingChoices.noColumn else {
            return IDColumn()
        }
        if let wanted = choices.idColumn { return try wantedIDs(wanted, beside: own) }
        var found = IDColumn()
        for (column, isStrict) in try candidates(beside: own, isWanted: choices.column != nil, isPage: isPage) {
            let shape = IDShape(rows, column: column.index)
            if let doubt = doubt(about: column, shape, beside: own, isPage: isPage) {
                found.remarks.append(
                    "column \(label(column)) is not used as ids, because \(doubt); \(Self.choosing(column))"
                )
                found.doubted.append(column.index)
                continue
            }
            // An answer table has the ids that were found, or that its owner has chosen.
            if purpose == .dataset, !AnswerColumn.accountID.isNamed(by: column.text) {
                try refuseRepeatedNames(in: own, beside: column)
            }
            let platforms: Set<Platform> = platforms(in: own)
            found.index = column.index
            found.isStrict = isStrict
            found.isRounded = purpose == .dataset && shape.isRounded && !isExact(column)
            found.believesNumbers = platforms.isEmpty || platforms.contains { $0.definition.idsAreNumbers }
            if found.isRounded {
                found.remarks.append("the long ids of column \(label(column)) are not used, because they look rounded")
            }
            return found
        }
        guard found.remarks.isEmpty, let bare = columns.first(where: { $0.meaning == .bareID }) else { return found }
        let shape = IDShape(rows, column: bare.index)
        guard shape.fits(platforms(in: own)), !shape.isSmall, !shape.isCounting else { return found }
        found.remarks = ["column \(label(bare)) may have the ids of posts, and is not used; \(Self.choosing(bare))"]
        return found
    }

    /// A table of followers may repeat in each row whose follower it is. Beside the followers' ids, that name would pass for
    /// a former name of each.
    private func refuseRepeatedNames(in own: Column, beside ids: Column) throws(TableError) {
        func named(in column: Column) -> [(name: ScreenName, id: AccountID)] {
            rows.compactMap { row in
                guard case .known(let id) = AccountCell.Identifier(row[ids.index]),
                    let name = ScreenName(typed: row.account(at: column.index)), !name.isID,
                    name.platform == id.platform, row[column.index] != BlueskyPlatform.brokenHandle
                else { return nil }
                return (name, id)
            }
        }
        let pairs: [(name: ScreenName, id: AccountID)] = named(in: own)
        let (names, accounts): (Int, Int) = (Set(pairs.map(\.name)).count, Set(pairs.map(\.id)).count)
        guard names > 0, names * 2 <= accounts else { return }
        let better: Column? = columns.first { isHeadedAsAccounts($0) && Set(named(in: $0).map(\.name)).count > names }
        // One name that has changed hands is nothing unusual.
        guard better != nil || accounts > 2 else { return }
        throw TableError(
            "the names in column \(label(own)) repeat beside different ids in column \(label(ids))",
            advice:
                "; to check the accounts with those ids, give --column \((better ?? ids).index + 1), and to check the "
                + "repeated names, --id-column none (over HTTP: column= or idColumn=)", field: "screenName",
            remedy: Remedy(if: "you mean the accounts with those ids", use: "--column \((better ?? ids).index + 1)"))
    }

    /// The console shows this too.
    private static func choosing(_ column: Column) -> String {
        "if it has the accounts' ids, choose it (--id-column \(column.index + 1))"
    }

    private func wantedIDs(_ wanted: String, beside own: Column) throws(TableError) -> IDColumn {
        let column: Column = try column(wanted, option: .ids)
        let shape = IDShape(rows, column: column.index)
        guard column.index != own.index, shape.isMostlyCertain || shape.isMostlyNumbers || column.shape.filled == 0,
            column.shape.filled == 0 || own.shape.names == 0 || shape.fits(platforms(in: own))
        else {
            throw unclear("column \(label(column)) has no ids of the accounts in column \(label(own))", option: .ids)
        }
        return IDColumn(index: column.index, isStrict: true, believesNumbers: true)
    }

    /// The reason for not using a column's numbers as ids; `nil` if they can be used.
    private func doubt(about column: Column, _ shape: IDShape, beside own: Column, isPage: Bool) -> String? {
        let numbered: String = "its values look like row numbers"
        guard purpose == .dataset else {
            // Programs send lists of users with the headings `screenName` and `accountID`, so those ids are trusted.
            // Rounded ids are reported later, row by row.
            return shape.isCounting && (own.text, column.text) != ("screenName", "accountID") ? numbered : nil
        }
        if shape.isRounded, shape.isMostlyLong, !isExact(column) { return "its numbers look rounded" }
        let isFromAPI: Bool = isPage || origin == .objects && column.meaning == .bareID
        return !isFromAPI && (shape.isSmall || shape.isCounting) ? numbered : nil
    }

    /// Whether the ids are JSON strings, as the platforms' APIs send them. Such ids cannot have been rounded.
    private func isExact(_ column: Column) -> Bool {
        origin == .objects && column.meaning == .bareID
            && rows.allSatisfy { $0[column.index].isEmpty || $0.cells[column.index].kind == .text }
    }

    /// The columns that may hold the ids, best first.
    ///
    /// - Parameter isWanted: the user chose the column of names, so an id column may belong to a different column of
    ///   names.
    private func candidates(beside own: Column, isWanted: Bool, isPage: Bool) throws(TableError)
        -> [(column: Column, isStrict: Bool)]
    {
        let platforms: Set<Platform> = platforms(in: own)
        // Skip columns whose heading names a platform that none of the names is on.
        var others: [Column] = columns.filter { column in
            column.index != own.index
                && column.heading.platform.map { platforms.isEmpty || platforms.contains($0) } ?? true
        }
        func fits(_ column: Column) -> Bool { IDShape(rows, column: column.index).fits(platforms) }
        // `author_id` goes with `author_handle`.
        let paired: [Column] = others.filter { $0.heading.isID(of: own.heading) && fits($0) }
        if isWanted, (try? byEvidence())?.index != own.index {
            let hasRival: Bool = others.contains {
                isHeadedAsAccounts($0) && shareAPlatform($0, own) && !agree($0, own)
            }
            if hasRival { return paired.map { ($0, false) } }
            others.removeAll { !fits($0) }
        }
        var known: [Column] = []
        for heading in Heading.accountIDs {
            if let column = try first(of: others, by: [heading]) { known.append(column) }
        }
        let loose: [Column] = others.filter { column in
            guard !Heading.accountIDs.contains(column.heading.folded), fits(column) else { return false }
            return column.meaning == .accountID
                || IDShape(rows, column: column.index).isMostlyCertain && (!hasHeader || column.meaning == .bareID)
        }
        let named: [Column] = (known + loose).filter { $0.heading.platform != nil && fits($0) }
        let ordered: [Column] =
            named + paired + known.filter(fits) + (loose.count == 1 ? loose : []) + known
            + objectIDs(beside: own, isPage: isPage).filter(fits)
        var seen: Set<Int> = []
        return ordered.filter { seen.insert($0.index).inserted }
            .map { ($0, Heading.accountIDs.contains($0.heading.folded)) }
    }

    /// The columns headed just `id`, if the rows look like user objects of the X API. In other files, such a column has
    /// row numbers or the ids of posts.
    private func objectIDs(beside own: Column, isPage: Bool) -> [Column] {
        let bare: [Column] = columns.filter { $0.meaning == .bareID }.sorted { $0.text.count > $1.text.count }
        let keys: Set<String> = Set(columns.map(\.heading.folded))
        guard origin == .objects, ["username", "screen_name"].contains(own.text) else {
            let isAboutUsers: Bool =
                keys.contains { $0.hasSuffix("followerscount") } && !keys.contains { $0.hasSuffix("text") }
                && ["username", "screenname"].contains(own.heading.folded)
            return bare.filter { column in
                let shape = IDShape(rows, column: column.index)
                return purpose == .dataset && (shape.hasBothAges || isAboutUsers && shape.isMostlyLong)
            }
        }
        // Version 1 of the X API has `id_str`. In version 2, `id` is a string, which must not look like a row number.
        return bare.filter { column in
            guard column.text != "id_str" else { return true }
            guard !isExact(column) else { return isPage || !numbersRows(column) }
            return !IDShape(rows, column: column.index).isSmall && (keys.contains("name") || own.text == "screen_name")
        }
    }
}
