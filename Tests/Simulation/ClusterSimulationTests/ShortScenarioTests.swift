import ClusterSimulation
import Testing

/// These are short enough for a build without optimisation, so every run of the tests includes them.
@Suite("Short simulations of three nodes, with fixed seeds")
struct ShortScenarioTests {
    private func run(_ scenario: Scenario, changes: [NodeOperator.Task] = []) throws -> RunCounters {
        var scenario = scenario
        scenario.length = .seconds(12)
        scenario.shards = 2
        scenario.users = 100
        scenario.changes = changes
        let result = try scenario.run(seed: 1)
        #expect(result.violations == [])
        #expect(result.reports >= 20)
        return result.counters
    }

    @Test("nodes crash")
    func crashes() throws {
        let counters = try run(.crashes)
        #expect(counters.crashes > 1)
    }

    @Test("a node joins among partitions and pauses")
    func partitions() throws {
        let counters = try run(.partitions, changes: [.add])
        #expect(counters.joins == 3)
    }
}
