import CheckClient
import Foundation
import Testing

@Suite("A volunteer registers and recovers its leases")
struct RegisteringTests {
    @Test("it registers first, then lists its leases, then asks for work")
    func order() {
        var world = VolunteerWorld()
        world.give(.start)
        #expect(world.waitingCalls == [.register])
        world.answer(.registered)
        #expect(world.waitingCalls == [.listLeases])
        world.answer(.leases([]))
        #expect(world.leaseRequests.count == 1)
        #expect(world.leaseRequests.first?.request.count == 1)
    }

    @Test("after a crash it continues its old lease before it takes another")
    func F5_goesOnAfterCrash() {
        var world = VolunteerWorld(saved: SavedWork(leases: ["old"]))
        let held = world.lease("old", users: 3, seconds: 700)
        world.give(.start)
        world.answer(.registered)
        world.answer(.leases([held]))
        #expect(world.begun == ["old"])
        #expect(world.inChecker["old"]?.map(\.screenName) == ["old_0", "old_1", "old_2"])
        world.check("old")
        #expect(world.reports.first?.report.results.count == 3)
    }

    @Test("a dead lease among those held is renewed at once")
    func deadLease() {
        var world = VolunteerWorld()
        let dead = world.lease("old", users: 3, seconds: -10)
        world = .working(holding: [dead])
        world.pass(0.1)
        #expect(world.waitingCalls.contains(.renew(lease: "old")))
    }

    @Test("a held lease whose users were all deleted is closed with an empty report")
    func emptyLease() {
        let world = VolunteerWorld.working(holding: [VolunteerWorld().lease("old", users: 0)])
        #expect(world.reports.first?.report == Report(results: [], release: true))
    }

    @Test("while no node answers it keeps trying, with growing pauses")
    func unreachable() {
        var world = VolunteerWorld()
        world.give(.start)
        var moments: [Double] = []
        for _ in 0..<6 {
            moments.append(world.now)
            world.answer(.failed(.unreachable("connection refused")))
            #expect(world.calls.isEmpty)
            world.pass((world.wakeAt ?? .infinity) - world.now)
            #expect(world.waitingCalls == [.register])
        }
        let pauses = zip(moments.dropFirst(), moments).map { $0 - $1 }
        #expect(zip(pauses.dropFirst(), pauses).allSatisfy { $0 > $1 })
        #expect(world.notices.count == 1, "the repeated failure is reported once")
        #expect(world.outcome == nil)
    }

    @Test(
        "it exits with a message if it is refused permanently",
        arguments: [("identity-taken", 403), ("invite-required", 403), ("invalid-fields", 422)])
    func hopeless(slug: String, status: Int) throws {
        var world = VolunteerWorld()
        world.give(.start)
        world.answer(VolunteerWorld.refusal(slug, status))
        guard case .failed(let message) = try #require(world.outcome) else {
            Issue.record("it failed")
            return
        }
        #expect(message.contains("cannot register"))
    }

    @Test(
        "it waits while a proxy answers 404, and names a wrong address within a minute",
        arguments: [(30.0, false), (600, true)])
    func proxyAnswers(seconds: Double, exits: Bool) {
        var world = VolunteerWorld()
        let began = world.now
        world.give(.start)
        while world.now < began + seconds {
            world.answer(.failed(.malformedAnswer("status 404 without a problem document")))
            guard world.outcome == nil else { break }
            world.pass((world.wakeAt ?? .infinity) - world.now)
        }
        #expect(world.now - began < 60)
        #expect("\(String(describing: world.outcome))".contains("check that --url names a node") == exits)
        #expect(world.waitingCalls == (exits ? [] : [.register]))
    }

    @Test("it exits on a certificate of another authority, because a retry cannot help")
    func untrusted() {
        var world = VolunteerWorld()
        world.give(.start)
        world.answer(.failed(.untrusted("it is signed by another authority")))
        #expect(world.outcome != nil)
    }

    @Test("after a 401 it registers again and continues the leases that the cluster lists")
    func registersAgain() {
        var world = VolunteerWorld.working(workers: 2)
        world.answer(world.grant(world.lease("a", users: 2), world.lease("b", users: 2)))
        world.check("a")
        #expect(world.reports.map(\.lease) == ["a"])
        world.answer(VolunteerWorld.refusal("unauthenticated", 401), to: .report)
        #expect(world.waitingCalls.contains(.register))
        world.calls.removeAll { $0.call != .register }
        world.answer(.registered)
        world.answer(.leases([world.lease("a", users: 2)]))
        #expect(world.reports.map(\.lease) == ["a"], "the results are not lost")
        #expect(world.abandoned == ["b"], "a lease that is gone is dropped")
        #expect(world.outcome == nil)
    }

    @Test("an idempotency key is not reused after a new registration")
    func newKey() {
        var world = VolunteerWorld.working()
        let before = world.leaseRequests.first?.key
        world.answer(VolunteerWorld.refusal("unauthenticated", 401), to: .lease)
        world.answer(.registered)
        world.answer(.leases([]))
        #expect(world.leaseRequests.count == 1)
        #expect(world.leaseRequests.first?.key != before)
    }

    @Test("it exits if it is refused again right after registering")
    func refusedAgain() {
        var world = VolunteerWorld()
        world.give(.start)
        world.answer(.registered)
        world.answer(VolunteerWorld.refusal("unauthenticated", 401))
        world.answer(.registered)
        world.answer(VolunteerWorld.refusal("unauthenticated", 401))
        #expect(world.outcome != nil)
    }
}
