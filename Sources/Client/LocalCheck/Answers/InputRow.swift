import AnswerRules
import Datasets
import ShardMessages
import Tables
import Values

import struct CheckClient.AccountProfile

/// A row that a check answers: one of the file, or a member of the group that has no row there.
struct InputRow: Sendable {
    let table: TableRow
    /// What the group's page says about the row's account; `nil` if it was not listed, or no group was read.
    var member: Member?
    /// Whether an update appends the row to the file.
    var isNewcomer: Bool = false

    /// What is left of the row's id, unless the group has given it back.
    var roundedID: RoundedID? { table.user?.accountID == nil ? table.earlier?.roundedID : nil }
}

/// What a row of an earlier answer table says.
extension TableRow {
    var earlierFlags: Set<AnswerFlag> { earlier?.knownFlags ?? [] }

    var earlierReach: Reach? { earlierReach(from: nil) }
    var earlierVia: String? { earlierCell(.via) }
    var earlierProfile: AccountProfile? { earlier?.details.flatMap(AccountProfile.init(cells:)) }

    func earlierReach(from sender: Sender?) -> Reach? {
        guard let earlier, let cells = earlier.reach else { return nil }
        return Reach(cells: cells, verdict: Verdict(name: earlier.verdict), sender: sender?.label)
    }

    /// One of the cells about the senders.
    func earlierCell(_ column: AnswerColumn) -> String? {
        AnswerColumn.reach.firstIndex(of: column).flatMap { earlier?.reach?[$0] }
    }

    /// Its answer, complete or not; `nil` if no check has answered it. An answer without a readable date counts as the
    /// oldest.
    var earlierAnswer: AccountAnswer? {
        guard let user, let earlier, earlier.onlyForID.isEmpty, wasAnswered else { return nil }
        var answer = AccountAnswer(user: user, flags: earlierFlags)
        answer.currentName = ScreenName(earlier.currentName)
        answer.checkedAt = Timestamp(earlier.checkedAt) ?? .undated
        answer.verdict = Verdict(name: earlier.verdict)
        answer.previousVerdict = Verdict(name: earlier.previousVerdict)
        answer.since = Timestamp(earlier.changedAt)
        answer.followings = earlier.followings.flatMap { Int($0) }
        answer.followers = earlier.followers.flatMap { Int($0) }
        // The owner may have deleted the flags.
        if AccountAbsence(verdict: answer.verdict, on: user.screenName.platform) == .optedOut {
            answer.flags.insert(.optedOut)
        }
        return answer
    }

    /// Whether a check has found the row's account, even if its id is lost now.
    var wasFound: Bool { user?.accountID != nil || earlier?.hasLostID == true && wasAnswered }

    /// Whether the owner has typed this row into an answer table, or corrected it, so that no check has seen its account.
    var isTypedIn: Bool {
        (earlier == nil || !wasAnswered) && (earlierFlags.isSubset(of: lasting.marks) || user?.accountID == nil)
    }
}

extension TableLayout {
    /// Whether `--update` or a dataset has kept this table in line with a group.
    var hasGroupColumns: Bool { shape.answerColumns.contains { $0.condition == .group } }

    /// Whether this is an answer table with the columns that a check gives to a group.
    var isOfGroup: Bool {
        hasGroupColumns
            || !shape.answerColumns.isEmpty && headings[accountColumn].foldedHeading == SourceFile.accountHeading
                && [AnswerColumn.displayName, .bio].allSatisfy { column in
                    headings.contains(where: column.isNamed) || shape.answerColumns.contains(column)
                }
    }
}
