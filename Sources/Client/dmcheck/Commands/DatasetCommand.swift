import ArgumentParser
import CheckClient
import CommandIO
import Datasets
import Foundation
import LocalCheck
import Node
import Tables
import Values

import struct ShardMessages.DatasetGroup

struct DatasetCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "dataset", abstract: "Have volunteers check a spreadsheet, and get it back with the answers.",
        discussion: """
            A dataset is a named table with its own columns and questions. Only operators see its columns. An account \
            is looked up once, even if it appears in many rows and datasets.
            """,
        subcommands: [
            Add.self, Change.self, List.self, Show.self, Export.self, Graph.self, Changes.self, Recheck.self, Note.self,
            Delete.self,
        ])

    struct Change: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Change a dataset's questions, senders, groups, schedule or limits.")

        @Argument(help: "The dataset.")
        var name: String

        @Option(
            name: .customLong("ask"),
            help: ArgumentHelp(
                "Questions to add, separated by commas: dm, followings, followers.", valueName: "questions"))
        private var questionLists: [String] = []

        @Flag(inversion: .prefixedNo, help: "Keep each account's name, bio and counts, or erase them.")
        var details: Bool?

        @Option(
            name: .customLong("from"),
            help: ArgumentHelp(
                "Who will write: up to \(CommonLimits.senders) accounts on Bluesky, with commas.",
                valueName: "accounts|none"))
        private var senderLists: [String] = []

        @Option(
            name: .customLong("source"),
            help: ArgumentHelp(
                "A group on Bluesky that each recheck reads again. Repeat it for several.", valueName: "link|none"))
        var sources: [String] = []

        @OptionGroup var terms: TermOptions
        @OptionGroup var cluster: ClusterOptions

        private var ask: String? { questionLists.commaList }
        private var from: String? { senderLists.commaList }
        private var source: String? { sources.isEmpty ? nil : sources.joined(separator: " ") }

        func validate() throws {
            if let ask { try DatasetSource.requireQuestions(in: ask) }
            try DatasetSource.requireSenders(in: from, isForDataset: true)
            do { if let source { _ = try DatasetGroup(links: source) } } catch {
                throw ValidationError("--source \(error).")
            }
            guard [ask, from, source].allSatisfy({ $0 == nil }), terms.maxConnections == nil, terms.maxAge == nil,
                terms.every == nil, details == nil
            else { return }
            throw ValidationError(
                "Give at least one of --ask, --from, --source, --details, --max-connections, --max-age and --every.")
        }

        func run() async throws {
            var change: ChangeDataset = .empty
            change.ask = ask
            change.maxConnections = terms.maxConnections
            change.maxAgeSeconds = terms.maxAge?.seconds
            change.everySeconds = terms.every?.seconds
            change.details = details
            change.from = from
            change.source = source
            let answer: Verbatim<Dataset> = try await cluster.answer(
                to: .changeDataset(name, change), while: "changing")
            Terminal.output(cluster.json ? try answer.json.line : await answer.value.text(for: cluster))
            guard source != nil, answer.value.sources?.count ?? 0 > 1, answer.value.columns.contains("groups") else {
                return
            }
            Terminal.printError(
                "dmcheck: the dataset's own column groups stays as it is, and rechecks renew dmcheck_groups. If check has "
                    + "written that column, add the file again with --replace, which makes them one")
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "list", abstract: "List the datasets.")

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let table = TextTable("NAME", "QUESTIONS", "ROWS", "ACCOUNTS", "DONE", "FAILED", "WAITING", "TITLE")
            try await cluster.list(.datasets, table) {
                let counts: [Int] = [$0.rows, $0.accounts, $0.done, $0.failed, $0.waiting]
                return [$0.name, $0.questions.joined(separator: ",")] + counts.map(String.init) + [$0.title]
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "show",
            abstract: "Show a dataset's progress, and why it waits.")

        @Argument(help: "The dataset.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            guard !cluster.json else { return Terminal.output(try await cluster.answer(to: .dataset(name)).json.line) }
            async let look = MadeUpRows.FirstLook(at: name, in: cluster)
            let dataset: Dataset = try await cluster.answer(to: .dataset(name)).value
            Terminal.output(await dataset.text(for: cluster))
            if let notice = await MadeUpRows(cluster: cluster, dataset: dataset).notice(after: look) {
                Terminal.output(notice)
            }
        }
    }

    struct Export: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "export",
            abstract: "Write the dataset's rows with the answers beside them.")

        @Argument(help: "The dataset.")
        var name: String

        @OptionGroup var file: DownloadOptions

        @Option(help: "The format (csv).")
        var format: TableFormat?

        @OptionGroup var verdicts: VerdictChoice

        @Option(help: PointInTime.help("Keep only the rows whose verdict has changed since"))
        var changedSince: PointInTime?

        @Flag(help: "Leave out accounts that were contacted in any dataset, or are set to \"do not contact\".")
        var notContacted: Bool = false

        @OptionGroup var cluster: ClusterOptions

        func validate() throws { _ = try cluster.tableFormat(format, for: file.output) }

        func run() async throws {
            let chosen: TableFormat = try cluster.tableFormat(format, for: file.output)
            let call = CheckClient.Call.exportDataset(
                name, format: chosen.rawValue, only: verdicts.only,
                changedSince: changedSince?.text, notContacted: notContacted)
            let (dataset, counts) = try await cluster.download(call, of: name, to: file, withCounts: true) {
                .answers(source(of: $0, as: chosen, from: $1))
            }
            if let counts { await MadeUpRows(cluster: cluster, dataset: dataset).report(counts, as: "exported row") }
            let leftOut: [String] = counts?.leftOut.phrases ?? []
            if !leftOut.isEmpty { Terminal.printError("left out: \(leftOut.joined(separator: ", "))") }
            guard notContacted || verdicts.filter.isWorkList else { return }
            let named: [String] = (dataset.refused ?? []).filter { $0 != RecordPlaces.nowhere }.map(TableError.quoted)
            Terminal.printError(
                "refusals: those that any dataset has marked doNotContact"
                    + (named.isEmpty ? "" : ", in this one's file also by \(named.joined(separator: ", "))"))
        }

        private func source(of dataset: Dataset, as format: TableFormat, from client: ClusterClient) -> AnswerSource {
            var filter: RowFilter = verdicts.filter
            filter.notContacted = notContacted
            // An earlier export was made with an earlier date.
            filter.changedSince = changedSince == nil ? nil : .never
            return AnswerSource(accountHeading: dataset.accountColumn, filter: filter) { write in
                try await client.save(
                    .exportDataset(name, format: format.rawValue, only: nil, changedSince: nil), with: write)
            }
        }
    }

    struct Graph: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "graph",
            abstract: "Write who follows whom, using the follow lists of the dataset's accounts.",
            discussion: "An edge goes from the follower to the followed. GraphML opens in Gephi, igraph and networkx.")

        @Argument(help: "The dataset.")
        var name: String

        @OptionGroup var file: DownloadOptions

        @Option(help: "The format (graphml).")
        var format: GraphFormat?

        @Option(help: PointInTime.help("The graph as it was at this time"))
        var asOf: PointInTime?

        @Flag(help: "Keep only the dataset's own accounts.")
        var within: Bool = false

        @OptionGroup var columns: GraphColumnChoice
        @OptionGroup var cluster: ClusterOptions

        private func chosenFormat() throws -> GraphFormat {
            try .chosen(format, for: file.output, option: "-o", usual: cluster.json ? .ndjson : .graphml)
        }

        func validate() throws { _ = try chosenFormat() }

        func run() async throws {
            let chosen: GraphFormat = try chosenFormat()
            let call = CheckClient.Call.datasetGraph(
                name, format: chosen.rawValue, asOf: asOf?.text, within: within, columns: columns.headings.commaList)
            let (dataset, counts) = try await cluster.download(call, of: name, to: file, withCounts: true) { _, _ in
                .graph(chosen)
            }
            if dataset.questions == ["dm"] {
                Terminal.printError(
                    "dmcheck: the dataset does not ask for lists, so edges are missing; run \"dmcheck dataset set "
                        + "\(name) --ask followings\"")
            }
            asOf?.explainAsOf(missing: counts?.follows == 0 ? "follows" : nil)
            if let advice = dataset.skippedListsAdvice { Terminal.printError("dmcheck: \(advice)") }
            if let counts { await MadeUpRows(cluster: cluster, dataset: dataset).report(counts, as: "row") }
        }
    }

    struct Changes: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "changes",
            abstract: "Write what has changed: verdicts, names, follows and unfollows.",
            discussion:
                "The columns are at, account, change, from, to and accountID. A follow goes from the follower to the followed."
        )

        @Argument(help: "The dataset.")
        var name: String

        @OptionGroup var file: DownloadOptions

        @Option(help: "The format (csv).")
        var format: TableFormat?

        @Option(help: PointInTime.help("Not only between the last two checks: show all changes since"))
        var since: PointInTime?

        @OptionGroup var cluster: ClusterOptions

        func validate() throws { _ = try cluster.tableFormat(format, for: file.output) }

        func run() async throws {
            let chosen: TableFormat = try cluster.tableFormat(format, for: file.output)
            try await cluster.download(
                .datasetChanges(name, format: chosen.rawValue, since: since?.text), of: name, to: file
            ) { _, _ in .changes }
        }
    }

    struct Recheck: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "recheck",
            abstract: "Check the dataset's accounts again. Their answers stay until new ones come.")

        @Argument(help: "The dataset.")
        var name: String

        @Option(
            help: ArgumentHelp("Keep the answers that are younger than this: 90s, 15m, 12h, 30d.", valueName: "age"))
        var olderThan: LengthOfTime?

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let answer: Verbatim<RecheckOutcome> = try await cluster.answer(
                to: .recheckDataset(name, olderThanSeconds: olderThan?.seconds), while: "rechecking")
            let facts: String = TextTable.facts([
                ("queued again", "\(answer.value.requeued)"), ("already under way", "\(answer.value.running)"),
            ])
            Terminal.output(cluster.json ? try answer.json.line : facts)
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "delete",
            abstract:
                "Erase a dataset's rows, contact dates and notes, and cancel its waiting tasks. Accounts and results stay."
        )

        @Argument(help: "The dataset.")
        var name: String

        @Flag(help: "Delete it even if it has contacts or notes.")
        var force: Bool = false

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            do {
                try await erase(force: force)
            } catch ClientError.refused(let problem) where problem.field == "force" {
                let detail: String = problem.detail ?? ""
                guard isatty(STDIN_FILENO) == 1, Terminal.isWatched else { throw WrongUsage(detail) }
                guard Terminal.agrees(to: "\(problem.reasons?.first ?? detail). Delete it?") else {
                    throw CommandFailure("the dataset \(name) stays")
                }
                try await erase(force: true)
            }
        }

        private func erase(force: Bool) async throws {
            let answer: Verbatim<Done> = try await cluster.answer(
                to: .deleteDataset(name, force: force), while: "erasing")
            Terminal.output(cluster.json ? try answer.json.line : "erased the dataset \(name)")
        }
    }
}

