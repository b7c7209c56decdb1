import ClusterSimulation
import Coordinator
import TestConditions
import Testing

@Suite("The coordinator's work grows no faster than the number of shards", .longComputation)
struct ManyShardsTests {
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

    @Test("the groups that move to one node share its reports")
    func sharedReports() throws {
        let (few, many) = try (reportsAfterRestart(shards: 12), reportsAfterRestart(shards: 192))
        #expect(many <= 2 * few)
    }
}
