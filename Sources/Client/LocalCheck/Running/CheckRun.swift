import CheckClient
import CommandIO
import Datasets
import Foundation
import Logging
import Node
import ShardMessages
import Tables
import Values

import enum ShardStore.StoreError

/// The look-ups of a check: a private node with one shard, the rows as its dataset, and a volunteer for each platform.
struct CheckRun: Sendable {
    /// One column of accounts, and the earlier answers that are kept for it.
    private struct Column: Sendable {
        let input: CheckInput
        let answers: KeptAnswers
    }

    /// Rows are written and read in their order, so a larger page cache would only fill with pages that are used once.
    private static let cacheMiB: Int = 4

    /// Without `-o`, a terminal gets only the first rows of a table that is longer than this.
    private static let rowsOnTerminal: (most: Int, first: Int) = (50, 20)

    private let plan: CheckPlan
    private let file: SourceFile
    private let columns: [Column]
    private let output: CheckOutput
    private let senders: Senders?
    private let table: OutputFile
    private let graph: OutputFile?

    private var source: SourceOptions { plan.source }

    /// Reads the rows, and makes sure that their answers can be written. Only then does it ask for the senders.
    ///
    /// - Parameter groupInput: the rows, if they come from a group.
    init(_ plan: CheckPlan, of file: SourceFile, groupInput: CheckInput?, senders: () async throws -> Senders?)
        async throws
    {
        self.plan = plan
        self.file = file
        table = try OutputFile(plan.output)
        graph = try plan.graph.map { try OutputFile($0) }
        columns = try await Self.readColumns(for: plan, of: file, groupInput: groupInput)
        output = try await CheckOutput(plan, columns.map(\.input), of: file.source.origin, without: file.exclusions)
        self.senders = try await senders()
    }

    func run() async throws -> CheckSummary {
        let kept = try KeptWork(
            in: KeptWork.parent(), contents: columns[0].input.digest, terms: columns.flatMap { terms(of: $0.input) },
            isFresh: plan.fresh)
        let node: RunningNode = try await startNode(in: kept)
        let result: Result<CheckSummary, any Error>
        do {
            result = .success(try await work(in: node, keptIn: kept))
        } catch {
            result = .failure(error)
        }
        let hasAnswers: Bool = await hasAnswers(node)
        do { try await node.stop() } catch StoreError.corrupt(let file, _) {
            kept.remove()
            throw CommandFailure("the saved work in \(file) was damaged, and is removed; run the same command again")
        } catch {
            throw CommandFailure(
                "\(error.inWords); the same command goes on where it stopped, and --fresh starts again")
        }
        if !hasAnswers || (try? result.get())?.isAnswered == true {
            kept.remove()
        } else if case .success(let summary) = result, plan.writesOverInput, summary.output == plan.output {
            kept.pass(to: try await CheckInput.digest(ofFiles: [source.file]))
        }
        return try result.get()
    }

    private static func readColumns(for plan: CheckPlan, of file: SourceFile, groupInput: CheckInput?) async throws
        -> [Column]
    {
        let none = KeptAnswers(plan, departures: groupInput?.departures, now: Timestamp(Date()))
        var inputs: [CheckInput] = groupInput.map { [$0] } ?? file.inputs
        var answers: [KeptAnswers] = Array(repeating: none, count: max(1, plan.source.columns.count))
        // Without exclusions, the first pass over a file can count its rows too.
        let countsAtOnce: Bool = inputs.isEmpty && file.exclusions.isEmpty
        if inputs.isEmpty {
            inputs = try await CheckInput.columns(of: plan.source) { number, rows in
                if countsAtOnce { answers[number].count(rows.map { InputRow(table: $0) }) }
            }
        }
        for input in inputs where groupInput == nil { try input.requireDates(for: plan) }
        if groupInput == nil, !countsAtOnce { try await CheckInput.leaveOut(file.exclusions, of: &inputs) }
        for (number, input) in inputs.enumerated() {
            if !countsAtOnce { try await input.forEachBatch { answers[number].count($0) } }
            answers[number].finish()
        }
        return zip(inputs, answers).map { Column(input: $0, answers: $1) }
    }

