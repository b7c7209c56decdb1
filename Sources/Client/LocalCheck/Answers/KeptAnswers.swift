import AnswerRules
import Datasets
import ShardMessages
import Tables
import Values

import struct CheckClient.AccountProfile

/// Which rows of a check need no look-up, because a group's page or an earlier answer table answers them.
///
/// It keeps the earlier answers that are younger than `--max-age`. With `--limit`, the rows without an answer are asked
/// first, then those with the oldest, and the rest is kept.
struct KeptAnswers: Sendable {
    private let questions: [Question]
    private let needsDetails: Bool
    private let departures: Departures?
    /// The platforms on which the check has a sender.
    private let senderPlatforms: Set<Platform>
    /// Whether any row keeps its verdict but still needs its ties read.
    private(set) var needTies: Bool = false
    /// Whether any row lacks the ties that the reading of a group on Bluesky finds.
    private(set) var lookUpsNeedTies: Bool = false
    /// `nil` if every earlier answer is renewed.
    private let freshness: Freshness?
    /// A later date in the file was misread or mistyped, whatever its time zone is.
    private let tomorrow: Timestamp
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
        init(of answer: AccountAnswer, in table: TableRow, row: Int) {
            time = (table.wasFound ? answer.checkedAt : nil) ?? .undated
            self.row = row
        }

        static func < (lhs: Age, rhs: Age) -> Bool { (lhs.time, lhs.row) < (rhs.time, rhs.row) }
    }

    init(_ plan: CheckPlan, departures: Departures?, now: Timestamp) {
        questions = plan.source.questions
        needsDetails = plan.source.details
        self.departures = departures
        tomorrow = now.adding(seconds: 86_400)
        senderPlatforms = Set(plan.source.senders?.all.map(\.platform) ?? [])
        freshness = plan.maxAgeSeconds.map { Freshness(maxAgeSeconds: $0, askedAt: now) }
        limit = plan.graph == nil ? plan.source.limitForRows : nil
    }

    /// Takes the next rows.
    mutating func count(_ next: [InputRow]) {
        defer { rows += next.count }
        for (number, row) in zip(rows..., next) {
            needTies = needTies || keepsAndNeedsTies(number, row)
            let hasTies: Bool = row.member?.ties != nil && row.table.user?.screenName.platform == .bluesky
            lookUpsNeedTies = lookUpsNeedTies || !hasTies
            guard isLimited(row.table), pageAnswer(of: row) == nil else { continue }
            guard let answer = wholeAnswer(of: row.table) else {
                unanswered += 1
                continue
            }
            if !isYoung(answer, in: row) { answered.append(Age(of: answer, in: row.table, row: number)) }
        }
    }

    /// Decides which old answers the limit allows to check again. Call it after all rows are counted.
    mutating func finish() {
        // The cost of a list is not known in advance, so the whole limit goes to unanswered rows first.
        let left: Int = questions == [.dm] || unanswered == 0 ? max(0, (limit ?? 0) - unanswered) : 0
        lastAsked = answered.sorted().prefix(left).last
        answered = []
    }

    func keeps(_ number: Int, _ row: InputRow) -> Bool {
        guard pageAnswer(of: row) == nil else { return true }
        let isLimited: Bool = isLimited(row.table)
        guard freshness != nil || isLimited, let answer = wholeAnswer(of: row.table) else { return false }
        return isYoung(answer, in: row)
            || isLimited && lastAsked.map { $0 < Age(of: answer, in: row.table, row: number) } ?? true
    }

    /// On Bluesky, ties are read anew in every run.
    func keepsAndNeedsTies(_ number: Int, _ row: InputRow) -> Bool {
        senderPlatforms.contains(.bluesky) && row.table.user?.screenName.platform == .bluesky && row.member?.ties == nil
            && keeps(number, row) && (pageAnswer(of: row) ?? answer(of: row.table))?.needsTies == true
    }

    /// The answer of the group's page; `nil` if the page lacks anything that this check asks for. It has no lists,
    /// and on Bluesky no counts.
    func pageAnswer(of row: InputRow) -> AccountAnswer? {
        guard let member = row.member, let name = row.table.user?.screenName, member.answer.verdict != nil,
            questions == [.dm], !needsDetails || member.profile?.followersCount != nil,
            name.platform != .x || !senderPlatforms.contains(.x) || member.ties != nil
        else { return nil }
        var answer: AccountAnswer = member.answer
        if !name.isID, answer.currentName ?? name != name { answer.flags.insert(.renamed) }
        return answer
    }

    private func isYoung(_ answer: AccountAnswer, in row: InputRow) -> Bool {
        guard let checkedAt = answer.checkedAt, !answer.isUndated, checkedAt < tomorrow,
            freshness?.accepts(checkedAt) == true
        else {
            return false
        }
        guard let departures, departures.mayHaveLeft(row) else { return true }
        return !Freshness.needsCheck(
            afterReadingAt: departures.readAt, checkedAt: checkedAt, showedProfile: answer.showsProfile)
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
            platform == .x ? row.earlierReach == nil : answer.needsTies && answer.user.accountID == nil
        {
            return nil
        }
        return needsDetails && answer.showsProfile && row.earlierProfile?.followersCount == nil ? nil : answer
    }

    /// The row's earlier answer; `nil` unless it answers every question.
    func answer(of row: TableRow) -> AccountAnswer? {
        row.earlierAnswer.flatMap { answersEveryQuestion($0, in: row) ? $0 : nil }
    }

    func answersEveryQuestion(_ answer: AccountAnswer, in row: TableRow) -> Bool {
        let isWhole: Bool = questions.allSatisfy { question in
            switch question {
            case .dm: answer.verdict != nil
            case .followings: row.earlier?.followings != nil
            case .followers: row.earlier?.followers != nil
            }
        }
        return isWhole && answer.flags.isDisjoint(with: [.invalid, .notChecked, .failed, .demo])
    }
}
