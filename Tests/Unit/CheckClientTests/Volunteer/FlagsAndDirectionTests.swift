import CheckClient
import Foundation
import Testing

@Suite("A volunteer's flags and directions")
struct FlagsAndDirectionTests {
    @Test("a checker's flags are reported")
    func flags() {
        var world = VolunteerWorld.working(holding: [VolunteerWorld().lease("a", users: 1)])
        world.give(.found(run: "a", CheckResult(screenName: "a_0", verdict: .dm).flagged(["demo"])))
        world.endRun("a")
        #expect(world.reports.flatMap(\.report.results).map(\.flags) == [["demo"]])
    }

    @Test("a checker may write its flags as a list or as one text", arguments: [#"["demo","a"]"#, #""demo a""#])
    func reading(flags: String) {
        let line = CheckerLine(#"{"screenName":"a","verdict":"dm","flags":\#(flags)}"#)
        #expect(line == .result(CheckResult(screenName: "a", verdict: .dm).flagged(["demo", "a"])))
    }

    /// A volunteer for the service `fans`, which the cluster offers with the direction `followers`.
    private func fans(direction: ListDirection?) -> VolunteerWorld {
        var world = VolunteerWorld()
        world.volunteer = Volunteer(
            VolunteerConfiguration(
                service: "fans", keyPrefix: "run", seed: 1, saved: SavedWork(leases: ["a"]), platform: .bluesky,
                direction: direction))
        world.give(.start)
        world.answer(.registered)
        var offered = OfferedService(name: "fans", schema: "users", platform: "bluesky")
        offered.direction = "followers"
        world.answer(.services([offered]))
        return world
    }

    @Test("the service's direction decides which list is read, and --direction cannot contradict it")
    func direction() {
        var world = fans(direction: nil)
        let now = Date(timeIntervalSince1970: world.now)
        let users = [UserReference(screenName: "a.example")]
        var lease = Lease(
            id: "a", service: "fans", grantedAt: now, deadline: now + 300, users: users, maxConnections: 9)
        lease.direction = "followers"
        world.answer(.leases([lease]))
        world.grantNothing()
        #expect(world.listJobs["a"]?.service.direction == .followers)
        #expect(
            fans(direction: .followings).outcome
                == .failed("the service fans reads followers, not followings; leave --direction out"))
    }
}
