import Values

/// The accounts in a row that may not belong under the headings above it, such as one copied from another table.
struct LooseRow {
    let cells: [Cell]

    /// The accounts of earlier answers, which are known by their order: the id, the current name, and the verdict.
    /// A time must follow, because a numbered list could look the same.
    var answeredAccounts: [NamedAccount] {
        cells.indices.dropFirst(2).compactMap { column in
            guard AnswerColumn.verdict.word(like: cells[column].text.answerText) != nil else { return nil }
            guard
                cells[column...].contains(where: {
                    $0.text.contains(":") && CellDate($0.text.answerText) != .unreadable
                })
            else { return nil }
            let written: String = cells[column - 2].text.answerText
            let name: ScreenName? = ScreenName(cells[column - 1].text.answerText)
            if let id = AccountID(written), !AccountCell.mayBeRounded(id) {
                guard name?.platform ?? id.platform == id.platform else { return nil }
                return NamedAccount(screenName: name ?? ScreenName(id: id), accountID: id)
            }
            return RoundedID(written) == nil ? nil : name.map { NamedAccount(screenName: $0) }
        }
    }

    /// Every word that is a DID, a handle or the link to a profile. Under a heading for web sites or for another
    /// network, only what is certainly an account on Bluesky counts.
    func mentions(under headings: [Heading]) -> [ScreenName] {
        cells.enumerated().flatMap { column, cell -> [ScreenName] in
            let isForOthers: Bool = headings.dropFirst(column).first.map { $0.isForeign || $0.isForWebSites } ?? false
            return cell.text.split { $0.isWhitespace || "\",;()<>[]".contains($0) }.compactMap { part in
                let word = String(part.dropLast(part.last.map { ".:!?".contains($0) } == true ? 1 : 0))
                let shape = CellShape(word)
                guard shape.isCertain || shape == .domain, let name = AccountCell.account(in: word) else { return nil }
                return !isForOthers || shape.isCertain && name.platform == .bluesky ? name : nil
            }
        }
    }
}

extension Heading {
    fileprivate var isForWebSites: Bool {
        ["web", "site", "domain", "blog"].contains(folded) || folded.contains("website") || folded.contains("homepage")
    }
}
