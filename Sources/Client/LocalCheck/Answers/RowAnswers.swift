import AnswerRules
import CommandIO
import Datasets
import ShardMessages
import Tables
import Values

import struct CheckClient.AccountProfile

/// Gives each row of a check the answer that wins among its `AnswerSources`, with its membership, reach and flags.
struct RowAnswers {
    private typealias Winner = AnswerSources<AccountAnswer>.Winner

    private let plan: CheckPlan
    private let input: CheckInput
    private let answers: KeptAnswers
    private let ending: CheckCrew.Ending
    private let senders: Senders?
    private let marks: ContactMarks
    private let exclusions: Exclusions
    private var stored: CheckDatasets.Rows
    private var number: Int = 0
    private var idDoubt = IDDoubt()
    /// The accounts that only their look-up has shown to be excluded.
    private(set) var exceptedAccounts: AccountSet = AccountSet()

    /// - Throws: if the look-ups have shown that an exclusion may miss somebody.
    init(
        _ plan: CheckPlan, for input: CheckInput, from datasets: CheckDatasets, keeping answers: KeptAnswers,
        senders: Senders?, marks: ContactMarks, exclusions: Exclusions, after ending: CheckCrew.Ending
    ) async throws {
        self.plan = plan
        self.input = input
        self.answers = answers
        self.ending = ending
        self.senders = senders
        self.marks = marks
        self.exclusions = exclusions
        stored = CheckDatasets.Rows(of: datasets)
        guard input.hasUnprovenIDs || exclusions.hasRoundedIDs else { return }
        var rows = CheckDatasets.Rows(of: datasets)
        var count: Int = 0
        var doubt = IDDoubt()
        var leftOut: AccountSet = input.exceptedAccounts
        var remaining: [AccountID] = []
        // The ids can be judged only by all answers together, so they are read once before any is written.
        try await input.forEachBatch { batch in
            for row in batch {
                let lookedUp: AccountAnswer? = try await rows.row(count).lookedUp?.answer
                count += 1
                let found: [AccountAnswer?] = [lookedUp, row.member?.answer, row.table.earlierAnswer]
                guard let answer = found.compactMap(\.self).first(where: { $0.checkedAt != nil }) else { continue }
                if let finding = Self.finding(of: answer, about: row.table) { doubt.count(finding) }
                if exclusions.cover(answer) {
                    leftOut.insert(KnownAccount(answer))
                } else if exclusions.hasRoundedIDs, let id = answer.user.accountID {
                    remaining.append(id)
                }
            }
        }
        try exclusions.requireSettledIDs(among: remaining, afterLeavingOut: leftOut)
        idDoubt = doubt
    }

    /// `nil` unless the row has an unproven id, and the answer tells whose it is.
    private static func finding(of answer: AccountAnswer, about row: TableRow) -> IDDoubt.Finding? {
        guard row.hasUnprovenID, let written = row.user?.screenName else { return nil }
        if answer.verdict == .nonexistent || answer.flags.contains(.nonexistent) { return .nobody }
        return answer.currentName.map { $0.withoutVariant == written.withoutVariant ? .sameName : .otherName }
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
        let ended: AnswerRow? = lookedUp.map(flaggingFailure)
        let winner: Winner = sources(of: row, lookUp: ended?.answer, isNameTaken: isNameTaken).winner
        var (answered, isEarlier) = try answer(of: winner, to: row, lookedUp: ended, counting: &summary)
        answered.isOwnCheck = isOwnCheck(winner, of: row.table)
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
        if answered.answer.map({ hasDoubtfulID(row, $0) }) == true { summary.doubtfulIDs += 1 }
        summary.count(answered, isEarlier: isEarlier)
        return answered
    }

    private func hasDoubtfulID(_ row: InputRow, _ answer: AccountAnswer) -> Bool {
        idDoubt.isRaised && Self.finding(of: answer, about: row.table) ?? .sameName != .sameName
    }

    /// Sets the flags that depend on the file, and not on the platform.
    private func withFlags(of row: InputRow, _ found: AccountAnswer) -> AccountAnswer {
        var answer: AccountAnswer = found
        answer.flags.remove(.doubtful)
        if row.table.isDoubtful || hasDoubtfulID(row, found) { answer.flags.insert(.doubtful) }
        answer.flags.formUnion(row.table.lasting.marks)
        if marks.cover(row, as: answer) { answer.flags.insert(.doNotContact) }
        if let written = row.table.formerName ?? row.table.user?.screenName, !written.isID,
            let present = answer.currentName
        {
            if present == written { answer.flags.remove(.renamed) } else { answer.flags.insert(.renamed) }
        }
        return answer
    }

