import ArgumentParser
import CheckClient
import CommandIO
import Foundation

struct ClientCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "client", abstract: "Manage the clients that volunteers run.",
        subcommands: [
            ClientRegisterCommand.self, ClientUnregisterCommand.self, ClientListCommand.self, Show.self, Activity.self,
            ObservationsCommand.self, Groups.self, Vouch.self, Unvouch.self, Quarantine.self, Reinstate.self,
            Reset.self, RevertCommand.self,
            UnrevertCommand.self, RevertsCommand.self,
        ])

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show a client's statistics, reliability and leases.")

        @Argument(help: ClientArgument.help)
        var client: ClientArgument

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let id: String = try await client.id(in: cluster)
            guard !cluster.json else { return try await cluster.show(.client(id)) { _ in "" } }
            try await cluster.connected { connection in
                let client: Client = try await connection.send(.client(id))
                Terminal.output(client.text)
                guard client.statistics.bucketsHeld > 0 else { return }
                Terminal.output("\n" + (try await LiveLease.text(heldBy: id, at: connection)))
            }
        }
    }

    struct Activity: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "activity", abstract: "Show a client's activity log.")

        @Argument(help: ClientArgument.help)
        var client: ClientArgument

        @OptionGroup var period: PeriodOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let id: String = try await client.id(in: cluster)
            let call = Call<Page<Event>>.clientActivity(id, from: period.from?.text, to: period.to?.text)
            try await cluster.list(call, TextTable("TIME", "EVENT", "DETAILS"), Event.cells)
        }
    }

    struct Groups: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "groups",
            abstract: "List groups of clients that agree with each other and not with others.",
            discussion: """
                Such clients may belong to one person, or share a faulty checker. If two groups contradict each other, both are \
                listed. The larger group need not be right: vouch for a volunteer that you know.
                """)

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let table = TextTable("SIZE", "QUARANTINED", "AGREED INSIDE", "AGREED OUTSIDE", "INVITES", "CLIENTS")
            try await cluster.list(.clientGroups, table) { group in
                let invites = group.invites.map { "\($0.invite) (\($0.clients))" }.joined(separator: ", ")
                return [
                    "\(group.clients.count)" + (group.majority ? " (majority)" : ""), "\(group.quarantined)",
                    "\(group.inside.agreed) of \(group.inside.compared)",
                    "\(group.outside.agreed) of \(group.outside.compared)", invites.isEmpty ? "-" : invites,
                    group.clients.joined(separator: " "),
                ]
            }
        }
    }

    struct Vouch: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "vouch",
            abstract: "Vouch for a client: its results count as correct, and other clients are compared with them.")

        @Argument(help: ClientArgument.help)
        var client: ClientArgument

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let id: String = try await client.id(in: cluster)
            try await cluster.perform(.vouch(id), "\(id) is vouched for")
        }
    }

    struct Unvouch: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            commandName: "unvouch",
            abstract: "Stop vouching for a client. Its verdicts stay until you revert them.")

        @Argument(help: ClientArgument.help)
        var client: ClientArgument

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let id: String = try await client.id(in: cluster)
            try await cluster.perform(.unvouch(id), "\(id) is no longer vouched for")
        }
    }

    struct Quarantine: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "quarantine", abstract: "Stop granting leases to a client.")

        @Argument(help: ClientArgument.help)
        var client: ClientArgument

        @Option(help: "The reason. It is shown to the client.")
        var reason: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let id: String = try await client.id(in: cluster)
            try await cluster.perform(.quarantine(id, reason: reason), "\(id) is quarantined")
        }
    }

    struct Reinstate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "reinstate", abstract: "Let a client take leases again.")

        @Argument(help: ClientArgument.help)
        var client: ClientArgument

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let id: String = try await client.id(in: cluster)
            try await cluster.perform(.reinstate(id), "\(id) may take leases again")
        }
    }

    struct Reset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "reset",
            abstract:
                "End a client's leases, take its name off the public page, and let its id register with a new secret and screen name."
        )

        @Argument(help: ClientArgument.help)
        var client: ClientArgument

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let id: String = try await client.id(in: cluster)
            try await cluster.perform(.reset(id), "\(id) may register again")
        }
    }
}

