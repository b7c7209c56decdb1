import AnswerRules
import CommandIO
import Datasets
import ShardMessages
import Tables
import Values

/// Gives each row of a check its answer: the one that was looked up, or else that of the group's page or of the file.
struct RowAnswers {
    private let plan: CheckPlan
    private let input: CheckInput
    private let answers: KeptAnswers
    private let ending: CheckCrew.Ending
    private let senders: Senders?
    private let marks: ContactMarks
    private let exclusions: Exclusions
    private var stored: CheckDatasets.Rows
    private var number: Int = 0
    /// The accounts that only their look-up has shown to be excluded.
    private(set) var exceptedAccounts: AccountSet = AccountSet()

    init(
        _ plan: CheckPlan, for input: CheckInput, from datasets: CheckDatasets, keeping answers: KeptAnswers,
        senders: Senders?, marks: ContactMarks, exclusions: Exclusions, after ending: CheckCrew.Ending
    ) {
        self.plan = plan
        self.input = input
        self.answers = answers
        self.ending = ending
        self.senders = senders
        self.marks = marks
        self.exclusions = exclusions
        stored = CheckDatasets.Rows(of: datasets)
    }

    /// The answer to the next row.
    mutating func answer(to row: InputRow, counting summary: inout CheckSummary) async throws -> AnswerRow {
        defer { number += 1 }
        var (lookedUp, tiesOnly) = try await stored.row(number)
        // A row with a rounded id is looked up by its name, which may have gone to another account.
        let isNameTaken: Bool = lookedUp?.answer?.user.accountID.map { row.roundedID?.fits($0) == false } ?? false
        if isNameTaken, let user = row.table.user {
            lookedUp = AnswerRow(ownCells: row.table.cells, answer: AccountAnswer(user: user, flags: [.notChecked]))
        }
        var isEarlier: Bool = false
        var answered: AnswerRow
        if let fromPage = answers.pageAnswer(of: row), lookedUp?.answer?.checkedAt == nil {
            answered = fromPage
            summary.countMember(isNew: lookedUp == nil)
        } else {
            answered = try checked(row.table, as: lookedUp)
            let isBeyondLimit: Bool =
                answered.flags.contains(.notChecked) && !isNameTaken
                && answered.answer.map { ending.limited.contains($0.user.screenName.platform) } == true
            if answered.answer == nil || isBeyondLimit, let earlier = answers.answer(of: row.table) {
                if plan.graph != nil { summary.unreadLists += 1 }
                summary.countKept(earlier, wasFound: row.table.wasFound, isNew: answered.answer == nil)
                answered = AnswerRow(ownCells: answered.ownCells, answer: earlier, profile: row.table.earlierProfile)
            } else if let member = row.member, input.isOfPages {
                answered = completing(answered, from: member)
            } else if let completed = answers.completing(answered, from: row.table) {
                answered = completed
                isEarlier = true
            }
        }
        let ties: Ties? = lookedUp?.ties ?? tiesOnly?.ties ?? row.member?.ties
        setMembership(of: row, in: &answered, lookedUp: lookedUp?.answer, ties: ties)
        if let senders, !isNameTaken {
            addReach(from: senders, to: &answered, of: row, ties: ties, stored: lookedUp ?? tiesOnly)
        }
        answered.answer = answered.answer.map { withFlags(of: row, $0) }
        answered.groups = input.groups(of: row, ties: ties, showsProfile: answered.answer?.showsProfile == true) ?? ""
        if let answer = answered.answer, exclusions.cover(answer) {
            exceptedAccounts.insert(KnownAccount(answer))
            return answered
        }
        guard !row.table.isBesideList else { return answered }
        if row.roundedID != nil, answered.answer?.user.accountID == nil {
            summary.countRoundedID(isNameTaken: isNameTaken)
        }
        let isByID: Bool = row.table.user.map { $0.accountID != nil && !$0.screenName.isID } ?? false
        summary.count(answered, isByID: isByID, isEarlier: isEarlier)
        return answered
    }

    /// Sets the flags that depend on the file, and not on the platform.
    private func withFlags(of row: InputRow, _ found: AccountAnswer) -> AccountAnswer {
        var answer: AccountAnswer = found
        answer.flags.remove(.doubtful)
        if row.table.isDoubtful { answer.flags.insert(.doubtful) }
        answer.flags.formUnion(row.table.lasting.marks)
        if marks.cover(row, as: answer) { answer.flags.insert(.doNotContact) }
        if let written = row.table.formerName ?? row.table.user?.screenName, !written.isID,
            let present = answer.currentName
        {
            if present == written { answer.flags.remove(.renamed) } else { answer.flags.insert(.renamed) }
        }
        return answer
    }