    /// The options that invalidate saved work.
    private func terms(of input: CheckInput) -> [String] {
        let path: String? = input.options.choices.column.flatMap { $0.contains(".") ? $0 : nil }
        let choices: [String?] = [
            path, source.choices.idColumn, source.choices.encoding, plan.maxAgeSeconds.map { "\($0)s" },
            source.details ? "details" : nil, input.reading, source.choices.headerRow.map { "header \($0)" },
        ]
        return source.questions.map(\.rawValue) + [
            "\(input.layout.accountColumn)", source.choices.sheet ?? "", "\(plan.depth)", "\(plan.maxConnections)",
        ] + choices.compactMap(\.self) + (senders?.all.map(\.actor) ?? [])
    }

    private func startNode(in kept: KeptWork, mayMend: Bool = true, mayDiscard: Bool = true) async throws -> RunningNode
    {
        let anyPort = HostPort(host: "127.0.0.1", port: 0)
        var configuration = NodeConfiguration(
            dataFolder: kept.nodeFolder, name: "check", http: anyPort, peer: anyPort, shards: 1, replicas: 1,
            insecureHTTP: true)
        configuration.isPrivate = true
        configuration.memory = NodeConfiguration.fixedMemory + Self.cacheMiB
        do {
            // A fault of the node ends the check, and is reported then.
            return try await RunningNode.start(
                configuration, logger: Logger(label: "check") { _ in SwiftLogNoOpLogHandler() })
        } catch StoreError.corrupt(let file, _) where mayDiscard {
            if mayMend, mend(file, in: kept) { return try await startNode(in: kept, mayMend: false) }
            // Unlike --fresh, this keeps a group's pages, which may have cost money.
            if !plan.json {
                Terminal.printError("the saved work in \(file) is damaged, so the look-ups start again")
            }
            try FileManager.default.removeItem(atPath: kept.nodeFolder)
            return try await startNode(in: kept, mayMend: false, mayDiscard: false)
        } catch {
            throw CommandFailure("cannot open the saved work (\(error.inWords)); give --fresh to start again")
        }
    }

    /// Does what a node advises its operator for a damaged file, if that keeps answers. Returns whether it has.
    private func mend(_ file: String, in kept: KeptWork) -> Bool {
        if file.hasSuffix("-sums"), unlink(file) == 0 {
            if !plan.json {
                Terminal.printError("\(file) is damaged, so the saved work is used without proof; --fresh starts again")
            }
            return true
        }
        return file.hasSuffix("/node.db-wal")
            && (try? Recovery.run(kept.nodeFolder, gone: nil, at: Wording.time(Date()))) != nil
    }

    private func work(in node: RunningNode, keptIn kept: KeptWork) async throws -> CheckSummary {
        try await CheckCrew.prepare(for: plan, socket: node.socket)
        let datasets: [CheckDatasets] = try await store(in: node.datasets)
        var progress = DatasetProgress()
        for case let part? in try await node.datasets.progress(of: datasets.map(\.main)) { progress.add(part) }
        let crew = try await CheckCrew(
            plan, columns: file.source.origin.isFile ? columns.map(\.input.heading) : [], socket: node.socket,
            datasets: datasets, progress: progress)
        let restart: String? = file.source.origin.isFile ? kept.replaceEarlierWork(on: source.file) : nil
        let resumption: String? =
            try await crew.earlierWork().map { kept.announcement(of: $0) } ?? (plan.fresh ? nil : restart)
        if let resumption, !plan.json { Terminal.printError(resumption) }
        // Ask before the signal handler is installed, so that Ctrl-C still ends the prompt.
        try crew.confirmCost()
        return try await StopSignals.cancelling(or: CommandFailure.interrupted) {
            let ending: CheckCrew.Ending = try await crew.work { try await seeds(of: datasets) }
            try Task.checkCancellation()
            if let reason = ending.unreachable, !file.isPaidFor, await !hasAnswers(node) {
                throw CommandFailure("nothing was checked, and nothing is written: \(reason)")
            }
            var summary: CheckSummary = try await write(from: datasets, after: ending)
            if let text = file.resumption ?? resumption, plan.json { summary.closingWarnings.append(text) }
            // The next run reuses the verdicts. It reuses ties only after an interruption.
            for column in datasets where !summary.isAnswered { try await column.forgetTies() }
            return summary
        }
    }

