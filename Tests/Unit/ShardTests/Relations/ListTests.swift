import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("Lists of users become relations")
struct ListTests {
    @Test("a list counts with its last part; repeated parts are replayed, others conflict")
    func parts() throws {
        let crawl = try Crawl()
        let lease = try crawl.lease("a")
        let (first, last) = (Crawl.part("a", ["b", "c", "a", "b"], isLast: false), Crawl.part("a", ["c", "d"], 1))
        #expect(try crawl.report([last], lease)?.rejected.map(\.reason) == [.conflictsWithEarlier])
        let receipt = try #require(try crawl.report([first, first, Crawl.part("a", ["x"], isLast: false)], lease))
        #expect([receipt.accepted, receipt.replayed, receipt.rejected.count, receipt.remaining] == [1, 1, 1, 1])
        #expect(try crawl.relations(.all).isEmpty)
        #expect(try crawl.report([last], lease)?.state == .done)
        #expect(try crawl.report([first, last], lease)?.replayed == 2)
        #expect(try crawl.report([Crawl.part("a", ["x"], 1)], lease) == nil)
        #expect(try crawl.report([Crawl.part("a", ["x"], 2)], lease) == nil)
        #expect(try crawl.listed(by: "a") == ["b", "c", "d"])
    }

    @Test("the parts of a lease that ends incomplete are dropped, and the whole list stays")
    func incomplete() throws {
        let crawl = try Crawl()
        try crawl.list("a", ["b", "c"])
        let lease = try crawl.lease("a")
        try crawl.report([Crawl.part("a", ["b"] + Crawl.names(0..<700), isLast: false)], lease)
        try crawl.shards.expire(lease)
        try crawl.settle()
        #expect(try crawl.listed(by: "a") == ["b", "c"])
        #expect(try [crawl.rows(in: "list_keys"), crawl.rows(in: "list_chunks")] == [2, 1])
        try crawl.list("a", ["c", "user1"])
        #expect(try crawl.listed(by: "a") == ["c", "user1"])
        #expect(try crawl.relations(.to(name("c"))).count == 1)
    }

    @Test("F13: follow, unfollow and follow again stay visible from both ends")
    func F13_history() throws {
        let crawl = try Crawl()
        let times = [
            try crawl.list("a", ["b", "c"]), try crawl.list("a", ["c"]),
            try crawl.list("a", ["b", "c"], by: crawl.bob),
        ]
        let facts = try crawl.relations(.to(name("b")), limit: 1)
        #expect(facts.map(\.validFrom) == [times[0], times[2]])
        #expect(facts.map(\.validTo) == [times[1], nil])
        #expect(facts.map(\.client) == [crawl.ann.id, crawl.bob.id])
        #expect(try crawl.relations(.from(name("a")), limit: 1) == facts + crawl.relations(.to(name("c"))))
        #expect(try times.map { try crawl.listed(by: "a", asOf: $0) } == [["b", "c"], ["c"], ["b", "c"]])
    }

    @Test("only a complete list closes relations", arguments: [Verdict.unknown, .protected, .skipped, .nonexistent])
    func otherOutcomes(_ outcome: Verdict) throws {
        let crawl = try Crawl()
        try crawl.list("a", ["b"])
        let rows = [
            Crawl.part("a", ["c"], isLast: false),
            ReportedResult(screenName: name("a"), verdict: outcome, list: ListPart()),
        ]
        #expect(try crawl.report(rows, crawl.lease("a"))?.state == .done)
        #expect(try crawl.shards.user("a")?.verdicts.last?.verdict == outcome)
        #expect(try crawl.listed(by: "a") == ["b"])
        try crawl.list("a", [])
        #expect(try crawl.listed(by: "a").isEmpty)
    }

    @Test("maxConnections counts distinct names over all parts", arguments: [(5, Verdict.listed), (6, .skipped)])
    func maxConnections(_ count: Int, _ verdict: Verdict) throws {
        let crawl = try Crawl { $0.maxConnections = 5 }
        let lease = try crawl.lease("a")
        let rows = [Crawl.part("a", Crawl.names(0..<4), isLast: false), Crawl.part("a", Crawl.names(0..<count), 1)]
        #expect(try crawl.report(rows, lease)?.accepted == 2)
        #expect(try crawl.report(rows, lease)?.replayed == 2)
        try crawl.settle()
        #expect(try crawl.shards.user("a")?.verdicts.map(\.verdict) == [verdict])
        #expect(try crawl.rows(in: "list_keys") == (verdict == .listed ? 5 : 0))
    }

