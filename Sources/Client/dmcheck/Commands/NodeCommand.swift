import ArgumentParser
import CheckClient
import CommandIO

struct NodeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "node", abstract: "Manage the cluster's nodes.",
        subcommands: [List.self, Wait.self, Drain.self, Undrain.self, Remove.self])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the nodes with their state and health.",
            discussion: """
                STATE is the membership state: joining, active, draining or lost. HEALTH comes from the failure \
                detector: alive, suspect or dead; a node whose disk hangs is suspect. A node that is cut off from the \
                majority shows the others as unreachable. ARRIVING and LEAVING count the shards that are moving to and \
                from the node.

                The last line begins with the status: healthy, degraded (a node or a replica is missing, but every \
                shard is served) or unavailable. It is "healthy, balanced" when all is well and no shard moves.
                """)

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let answer: Verbatim<Cluster> = try await cluster.connected { try await $0.view() }
            Terminal.output(cluster.json ? try answer.json.line : ClusterReport(answer.value).nodes)
        }
    }

    struct Wait: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "wait",
            abstract: "Wait until a node has its share of the shards.",
            discussion: """
                Returns when all possible moves to the node are done. It lists the moves that are blocked by an \
                unreachable node. They continue when that node is back or replaced.
                """)

        @Argument(help: "The node's name.")
        var name: String

        @Option(help: ArgumentHelp("The longest time to wait.", valueName: "duration"))
        var timeout = LengthOfTime.hour

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let answer = try await cluster.connected { [name, timeout] client in
                try await client.cluster(within: timeout, statusCommand: cluster.advice("shard list")) {
                    ClusterReport($0).arrivals(at: name)
                }
            }
            let waiting = ClusterReport(answer).waiting
            Terminal.output(
                cluster.json
                    ? "{}" : (["\(name) has received all shards that can move now"] + waiting).joined(separator: "\n"))
        }
    }

    struct Drain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "drain",
            abstract: "Move all replicas away from a node. It stays a member.",
            discussion: """
                Use it before you replace a machine, for example. The command is refused if data would be lost. It \
                warns if the cluster will survive fewer failures. dmcheck node undrain reverses it.
                """)

        @Argument(help: "The node's name.")
        var name: String

        @OptionGroup var waiting: WaitOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await waiting.perform(
                .drainNode(name), cluster,
                begun: "\(name) is being drained; for the progress see \(cluster.advice("node list"))",
                done: "\(name) is drained"
            ) { [name] in ClusterReport($0).holdings(of: name) }
        }
    }

    struct Undrain: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "undrain", abstract: "Give a drained node its share of the shards again.")

        @Argument(help: "The node's name.")
        var name: String

        @OptionGroup var waiting: WaitOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await waiting.perform(
                .undrainNode(name), cluster,
                begun: "\(name) is active; for the progress see \(cluster.advice("node list"))",
                done: "\(name) has received all shards that can move now"
            ) { [name] in ClusterReport($0).arrivals(at: name) }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Drain a node and remove it from the cluster. Also works for a dead node.",
            discussion: """
                A removed node exits. It can only join again with an empty folder and a new token. Removing the founding node \
                also revokes the operator whose token is in its folder. The command is refused if data would be lost \
                or no operator would be left.

                The cluster gets a new certificate authority. The old certs/ca.pem works for one more day, so hand out \
                the new one. With --compromised it stops working at once, because the removed disk could be used to \
                impersonate a node. The invites and the cluster secret then stop working too.
                """)

        @Argument(help: "The node's name.")
        var name: String

        @Flag(help: "Stop trusting the old certificate authority at once. Use it if others may have the disk.")
        var compromised = false

        @OptionGroup var waiting: WaitOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await waiting.remove(name, isCompromised: compromised, cluster)
            guard compromised else { return }
            Terminal.printError(
                "dmcheck: warning: revoke each operator whose token was on that machine, such as that of "
                    + "--operator-token-file; see \(cluster.advice("operator list"))")
        }
    }
}

struct JoinTokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join-token", abstract: "Manage the tokens that let new nodes join.", subcommands: [Create.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a token that lets a new node join the cluster.",
            discussion: """
                The token contains the fingerprint of the cluster's authority and a secret. It is shown once. Save \
                it with --out, copy that file to the new node, and pass it to dmcheck start with --join-token-file.
                """)

        @Option(help: "The number of nodes that may use it.")
        var uses = 1

        @Option(help: ArgumentHelp("How long it lasts, as in 30m or 1h.", valueName: "age"))
        var expires = LengthOfTime.hour

        @OptionGroup var secret: SecretOutput
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            guard uses > 0 else { throw ValidationError("--uses is at least 1.") }
            guard expires.seconds > 0 else { throw ValidationError("--expires is at least 1s.") }
        }

        func run() async throws {
            try await secret.write(asJSON: cluster.json, \.token, havingMark: "dmcheck-join-") {
                try await cluster.answer(to: .createJoinToken(uses: uses, expiresInSeconds: expires.seconds))
            }
        }
    }
}
