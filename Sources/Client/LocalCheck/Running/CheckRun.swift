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
    private static let rowsOnTerminal: Int = 50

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
    init(
        _ plan: CheckPlan, of file: SourceFile, groupInput: CheckInput?, to outputs: CheckFiles,
        senders: () async throws -> Senders?
    ) async throws {
        self.plan = plan
        self.file = file
        table = outputs.table
        graph = outputs.graph
        columns = try await Self.readColumns(for: plan, of: file, groupInput: groupInput)
        if let groupInput { try plan.requireGraphColumns(in: groupInput.layout) }
        output = try await CheckOutput(plan, columns.map(\.input), of: file.source.origin, without: file.exclusions)
        self.senders = try await senders()
    }

    func run() async throws -> CheckSummary {
        let kept: KeptWork = try openKeptWork()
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
        } else if case .success = result, plan.writesOverInput {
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

    private func openKeptWork() throws -> KeptWork {
        let (parent, contents): (String, [UInt8]) = (try KeptWork.parent(), columns[0].input.digest)
        // Releases up to 0.10.0 read a code page without the option, and kept the work under terms without it.
        let candidates: [[String]] = [source.choices.encoding, nil].map { encoding in
            columns.flatMap { terms(of: $0.input, encoding: encoding) }
        }
        let begun: [String]? = candidates.first { KeptWork.exists(in: parent, contents: contents, terms: $0) }
        return try KeptWork(in: parent, contents: contents, terms: begun ?? candidates[0], isFresh: plan.fresh)
    }

    /// The options that invalidate saved work.
    private func terms(of input: CheckInput, encoding: String?) -> [String] {
        let path: String? = input.options.choices.column.flatMap { $0.contains(".") ? $0 : nil }
        let choices: [String?] = [
            path, source.choices.idColumn, encoding, plan.maxAgeSeconds.map { "\($0)s" },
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
                try await RowAnswers(
                    plan, for: column.input, from: stored, keeping: column.answers, senders: senders, marks: marks,
                    exclusions: file.exclusions,
                    after: ending))
        }
        // Write the graph first: the table may replace the input, and saved work is found by the input's contents.
        if let graph {
            var follows = FollowGraph(of: datasets[0].main, withAllLists: plan.depth > 0, with: datasets[0].access)
            follows.isWithin = plan.within
            follows.columns = graphColumns(among: datasets[0].main.headings)
            follows.omits = { [exclusions = file.exclusions] in exclusions.cover($0) }
            summaries[0].count(try await graph.write { try await follows.write(plan.graphFormat, to: $0) })
        }
        let input: CheckInput = columns[0].input
        let isShortened: Bool =
            plan.output == nil && !plan.json && !output.isForReading && input.rows > Self.rowsOnTerminal
            && isatty(STDOUT_FILENO) == 1
        let place: OutputFile = isShortened ? try temporaryPlace(for: input) : table
        let omissions: CheckOutput.Omissions = try await place.write { write in
            try await output.write(
                answer: { column, row in try await answers[column].answer(to: row, counting: &summaries[column]) },
                to: write)
        }
        if !plan.writesOverInput, plan.update == nil { await table.noteWritten() }
        var summary: CheckSummary = summaries[0]
        summary.otherColumns = summaries.count > 1 ? Array(summaries.dropFirst()) : nil
        summary.count(omissions, of: input, for: plan)
        let leftOut: [AccountSet] = columns.map(\.input.exceptedAccounts) + answers.map(\.exceptedAccounts)
        summary.notes = output.repairs + file.exclusions.notes(afterLeavingOut: leftOut) + notes(on: omissions)
        summary.isBrief = output.isForReading && source.exceptions.isEmpty
        summary.remarks = ending.remarks
        summary.unreadLists += ending.unreadLists
        summary.advice = output.advice
        if isShortened {
            summary.output = place.path
            Terminal.put(
                ReadableAnswers(to: source).text(of: omissions.firstRows, accountColumn: input.layout.accountColumn))
            summary.advice =
                "a terminal shows only the first rows, and that file is removed after a week; -o FILE names your own"
        }
        return summary
    }

    /// The columns that the graph has: the named ones, and those that the check itself has made.
    private func graphColumns(among headings: [String]) -> [String] {
        let input: CheckInput = columns[0].input
        return input.isOfPages ? headings : plan.graphColumns + headings.dropFirst(input.layout.headings.count)
    }

    private func notes(on omissions: CheckOutput.Omissions) -> [String] {
        guard omissions.texts > 0 else { return [] }
        return [
            "the file's code page, \(columns[0].input.layout.notes.encoding ?? ""), cannot hold the name or bio of "
                + "\(Wording.count(omissions.texts, "new row")), so those cells are empty; save it as UTF-8 or .xlsx"
        ]
    }

    /// A file for a table that is too long for the terminal. It expires like saved work.
    private func temporaryPlace(for input: CheckInput) throws -> OutputFile {
        let folder = try KeptWork(in: KeptWork.parent(), contents: input.digest, terms: ["table"], isFresh: true)
        let ending: String = plan.isLikeInput && input.layout.shape.isJSONLines ? "ndjson" : "csv"
        return try OutputFile("\(folder.path)/answers.\(ending)", isPrivate: true)
    }
}

extension SourceFile {
    /// Whether reading its rows has cost money. They are then written even if no further look-up succeeds.
    fileprivate var isPaidFor: Bool {
        source.origin.groups?.platform.definition.terms.centsPerUser ?? 0 > 0
    }
}
