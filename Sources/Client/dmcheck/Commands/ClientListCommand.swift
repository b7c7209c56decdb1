import ArgumentParser
import CheckClient
import CommandIO
import Foundation
import Values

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

    func run() async throws {
        let states = Array(state.joined())
        try await cluster.connected { connection in
            let totals: [String: Int]? = try await totalsOfCrowd(wanting: states, at: connection)
            let listing: Call<Page<Client>> = totals == nil ? .clients : .sanctionedClients
            guard !cluster.json else {
                return try await cluster.list(
                    listing, over: connection, TextTable(),
                    where: { states.isEmpty || states.map(\.rawValue).contains($0.state) }, { _ in [] })
            }
            var clients: [Client] = []
            for try await client in connection.items(of: listing) { clients.append(client) }
            show(ClientRoster(clients, at: Date()), in: states, totals: totals)
        }
    }

    /// The number of clients in each state, if they are many and a call can list only those that are wanted.
    private func totalsOfCrowd(wanting states: [ClientRoster.State], at connection: ClusterClient) async throws
        -> [String: Int]?
    {
        guard !states.isEmpty, states.allSatisfy({ $0 == .quarantined || $0 == .throttled }) else { return nil }
        let totals: [String: Int] = try await connection.send(.stats).clientsByState
        return totals.values.reduce(0, +) > CommonLimits.pageItems ? totals : nil
    }

    /// - Parameter totals: `nil` if the roster has all clients.
    private func show(_ roster: ClientRoster, in states: [ClientRoster.State], totals: [String: Int]?) {
        var table = TextTable(
            "ID", "NAME", "STATE", "LAST ACCESS", "ASSIGNED", "DONE", "DEAD", "RELEASED", "HELD", "RELIABILITY",
            "FAULTS")
        for line in table.lines(roster.clients(in: states).map(\.cells)) { Terminal.output(line) }
        let counts = ClientRoster.State.allCases.map { state in
            // Only the roster has the quarantines of those that have unregistered.
            let count: Int = max(roster.clients(in: [state]).count, totals?[state.rawValue] ?? 0)
            return "\(count) \(state.rawValue)\(roster.remark(on: state))"
        }
        let total: Int = totals?.values.reduce(0, +) ?? roster.clients().count
        Terminal.output("\n\(Wording.count(total, "client")): \(counts.joined(separator: ", "))")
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
            id, (displayName ?? screenName) + (node.map { " (\($0))" } ?? ""), shownState, Wording.time(lastAccessAt),
            "\(statistics.bucketsAssigned)",
            "\(statistics.bucketsDone)", "\(statistics.bucketsDead)", "\(statistics.bucketsReleased)",
            "\(statistics.bucketsHeld)", vouched == true ? "vouched for" : reliability?.summary ?? "-", "\(faultCount)",
        ]
    }
}
