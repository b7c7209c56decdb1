import ArgumentParser
import CheckClient

struct UsersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "users", abstract: "Manage the users to be checked.",
        subcommands: [
            UsersAddCommand.self, Mark.self, List.self, UsersShowCommand.self, RelationsCommand.self,
            OriginCommand.self,
            Delete.self, Unblock.self, Recheck.self,
        ])

    /// The `--service` and `--priority` options.
    struct Lane: ParsableArguments {
        @Option(help: "The service (dmcheck).")
        var service: String?

        @Option(help: "normal or urgent.", completion: .list(["normal", "urgent"]))
        var priority: String?
    }

    struct Mark: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Mark users for a check.")

        @Argument(help: "Screen names or handles.")
        var names: [String] = []

        @Flag(help: "Every user that was never marked for the service.")
        var unmarked = false

        @OptionGroup var lane: Lane
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            guard unmarked != !names.isEmpty else {
                throw ValidationError("Give either screen names or --unmarked.")
            }
        }

        func run() async throws {
            let call = Call.mark(unmarked ? .unmarked : .names(names), service: lane.service, priority: lane.priority)
            try await cluster.show(call) { outcome in
                let unsuitable = (outcome.unsuitable ?? []).map { ("unsuitable", "\($0) (another platform)") }
                return TextTable.facts(
                    [("marked", "\(outcome.marked)"), ("already marked", "\(outcome.already)")]
                        + outcome.unknown.map { ("unknown", $0) } + unsuitable)
            }
        }
    }

    struct Recheck: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Mark users for another check.")

        @Argument(help: "Screen names or handles.")
        var names: [String] = []

        @Option(help: ArgumentHelp("Every user whose verdict is older, as in 30d or 12h.", valueName: "age"))
        var olderThan: LengthOfTime?

        @OptionGroup var lane: Lane
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            guard (olderThan != nil) != !names.isEmpty else {
                throw ValidationError("Give either screen names or --older-than AGE.")
            }
        }

        func run() async throws {
            let call = Call.recheck(
                names.isEmpty ? nil : names, olderThanSeconds: olderThan?.seconds, service: lane.service,
                priority: lane.priority)
            try await cluster.show(call) { outcome in
                let unsuitable = (outcome.unsuitable ?? []).map { ("unsuitable", "\($0) (another platform)") }
                return TextTable.facts(
                    [("queued again", "\(outcome.requeued)"), ("waiting already", "\(outcome.running)")]
                        + outcome.unknown.map { ("unknown", $0) } + unsuitable)
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List users.")

        @Option(
            help: "unmarked, pending, bucketed, leased, done or failed.",
            completion: .list(["unmarked", "pending", "bucketed", "leased", "done", "failed"]))
        var state: String?

        @Option(help: "Only names with this prefix.")
        var prefix: String?

        @Flag(help: "Only those under whose name a client found another account.")
        var possiblyRenamed = false

        @OptionGroup var rows: RowLimit
        @OptionGroup var lane: Lane
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let call = Call.users(
                service: lane.service, state: state, priority: lane.priority, prefix: prefix,
                possiblyRenamed: possiblyRenamed)
            let table = TextTable("NAME", "ACCOUNT", "STATE", "PRIORITY", "ATTEMPT", "REASON")
            try await cluster.list(call, limit: rows.limit, table) { user in
                [
                    user.screenName, user.accountID ?? "-", user.state, user.priority ?? "-",
                    user.attempt.map(String.init) ?? "-", user.reason ?? "-",
                ]
            }
        }
    }

    struct Delete: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Delete a user with its results and relations.")

        @Argument(help: "The screen name or handle.")
        var name: String

        @Flag(help: "Keep the name out of later imports and discoveries.")
        var block = false

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await cluster.perform(.deleteUser(name, block: block), "deleted \(block ? "and blocked " : "")\(name)")
        }
    }

    struct Unblock: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Allow a blocked name to be imported again.")

        @Argument(help: "The screen name or handle.")
        var name: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.perform(.unblockUser(name), "\(name) may be added again") }
    }
}
