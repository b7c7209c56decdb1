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
        "twelve accounts that always fail and come first hold nothing back, and no sound one is looked up twice",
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
        #expect(simulation.cluster.answered.allSatisfy { simulation.checker.lookUps[$0] == 1 })
        #expect(simulation.outcomes == [])
        #expect(simulation.timeline.findings == [])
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
