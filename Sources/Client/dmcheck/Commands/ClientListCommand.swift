import ArgumentParser
import CheckClient
import CommandIO
import Foundation

struct ClientListCommand: AsyncParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "list", abstract: "List the clients, beginning with those that misbehave.",
        discussion: """
            The quarantined and the throttled come first, and then those with the most dead leases and faults. A \
            quarantined client that has unregistered is listed under both states. --json is not sorted, and selects by \
            the field "state" alone.
            """)

    @Option(
        help: ArgumentHelp(
            "Only clients in these states, separated by commas: \(Self.stateNames).", valueName: "states"),
        completion: .list(ClientRoster.State.allCases.map(\.rawValue)), transform: Self.states)
    var state: [[ClientRoster.State]] = []

    @OptionGroup var cluster: ClusterOptions

    private static let stateNames: String = ClientRoster.State.allCases.map(\.rawValue).joined(separator: ", ")

    private static func states(in text: String) throws -> [ClientRoster.State] {
        try text.split(separator: ",", omittingEmptySubsequences: false).map { word in
            guard let state = ClientRoster.State(rawValue: String(word)) else {
                throw ValidationError("give one or more of \(stateNames), separated by commas.")
            }
            return state
        }
    }

    /// Filters here and not on the node, because the counts need all clients, and an older node cannot filter.
    func run() async throws {
        let states = Array(state.joined())
        guard !cluster.json else {
            return try await cluster.list(
                .clients, TextTable(), where: { states.isEmpty || states.map(\.rawValue).contains($0.state) },
                { _ in [] })
        }
        let roster: ClientRoster = try await cluster.connected { connection in
            var clients: [Client] = []
            for try await client in connection.items(of: .clients) { clients.append(client) }
            return ClientRoster(clients, at: Date())
        }
        var table = TextTable(
            "ID", "NAME", "STATE", "LAST ACCESS", "ASSIGNED", "DONE", "DEAD", "RELEASED", "HELD", "RELIABILITY",
            "FAULTS")
        for line in table.lines(roster.clients(in: states).map(\.cells)) { Terminal.output(line) }
        let counts = ClientRoster.State.allCases.map {
            "\(roster.clients(in: [$0]).count) \($0.rawValue)\(roster.remark(on: $0))"
        }
        Terminal.output("\n\(Wording.count(roster.clients().count, "client")): \(counts.joined(separator: ", "))")
        // The first rows of a long list have scrolled away.
        if states.isEmpty, !roster.clients(in: [.quarantined, .throttled]).isEmpty {
            Terminal.output("to see who gets no work: \(cluster.advice("client list --state quarantined,throttled"))")
        }
    }
}

extension Client {
    /// Its `state`, with a quarantine that the field does not show.
    var shownState: String { isQuarantined && isShown(as: .unregistered) ? "quarantined,unregistered" : state }

    fileprivate var cells: [String] {
        [
            id, displayName ?? screenName, shownState, Wording.time(lastAccessAt), "\(statistics.bucketsAssigned)",
            "\(statistics.bucketsDone)", "\(statistics.bucketsDead)", "\(statistics.bucketsReleased)",
            "\(statistics.bucketsHeld)", vouched == true ? "vouched for" : reliability?.summary ?? "-", "\(faultCount)",
        ]
    }
}
