import CheckClient
import TestConditions
import Testing

@Suite("The real volunteer in a simulated world")
struct VolunteerSimulationTests {
    /// Each seed of the test stands for this many runs.
    private static let runsPerSeed: UInt64 = 20

    @Test("it keeps its limits, wakes in time, and ends its work under every fault")
    func faults() throws {
        try Seeds.each(isOptimised ? 30 : 2, from: 1, failedOnce: [16, 50, 223, 246, 1056, 1173]) { seed in
            var struck: Set<Fault> = []
            var fingerprint: UInt64 = 0
            for number in Seeds.block(seed, of: Self.runsPerSeed) {
                let simulation = VolunteerSimulation(VolunteerPlan(seed: number))
                simulation.finish()
                #expect(simulation.timeline.findings == [], "run \(number)")
                struck.formUnion(simulation.timeline.faults.keys)
                fingerprint ^= simulation.audit.fingerprint
            }
            print("fingerprint of the volunteer, seed \(seed): \(String(fingerprint, radix: 16))")
            try Seeds.requireActivity(struck.count >= 10, "\(struck.count) kinds of faults")
        }
    }

    @Test("a seed decides the whole run", arguments: UInt64(1)...4)
    func repeats(seed: UInt64) {
        let runs = [seed, seed, seed + 4].map { VolunteerSimulation(VolunteerPlan(seed: $0)) }
        for run in runs { run.finish() }
        #expect(runs[0].audit.fingerprint == runs[1].audit.fingerprint)
        #expect(runs[0].audit.fingerprint != runs[2].audit.fingerprint)
    }

    /// A stranger, who does not get again for an hour what it gives back.
    private func plan(_ kind: SimulatedCheckerKind, verdicts: Int, seed: UInt64 = 1) -> VolunteerPlan {
        var plan = VolunteerPlan(kind, verdicts: verdicts, seed: seed)
        plan.coolDownSeconds = 3600
        plan.configuration.speed = 1000
        return plan
    }

    @Test(
        "a checker that never works is shown only the accounts that it tries",
        arguments: [(SimulatedCheckerKind.programForVerdicts, 20), (.x, 5), (.bluesky, 25)])
    func neverWorks(kind: SimulatedCheckerKind, tried: Int) {
        var plan = plan(kind, verdicts: 2000)
        plan.answersInBatches = true
        plan.configuration.workers = 4
        let simulation = VolunteerSimulation(plan)
        simulation.checker.failingRuns = 1...Int.max
        simulation.run { simulation.outcomes.count == 12 || simulation.seconds > 3600 }
        #expect(simulation.cluster.shown == 12 * tried)
        #expect(simulation.checker.lookUps.count >= 12 * tried)
        #expect(!simulation.outcomes.contains(.stopped))
    }

    @Test(
        "accounts that crash the checker are named, and hold back no other",
        arguments: [false, true], [(3, 1), (3, 2), (121, 1), (121, 6)])
    func crashingAccounts(inBatches: Bool, counts: (all: Int, crashing: Int)) {
        for seed in UInt64(1)...3 {
            var plan = plan(.programForVerdicts, verdicts: counts.all, seed: seed)
            plan.answersInBatches = inBatches
            for place in 0..<counts.crashing { plan.accounts[place].quirk = .crashesChecker }
            let simulation = VolunteerSimulation(plan)
            simulation.run { simulation.seconds > 600 }

            #expect(simulation.named.sorted() == plan.accounts.prefix(counts.crashing).map(\.name))
            #expect(simulation.cluster.answered.count == counts.all - counts.crashing)
            #expect(simulation.outcomes == [])
        }
    }

    @Test("a server that fails on many accounts of a lease need not rest, and each of them is named")
    func failingAccounts() {
        var plan = plan(.programForVerdicts, verdicts: 180)
        plan.failsAtEnd = true
        for place in stride(from: 7, to: 180, by: 18) { plan.accounts[place].quirk = .crashesChecker }
        let simulation = VolunteerSimulation(plan)
        // No result follows the failures on the last account, so that one is tried for two minutes.
        simulation.run { simulation.seconds > 240 }
        #expect(!simulation.notices.contains { if case .resting = $0 { true } else { false } })
        #expect(simulation.named.count == 10)
        #expect(simulation.cluster.answered.count == 170)
    }

    @Test(
        "one failure costs seconds, also if it hits all workers",
        arguments: [SimulatedCheckerKind.programForVerdicts, .x, .bluesky], [1...1, 2...2, 2...5])
    func failsOnce(kind: SimulatedCheckerKind, runs: ClosedRange<Int>) {
        var plan = plan(kind, verdicts: 100)
        plan.bucketSize = 20
        plan.configuration.workers = 4
        let simulation = VolunteerSimulation(plan)
        simulation.checker.failingRuns = runs
        simulation.run { simulation.seconds > 60 }
        #expect(simulation.cluster.answered.count == 100)
    }
}
