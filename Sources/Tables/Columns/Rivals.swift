import Values

/// Cells outrank headings: a column that is headed like accounts may hold display names, or another site's logins.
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

    /// A column with other accounts that is as likely as this one.
    func equalRival(of column: Column) -> Column? {
        // Earlier releases read such a heading whatever stood beside it, and a list of users keeps that where it can.
        guard column.heading.sureness == 0 || purpose == .dataset else { return nil }
        return rivals(of: column).first { rival in
            guard column.heading.sureness > 0 else { return purpose == .dataset || shareAPlatform(rival, column) }
            return rival.isCertain && rival.meaning >= .account && shareAPlatform(rival, column)
                && !agree(rival, column, whereFilled: true)
        }
    }

    /// The columns that surely hold accounts, and others than this one. There are none if its own cells are certain, or
    /// if an address beside each says the same.
    private func rivals(of column: Column) -> [Column] {
        guard !column.isCertain else { return [] }
        let others: [Column] = columns.filter { other in
            guard other.index != column.index else { return false }
            // Many rows may say that there is no account, or have one of another network.
            let sure: Int = other.shape[.marked, .address]
            let isHeaded: Bool = isHeadedAsAccounts(other) && other.heading.sureness > 0 && other.heading.isExact
            return other.isCertain || other.shape[.address] * 5 > other.shape.filled
                || isHeaded && (sure > 0 || !other.shape.isProse)
        }
        let isConfirmed: Bool = others.contains { $0.isCertain && agree($0, column) }
        return isConfirmed ? [] : others.filter { !agree($0, column) && overlap($0, column) }
    }

    /// Whether a column names the account of `own` in nine rows of ten. An empty cell under a platform's name says that
    /// the row has none.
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

    /// Objects of JSON may have the account under one key or another, but never under both.
    private func overlap(_ first: Column, _ second: Column) -> Bool {
        rows.contains { !$0[second.index].isEmpty && ScreenName(typed: $0.account(at: first.index)) != nil }
    }

    /// Refuses people's names under a heading such as `user_name`. A few of them are valid on X.
    func refuseDisplayNames(in column: Column) throws(TableError) {
        guard purpose == .dataset, column.heading.sureness == 0, column.shape.isFreeText,
            column.shape[.word] > column.shape[.plain]
        else { return }
        throw unclear("column \(label(column)) seems to hold the names of people")
    }

    /// Refuses bare words that stand beside the addresses of Mastodon and its kind: `ann@example.org`, `example.org/@ann`.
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
                    && (text.hasSuffix("/@" + name) || other.text == "acct" && text == name
                        || other.text == "acct" && text.hasPrefix(name + "@"))
            }
            return matches * 2 > column.shape.filled
        }
        guard let other else { return }
        throw unclear(
            "column \(label(other)) has addresses of another network, so \(label(column)) may hold no accounts")
    }
}
