import CheckClient
import Testing

@Suite("A failing account is not a failing checker")
struct FailingAccountTests {
    private func plan(accounts: Int) -> VolunteerPlan {
        var plan = VolunteerPlan(.programForVerdicts, verdicts: accounts)
        plan.configuration.speed = 1000
        plan.answersInBatches = true
        return plan
    }

    @Test(
        "an account that arrives during an outage waits about as long again, and not for an hour",
        arguments: [(10.0, 3600.0), (100, 3600), (200, 0), (600, 0)])
    func outage(seconds: Double, coolDown: Double) {
        var plan = plan(accounts: 21)
        plan.coolDownSeconds = coolDown
        plan.accounts[20].addedAt = 30
        let simulation = VolunteerSimulation(plan)
        simulation.checker.outage = 30..<30 + seconds
        simulation.run { simulation.seconds > 40 + 2 * seconds }
        #expect(simulation.cluster.answered.count == 21)
        #expect(simulation.timeline.findings == [])
    }

    @Test(
        "twelve accounts that always fail and come first hold nothing back, and only controls repeat a look-up",
        arguments: [0, 5], [1, 12])
    func leftovers(answeredBefore: Int, bucketSize: Int) {
        var plan = plan(accounts: 12 + 40 + answeredBefore)
        for place in 0..<12 {
            plan.accounts[place].quirk = .crashesChecker
            plan.accounts[place].addedAt = Double(place / bucketSize - 12)
        }
        for place in plan.accounts.indices.suffix(answeredBefore) { plan.accounts[place].addedAt = -20 }
        let simulation = VolunteerSimulation(plan)
        simulation.run { simulation.seconds > 60 }

        #expect(simulation.cluster.answered.count == 40 + answeredBefore)
        let sound = simulation.cluster.answered.union([SimulatedChecker.controlAccount])
        let lookUps = sound.reduce(0) { $0 + simulation.checker.lookUps[$1, default: 0] }
        // A checker that has never worked gets one more, after the first two.
        let controls = answeredBefore == 0 ? 2 : 1
        #expect(lookUps == simulation.cluster.answered.count + controls)
        #expect(simulation.outcomes == [])
        #expect(simulation.timeline.findings == [])
    }

    @Test(
        "however many accounts fail in a row, each is named, and the checker is not blamed",
        arguments: [0, 5], [1, 8, 120])
    func manyInARow(answeredBefore: Int, bucketSize: Int) {
        var plan = plan(accounts: 120 + 40 + answeredBefore)
        for place in 0..<120 {
            plan.accounts[place].quirk = .crashesChecker
            plan.accounts[place].addedAt = Double(place / bucketSize - 120)
        }
        for place in plan.accounts.indices.suffix(answeredBefore) { plan.accounts[place].addedAt = -200 }
        plan.coolDownSeconds = 3600
        let simulation = VolunteerSimulation(plan)
        simulation.run { simulation.seconds > 240 }

        #expect(simulation.cluster.answered.count == 40 + answeredBefore)
        #expect(simulation.notices.count { if case .failsOn = $0 { true } else { false } } == 120)
        #expect(!simulation.notices.contains { if case .resting = $0 { true } else { false } })
        #expect(simulation.outcomes == [])
        #expect(simulation.timeline.findings == [])
    }

    @Test("a checker that returns from an outage is not blamed for the failing accounts that it then meets")
    func failingAfterOutage() {
        var plan = plan(accounts: 5 + 60 + 20)
        for place in 5..<85 { plan.accounts[place].addedAt = place < 65 ? 30 : 31 }
        for place in 5..<65 { plan.accounts[place].quirk = .crashesChecker }
        let simulation = VolunteerSimulation(plan)
        simulation.checker.outage = 30..<70
        simulation.run { simulation.seconds > 180 }
        #expect(simulation.notices.contains(.resting(failures: 3, seconds: 15)))
        #expect(simulation.cluster.answered.count == 25)
    }

    @Test("a new worker with a sound checker goes on, although it has failed on all of a short list")
    func onlyFailing() {
        var plan = plan(accounts: 3)
        for place in 0..<3 { plan.accounts[place].quirk = .crashesChecker }
        let simulation = VolunteerSimulation(plan)
        simulation.run { simulation.seconds > 300 }
        #expect(simulation.notices.contains { if case .failsOn = $0 { true } else { false } })
        #expect(simulation.outcomes == [])
    }

    @Test("an idle volunteer soon asks only once an hour about an account that always fails")
    func idle() {
        var plan = plan(accounts: 6)
        plan.accounts[5].addedAt = 30
        plan.accounts[5].quirk = .crashesChecker
        let simulation = VolunteerSimulation(plan)
        simulation.run { simulation.seconds > 4 * 3600 }
        #expect(simulation.checker.lookUps["user5"] == 11)
    }

    @Test(
        "a checker that never works fails within seconds, also if the list or the limit is short", arguments: [3, 100],
        [8, nil])
    func broken(accounts: Int, limit: Int?) throws {
        var plan = plan(accounts: accounts)
        plan.configuration.limit = limit
        let simulation = VolunteerSimulation(plan)
        simulation.checker.failingRuns = 1...Int.max
        simulation.run { !simulation.outcomes.isEmpty || simulation.seconds > 20 }
        #expect("\(try #require(simulation.outcomes.first))".contains("does not give a single result"))
    }
}