    /// The row as the node has it. A row that keeps its earlier answer is not in the node, and has no answer here.
    private func checked(_ row: TableRow, as lookedUp: AnswerRow?) throws -> AnswerRow {
        let column: Int = input.layout.accountColumn
        guard
            var answered = lookedUp
                ?? answers.answer(of: row).map({ _ in AnswerRow(ownCells: row.cells, answer: nil) }),
            answered.ownCells.dropFirst(column).first?.text ?? "" == row.cells.dropFirst(column).first?.text ?? ""
        else { throw CommandFailure("the saved work does not match row \(row.line); give --fresh to start again") }
        let name: String? = answered.answer?.user.screenName.withoutVariant.folded.lowercased()
        if name.map(ending.failed.contains) == true, answered.answer?.flags.remove(.notChecked) != nil {
            answered.answer?.flags.insert(.failed)
        }
        return answered
    }

    /// Combines a member's look-up with its page entry, whose verdict is the fallback. If the account has gone or opted
    /// out since, nothing of the page counts.
    private func completing(_ row: AnswerRow, from member: Member) -> AnswerRow {
        guard var answer = row.answer else { return row }
        if answer.checkedAt != nil, !answer.showsProfile { return AnswerRow(ownCells: row.ownCells, answer: answer) }
        guard plan.source.questions.contains(.dm), answer.verdict == nil, member.answer.verdict != nil else {
            return row
        }
        answer.verdict = member.answer.verdict
        answer.checkedAt = member.answer.checkedAt
        answer.flags.formUnion(member.answer.flags)
        return AnswerRow(ownCells: row.ownCells, answer: answer, profile: row.profile ?? member.profile)
    }

    /// An update decides the row's membership anew. Any other check keeps what the file says.
    private func setMembership(of row: InputRow, in answered: inout AnswerRow, lookedUp: AccountAnswer?, ties: Ties?) {
        if !row.table.lasting.joinedAt.isEmpty { answered.joinedAt = .asWritten }
        if !row.table.lasting.leftAt.isEmpty { answered.leftAt = .asWritten }
        guard var answer = answered.answer else { return }
        var membership = GroupMembership(flags: row.table.earlierFlags)
        if let departures = input.departures {
            let isChecked: Bool = lookedUp?.checkedAt != nil || answer.checkedAt != nil && !answer.showsProfile
            let presence = GroupMembership.Presence(showsProfile: answer.showsProfile, verdict: answer.verdict)
            let hadLeft: Bool = membership.hasLeft
            membership =
                departures.membership(of: row, presence: isChecked ? presence : .notChecked, ties: ties)
                ?? GroupMembership(hasLeft: hadLeft)
            if membership.isNew { answered.joinedAt = departures.readAt }
            if membership.hasLeft, !hadLeft, answered.leftAt == nil { answered.leftAt = departures.readAt }
            if departures.isMember(row, ties: ties), hadLeft || CellDate(row.table.lasting.leftAt) != .unreadable {
                answered.leftAt = nil
            }
        } else if !input.isOfPages, input.layout.isOfGroup, row.table.isTypedIn {
            // Once a typed row has its answer, a later update could not tell it from a member that has left.
            membership = GroupMembership(isAdded: true)
        }
        answer.flags.subtract(AnswerFlag.membership)
        if let flag = membership.flag(showsProfile: answer.showsProfile) { answer.flags.insert(flag) }
        answered.answer = answer
    }

    /// - Parameter stored: the row in the node.
    private func addReach(
        from senders: Senders, to answered: inout AnswerRow, of row: InputRow, ties: Ties?, stored: AnswerRow?
    ) {
        guard let answer = answered.answer else { return }
        let platform: Platform = answer.user.screenName.platform
        let isRenewed: Bool = stored?.answer?.verdict != nil
        let isFromPage: Bool = row.member?.ties != nil && answer.checkedAt == row.member?.answer.checkedAt
        if platform == .x, !isRenewed, !isFromPage {
            // The row was not looked up, so it keeps the answer that was paid for earlier.
            guard answer.checkedAt != nil, row.table.earlierAnswer != nil else { return }
            answered.reach = row.table.earlierReach(from: senders.on(.x).first) ?? Reach()
            return
        }
        // An earlier verdict that could not be renewed says nothing about today.
        guard isRenewed || platform == .x || answer.flags.isDisjoint(with: [.notChecked, .failed]) else { return }
        answered.reach = Reach(of: answer, ties: ties, from: senders)
        guard answer.needsTies, ties == nil, !senders.on(platform).isEmpty else { return }
        let hasFailed: Bool = ending.haveTiesFailed && platform == .bluesky || stored?.flags.contains(.failed) == true
        answered.answer?.flags.subtract([.failed, .notChecked])
        answered.answer?.flags.insert(hasFailed ? .failed : .notChecked)
    }
}
