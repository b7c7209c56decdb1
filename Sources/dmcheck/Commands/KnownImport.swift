import ArgumentParser
import CheckClient
import Node

/// The list of `users add --known`. The call takes only JSON, so the file is read here.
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

    private struct Rejected: Encodable {
        let line: Int
        let value: String
        let reason: String
    }

    /// The sum of all answers, with the line numbers of the file.
    private struct Outcome: Encodable {
        var added = 0
        var existing = 0
        var invalidCount = 0
        var invalid: [Rejected] = []
    }

    /// The largest file: about a million users.
    private static let fileBytes = 32 << 20
    /// Keeps a call below 1 MiB with the longest names.
    private static let usersPerCall = 2000
    private static let shownRejections = 100

    private let rows: [(line: Int, user: KnownUser)]
    private let rejected: [Rejected]

    init(names: [String], _ source: Source) {
        rows = zip(1..., names).map { ($0, KnownUser(screenName: $1, verdict: source.verdict ?? "")) }
        rejected = []
    }

    init(file: String, format: StreamFormat?, _ source: Source) async throws {
        var bytes: [UInt8] = []
        for try await piece in try FilePieces(path: file, progress: { _ in }) {
            bytes += piece
            guard bytes.count <= Self.fileBytes else {
                throw CommandFailure("\(file) is larger than \(Self.fileBytes >> 20) MiB; split it")
            }
        }
        let format = try format ?? StreamFormat(beginning: bytes)
        let list: VerdictList
        do { list = try VerdictList(bytes, format == .csv ? .csv : .ndjson) } catch {
            throw CommandFailure(error.reason)
        }
        guard source != .column || list.rows.contains(where: { $0.verdict != nil }) else {
            throw CommandFailure("\(file) has no column named verdict; add one, or give the verdict itself: --known dm")
        }
        // A wrong known answer would count against honest clients.
        if let verdict = source.verdict, let other = list.rows.first(where: { $0.verdict ?? verdict != verdict }) {
            throw CommandFailure(
                "line \(other.line) has another verdict than \(verdict); to use it, give --known verdict")
        }
        rows = list.rows.map { row in
            let verdict = source.verdict ?? row.verdict ?? ""
            return (row.line, KnownUser(screenName: row.screenName, accountID: row.accountID, verdict: verdict))
        }
        rejected = list.invalid.map { Rejected(line: $0.line, value: $0.value, reason: $0.reason.rawValue) }
    }

    func send(service: String?, _ cluster: ClusterOptions) async throws {
        var outcome = Outcome(invalidCount: rejected.count, invalid: rejected)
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
        facts += outcome.invalid.map { ("line \($0.line)", "\($0.reason): \($0.value)") }
        Terminal.output(
            cluster.json ? String(decoding: try JSONCoding.encode(outcome), as: UTF8.self) : TextTable.facts(facts))
        guard outcome.added + outcome.existing > 0 else {
            throw CommandFailure("no known user was added: the list has no valid row")
        }
    }
}
