import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Three old folders are served once every member runs the new program", .longComputation)
struct FloorTests {
    private static let versions: [UInt32] = [StateVersion.downtime - 1, StateVersion.oldestServed - 1]
    private let root: Caller = ThreeNodes.caller
    private let stored: ScreenName

    init() throws { stored = try #require(ScreenName("stored")) }

    /// Three nodes store a user at the old version, and are killed. All but one start again with the new program.
    private func upgraded(from version: UInt32, without absent: String) throws -> SimulatedCluster {
        var design = ClusterDesign()
        design.stateVersion = version
        design.operators = [("root", .simulated(0))]
        design.operatorsGoWithFounder = true
        let cluster = try SimulatedCluster(seed: 1, design: design, store: MachineShards())
        cluster.latencies.slowWrite = cluster.latencies.write
        cluster.latencies.slowMessage = cluster.latencies.message
        try cluster.run(for: .seconds(1))
        let growth = NodeOperator(caller: root, tasks: [.add, .add], findings: cluster.findings)
        cluster.add(growth)
        let hasGrown = try cluster.run(within: .seconds(120)) { growth.isDone }
        try #require(hasGrown, "\(cluster.findings.list)")
        try cluster.run(for: .seconds(5))

        // Only an old program takes this call, so it arrives as one that such a peer has passed on.
        let shard = cluster.nodes[0].identity.placement(.user(stored))
        let leader = try #require(cluster.nodes.first { $0.serves(shard) })
        let peer = try #require(cluster.nodes.first { $0 !== leader })
        let addition = Command.addUsers([UserReference(screenName: stored)], mark: nil)
        leader.feed([.peer(peer.identity.node, .call(CallID(rawValue: 1), .command(shard, addition, admits: false)))])
        try cluster.run(for: .seconds(1))

        for node in cluster.nodes {
            node.crash()
            node.identity.stateVersion = StateVersion.newest
        }
        for node in cluster.nodes where node.identity.name != absent { try node.boot() }
        try cluster.run(for: .seconds(30))
        return cluster
    }

    private func answer<Answer>(to request: Request<Answer>, in cluster: SimulatedCluster) throws -> Answer {
        let entry = try #require(cluster.node(named: "n2"))
        return try #require(try cluster.answer(to: request, at: entry)).get()
    }

    private func expectWait(for name: String, in cluster: SimulatedCluster) throws {
        let refusal = Refusal.because(of: .upgrade(waitsFor: [name]))
        #expect(throws: refusal) { try answer(to: UserCall(name: stored).by(root), in: cluster) }
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: nil)
        let volunteer = Caller.client(ClientID(rawValue: 1), .simulated(2))
        #expect(throws: refusal) { try answer(to: order.by(volunteer), in: cluster) }
        #expect(try answer(to: ReadinessCall().by(.nobody), in: cluster) == ["the upgrade waits for \(name)"])

        let view = try answer(to: ClusterCall().by(root), in: cluster)
        #expect(view.isBelowFloor && view.healthy)
        #expect(view.members.filter(\.holdsVersionBack).map(\.name) == [name])
        #expect(try answer(to: OperatorsCall().by(root), in: cluster).map(\.name) == ["root"])
    }

    private func expectService(to caller: Caller, in cluster: SimulatedCluster) throws {
        let hasRisen = try cluster.run(within: .seconds(120)) {
            cluster.nodes.compactMap(\.registry).allSatisfy { $0.stateVersion == StateVersion.newest }
        }
        try #require(hasRisen)
        try cluster.run(for: .seconds(10))
        #expect(try answer(to: ReadinessCall().by(.nobody), in: cluster) == [])
        #expect(try answer(to: UserCall(name: stored).by(caller), in: cluster).user.screenName == stored)
        #expect(try !answer(to: ClusterCall().by(caller), in: cluster).members.contains(where: \.holdsVersionBack))
        #expect(cluster.findings.list == [])
    }

    @Test("a late member is waited for", arguments: versions)
    func late(version: UInt32) throws {
        let cluster = try upgraded(from: version, without: "n3")
        try expectWait(for: "n3", in: cluster)
        try cluster.node(named: "n3")?.boot()
        try expectService(to: root, in: cluster)
    }

    @Test("a lost member can be removed, even the founder with the only operator", arguments: versions)
    func lost(version: UInt32) throws {
        let cluster = try upgraded(from: version, without: "n1")
        try expectWait(for: "n1", in: cluster)
        try answer(to: RegistryCall(.changeOperator(.create(name: "ann", .simulated(1)))).by(root), in: cluster)
        try answer(to: MemberCall.remove("n1").by(root), in: cluster)
        try expectService(to: .operator(name: "ann", .simulated(1)), in: cluster)
    }
}
