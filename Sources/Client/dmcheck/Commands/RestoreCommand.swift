import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Node

struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Restore a backup as a new cluster of one node.",
        discussion: """
            The folder must be empty. Users, results, services, settings, clients and live leases come from the \
            backup. The authority, the certificates and the operator token are new. Start the node with dmcheck \
            start --data DIR, then add nodes as usual. If that first start has --operator-token-file, its token \
            replaces the new one.

            Everything later than the backup is lost, also refusals ("do not contact"), contacts and deletions.
            """)

    @Argument(
        help: ArgumentHelp("A file written by dmcheck backup; - for standard input.", valueName: "file"),
        completion: .file())
    var file: String

    @Option(help: ArgumentHelp("The new data folder.", valueName: "dir"), completion: .directory)
    var data: String?

    @Flag(help: "Only verify the backup, and name the datasets that it lacks. TMPDIR needs room for one shard.")
    var check = false

    @Flag(help: "Print JSON.")
    var json = false

    func validate() throws {
        guard check || data != nil else {
            throw ValidationError("Give --data with the new data folder, or --check to only verify the backup.")
        }
    }

    private func verify() throws {
        let inspection = try BackupInspection(of: file, scratch: FileManager.default.temporaryDirectory.path)
        let (manifest, bytes) = (inspection.manifest, inspection.bytes)
        var facts = manifest.facts(file: file, bytes: bytes)
        var verdict = "is intact"
        switch inspection.droppedDatasets {
        case .success(let names):
            facts["droppedDatasets"] = .array(names.map { .string($0) })
            if !names.isEmpty { verdict += ", but lacks \(Wording.count(names.count, "dataset"))" }
            warn(about: names)
        case .failure(let error):
            Terminal.printError(
                "dmcheck: warning: the backup may lack a dataset; to find out, name a folder with room for one shard in "
                    + "TMPDIR (\(error.inWords))")
        }

        guard !json else { return Terminal.output(try CheckClient.JSONValue.object(facts).line) }
        Terminal.output(
            "\(file) \(verdict): \(manifest.shards) shards of cluster \(manifest.cluster), taken at \(manifest.takenAt), "
                + "\(bytes) bytes")
    }

    private func warn(about droppedDatasets: [String]) {
        for name in droppedDatasets {
            Terminal.printError(
                "dmcheck: warning: the dataset \(name) cannot be restored, because it was replaced or deleted during the "
                    + "backup; use another backup, or add its file again under that name, which brings its notes back")
        }
    }

    func run() async throws {
        guard !check, let data else {
            // After Ctrl-C, the unpacked shard must still be deleted. A terminal would keep the reader waiting.
            if file == "-", isatty(STDIN_FILENO) == 1 { return try verify() }
            return try await StopSignals.cancelling(or: CancellationError()) { try verify() }
        }
        let report = try Restore.run(file, into: data)
        defer {
            warn(about: report.droppedDatasets)
            Terminal.printError(
                "dmcheck: warning: refusals (\"do not contact\"), contacts, notes and blocks from after \(report.takenAt) "
                    + "are lost, and users and datasets that were deleted since are back; repeat those refusals and "
                    + "deletions before you write to anybody")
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
