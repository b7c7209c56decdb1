import Checks
import Node
import Tables

import struct CheckClient.AccountProfile

/// Which answers of an earlier answer table a check keeps, with their dates.
///
/// It keeps those that are younger than `--max-age`, and all that a group's pages have given. With `--limit`, the rows without an answer are asked first, then
/// those with the oldest, and the rest is kept. A row that is `failed` or `notChecked` keeps its answer beside that flag.
struct KeptAnswers: Sendable {
    private let questions: [Question]
    private let needsDetails: Bool
    private let isUpdate: Bool
    /// The platforms on which the check has a sender.
    private let senderPlatforms: Set<Platform>
    /// Whether any row keeps its verdict but still needs its ties read.
    private(set) var needTies: Bool = false
    private let youngAfter: Timestamp?
    /// The rows' part of `--limit`; `nil` with `--graph`, because the earlier table has no lists that could be kept.
    private let limit: Int?
    private var rows: Int = 0
    /// Of the rows that cost money: how many have no answer, and the ages of the answers that are too old.
    private var unanswered: Int = 0
    private var answered: [Age] = []
    /// The age of the newest answer that `--limit` still allows this run to check again.
    private var lastAsked: Age?

    private struct Age: Comparable {
        let time: Timestamp
        let row: Int

        /// A row whose account was not found counts as oldest, because the user may have corrected its name since.
        init(of answer: AccountAnswer, row: Int) {
            time = (answer.user.accountID == nil ? nil : answer.checkedAt) ?? Timestamp(milliseconds: 0)
            self.row = row
        }

        static func < (lhs: Age, rhs: Age) -> Bool { (lhs.time, lhs.row) < (rhs.time, rhs.row) }
    }

    /// - Parameter readAfter: the answers that are younger come from a group's pages.
    init(_ command: CheckCommand, readAfter: Timestamp?, now: Timestamp) {
        questions = command.source.questions
        needsDetails = command.source.details
        isUpdate = command.update != nil
        senderPlatforms = Set(command.source.senders?.all.map(\.platform) ?? [])
        youngAfter = [readAfter, command.maxAge.map { now.adding(seconds: -$0.seconds) }].compactMap(\.self).min()
        limit = command.graph == nil ? command.source.limitForRows : nil
    }

    /// Takes the next rows of the file.
    mutating func count(_ next: [TableRow]) {
        defer { rows += next.count }
        needTies = needTies || zip(rows..., next).contains { keepsAndNeedsTies($0, $1) }
        for (number, row) in zip(rows..., next) where isLimited(row) {
            guard let answer = wholeAnswer(of: row) else {
                unanswered += 1
                continue
            }
            if !isYoung(answer) { answered.append(Age(of: answer, row: number)) }
        }
    }

    /// Decides which old answers the limit allows to check again. Call it after all rows are counted.
    mutating func finish() {
        // The cost of a list is not known in advance, so the whole limit goes to unanswered rows first.
        let left: Int = questions == [.dm] || unanswered == 0 ? max(0, (limit ?? 0) - unanswered) : 0
        lastAsked = answered.sorted().prefix(left).last
        answered = []
    }

    func keeps(_ number: Int, _ row: TableRow) -> Bool {
        guard youngAfter != nil || isLimited(row), let answer = wholeAnswer(of: row) else { return false }
        return isYoung(answer) || isLimited(row) && lastAsked.map { $0 < Age(of: answer, row: number) } ?? true
    }

    /// On Bluesky, ties are read anew in every run.
    func keepsAndNeedsTies(_ number: Int, _ row: TableRow) -> Bool {
        senderPlatforms.contains(.bluesky) && row.user?.screenName.platform == .bluesky && keeps(number, row)
            && answer(of: row)?.needsTies == true
    }

    /// Whether an answer is recent enough to keep. In an update, an account that is missing from the group is always
    /// looked up, to learn whether it has left or is gone.
    private func isYoung(_ answer: AccountAnswer) -> Bool {
        guard let youngAfter, let checkedAt = answer.checkedAt else { return false }
        return checkedAt > youngAfter && !(isUpdate && answer.flags.contains(.left))
    }

