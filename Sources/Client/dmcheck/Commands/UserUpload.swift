import CheckClient
import CommandIO
import Foundation
import Routes
import ShardMessages
import Tables
import Values

/// Sends users to a node in batches. The file is read here, so that the stored part is known if the upload breaks off.
struct UserUpload: Sendable {
    /// The sum of all answers, with the line numbers of the file.
    private(set) var outcome: ImportOutcome = ImportOutcome()
    private(set) var layout: TableLayout?
    /// The rows that had only an id.
    private(set) var usersWithoutName: Int = 0

    private let client: ClusterClient
    private let call: CheckClient.Call<ImportOutcome>
    private var batch: UserBatch = .init()
    /// The batch that is being stored while the next one is read.
    private var sending: (lines: [Int], task: Task<ImportOutcome, any Error>)?

    /// A node stores a stream in steps of about a fifth of this, and reads on meanwhile.
    private static let usersPerCall: Int = 50_000
    private static let shownRejections: Int = 100

    init(_ client: ClusterClient, mark: Mark? = nil, replacesIDs: Bool = false) {
        self.client = client
        call = .importUsers(mark: mark, replaceAccountIDs: replacesIDs)
    }

    mutating func add(names: [String]) async throws {
        for (line, name) in zip(1..., names) {
            switch AccountCell.user(name: AccountCell.account(in: name)?.folded ?? name, id: "", line: line) {
            case .success(let user): batch.append(user, line: line)
            case .failure(let invalid): reject([.init(invalid)], count: 1)
            }
        }
        try await send()
        try await settle()
    }

    /// A file that can be read twice is checked first, so that nothing of a broken one is stored.
    mutating func add(_ file: UserFile) async throws {
        defer { Terminal.endProgress() }
        if file.isRegular { _ = try await file.read { _, _ in } }
        var hasSent = false
        do {
            let layout = try await file.read { _, rows in
                let invalid = batch.append(rows)
                reject(invalid.prefix(Self.shownRejections).map { .init($0) }, count: invalid.count)
                guard batch.lines.count >= Self.usersPerCall else { return }
                hasSent = true
                try await send()
                Terminal.progress("stored \(outcome.added + outcome.existing) users")
            }
            self.layout = layout
            outcome.describe(layout)
            try await send()
            try await settle()
        } catch {
            try? await settle()
            let stored = outcome.added + outcome.existing
            switch error {
            case ClientError.refused(let problem) where stored == 0 && problem.status < 500: throw error
            case is CommandFailure where !hasSent: throw error
            default:
                let extent: String = stored == 0 ? "partway" : "after at least \(Wording.count(stored, "user"))"
                throw CommandFailure("\(error); the import stopped \(extent); run it again, which adds nobody twice")
            }
        }
    }

    private mutating func reject(_ rows: [ImportOutcome.InvalidRow], count: Int) {
        guard count > 0 else { return }
        outcome.invalidCount += count
        outcome.invalid = Array((outcome.invalid + rows).sorted { $0.line < $1.line }.prefix(Self.shownRejections))
    }

    /// Starts to store the batch. An empty one is sent too, to check the token and that the service exists.
    private mutating func send() async throws {
        try await settle()
        let (client, call, body) = (client, call, batch.body)
        let task = Task {
            // A batch that was stored in part would count its users as existing.
            try await client.repeatingUpload(isIdempotent: false) {
                let pieces = AsyncStream<[UInt8]> {
                    $0.yield(body)
                    $0.finish()
                }
                return try await client.upload(pieces, as: StreamFormat.csv.contentType, to: call).value
            }
        }
        sending = (batch.lines, task)
        usersWithoutName += batch.usersWithoutName
        batch = UserBatch()
    }

    private mutating func settle() async throws {
        guard let (lines, task) = sending.take() else { return }
        let answer = try await task.value
        outcome.added += answer.added
        outcome.existing += answer.existing
        outcome.marked += answer.marked
        if let count = answer.checkedBefore { outcome.checkedBefore = (outcome.checkedBefore ?? 0) + count }
        outcome.unsuitableCount = answer.unsuitableCount.map { $0 + (outcome.unsuitableCount ?? 0) }
        // Line 1 is the header.
        let rows = answer.invalid.filter { lines.indices.contains($0.line - 2) }.map {
            ImportOutcome.InvalidRow(line: lines[$0.line - 2], value: $0.value ?? "", reason: $0.reason)
        }
        reject(rows, count: answer.invalidCount)
    }
}

/// A file of users, or standard input.
struct UserFile: Sendable {
    var path: String
    var choices = ReadingChoices()
    var isNDJSON: Bool = false
    /// Whether a row may have only an id.
    var takesIDs: Bool = false

    var name: String { path == "-" ? "standard input" : path }

    /// Whether it can be read again, unlike a pipe.
    var isRegular: Bool {
        var status = stat()
        return path != "-" && stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    }

    func read(each: (TableLayout, [TableRow]) async throws -> Void) async throws -> TableLayout {
        // The temporary files are private and have no names, so a shared folder will do.
        var options = ReadingOptions(
            purpose: .users, choices: choices, scratchFolder: FileManager.default.temporaryDirectory.path)
        options.isNDJSON = isNDJSON
        options.takesIDs = takesIDs
        do {
            return try await TableReader.read(try await FilePieces(path: path, progress: { _ in }), options, each: each)
        } catch let error as TableError {
            throw CommandFailure("cannot read \(name)", error)
        }
    }
}

extension TableLayout {
    /// The number and the heading of the column of accounts.
    var chosenColumn: String { "\(accountColumn + 1) \(TableError.quoted(headings[accountColumn]))" }
}

extension ImportOutcome.InvalidRow {
    init(_ row: Tables.InvalidRow) { self.init(line: row.line, value: row.value, reason: row.reason.rawValue) }
}
