import Values

/// Compares a candidate column with its rivals. Cells are stronger evidence than headings, because a column with an
/// account heading may contain display names, or the user names of another site.
extension ColumnChoice {
    /// Whether another column is clearly the one with the accounts.
    func isOutranked(_ column: Column) -> Bool {
        rivals(of: column).contains { rival in
            let sureness: Int = column.heading.sureness
            if sureness == 2 { return column.shape.isFreeText && shareAPlatform(rival, column) }
            return column.shape.isFreeText || sureness < rival.heading.sureness && column.shape.isProse
                || rival.heading.sureness == 2 && shareAPlatform(rival, column)
        }
    }

    /// Another column that has different accounts, and is as likely as this one to be the column to check.
    func equalRival(of column: Column) -> Column? {
        // For compatibility with earlier releases, a list of users accepts a specific heading such as `handle` even if
        // there is an equally likely column.
        guard column.heading.sureness == 0 || purpose == .dataset else { return nil }
        return rivals(of: column).first { rival in
            guard column.heading.sureness > 0 else { return purpose == .dataset || shareAPlatform(rival, column) }
            return rival.isCertain && rival.meaning >= .account && shareAPlatform(rival, column)
                && !agree(rival, column, whereFilled: true)
        }
    }

    /// The columns that clearly contain accounts, and whose accounts differ from those in `column`. There are none if
    /// the cells of `column` are certainly accounts, or if a column of links or `@names` confirms them.
    private func rivals(of column: Column) -> [Column] {
        guard !column.isCertain else { return [] }
        let others: [Column] = columns.filter { other in
            guard other.index != column.index else { return false }
            // A few clear accounts are enough, because many rows may have no account, or one on another network.
            let sure: Int = other.shape[.marked, .address]
            let isHeaded: Bool = isHeadedAsAccounts(other) && other.heading.sureness > 0 && other.heading.isExact
            return other.isCertain || other.shape[.address] * 5 > other.shape.filled
                || isHeaded && (sure > 0 || !other.shape.isProse)
        }
        let isConfirmed: Bool = others.contains { $0.isCertain && agree($0, column) }
        return isConfirmed ? [] : others.filter { !agree($0, column) && overlap($0, column) }
    }

    /// Whether `other` names the same account as `own` in at least 90 % of the compared rows. If the heading of `other`
    /// names a platform, its cells without an account count as disagreement, unless `whereFilled` is set.
    func agree(_ other: Column, _ own: Column, whereFilled: Bool = false) -> Bool {
        var (compared, equal): (Int, Int) = (0, 0)
        for row in rows where !row[own.index].isEmpty {
            let name: ScreenName? = ScreenName(typed: row.account(at: other.index))
            guard name != nil || other.heading.platform != nil && !whereFilled else { continue }
            compared += 1
            if name != nil, name == ScreenName(typed: row.account(at: own.index)) { equal += 1 }
        }
        return compared > 0 && equal * 10 >= compared * 9
    }

    /// Whether any row has a value in both columns. JSON objects may use either of two keys for the account, and such
    /// columns are not rivals.
    private func overlap(_ first: Column, _ second: Column) -> Bool {
        rows.contains { !$0[second.index].isEmpty && ScreenName(typed: $0.account(at: first.index)) != nil }
    }

    /// Throws if a column such as `user_name` contains people's real names. Some of those are also valid names on X.
    func refuseDisplayNames(in column: Column) throws(TableError) {
        guard purpose == .dataset, column.heading.sureness == 0, column.shape.isFreeText,
            column.shape[.word] > column.shape[.plain]
        else { return }
        throw unclear("column \(label(column)) seems to hold the names of people")
    }

    /// Throws if a column of bare names is accompanied by addresses on Mastodon or a similar network, such as
    /// `ann@example.org` or `example.org/@ann`.
    func refuseOtherNetwork(in column: Column) throws(TableError) {
        guard column.heading.sureness < 2, column.shape[.plain, .word] * 2 > column.shape.filled else { return }
        let other: Column? = columns.first { other in
            guard other.index != column.index, !other.heading.folded.contains("mail"), !other.isCertain else {
                return false
            }
            let matches: Int = rows.count { row in
                let (name, text): (String, String) = (row[column.index].lowercased(), row[other.index].lowercased())
                guard hasHeader else { return text.dropFirst().contains("@") && !text.contains(" ") }
                return !name.isEmpty
                    && (text.hasSuffix("/@" + name) || other.text == "acct" && (text + "@").hasPrefix(name + "@"))
            }
            return matches * 2 > column.shape.filled
        }
        guard let other else { return }
        throw unclear(
            "column \(label(other)) has addresses of another network, so \(label(column)) may hold no accounts")
    }
}
