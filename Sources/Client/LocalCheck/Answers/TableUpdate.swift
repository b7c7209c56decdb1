import AnswerRules
import CheckClient
import CommandIO
import Datasets
import Foundation
import ShardMessages
import Tables
import Values

import struct Values.GroupList

/// `check --update`: the earlier answer table that a new reading of its groups is merged into.
struct TableUpdate {
    /// The most accounts of the column `via` that are remembered, which is more than a table has senders.
    private static let mostSenders: Int = 30
    /// The same for the titles in the column `groups`.
    private static let mostTitles: Int = 10 * GroupList.mostGroups
    /// The most sheets that are searched for the answers.
    private static let mostSheets: Int = 50
    /// At least one in this many of the table's accounts must be in the group.
    private static let accountsPerMember: Int = 10

    /// The plan that checks the table in place.
    private(set) var plan: CheckPlan
    private let groups: GroupList
    private let input: CheckInput
    /// The accounts that the column `via` names.
    private let earlierSenders: [ScreenName]
    /// The titles that the column `groups` has.
    private let earlierTitles: [String]
    /// Whether nearly all members have a title there, as they do if dmcheck has written the column.
    private let areTitlesFilledIn: Bool

    /// Reads the table. Its errors must be reported before the group is read, which can take long and cost money.
    init(of path: String, by update: CheckPlan) async throws {
        guard let groups = update.source.origin.groups else { preconditionFailure("--update is only for groups") }
        self.groups = groups
        plan = update
        plan.source.file = path
        plan.source.choices.areAnswersOwn = true
        plan.source.choices.renewsGroups = true
        plan.output = path
        if plan.source.choices.sheet == nil { plan.source.choices.sheet = try await Self.sheetWithAnswers(plan.source) }
        var senders: Set<ScreenName> = []
        var seen: Set<String> = []
        var titles: Set<String> = []
        var members: (all: Int, withTitle: Int) = (0, 0)
        input = try await CheckInput(plan.source, scratchFolder: KeptWork.parent(), holdsRows: true) { rows in
            for row in rows where row.user != nil && titles.count < Self.mostTitles {
                titles.formUnion(GroupTitles.titles(in: row.lasting.groups))
            }
            for row in rows
            where row.earlierAnswer?.showsProfile == true && row.earlierFlags.isDisjoint(with: [.left, .added]) {
                members.all += 1
                if !row.lasting.groups.isEmpty { members.withTitle += 1 }
            }
            for case let via? in rows.map(\.earlierVia)
            where senders.count < Self.mostSenders && seen.insert(via).inserted {
                senders.formUnion(via.split(separator: " ").compactMap { AccountCell.account(in: String($0)) })
            }
        }
        try CheckInput.requireClearRecords(in: [input], of: plan.source)
        earlierSenders = senders.sorted()
        earlierTitles = titles.sorted()
        areTitlesFilledIn = members.withTitle > 0 && 10 * members.withTitle >= 9 * members.all
        let columns: Set<AnswerColumn> = input.layout.shape.answerColumns
        guard !columns.isEmpty else {
            throw WrongUsage(
                "--update needs a table that check has written, with verdict or canWrite and two more of its columns, "
                    + "and \(path) has no such columns. To add them: dmcheck check \(path.shellWord) -o \(path.shellWord)"
            )
        }
        if let column = AnswerColumn.reach.first(where: columns.contains), !plan.source.hasSenders {
            throw WrongUsage("\(path) has the column \(column.rawValue), so --update needs --from.")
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
        try input.requireDates(for: plan)
        let onPlatform: Int = input.accounts(on: groups.platform)
        guard plan.force || onPlatform * Self.accountsPerMember >= input.accounts else {
            throw otherTable(
                "\(onPlatform) of its \(input.accounts) accounts are on \(groups.platform.definition.title)")
        }
        if groups.platform.definition.terms.centsPerUser > 0 { try await rehearse() }
    }

    /// The sheet of a workbook that has the answers; `nil` if that is the usual one, or if there is none.
    private static func sheetWithAnswers(_ source: SourceOptions) async throws -> String? {
        var chunks: FileChunks = try FileChunks(at: source.file)
        guard try await chunks.next()?.starts(with: "PK".utf8) == true else { return nil }
        /// Ends the reading after its first rows.
        struct Beginning: Error { let layout: TableLayout }
        var options = ReadingOptions(purpose: .dataset, choices: source.choices, scratchFolder: try KeptWork.parent())
        var found: [String] = []
        for number in 0...mostSheets {
            options.choices.sheet = number == 0 ? nil : String(number)
            do {
                _ = try await TableReader.read(FileChunks(at: source.file), options) { layout, _ in
                    throw Beginning(layout: layout)
                }
            } catch let beginning as Beginning {
                guard !beginning.layout.shape.answerColumns.isEmpty else { continue }
                guard number > 0, let sheet = beginning.layout.notes.sheet else { return nil }
                if !found.contains(sheet) { found.append(sheet) }
            } catch let error as TableError {
                if error.field == "sheet" { break }
            }
        }
        guard found.count > 1 else { return found.first }
        throw WrongUsage(
            "\(source.name) has answers in the sheets \(found.map(TableError.quoted).joined(separator: ", ")); choose "
                + "one with --sheet.")
    }

    /// Writes the table with a made-up newcomer, and discards the result. So a table that cannot take new rows is
    /// refused before anything is paid.
    private func rehearse() async throws {
        let roster = try GroupRoster(in: input.options.scratchFolder)
        try await roster.add(Member.example(on: groups.platform).map { [$0] } ?? [], of: 0)
        let joined: CheckInput = try await input.joined(
            with: roster, newcomers: roster.withoutRow, reading: [], departures: nil, titles: nil)
        _ = try await CheckOutput(plan, [joined], of: .file(plan.source.file)).write { _, row in
            var answered = AnswerRow(
                ownCells: row.table.cells,
                answer: row.table.earlierAnswer ?? row.member?.answer ?? row.table.user.map { AccountAnswer(user: $0) })
            answered.reach = row.table.earlierReach ?? Reach()
            return answered
        } to: { _ in
        }
    }

    /// Refuses the table of another sender, whose followers would all seem to have left. A name in `via` that no
    /// longer exists may be a sender's former one.
    func requireOwn(_ senders: Senders?) async throws {
        guard !plan.force, let senders, !earlierSenders.isEmpty else { return }
        let own: [ScreenName?] = senders.all.flatMap { [$0.name, $0.written, $0.id.map { ScreenName(id: $0) }] }
        guard !earlierSenders.contains(where: own.contains) else { return }
        let others: [ScreenName] = try await CheckSenders(of: plan.source, isQuiet: plan.json).existing(earlierSenders)
        guard !others.isEmpty else { return }
        throw CommandFailure(
            "\(plan.source.name) is probably the table of another sender: its column via names "
                + "\(others.map(\.folded).joined(separator: ", ")), and --from does not. It is unchanged; --force updates it"
        )
    }

    /// Whether the table has a column `groups` that is dmcheck's. In doubt, it is the owner's.
    ///
    /// - Throws: if that column names a group that was not given, or the file cannot hold a title.
    func renewsGroups(_ titles: GroupTitles) throws -> Bool {
        let others: [String] = earlierTitles.filter { titles.position(of: $0) == nil }
        let isRenewed: Bool =
            input.layout.shape.answerColumns.contains(.groups)
            && (input.layout.hasGroupsInPlace || others.isEmpty && groups.areSeveral
                || areTitlesFilledIn && (others.count < earlierTitles.count || input.layout.hasGroupsBeforeAnswers))
        if isRenewed || groups.areSeveral, let title = titles.all.first(where: { !input.layout.canHold($0) }) {
            throw CommandFailure(
                "\(plan.source.name) is unchanged, because its code page cannot hold the title \(TableError.quoted(title)); "
                    + "save it as UTF-8 or .xlsx")
        }
        guard isRenewed, !others.isEmpty, !plan.force else { return isRenewed }
        throw CommandFailure(
            "\(plan.source.name) is unchanged, because its column groups names groups that were not given: "
                + "\(others.prefix(GroupList.mostGroups).map(TableError.quoted).joined(separator: ", ")). Give their "
                + "addresses too. If they were renamed or are no longer wanted, --force updates it, and accounts that are "
                + "in none of the given groups are flagged left. If the column is your own, give it another heading")
    }

    /// The table's rows with their members, followed by the members that have no row.
    ///
    /// - Throws: if the table is probably that of other groups.
    func merge(_ file: SourceFile, senders: Senders?) async throws -> CheckInput {
        guard let roster = file.roster, let report = file.group else {
            preconditionFailure("the groups have been read")
        }
        var input: CheckInput = input
        let renewsGroups: Bool = try renewsGroups(report.titles)
        if !renewsGroups, input.layout.shape.answerColumns.contains(.groups) {
            var source: SourceOptions = plan.source
            source.choices.renewsGroups = false
            input = try await CheckInput(source, sharing: input, scratchFolder: input.options.scratchFolder)
        }
        var members: Int = 0
        var missing: [[AccountID]] = report.parts.map { _ in [] }
        try await input.forEachBatch { rows in
            for (row, listed) in zip(rows, try await roster.markRows(rows.map(\.table))) {
                if listed != 0 { members += 1 }
                guard let id = row.table.user?.accountID, id.platform == .bluesky else { continue }
                let before: Set<Int> =
                    listed == 0 ? Set(missing.indices) : report.titles.positions(in: row.table.lasting.groups)
                for group in before where listed >> group & 1 == 0 { missing[group].append(id) }
            }
        }
        members += try await roster.findRenamedMembers()
        let newcomers: Int = await roster.withoutRow
        guard plan.force || members * Self.accountsPerMember >= input.accounts else {
            throw otherTable(
                "\(members) of its \(input.accounts) accounts are in this one, and \(newcomers) would be added",
                isPaid: groups.platform.definition.terms.centsPerUser > 0)
        }
        let departures = try await Departures(
            after: report, on: groups.platform,
            isGroupTable: input.layout.isOfGroup || !input.layout.idNotations.isEmpty,
            readAt: Timestamp(Date()), missing: missing, senders: senders,
            asking: CheckSenders(of: plan.source, isQuiet: plan.json))
        let reading: [UInt8] = report.members == 0 ? [] : try await CheckInput.digest(ofFiles: file.pages)
        return try await input.joined(
            with: roster, newcomers: newcomers, reading: reading, departures: departures,
            titles: renewsGroups || groups.areSeveral ? report.titles : nil)
    }

    private func otherTable(_ evidence: String, isPaid: Bool = false) -> CommandFailure {
        CommandFailure(
            "\(plan.source.name) is probably the table of another group: \(evidence). It is unchanged; --force updates it"
                + (isPaid ? " from the pages that were paid for" : ""))
    }
}
