import ArgumentParser
import CheckClient
import Cryptography

/// The command line: `dmcheck COMMAND`.
@main
struct Dmcheck: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dmcheck",
        abstract: "Finds out whom you can write to on Bluesky and X, and who follows whom.",
        discussion: """
            Your own followers, without a login:
              dmcheck check --from you.bsky.social -o followers.csv

            Next month, to see who is new and who has left:
              dmcheck check --from you.bsky.social --update followers.csv

            In a browser, which remembers whom you have contacted in every campaign:
              dmcheck start --open

            check also takes a spreadsheet, or the addresses of lists, starter packs and a
            post's /liked-by. --only canWrite keeps those you can write to. In a second
            campaign, --except FILE leaves out the accounts that you have copied into FILE.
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
                    ClientCommand.self, UsersCommand.self, ServiceCommand.self, SettingsCommand.self,
                    CountsCommand.self, LimitsCommand.self, ExportCommand.self, JoinTokenCommand.self,
                    ClusterSecretCommand.self, NodeCommand.self, ShardCommand.self, OperatorCommand.self,
                    StatsCommand.self, BackupCommand.self, RestoreCommand.self, ReadyCommand.self, LocalCommand.self,
                ]),
        ])

    /// Parses and runs the command, and exits with the documented code.
    static func main() async {
        Libcrypto.skipCleanupAtExit()
        do {
            try CommandSuggestion.refuseUnknownCommand(in: Array(CommandLine.arguments.dropFirst()))
            var command = try await asyncParseAsRoot()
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
