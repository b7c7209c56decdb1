import ClusterSimulation
import Coding
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

/// Three fast nodes with many small buckets, and a client that calls the leaders directly.
struct LeaseCycles {
    static let bucketSize: Int = 5
    let three: ThreeNodes
    let caller: Caller
    let home: ShardID
    /// The leader of the client's home.
    let entry: SimulatedNode
    /// The client's network, which another node counts.
    let source: Source

    var cluster: SimulatedCluster { three.cluster }

    init(users: Int = 1000) throws {
        let three = try ThreeNodes(seed: 1)
        let client = ClientID(rawValue: 1)
        let placement = three.cluster.nodes[0].identity.placement
        let entry: SimulatedNode = try three.leader(of: placement(.client(client)))
        let sources: [Source] = (1...100).compactMap { Source("198.51.\($0).7") }
        self.three = three
        self.entry = entry
        caller = .client(client, .simulated(1))
        home = placement(.client(client))
        source = try #require(sources.first { !entry.serves(placement(.source($0))) })

        cluster.latencies.slowMessage = 1...1
        cluster.latencies.message = 1...1
        cluster.latencies.slowWrite = 1...1
        cluster.latencies.write = 1...1
        cluster.latencies.turn = 0...0
        cluster.latencies.checkpoint = 60_000...60_000
        let small = ServiceChange(schema: nil, settings: [.init(name: .bucketSize, value: 5)])
        try operate(RegistryCall(.putService(.dmcheck, small)))
        try cluster.run(for: .seconds(1))
        let names: [ScreenName] = (0..<users).compactMap { ScreenName("u\($0)") }
        try operate(
            AddUsersCall(names.map { UserReference(screenName: $0) }, mark: Marking(service: .dmcheck, lane: .normal)))
        _ = try three.register(client)
        try cluster.run(for: .seconds(2))
    }

    func operate<Answer>(_ call: some CoordinatorCall<Answer>) throws {
        _ = try three.answer(to: call.by(ThreeNodes.caller), at: entry).get()
    }

    func order(key: String? = nil) -> LeaseOrder {
        let key: Reservation.Key? = key.map { Reservation.Key(key: $0, body: [UInt8](repeating: 0, count: 32)) }
        return LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: key, source: source)
    }

    func ask(key: String? = nil) throws -> LeaseAnswer {
        try three.answer(to: order(key: key).by(caller), at: entry).get()
    }

    func lease() throws -> LeaseRecord { try #require(try ask().leases.first) }

    func report(_ lease: LeaseRecord) throws {
        let rows: [ReportedResult] = lease.users.map { ReportedResult(screenName: $0.screenName, verdict: .dm) }
        let call = ReportCall(lease: lease.id, rows: rows, from: source)
        _ = try three.answer(to: call.by(caller), at: three.leader(of: lease.id.shard)).get()
    }

    func giveBack(_ lease: LeaseRecord) throws {
        _ = try three.answer(to: LeaseCall.giveBack(lease.id).by(caller), at: entry).get()
    }

    /// Leases and reports so many times. The pause comes after each report.
    func work(_ cycles: Int, pause: Duration = .milliseconds(2)) throws {
        for _ in 0..<cycles {
            try report(lease())
            try cluster.run(for: pause)
        }
    }

    /// The effects of all nodes.
    func effects(during body: () throws -> Void) throws -> [Effect] {
        var effects: [Effect] = []
        cluster.onEffect = { effect, _ in effects.append(effect) }
        defer { cluster.onEffect = { _, _ in } }
        try body()
        return effects
    }

    /// The entries of the client's home.
    func entriesAtHome(during body: () throws -> Void) throws -> [CommandEnvelope] {
        var entries: [CommandEnvelope] = []
        cluster.onApply = { shard, node, applied, _ in
            guard shard == home, node === entry, let bytes = applied.command,
                let envelope = try? CommandEnvelope(encoded: bytes)
            else { return }
            entries.append(envelope)
        }
        defer { cluster.onApply = { _, _, _, _ in } }
        try body()
        return entries
    }
}
