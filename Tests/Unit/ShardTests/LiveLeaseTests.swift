import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("An operator sees who holds work")
struct LiveLeaseTests {
    private let shards: Shards
    private let holders: [Volunteer]
    private let leases: [LeaseRecord]

    /// Each holder takes four users for 1,200 seconds, 100 seconds after the one before.
    init() throws {
        var settings: ServiceSettings = ServiceSettings()
        (settings.bucketSize, settings.leaseSeconds) = (4, 1200)
        let shards: Shards = try Shards(settings: settings)
        try shards.add((0..<20).map { "user\($0)" })
        var leases: [LeaseRecord] = []
        let holders: [Volunteer] = [Volunteer(30), Volunteer(10), Volunteer(20)]
        for holder in holders {
            try shards.register(holder)
            leases += try shards.lease(holder)
            shards.advance(seconds: 100)
        }
        try #require(leases.count == 3)
        self.shards = shards
        self.holders = holders
        self.leases = leases
    }

    private func list(_ filter: LiveLeaseFilter, _ page: Page = Page(limit: 100)) throws -> Listing<LiveLeaseRecord> {
        try #require(PagedQuery<LiveLeaseRecord>.liveLeases(filter).part(try shards.query(.liveLeases(filter, page))))
    }

    private func clients(_ filter: LiveLeaseFilter) throws -> [UInt64] { try list(filter).items.map(\.client.rawValue) }

    @Test("the oldest come first, and a cursor outlasts its lease")
    func paging() throws {
        let filter: LiveLeaseFilter = LiveLeaseFilter(at: shards.now)
        let first: Listing<LiveLeaseRecord> = try list(filter, Page(limit: 1))
        let expected: LiveLeaseRecord = LiveLeaseRecord(
            client: holders[0].id, service: .dmcheck, shard: shards.ids[0], timing: leases[0].timing, remaining: 4)
        #expect(first.items == [expected])
        _ = try shards.report(holders[0], leases[0])
        let rest: Listing<LiveLeaseRecord> = try list(filter, Page(after: first.next, limit: 2))
        #expect(rest.items.map(\.client.rawValue) == [10, 20])
        #expect(first.next != nil && rest.next == nil)
        #expect(try clients(filter) == [10, 20])
    }

    @Test("a lease is slow after half of its time without a report, also in an idle shard")
    func slow() throws {
        let half: Timestamp = leases[1].grantedAt.adding(seconds: 600)
        let later: Timestamp = half.adding(seconds: 1)
        #expect(try clients(LiveLeaseFilter(isSlow: true, at: half)) == [30])
        #expect(try clients(LiveLeaseFilter(isSlow: true, at: later)) == [30, 10])

        _ = try shards.report(holders[0], leases[0], only: [leases[0].users[0].screenName.folded])
        #expect(try clients(LiveLeaseFilter(isSlow: false, at: later)) == [30, 20])
        let all: [LiveLeaseRecord] = try list(LiveLeaseFilter(at: later)).items
        #expect(all.map(\.remaining) == [3, 4, 4])
        let late: LateLeases = LateLeases(slow: 1, oldest: Array(all.prefix(2)))
        #expect(try shards.query(.lateLeases(at: later, oldest: 2)) == .lateLeases(late))
    }

    @Test("a client or a service selects its own")
    func filters() throws {
        #expect(try clients(LiveLeaseFilter(client: holders[1].id, service: .dmcheck, at: shards.now)) == [10])
        #expect(try clients(LiveLeaseFilter(service: .followings, at: shards.now)).isEmpty)
    }

    @Test("among a shard's share of 4,096 holders, a page reads only the leases that it shows")
    func crowd() throws {
        try shards.add((20..<1100).map { "user\($0)" })
        for holder in (100..<353).map({ Volunteer($0) }) {
            try shards.register(holder)
            _ = try shards.lease(holder)
        }
        let filter: LiveLeaseFilter = LiveLeaseFilter(at: shards.now)
        #expect(try list(filter, Page(limit: 1000)).items.count == 256)

        let before: UInt64 = shards[1].statements
        #expect(try list(filter, Page(limit: 10)).items.count == 10)
        _ = try shards.query(.lateLeases(at: shards.now, oldest: 10))
        #expect(shards[1].statements - before < 30)
    }
}
