import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("F9: a deleted user leaves all lists")
struct ErasureTests {
    @Test("relations from and to the user are deleted, also from a report that is under way")
    func F9_bothEnds() throws {
        let crawl = try Crawl()
        for user in ["a", "b", "c"] { try crawl.list(user, ["goneforgood"]) }
        try crawl.list("goneforgood", Crawl.names(0..<900))
        let lease = try crawl.lease("d")
        try crawl.report([Crawl.part("d", ["goneforgood"], isLast: false)], lease)
        try crawl.apply(.deleteUser(name("goneforgood")), at: "goneforgood")
        try crawl.shards.deliver()
        #expect(try crawl.relations(.all).isEmpty)
        #expect(try crawl.relations(.to(name("goneforgood"))) + crawl.relations(.to(name("user1"))) == [])
        #expect(try crawl.report([Crawl.part("d", ["goneforgood"], 1)], lease)?.state == .done)
        try crawl.settle()
        #expect(try crawl.rows(in: "relations", "related_names", "graph_jobs") == 0)
    }

    @Test(
        "I5: discovery does not bring a name back, at whichever step it is deleted", arguments: 0..<7,
        [StateVersion.sharedDeliveries, StateVersion.newest])
    func I5_duringDiscovery(steps: Int, version: UInt32) throws {
        let crawl = try Crawl(stateVersion: version) { $0.maxDepth = 1 }
        let gone = UserReference(screenName: name("goneforgood"), accountID: AccountID("123456789012"))
        let row = ReportedResult(screenName: name("a"), verdict: .listed, list: ListPart(related: [gone]))
        try crawl.report([row], crawl.lease("a"))
        let leader = PassRunner(in: crawl.shards, source: crawl.shards.shard(of: name("a")))
        for _ in 0..<steps {
            try crawl.shards.deliver()
            try crawl.apply(.jobStep, at: "a")
            try leader.run(steps: 1)
        }
        try crawl.apply(.graph(.remove(gone.screenName)), at: "goneforgood")
        try leader.run()
        try crawl.settle()
        #expect(try crawl.shards.user("goneforgood") == nil)
        #expect(try crawl.discovery().underWay == 0)
        #expect(try crawl.rows(in: "related_names", "related_accounts", "discovery_candidates", "outbox") == 0)
    }

    @Test("an explicit add lifts a deletion unless the name is blocked; old relations stay away")
    func addedAgain() throws {
        let crawl = try Crawl()
        try crawl.list("a", ["b", "c"])
        try crawl.apply(.graph(.block(name("c"), true)), at: "c")
        for user in ["b", "c"] { try crawl.apply(.graph(.remove(name(user))), at: user) }
        try crawl.shards.add(["b", "c"], mark: nil)
        let later = try crawl.list("a", ["b", "c"])
        #expect(try crawl.shards.user("c") == nil)
        #expect(try crawl.listed(by: "a") == ["b"])
        #expect(try crawl.relations(.all).map(\.validFrom) == [later])
    }

    @Test("deletions from before the first list count, unless the user was added again")
    func earlierDeletions() throws {
        let crawl = try Crawl()
        try crawl.shards.add(["b", "c"])
        for user in ["b", "c"] { #expect(try crawl.apply(.deleteUser(name(user)), at: user) == .done) }
        try crawl.shards.add(["c"])
        try crawl.list("a", ["b", "c"])
        #expect(try crawl.listed(by: "a") == ["c"])
    }

    @Test("lists from before and after a deletion still agree")
    func agreement() throws {
        let crawl = try Crawl { $0.redundancy = 2 }
        try crawl.list("a", ["b", "c"])
        try crawl.apply(.graph(.remove(name("b"))), at: "b")
        try crawl.list("a", ["b", "c"], by: crawl.bob)
        #expect(try crawl.listed(by: "a") == ["c"])
    }

    @Test("a restore repeats the deletions and discoveries that its copies have missed")
    func restore() throws {
        let crawl = try Crawl { $0.maxDepth = 1 }
        let shards = crawl.shards
        try crawl.list("a", ["b", "c"])
        try crawl.apply(.jobStep, at: "a")
        try crawl.apply(.graph(.remove(name("b"))), at: "b")
        // Each source was copied after the delivery, and each target before it.
        for source in shards.ids {
            for head in shards.machine(source).channels.heads {
                try shards.apply(.outboxDelivered(target: head.target, through: head.last), to: source)
            }
        }
        try ShardMachine.reconcile(shards.machines)
        for id in shards.ids { try shards.apply(.purge, to: id) }
        try crawl.settle()
        #expect(try crawl.listed(by: "a") == ["c"])
        #expect(try crawl.shards.user("c")?.depth == 1)
        #expect(try crawl.discovery().underWay == 0)
    }
}
