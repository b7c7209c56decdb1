import CheckClient
import Foundation
import Testing

@Suite("A volunteer watches its checker")
struct CheckerWatchTests {
    /// A volunteer with one lease of the given number of users.
    private func holding(_ users: Int, seconds: Double = 1200) -> VolunteerWorld {
        var world = VolunteerWorld.working()
        world.answer(world.grant(world.lease("a", users: users, seconds: seconds)))
        return world
    }

    /// Answers a whole lease in runs of some seconds each. Returns their sizes.
    private func runs(of lease: String, in world: inout VolunteerWorld) -> [Int] {
        var sizes: [Int] = []
        while let users = world.inChecker[lease], !users.isEmpty {
            sizes.append(users.count)
            world.pass(Double(users.count) / 4)
            world.check(lease, users.count)
        }
        return sizes
    }

    @Test("a checker gets few users at a time until it has answered for a whole window, then all of a lease at once")
    func grows() {
        var world = holding(180)
        let began = world.now
        #expect(runs(of: "a", in: &world) == [5] + Array(repeating: 20, count: 8) + [15])
        world.deliver("a", users: 180)
        world.pass(began + 901 - world.now)
        world.answer(world.grant(world.lease("b", users: 180)))
        #expect(world.begun.last == "a", "the limit allows all of them within a minute")
        world.pass(60)
        #expect(world.inChecker["b"]?.count == 180)
        world.pass(700)
        #expect(world.abandoned.isEmpty, "a checker may send all answers at the end")
        world.check("b")
        world.deliver("b", users: 180)
        #expect(world.volunteer.totals.accepted == 360)
    }

    @Test("users beyond the platform's limit wait for another run")
    func inParts() {
        var world = holding(100)
        world.check("a")
        world.deliver("a", users: 100)
        world.answer(world.grant(world.lease("b", users: 120)))
        world.check("b")
        #expect(world.volunteer.totals.checked == 180)
        #expect(world.inChecker["b"] == nil)
        world.pass(901)
        world.check("b")
        #expect(world.volunteer.totals.checked == 220)
    }

    @Test(
        "a checker that exits at once stops the volunteer within seconds, whatever the platform's limit",
        arguments: [0, 177])
    func neverWorks(lookedUpBefore: Int) {
        var world = VolunteerWorld(saved: SavedWork(lookups: [.init(at: VolunteerWorld().now, count: lookedUpBefore)]))
        world.give(.start)
        world.answer(.registered)
        world.answer(.leases([]))
        world.answer(world.grant(world.lease("a", users: 180)))
        for _ in 0...20 {
            world.failRun("a", "exit status 2")
            world.pass(0.5)
        }
        world.answer(.givenBack)
        guard case .failed(let message) = world.outcome else {
            Issue.record("it fails")
            return
        }
        #expect(message.contains("exit status 2"))
        #expect(world.waits.isEmpty)
        #expect(world.volunteer.totals.checked <= 30, "the next start has users left to look up")
    }

