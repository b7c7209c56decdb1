import ArgumentParser
import CheckClient
import Cryptography

/// The command line: `dmcheck COMMAND`.
@main
struct Dmcheck: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dmcheck",
        abstract: "Finds out which accounts on Bluesky and X accept direct messages, and who follows whom.",
        discussion: """
            dmcheck check FILE -o answers.csv

            That checks a spreadsheet of accounts, and adds the answers to each row. It needs no set-up. In place \
            of FILE it takes @names, or the address of followers, a list or a starter pack.

            To share the work among volunteers: "dmcheck start" runs a node, and "dmcheck open" opens its console. \
            Without a browser, "dmcheck dataset add FILE" gives it a spreadsheet, and "dmcheck work" checks the \
            Bluesky accounts as a volunteer.

            Operator commands find the cluster by --url, --ca and --token-file, by DMCHECK_URL, DMCHECK_CA and \
            DMCHECK_TOKEN_FILE, or by the local data folder (--data, DMCHECK_DATA, ./dmcheck-data).

            Exit: 0 done; 1 refused or failed, with one line on standard error; 2 wrong usage.
            """.withUnbrokenCommands,
        version: ProgramVersion.text,
        groupedSubcommands: [
            CommandGroup(name: "One person's", subcommands: [CheckCommand.self, LoginCommand.self]),
            CommandGroup(name: "Volunteers'", subcommands: [WorkCommand.self]),
            CommandGroup(
                name: "Organisers'",
                subcommands: [
                    StartCommand.self, OpenCommand.self, DatasetCommand.self, InviteCommand.self, ClientCommand.self,
                    UsersCommand.self, ServiceCommand.self, SettingsCommand.self, CountsCommand.self,
                    LimitsCommand.self, ExportCommand.self,
                ]),
            CommandGroup(
                name: "Cluster operators'",
                subcommands: [
                    JoinTokenCommand.self, ClusterSecretCommand.self, NodeCommand.self, ShardCommand.self,
                    OperatorCommand.self, StatsCommand.self, BackupCommand.self, RestoreCommand.self,
                    ReadyCommand.self, LocalCommand.self,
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
