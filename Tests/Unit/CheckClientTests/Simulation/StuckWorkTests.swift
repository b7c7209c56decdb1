import CheckClient
import Testing

@Suite("One stuck piece of work holds up no other")
struct StuckWorkTests {
    private func plan(_ kind: SimulatedCheckerKind, verdicts: Int = 0, lists: Int = 0, follows: Int = 0)
        -> VolunteerPlan
    {
        var plan = VolunteerPlan(kind, verdicts: verdicts)
        plan.accounts += (verdicts..<verdicts + lists).map { SimulatedAccount(number: $0, follows: follows) }
        plan.configuration.speed = 1000
        plan.configuration.triesCheckerFirst = false
        return plan
    }

    /// Runs until only the accounts of lost shards are left, which must be some.
    private func finishOthers(_ simulation: VolunteerSimulation, of plan: VolunteerPlan, within seconds: Double) {
        let cluster = simulation.cluster
        simulation.run {
            cluster.answered.count + cluster.lostForGood.count == plan.accounts.count || simulation.seconds > seconds
        }
        #expect(!cluster.lostForGood.isEmpty)
        #expect(cluster.answered.count == plan.accounts.count - cluster.lostForGood.count)
        #expect(simulation.timeline.findings == [])
    }

    @Test(
        "a volunteer with leases in lost shards goes on with the others, also after its restart",
        arguments: SimulatedCheckerKind.allCases, [false, true])
    func I23_volunteerGoesOn(kind: SimulatedCheckerKind, restarts: Bool) {
        // The results of the lost leases are more than a volunteer keeps unreported.
        var plan: VolunteerPlan =
            switch kind {
            case .programForVerdicts: plan(kind, verdicts: 100)
            case .programForLists: plan(kind, lists: 24, follows: 30)
            case .x: plan(kind, verdicts: 1000)
            case .bluesky: plan(kind, lists: 12, follows: 900)
            }
        plan.bucketSize = kind == .x ? 300 : 20
        plan.usersPerPage = kind == .bluesky ? 100 : 12
        let simulation = VolunteerSimulation(plan)
        let start = simulation.timeline.start
        // A program's worker may hold two leases.
        for seconds in kind.platform == nil ? [1.0, 12] : [1] {
            simulation.timeline.at(start + seconds) { simulation.cluster.loseShard() }
        }
        if restarts { simulation.timeline.at(start + 3, simulation.restart) }
        finishOthers(simulation, of: plan, within: 180)
        #expect(simulation.cluster.shown == plan.accounts.count, "no other lease has expired")
    }

    @Test("a lease request that is lost with its shard is given up", arguments: SimulatedCheckerKind.allCases)
    func I23_lostLeaseRequest(kind: SimulatedCheckerKind) {
        var plan = kind == .programForLists ? plan(kind, lists: 8) : plan(kind, verdicts: 20)
        plan.bucketSize = 10
        let simulation = VolunteerSimulation(plan)
        simulation.cluster.losesNextGrant = true
        finishOthers(simulation, of: plan, within: 75)
    }

    @Test("the users of a lost lease do not use up --limit")
    func limit() {
        var plan = plan(.x, verdicts: 400)
        plan.configuration.limit = 400
        plan.bucketSize = 400
        plan.accounts += (400..<450).map { SimulatedAccount(number: $0, addedAt: 1) }
        let simulation = VolunteerSimulation(plan)
        simulation.timeline.at(simulation.timeline.start + 0.5) { simulation.cluster.loseShard() }
        finishOthers(simulation, of: plan, within: 90)
    }

    @Test("a lease keeps its results until its shard returns, and the wait is announced once")
    func shardReturns() {
        var plan = plan(.programForVerdicts, verdicts: 400)
        plan.bucketSize = 20
        let simulation = VolunteerSimulation(plan)
        simulation.timeline.at(simulation.timeline.start + 1) { simulation.cluster.loseShard(for: 100) }
        simulation.finish()
        #expect(simulation.timeline.findings == [])
        #expect(simulation.checker.lookUps.values.allSatisfy { $0 == 1 })
        #expect(simulation.notices.count { if case .waiting(.reporting, _) = $0 { true } else { false } } == 1)
    }

    @Test("lists that wait for their second reading never fill the cap", arguments: [false, true])
    func shortLists(isAlone: Bool) {
        var plan = plan(.bluesky, lists: 120, follows: 1)
        plan.configuration.isAlone = isAlone
        for place in plan.accounts.indices { plan.accounts[place].isListShort = place.isMultiple(of: 2) }
        let simulation = VolunteerSimulation(plan)
        simulation.finish()
        #expect(simulation.timeline.findings == [])

        let readings = simulation.checker.readings.values
        let starts = readings.map { $0[0].seconds }.sorted()
        let longestPause = zip(starts.dropFirst(), starts).map { $0 - $1 }.max() ?? .infinity
        #expect(longestPause < 12)

        let repeated = readings.filter { $0.count == 2 }
        let cached = repeated.count { $0[1].pageSize == $0[0].pageSize && $0[1].seconds < $0[0].seconds + 30 }
        #expect(repeated.count == 60)
        #expect(cached == 0)
    }

    @Test("a program that is paused for the lists of a lost shard gives its worker to the next lease")
    func pausedProgram() {
        var lists = ListWorld("ann")
        lists.write("ann", 0..<20_000, isLast: false)
        lists.world.pass(300)
        var next = lists.world.lease("b", users: 1)
        next.maxConnections = 10
        lists.world.answer(lists.world.grant(next))
        #expect(lists.world.volunteer.pausesLists)

        lists.world.answer(VolunteerWorld.refusal("unavailable", 503), to: .report)
        #expect(lists.world.abandoned == ["a"])
        lists.world.endRun("a")
        #expect(lists.world.running == ["b"])
        #expect(!lists.world.volunteer.pausesLists)
    }
}
