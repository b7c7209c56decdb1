import Checks
import Node
import Tables

/// Merges a new reading of a group into the rows of its earlier answer table.
struct MergedRows {
    let roster: GroupRoster
    let platform: Platform
    /// Whether the group was read completely. If not, no row is newly flagged `left`.
    let isWhole: Bool
    /// Whether members take their verdicts from the group's pages. Otherwise the check looks them up.
    let usesPages: Bool
    /// The headings of the pages' own cells: the account first, then perhaps its display name and its bio.
    let pageHeadings: [String]
    let layout: TableLayout

    /// A row that is missing from the group is flagged `left` here. Its look-up may show that it is gone instead.
    func answer(to row: TableRow) throws -> AnswerRow {
        guard let user = row.user else { return AnswerRow(ownCells: row.cells, answer: nil) }
        let member: TableRow? = try roster.member(user)
        let before: Set<AnswerFlag> = row.earlierFlags
        var answered: AnswerRow = member.flatMap { pageAnswer($0, for: row) } ?? Self.unchanged(row, about: user)
        answered.answer?.flags.subtract(AnswerFlag.membership)
        let mayHaveBeenMember: Bool = !row.isTypedIn && user.accountID?.platform == platform
        if before.contains(.added) || member == nil && !mayHaveBeenMember {
            answered.answer?.flags.insert(.added)
        } else if member == nil, isWhole || before.contains(.left) {
            answered.answer?.flags.insert(.left)
        }
        return answered
    }

    /// The next members that have no row, each with its place in the group.
    func newRows(after place: Int) throws -> [(place: Int, row: AnswerRow)] {
        try roster.newcomers(after: place).compactMap { member in
            guard let user = member.user else { return nil }
            let cells: [Cell] = layout.headings.indices.map { column in
                let source: Int? =
                    column == layout.accountColumn
                    ? 0 : pageHeadings.dropFirst().firstIndex(of: layout.headings[column])
                return source.flatMap { member.cells.dropFirst($0).first } ?? Cell("")
            }
            let row = TableRow(line: 0, cells: cells, user: user)
            var answered: AnswerRow = pageAnswer(member, for: row) ?? Self.unchanged(row, about: user)
            answered.answer?.flags.insert(.new)
            return (member.line, answered)
        }
    }

    private func pageAnswer(_ member: TableRow, for row: TableRow) -> AnswerRow? {
        guard usesPages, let name = row.user?.screenName, var answer = KeptAnswers.statement(of: member) else {
            return nil
        }
        answer.since = answer.checkedAt
        if !name.isID, answer.currentName ?? name != name { answer.flags.insert(.renamed) }
        var answered = AnswerRow(
            ownCells: row.cells, answer: answer, earlier: row.earlier, profile: KeptAnswers.profile(of: member))
        answered.reach = KeptAnswers.reach(of: member) ?? Reach()
        return answered
    }

    private static func unchanged(_ row: TableRow, about user: NamedAccount) -> AnswerRow {
        guard let answer = KeptAnswers.statement(of: row) else {
            let answer = AccountAnswer(user: user, flags: row.earlierFlags)
            return AnswerRow(ownCells: row.cells, answer: answer, earlier: row.earlier)
        }
        var answered = AnswerRow(
            ownCells: row.cells, answer: answer, earlier: row.earlier, profile: KeptAnswers.profile(of: row))
        answered.reach = KeptAnswers.reach(of: row) ?? Reach()
        return answered
    }
}

extension TableRow {
    /// Whether the owner has typed this row into an answer table, or corrected it, so that no check has seen its account.
    var isTypedIn: Bool { earlier?.checkedAt.isEmpty != false && (earlierFlags.isEmpty || user?.accountID == nil) }
}

extension TableLayout {
    /// Whether this is an answer table with the columns that a check gives to a group.
    var isOfGroup: Bool {
        !shape.answerColumns.isEmpty && headings[accountColumn] == SourceFile.accountHeading
            && [AnswerColumn.displayName, .bio].allSatisfy {
                headings.contains($0.rawValue) || shape.answerColumns.contains($0)
            }
    }
}
