import Datasets
import ShardMessages
import Tables

import struct CheckClient.AccountProfile

/// A row that a check answers: one of the file, or a member of the group that has no row there.
struct InputRow: Sendable {
    let table: TableRow
    /// What the group's page says about the row's account; `nil` if it was not listed, or no group was read.
    var member: Member?
    /// Whether an update appends the row to the file.
    var isNewcomer: Bool = false
}

/// What a row of an earlier answer table says.
extension TableRow {
    var earlierFlags: Set<AnswerFlag> {
        Set((earlier?.flags ?? "").split(separator: " ").compactMap { AnswerFlag(rawValue: String($0)) })
    }

    var earlierReach: Reach? { earlier?.reach.flatMap(Reach.init(cells:)) }
    var earlierProfile: AccountProfile? { earlier?.details.flatMap(AccountProfile.init(cells:)) }

    /// Its answer, complete or not; `nil` if it has no date.
    var earlierAnswer: AccountAnswer? {
        guard let user, let earlier, earlier.onlyForID.isEmpty, let checkedAt = Timestamp(earlier.checkedAt) else {
            return nil
        }
        var answer = AccountAnswer(user: user, flags: earlierFlags)
        answer.currentName = ScreenName(earlier.currentName)
        answer.checkedAt = checkedAt
        answer.verdict = Verdict(name: earlier.verdict)
        answer.previousVerdict = Verdict(name: earlier.previousVerdict)
        answer.since = Timestamp(earlier.changedAt)
        answer.followings = earlier.followings.flatMap { Int($0) }
        answer.followers = earlier.followers.flatMap { Int($0) }
        return answer
    }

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
