import ClusterSimulation
import Coordinator
import HashRing
import TestConditions
import Testing
import Values

@Suite("A cluster survives the loss of a zone", .longComputation)
struct ZoneLossTests {
    private let caller = ThreeNodes.caller

    /// - Parameter zones: a letter for each node, in order of joining.
    private func cluster(_ zones: String, replicas: Int = 3, shards: Int = 6) throws -> SimulatedCluster {
        var design = ClusterDesign()
        design.machines = zones.map { (String($0), 1) }
        design.replicationFactor = replicas
        return try ThreeNodes(seed: 1, shards: shards, spare: zones.count - 3, design: design).cluster
    }

    private func settled(_ cluster: SimulatedCluster) throws -> ClusterView {
        try #require(try cluster.awaitSettledView(by: caller), "\(cluster.findings.list)")
    }

    private func view(of cluster: SimulatedCluster) throws -> ClusterView {
        let node = try #require(cluster.nodes.last { $0.isRunning })
        return try #require(try cluster.answer(to: ClusterCall().by(caller), at: node)).get()
    }

    @Test(arguments: [
        ("aaabbbccc", 3, "aabbc"), ("aabc", 3, "abc"), ("abcaa", 3, "abc"), ("aabbcc", 4, "aabbc"), ("aabc", 5, "abc"),
        ("aaabbbccc", 5, "aabbc"), ("aaaabbbc", 7, "aaabbbc"),
    ])
    func I22_zoneFails(zones: String, replicas: Int, registry: String) throws {
        let cluster = try cluster(zones, replicas: replicas)
        let view = try settled(cluster)
        #expect(view.zonesOfVoters[0].sorted().joined() == registry)
        #expect(view.zones.map(\.survivesLoss) == [true, true, true])
        #expect(Set(view.shards.map(\.replicas.count)) == [min(replicas, zones.count)])

        try cluster.auditLoss(ofZone: "a", by: caller)
        #expect(cluster.findings.list == [])
    }

    @Test("the status names a zone that the members cannot spare", arguments: [("aab", 3), ("aaabc", 5)])
    func I22_tooFewNodes(zones: String, replicas: Int) throws {
        let view = try settled(cluster(zones, replicas: replicas))
        #expect(view.zones.filter { !$0.survivesLoss }.map(\.name) == ["a"])
    }

    @Test("a pinned leader replaces the voter of its own zone", arguments: [3, 4])
    func I22_pins(replicas: Int) throws {
        let cluster = try cluster("aabbcc", replicas: replicas, shards: 12)
        for shard in ShardID.all(count: 12) {
            try cluster.answer(to: MoveCall(shard: shard, to: "n2").by(caller))?.get()
        }
        try cluster.run(for: .seconds(1))
        let view = try settled(cluster)
        #expect(view.members.first { $0.name == "n2" }?.leaders == 12)
        #expect(view.placementFaults == [])
    }

    @Test("the voters stay spread at every step of a drain")
    func I22_drain() throws {
        let cluster = try cluster("aabbcc", shards: 24)
        cluster.latencies.transfer = 1_000...2_000
        for name in ["n1", "n3"] { try cluster.answer(to: MemberCall.drain(name).by(caller))?.get() }
        var view = try view(of: cluster)
        for _ in 0..<600 where view.members.count(where: { $0.shards == 0 }) < 2 {
            try cluster.run(for: .milliseconds(100))
            view = try self.view(of: cluster)
            try #require(view.zonesOfVoters.allSatisfy { Set($0).count == 3 }, "\(view.zonesOfVoters)")
        }
        #expect(view.members.filter { $0.shards == 0 }.map(\.name).sorted() == ["n1", "n3"])
    }

    @Test("three spread voters do not become four crowded ones while the fifth is dead")
    func I22_growthWithDeadNode() throws {
        var design = ClusterDesign()
        design.machines = "aabcb".map { (String($0), 1) }
        let cluster = try ThreeNodes(seed: 1, spare: 1, design: design).cluster
        let second = try #require(cluster.node(named: "n2"))
        second.crash()
        try cluster.run(for: .seconds(15))
        cluster.add(NodeOperator(caller: caller, tasks: [.add], findings: cluster.findings))
        try cluster.run(for: .seconds(20))
        let meanwhile = try view(of: cluster)
        #expect(meanwhile.members.count { $0.state == .active } == 5)
        #expect(meanwhile.zonesOfVoters[0].sorted().joined() == "abc")

        try second.boot()
        #expect(try settled(cluster).zonesOfVoters[0].sorted().joined() == "aabbc")
    }

    @Test("only the last node of a third zone is needed to survive the loss of a zone")
    func I22_lastNodeOfZone() throws {
        let registry = try #require(try cluster("aabc").nodes[0].registry)
        let needed = registry.members.filter { !registry.allowsLossOfZone($0, isActive: false) }
        #expect(needed.map(\.zone).sorted() == ["b", "c"])
    }

    @Test("a lost zone is replaced, and gets its voters back when it returns")
    func I22_zoneReturns() throws {
        let cluster = try cluster("aaabbbccc")
        var settings = ClusterSettings()
        settings.replaceAfterSeconds = 5
        _ = try cluster.answer(to: RegistryCall(.putSettings(settings)).by(caller))
        let before = try settled(cluster)

        for node in cluster.nodes(inZone: "a") { node.crash(losingPower: true) }
        try cluster.run(for: .seconds(45))
        let without = try view(of: cluster)
        #expect(without.survivesFailures == 1)
        #expect(!without.zonesOfVoters.joined().contains("a"))

        for node in cluster.nodes(inZone: "a") { try node.boot() }
        let after = try settled(cluster)
        #expect(after.zonesOfVoters == before.zonesOfVoters)
    }
}