    private func store(in access: DatasetAccess) async throws -> [CheckDatasets] {
        Terminal.progress("reading \(file.source.origin.isFile ? source.file : "the rows")")
        defer { Terminal.endProgress() }
        var datasets: [CheckDatasets] = []
        for column in columns {
            guard let name = DatasetName(datasets.isEmpty ? "check" : "check-\(datasets.count)") else {
                preconditionFailure("check is a valid name")
            }
            var upload = DatasetUpload(name: name, questions: source.questions)
            upload.title =
                file.group?.title
                ?? (file.source.origin.isFile ? URL(filePath: source.name).lastPathComponent : "Accounts")
            upload.settings.maxConnections = plan.maxConnections
            upload.settings.details = source.details ? true : nil
            datasets.append(
                try await CheckDatasets(
                    of: column.input, keeping: column.answers, senders: senders, upload: upload, in: access))
        }
        return datasets
    }

    private func hasAnswers(_ node: RunningNode) async -> Bool {
        // If the node cannot be asked, keep its work.
        guard (try? await node.datasets.acceptedResults()) == 0,
            let progress = try? await node.datasets.progress(of: node.datasets.allRecords())
        else { return true }
        // Ties are not counted as results, so look at the datasets too.
        return progress.contains { $0?.accounts(where: \.isDone) ?? 0 > 0 }
    }

    /// The names from which a crawl starts.
    private func seeds(of datasets: [CheckDatasets]) async throws -> [ScreenName] {
        var names: [ScreenName] = []
        for column in datasets {
            var rows = DatasetRows(of: column.main, contacts: .omitted, with: column.access)
            while let page = try await rows.next() { names += page.compactMap(\.row.answer?.user.screenName) }
        }
        return names
    }

