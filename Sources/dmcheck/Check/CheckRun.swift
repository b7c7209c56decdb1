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
    private let command: CheckCommand
    private let table: OutputFile
    private let graph: OutputFile?

    private var source: DatasetSource { command.source }

    init(_ command: CheckCommand) throws {
        self.command = command
        table = try OutputFile(command.output)
        graph = try command.graph.map { try OutputFile($0) }
    }

    /// - Throws: `interrupted` after Ctrl-C; another failure if not every account has its answer.
    func run(or interrupted: CommandFailure) async throws {
        let parent: String = try KeptWork.parent()
        let input = try await CheckInput(source, scratchFolder: parent)
        guard !command.writesOverInput || input.layout.otherSheets == 0 else {
            throw ValidationError("\(source.file) has other sheets, which would be lost; give -o another file.")
        }
        guard !command.writesOverInput || !input.layout.hasLinks else {
            throw ValidationError(
                "the accounts of \(source.file) are links, which would be lost; give -o another file.")
        }
        if !command.json { Terminal.printError(CheckSummary.choice(in: input.layout)) }
        let terms: [String] =
            source.questions.map(\.rawValue) + [
                "\(input.layout.accountColumn)", source.sheet ?? "", "\(command.depth)", "\(command.maxConnections)",
            ]
        let kept = try KeptWork(in: parent, contents: input.digest, terms: terms, isFresh: command.fresh)
        let node: RunningNode = try await startNode(in: kept)
        let result: Result<CheckSummary, any Error>
        do {
            result = .success(try await work(on: input, in: node, or: interrupted))
        } catch {
            result = .failure(error)
        }
        let hasAnswers: Bool = await hasAnswers(node)
        do { try await node.stop() } catch {
            throw CommandFailure("\(error); the same command goes on where it stopped, and --fresh starts again")
        }
        if !hasAnswers || (try? result.get())?.isComplete == true {
            kept.remove()
        } else if case .success = result, command.writesOverInput {
            kept.pass(to: try await CheckInput.digest(ofFile: source.file))
        }
        try result.get().show(asJSON: command.json, onStandardOutput: table.path != nil)
    }

    private func startNode(in kept: KeptWork) async throws -> RunningNode {
        let anyPort = HostPort(host: "127.0.0.1", port: 0)
        var configuration = NodeConfiguration(
            dataFolder: kept.nodeFolder, name: "check", http: anyPort, peer: anyPort, shards: 1, replicas: 1,
            insecureHTTP: true)
        configuration.isPrivate = true
        do {
            // A fault of the node ends the check, and is reported then.
            return try await RunningNode.start(
                configuration, logger: Logger(label: "check") { _ in SwiftLogNoOpLogHandler() })
        } catch {
            throw CommandFailure("cannot open the kept work (\(error)); --fresh starts again")
        }
    }

    private func work(on input: CheckInput, in node: RunningNode, or interrupted: CommandFailure) async throws
        -> CheckSummary
    {
        let record: DatasetRecord = try await dataset(of: input, in: node.datasets)
        let progress: DatasetProgress = try await node.datasets.progress(of: [record]).first.flatMap(\.self) ?? .init()
        let crew = try CheckCrew(command, socket: node.socket, progress: progress)
        var summary = CheckSummary(command, column: record.headings[record.accountColumn], progress: progress)
        if !command.json, progress.accounts(where: \.isDone) > 0 {
            Terminal.printError("going on: \(progress.accounts(where: \.isDone)) accounts are answered already")
        }
        // Asked before Ctrl-C gets its own handling, so that it ends the question.
        try crew.confirmCost()
        summary = try await StopSignals.cancelling(or: interrupted) { [summary] in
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
            try await write(record, from: node.datasets, failed: ending.failed, counting: &summary)
            return summary
        }
        return summary
    }

    /// The dataset of an earlier run, or a new one.
    private func dataset(of input: CheckInput, in access: DatasetAccess) async throws -> DatasetRecord {
        if let record = try await access.onlyDataset() { return record }
        guard let name = DatasetName("check") else { preconditionFailure("check is a valid name") }
        var upload = DatasetUpload(name: name, questions: source.questions)
        (upload.column, upload.sheet) = (source.column, source.sheet)
        upload.settings.maxConnections = command.maxConnections
        Terminal.progress("reading \(source.file)")
        defer { Terminal.endProgress() }
        try await upload.store(input.contents(), with: access)
        return try await access.record(named: name)
    }

    private func hasAnswers(_ node: RunningNode) async -> Bool {
        // In doubt, work is kept.
        (try? await node.datasets.acceptedResults()).map { $0 > 0 } ?? true
    }

    /// The names from which a crawl starts.
    private func seeds(of record: DatasetRecord, in access: DatasetAccess) async throws -> [ScreenName] {
        var rows = DatasetRows(of: record, with: access)
        var names: [ScreenName] = []
        while let page = try await rows.next() { names += page.compactMap(\.row.answer?.user.screenName) }
        return names
    }

    private func write(
        _ record: DatasetRecord, from access: DatasetAccess, failed: Set<String>, counting summary: inout CheckSummary
    ) async throws {
        Terminal.endProgress()
        let format: TableFormat = try command.tableFormat()
        // The graph comes first, because the table may replace the input, and with it the way to this work.
        if let graph {
            var follows = FollowGraph(of: record, withAllLists: command.depth > 0, with: access)
            follows.isWithin = command.within
            summary.follows = try await graph.write { try await follows.write(command.graphFormat(), to: $0) }
        }
        try await table.write { write in
            try await DatasetRows(of: record, with: access).writeTable(
                format, sheet: command.writesOverInput ? source.sheet : nil, keeping: command.verdicts.filter,
                inspect: { row in
                    if let name = row.answer?.user.screenName, row.flags.contains(.notChecked),
                        failed.contains(name.withoutVariant.folded.lowercased())
                    {
                        row.answer?.flags.remove(.notChecked)
                        row.answer?.flags.insert(.failed)
                    }
                    summary.count(row)
                }, to: write)
        }
    }
}
