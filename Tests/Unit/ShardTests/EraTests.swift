import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("Shards after the clocks were set back")
struct EraTests {
    private static let day = 86_400
    private static let year = 400 * day
    private let volunteer = Volunteer(1)

    private func shardWithWork() throws -> Shards {
        let shards = try Shards()
        try shards.register(volunteer)
        try shards.add(["ada"])
        return shards
    }

    private func check(_ verdict: Verdict, in shards: Shards) throws {
        try shards.apply(.recheck([name("ada")], Marking(service: .dmcheck, lane: .normal)))
        _ = try shards.report(volunteer, try #require(try shards.lease(volunteer).first), verdict)
        try shards.deliver()
        shards.advance(seconds: 10)
    }

    private func order(in shards: Shards) throws -> GrantOrder {
        guard case .reserved(let answer) = try shards.apply(.reserve(shards.reservation(volunteer))) else {
            throw CheckRefusal.unknownClient
        }
        return shards.order(try #require(answer.slots.first), of: volunteer, home: shards.ids[0])
    }

    @Test(
        "a new result replaces one from a wrong date, and earlier dates keep their verdict", arguments: [true, false])
    func history(wasAhead: Bool) throws {
        let shards = try shardWithWork()
        try check(.dm, in: shards)
        let before = shards.now.adding(seconds: -5)
        if wasAhead { shards.advance(seconds: Self.year) } else { try shards.setClockBack(seconds: Self.year) }
        try check(.suspended, in: shards)
        if wasAhead { try shards.setClockBack(seconds: Self.year) } else { shards.advance(seconds: Self.year) }
        try check(.nonDM, in: shards)

        let verdicts = try #require(try shards.user("ada")).verdicts.sorted { $0.validFrom < $1.validFrom }
        #expect(verdicts.map(\.verdict) == [.dm, .suspended, .nonDM])
        #expect(verdicts.last?.validFrom.text == before.adding(seconds: 15).text)
        for (date, verdict) in [(before, Verdict.dm), (before.adding(seconds: 20), .nonDM)] {
            let time = shards.clocks.time(of: date, seenAt: shards.now)
            #expect(try shards.user("ada", asOf: time)?.verdicts.map(\.verdict) == [verdict])
        }
        try shards.expectEqualReplicas { true }
    }

    @Test("no order of an earlier era is granted")
    func earlierOrder() throws {
        let shards = try shardWithWork()
        let order = try order(in: shards)
        try shards.setClockBack(seconds: 3600)
        #expect(try shards.apply(.grant(order)) == .nothingToGrant)
    }

    @Test("a fence outlasts the new era, whose order may still be on its way")
    func fence() throws {
        let shards = try shardWithWork()
        var order = try order(in: shards)
        try shards.apply(.fence(order.lease, client: volunteer.id))
        try shards.setClockBack(seconds: 3600)
        try shards.apply(.purge)
        order.notAfter = shards.now.adding(seconds: 10)
        #expect(try shards.apply(.grant(order)) == .nothingToGrant)
    }

    @Test("a cool-down from the future is over")
    func coolDown() throws {
        let shards = try shardWithWork()
        shards.advance(seconds: Self.year)
        _ = try shards.report(volunteer, try #require(try shards.lease(volunteer).first), only: [], release: true)
        try shards.deliver()
        #expect(try shards.lease(volunteer).isEmpty)
        try shards.setClockBack(seconds: Self.year)
        #expect(try shards.lease(volunteer).count == 1)
    }

    @Test("a lease from before is not renewed, but takes its results")
    func runningLease() throws {
        let shards = try shardWithWork()
        let lease = try #require(try shards.lease(volunteer).first)
        try shards.setClockBack(seconds: 3600)
        #expect(try shards.apply(.renew(lease.id, volunteer.id, volunteer.secret)) == .refused(.renewalTooEarly))
        _ = try shards.report(volunteer, lease, .dm)
        #expect(try shards.user("ada")?.verdicts.map(\.verdict) == [.dm])
    }

    @Test("results from the future count as accepted when the clock was corrected")
    func resultHistory() {
        let now = Timestamp(milliseconds: 1_700_000_000_000)
        var history = ResultHistory()
        history.record(5, at: now.adding(seconds: Self.year))
        history.end(at: now.inEra(1))
        #expect(history.total(before: now.adding(seconds: 60)) == 5)
    }

    @Test("a schedule adds no check when the date of its start comes again")
    func repeatedStart() throws {
        let world = try ReachWorld(["amy": .init()])
        try world.add(from: nil)
        var change = DatasetChange()
        change.everySeconds = Self.day
        try world.change(change)
        try world.checkVerdicts()
        try world.shards.setClockBack(seconds: 3600)
        #expect(try isDone(world))
        world.shards.advance(seconds: 7200)
        #expect(try isDone(world))
        world.shards.advance(seconds: Self.day)
        #expect(try !isDone(world))
    }

    @Test("earlier dates keep their meaning after two starts with a flat clock battery")
    func flatBattery() throws {
        let shards = try Shards()
        let yesterday = shards.now.adding(seconds: -Self.day)
        try shards.setClockBack(seconds: Self.year)
        shards.advance(seconds: 600)
        try shards.setClockBack(seconds: 600)
        shards.advance(seconds: Self.year + 900)
        #expect(shards.clocks.time(of: yesterday, seenAt: shards.now) == yesterday)
    }

    private func isDone(_ world: ReachWorld) throws -> Bool {
        for id in world.shards.ids { try world.shards.apply(.purge, to: id) }
        try world.settle()
        return try world.shards.counts(Question.dm.service(on: .bluesky)).done == 1
    }

    @Test("a schedule keeps its dates, and adds no check", arguments: [true, false])
    func schedule(wasAhead: Bool) throws {
        let world = try ReachWorld(["amy": .init()])
        if wasAhead { world.shards.advance(seconds: Self.year) }
        try world.add(from: nil)
        var change = DatasetChange()
        change.everySeconds = 2 * Self.day
        try world.change(change)
        try world.checkVerdicts()
        try world.shards.setClockBack(seconds: Self.year)
        #expect(try isDone(world))
        if !wasAhead { world.shards.advance(seconds: Self.year) }
        world.shards.advance(seconds: 2 * Self.day - 60)
        #expect(try isDone(world))
        world.shards.advance(seconds: 120)
        #expect(try !isDone(world))
    }

    @Test("an answer from the future is fresh for as long as any other")
    func freshness() throws {
        let world = try ReachWorld(["amy": .init()])
        world.shards.advance(seconds: Self.year)
        try world.add(from: nil)
        try world.checkVerdicts()
        try world.shards.setClockBack(seconds: Self.year)
        var change = DatasetChange()
        change.maxAgeSeconds = Self.day
        try world.change(change)
        #expect(try isDone(world))
        world.shards.advance(seconds: Self.day)
        try world.change(change)
        #expect(try !isDone(world))
    }

    @Test("dates keep their order, also after the same error twice", arguments: [year, -year])
    func twice(error: Int) throws {
        let shards = try Shards()
        var trueTimes: [Timestamp] = []
        for _ in 0..<3 {
            shards.advance(seconds: Self.day)
            trueTimes.append(shards.now)
            shards.advance(seconds: Self.day)
            for step in [error, -error] {
                if step > 0 { shards.advance(seconds: step) } else { try shards.setClockBack(seconds: -step) }
            }
        }
        #expect(trueTimes.map { shards.clocks.time(of: $0.onCalendar, seenAt: shards.now) } == trueTimes)
    }
}
