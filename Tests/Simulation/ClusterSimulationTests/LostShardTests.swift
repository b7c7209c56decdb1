import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A group without a majority takes no other with it", .longComputation)
struct LostShardTests {
    private let caller = ThreeNodes.caller

    private func obstacles(at node: SimulatedNode, of nodes: ThreeNodes, isPartial: Bool) throws -> [String] {
        try nodes.answer(to: ReadinessCall(isPartial: isPartial).by(.nobody), at: node).get()
    }

    @Test("every survivor names the shard, and stays ready for the others", arguments: [true, false])
    func I23_lostShard(leaderSurvives: Bool) throws {
        let nodes = try ThreeNodes(seed: 1, shards: 8, spare: 5)
        let shards = try nodes.view(at: nodes.node("n1")).shards
        let victims = Set(leaderSurvives ? shards[0].target.suffix(2) : shards[0].target.prefix(2))
        let lost = shards.filter { victims.isSubset(of: $0.target) }.map(\.id)
        for victim in victims { nodes.cluster.node(victim)?.crash() }
        try nodes.cluster.run(for: .seconds(10))

        for node in nodes.cluster.nodes where node.isRunning {
            let whole = try obstacles(at: node, of: nodes, isPartial: false)
            let partial = try obstacles(at: node, of: nodes, isPartial: true)
            #expect(whole.first == "no leader reached for shards " + lost.map(\.description).joined(separator: ", "))
            #expect(partial == [])
        }

        let node = try #require(nodes.cluster.nodes.first { $0.isRunning })
        for shard in shards.map(\.id) {
            let call = AddUsersCall([try nodes.user(in: shard, at: node)], mark: nil)
            let cause = try nodes.answer(to: call.by(caller), at: node).unavailability
            #expect(cause == (lost.contains(shard) ? .noLeader(.shard(shard)) : nil))
        }
    }

    @Test("a crawl is stopped beside a lost shard")
    func I23_stopBesideLostShard() throws {
        let nodes = try ThreeNodes(seed: 1, shards: 8, spare: 5)
        let (view, node) = try (nodes.view(at: nodes.node("n1")), nodes.node("n1"))
        let stop = SteerCrawlCall(.stop, of: .followings)
        let before = try nodes.answer(to: stop.by(caller), at: node).get()

        // The registry keeps its majority, which is on the first three nodes.
        let founders = Set(nodes.cluster.nodes.prefix(3).map(\.identity.node))
        let others = view.shards.map { $0.target.filter { !founders.contains($0) } }
        for victim in try #require(others.first { $0.count >= 2 }).prefix(2) { nodes.cluster.node(victim)?.crash() }
        try nodes.cluster.run(for: .seconds(10))

        let after = try nodes.answer(to: stop.by(caller), at: node).get()
        #expect([before.isEverywhere, after.isEverywhere] == [true, false])
        #expect(after.service.runs.afterStop > before.service.runs.afterStop)
    }

    @Test("events reach the other shards although more are lost than deliveries may be under way")
    func I23_manyLostShards() throws {
        let nodes = try ThreeNodes(seed: 1, shards: 176, spare: 1)
        let shards = try nodes.view(at: nodes.node("n1")).shards
        let victims = try [nodes.node("n3"), nodes.node("n4")]
        let lost = shards.filter { Set($0.target).isSuperset(of: victims.map(\.identity.node)) }.map(\.id)
        for victim in victims { victim.crash() }
        try nodes.cluster.run(for: .seconds(10))

        // Each of the first 16 shards passes this event on to all later ones.
        let relay = try #require(shards.prefix(16).first { !lost.contains($0.id) }).id
        let event = Command.inbox(source: shards[16].id, first: 1, events: [.graph(.listsInUse)])
        let leader = try nodes.leader(of: relay)
        try nodes.answer(to: CommandCall(event, to: .shard(relay)).by(caller), at: leader).get()
        try nodes.cluster.run(for: .seconds(5))

        let answer = try leader.machine(of: relay)?.query(.openWork, at: nil)
        guard case .openWork(let work) = answer else { throw ThreeNodes.Unexpected(answer: String(describing: answer)) }
        #expect(work.outbox.count > 64)
        #expect(work.outbox.map(\.target) == lost.filter { $0.index >= 16 })
    }

    @Test("a refusal names the registry, and a node without most shards is not even partly ready")
    func I23_lostMajority() throws {
        let three = try ThreeNodes(seed: 1)
        let node = three.cluster.nodes[0]
        for victim in three.cluster.nodes.dropFirst() { victim.crash() }
        try three.cluster.run(for: .seconds(5))

        let cause = try three.answer(to: RegistryCall(.noteBackup).by(caller), at: node).unavailability
        let partial = try obstacles(at: node, of: three, isPartial: true)
        #expect(cause == .noLeader(.registry))
        #expect(partial.contains("no leader reached for shards 1, 2, 3, 4"))
    }

    @Test("the removal of a dead node waits for one that pauses", arguments: [1_500, 3_000])
    func removalDuringPause(milliseconds: Int) throws {
        let nodes = try ThreeNodes(seed: 1, shards: 12, spare: 1)
        try nodes.node("n3").crash()
        try nodes.cluster.run(for: .seconds(12))

        // The fourth node has no vote in the registry.
        let paused = try nodes.node("n4")
        paused.pause()
        nodes.cluster.after(.milliseconds(milliseconds)) { try paused.resume() }
        let answer = try nodes.answer(to: MemberCall.remove("n3").by(caller), at: nodes.node("n1"))
        #expect(throws: Never.self) { try answer.get() }
    }
}

extension Result where Failure == Refusal {
    /// `nil` for a success. Any other refusal is thrown.
    fileprivate var unavailability: Unavailability? {
        get throws {
            if case .failure(.unavailable(_, _, let cause)) = self { return cause }
            _ = try get()
            return nil
        }
    }
}
