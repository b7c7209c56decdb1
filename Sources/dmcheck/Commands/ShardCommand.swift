import ArgumentParser
import CheckClient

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

        @Flag(help: "Ask every replica for the digest of its contents.")
        var digest = false

        func run() async throws {
            try await cluster.show(.cluster(digest: digest)) { ClusterReport($0).shards }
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
