import ArgumentParser
import CheckClient
import Foundation
import Node

struct ShardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shard", abstract: "Manage the shards.",
        subcommands: [List.self, Move.self, ShardRecoverCommand.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the shards with their leaders, replicas and moves.",
            discussion: """
                A replica is shown as NODE:ROLE@INDEX, where INDEX is the last log entry that it has applied. MOVE \
                is the stage of a change (adding, copying, joint, leading, removing), or the node that blocks it.
                """)

        @OptionGroup var cluster: ClusterOptions

        @Flag(help: "Ask every replica for the digest of its contents, and wait for them. The shards keep serving.")
        var digest = false

        func run() async throws {
            let answer: Verbatim<Cluster> = try await cluster.connected { client in
                let call: CheckClient.Call<Verbatim<Cluster>> = Call.cluster(digest: digest).verbatim
                let first: Verbatim<Cluster> = try await client.view(digest: digest)
                guard ClusterReport(first.value).pendingDigests != nil else { return first }
                return try await client.poll(
                    call.asking("consistency", "stale"), within: .day,
                    statusCommand: cluster.advice("shard list --digest")
                ) { ClusterReport($0.value).pendingDigests }
            }
            Terminal.output(cluster.json ? try answer.json.line : ClusterReport(answer.value).shards)
            guard digest, let missing = ClusterReport(answer.value).missingDigests else { return }
            Terminal.printError("dmcheck: no digest of \(missing), perhaps because of a backup or a copy; try again")
            throw ExitCode.failure
        }
    }

    struct Move: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a node the leader of a shard. Adds a replica there if necessary.")

        @Argument(help: "The shard's id.")
        var id: String

        @Option(help: ArgumentHelp("The new leader.", valueName: "name"))
        var to: String

        @OptionGroup var waiting: WaitOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await waiting.perform(
                .moveShard(id, to: to), cluster, begun: "shard \(id) is moving to \(to)",
                done: "\(to) leads shard \(id)"
            ) { [id, to] answer in
                guard let shard = answer.shards.first(where: { $0.id == id }) else { return "there is no shard \(id)" }
                guard shard.leader != to else { return nil }
                return "shard \(id): "
                    + (ClusterReport(answer).move(of: shard) ?? "led by \(shard.leader ?? "no node")")
            }
        }
    }
}
