import CheckClient
import Testing

import struct Values.PlatformTerms

extension VolunteerWorld {
    /// A registered volunteer with a platform's checker. It has asked for its first lease, if it may.
    fileprivate static func on(
        _ platform: PlatformTerms, service: String? = nil, limit: Int? = nil, perDay: Int? = nil,
        saved: SavedWork = SavedWork(), holding leases: [Lease] = []
    ) -> VolunteerWorld {
        var world = VolunteerWorld()
        world.volunteer = Volunteer(
            VolunteerConfiguration(
                service: service, keyPrefix: "run", seed: 1, saved: saved, platform: platform, limit: limit,
                limitPerDay: perDay))
        world.give(.start)
        world.answer(.registered)
        world.answer(
            .services([
                OfferedService(name: "dmcheck", platform: "x"), OfferedService(name: "sky", platform: "bluesky"),
                OfferedService(name: "follows", schema: "users", platform: "bluesky"),
                OfferedService(name: "graph", schema: "users", platform: "bluesky"),
                OfferedService(name: "press", platform: "bluesky"),
            ]))
        if world.outcome == nil { world.answer(.leases(leases)) }
        return world
    }

    /// The cluster grants the lease `a`.
    fileprivate func granted(users: Int) -> VolunteerWorld {
        var world = self
        world.answer(grant(lease("a", users: users)))
        return world
    }

    fileprivate mutating func fail(_ failure: PlatformFailure) {
        running.remove("a")
        inChecker["a"] = nil
        give(.platformFailed(run: "a", failure))
    }

    fileprivate var batch: Int { inChecker["a"]?.count ?? 0 }
    fileprivate var askedServices: [String] { leaseRequests.compactMap(\.request.service) }
}

@Suite("A volunteer on a platform")
struct PlatformWorkTests {
    @Test("every request is full, and the limit of 180 does not apply")
    func batches() {
        var world = VolunteerWorld.on(.x).granted(users: 250)
        #expect(world.batch == 100)
        world.check("a", 100)
        #expect(world.batch == 100)
        #expect(VolunteerWorld.on(.bluesky).granted(users: 250).batch == 25)
    }

    @Test("it asks for no more users than its limits can pay for", arguments: [PlatformTerms.x, .bluesky])
    func leaseWithinLimit(platform: PlatformTerms) {
        #expect(VolunteerWorld.on(platform).leaseRequests.map(\.request.maxUsers) == [nil])
        #expect(VolunteerWorld.on(platform, limit: 30, perDay: 7).leaseRequests.map(\.request.maxUsers) == [7])
        let world = VolunteerWorld.on(platform, limit: 30)
        #expect(world.leaseRequests.map(\.request.maxUsers) == [30])
        #expect(world.granted(users: 21).leaseRequests.map(\.request.maxUsers) == [9])
        #expect(world.granted(users: 30).leaseRequests.isEmpty)
    }

    @Test("it waits for the rate limit, renews its lease meanwhile, and counts no cost")
    func rateLimit() {
        var world = VolunteerWorld.on(.x, limit: 100).granted(users: 180)
        world.fail(.wait(seconds: 900))
        world.pass(899)
        #expect(world.batch == 0 && world.volunteer.totals.checked == 0)
        #expect(world.waitingCalls.contains(.renew(lease: "a")))
        world.pass(1)
        #expect(world.batch == 100)
    }

    @Test("a permanent failure reports what was found, gives the rest back and ends")
    func permanentFailure() {
        var world = VolunteerWorld.on(.x).granted(users: 180)
        world.check("a", 100)
        world.fail(.permanent("no credit"))
        world.answer(.received(Receipt(accepted: 60, remaining: 120, state: "open")))
        #expect(world.reports.first?.report.results.count == 40 && world.reports.first?.report.release == true)
        world.answer(.received(Receipt(accepted: 40, remaining: 0, state: "released")))
        #expect(world.outcome == .failed("no credit"))
    }

    @Test("it outlasts an outage, unless the failed requests may cost money", arguments: [false, true])
    func outage(mayBeCharged: Bool) {
        var world = VolunteerWorld.on(.x).granted(users: 180)
        world.check("a", 100)
        for pause in [1.0, 2, 4, 8, 16, 32] {
            #expect(world.batch == 80)
            world.fail(.temporary("down", mayBeCharged: mayBeCharged))
            #expect(world.batch == 0)
            world.pass(pause)
        }
        #expect((world.outcome != nil) == mayBeCharged)
    }

    @Test("a user that is left out gets three attempts, a skipped one only one")
    func omitted() {
        var world = VolunteerWorld.on(.x).granted(users: 2)
        world.give(.skipped(run: "a", screenName: "a_0"))
        for _ in 0..<3 {
            world.endRun("a")
            world.pass(4)
        }
        #expect(world.volunteer.totals.checked == 4)
        #expect(world.reports.map(\.report) == [Report(results: [], release: true)])
    }

