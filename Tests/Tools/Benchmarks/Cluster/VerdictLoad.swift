import LocalCluster

/// Volunteers who lease and report at full speed, in turns, after they have earned what trust their cluster asks for.
///
/// Only finished users count, so spot checks are a cost. Two clusters can alternate, so that a change in the machine's
/// speed affects both.
struct VerdictLoad {
    private struct Trust: Decodable {
        struct Service: Decodable { let trustedClients: Int }

        let services: [Service]
    }

    /// The rate of the import, in users per second.
    let importRate: Double?
    private let cluster: NodeUnderLoad
    private let usersPerTurn: Int
    private var users: Int = 0
    private var seconds: Double = 0
    private var processorSeconds: Double = 0

    /// Registers the volunteers, lets them earn trust, and imports `run.users` users.
    init(at servers: [NodeProcess], of run: Run) async throws {
        let cluster: NodeUnderLoad = try await NodeUnderLoad(servers, of: run, service: "dmcheck")
        run.note("\(Limits.usersUntilTrusted) users to earn trust")
        // The imported names all have an underscore.
        try await cluster.add((0..<Limits.usersUntilTrusted).map { "warm\($0)" }, markedFor: "dmcheck")
        try await cluster.work(.verdicts, until: Limits.usersUntilTrusted)
        if run.hasDefaults {
            try await run.wait(seconds: Limits.settleSeconds, for: "all volunteers to be trusted") {
                let answer: HTTPResponse = try await cluster.call("GET", "/v1/trust")
                let trust: Trust = try run.decode(Trust.self, answer)
                return trust.services.contains { $0.trustedClients == cluster.volunteers.count }
            }
        }

        var importing: Run = run
        try await cluster.operating { try await importing.importAndMark(cluster.process, $0) }
        // Some users are left over, so the search for the last ones is not measured.
        let usersPerTurn: Int = min(Limits.usersPerTurn, run.users / (Limits.turns + 2))
        // Spot checks wait until they fill a lease, so the first turn would be too cheap.
        _ = try await cluster.work(.verdicts, users: usersPerTurn)

        importRate = importing.figures.last { $0.name == "import" }?.value
        self.cluster = cluster
        self.usersPerTurn = usersPerTurn
    }

    /// Lets the clusters take turns.
    static func measure(_ prepared: [VerdictLoad]) async throws -> [Throughput] {
        // Keep the compaction after the last import out of the measurement.
        if let last = prepared.last { try await last.cluster.settle() }
        var loads: [VerdictLoad] = prepared
        for _ in 0..<Limits.turns {
            for place in loads.indices { try await loads[place].takeTurn() }
        }
        return loads.map { load in
            Throughput(
                rate: Double(load.users) / load.seconds, users: load.users, processorSeconds: load.processorSeconds)
        }
    }

    private mutating func takeTurn() async throws {
        let doneBefore: Int = try await cluster.done()
        let usedBefore: Double = usedSeconds()
        let turn: Run.Outcome = try await cluster.work(.verdicts, users: usersPerTurn)
        processorSeconds += usedSeconds() - usedBefore
        seconds += turn.seconds
        let finished: Int = try await cluster.done() - doneBefore
        guard finished > 0 else { throw LocalFailure("the volunteers finished no users") }
        users += finished
    }

    private func usedSeconds() -> Double { cluster.servers.reduce(0) { $0 + $1.figures().processorSeconds } }
}
