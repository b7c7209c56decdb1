import Checks
import Node
import Tables

/// Gives each row of a check's file its answer: the one that was looked up, or else the one that the file had.
struct RowAnswers {
    private let command: CheckCommand
    private let answers: KeptAnswers
    private let ending: CheckCrew.Ending
    private let senders: Senders?
    private let isGroup: Bool
    /// Whether the file is the earlier answer table of a group.
    private let isGroupTable: Bool
    /// Set in an update.
    private let departures: Departures?
    private let column: Int
    private var stored: CheckDatasets.Rows
    private var number: Int = 0

    init(
        _ command: CheckCommand, from datasets: CheckDatasets, keeping answers: KeptAnswers,
        after ending: CheckCrew.Ending,
        isGroup: Bool, isGroupTable: Bool, departures: Departures?
    ) {
        self.command = command
        self.answers = answers
        self.ending = ending
        self.isGroup = isGroup
        self.isGroupTable = isGroupTable
        self.departures = departures
        senders = datasets.main.terms?.senders
        column = datasets.main.accountColumn
        stored = CheckDatasets.Rows(of: datasets)
    }

    /// The answer to the file's next row.
    mutating func answer(to row: TableRow, counting summary: inout CheckSummary) async throws -> AnswerRow {
        defer { number += 1 }
        let (lookedUp, kept) = try await stored.row(number)
        // A row that has kept its answer is not among those that were looked up.
        let found: AnswerRow? =
            lookedUp ?? answers.answer(of: row).map { _ in AnswerRow(ownCells: row.cells, answer: nil) }
        guard var answered = found,
            answered.ownCells.dropFirst(column).first?.text ?? "" == row.cells.dropFirst(column).first?.text ?? ""
        else { throw CommandFailure("the saved work does not match row \(row.line); give --fresh to start again") }
        let name: ScreenName? = answered.answer?.user.screenName
        let isFailed: Bool = name.map { ending.failed.contains($0.withoutVariant.folded.lowercased()) } ?? false
        if isFailed, answered.answer?.flags.remove(.notChecked) != nil { answered.answer?.flags.insert(.failed) }
        let isBeyondLimit: Bool =
            answered.flags.contains(.notChecked) && name.map { ending.limited.contains($0.platform) } ?? false
        var isEarlier: Bool = false
        if answered.answer == nil || isBeyondLimit, let earlier = answers.answer(of: row) {
            if command.graph != nil { summary.unreadLists += 1 }
            summary.countKept(earlier, isNew: answered.answer == nil)
            answered = AnswerRow(ownCells: answered.ownCells, answer: earlier, profile: KeptAnswers.profile(of: row))
        } else if !isGroup, let completed = answers.completing(answered, from: row) {
            answered = completed
            isEarlier = true
        }
        if isGroup {
            answered = GroupDownload.completed(answered, by: row, asksDM: command.source.questions.contains(.dm))
        }
        keepMembership(of: row, in: &answered, isLookedUp: lookedUp?.answer?.checkedAt != nil)
        if departures?.confirm(row.user?.accountID, ties: (lookedUp ?? kept)?.ties) == false {
            answered.answer?.flags.remove(.left)
        }
        if let senders { addReach(from: senders, to: &answered, of: row, stored: lookedUp ?? kept) }
        answered.answer?.flags.remove(.doubtful)
        if row.isDoubtful { answered.answer?.flags.insert(.doubtful) }
        let isByID: Bool = row.user.map { $0.accountID != nil && !$0.screenName.isID } ?? false
        summary.count(answered, isByID: isByID, isEarlier: isEarlier)
        return answered
    }

    /// Keeps the row's membership flags. `left` is removed from an account that is gone or has opted out, and from one
    /// that an update could not look up.
    private func keepMembership(of row: TableRow, in answered: inout AnswerRow, isLookedUp: Bool) {
        guard var answer = answered.answer else { return }
        answer.flags.formUnion(row.earlierFlags.intersection(AnswerFlag.membership))
        // Once a typed row has its answer, a later update could not tell it from a member that has left.
        if isGroupTable, !isGroup, command.update == nil, row.isTypedIn { answer.flags.insert(.added) }
        if !answer.showsProfile || !isLookedUp && command.update != nil { answer.flags.remove(.left) }
        answered.answer = answer
    }

    /// - Parameter stored: the row in the node, which has its ties.
    private func addReach(
        from senders: Senders, to answered: inout AnswerRow, of row: TableRow, stored: AnswerRow?
    ) {
        guard let answer = answered.answer else { return }
        let platform: Platform = answer.user.screenName.platform
        if platform == .x, stored?.answer?.verdict == nil {
            // The row was not looked up, so it keeps the answer that was paid for earlier.
            if answer.verdict != nil { answered.reach = KeptAnswers.reach(of: row) ?? Reach() }
            return
        }
        // An earlier verdict that could not be renewed says nothing about today.
        guard stored?.answer?.verdict != nil || answer.flags.isDisjoint(with: [.notChecked, .failed]) else { return }
        answered.reach = Reach(of: answer, ties: stored?.ties, from: senders)
        guard answer.needsTies, stored?.ties == nil, !senders.on(platform).isEmpty else { return }
        let hasFailed: Bool = ending.haveTiesFailed && platform == .bluesky || stored?.flags.contains(.failed) == true
        answered.answer?.flags.subtract([.failed, .notChecked])
        answered.answer?.flags.insert(hasFailed ? .failed : .notChecked)
    }
}