    /// - Parameter lookedUp: the row as the node has it. A row that needs no look-up is not in the node.
    /// - Returns: also whether the earlier table stands in for a look-up that is incomplete.
    private func answer(
        of winner: Winner, to row: InputRow, lookedUp: AnswerRow?, counting summary: inout CheckSummary
    ) throws -> (row: AnswerRow, isEarlier: Bool) {
        let table: TableRow = row.table
        func saved() throws -> AnswerRow { try verified(lookedUp, against: table) }
        func answered(_ answer: AccountAnswer?, profile: AccountProfile?) throws -> AnswerRow {
            AnswerRow(ownCells: try saved().ownCells, answer: answer, profile: profile)
        }
        switch winner {
        case .lookUp: return (try saved(), isEarlier: false)
        case .lookUpWithoutPage: return (try answered(lookedUp?.answer, profile: nil), isEarlier: false)
        case .lookUpWithPageVerdict(let answer):
            return (try answered(answer, profile: lookedUp?.profile ?? row.member?.profile), isEarlier: false)
        case .lookUpWithEarlierVerdict(let answer):
            return (try answered(answer, profile: lookedUp?.profile), isEarlier: true)
        case .page(let answer):
            summary.countMember(isNew: lookedUp == nil)
            let fromPage = AnswerRow(
                ownCells: table.cells, answer: answer, earlier: table.earlier, profile: row.member?.profile)
            return (fromPage, isEarlier: false)
        case .earlier(let answer):
            let kept: AnswerRow = try answered(answer, profile: table.earlierProfile)
            if plan.graph != nil { summary.unreadLists += 1 }
            summary.countKept(answer, wasFound: table.wasFound, isNew: lookedUp?.answer == nil)
            return (kept, isEarlier: false)
        case .earlierAsFallback(let answer):
            return (try answered(answer, profile: table.earlierProfile), isEarlier: true)
        }
    }

    /// Whether the verdict was found with the user's own token. An earlier table may be anybody's, unless its column
    /// `via` names the sender.
    private func isOwnCheck(_ winner: Winner, of row: TableRow) -> Bool {
        switch winner {
        case .lookUp, .lookUpWithoutPage, .lookUpWithPageVerdict, .page: true
        case .earlier, .earlierAsFallback, .lookUpWithEarlierVerdict:
            senders?.on(.x).contains { $0.label == row.earlierVia } == true
        }
    }

    private func sources(of row: InputRow, lookUp: AccountAnswer?, isNameTaken: Bool) -> AnswerSources<AccountAnswer> {
        var sources = AnswerSources<AccountAnswer>(questions: plan.source.questions)
        sources.lookUp = lookUp
        sources.wholePage = answers.pageAnswer(of: row)
        if input.isOfPages { sources.pageEntry = row.member?.answer }
        if let earlier = row.table.earlierAnswer {
            sources.earlier = earlier
            sources.isEarlierWhole = answers.answersEveryQuestion(earlier, in: row.table)
        }
        if let lookUp, !isNameTaken {
            sources.isLimitReached = ending.limited.contains(lookUp.user.screenName.platform)
        }
        return sources
    }

    /// The node's row, or one without an answer if the row keeps its earlier answer. Throws if the node has another row.
    private func verified(_ lookedUp: AnswerRow?, against row: TableRow) throws -> AnswerRow {
        func account(in cells: [Cell]) -> String { cells.dropFirst(input.layout.accountColumn).first?.text ?? "" }
        if let lookedUp, account(in: lookedUp.ownCells) == account(in: row.cells) { return lookedUp }
        if lookedUp == nil, answers.answer(of: row) != nil { return AnswerRow(ownCells: row.cells, answer: nil) }
        throw CommandFailure("the saved work does not match row \(row.line); give --fresh to start again")
    }

    /// Replaces `notChecked` by `failed` if this run has given up on the account.
    private func flaggingFailure(_ lookedUp: AnswerRow) -> AnswerRow {
        var row: AnswerRow = lookedUp
        let name: String? = row.answer?.user.screenName.withoutVariant.folded.lowercased()
        if name.map(ending.failed.contains) == true, row.answer?.flags.remove(.notChecked) != nil {
            row.answer?.flags.insert(.failed)
        }
        return row
    }

    /// An update decides the row's membership anew. Any other check keeps what the file says.
    private func setMembership(of row: InputRow, in answered: inout AnswerRow, lookedUp: AccountAnswer?, ties: Ties?) {
        if !row.table.lasting.joinedAt.isEmpty { answered.joinedAt = .asWritten }
        if !row.table.lasting.leftAt.isEmpty { answered.leftAt = .asWritten }
        guard var answer = answered.answer else { return }
        var membership = GroupMembership(flags: row.table.earlierFlags)
        if let departures = input.departures {
            let isChecked: Bool = lookedUp?.checkedAt != nil || answer.isAbsent
            let presence = GroupMembership.Presence(showsProfile: answer.showsProfile, verdict: answer.verdict)
            let hadLeft: Bool = membership.hasLeft
            membership =
                departures.membership(of: row, presence: isChecked ? presence : .notChecked, ties: ties)
                ?? GroupMembership(hasLeft: hadLeft)
            if membership.isNew { answered.joinedAt = .at(departures.readAt) }
            if membership.hasLeft, !hadLeft, answered.leftAt == nil { answered.leftAt = .at(departures.readAt) }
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
