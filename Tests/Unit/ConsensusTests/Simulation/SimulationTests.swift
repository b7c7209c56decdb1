import Consensus
import TestConditions
import Testing

@Suite("Simulated groups", .longComputation)
struct SimulationTests {
    /// The number of seeds, with 1,000 steps each. Those that once failed are in ``RegressionTests``.
    static let seeds = Seeds.number("CONSENSUS_SEEDS") ?? (isOptimised ? 20_000 : 500)

    @Test("keep all safety properties under any failure")
    func promises() async throws {
        try await Seeds.each(1, from: 1) { await explore(from: Seeds.block($0, of: Self.seeds).lowerBound) }
    }

    private func explore(from first: UInt64) async {
        let workers: UInt64 = 2
        let (tally, failures) = await withTaskGroup(of: (SimulationTally, [String]).self) { group in
            for worker in 0..<workers {
                group.addTask { Self.explore(from: first, worker: worker, workers: workers) }
            }
            var tally = SimulationTally()
            var failures: [String] = []
            for await (part, failed) in group {
                tally += part
                failures += failed
            }
            return (tally, failures)
        }
        print(tally)
        #expect(tally.steps >= Int(Self.seeds) * 1000 || !failures.isEmpty)
        #expect(failures.isEmpty, "\(failures.joined(separator: "\n"))")
    }

    private static func explore(from first: UInt64, worker: UInt64, workers: UInt64) -> (SimulationTally, [String]) {
        var tally = SimulationTally()
        var failures: [String] = []
        var seed = first + worker
        while seed < first + seeds, failures.count < 3 {
            let plan = Plan(seed: seed)
            var simulation = Simulation(plan)
            if let violation = simulation.run() {
                failures.append(Minimiser.report(plan, violation))
            }
            tally += simulation.tally
            seed += workers
        }
        return (tally, failures)
    }
}
