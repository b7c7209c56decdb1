import CheckClient
import Testing

@Suite("A volunteer says why a grant is empty")
struct EmptyGrantTests {
    /// At this speed, it declares 200 users a second.
    private func fastVolunteer() -> VolunteerWorld { .working(speed: 1000) }

    private func finishLease(_ id: String, users: Int, in world: inout VolunteerWorld) {
        world.answer(world.grant(world.lease(id, users: users)))
        for _ in 0..<2 {
            world.check(id)
            world.pass(0.91)
        }
        world.deliver(id, users: users)
    }

    private func emptyGrant(_ change: (inout Grant) -> Void) -> VolunteerAnswer {
        var grant = Grant(leases: [], requested: 1, cap: 10, outstanding: 0, retryAfterSeconds: 1)
        change(&grant)
        return .granted(grant)
    }

    @Test("a short wait for its own limit is no lack of work, and is announced only once")
    func ownLimit() {
        var world = fastVolunteer()
        for id in ["a", "b"] {
            finishLease(id, users: 200, in: &world)
            world.answer(emptyGrant { $0.reason = "capability" })
            world.pass(1)
        }
        #expect(world.waits == [.ownLimit])
        #expect(
            world.notices.contains(
                .waiting(.ownLimit, "waiting 1 s for this volunteer's own limit of 200 users in 1 s (usersPerWindow)")))
    }

    @Test(
        "the node's reason counts, whatever the pause is",
        arguments: [
            ("noWork", VolunteerNotice.Wait.work), ("network", .network), ("cap", .others), ("capability", .ownLimit),
        ])
    func reasons(reason: String, wait: VolunteerNotice.Wait) {
        var world = VolunteerWorld.working()
        world.answer(emptyGrant { $0.reason = reason })
        #expect(world.waits == [wait])
    }

    @Test("a pause of its service is named")
    func paused() {
        var world = VolunteerWorld.working()
        world.answer(emptyGrant { $0.reason = "paused" })
        #expect(
            world.notices.last == .waiting(.pause, "an operator has paused dmcheck; waiting until the work is resumed"))
    }

    @Test("other services with work are named")
    func otherServices() throws {
        var world = VolunteerWorld.working()
        world.answer(emptyGrant { $0.servicesWithWork = ["dmcheck-bluesky"] })
        #expect("\(try #require(world.notices.last))".contains("(other services have work: dmcheck-bluesky)"))
    }
}

@Suite("The progress of the whole job")
struct DatedProgressTests {
    @Test(
        "new figures are shown, cached ones are not, and delayed ones say their age",
        arguments: [
            (0.5, "the whole job: 20 % (200 of 1000 checks), about 8 s left"), (4, nil),
            (200, "the whole job, 3 min ago: 20 % (200 of 1000 checks)"),
        ] as [(Double, String?)])
    func sentence(age: Double, expected: String?) {
        var figures = PublicProgress()
        (figures.finished, figures.remaining, figures.timeLeftSeconds) = (200, 800, 8)
        #expect(DatedProgress(figures, ageSeconds: age).sentence(withTimeLeft: true) == expected)
        let overdue = DatedProgress(figures, ageSeconds: age).sentence(withTimeLeft: true, isOverdue: true)
        #expect(overdue == expected ?? "the whole job, 4 s ago: 20 % (200 of 1000 checks)")
    }
}
