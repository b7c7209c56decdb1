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
            after a failure, the output is not a usable backup.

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
            let manifest = try await client.send(CheckClient.Call<Backup>.backup)
            let out: String = folder?.file(ofCluster: manifest.cluster, at: manifest.takenAt) ?? out
            let writer = try BackupWriter(path: out, manifest: manifest)
            let source = ShardSource(client: client)
            for shard in 1...max(1, manifest.shards) {
                Terminal.progress("shard \(shard) of \(manifest.shards)")
                try await source.copy(shard: shard, to: writer)
            }
            let bytes = try writer.finish()
            Terminal.endProgress()
            report(manifest, bytes, in: out)
            if let keep { try folder?.keep(keep, upTo: out) }
            await note(at: client)
        }
    }

    private func note(at client: ClusterClient) async {
        do {
            _ = try await client.send(.noteBackup)
        } catch {
            // A cluster of an earlier release has no such metric.
            if case .refused(let problem) = error, [404, 405, 409].contains(problem.status) { return }
            Terminal.printError(
                "dmcheck: warning: the backup is complete, but the metric of the last backup is not updated: \(error)")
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
        say((try? manifest.json(file: out, bytes: bytes)) ?? "")
    }
}

extension Backup {
    fileprivate func json(file: String, bytes: Int) throws -> String {
        try CheckClient.JSONValue.object([
            "file": .string(file), "cluster": .string(cluster), "takenAt": .string(takenAt),
            "shards": .integer(Int64(shards)), "bytes": .integer(Int64(bytes)),
        ]).line
    }
}

/// Downloads shard snapshots for a backup. It contacts only the nodes that the operator named, so the token goes to no
/// other address. They forward the calls to each shard's leader.
struct ShardSource {
    /// For how long a shard is tried again after its first failure. That outlasts an election or a node's restart.
    private static let patience = Duration.seconds(45)
    /// The minimum number of attempts, because one copy of a large shard can take longer than ``patience``.
    private static let leastAttempts = 4
    private static let pause = Duration.milliseconds(500)

    let client: ClusterClient

    /// Copies one shard into the backup. Starts over if its leader changes.
    func copy(shard: Int, to writer: BackupWriter) async throws {
        var deadline: ContinuousClock.Instant?
        for count in 1... {
            do {
                return try await attempt(shard, writer)
            } catch {
                let isCutShort: Bool = (error as? BackupError) == .cutShort(shard: String(shard))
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
        case .unreachable: true
        case .refused(let problem): [404, 503, 504].contains(problem.status)
        case .untrusted, .malformedAnswer, .badInput, .cancelled: false
        }
    }
}

struct RestoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore a backup as a new cluster of one node.",
        discussion: """
            The folder must be empty. Users, results, services, settings, clients and live leases come from the \
            backup. The authority, the certificates and the operator token are new. Start the node with dmcheck \
            start --data DIR, then add nodes as usual. If that first start has --operator-token-file, its token \
            replaces the new one.
            """)

    @Argument(
        help: ArgumentHelp("A file written by dmcheck backup; - for standard input.", valueName: "file"),
        completion: .file())
    var file: String

    @Option(help: ArgumentHelp("The new data folder.", valueName: "dir"), completion: .directory)
    var data: String?

    @Flag(help: "Only verify the checksums of the backup, and change nothing.")
    var check = false

    @Flag(help: "Print JSON.")
    var json = false

    func validate() throws {
        guard check || data != nil else {
            throw ValidationError("Give --data with the new data folder, or --check to only verify the backup.")
        }
    }

    private func verify() throws {
        let (manifest, bytes) = try BackupReader.check(file)
        guard !json else { return Terminal.output(try manifest.json(file: file, bytes: bytes)) }
        Terminal.output(
            "\(file) is intact: \(manifest.shards) shards of cluster \(manifest.cluster), taken at \(manifest.takenAt), "
                + "\(bytes) bytes")
    }

    func run() throws {
        guard !check, let data else { return try verify() }
        let report = try Restore.run(file, into: data)
        defer {
            Terminal.printError(
                "dmcheck: warning: users and datasets that were deleted after \(report.takenAt) are back, and later blocks "
                    + "are gone; repeat those deletions")
        }
        guard !json else { return Terminal.output(try report.line) }
        Terminal.output(
            """
            \(data): cluster \(report.cluster) with the \(report.shards) shards that cluster \(report.from) had at \
            \(report.takenAt)
            next, as the folder's owner: dmcheck start --data \(data.shellWord); the operator's token is \(data)/operator.token, clients need \
            \(data)/certs/ca.pem
            """)
    }
}
