import CheckClient
import Foundation
import Testing

@Suite("A volunteer whose lists are refused")
struct ListRefusalTests {
    private static let services: [OfferedService] = [
        OfferedService(name: "followers", schema: "users", platform: "x"),
        OfferedService(name: "followings", schema: "users", platform: "x"),
        OfferedService(name: "dmcheck", platform: "x"),
    ]
    private static let released: VolunteerAnswer = .received(Receipt(accepted: 0, remaining: 0, state: "released"))

    private func lists(_ id: String, of service: String, in world: VolunteerWorld) -> Lease {
        let now = Date(timeIntervalSince1970: world.now)
        return Lease(
            id: id, service: service, grantedAt: now, deadline: now + 300, users: [UserReference(screenName: "ann")],
            maxConnections: 9)
    }

    /// The platform has refused the lease `a`, and the volunteer has given it back.
    private func refused(workers: Int = 1) -> VolunteerWorld {
        var world = VolunteerWorld()
        world.volunteer = Volunteer(VolunteerConfiguration(workers: workers, keyPrefix: "run", seed: 1, platform: .x))
        world.give(.start)
        world.answer(.registered)
        world.answer(.services(Self.services))
        world.answer(.leases([]))
        world.answer(world.grant(lists("a", of: "followers", in: world)))
        world.give(.platformFailed(run: "a", .listsRefused("no plan")))
        #expect(world.reports.map(\.report) == [Report(results: [], release: true)])
        world.answer(Self.released)
        return world
    }

    private func refusals(in world: VolunteerWorld) -> Int { world.notices.count { $0 == .listsRefused("no plan") } }

    @Test("verdicts go on, the reason is said once, and no list is asked for again")
    func verdicts() {
        var world: VolunteerWorld = refused()
        world.answer(world.grant(world.lease("b", users: 3)))
        world.check("b")
        world.deliver("b", users: 3)
        for _ in 0..<5 {
            #expect(world.leaseRequests.map(\.request.service) == ["dmcheck"])
            world.answer(world.grant(retryAfter: 1))
            world.pass(600)
            if world.waitingCalls.contains(.listServices) { world.answer(.services(Self.services)) }
        }
        #expect(world.volunteer.totals.accepted == 3 && refusals(in: world) == 1)
        #expect(world.outcome == nil && world.waits == [.work])
    }

    @Test("a lease for lists that was on its way is given back unread")
    func lateLease() {
        var world: VolunteerWorld = refused(workers: 2)
        world.answer(world.grant(lists("b", of: "followings", in: world)))
        #expect(world.listJobs["b"] == nil && world.reports.map(\.report) == [Report(results: [], release: true)])
    }

    @Test("it fails if it has nothing else to do", arguments: [1, 2])
    func onlyLists(workers: Int) {
        var world: VolunteerWorld = refused(workers: workers)
        if workers == 2 {
            // This answer is for the other lists, and says nothing about verdicts.
            world.answer(world.grant(retryAfter: 1))
            world.pass(1)
        }
        #expect(world.outcome == nil)
        world.answer(world.grant(retryAfter: 1))
        #expect(world.outcome == .failed("no plan") && refusals(in: world) == 0)
    }

    @Test("it waits if the cluster only holds verdicts back", arguments: [5.0, 600])
    func rationed(seconds: Double) {
        var world: VolunteerWorld = refused()
        world.answer(world.grant(retryAfter: seconds, reason: "capability"))
        #expect(world.outcome == nil && refusals(in: world) == 1)
    }
}
