import CheckClient
import Testing

@Suite("An idle volunteer asks seldom, and begins new work soon")
struct IdleVolunteerTests {
    @Test(
        "it makes far less than one call a second",
        arguments: [(SimulatedCheckerKind.programForVerdicts, 65), (.bluesky, 80)])
    func I24_idleCalls(kind: SimulatedCheckerKind, inTenMinutes: Int) {
        let simulation = VolunteerSimulation(VolunteerPlan(kind, verdicts: 0))
        simulation.run { simulation.seconds > 600 }
        #expect(simulation.audit.calls <= inTenMinutes)
        #expect(simulation.outcomes == [])
    }

    @Test(
        "work for any of its services is leased at once, also in a crowd",
        arguments: [1.0, 30], [nil, 3] as [Int?])
    func I24_newWork(retrySeconds: Double, follows: Int?) {
        for arrival in stride(from: 0.7, to: 60, by: 5.3) {
            var plan = VolunteerPlan(.bluesky, verdicts: 0)
            plan.accounts = [SimulatedAccount(number: 0, follows: follows, addedAt: arrival)]
            plan.retrySeconds = retrySeconds
            let simulation = VolunteerSimulation(plan)
            simulation.run { simulation.cluster.shown > 0 || simulation.seconds > 120 }
            #expect(simulation.seconds - arrival < 0.3, "work that arrives after \(arrival) s")
        }
    }

    @Test(
        "a job that follows another is leased at once, whichever services have a crowd",
        arguments: [1.0, 30], [SimulatedCheckerKind.bluesky, .x])
    func I24_nextJob(retrySeconds: Double, kind: SimulatedCheckerKind) {
        for arrival in stride(from: 12.0, to: 40, by: 3.1) {
            var plan = VolunteerPlan(kind, verdicts: 50)
            plan.configuration.triesCheckerFirst = false
            plan.accounts.append(SimulatedAccount(number: 50, addedAt: arrival))
            (plan.retrySeconds, plan.retrySecondsOfLists) = (retrySeconds, 30)
            let simulation = VolunteerSimulation(plan)
            simulation.run { simulation.cluster.shown > 50 || simulation.seconds > 120 }
            #expect(simulation.seconds - arrival < 0.3, "work that arrives after \(arrival) s")
        }
    }

    /// A volunteer with two services, whose first long poll has waited its time.
    private func idle() -> VolunteerWorld {
        var world = VolunteerWorld()
        world.volunteer = Volunteer(VolunteerConfiguration(keyPrefix: "run", seed: 1, platform: .bluesky))
        world.give(.start)
        world.answer(.registered)
        world.answer(.services(["one", "two"].map { OfferedService(name: $0, platform: "bluesky") }))
        world.answer(.leases([]))
        world.answer(noWork(retryAfter: 1))
        world.pass(1)
        world.answer(noWork(retryAfter: 1))
        return world
    }

    private func noWork(retryAfter: Double, butIn others: [String]? = nil) -> VolunteerAnswer {
        var grant = Grant(leases: [], requested: 1, cap: 10, outstanding: 0, retryAfterSeconds: retryAfter)
        grant.reason = "noWork"
        grant.servicesWithWork = others
        return .granted(grant)
    }

    @Test(
        "after polls that the work of others has ended, each service gets its own pause",
        arguments: [(1.0, 1.5), (20, 18.5)])
    func falseAlarm(retryAfter: Double, secondPause: Double) {
        var world = idle()
        for (pause, next) in [(1.5, "two"), (secondPause, "one")] {
            world.answer(noWork(retryAfter: retryAfter, butIn: ["foreign"]))
            world.pass(pause - 0.1)
            #expect(world.leaseRequests.isEmpty)
            world.pass(0.2)
            #expect(world.leaseRequests.map(\.request.service) == [next])
            #expect(world.leaseRequests.map(\.request.waitSeconds) == [1])
        }
    }

    @Test("it obeys the pauses of a node that has no room for its polls")
    func noRoomForPolls() {
        var world = idle()
        var requests = 0
        for _ in 0..<120 {
            while !world.leaseRequests.isEmpty, requests < 100 {
                requests += 1
                world.answer(noWork(retryAfter: 30))
            }
            world.pass(1)
        }
        #expect(requests == 8)
    }

    @Test("work that it cannot get does not keep it asking")
    func uselessWork() {
        var world = idle()
        var requests = 0
        while let service = world.leaseRequests.first?.request.service, requests < 100 {
            requests += 1
            world.answer(noWork(retryAfter: 1, butIn: [service == "one" ? "two" : "one"]))
        }
        #expect(requests == 3)
    }

    @Test("while a service keeps getting work that is not for it, its polls there still grow long")
    func I24_uselessWorkInOneService() throws {
        var world = idle()
        var waits: [Int] = []
        for _ in 0..<12 {
            let request = try #require(world.leaseRequests.first?.request)
            if request.service == "one" {
                waits.append(request.waitSeconds ?? 0)
                world.pass(Double(request.waitSeconds ?? 0))
            }
            world.answer(noWork(retryAfter: 1, butIn: request.service == "one" ? nil : ["one"]))
        }
        #expect(waits == waits.sorted())
        #expect(waits.last == 10)
    }

    @Test("work in a service that it does not know makes it list the services, once")
    func newService() {
        var world = idle()
        world.answer(noWork(retryAfter: 1, butIn: ["three"]))
        world.answer(.services(["one", "two", "three"].map { OfferedService(name: $0, platform: "bluesky") }))
        world.pass(2)
        world.answer(noWork(retryAfter: 1, butIn: ["three"]))
        #expect(world.leaseRequests.map(\.request.service) == ["three"])
    }

    @Test("a volunteer that holds a lease obeys the pause too")
    func busy() {
        var world = idle()
        world.answer(world.grant(world.lease("a", users: 1)))
        for _ in 1...2 { world.answer(noWork(retryAfter: 20)) }
        world.pass(19)
        #expect(world.leaseRequests.isEmpty)
        world.pass(1)
        #expect(world.leaseRequests.count == 1)
    }

    @Test("a volunteer that holds a lease asks each service after its own pause")
    func I24_ownPauses() {
        var world = idle()
        world.answer(world.grant(world.lease("a", users: 1)))
        var asked: [String: Int] = [:]
        for _ in 0..<40 {
            while let service = world.leaseRequests.first?.request.service {
                asked[service, default: 0] += 1
                world.answer(noWork(retryAfter: service == "one" ? 1 : 20))
            }
            world.pass(1)
        }
        #expect(asked == ["one": 40, "two": 2])
    }

    @Test("a stop does not wait for its poll")
    func stop() {
        var world = idle()
        #expect(world.leaseRequests.count == 1)
        world.give(.stop)
        #expect(world.outcome == .stopped)
    }
}
