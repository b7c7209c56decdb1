import CheckClient
import CommandIO
import Foundation
import ShardMessages
import Tables

import struct Values.AccountGroup

/// `check --update`: the earlier answer table that a new reading of its group is merged into.
struct TableUpdate {
    /// The plan that checks the table in place.
    private(set) var plan: CheckPlan
    private let input: CheckInput

    /// Reads the table. Its errors must be reported before the group is read, which can take long and cost money.
    init(of path: String, by update: CheckPlan) async throws {
        plan = update
        plan.source.file = path
        plan.source.choices.areAnswersOwn = true
        plan.output = path
        input = try await CheckInput(plan.source, scratchFolder: KeptWork.parent())
        let columns: Set<AnswerColumn> = input.layout.shape.answerColumns
        guard !columns.isEmpty else {
            throw WrongUsage(
                "--update needs a table that check has written, and \(path) has no such columns. To add them: "
                    + "dmcheck check \(path.shellWord) -o \(path.shellWord)")
        }
        if columns.contains(.canWrite), !plan.source.hasSenders {
            throw WrongUsage("\(path) has the column canWrite, so --update needs --from.")
        }
        if columns.contains(.bio) { plan.source.details = true }
        let asked: [Question] = Question.allCases.filter { question in
            columns.contains { $0.condition == .asked(question) }
        }
        guard Set(plan.source.questions).isSuperset(of: asked) else {
            let ask: String = asked.map(\.rawValue).joined(separator: ",")
            throw WrongUsage("\(path) has answers to more questions, so --update needs --ask \(ask).")
        }
        _ = try await CheckOutput(plan, [input], of: .file(path))
    }

    /// The table's rows with their members, followed by the members that have no row.
    ///
    /// - Throws: if the table is probably that of another group.
    func merge(_ file: SourceFile, senders: Senders?) async throws -> CheckInput {
        guard case .group(let address) = file.source.origin, let roster = file.roster, let report = file.group else {
            preconditionFailure("--update is only for groups")
        }
        var members: Int = input.accounts
        var missing: [AccountID] = []
        try await input.forEachBatch { rows in
            let others: [NamedAccount] = try await roster.markRows(of: rows.compactMap(\.table.user))
            members -= others.count
            missing += others.compactMap(\.accountID).filter { $0.platform == .bluesky }
        }
        let newcomers: Int = await roster.withoutRow
        guard plan.force || members * 10 >= input.accounts && newcomers <= input.rows else {
            throw CommandFailure(
                "\(plan.source.name) is probably the table of another group: \(members) of its \(input.accounts) "
                    + "accounts are in this one, and \(newcomers) would be added. It is unchanged; --force updates it")
        }
        let departures = try await Departures(
            from: report.address.flatMap(AccountGroup.init(address:)) ?? address, isWhole: report.fault == nil,
            readAt: Timestamp(Date()), missing: missing, senders: senders,
            asking: CheckSenders(of: plan.source, isQuiet: plan.json))
        let reading: [UInt8] = report.members == 0 ? [] : try await CheckInput.digest(ofFile: file.source.file)
        return input.joined(with: roster, newcomers: newcomers, reading: reading, departures: departures)
    }
}
