import ArgumentParser
import CheckClient

struct JoinTokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "join-token", abstract: "Manage the tokens that let new nodes join.", subcommands: [Create.self])

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a token that lets a new node join the cluster.",
            discussion: """
                The token contains the fingerprint of the cluster's authority and a secret. It is shown once. Save \
                it in a private file on the new node, and pass that to dmcheck start with --join-token-file.
                """)

        @Option(help: "The number of nodes that may use it.")
        var uses = 1

        @Option(help: ArgumentHelp("How long it lasts, as in 30m or 1h.", valueName: "age"))
        var expires = LengthOfTime.hour

        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            guard uses > 0 else { throw ValidationError("--uses is at least 1.") }
            guard expires.seconds > 0 else { throw ValidationError("--expires is at least 1s.") }
        }

        func run() async throws {
            try await cluster.show(.createJoinToken(uses: uses, expiresInSeconds: expires.seconds)) { $0.token }
        }
    }
}