    private func write(from datasets: [CheckDatasets], after ending: CheckCrew.Ending) async throws -> CheckSummary {
        Terminal.endProgress()
        var summaries: [CheckSummary] = []
        var answers: [RowAnswers] = []
        let marks = try await ContactMarks(in: columns.map(\.input))
        for (column, stored) in zip(columns, datasets) {
            let dataset: Dataset? = try await stored.access.summaries(of: [stored.main]).first
            summaries.append(CheckSummary(plan, of: file, layout: column.input.layout, dataset: dataset))
            answers.append(
                RowAnswers(
                    plan, for: column.input, from: stored, keeping: column.answers, senders: senders, marks: marks,
                    exclusions: file.exclusions,
                    after: ending))
        }
        // Write the graph first: the table may replace the input, and saved work is found by the input's contents.
        if let graph {
            var follows = FollowGraph(of: datasets[0].main, withAllLists: plan.depth > 0, with: datasets[0].access)
            follows.isWithin = plan.within
            follows.omits = { [exclusions = file.exclusions] in exclusions.cover($0) }
            summaries[0].count(try await graph.write { try await follows.write(plan.graphFormat, to: $0) })
        }
        let input: CheckInput = columns[0].input
        let isShortened: Bool =
            plan.output == nil && !plan.json && !output.isForReading && input.rows > Self.rowsOnTerminal.most
            && isatty(STDOUT_FILENO) == 1
        let place: OutputFile = isShortened ? try temporaryPlace(for: input) : try await self.place(for: input)
        var shown: [AnswerRow] = []
        var replaced: ReplacedTable? = try await ReplacedTable(by: plan)
        defer { replaced?.removeCopyUnlessNeeded() }
        let omissions: CheckOutput.Omissions = try await place.write { write in
            try await output.write(
                answer: { column, row in
                    let answered: AnswerRow = try await answers[column].answer(to: row, counting: &summaries[column])
                    if isShortened, column == 0, shown.count < Self.rowsOnTerminal.first,
                        output.keeps(row, with: answered)
                    {
                        shown.append(answered)
                    }
                    return answered
                }, to: write)
        }
        var summary: CheckSummary = summaries[0]
        summary.otherColumns = summaries.count > 1 ? Array(summaries.dropFirst()) : nil
        if plan.filter.leavesRowsOut || !source.exceptions.isEmpty { summary.rowsWritten = omissions.remaining }
        summary.doubtfulLeftOut = omissions.doubtful
        summary.doNotContactLeftOut = omissions.marked
        if plan.filter.notContacted {
            summary.contactedLeftOut = omissions.contacted
        } else if plan.filter.only != nil {
            summary.contacted = omissions.contacted
        }
        if plan.filter.notContacted, input.layout.contactedColumns.isEmpty {
            summary.closingWarnings.append(
                "--not-contacted found no column contactedAt; check the table in which you record your contacts under "
                    + "that heading")
        }
        if let warning = await replaced?.compareWithNewTable(madeFrom: input.file) {
            summary.oldTable = replaced?.copy
            summary.closingWarnings.append(warning)
        }
        let leftOut: [AccountSet] = columns.map(\.input.exceptedAccounts) + answers.map(\.exceptedAccounts)
        summary.exceptLeftOut = source.exceptions.isEmpty ? nil : input.excepted + omissions.excepted
        summary.notes = output.repairs + file.exclusions.notes(afterLeavingOut: leftOut) + notes(on: place, omissions)
        summary.isBrief = output.isForReading && source.exceptions.isEmpty
        summary.remarks = ending.remarks
        summary.unreadLists += ending.unreadLists
        summary.advice = output.advice
        if place.path != table.path { summary.output = place.path }
        if isShortened {
            Terminal.put(ReadableAnswers(to: source).text(of: shown, accountColumn: input.layout.accountColumn))
            summary.advice =
                "a terminal shows only the first rows, and that file is removed after a week; -o FILE names your own"
        } else if place.path != table.path {
            summary.advice = "\(source.file) has changed since the check began, so the answers are in another file"
        }
        return summary
    }

    private func notes(on place: OutputFile, _ omissions: CheckOutput.Omissions) -> [String] {
        var notes: [String] = []
        if let first = omissions.firstRepeated {
            notes.append(
                "the new table has \(Wording.count(omissions.repeated, "row")) with the accountID of an earlier row. "
                    + "Write to each person only once. For example, search the table for \(first.text)")
        }
        if omissions.texts > 0 {
            notes.append(
                "the file's code page, \(columns[0].input.layout.notes.encoding ?? ""), cannot hold the name or bio of "
                    + "\(Wording.count(omissions.texts, "new row")), so those cells are empty; save it as UTF-8 or .xlsx"
            )
        }
        if let lock = place.spreadsheetLock, let path = place.path {
            notes.append(
                "the lock file \(lock) shows that a spreadsheet program has \(path) open; close it there without "
                    + "saving, and open it again, or the old answers will replace these")
        }
        return notes
    }

    /// A file for a table that is too long for the terminal. It expires like saved work.
    private func temporaryPlace(for input: CheckInput) throws -> OutputFile {
        let folder = try KeptWork(in: KeptWork.parent(), contents: input.digest, terms: ["table"], isFresh: true)
        let ending: String = plan.isLikeInput && input.layout.shape.isJSONLines ? "ndjson" : "csv"
        return try OutputFile("\(folder.path)/answers.\(ending)", isPrivate: true)
    }

    /// Where the table goes. If the input was edited during the check, it is not overwritten.
    private func place(for input: CheckInput) async throws -> OutputFile {
        guard plan.writesOverInput, let now = try? await CheckInput.digest(ofFiles: [source.file]), now != input.digest
        else { return table }
        return try OutputFile(OutputFile.freePath(beside: source.file, adding: "answers"), isPrivate: true)
    }
}

extension SourceFile {
    /// Whether reading its rows has cost money. They are then written even if no further look-up succeeds.
    fileprivate var isPaidFor: Bool {
        source.origin.groups?.platform.definition.terms.centsPerUser ?? 0 > 0
    }
}
