import ClusterSimulation
import Consensus
import Coordinator
import Synchronization
import TestConditions
import Testing

@Suite("The coordinator's work grows no faster than the number of shards")
struct ManyShardsTests {
    private final class CountingRules: NodeRules {
        let reads = Atomic(0)
        var onReadOfGroups: (@Sendable (Int) -> Void)? { { [self] in reads.add($0, ordering: .relaxed) } }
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
