import ClusterSimulation
import Coordinator
import HashRing
import PlantedFaults
import ShardMessages
import Testing
import Values

/// A balanced cluster of three nodes with real state machines and no slow operations, for scripted tests.
struct ThreeNodes {
    static let caller = Caller.operator(name: "root", .simulated(0))
    let cluster: SimulatedCluster

    /// - Parameter spare: nodes beyond the three.
    init(
        seed: UInt64, shards: Int = 4, spare: Int = 0, operatorsGoWithFounder: Bool = false, fault: PlantedFault? = nil,
        design: ClusterDesign = ClusterDesign()
    ) throws {
        var design = design
        design.shardCount = shards
        design.operators = [("root", .simulated(0))]
        design.operatorsGoWithFounder = operatorsGoWithFounder
        cluster = try SimulatedCluster(seed: seed, design: design, store: MachineShards(fault: fault), fault: fault)
        cluster.latencies.slowWrite = cluster.latencies.write
        cluster.latencies.slowMessage = cluster.latencies.message
        while try cluster.answer(to: ReadinessCall().by(.nobody))?.get().isEmpty != true {
            try cluster.run(for: .milliseconds(100))
        }
        let growth = NodeOperator(
            caller: Self.caller, tasks: Array(repeating: .add, count: 2 + spare), findings: cluster.findings)
        cluster.add(growth)
        #expect(try cluster.run(within: .seconds(120 + 40 * spare)) { growth.isDone || !cluster.findings.isEmpty })
        #expect(cluster.findings.isEmpty)
        // A new leader keeps its leadership for a short time.
        try cluster.run(for: .seconds(5))
    }

    func node(_ name: String) throws -> SimulatedNode { try #require(cluster.node(named: name)) }

    func answer<Answer>(to request: Request<Answer>, at node: SimulatedNode) throws -> Result<Answer, Refusal> {
        try #require(try cluster.answer(to: request, at: node))
    }

    /// The cluster as a node sees it.
    func view(at node: SimulatedNode) throws -> ClusterView {
        let answer = try answer(to: ClusterCall().by(Self.caller), at: node)
        guard case .success(let view) = answer else {
            throw Unexpected(answer: "\(answer)")
        }
        return view
    }

    /// The node that leads most shards.
    func busiest() throws -> SimulatedNode {
        let members = try view(at: node("n1")).members
        let most = try #require(members.max { ($0.leaders, $1.name) < ($1.leaders, $0.name) })
        return try node(most.name)
    }

    func leader(of shard: ShardID) throws -> SimulatedNode { try #require(cluster.nodes.first { $0.serves(shard) }) }

    /// Registers the client. Returns its request for one lease.
    func register(_ client: ClientID, waitSeconds: Int = 0) throws -> Request<LeaseAnswer> {
        let registration = Registration(
            screenName: "c", secret: .simulated(1), capability: Capability(usersPerWindow: 1_000), invited: false)
        _ = try answer(
            to: RegistrationCall(client: client, registration: registration).by(.nobody), at: cluster.nodes[0]
        ).get()
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: waitSeconds, key: nil)
        return order.by(.client(client, .simulated(1)))
    }

    /// Adds and marks one user of the shard.
    func addWork(to shard: ShardID) throws {
        let (node, marking) = (try leader(of: shard), Marking(service: .dmcheck, lane: .normal))
        _ = try answer(to: AddUsersCall([user(in: shard, at: node)], mark: marking).by(Self.caller), at: node).get()
    }

    /// A user that belongs to `shard`.
    func user(in shard: ShardID, at node: SimulatedNode) throws -> UserReference {
        let names = (0..<1000).lazy.compactMap { ScreenName("s\($0)") }
        let name = try #require(names.first { node.identity.placement(.user($0)) == shard })
        return UserReference(screenName: name)
    }

    struct Unexpected: Error {
        let answer: String
    }
}
