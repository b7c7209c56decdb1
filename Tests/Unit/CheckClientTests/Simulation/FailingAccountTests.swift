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
        // Where they fill the cap, a checker that has worked first gets a minute to return from an outage.
        let wait: Double = answeredBefore > 0 && bucketSize == 1 ? 60 : 0
        simulation.run { simulation.cluster.answered.count == 40 + answeredBefore || simulation.seconds > 60 + wait }

        #expect(simulation.cluster.answered.count == 40 + answeredBefore)
        let sound = simulation.cluster.answered.union([SimulatedChecker.controlAccount])
        let lookUps = sound.reduce(0) { $0 + simulation.checker.lookUps[$1, default: 0] }
        let failures = simulation.notices.count { if case .checkerFailed = $0 { true } else { false } }
        let controls = answeredBefore == 0 ? 1 : failures / 10
        #expect(lookUps <= simulation.cluster.answered.count + controls)
        #expect(simulation.outcomes == [])
        #expect(simulation.timeline.findings == [])
    }

    @Test(
        "however many accounts fail in a row, each is named, and a checker that has worked is not blamed",
        arguments: [1, 8, 120])
    func manyInARow(bucketSize: Int) {
        var plan = plan(accounts: 120 + 40 + 5)
        for place in 0..<120 {
            plan.accounts[place].quirk = .crashesChecker
            plan.accounts[place].addedAt = Double(place / bucketSize - 120)
        }
        for place in plan.accounts.indices.suffix(5) { plan.accounts[place].addedAt = -200 }
        plan.coolDownSeconds = 3600
        let simulation = VolunteerSimulation(plan)
        var answeredAt: Double?
        simulation.run {
            if simulation.cluster.answered.count == 45 { answeredAt = answeredAt ?? simulation.seconds }
            return simulation.seconds > 600
        }

        #expect(answeredAt ?? .infinity < 240)
        #expect(simulation.named == Set(plan.accounts.prefix(120).map(\.name)))
        #expect(!simulation.notices.contains { if case .resting = $0 { true } else { false } })
        #expect(simulation.outcomes == [])
        #expect(simulation.timeline.findings == [])
    }

    @Test("a trial reaches past as many failing accounts as its tries allow", arguments: [(1, 50), (120, 120)])
    func trialMeetsFailingAccounts(bucketSize: Int, failing: Int) {
        var plan = plan(accounts: failing + 40)
        for place in 0..<failing {
            plan.accounts[place].quirk = .crashesChecker
            plan.accounts[place].addedAt = Double(place / bucketSize - failing)
        }
        let simulation = VolunteerSimulation(plan)
        simulation.run { simulation.cluster.answered.count == 40 || simulation.seconds > 90 }
        #expect(simulation.cluster.answered.count == 40)
        #expect(simulation.outcomes == [])
    }

    @Test(
        "a checker that keeps its answers has no account blamed or given back in an outage, also at the cap",
        arguments: [1, 4, 180], [1.0, 1000])
    func outageBehindCache(bucketSize: Int, speed: Double) {
        var plan = plan(accounts: 5 + 60)
        (plan.bucketSize, plan.configuration.speed, plan.coolDownSeconds) = (bucketSize, speed, 3600)
        for place in 5..<65 { plan.accounts[place].addedAt = 30 }
        let simulation = VolunteerSimulation(plan)
        simulation.checker.keepsAnswers = true
        simulation.checker.outage = 30..<75
        simulation.run { simulation.seconds > 140 }
        #expect(simulation.cluster.answered.count == 65)
        #expect(simulation.named == [])
    }

    @Test("a failure long ago does not make it give accounts back in an outage")
    func outageAfterOldFailure() {
        var plan = plan(accounts: 5 + 1 + 20)
        (plan.bucketSize, plan.coolDownSeconds) = (1, 3600)
        (plan.accounts[5].addedAt, plan.accounts[5].quirk) = (30, .crashesChecker)
        for place in 6..<26 { plan.accounts[place].addedAt = 600 }
        let simulation = VolunteerSimulation(plan)
        simulation.checker.keepsAnswers = true
        simulation.checker.outage = 600..<645
        simulation.run { simulation.seconds > 700 }
        #expect(simulation.cluster.answered.count == 25)
    }

    @Test("a control asks only for a list that is known to be short", arguments: [(100, true), (101, false)])
    func controlForLists(follows: Int, isAsked: Bool) {
        var plan = VolunteerPlan(.programForLists, verdicts: 0)
        plan.configuration.speed = 1000
        plan.accounts = (0..<21).map { SimulatedAccount(number: $0, follows: follows, addedAt: $0 == 0 ? 0 : 30) }
        let simulation = VolunteerSimulation(plan)
        simulation.checker.outage = 30..<50
        simulation.run { simulation.cluster.answered.count == 21 || simulation.seconds > 200 }
        #expect((simulation.checker.lookUps["user0"] != 1) == isAsked)
        #expect(simulation.cluster.answered.count == 21)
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
        #expect(simulation.notices.contains { if case .resting = $0 { true } else { false } })
        #expect(simulation.cluster.answered.count == 25)
    }

    @Test("a new worker with a sound checker goes on, although it has failed on all of a short list")
    func onlyFailing() {
        var plan = plan(accounts: 3)
        for place in 0..<3 { plan.accounts[place].quirk = .crashesChecker }
        let simulation = VolunteerSimulation(plan)
        simulation.run { simulation.seconds > 300 }
        #expect(simulation.named.count == 3)
        #expect(simulation.outcomes == [])
    }

    @Test("an idle volunteer soon asks only once an hour about an account that always fails")
    func idle() {
        var plan = plan(accounts: 6)
        plan.accounts[5].addedAt = 30
        plan.accounts[5].quirk = .crashesChecker
        let simulation = VolunteerSimulation(plan)
        simulation.run { simulation.seconds > 4 * 3600 }
        #expect(simulation.checker.lookUps["user5"] == 13)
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
