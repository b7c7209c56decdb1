import Testing
import dmcheck_chaos

@Suite("The schedule of faults")
struct ScheduleTests {
    private static func steps(_ seed: UInt64, _ kinds: [FaultKind], _ count: Int) -> [Schedule.Step] {
        Array(Schedule(seed: seed, kinds: kinds).prefix(count))
    }

    @Test("equal seeds give equal kinds, times, durations and targets")
    func repeats() {
        let (one, other) = (Self.steps(7, FaultKind.allCases, 100), Self.steps(7, FaultKind.allCases, 100))
        #expect(one == other)
        #expect(Set(one.map(\.draw)).count == one.count)
        #expect(Self.steps(8, FaultKind.allCases, 100) != one)
    }

    @Test(
        "every kind is used once before any repeats, in a changing order",
        arguments: 1...20 as ClosedRange<UInt64>)
    func bags(seed: UInt64) {
        let kinds = FaultKind.allCases.filter(\.isScheduled)
        let done = Self.steps(seed, FaultKind.allCases, 3 * kinds.count).map(\.kind)
        let bags = stride(from: 0, to: done.count, by: kinds.count).map { Array(done[$0..<$0 + kinds.count]) }
        for bag in bags { #expect(Set(bag) == Set(kinds)) }
        #expect(Set(bags).count == bags.count)
    }

    @Test("each fault follows a pause, ends, and lasts long enough for a late report")
    func durations() throws {
        let steps = Self.steps(3, [.kill, .lateSubmits], 400)
        for step in steps { #expect((1...10).contains(step.calm), "\(step)") }
        let kills = steps.filter { $0.kind == .kill }.map(\.seconds)
        let lates = steps.filter { $0.kind == .lateSubmits }.map(\.seconds)
        #expect(kills.allSatisfy { (1...10).contains($0) })
        #expect(try #require(lates.min()) > (try #require(kills.max())))
    }

    @Test("overlapping faults act on different layers, and begin before the first one ends")
    func overlaps() {
        let steps = Self.steps(5, FaultKind.allCases, 400)
        #expect(Set(steps.map(\.companions.count)) == [0, 1, 2, 3])
        for step in steps where !step.companions.isEmpty {
            let faults = [step] + step.companions
            #expect(Set(faults.compactMap(\.kind.layer)).count == faults.count, "\(step)")
            #expect(step.companions.allSatisfy { $0.calm < step.seconds }, "\(step)")
        }
    }

    @Test("only the chosen kinds overlap, and only if overlap is chosen")
    func chosenOverlaps() {
        #expect(Self.steps(5, [.kill, .loss], 50).flatMap(\.companions) == [])
        #expect(Set(Self.steps(5, [.kill, .loss, .overlap], 50).flatMap(\.companions).map(\.kind)) == [.kill, .loss])
    }

    @Test("without kinds the schedule is empty")
    func empty() {
        var schedule = Schedule(seed: 1, kinds: [])
        #expect(schedule.next() == nil)
    }
}