    private func isLimited(_ row: TableRow) -> Bool {
        limit != nil && row.user?.screenName.platform.definition.terms.centsPerUser ?? 0 > 0
    }

    /// The row's earlier answer; `nil` if it lacks anything that this check asks for, such as details.
    private func wholeAnswer(of row: TableRow) -> AccountAnswer? {
        guard let answer = answer(of: row) else { return nil }
        // Bluesky tells ties only by id, and X only in a look-up.
        let platform: Platform = answer.user.screenName.platform
        if senderPlatforms.contains(platform),
            platform == .x ? Self.reach(of: row) == nil : answer.needsTies && answer.user.accountID == nil
        {
            return nil
        }
        return needsDetails && answer.showsProfile && Self.profile(of: row)?.followersCount == nil ? nil : answer
    }

    static func reach(of row: TableRow) -> Reach? { row.earlier?.reach.flatMap(Reach.init(cells:)) }

    static func profile(of row: TableRow) -> AccountProfile? {
        row.earlier?.details.flatMap(AccountProfile.init(cells:))
    }

    /// Fills the gaps of a `failed` or `notChecked` row with the file's earlier answer. Returns `nil` for other rows,
    /// and if the file adds nothing.
    func completing(_ checked: AnswerRow, from row: TableRow) -> AnswerRow? {
        let gaps: Set<AnswerFlag> = [.notChecked, .failed]
        guard var answer = checked.answer, !answer.flags.isDisjoint(with: gaps), let earlier = Self.statement(of: row)
        else { return nil }
        if answer.checkedAt == nil {
            let flags: Set<AnswerFlag> = answer.flags.intersection(gaps).union(earlier.flags.subtracting(gaps))
            answer = earlier
            answer.flags = flags
        } else if questions.contains(.dm), answer.verdict == nil, earlier.verdict != nil {
            // A list was read, and only the verdict is missing.
            answer.verdict = earlier.verdict
            answer.since = earlier.since
            answer.previousVerdict = earlier.previousVerdict
            answer.checkedAt = earlier.checkedAt
            answer.flags.formUnion(earlier.flags.intersection([.followingOnly, .conditional, .demo]))
        } else {
            return nil
        }
        let profile: AccountProfile? = checked.answer?.checkedAt == nil ? Self.profile(of: row) : checked.profile
        return AnswerRow(ownCells: checked.ownCells, answer: answer, profile: profile)
    }

    /// The row's earlier answer; `nil` unless it answers every question.
    func answer(of row: TableRow) -> AccountAnswer? {
        guard let answer = Self.statement(of: row) else { return nil }
        let isWhole: Bool = questions.allSatisfy { question in
            switch question {
            case .dm: answer.verdict != nil
            case .followings: row.earlier?.followings != nil
            case .followers: row.earlier?.followers != nil
            }
        }
        return isWhole && answer.flags.isDisjoint(with: [.invalid, .notChecked, .failed, .demo]) ? answer : nil
    }

    /// The row's earlier answer, complete or not; `nil` if it has no date.
    static func statement(of row: TableRow) -> AccountAnswer? {
        guard let user = row.user, let earlier = row.earlier, earlier.onlyForID.isEmpty,
            let checkedAt = Timestamp(earlier.checkedAt)
        else { return nil }
        var answer = AccountAnswer(user: user, flags: row.earlierFlags)
        answer.currentName = ScreenName(earlier.currentName)
        answer.checkedAt = checkedAt
        (answer.verdict, answer.previousVerdict) = (
            Verdict(name: earlier.verdict), Verdict(name: earlier.previousVerdict)
        )
        answer.since = Timestamp(earlier.changedAt)
        (answer.followings, answer.followers) = (
            earlier.followings.flatMap { Int($0) }, earlier.followers.flatMap { Int($0) }
        )
        return answer
    }
}

extension TableRow {
    var earlierFlags: Set<AnswerFlag> {
        Set((earlier?.flags ?? "").split(separator: " ").compactMap { AnswerFlag(rawValue: String($0)) })
    }
}
