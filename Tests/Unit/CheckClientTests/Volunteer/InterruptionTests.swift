import CheckClient
import Foundation
import Testing

@Suite("A volunteer explains an interruption in one line")
struct InterruptionTests {
    private func warnings(of world: VolunteerWorld) -> [String] { world.notices.filter(\.isWarning).map(\.description) }

    @Test("leases that expire during a sleep", arguments: [120.0, 36_000])
    func sleep(seconds: Double) {
        let leases: [Lease] = (1...11).map { VolunteerWorld().lease("l\($0)", users: 4, seconds: 60) }
        var world = VolunteerWorld.working(holding: leases)
        world.check("l1", 2)
        world.now += seconds
        world.give(.wake)
        world.answer(.failed(.unreachable("timed out")), to: .report)
        for _ in leases { world.answer(VolunteerWorld.refusal("lease-gone", 410), to: .renew) }
        #expect(warnings(of: world) == ["11 leases expired while this computer was asleep; 2 results were dropped"])
        #expect(world.leaseRequests.count == 1)
    }

    @Test("a cool-down, with its end and the remedy")
    func coolDown() throws {
        var world = VolunteerWorld.working()
        var grant = Grant(leases: [], requested: 1, cap: 10, outstanding: 0, retryAfterSeconds: 1)
        grant.coolDownUntil = Date(timeIntervalSince1970: world.now + 3540)
        for _ in 1...3 {
            world.answer(.granted(grant))
            world.pass(1)
        }
        #expect(world.waits == [.coolDown])
        let line: String = try #require(warnings(of: world).first)
        #expect(line.contains("until 08:59 UTC (in 59 min)"))
        #expect(line.contains("dmcheck client vouch"))
    }

    @Test("a throttle, during which it keeps asking whether it was reinstated")
    func throttle() throws {
        var world = VolunteerWorld.working()
        var problem = Problem(slug: "rate-limited", status: 429, detail: "Please wait.", retryAfterSeconds: 300)
        problem.throttled = true
        for _ in 1...3 {
            world.answer(.failed(.refused(problem)))
            world.pass(15)
        }
        #expect(world.waits == [.throttle])
        let line: String = try #require(warnings(of: world).first)
        #expect(line.contains("until 08:05 UTC (in 5 min)"))
        #expect(line.contains("dmcheck client reinstate"))
    }
}
