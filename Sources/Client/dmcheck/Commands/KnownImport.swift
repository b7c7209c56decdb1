import ArgumentParser
import CheckClient
import CommandIO
import ShardMessages
import Tables
import Values

/// The list of `users add --known`. It is read whole before anything is sent.
struct KnownImport {
    /// Where the verdicts come from.
    enum Source: ExpressibleByArgument, Hashable {
        case column
        case fixed(String)

        static let allValueStrings = ["verdict", "dm", "non_dm", "nonexistent", "protected", "suspended"]

        init?(argument: String) {
            guard Self.allValueStrings.contains(argument) else { return nil }
            self = argument == "verdict" ? .column : .fixed(argument)
        }

        var verdict: String? { if case .fixed(let verdict) = self { verdict } else { nil } }
    }

    private typealias Rejected = ImportOutcome.InvalidRow

    /// The rows are held in memory.
    private static let fileRows: Int = 4_000_000
    /// Keeps a call below 1 MiB with the longest names.
    private static let usersPerCall = 2000
    private static let shownRejections = 100

    private let rows: [(line: Int, user: KnownUser)]
    private let rejected: [Rejected]
    private let layout: TableLayout?

    init(names: [String], _ source: Source) {
        rows = zip(1..., names).map { ($0, KnownUser(screenName: $1, verdict: source.verdict ?? "")) }
        (rejected, layout) = ([], nil)
    }

    init(_ file: UserFile, _ source: Source) async throws {
        var read = KnownRows(fileName: file.name, commonVerdict: source.verdict)
        let layout = try await file.read { layout, table in
            try read.append(table, layout: layout)
            guard read.users.count + read.invalid.count <= Self.fileRows else {
                throw CommandFailure("\(file.name) has more than \(Self.fileRows) rows; split it")
            }
        }
        guard source != .column || read.hasVerdicts else {
            throw CommandFailure(
                "\(file.name) has no column named verdict; add one, or give the verdict itself: --known dm")
        }
        (self.rows, self.rejected, self.layout) = (read.users, read.invalid.map { Rejected($0) }, layout)
    }

    func send(service: String?, _ cluster: ClusterOptions) async throws {
        // The sum of all answers, with the line numbers of the file.
        var outcome = KnownOutcome.with { ($0.invalidCount, $0.invalid) = (rejected.count, rejected) }
        try await cluster.connected { client in
            for start in stride(from: 0, to: rows.count, by: Self.usersPerCall) {
                let batch = Array(rows[start...].prefix(Self.usersPerCall))
                let answer = try await client.send(.addKnown(batch.map(\.user), service: service))
                outcome.added += answer.added
                outcome.existing += answer.existing
                outcome.invalidCount += answer.invalidCount
                for row in answer.invalid where (1...batch.count).contains(row.line) {
                    outcome.invalid.append(
                        Rejected(line: batch[row.line - 1].line, value: row.value ?? "", reason: row.reason))
                }
            }
        }
        outcome.invalid = Array(outcome.invalid.sorted { $0.line < $1.line }.prefix(Self.shownRejections))
        var facts: [(name: String, value: String)] = [
            ("added", "\(outcome.added)"), ("existing", "\(outcome.existing)"), ("invalid", "\(outcome.invalidCount)"),
        ]
        if let layout { facts.append(("column", layout.chosenColumn)) }
        facts += outcome.invalid.map { ("line \($0.line)", "\($0.reason): \($0.value ?? "")") }
        Terminal.output(
            cluster.json ? try outcome.line : TextTable.facts(facts))
        guard outcome.added + outcome.existing > 0 else {
            throw CommandFailure("no known user was added: the list has no valid row")
        }
    }
}
