import ArgumentParser
import CheckClient
import CommandIO
import Foundation

struct ShardCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shard", abstract: "Manage the shards.",
        subcommands: [List.self, Move.self, ShardRecoverCommand.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the shards with their leaders, replicas and moves.",
            discussion: """
                A replica is shown as NODE:ROLE@INDEX, where INDEX is the last log entry that it has applied. MOVE \
                is the stage of a change (adding, copying, joint, leading, removing), or the node that blocks it.
                """)

        @OptionGroup var cluster: ClusterOptions

        @Flag(help: "Compare the digests of all replicas, and exit with 1 if one differs. The shards keep serving.")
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
            let report = ClusterReport(answer.value)
            Terminal.output(cluster.json ? try answer.json.line : report.shards)
            guard digest else { return }
            var problems: [String] = report.differingDigests + report.damage(includingReplaced: false)
            if problems.isEmpty, let missing = report.missingDigests {
                problems = ["no digest of \(missing), perhaps because of a backup or a copy; try again"]
            }
            for problem in problems { Terminal.printError("dmcheck: \(problem)") }
            if !problems.isEmpty { throw ExitCode.failure }
        }
    }

    struct Move: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "move",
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

extension ClusterClient {
    /// Throws if a node has damage that is not repaired. A stream that breaks off cannot give that reason itself, and
    /// neither can a shard without a leader.
    func throwIfDamaged(after failure: String = "the download is incomplete") async throws {
        guard let cluster: Cluster = try? await send(.cluster()) else { return }
        let damage: [String] = ClusterReport(cluster).damage(includingReplaced: false)
        guard let first = damage.first else { return }
        let others: String = damage.count > 1 ? ". dmcheck node list shows all \(damage.count) findings" : ""
        throw CommandFailure("\(failure); \(first)\(others)")
    }
}
