import CheckClient
import Testing

@Suite("A checker's server that says to wait")
struct PostponedRunTests {
    private func holding(_ users: Int) -> VolunteerWorld {
        .working(holding: [VolunteerWorld().lease("a", users: users)])
    }

    private func refuse(_ run: String, in world: inout VolunteerWorld, seconds: Double) {
        world.running.remove(run)
        world.inChecker[run] = nil
        world.give(.platformFailed(run: run, .wait(seconds: seconds)))
    }

    @Test("each wait is kept, and neither ends the trial nor uses up the look-ups")
    func atTheStart() {
        var world: VolunteerWorld = holding(180)
        for _ in 0..<60 {
            #expect(world.inChecker["a"]?.map(\.screenName) == (0..<5).map { "a_\($0)" })
            refuse("a", in: &world, seconds: 2)
            world.pass(1.5)
            #expect(world.running.isEmpty)
            world.pass(1)
        }
        world.check("a")
        #expect(world.outcome == nil && world.volunteer.totals.crashes == 0 && world.volunteer.totals.checked == 180)
    }

    @Test("a control that has to wait is asked again")
    func control() {
        var world: VolunteerWorld = holding(20)
        for _ in 0..<2 {
            world.endRun("a", failure: "it answers 500")
            world.pass(3)
        }
        #expect(world.running == ["control"])
        refuse("control", in: &world, seconds: 5)
        #expect(world.running.isEmpty)
        world.pass(6)
        #expect(world.running == ["control"] && world.volunteer.totals.crashes == 2)
    }
}