/// The options for how fresh and how complete a dataset's answers must be.
struct TermOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Skip lists longer than this, and flag them listSkipped (default: 50000; on X, the service's limit).",
            valueName: "n"))
    var maxConnections: Int?

    @Option(
        help: ArgumentHelp(
            "Recheck answers older than this: 0s, 12h, 30d (default: 7d; on X, 30d).", valueName: "age"))
    var maxAge: LengthOfTime?

    @Option(
        help: ArgumentHelp("Recheck the dataset at this interval; the default, 0, means never.", valueName: "duration"))
    var every: LengthOfTime?

    func validate() throws {
        guard (1...CommonLimits.longestList).contains(maxConnections ?? 1) else {
            throw ValidationError("--max-connections must be 1 to \(CommonLimits.longestList).")
        }
        guard [maxAge, every].allSatisfy({ $0?.seconds ?? 0 <= Int32.max }) else {
            throw ValidationError("--max-age and --every are at most \(Int32.max / 86_400)d.")
        }
    }
}

extension ClusterOptions {
    fileprivate func tableFormat(_ format: TableFormat?, for output: String?) throws -> TableFormat {
        let chosen: TableFormat = try .chosen(format, for: output, option: "-o", usual: json ? .ndjson : .csv)
        guard chosen == .xlsx, output == nil, isatty(STDOUT_FILENO) == 1 else { return chosen }
        throw ValidationError("A workbook cannot be shown on a terminal; give -o FILE.xlsx.")
    }
}
