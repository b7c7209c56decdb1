import ClusterSimulation
import Coding
import Consensus
import Coordinator
import HashRing
import ShardMessages
import Synchronization
import TestConditions
import Testing
import Values

@Suite("The coordinator's work grows no faster than the number of shards")
struct ManyShardsTests {
    private final class CountingRules: NodeRules {
        let reads = Atomic(0)
        var onGroupAccess: (@Sendable (Int) -> Void)? { { [self] in reads.add($0, ordering: .relaxed) } }
    }

    /// How often three nodes look at a group in a second, while they form and then rest.
    private func readsPerSecond(shards: Int) throws -> Double {
        let rules = CountingRules()
        var design = ClusterDesign()
        design.rules = rules
        design.checksEveryGroup = false
        let cluster = try ThreeNodes(seed: 1, shards: shards, design: design).cluster
        return Double(rules.reads.load(ordering: .relaxed)) / (cluster.time / .seconds(1))
    }

    @Test("with eight times the shards, the nodes look at their groups about eight times as often")
    func linearWork() throws {
        let (few, many) = try (readsPerSecond(shards: 12), readsPerSecond(shards: 96))
        print("reads of groups in a second: \(Int(few)) with 12 shards, \(Int(many)) with 96")
        #expect((4...12).contains(many / few))
    }

    @Test("the entries that a node has missed in all shards come in batches that fit a frame", .longComputation)
    func boundedBatches() throws {
        var design = ClusterDesign()
        design.keptLogBytes = 16 << 20
        let nodes = try ThreeNodes(seed: 1, shards: 24, design: design)
        let (first, absent) = try (nodes.node("n1"), nodes.node("n3"))
        absent.crash()
        try nodes.cluster.run(for: .seconds(5))
        let large = Command.quarantine(ClientID(rawValue: 1), reason: String(repeating: "x", count: 200_000))
        for shard in ShardID.all(count: 24) {
            _ = try nodes.answer(to: CommandCall(large, to: .shard(shard)).by(ThreeNodes.caller), at: first)
        }

        var largest = 0
        nodes.cluster.onEffect = { effect, _ in
            guard case .send(_, let messages) = effect else { return }
            for message in messages { largest = max(largest, message.encoded().count) }
        }
        try absent.boot()
        try nodes.cluster.run(for: .seconds(10))
        #expect((1_000_000...1_300_000).contains(largest))
    }

    @Test("the digests of many shards are taken a few at a time, and are pending until all are there", .longComputation)
    func pacedDigests() throws {
        let nodes = try ThreeNodes(seed: 1, shards: 100)
        let call = ClusterCall(digest: true).by(ThreeNodes.caller)
        nodes.cluster.latencies.turn = 2000...2000
        let first = try nodes.answer(to: call, at: nodes.node("n1")).get().shards.flatMap(\.replicas)
        #expect(first.count(where: \.isDigesting) == 300)
        #expect((1...3 * 64).contains(first.count { $0.digest != nil }))

        try nodes.cluster.run(for: .seconds(15))
        let last = try nodes.answer(to: call.stale, at: nodes.node("n2")).get().answer.shards.flatMap(\.replicas)
        #expect(last.count { $0.digest != nil && !$0.isDigesting } == 300)
    }

    @Test("a node that pauses during a round of digests leaves no shard without one", .longComputation)
    func digestsDespitePause() throws {
        let nodes = try ThreeNodes(seed: 1, shards: 100)
        let (asked, paused) = try (nodes.node("n1"), nodes.node("n3"))
        let call = ClusterCall(digest: true).by(ThreeNodes.caller)
        nodes.cluster.latencies.turn = 1000...1000
        _ = nodes.cluster.submit(call, at: asked)
        try nodes.cluster.run(for: .milliseconds(500))
        paused.pause()
        try nodes.cluster.run(for: .seconds(3))
        try paused.resume()

        try nodes.cluster.run(for: .seconds(30))
        let replicas = try nodes.answer(to: call.stale, at: asked).get().answer.shards.flatMap(\.replicas)
        #expect(replicas.count { $0.digest != nil && !$0.isDigesting } == 300)
    }

    @Test("a node that joins creates only a few files at a time", .longComputation)
    func boundedCopies() throws {
        let cluster = try ThreeNodes(seed: 1, shards: 128).cluster
        cluster.latencies.turn = 3000...3000
        var opened: [Duration] = []
        cluster.onEffect = { [unowned cluster] effect, _ in
            if case .openShard(_, generation: 1) = effect { opened.append(cluster.time) }
        }
        cluster.add(NodeOperator(caller: ThreeNodes.caller, tasks: [.add], findings: cluster.findings))
        #expect(try cluster.run(within: .seconds(120)) { opened.count > 70 })
        #expect(opened.count { $0 < opened[0] + .seconds(3) } <= 3 * 16)
    }

    /// How many reports the nodes request while a restarted one gets its leaderships back. Each lists every replica.
    private func reportsAfterRestart(shards: Int) throws -> Int {
        let nodes = try ThreeNodes(seed: 1, shards: shards)
        let restarted = try nodes.node("n3")
        restarted.crash()
        try nodes.cluster.run(for: .seconds(5))

        var reports = 0
        nodes.cluster.onEffect = { effect, _ in
            guard case .send(_, let messages) = effect else { return }
            for case .call(_, .report) in messages { reports += 1 }
        }
        try restarted.boot()
        try nodes.cluster.run(for: .seconds(10))
        #expect(try nodes.view(at: restarted).balanced)
        return reports
    }

    @Test("the groups that move to one node share its reports", .longComputation)
    func sharedReports() throws {
        let (few, many) = try (reportsAfterRestart(shards: 12), reportsAfterRestart(shards: 192))
        #expect(many <= 2 * few)
    }
}
