import ArgumentParser
import CheckClient
import Checks
import Foundation
import Logging
import Node
import Tables

/// One run of `dmcheck check`: a private node with one shard, the file as its dataset, and a volunteer for each
/// platform.
struct CheckRun: Sendable {
    /// The file, and what becomes of it.
    private struct Job: Sendable {
        let input: CheckInput
        let output: CheckOutput
        let answers: KeptAnswers
    }

    private let command: CheckCommand
    private let file: SourceFile
    private let merged: TableUpdate.Merged?
    private let senders: Senders?
    private let table: OutputFile
    private let graph: OutputFile?

    private var source: DatasetSource { command.source }

    /// Whether the rows are a group's pages, and not the owner's.
    private var isOfPages: Bool { file.group != nil && merged == nil }

    init(_ command: CheckCommand, of file: SourceFile, merged: TableUpdate.Merged?, senders: Senders?) throws {
        (self.merged, self.senders) = (merged, senders)
        (self.command, self.file) = (command, file)
        table = try OutputFile(command.output)
        graph = try command.graph.map { try OutputFile($0) }
    }

    func run() async throws -> CheckSummary {
        let parent: String = try KeptWork.parent()
        let readAfter: Timestamp? = isOfPages ? Timestamp(milliseconds: 0) : merged?.readAfter
        var answers = KeptAnswers(command, readAfter: readAfter, now: Timestamp(Date()))
        let input = try await CheckInput(source, merged: merged, scratchFolder: parent) { answers.count($0) }
        answers.finish()
        let job = Job(input: input, output: try await CheckOutput(command, input, of: file.origin), answers: answers)
        let kept = try KeptWork(in: parent, contents: input.digest, terms: terms(of: input), isFresh: command.fresh)
        let node: RunningNode = try await startNode(in: kept)
        let result: Result<CheckSummary, any Error>
        do {
            result = .success(try await work(on: job, in: node))
        } catch {
            result = .failure(error)
        }
        let hasAnswers: Bool = await hasAnswers(node)
        do { try await node.stop() } catch {
            throw CommandFailure("\(error); the same command goes on where it stopped, and --fresh starts again")
        }
        if !hasAnswers || (try? result.get())?.isAnswered == true {
            kept.remove()
        } else if case .success(let summary) = result, command.writesOverInput, summary.output == command.output {
            kept.pass(to: try await CheckInput.digest(ofFile: source.file))
        }
        return try result.get()
    }

    /// What makes a check of the same contents another one.
    private func terms(of input: CheckInput) -> [String] {
        let path: String? = source.column.flatMap { $0.contains(".") ? $0 : nil }
        let choices: [String?] = [
            path, source.idColumn, source.encoding, command.maxAge.map { "\($0.seconds)s" },
            source.details ? "details" : nil, merged?.reading,
        ]
        return source.questions.map(\.rawValue) + [
            "\(input.layout.accountColumn)", source.sheet ?? "", "\(command.depth)", "\(command.maxConnections)",
        ] + choices.compactMap(\.self) + (senders?.all.map(\.actor) ?? [])
    }

    private func startNode(in kept: KeptWork) async throws -> RunningNode {
        let anyPort = HostPort(host: "127.0.0.1", port: 0)
        var configuration = NodeConfiguration(
            dataFolder: kept.nodeFolder, name: "check", http: anyPort, peer: anyPort, shards: 1, replicas: 1,
            insecureHTTP: true)
        configuration.isPrivate = true
        // Rows are written and read in their order, so a larger page cache would only fill with pages that are used once.
        configuration.memory = CommonLimits.memoryBudgets.lowerBound
        do {
            // A fault of the node ends the check, and is reported then.
            return try await RunningNode.start(
                configuration, logger: Logger(label: "check") { _ in SwiftLogNoOpLogHandler() })
        } catch {
            throw CommandFailure("cannot open the kept work (\(error)); --fresh starts again")
        }
    }

