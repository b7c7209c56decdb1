import CheckClient
import Testing

@Suite("A program that has never worked is asked for a control")
struct ControlTests {
    /// A volunteer whose checker has failed twice, and now works on the control.
    private func askingForControl(after names: [String] = ["ann", "bo", "cy"]) -> VolunteerWorld {
        var world = VolunteerWorld.working(speed: 1000)
        var lease = world.lease("a", users: names.count)
        for (place, name) in names.enumerated() { lease.users[place].screenName = name }
        world.answer(world.grant(lease))
        for _ in 1...2 {
            world.endRun("a", failure: "exit status 1")
            world.pass(0.5)
        }
        return world
    }

    private func hasFailedControl(_ world: VolunteerWorld) -> Bool {
        world.notices.contains(.checkerFailed("it gave no result, also on the control account X"))
    }

    @Test(
        "the control is the own account of the platform",
        arguments: [(["ann", "bo", "cy"], "X"), (["ann.example", "bo.example", "cy.example"], "bsky.app")])
    func account(names: [String], control: String) {
        let asked = askingForControl(after: names).inChecker["control"]?.map(\.screenName)
        #expect(asked == [control])
    }

    @Test(
        "only a verdict on that account answers it",
        arguments: [
            (CheckResult(screenName: "x", verdict: .nonDM), true),
            (CheckResult(screenName: "ann", verdict: .dm), false),
            (CheckResult(screenName: "X", outcome: .listed, list: ListPart([], isLast: true)), false),
        ])
    func answer(result: CheckResult, passes: Bool) {
        var world = askingForControl()
        world.give(.found(run: "control", result))
        world.endRun("control")
        #expect(hasFailedControl(world) == !passes)
    }

    @Test("a control that hangs is stopped after a minute, and has failed")
    func hangs() {
        var world = askingForControl()
        world.pass(59)
        #expect(world.abandoned == [])
        world.pass(2)
        #expect(world.abandoned == ["control"])
        world.endRun("control")
        #expect(hasFailedControl(world))
    }
}
