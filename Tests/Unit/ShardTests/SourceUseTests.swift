import ShardMessages
import Testing
import Values

@Suite("Each network has a budget of users that it leases but does not report")
struct SourceUseTests {
    private let start = Timestamp(milliseconds: 1_700_000_000_000)
    private let budget = 2000

    @Test("users that were leased and not reported count for an hour")
    func unreported() {
        var use = SourceUse()
        use.show(1800, at: start)
        #expect(use.room(in: budget, at: start) == 200)
        use.show(200, at: start.adding(seconds: 1800))
        #expect(use.room(in: budget, at: start.adding(seconds: 3599)) == 0)
        // A bin of five minutes counts until its last moment has left the hour.
        #expect(use.room(in: budget, at: start.adding(seconds: 3900)) == 1800)
        #expect(use.room(in: budget, at: start.adding(seconds: 5700)) == 2000)
    }

    @Test("reporting users increases the budget")
    func reported() {
        var use = SourceUse()
        for round in 0..<10 {
            #expect(use.room(in: budget, at: start) == budget + 2 * 180 * round)
            use.show(180, at: start)
            use.report(180, at: start)
        }
        #expect(use.unreported == 0)
    }

    @Test("a reservation that was not used returns to the budget")
    func takenBack() {
        var use = SourceUse()
        use.show(500, at: start)
        use.show(1500, at: start.adding(seconds: 600))
        use.takeBack(1400)
        #expect(use.room(in: budget, at: start.adding(seconds: 600)) == 1400)
        // The newest were taken back, so only a hundred remain after the old ones expire.
        #expect(use.room(in: budget, at: start.adding(seconds: 3900)) == 1900)
    }

    @Test("a new leader continues from the stored use, which expires after an hour")
    func written() throws {
        let shards = try Shards()
        var use = SourceUse()
        use.show(7, at: shards.now)
        use.report(3, at: shards.now)
        let records = [SourceRecord(source: .local, use: use), SourceRecord(source: Source(rawValue: .max), use: use)]
        try shards.apply(.keepSources(records))
        try shards.apply(.keepSources([SourceRecord(source: .local, use: SourceUse())]))
        guard case .openWork(let work) = try shards.query(.openWork) else {
            Issue.record("open work")
            return
        }
        #expect(work.sources == [records[1]])
        shards.now = try #require(shards.summaries[shards.ids[0]]?.nextPurge)
        #expect(shards.now <= start.adding(seconds: 3900))
        try shards.apply(.purge)
        guard case .openWork(let later) = try shards.query(.openWork) else { return }
        #expect(later.sources.isEmpty)
    }
}
