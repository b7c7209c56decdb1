import CheckClient
import CommandIO
import Foundation
import Values

/// Says how many rows of a dataset have answers from the demo checker, and how to take those back.
struct MadeUpRows {
    let cluster: ClusterOptions
    let dataset: Dataset

    /// Counting reads every row, which takes about two seconds for this many.
    private static let rowsAlwaysCounted: Int = 100_000

    /// What decides whether all rows are counted. It can be read beside the dataset, since each read of a busy node waits.
    enum FirstLook: Sendable {
        /// The cluster would take long to read every row.
        case atCapacity(String)
        case firstRows(mayBeMadeUp: Bool)

        init(at name: String, in cluster: ClusterOptions) async {
            if let members = try? await cluster.answer(to: .cluster()).value.members,
                let capacity = Wording.capacity(of: members)
            {
                self = .atCapacity(capacity)
            } else {
                let first: DatasetView? = try? await cluster.answer(to: .madeUpRows(name, glimpse: true)).value
                self = .firstRows(mayBeMadeUp: first?.matching != 0)
            }
        }
    }

    /// The notice about the whole dataset, or `nil` if no row is made up. A very large one is counted only if one of its first
    /// rows is.
    func notice(after look: FirstLook) async -> String? {
        switch look {
        case .atCapacity(let capacity): "\(capacity)\nMeanwhile, only an export counts made-up rows (flag demo)."
        case .firstRows(let mayBeMadeUp): mayBeMadeUp || dataset.rows <= Self.rowsAlwaysCounted ? await countAll() : nil
        }
    }

    /// Prints the notice about a download.
    func report(_ counts: ExportCounts, as noun: String) async {
        let text: String? = await describe(counts.madeUp, noun, first: counts.madeUpAccounts)
        if let text { Terminal.printError("dmcheck: \(text)") }
    }

    /// The command has done its work by now, so a failure is only mentioned.
    private func countAll() async -> String? {
        let call: CheckClient.Call<DatasetView> = .madeUpRows(dataset.name)
        do {
            var view: DatasetView = try await cluster.answer(to: call).value
            // An outdated view may have reverted rows. The download also renews it.
            if view.outdatedSince != nil, view.matching > 0 {
                let count: Int = try await countByDownloading(call)
                guard count > 0 else { return nil }
                view = try await cluster.answer(to: call).value
                view.matching = count
            }
            // While accounts wait, more answers may have arrived between the command's output and the count.
            return await describe(
                view.matching, "row", isExact: dataset.waiting == 0, first: view.rows.compactMap(\.account))
        } catch {
            return "Made-up rows (flag demo) could not be counted: \(error)".shown()
        }
    }

    /// The counts of a large view can lag while it is checked, but its download never does.
    private func countByDownloading(_ call: CheckClient.Call<DatasetView>) async throws -> Int {
        try await cluster.connected { connection -> Int in
            var lines: Int = 0
            for try await piece in try await connection.stream(call.asking("format", "ndjson").answering(Done.self)) {
                lines += piece.lineFeeds
            }
            return lines
        }
    }

    private func describe(_ count: Int, _ noun: String, isExact: Bool = true, first accounts: [String]) async -> String?
    {
        guard count > 0 else { return nil }
        let clients: [String] = (try? await findClients(thatMadeUp: accounts)) ?? []
        let amount: String = (isExact ? "" : "about ") + Wording.count(count, noun)
        var lines: [String] = [
            "\(amount) \(count == 1 ? "is" : "are") made up (flag demo): "
                + "a volunteer ran the demo checker, which asks no platform.",
            "Stop it if it is still running. To let a real checker do these accounts, take the results back:",
        ]
        let commands: [String] =
            clients.isEmpty ? ["client list", "client revert ID"] : clients.map { "client revert \($0)" }
        lines += commands.map { "  " + cluster.advice($0).shown() }
        if !clients.isEmpty, count > accounts.count {
            lines.append(
                "Other clients may have made up results too. Run this command again after the revert.")
        }
        return lines.joined(separator: "\n")
    }

    private func findClients(thatMadeUp accounts: [String]) async throws -> [String] {
        try await cluster.connected { connection -> [String] in
            var clients: Set<String> = []
            for account in accounts {
                var last: String?
                for try await event in connection.items(of: .userEvents(account)) {
                    let flags: [String] = event.fields["flags"]?.text.components(separatedBy: " ") ?? []
                    if flags.contains(AnswerFlag.demo.rawValue) { last = event.fields["client"]?.text }
                }
                if let last { clients.insert(last) }
            }
            return clients.sorted()
        }
    }
}
