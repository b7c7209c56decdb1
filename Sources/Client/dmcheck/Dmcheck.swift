import ArgumentParser
import CheckClient
import Cryptography
import Node

/// The command line: `dmcheck COMMAND`.
///
/// Every command gives its `commandName`. Deriving the names from the types would double the time of each start.
@main
struct Dmcheck: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dmcheck",
        abstract: """
            A fault-tolerant cluster that finds out which accounts on Bluesky or X accept direct messages, and who \
            follows whom. Volunteers check the accounts. Equal nodes hand out the work and store the answers.
            """,
        discussion: """
            A cluster of the machines a, b and c. Create the two files once, copy them to
            all, and start each with its own name in --advertise:
              dmcheck cluster-secret create --out cluster.secret \\
                --operator-token-out operator.token
              dmcheck start --expect 3 --join a,b,c --advertise a --peer 0.0.0.0:7481 \\
                --http 0.0.0.0:7480 --cluster-secret-file cluster.secret \\
                --operator-token-file operator.token

            Whom you can write to among your followers, without a cluster or a login:
              dmcheck check --from you.bsky.social -o followers.csv

            One node for yourself, in a browser:
              dmcheck start --open

            Exit: 0 done; 1 refused or failed, with the reason; 2 wrong usage.
            """,
        version: ProgramVersion.text,
        groupedSubcommands: [
            CommandGroup(
                name: "Everyday",
                subcommands: [
                    CheckCommand.self, StartCommand.self, OpenCommand.self, DatasetCommand.self, LoginCommand.self,
                ]),
            CommandGroup(name: "Volunteers'", subcommands: [InviteCommand.self, WorkCommand.self]),
            CommandGroup(
                name: "Operators'",
                subcommands: [
                    ClientCommand.self, LeaseCommand.self, UsersCommand.self, ServiceCommand.self, SettingsCommand.self,
                    CountsCommand.self, LimitsCommand.self, ExportCommand.self, JoinTokenCommand.self,
                    ClusterSecretCommand.self, NodeCommand.self, ShardCommand.self, OperatorCommand.self,
                    StatsCommand.self, BackupCommand.self, RestoreCommand.self, ReadyCommand.self, LocalCommand.self,
                ]),
        ])

    /// Parses a command line, with the rules that hold for all commands.
    static func command(of arguments: [String]) async throws -> any ParsableCommand {
        try CommandSuggestion.refuseUnknownCommand(in: arguments)
        let command: any ParsableCommand
        do {
            command = try await asyncParseAsRoot(arguments)
        } catch {
            if exitCode(for: error) == .validationFailure {
                try LengthOfTime.explainMissingUnit(in: message(for: error))
            }
            throw error
        }
        try RepeatedOptions.refuse(in: arguments, of: type(of: command))
        return command
    }

    /// Parses and runs the command, and exits with the documented code.
    static func main() async {
        Libcrypto.skipCleanupAtExit()
        SharedThreads.limit()
        do {
            var command: any ParsableCommand = try await Self.command(of: Array(CommandLine.arguments.dropFirst()))
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
        } catch {
            CommandExit(of: error).leave()
        }
    }
}
