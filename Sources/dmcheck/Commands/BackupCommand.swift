import ArgumentParser
import CheckClient
import Node

struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup", abstract: "Back up a running cluster into one file.",
        discussion: """
            Each shard is copied at one point in time, with every write acknowledged before. The address of one node \
            is enough. The file is verified before it gets its final name.

            Keep it private (it has mode 0600): it contains all users, their results and the cluster's hash keys. It \
            does not contain the cluster's authority or operator tokens.
            """)

    @Option(help: ArgumentHelp("The file; it must not exist.", valueName: "file"), completion: .file())
    var out: String

    @OptionGroup var cluster: ClusterOptions

    func run() async throws {
        do {
            try await cluster.connected { client in
                let manifest = try await client.send(CheckClient.Call<Backup>.backup.answering(BackupManifest.self))
                let writer = try BackupWriter(path: out, manifest: manifest)
                let source = ShardSource(client: client)
                for shard in 1...max(1, manifest.shards) {
                    Terminal.progress("shard \(shard) of \(manifest.shards)")
                    try await source.copy(shard: shard, to: writer)
                }
                let bytes = try writer.finish()
                Terminal.endProgress()
                report(manifest, bytes)
            }
        } catch let error as BackupError {
            throw CommandFailure("\(error)")
        }
    }

    private func report(_ manifest: BackupManifest, _ bytes: Int) {
        guard cluster.json else {
            return Terminal.output(
                "\(out): \(manifest.shards) shards of cluster \(manifest.cluster), \(bytes) bytes, written and read back; "
                    + "keep it private and elsewhere")
        }
        let answer = CheckClient.JSONValue.object([
            "file": .string(out), "cluster": .string(manifest.cluster), "takenAt": .string(manifest.takenAt),
            "shards": .integer(Int64(manifest.shards)), "bytes": .integer(Int64(bytes)),
        ])
        Terminal.output((try? answer.line) ?? "")
    }
}