    private func work(on job: Job, in node: RunningNode) async throws -> CheckSummary {
        try await CheckCrew.prepare(for: command, socket: node.socket)
        let datasets: CheckDatasets = try await datasets(of: job, in: node.datasets)
        let record: DatasetRecord = datasets.main
        let progress: DatasetProgress = try await node.datasets.progress(of: [record]).first.flatMap(\.self) ?? .init()
        var summary = CheckSummary(command, of: file, layout: job.input.layout, progress: progress)
        let crew = try await CheckCrew(
            command, column: file.origin.isFile ? summary.column : nil, socket: node.socket, datasets: datasets,
            progress: progress)
        summary.isBrief = job.output.isForReading
        if !command.json, progress.accounts(where: \.isDone) > 0 {
            Terminal.printError("going on: \(progress.accounts(where: \.isDone)) accounts are answered already")
        }
        // Asked before Ctrl-C gets its own handling, so that it ends the question.
        try crew.confirmCost()
        summary = try await StopSignals.cancelling(or: .interrupted) { [summary] in
            var summary = summary
            let ending: CheckCrew.Ending = try await crew.work { try await seeds(of: record, in: node.datasets) }
            try Task.checkCancellation()
            if let reason = ending.unreachable, await !hasAnswers(node) {
                throw CommandFailure("nothing was checked, and nothing is written: \(reason)")
            }
            // Two names may have turned out to be one account.
            for dataset in try await node.datasets.summaries(of: [record]) { summary.take(dataset) }
            summary.remarks = ending.remarks
            summary.unreadLists = ending.unreadLists
            summary.advice = job.output.advice
            try await write(job, from: datasets, after: ending, counting: &summary)
            // The work is kept for what is missing, but ties only through an interruption.
            if !summary.isAnswered { try await datasets.forgetTies() }
            return summary
        }
        return summary
    }

    private func datasets(of job: Job, in access: DatasetAccess) async throws -> CheckDatasets {
        guard let name = DatasetName("check") else { preconditionFailure("check is a valid name") }
        var upload = DatasetUpload(name: name, questions: source.questions)
        upload.choices = source.choices
        upload.title =
            file.group?.title ?? (file.origin.isFile ? URL(filePath: source.name).lastPathComponent : "Accounts")
        upload.settings.maxConnections = command.maxConnections
        upload.settings.details = source.details ? true : nil
        Terminal.progress("reading \(file.origin.isFile ? source.file : "the rows")")
        defer { Terminal.endProgress() }
        return try await CheckDatasets(
            of: job.input, keeping: job.answers, senders: senders, upload: upload, in: access)
    }

    private func hasAnswers(_ node: RunningNode) async -> Bool {
        // In doubt, work is kept.
        guard (try? await node.datasets.acceptedResults()) == 0,
            let progress = try? await node.datasets.progress(of: node.datasets.allRecords())
        else { return true }
        // Ties are no results.
        return progress.contains { $0?.accounts(where: \.isDone) ?? 0 > 0 }
    }

    /// The names from which a crawl starts.
    private func seeds(of record: DatasetRecord, in access: DatasetAccess) async throws -> [ScreenName] {
        var rows = DatasetRows(of: record, with: access)
        var names: [ScreenName] = []
        while let page = try await rows.next() { names += page.compactMap(\.row.answer?.user.screenName) }
        return names
    }

    private func write(
        _ job: Job, from datasets: CheckDatasets, after ending: CheckCrew.Ending,
        counting summary: inout CheckSummary
    ) async throws {
        Terminal.endProgress()
        // The graph comes first, because the table may replace the input, and with it the way to this work.
        if let graph {
            var follows = FollowGraph(of: datasets.main, withAllLists: command.depth > 0, with: datasets.access)
            follows.isWithin = command.within
            summary.follows = try await graph.write { try await follows.write(command.graphFormat(), to: $0) }
        }
        var answers = RowAnswers(
            command, from: datasets, keeping: job.answers, after: ending, isGroup: isOfPages)
        let place: OutputFile = try await self.place(for: job.input)
        try await place.write {
            try await job.output.write(answer: { try await answers.answer(to: $0, counting: &summary) }, to: $0)
        }
        if place.path != table.path {
            summary.output = place.path
            summary.advice = "\(source.file) has changed since the check began, so the answers are in another file"
        }
    }

    /// Where the table goes. What somebody has typed into the input meanwhile is not written over.
    private func place(for input: CheckInput) async throws -> OutputFile {
        guard command.writesOverInput, let now = try? await CheckInput.digest(ofFile: source.file), now != input.digest
        else { return table }
        let url = URL(filePath: source.file)
        let stem: String = "\(url.deletingPathExtension().relativePath)-answers"
        var (path, number): (String, Int) = ("\(stem).\(url.pathExtension)", 1)
        while FileManager.default.fileExists(atPath: path) {
            number += 1
            path = "\(stem)-\(number).\(url.pathExtension)"
        }
        return try OutputFile(path, isPrivate: true)
    }
}
