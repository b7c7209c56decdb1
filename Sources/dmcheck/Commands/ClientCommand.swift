import ArgumentParser
import CheckClient

struct ClientCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "client", abstract: "Manage the volunteers.",
        subcommands: [
            ClientRegisterCommand.self, ClientUnregisterCommand.self, List.self, Show.self, Activity.self,
            ObservationsCommand.self, Groups.self, Quarantine.self, Reinstate.self, Reset.self, RevertCommand.self,
            UnrevertCommand.self, RevertsCommand.self,
        ])

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "List the clients.")

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let table = TextTable(
                "ID", "NAME", "STATE", "LAST ACCESS", "ASSIGNED", "DONE", "DEAD", "RELEASED", "HELD", "RELIABILITY")
            try await cluster.list(.clients, table) { client in
                let statistics = client.statistics
                return [
                    client.id, client.screenName, client.state, Wording.time(client.lastAccessAt),
                    "\(statistics.bucketsAssigned)", "\(statistics.bucketsDone)", "\(statistics.bucketsDead)",
                    "\(statistics.bucketsReleased)", "\(statistics.bucketsHeld)", client.reliability?.summary ?? "-",
                ]
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show a client's statistics and reliability.")

        @Argument(help: "The client's id.")
        var id: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.show(.client(id), \.text) }
    }

    struct Activity: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Show a client's activity log.")

        @Argument(help: "The client's id.")
        var id: String

        @OptionGroup var period: PeriodOptions
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let call = Call<Page<Event>>.clientActivity(id, from: period.from?.text, to: period.to?.text)
            try await cluster.list(call, TextTable("TIME", "EVENT", "DETAILS"), Event.cells)
        }
    }

    struct Groups: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List groups of clients that agree with each other and not with others.",
            discussion: "Such clients may belong to one person, or share a faulty checker.")

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let table = TextTable("SIZE", "QUARANTINED", "AGREED INSIDE", "AGREED OUTSIDE", "INVITES", "CLIENTS")
            try await cluster.list(.clientGroups, table) { group in
                let invites = group.invites.map { "\($0.invite) (\($0.clients))" }.joined(separator: ", ")
                return [
                    "\(group.clients.count)", "\(group.quarantined)",
                    "\(group.inside.agreed) of \(group.inside.compared)",
                    "\(group.outside.agreed) of \(group.outside.compared)", invites.isEmpty ? "-" : invites,
                    group.clients.joined(separator: " "),
                ]
            }
        }
    }

    struct Quarantine: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Stop granting leases to a client.")

        @Argument(help: "The client's id.")
        var id: String

        @Option(help: "The reason. It is shown to the client.")
        var reason: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            try await cluster.perform(.quarantine(id, reason: reason), "\(id) is quarantined")
        }
    }

    struct Reinstate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(abstract: "Let a client take leases again.")

        @Argument(help: "The client's id.")
        var id: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.perform(.reinstate(id), "\(id) may take leases again") }
    }

    struct Reset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "End a client's leases and let its id register with a new secret and screen name.")

        @Argument(help: "The client's id.")
        var id: String

        @OptionGroup var cluster: ClusterOptions

        func run() async throws { try await cluster.perform(.reset(id), "\(id) may register again") }
    }
}

extension Client {
    /// The client, formatted for display.
    fileprivate var text: String {
        var facts = [
            (name: "id", value: id), (name: "name", value: screenName),
            (name: "state", value: state + (reason.map { ": \($0)" } ?? "")),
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
        if let invite { facts.append(("invite", invite)) }
        if let rate = statistics.agreementRate { facts.append(("agreement", Wording.number(rate * 100) + " %")) }
        return TextTable.facts(facts + (reliability?.facts ?? [("reliability", "not compared yet")]))
    }
}

extension Reliability {
    fileprivate var summary: String { "\(Wording.number(score * 100)) % (\(agreed) of \(compared) agreed)" }

    fileprivate var facts: [(name: String, value: String)] {
        var facts = [(name: "reliability", value: summary)]
        if knownCompared > 0 { facts.append(("  known answers", "\(knownAgreed) of \(knownCompared)")) }
        facts += partners.map { ("  with \($0.client)", "\($0.agreed) of \($0.compared)") }
        return facts + [("trusted for", trustedFor.isEmpty ? "-" : trustedFor.joined(separator: ", "))]
    }
}
