import Foundation
import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("The history of results")
struct ResultHistoryTests {
    private let start = Timestamp(milliseconds: 1_700_000_000_000)

    @Test("a year of steady work is a straight line that ends at the exact total")
    func steadyWork() throws {
        var history = ResultHistory()
        for day in 0..<365 { history.record(100, at: start.adding(seconds: day * 86_400)) }
        let period = try #require(history.period)
        #expect(history.total(before: period.lowerBound) == 0)
        #expect(history.total(before: period.upperBound) == 36_500)
        for day in [50, 200, 360] {
            let total = history.total(before: start.adding(seconds: day * 86_400))
            #expect(abs(total - day * 100) <= 100)
        }
    }

    @Test("the sum of shards does not depend on their order")
    func order() {
        var whole = ResultHistory()
        var parts = [ResultHistory](repeating: ResultHistory(), count: 3)
        for step in 0..<150 {
            let time = start.adding(seconds: step * step)
            whole.record(step + 1, at: time)
            parts[step / 20 % 3].record(step + 1, at: time)
        }
        for order in [[0, 1, 2], [2, 1, 0], [2, 0, 1]] {
            var sum = ResultHistory()
            for index in order { sum.add(parts[index]) }
            #expect(sum == whole)
        }
    }

    @Test("the rate counts from the first result in the window, and is zero after it")
    func rate() {
        var history = ResultHistory()
        history.record(9999, at: start.adding(seconds: -86_400))
        history.record(200, at: start)
        #expect(history.resultsPerSecond(window: 3600, now: start.adding(seconds: 100)) == 2)
        #expect(history.resultsPerSecond(window: 3600, now: start.adding(seconds: 3601)) == 0)
    }

    @Test("the rate is zero during a break, such as a laptop's sleep, and starts anew after it")
    func rateAfterBreak() {
        var history = ResultHistory()
        for second in 0..<60 { history.record(10, at: start.adding(seconds: second)) }
        #expect(history.resultsPerSecond(window: 3600, now: start.adding(seconds: 3000)) == 0)
        for second in 3000..<3010 { history.record(10, at: start.adding(seconds: second)) }
        #expect(history.resultsPerSecond(window: 3600, now: start.adding(seconds: 3010)) == 10)
    }

    @Test("a shard records its reports from state version 2 on, and has them after it is opened again")
    func stored() throws {
        let folder = NSTemporaryDirectory() + "history-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let shards = try Shards(folder: folder)
        let volunteer = Volunteer(1)
        try shards.register(volunteer)
        try shards.add(["early"])
        let early = try #require(try shards.lease(volunteer).first)
        try shards.report(volunteer, early)
        try shards.configure(Question.dm.service(on: .bluesky)) {
            $0 = Service(name: $0.name, schema: .verdict, platform: .bluesky, state: .active, settings: $0.settings)
        }
        var expected = ResultHistory()
        for names in [["a", "b"], ["c"]] {
            try shards.add(names)
            let lease = try #require(try shards.lease(volunteer).first)
            try shards.report(volunteer, lease)
            expected.record(names.count, at: shards.now)
            shards.advance(seconds: 600)
        }
        _ = try shards[1].checkpoint()
        shards.close()
        try shards.open(shards.ids[0])
        guard case .statistics(let statistics) = try shards.query(.statistics) else {
            Issue.record("the shard answers with statistics")
            return
        }
        #expect(statistics.history == expected)
    }
}