extension Client {
    /// The client, formatted for display.
    fileprivate var text: String {
        var facts = [
            (name: "id", value: id), (name: "name", value: displayName.map { "\($0) (\(screenName))" } ?? screenName),
            (name: "state", value: shownState + (reason.map { ": \($0)" } ?? "")),
            (name: "first registered", value: Wording.time(firstRegisteredAt)),
            (name: "last registered", value: Wording.time(lastRegisteredAt)),
            (name: "last access", value: Wording.time(lastAccessAt)),
            (name: "buckets assigned", value: "\(statistics.bucketsAssigned)"),
            (name: "buckets done", value: "\(statistics.bucketsDone)"),
            (name: "buckets dead", value: "\(statistics.bucketsDead)"),
            (name: "buckets released", value: "\(statistics.bucketsReleased)"),
            (name: "buckets held", value: "\(statistics.bucketsHeld)"),
            (name: "users in window", value: "\(statistics.usersInWindow)"),
            (
                name: "verdicts",
                value: statistics.usersByVerdict.isEmpty ? "-" : Wording.tally(statistics.usersByVerdict)
            ),
            (name: "faults", value: statistics.faults.isEmpty ? "-" : Wording.tally(statistics.faults)),
        ]
        if let node { facts.append(("node", node)) }
        if vouched == true { facts.append(("vouched for", "yes")) }
        if let invite { facts.append(("invite", invite)) }
        // The rate starts at 1, and a result that decides alone agrees with itself. So 1 proves no comparison.
        if let rate = statistics.agreementRate,
            rate < 1 || (reliability?.compared ?? 0) > 0 && reliability?.disputed == 0
        {
            facts.append(("agreement", Wording.number(rate * 100) + " %"))
        }
        return TextTable.facts(facts + (reliability?.facts ?? [("reliability", "not compared yet")]))
    }
}

extension Reliability {
    var summary: String {
        guard comparedOrDisputed > 0 else { return "not compared yet" }
        // Rounded down, so that only a flawless client has 100 %.
        let percent: String = Wording.number(Double(agreed * 10_000 / comparedOrDisputed) / 100)
        return
            "\(percent) % (\(agreed) of \(comparedOrDisputed) agreed\(disputed > 0 ? ", \(disputed) in dispute" : ""))"
    }

    fileprivate var facts: [(name: String, value: String)] {
        var facts = [(name: "reliability", value: summary)]
        if knownCompared > 0 { facts.append(("  known answers", "\(knownAgreed) of \(knownCompared)")) }
        facts += partners.map { ("  with \($0.client)", "\($0.agreed) of \($0.compared)") }
        return facts + [("trusted for", trustedFor.isEmpty ? "-" : trustedFor.joined(separator: ", "))]
    }
}

struct ClientRegisterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "register", abstract: "Register a client. Creates the profile if it does not exist.")

    @Option(help: ArgumentHelp("The profile file.", valueName: "file"), completion: .file())
    var profile: String

    @Option(help: "How many users the client can check in one rate limit window.")
    var usersPerWindow: Int?

    @Option(help: "The window's length in seconds.")
    var windowSeconds: Int?

    @Option(help: "How many leases the client wants to hold at once.")
    var maxBuckets: Int?

    @Option(help: ArgumentHelp("A service that it works for; may be repeated.", valueName: "name"))
    var service: [String] = []

    @Option(help: "An invitation.")
    var invite: String?

    @OptionGroup var node: NodeOptions

    func run() async throws {
        let profile = try Profile.open(profile)
        let capability = Capability(
            usersPerWindow: usersPerWindow, windowSeconds: windowSeconds, maxBuckets: maxBuckets,
            services: service.isEmpty ? nil : service)
        let registration = Registration(
            screenName: profile.screenName, secret: profile.secret,
            capability: capability == Capability() ? nil : capability,
            invite: invite.map(InviteLink.invite(in:)) ?? profile.invite)
        try await node.show(.register(profile.id, registration), as: profile) { client in
            "\(client.screenName) (\(client.id)) is registered, \(client.state)"
        }
    }
}

struct ClientUnregisterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unregister", abstract: "Unregister a client and release its leases.")

    @Argument(help: ArgumentHelp("\(ClientArgument.help.abstract) Needs an operator's token.", valueName: "id"))
    var client: ClientArgument?

    @Option(help: ArgumentHelp("The client's own profile.", valueName: "file"), completion: .file())
    var profile: String?

    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
        guard (client == nil) != (profile == nil) else {
            throw ValidationError("Give either a client's ID or --profile FILE.")
        }
    }

    func run() async throws {
        if let id = try await client?.id(in: cluster) {
            try await cluster.perform(.unregister(id), "\(id) is unregistered")
        } else if let profile {
            guard FileManager.default.fileExists(atPath: profile) else {
                throw CommandFailure("there is no profile at \(profile); check --profile")
            }
            let profile = try Profile.open(profile)
            try await cluster.node.show(.unregister(profile.id), as: profile) { _ in
                "\(profile.id) is unregistered"
            }
        }
    }
}