    @Test("a list that never ends is skipped")
    func endless() throws {
        let crawl = try Crawl { $0.maxConnections = 5 }
        let receipt = try crawl.report((0..<200).map { Crawl.part("a", [], $0, isLast: false) }, crawl.lease("a"))
        #expect(receipt?.accepted == 106)
        #expect(try crawl.shards.user("a")?.verdicts.map(\.verdict) == [.skipped])
    }

    @Test("a long part takes several entries, counts as one row, and can be repeated after a failure half-way")
    func longPart() throws {
        let crawl = try Crawl { $0.maxConnections = 5000 }
        let lease = try crawl.lease("a")
        let rows = [Crawl.part("a", Crawl.names(0..<3500)), Crawl.part("stranger", Crawl.names(0..<1500))]
        try crawl.report(ReportBatches(rows, release: false).rows, lease)
        let receipt = try #require(try crawl.report(rows.reversed(), lease))
        #expect([receipt.accepted, receipt.replayed] == [1, 0])
        #expect(receipt.rejected == [.init(row: 0, reason: .notInBucket)])
        #expect(try crawl.listed(by: "a") == Crawl.names(0..<3500).sorted())
    }

    @Test("with the longest handles, no entry exceeds 256 KiB")
    func handles() throws {
        let crawl = try Crawl(shards: 1)
        try crawl.shards.configure(.followings) {
            $0 = Service(name: $0.name, schema: .users, platform: .bluesky, state: .active, settings: ServiceSettings())
        }
        let domain = String(repeating: "." + String(repeating: "a-", count: 30) + "z", count: 4)
        let did = "did:web:" + String(repeating: "x", count: 116)
        let users = (1000..<2000).map {
            UserReference(screenName: name("u\($0)\(domain)"), accountID: AccountID(did + "\($0)"))
        }
        let row = ReportedResult(screenName: name("a.test"), verdict: .listed, list: ListPart(related: users))
        try crawl.report([row], crawl.lease("a.test"))
        try crawl.settle()
        #expect(try crawl.relations(.all).map(\.to) == users.map(\.screenName))
        #expect(try crawl.shards.user("u1999\(domain)")?.user == users.last)
        #expect(crawl.shards.logs.values.joined().allSatisfy { $0.count < 256 * 1024 })
    }

    @Test("two lists agree if they share 95 % of their union", arguments: [(95, true), (94, false)])
    func agreement(_ shared: Int, _ agrees: Bool) throws {
        let crawl = try Crawl { ($0.redundancy, $0.maxDepth) = (2, 1) }
        try crawl.list("a", Crawl.names(0..<98))
        try crawl.list("a", Crawl.names(98 - shared..<100), by: crawl.bob)
        try crawl.settle()
        #expect(try crawl.listed(by: "a").count == (agrees ? 97 : 0))
        #expect(try crawl.discovery().discovered == (agrees ? 97 : 0))
    }

    @Test("the newest relations are found also in the oldest of many lists, now and earlier")
    func newest() throws {
        let crawl = try Crawl(shards: 1)
        try crawl.list("first", [])
        try crawl.walk(from: Crawl.names(0..<300)) { _ in ["star"] }
        let times = [nil, try crawl.list("first", ["star"]), crawl.shards.now.adding(seconds: -50)]
        for time in times {
            let all = try crawl.relations(.to(name("star")), asOf: time)
            let found = try crawl.relations(.to(name("star")), asOf: time, limit: 5, newest: true)
            #expect((5...10).contains(found.count))
            #expect(found.newest(5).map(\.validFrom) == all.newest(5).map(\.validFrom))
        }
    }

    @Test("a revert closes the client's relations and opens the earlier ones")
    func revert() throws {
        let crawl = try Crawl()
        try crawl.list("a", ["b", "c"])
        let lied = try crawl.list("a", ["c", "x"], by: crawl.eve)
        crawl.shards.advance(seconds: 1)
        try crawl.shards.apply(.revert(ClientWork(client: crawl.eve.id)), to: crawl.shards.home(of: crawl.eve.id))
        try crawl.settle()
        #expect(try crawl.listed(by: "a") == ["b", "c"])
        #expect(try crawl.listed(by: "a", asOf: lied) == ["c", "x"])
        #expect(try crawl.relations(.to(name("c"))).count == 1)
    }

    @Test("a relation takes at most 40 bytes, with the longest names of X and a recheck")
    func footprint() throws {
        let crawl = try Crawl(shards: 1)
        let before = try crawl.shards[1].snapshot().count
        for round in 0..<40 {
            try crawl.list("a\(round % 20)", (0..<500).map { "name_\(1_000_000_000 + round % 20 * 500 + $0)" })
        }
        #expect(try crawl.shards[1].snapshot().count - before <= 40 * 10_000)
    }
}
