import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Node

struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up a running cluster into one file.",
        discussion: """
            Each shard is copied at one point in time, with every write that was acknowledged by then. The address of \
            one node is enough. The file is verified before it gets its final name. In a pipe, check the exit status: \
            after a failure, the output is not a usable backup. If a dataset is replaced or a shard's leader changes \
            meanwhile, a backup into a file tries again, and one into a pipe fails.

            In a folder, the file is named after the cluster and the time. With --keep, older files of that cluster \
            are deleted once the new one is verified.

            Keep it private (it has mode 0600): it contains all users, their results and the cluster's hash keys. It \
            does not contain the cluster's authority or operator tokens.
            """)

    @Option(
        help: ArgumentHelp("Where to write: a new file, a folder, or - for standard output.", valueName: "file"),
        completion: .file())
    var out: String

    @Option(help: ArgumentHelp("Keep this many backups in the folder --out, which is made if missing.", valueName: "n"))
    var keep: Int?

    @OptionGroup var cluster: ClusterOptions

    /// An organiser may correct a file twice. A program that replaces it all the time must not keep the backup running.
    private static let attempts: Int = 3

    func validate() throws {
        guard keep ?? 1 > 0 else { throw ValidationError("--keep is at least 1.") }
        guard keep == nil || out != "-" && !out.hasSuffix(BackupFolder.ending) else {
            throw ValidationError("With --keep, --out is a folder.")
        }
        guard out != "-" || isatty(STDOUT_FILENO) == 0 else {
            throw ValidationError("A backup is not text. Send it into a pipe, or give --out the name of a file.")
        }
    }

    func run() async throws {
        let folder: BackupFolder? = try BackupFolder(out, isDemanded: keep != nil)
        try await cluster.connected { client in
            let (manifest, out, bytes) = try await write(from: ShardSource(client: client), into: folder)
            report(manifest, bytes, in: out)
            if let keep { try folder?.keep(keep, upTo: out) }
            await note(at: client)
        }
    }

    /// Writes a whole backup. It starts again if a dataset is replaced meanwhile, which a pipe cannot do.
    private func write(from source: ShardSource, into folder: BackupFolder?) async throws
        -> (manifest: Backup, file: String, bytes: Int)
    {
        var attemptsLeft = out == "-" ? 1 : Self.attempts
        while true {
            let manifest = try await source.firstManifest()
            let file = folder?.file(ofCluster: manifest.cluster, at: manifest.takenAt) ?? out
            let writer = try BackupWriter(path: file, manifest: manifest)
            for shard in 1...max(1, manifest.shards) {
                Terminal.progress("shard \(shard) of \(manifest.shards)")
                try await source.copy(shard: shard, to: writer)
            }
            Terminal.endProgress()

            let replaced = manifest.datasetsReplaced(by: try await source.manifest())
            guard let dataset = replaced.first else { return (manifest, file, try writer.finish()) }

            attemptsLeft -= 1
            let reason = "the dataset \(dataset) was replaced during the backup"
            guard attemptsLeft > 0 else {
                let result = out == "-" ? "the output is not a usable backup" : "nothing was saved"
                throw CommandFailure("\(reason), so \(result): try again when no dataset is being replaced")
            }
            Terminal.printError("dmcheck: \(reason); starting again")
        }
    }

    private func note(at client: ClusterClient) async {
        do {
            _ = try await client.send(.noteBackup)
        } catch {
            Terminal.printError(
                "dmcheck: warning: the backup is complete, but the metric of the last backup is not updated: \(error.inWords)"
            )
        }
    }

    private func report(_ manifest: Backup, _ bytes: Int, in out: String) {
        func say(_ line: String) { if out == "-" { Terminal.printError(line) } else { Terminal.output(line) } }
        guard cluster.json else {
            let (name, how) = out == "-" ? ("standard output", "verified") : (out, "written and read back")
            return say(
                "\(name): \(manifest.shards) shards of cluster \(manifest.cluster), \(bytes) bytes, \(how); "
                    + "keep it private, on another machine")
        }
        say((try? CheckClient.JSONValue.object(manifest.facts(file: out, bytes: bytes)).line) ?? "")
    }
}

extension Backup {
    /// The fields that `--json` prints about a backup.
    func facts(file: String, bytes: Int) -> [String: CheckClient.JSONValue] {
        [
            "file": .string(file), "cluster": .string(cluster), "takenAt": .string(takenAt),
            "shards": .integer(Int64(shards)), "bytes": .integer(Int64(bytes)),
        ]
    }
}

/// Downloads shard snapshots for a backup. It contacts only the nodes that the operator named, so the token goes to no
/// other address. They forward the calls to each shard's leader.
struct ShardSource {
    /// For how long a shard is tried again after its first failure. That outlasts an election or a node's restart.
    private static let patience = Duration.seconds(Limits.restartSeconds)
    /// The minimum number of attempts, because one copy of a large shard can take longer than ``patience``.
    private static let leastAttempts = 4
    private static let pause = Duration.milliseconds(500)

    let client: ClusterClient

    /// Copies one shard into the backup. Starts over if its leader changes.
    func copy(shard: Int, to writer: BackupWriter) async throws {
        try await retrying { try await attempt(shard, writer) }
    }

    /// The manifest with which a backup begins. It waits for a node behind a proxy, but not at an address without any answer.
    func firstManifest() async throws -> Backup {
        do {
            return try await client.send(CheckClient.Call<Backup>.backup)
        } catch {
            guard client.isAnswerOfProxy(error) else { throw error }
            Terminal.printError(
                "dmcheck: something other than a node answers, such as a proxy whose node restarts; trying again for "
                    + "\(Int(Limits.restartSeconds)) s")
            return try await manifest()
        }
    }

    /// The present manifest. It waits for an election, because a failure would waste the copies.
    func manifest() async throws -> Backup {
        try await retrying { try await client.send(CheckClient.Call<Backup>.backup) }
    }

    private func retrying<Value>(_ attempt: () async throws -> Value) async throws -> Value {
        var deadline: ContinuousClock.Instant?
        var count = 0
        while true {
            count += 1
            do {
                return try await attempt()
            } catch {
                let isCutShort = if case BackupError.cutShort = error { true } else { false }
                let end: ContinuousClock.Instant = deadline ?? .now + Self.patience
                guard isCutShort || (error as? ClientError).map(Self.isRetryable) == true,
                    count < Self.leastAttempts || ContinuousClock.now < end
                else { throw error }
                deadline = end
            }
            try await Task.sleep(for: Self.pause)
        }
    }

    private func attempt(_ shard: Int, _ writer: BackupWriter) async throws {
        let snapshot = try await client.send(.takeSnapshot(ofShard: shard))
        try writer.begin(shard: shard, bytes: snapshot.bytes, sha256: snapshot.sha256)
        do {
            var offset = 0
            while offset < snapshot.bytes {
                let piece = try await client.piece(of: snapshot, ofShard: shard, at: offset)
                guard !piece.isEmpty else { throw BackupError.cutShort(shard: String(shard)) }
                try writer.append(piece)
                offset += piece.count
            }
        } catch {
            try writer.rewind()
            throw error
        }
    }

    /// Whether a retry may succeed: no node answered, or the shard's leader changed.
    private static func isRetryable(_ error: ClientError) -> Bool {
        switch error {
        case .unreachable, .malformedAnswer: true
        case .refused(let problem): [404, 503, 504].contains(problem.status)
        case .untrusted, .badInput, .cancelled: false
        }
    }
}