    @Test("a stop waits for the request that is being paid for, but not for ever")
    func stopping() {
        var world = VolunteerWorld.on(.x).granted(users: 180)
        world.give(.stop)
        #expect(world.abandoned.isEmpty && world.calls.isEmpty)
        var slow = world
        slow.pass(10)
        #expect(slow.waitingCalls == [.giveBack(lease: "a")])
        world.check("a")
        #expect(world.reports.first?.report.results.count == 100 && world.begun.count == 1)
    }

    @Test("without the cluster it stops paying, and a restart reports what was paid for")
    func paidResults() {
        var before = VolunteerWorld.on(.x).granted(users: 230)
        before.check("a")
        #expect(before.volunteer.totals.checked == 200)
        var after = VolunteerWorld.on(.x, saved: before.saved, holding: [before.lease("a", users: 230)])
        #expect(after.reports.first?.report.results.count == 200)
        after.deliver("a", users: 230)
        #expect(after.batch == 30 && after.saved.paidResults == [])
    }

    @Test("users of a lost lease are not paid for again")
    func lostLease() {
        var world = VolunteerWorld.on(.x).granted(users: 10)
        world.check("a")
        world.answer(VolunteerWorld.refusal("lease-gone", 410), to: .report)
        world = world.granted(users: 10)
        #expect(world.begun.count == 1 && world.reports.first?.report.results.count == 10)
    }

    @Test("at the limit of the run it reports, gives back and ends, whatever the checker", arguments: [false, true])
    func limit(isPlatform: Bool) {
        var world = VolunteerWorld.on(.x, limit: 30)
        if !isPlatform {
            world = VolunteerWorld()
            world.volunteer = Volunteer(VolunteerConfiguration(keyPrefix: "run", seed: 1, limit: 30))
            world.give(.start)
            world.answer(.registered)
            world.answer(.leases([]))
        }
        world = world.granted(users: 180)
        world.check("a")
        #expect(world.reports.first?.report.results.count == 30 && world.reports.first?.report.release == true)
        world.answer(.received(Receipt(accepted: 30, remaining: 0, state: "released")))
        #expect(world.outcome == .stopped && world.calls.isEmpty)
    }

    @Test("the limit per day survives a crash and opens after 24 hours")
    func limitPerDay() {
        let crashed = VolunteerWorld.on(.x, perDay: 130).granted(users: 180)
        var world = VolunteerWorld.on(.x, perDay: 130, saved: crashed.saved).granted(users: 180)
        #expect(world.batch == 30)
        world.check("a")
        world.answer(.received(Receipt(accepted: 30, remaining: 0, state: "released")))
        world.pass(86399)
        #expect(world.leaseRequests.isEmpty && world.waits == [.dailyLimit] && world.outcome == nil)
        world.pass(1)
        #expect(world.leaseRequests.count == 1)
    }

    @Test("it asks the services of its platform in turn, and drops one that is revoked")
    func services() {
        var world = VolunteerWorld.on(.bluesky)
        for service in ["sky", "follows", "press"] {
            #expect(world.askedServices == [service])
            world.answer(
                service == "sky" ? world.grant(retryAfter: 5, reason: "capability") : world.grant(retryAfter: 1))
        }
        for _ in 1...4 {
            #expect(world.askedServices.isEmpty)
            world.pass(1)
            for service in ["follows", "press"] {
                #expect(world.askedServices == [service], "a limit holds only for its service")
                world.answer(world.grant(retryAfter: 1))
            }
        }
        world.pass(1)
        #expect(world.askedServices == ["sky"])
        world.answer(VolunteerWorld.refusal("conflict", 409), to: .lease)
        #expect(world.askedServices == ["follows"] && world.outcome == nil)
    }

    @Test("a service whose name has no direction is left out with a notice, and refused if it is asked for")
    func unknownDirection() {
        let hints = VolunteerWorld.on(.bluesky).notices.filter { "\($0)".contains("--service graph with --direction") }
        #expect(hints.count == 1)
        #expect(VolunteerWorld.on(.bluesky, service: "graph").outcome == hints.first.map { .failed("\($0)") })
    }

    @Test("it leaves the services and the leases of another platform alone")
    func otherPlatform() {
        let refused = VolunteerWorld.on(.x, service: "sky")
        #expect(refused.outcome != nil && refused.outcome != .stopped && refused.calls.isEmpty)
        let world = VolunteerWorld.on(
            .bluesky, saved: SavedWork(leases: ["a"]), holding: [refused.lease("a", users: 5)])
        #expect(world.begun.isEmpty)
    }
}
