import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Relations at size, and crawls that run by themselves")
struct RelationLayoutTests {
    @Test("every form of name and id is read as it was written")
    func forms() throws {
        let crawl = try Crawl()
        try crawl.shards.configure(.followings) {
            $0 = Service(name: $0.name, schema: .users, platform: .bluesky, state: .active, settings: $0.settings)
        }
        let entries = [
            ("a.bsky.social", "did:plc:abcdefghijklmnopqrstuvwx"), ("b.example", "did:plc:777777777777777777777777"),
            ("bsky.social", "did:plc:short"), ("c.bsky.social.example", "did:web:Example.com"),
            ("d.test", "did:plc:ABCDEFGHIJKLMNOPQRSTUVWX"), ("e.test", "did:plc:abcdefghijklmnopqrstuvw1"),
            ("f.test", ""),
            ("g.test", ""), ("h.test", ""), ("i.j.test", ""), ("k.test", ""), ("l.test", ""),
            ("id:did:plc:aaaaaaaaaaaaaaaaaaaaaaaa", "did:plc:aaaaaaaaaaaaaaaaaaaaaaaa"),
        ].map { UserReference(screenName: name($0), accountID: AccountID($1)) }
        let row = ReportedResult(screenName: name("owner.test"), verdict: .listed, list: ListPart(related: entries))
        try crawl.report([row], crawl.lease("owner.test"))
        let query = Query.dataset(.follows(FollowFilter(), Page(limit: 10)))
        guard
            case .dataset(.follows(let page)) = try crawl.shards.query(
                query, of: crawl.shards.shard(of: row.screenName))
        else { throw CheckRefusal.notFinished }
        let read = page.items.flatMap(\.entries)
        #expect(
            read.map(\.shown) == entries.map(\.screenName.folded) && read.map(\.account) == entries.map(\.accountID))
    }

    @Test("followers are found, paged and erased in every segment of the index", .longComputation)
    func segments() throws {
        let crawl = try Crawl(shards: 1) { $0.maxConnections = 100_000 }
        let owners = Crawl.names(0..<9)
        for (index, owner) in owners.enumerated() {
            let others = (0..<(index % 3 == 1 ? 33_000 : 1)).map { number in
                UserReference(screenName: name("n\(index)_\(number)"), accountID: AccountID("\(index + 1)0\(number)"))
            }
            let star = UserReference(screenName: name("star"), accountID: index < 7 ? AccountID("5") : nil)
            let row = ReportedResult(
                screenName: name(owner), verdict: .listed, list: ListPart(related: others + [star]))
            try crawl.report([row], crawl.lease(owner))
        }
        #expect(try crawl.rows(in: "(SELECT DISTINCT segment FROM list_chunks)") == 2)
        for (limit, isNewest) in [(1, false), (4, false), (100, true)] {
            let found = try crawl.relations(.to(name("star")), limit: limit, newest: isNewest, account: AccountID("5"))
            #expect(found.map(\.from.folded).sorted() == owners)
        }
        try crawl.apply(.deleteAccount(name("star"), try #require(AccountID("5"))), at: "star")
        try crawl.settle()
        #expect(try crawl.relations(.to(name("star"))).isEmpty && crawl.rows(in: "list_keys") == 2 * (3 * 33_000 + 6))
    }

    @Test("with resumeDaily, each day takes up what the budget has left out", arguments: [false, true])
    func resumes(isOn: Bool) throws {
        let crawl = try Crawl { ($0.maxDepth, $0.dailyBudget, $0.resumeDaily) = (1, 10, isOn) }
        func graph(_ user: String) -> [String] { user == "seed" ? Crawl.names(0..<25) : [] }
        var checked = [try crawl.walk(from: ["seed"], graph).count]
        for _ in 0..<3 {
            let due = crawl.shards.summaries.values.compactMap(\.nextPurge).max()
            #expect(!isOn || due.map { $0 > crawl.shards.now && $0 < crawl.shards.now.adding(seconds: 86_500) } == true)
            crawl.shards.advance(seconds: 86_400)
            checked.append(try crawl.walk(from: [], graph).count)
        }
        #expect(checked == (isOn ? [11, 10, 5, 0] : [11, 0, 0, 0]))
        #expect(try crawl.discovery()[.dailyBudget] == (isOn ? 0 : 15))
    }

    @Test("the relations that maxConnections costs follow rechecks, reverts and deletions")
    func skipped() throws {
        let crawl = try Crawl { $0.maxConnections = 10 }
        func skip(_ user: String, size: Int?, by volunteer: Volunteer? = nil) throws {
            var row = ReportedResult(screenName: name(user), verdict: .skipped, list: ListPart())
            row.details["listSize"] = size.map { .number($0) }
            try crawl.report([row], crawl.lease(user, to: volunteer), by: volunteer)
        }
        try skip("big", size: 5000)
        try skip("unsized", size: nil)
        try crawl.list("long", Crawl.names(0..<12))
        #expect(try crawl.discovery().skippedRelations == 5022)
        try crawl.list("unsized", ["one"])
        try skip("big", size: 9000, by: crawl.eve)
        #expect(try crawl.discovery().skippedRelations == 9011)
        try crawl.shards.revert(crawl.eve)
        #expect(try crawl.discovery().skippedRelations == 5011)
        try crawl.apply(.deleteUser(name("big")), at: "big")
        #expect(try crawl.discovery().skippedRelations == 11)
    }
}
