import Foundation
import LocalCluster

/// Adds, shows, exports, sorts and counts a large dataset and one of a tenth of its size, each on a new node. The cost must grow with
/// the rows and no faster, and memory must not grow with them.
struct DatasetRun {
    private struct Cost {
        let add: Step
        let export: Step
        let showSeconds: Double
        let nodeMegabytes: Double
        /// The first view, which copies the table; then a sorted one, and one that counts by a column.
        let viewSeconds: [Double]
    }

    /// A command, with the processor time of both the command and the node.
    private struct Step {
        let command: FinishedCommand
        let processorSeconds: Double
    }

    private struct Shown: Decodable {
        let rows: Int
        let waiting: Int
    }

    private struct View: Decodable {
        struct Row: Decodable { let cells: [String] }
        struct Group: Decodable { let rows: Int }

        let rows: [Row]
        let groups: [Group]
    }

    let run: Run

    func measure() async throws -> [Figure] {
        let (rows, tenth) = (run.users, run.users / 10)
        let small = try await cost(of: tenth, on: run.node(1))
        let large = try await cost(of: rows, on: run.node(2))
        let steps = [("add", small.add, large.add), ("export", small.export, large.export)]
        return steps.flatMap { name, small, large in
            [
                Figure(
                    "\(name)Time", large.command.seconds, "s",
                    "dataset \(name), \(rows) rows of \(Limits.datasetColumns) columns"),
                Figure("\(name)Processor", large.processorSeconds, "s", "processor time of the node and the command"),
                Figure("\(name)ProcessorOfTenth", small.processorSeconds, "s", "the same for \(tenth) rows"),
                Figure(
                    "\(name)Growth", large.processorSeconds / small.processorSeconds, "times", goal: .atMost(15),
                    "processor time for ten times the rows"),
                Figure(
                    "\(name)PeakMemory", large.command.peakMegabytes, "MB", goal: .atMost(200),
                    "peak memory of the command"),
            ]
        } + [
            Figure("nodePeakMemory", large.nodeMegabytes, "MB", goal: .atMost(200), "peak memory of the node"),
            Figure("showTime", large.showSeconds, "s", goal: .atMost(1), "dataset show, right after adding"),
            Figure(
                "firstViewOfTenth", small.viewSeconds[0], "s",
                "the console's first view of \(tenth) rows, which copies them"),
            Figure("sortTimeOfTenth", small.viewSeconds[1], "s", goal: .atMost(2), "sorting them"),
            Figure("countTimeOfTenth", small.viewSeconds[2], "s", goal: .atMost(2), "counting them by a column"),
            Figure("firstView", large.viewSeconds[0], "s", "the first view of \(rows) rows"),
            Figure("sortTime", large.viewSeconds[1], "s", "sorting them"),
            Figure("countTime", large.viewSeconds[2], "s", "counting them by a column"),
        ]
    }

    private func cost(of rows: Int, on node: NodeProcess) async throws -> Cost {
        run.note("writing \(rows) rows")
        let names = Names(count: rows).all()
        let sheet = SampleSheet(rows: rows, columns: Limits.datasetColumns) { names[$0] }
        let (input, table) = ("\(run.folder)/people.csv", "\(run.folder)/answers.csv")
        try sheet.write(to: input)
        defer { node.kill() }
        try await run.start(node)
        let add = try await step(["add", input], on: node)
        let show = try await step(["show", "people", "--json"], on: node).command
        let export = try await step(["export", "people", "-o", table], on: node)
        let views: [Double] = try await viewSeconds(of: rows, on: node)
        let peak = Double(node.figures().peakResidentBytes) / 1e6

        run.note("comparing the table")
        let shown = try JSONDecoder().decode(Shown.self, from: show.output)
        guard shown.rows == rows, shown.waiting == rows else { throw LocalFailure("\(rows) rows count as \(shown)") }
        try sheet.compare(withTable: table) { _ in ["verdict": "", "flags": "notChecked"] }
        return Cost(add: add, export: export, showSeconds: show.seconds, nodeMegabytes: peak, viewSeconds: views)
    }

    private func viewSeconds(of rows: Int, on node: NodeProcess) async throws -> [Double] {
        run.note("sorting and counting")
        let connection: OperatorConnection = try await run.connect(node, asOperator: true)
        defer { connection.abandon() }
        var (seconds, views): ([Double], [View]) = ([], [])
        // The column rises with the rows, so each row is the largest so far. That is the most work for a sort.
        for query in ["", "sort=Remark%203&descending=true", "by=Remark%204"] {
            let start: ContinuousClock.Instant = .now
            let answer: HTTPResponse = try await connection.call("GET", "/v1/datasets/people/view?\(query)")
            seconds.append(start.duration(to: .now) / .seconds(1))
            views.append(try JSONDecoder().decode(View.self, from: Data(answer.text.utf8)))
        }
        guard views[1].rows.first?.cells[2] == "\(3 * (rows - 1))", views[2].groups.reduce(0, { $0 + $1.rows }) == rows
        else { throw LocalFailure("the view of \(rows) rows is sorted or counted wrongly") }
        return seconds
    }

    private func step(_ arguments: [String], on node: NodeProcess) async throws -> Step {
        run.note("dataset \(arguments[0])")
        let cluster = ["--url", node.base, "--ca", node.authority, "--token-file", "\(node.data)/operator.token"]
        let before = node.figures().processorSeconds
        let command = try await FinishedCommand(["dataset"] + arguments + cluster, in: run)
        let ofNode = node.figures().processorSeconds - before
        return Step(command: command, processorSeconds: command.processorSeconds + ofNode)
    }
}