    @Test("a checker that crashes during a lease is restarted at once and wastes little of the platform's limit")
    func diesInTheMiddle() {
        var world = holding(180)
        world.check("a", 89)
        world.endRun("a", failure: "exit status 1")
        world.pass(5)
        world.check("a")
        world.deliver("a", users: 180)
        #expect(
            world.volunteer.totals.accepted == 164, "only the users without a result have to wait")
    }

    @Test("a checker that never answers is stopped when its lease cannot be renewed, and its users are released")
    func neverAnswers() {
        var world = holding(10)
        world.pass(801)
        world.answer(VolunteerWorld.refusal("conflict", 409), to: .renew)
        world.pass(390)
        #expect(world.abandoned.isEmpty, "the checker may still send all answers at the end")
        world.pass(5)
        #expect(world.abandoned == ["a"])
        #expect(world.notices.contains(.leaseOver(users: 10)))
        #expect(world.reports.first?.report == Report(results: [], release: true))
        world.endRun("a")
        world.answer(.received(Receipt(accepted: 0, remaining: 0, state: "released")))
        world.answer(world.grant(world.lease("b", users: 10)))
        #expect(world.begun.last == "b")
    }

    @Test("a checker that never answers ends the volunteer with its third lease")
    func neverAnswersThreeLeases() {
        var world = VolunteerWorld.working()
        for id in ["a", "b", "c"] {
            #expect(world.outcome == nil)
            world.answer(world.grant(world.lease(id, users: 10)))
            world.pass(801)
            world.answer(VolunteerWorld.refusal("conflict", 409), to: .renew)
            world.pass(395)
            world.endRun(id)
            world.answer(id == "c" ? .givenBack : .received(Receipt(accepted: 0, remaining: 0, state: "released")))
        }
        #expect("\(world.outcome as Any)".contains("does not give a single result: it does not answer"))
    }

    @Test("a checker that goes silent is stopped after one lease length, and goes on without the user that it hung on")
    func fallsSilent() {
        var world = holding(10)
        world.check("a", 4)
        world.pass(6)
        world.answer(.received(Receipt(accepted: 4, remaining: 6, state: "open")))
        world.pass(1190)
        #expect(world.abandoned.isEmpty)
        world.pass(10)
        #expect(world.abandoned == ["a"])
        #expect(world.notices.contains(.givenBackInDoubt(screenName: "a_4", "it does not answer")))
        world.answer(.renewed(Renewal(deadline: Date(timeIntervalSince1970: world.now + 1200))))
        world.endRun("a")
        world.check("a")
        #expect(world.reports.first?.report.results.count == 5)
        #expect(world.reports.first?.report.release == true)
    }

    @Test("a checker that has answered everything and does not exit is stopped, and blocks no other lease")
    func doesNotEnd() {
        var world = holding(2)
        for user in world.inChecker["a"] ?? [] {
            world.give(.found(run: "a", CheckResult(screenName: user.screenName, verdict: .dm)))
        }
        world.answer(.received(Receipt(accepted: 2, remaining: 0, state: "done")))
        world.answer(world.grant(world.lease("b", users: 2)))
        #expect(world.begun == ["a"])
        world.pass(31)
        #expect(world.abandoned == ["a"])
        world.endRun("a")
        #expect(world.begun == ["a", "b"])
    }

    @Test("a checker that keeps failing rests, and gives its lease back after two minutes")
    func keepsFailing() {
        var world = holding(100)
        world.check("a", 1)
        world.pass(5)
        world.answer(.received(Receipt(accepted: 1, remaining: 99, state: "open")))
        let began = world.now
        while !world.reports.contains(where: \.report.release), world.now < began + 300 {
            world.failRun("a", "exit status 1")
            world.pass(0.5)
            world.grantNothing()
        }
        #expect(world.notices.contains(.resting(failures: 14, seconds: 16)))
        // At this speed, the first ten failures take 35 s, and no rest is shorter than 5 s.
        #expect((170...180).contains(world.now - began))
        #expect(world.reports.last?.report == Report(results: [], release: true))

        world.answer(.received(Receipt(accepted: 0, remaining: 0, state: "released")))
        #expect(world.leaseRequests.isEmpty)
        world.pass(128)
        world.answer(world.grant(world.lease("b", users: 3)))
        world.endRun("b", failure: "exit status 1")
        #expect(world.inChecker["control"]?.map(\.screenName) == ["a_0"])
        world.check("control")
        world.pass(5)
        #expect(world.begun.last == "b")
        #expect(world.reports.isEmpty)
    }

    @Test("log lines among a checker's results cause a warning, but not for every line")
    func remarks() {
        var world = holding(10)
        for number in 0..<50 { world.give(.remark(run: "a", "looking up \(number)")) }
        #expect(world.notices.count { if case .checkerRemark = $0 { true } else { false } } == 3)
        #expect(world.notices.last == .moreRemarks)
    }
}

@Suite("A volunteer reports why it waits")
struct WaitingTests {
    @Test("lack of work is reported once")
    func nothingToDo() {
        var world = VolunteerWorld.working()
        for _ in 0..<20 {
            world.answer(world.grant(retryAfter: 1))
            world.pass(2)
        }
        #expect(world.waits == [.work])
    }

    @Test("at the platform's limit it reports the end of the wait once per window, and requests no lease")
    func window() {
        var world = VolunteerWorld.working()
        for round in 1...3 {
            world.answer(world.grant(world.lease("\(round)", users: 180)))
            world.check("\(round)")
            world.deliver("\(round)", users: 180)
            world.pass(890)
            #expect(world.calls.isEmpty)
            #expect(world.waits == Array(repeating: .window, count: round))
            world.pass(20)
        }
    }

    @Test("the reason for a wait is reported once, even if its text changes")
    func changingText() {
        var world = VolunteerWorld.working()
        for seconds in 1...5 {
            world.answer(VolunteerWorld.refusal("unavailable", 503, retryAfter: Double(seconds)), to: .lease)
            world.pass(10)
        }
        #expect(world.waits == [.leasing])
    }
}
