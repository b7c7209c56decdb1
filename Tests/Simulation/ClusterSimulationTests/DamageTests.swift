import ClusterSimulation
import Consensus
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A damaged replica is replaced without an operator", .longComputation)
struct DamageTests {
    private let shard = ShardID(index: 0)

    private func cluster(seed: UInt64) throws -> ThreeNodes {
        let three = try ThreeNodes(seed: seed, shards: 2)
        try three.addWork(to: shard)
        try three.cluster.run(for: .seconds(1))
        return three
    }

    private func node(of three: ThreeNodes, leading: Bool) throws -> SimulatedNode {
        try #require(three.cluster.nodes.first { $0.serves(shard) == leading })
    }

    private func readUser(_ three: ThreeNodes, at node: SimulatedNode) throws {
        let name: ScreenName = try three.user(in: shard, at: node).screenName
        _ = try three.answer(to: UserCall(name: name).by(ThreeNodes.caller), at: node).get()
    }

    private func expectHealed(_ three: ThreeNodes) throws {
        #expect(try three.cluster.run(within: .seconds(90)) { !three.cluster.nodes.contains(where: \.isDamaged) })
        let entry: SimulatedNode = three.cluster.nodes[0]
        let view: ClusterView = try three.answer(to: ClusterCall(digest: true).by(ThreeNodes.caller), at: entry).get()
        #expect(view.survivesFailures == 1)
        #expect(view.shards[0].replicas.compactMap(\.digest).count == 3)
        #expect(Set(view.shards[0].replicas.map(\.digest)).count == 1)
        try readUser(three, at: entry)
        #expect(three.cluster.findings.list == [])
    }

    @Test("after a restart, on a follower and on a leader", arguments: Damage.allCases, [false, true])
    func I15_restarted(damage: Damage, onLeader: Bool) throws {
        let three: ThreeNodes = try cluster(seed: 71)
        let victim: SimulatedNode = try node(of: three, leading: onLeader)
        let before: UInt64? = victim.storedReplica(of: shard)
        victim.crash()
        try victim.damage(damage, of: shard)
        try victim.boot()
        try expectHealed(three)
        // A shard file that has only lost its end is completed from the log.
        if damage != .endOfShard, damage != .wholeShard { #expect(victim.storedReplica(of: shard) != before) }
    }

    @Test(
        "no read fails when a leader finds damage, and the view shows the finding", arguments: [72, 73, 74] as [UInt64])
    func whileServing(seed: UInt64) throws {
        let three: ThreeNodes = try cluster(seed: seed)
        let victim: SimulatedNode = try node(of: three, leading: true)
        try victim.damage(.page, of: shard)
        for round in 0..<30 { try readUser(three, at: three.cluster.nodes[round % 3]) }
        try expectHealed(three)
        let members: [ClusterView.Member] = try three.view(at: node(of: three, leading: false)).members
        #expect(members.filter { !$0.findings.isEmpty }.map(\.name) == [victim.identity.name])
    }

    @Test(
        "nothing is deleted, and a lost log casts no vote, while another node is down", arguments: [Damage.log, .shard])
    func withoutMajority(damage: Damage) throws {
        let three: ThreeNodes = try cluster(seed: 75)
        let leader: SimulatedNode = try node(of: three, leading: true)
        let victim: SimulatedNode = try node(of: three, leading: false)
        let before: UInt64? = victim.storedReplica(of: shard)
        leader.crash()
        victim.crash()
        try victim.damage(damage, of: shard)
        try victim.boot()
        #expect(try !three.cluster.run(within: .seconds(20)) { three.cluster.nodes.contains { $0.serves(shard) } })
        #expect(victim.storedReplica(of: shard) == before)
        try leader.boot()
        try expectHealed(three)
    }

    @Test("two replicas with a bad page are replaced in turn", arguments: [76, 77, 78] as [UInt64])
    func twoReplicas(seed: UInt64) throws {
        let three: ThreeNodes = try cluster(seed: seed)
        for victim in [try node(of: three, leading: true), try node(of: three, leading: false)] {
            victim.damagesEntries = false
            try victim.damage(.page, of: shard)
        }
        try expectHealed(three)
    }

    @Test(
        "replicas compare their digests by themselves, and the one that differs is replaced", arguments: [false, true])
    func I15_diverged(onLeader: Bool) throws {
        let three: ThreeNodes = try cluster(seed: 79)
        let victim: SimulatedNode = try node(of: three, leading: onLeader)
        let before: [UInt64?] = three.cluster.nodes.map { $0.storedReplica(of: shard) }
        try victim.diverge(in: shard)
        try three.cluster.run(for: .seconds(700))
        let replaced: [SimulatedNode] = three.cluster.nodes.filter { $0.storedReplica(of: shard) != before[$0.number] }
        #expect(replaced.map(\.number) == [victim.number])
        try expectHealed(three)
    }

    @Test("if all digests differ, that is shown and nothing is replaced")
    func noMajorityAgrees() throws {
        let three: ThreeNodes = try cluster(seed: 82)
        let nodes: [SimulatedNode] = three.cluster.nodes
        let before: [UInt64?] = nodes.map { $0.storedReplica(of: shard) }
        for node in nodes { try node.diverge(in: shard) }
        _ = try three.answer(to: ClusterCall(digest: true).by(ThreeNodes.caller), at: nodes[0])
        try three.cluster.run(for: .seconds(10))
        let after: [UInt64?] = nodes.map { $0.storedReplica(of: shard) }
        let view: ClusterView = try three.view(at: nodes[0])
        #expect(after == before)
        #expect(!view.healthy)
    }

    @Test("only a member that is not running gets new replicas")
    func refusedRejoin() throws {
        let three: ThreeNodes = try cluster(seed: 80)
        let entry: SimulatedNode = three.cluster.nodes[0]
        let before: UInt64? = entry.registry?.version
        for key in three.cluster.nodes.map(\.identity.key) + [[1, 2, 3]] {
            #expect(throws: Refusal.self) { try three.answer(to: RejoinCall(key: key).by(.nobody), at: entry).get() }
        }
        #expect(entry.registry?.version == before)
    }

    @Test("a replica that was created since the start sends a heartbeat every 150 ms")
    func heartbeats() throws {
        let three = try ThreeNodes(seed: 81)
        let joined: SimulatedNode = try three.node("n2")
        let led: ShardID = try #require(ShardID.all(count: 4).first { joined.serves($0) })
        var count: Int = 0
        three.cluster.onEffect = { effect, node in
            guard node === joined, case .send(_, let messages) = effect else { return }
            for case .raft(let batch) in messages {
                for sent in batch where sent.group == .shard(led) {
                    if case .heartbeat = sent.message.body { count += 1 }
                }
            }
        }
        try three.cluster.run(for: .seconds(3))
        #expect(count >= 2 * 19)
    }
}
