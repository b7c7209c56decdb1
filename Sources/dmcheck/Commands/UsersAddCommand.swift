import ArgumentParser
import CheckClient
import Foundation
import Node

struct UsersAddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add users from a file of any length, or by name.",
        discussion: """
            FILE is a CSV with the columns screenName and accountID, a plain list of names, NDJSON, or the output of \
            "dmcheck export". Common other headings are recognized, and other columns are ignored. Separator and \
            encoding are detected. Users are marked only with --mark, --service or --priority.

            Known users are mixed into buckets to measure the clients. "--known dm" gives all users of the list that \
            verdict. "--known verdict" reads each user's verdict from the column or field named verdict.
            """)

    @Argument(help: "A CSV or NDJSON file; - for standard input.", completion: .file())
    var file: String?

    @Option(help: ArgumentHelp("A user by name; may be repeated.", valueName: "name"))
    var user: [String] = []

    @Option(help: "csv or ndjson (detected from the contents).", completion: .list(["csv", "ndjson"]))
    var format: StreamFormat?

    @Flag(help: "Mark the users for a check.")
    var mark = false

    @Flag(help: "Correct stored account ids that differ from the list's, and recheck those users.")
    var replaceIds = false

    @Option(help: ArgumentHelp("Add known answers instead of users to check.", valueName: "verdict"))
    var known: KnownImport.Source?

    @OptionGroup var lane: UsersCommand.Lane
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard (file == nil) != user.isEmpty else {
            throw ValidationError("Give either a FILE or --user NAME.")
        }
        if known != nil, mark || replaceIds || lane.priority != nil {
            throw ValidationError("--known cannot be combined with --mark, --priority or --replace-ids.")
        }
        if known == .column, file == nil { throw ValidationError("With --user, give the verdict itself: --known dm.") }
    }

    func run() async throws {
        if let known {
            let list =
                if let file { try await KnownImport(file: file, format: format, known) } else {
                    KnownImport(names: user, known)
                }
            return try await list.send(service: lane.service, cluster)
        }
        let marks = mark || lane.service != nil || lane.priority != nil
        let marking = marks ? Mark(service: lane.service ?? "dmcheck", priority: lane.priority) : nil
        let outcome = try await cluster.connected { (client) -> Verbatim<ImportOutcome> in
            guard let file else {
                let call = Call.addUsers(
                    user.map { UserReference(screenName: $0) }, mark: marking, replaceAccountIDs: replaceIds)
                return try await client.send(call.verbatim)
            }
            return try await client.importUsers(file: file, format: format, mark: marking, replaceIDs: replaceIds)
        }
        Terminal.output(cluster.json ? try outcome.json.line : Self.text(outcome.value, isMarking: marks))
        try outcome.value.requireUsers()
    }

    private static func text(_ outcome: ImportOutcome, isMarking: Bool) -> String {
        var facts = [
            (name: "added", value: "\(outcome.added)"), (name: "existing", value: "\(outcome.existing)"),
            (name: "marked", value: "\(outcome.marked)"), (name: "invalid", value: "\(outcome.invalidCount)"),
        ]
        if !isMarking, outcome.added > 0 {
            facts.append(("", "only marked users are checked: dmcheck users mark --unmarked"))
        }
        if let count = outcome.unsuitableCount, count > 0 {
            facts.append(("unsuitable", "\(count) of another platform than the service's: stored, but not marked"))
            facts.append(("", "mark them: dmcheck users mark --unmarked --service dmcheck-bluesky (for X: dmcheck)"))
        }
        for row in outcome.invalid { facts.append(("line \(row.line)", "\(row.reason): \(row.value ?? "")")) }
        if outcome.invalid.contains(where: { $0.reason == "accountMismatch" }) {
            facts.append(("", "another account id is stored; if the list is right, add it again with --replace-ids"))
        }
        return TextTable.facts(facts)
    }
}

extension ClusterClient {
    /// Uploads a file and shows the progress. Without `format`, the file's first bytes decide.
    func importUsers(
        file: String, format: StreamFormat? = nil, mark: Mark? = nil, replaceIDs: Bool = false
    ) async throws -> Verbatim<ImportOutcome> {
        let pieces = try FilePieces(path: file, progress: { Terminal.progress("sent \($0 >> 20) MiB") })
        defer { Terminal.endProgress() }
        let format = try format ?? StreamFormat(beginning: pieces.beginning)
        return try await importUsers(pieces, format: format, mark: mark, replaceAccountIDs: replaceIDs)
    }
}

extension ImportOutcome {
    /// Fails for a list without valid rows, so that a script does not continue as if users had been added.
    func requireUsers() throws(CommandFailure) {
        guard added + existing == 0 else { return }
        guard let first = invalid.first else { throw CommandFailure("no user was added: the list has none") }
        throw CommandFailure(
            "no user was added: invalid rows: \(invalidCount), the first on line \(first.line) "
                + "(\(first.reason)); correct the list and add it again")
    }
}

extension StreamFormat: ExpressibleByArgument {}

extension StreamFormat {
    /// Detects the format from the first bytes. A leading `{` means NDJSON, in any encoding.
    package init(beginning: [UInt8]) throws(CommandFailure) {
        switch beginning.first(where: { (0x21..<0x7F).contains($0) }) {
        case UInt8(ascii: "{"): self = .ndjson
        case UInt8(ascii: "["):
            throw CommandFailure("the list is one JSON array; write one object on each line, as \"jq -c '.[]'\" does")
        default: self = .csv
        }
    }
}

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

    private typealias Rejected = ImportOutcome.InvalidRow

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
        facts += outcome.invalid.map { ("line \($0.line)", "\($0.reason): \($0.value ?? "")") }
        Terminal.output(
            cluster.json ? try outcome.line : TextTable.facts(facts))
        guard outcome.added + outcome.existing > 0 else {
            throw CommandFailure("no known user was added: the list has no valid row")
        }
    }
}

/// A file, or standard input, piece by piece.
struct FilePieces: AsyncSequence, Sendable {
    typealias Element = [UInt8]

    /// The first piece, read in advance to detect the format.
    let beginning: [UInt8]
    private let handle: FileHandle
    private let progress: @Sendable (Int) -> Void

    /// Opens the file and reads its first piece; `-` is standard input.
    init(path: String, progress: @escaping @Sendable (Int) -> Void) throws {
        guard let handle = path == "-" ? .standardInput : FileHandle(forReadingAtPath: path),
            let piece = try? handle.read(upToCount: Limits.pieceBytes) ?? Data()
        else { throw CommandFailure("cannot read \(path); check its name and permissions") }
        beginning = Array(piece)
        self.handle = handle
        self.progress = progress
    }

    func makeAsyncIterator() -> Iterator { Iterator(beginning: beginning, handle: handle, progress: progress) }

    struct Iterator: AsyncIteratorProtocol {
        private var beginning: [UInt8]?
        private let handle: FileHandle
        private let progress: @Sendable (Int) -> Void
        private var sent = 0

        fileprivate init(beginning: [UInt8], handle: FileHandle, progress: @escaping @Sendable (Int) -> Void) {
            self.beginning = beginning
            self.handle = handle
            self.progress = progress
        }

        mutating func next() async throws -> [UInt8]? {
            let piece = try beginning.take() ?? handle.read(upToCount: Limits.pieceBytes).map { Array($0) } ?? []
            guard !piece.isEmpty else { return nil }
            sent += piece.count
            progress(sent)
            return piece
        }
    }
}
