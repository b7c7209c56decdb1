import HashRing
import Shard
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("I25: a crawl obeys its present settings")
struct CrawlSteeringTests {
    @Test(
        "whatever has limited or stopped it, it ends like a new one, and reads nothing without a reason",
        .longComputation)
    func I25_I26_model() throws {
        var stops = 0
        try Seeds.each(24, from: 1, failedOnce: [33, 72, 137, 139, 149, 201, 253, 331, 3_523_093_597, 3_523_093_605]) {
            seed in
            let model = try SteeredCrawl(seed: seed)
            try model.run()
            stops += model.stopsWithWaitingTasks
        }
        #expect(stops > 0 || Seeds.number("DMCHECK_SEEDS") != nil)
    }

    /// The seed's list is read, and the ten accounts in it wait.
    private func crawl(_ change: (inout ServiceSettings) -> Void = { _ in }) throws -> Crawl {
        let crawl = try Crawl {
            ($0.maxDepth, $0.bucketSize) = (2, 1)
            change(&$0)
        }
        try crawl.list("seed", Crawl.names(0..<10))
        try crawl.settle()
        return crawl
    }

    private func steer(_ crawl: Crawl, _ order: CrawlRuns.Order, of service: ServiceName = .followings) throws {
        try crawl.shards.steer(service, order)
        try crawl.settle()
    }

    private func waiting(in crawl: Crawl, for service: ServiceName = .followings) throws -> Int {
        let counts = try crawl.shards.counts(service)
        return counts.pending + counts.bucketed + counts.leased
    }

    @Test("a stop leaves the tasks of accounts that an operator or a dataset has named")
    func I25_othersStay() throws {
        let crawl = try crawl { $0.discoverFor = [.followings, .dmcheck] }
        try crawl.shards.add(["user0"], service: .followings)
        try crawl.shards.checkAgain("user1", service: .followings)
        try crawl.shards.addDataset(["user2"])
        try steer(crawl, .stop)
        let left = try [waiting(in: crawl), waiting(in: crawl, for: .dmcheck), crawl.discovery().crawl?.stopped]
        #expect(left == [2, 1, 10])
    }

    @Test("a task that two crawls have asked for stays until both are stopped")
    func twoCrawls() throws {
        let crawl = try crawl { $0.discoverFor = [.dmcheck] }
        crawl.service = .followers
        try crawl.list("other", Crawl.names(5..<15))
        try crawl.settle()
        try steer(crawl, .stop)
        let afterFirst = try waiting(in: crawl, for: .dmcheck)
        try steer(crawl, .stop, of: .followers)
        let afterSecond = try waiting(in: crawl, for: .dmcheck)
        #expect([afterFirst, afterSecond] == [10, 0])
    }

    @Test("two services that feed each other end with two stops, and one order continues both")
    func mutualCrawl() throws {
        let crawl = try crawl { $0.discoverFor = [.followings, .followers] }
        try steer(crawl, .stop)
        try steer(crawl, .stop, of: .followers)
        let stopped = try waiting(in: crawl) + waiting(in: crawl, for: .followers)
        try steer(crawl, .discover)
        let read = try crawl.walk(from: []) { $0 == "user3" ? ["far"] : [] }
        #expect(stopped == 0)
        #expect(read.sorted() == (Crawl.names(0..<10) + ["far"]).flatMap { [$0, $0] }.sorted())
    }

    @Test("a leased list is stored but leads nowhere, and a lease that ends without one is withdrawn")
    func leasedLists() throws {
        let crawl = try crawl()
        let leases = try crawl.shards.lease(crawl.ann, count: 2, service: .followings)
        try #require(leases.count == 2)
        try steer(crawl, .stop)
        let owner = leases[0].users[0].screenName.folded
        try crawl.report([Crawl.part(owner, ["far"])], leases[0])
        try crawl.shards.expire(leases[1])
        try crawl.settle()
        let (list, far) = try (crawl.listed(by: owner), crawl.shards.user("far"))
        let left = try [waiting(in: crawl), crawl.discovery().crawl?.stopped]
        #expect(list == ["far"])
        #expect(far == nil)
        #expect(left == [0, 9])
    }

    @Test("a later seed goes as far as its own depth allows, also through lists and seeds of the stopped crawl")
    func laterSeed() throws {
        let crawl = try crawl()
        try steer(crawl, .stop)
        let graph = ["new": ["user0", "middle"], "middle": ["seed"], "user0": ["near"], "near": ["far"]]
        let read = try crawl.walk(from: ["new"]) { graph[$0] ?? [] }
        #expect(read.sorted() == ["middle", "near", "new", "user0"])
    }

    @Test("a crawl is not continued from a seed that was deleted")
    func deletedSeed() throws {
        let crawl = try crawl()
        try steer(crawl, .stop)
        try crawl.apply(.deleteUser(name("seed")), at: "seed")
        try steer(crawl, .discover)
        let left = try waiting(in: crawl)
        #expect(left == 0)
    }

    @Test("neither the next day nor the undoing of a revert ends a stop")
    func stopHolds() throws {
        let crawl = try crawl { ($0.dailyBudget, $0.resumeDaily) = (6, true) }
        let revert = try crawl.shards.revert(crawl.ann)
        try steer(crawl, .stop)
        try crawl.shards.undo(revert)
        try crawl.shards.idle(seconds: 2 * 86_400)
        try crawl.settle()
        let left = try waiting(in: crawl)
        #expect(left == 0)
    }

    @Test("a list that is skipped under the limit of its lease is asked for again, if that was raised meanwhile")
    func limitRaisedDuringLease() throws {
        let crawl = try Crawl { $0.maxConnections = 5 }
        let lease = try crawl.lease("seed")
        try crawl.shards.configure(.followings) { $0.settings.maxConnections = 50 }
        try steer(crawl, .discover)
        try crawl.report([Crawl.outcome("seed", .skipped)], lease)
        let again = try #require(try crawl.shards.lease(crawl.ann, service: .followings).first)
        try crawl.report([Crawl.outcome("seed", .skipped)], again)
        let left = try waiting(in: crawl)
        #expect(again.lists?.maxConnections == 50)
        #expect(left == 0)
    }

    @Test(
        "a stored list leads nowhere under a lower limit, which is named until it is raised again",
        arguments: [false, true])
    func I25_lowerLimit(isDepth: Bool) throws {
        let crawl = try crawl()
        func go(depth: Int, connections: Int) throws -> [Int] {
            try steer(crawl, .stop)
            try crawl.shards.configure(.followings) {
                ($0.settings.maxDepth, $0.settings.maxConnections) = (depth, connections)
            }
            try steer(crawl, .discover)
            let counts = try crawl.discovery()
            #expect(counts.crawl?.hasSkippedLists == (counts.skippedRelations > 0))
            return [try waiting(in: crawl), counts[.maxDepth], counts.skippedRelations]
        }
        for _ in 0..<2 {
            let lowered = try isDepth ? go(depth: 0, connections: 10) : go(depth: 2, connections: 9)
            #expect(lowered == (isDepth ? [0, 10, 0] : [0, 0, 10]))
        }
        #expect(try go(depth: 2, connections: 10) == [10, 0, 0])
    }

    @Test("a revert still withdraws what a list has brought before maxDepth was lowered")
    func revertAfterLowerDepth() throws {
        let crawl = try crawl()
        try crawl.shards.configure(.followings) { $0.settings.maxDepth = 0 }
        try steer(crawl, .discover)
        try crawl.shards.revert(crawl.ann)
        try crawl.settle()
        let left = try waiting(in: crawl)
        #expect(left == 1, "only the seed is read again")
    }

    @Test("the follows that a short list continues lead on too")
    func I25_shortListAfterWholeOne() throws {
        let crawl = try crawl { $0.maxDepth = 0 }
        try crawl.shards.checkAgain("seed", service: .followings)
        var short = Crawl.part("seed", ["user0"])
        short.details.flags = ["listShort"]
        try crawl.report([short], #require(try crawl.shards.lease(crawl.ann, service: .followings).first))
        try crawl.shards.configure(.followings) { $0.settings.maxDepth = 1 }
        try steer(crawl, .discover)
        let left = try [waiting(in: crawl), crawl.discovery()[.maxDepth]]
        #expect(left == [10, 0])
    }

    @Test("the work of one crawl is not under way for another service")
    func ownWork() throws {
        let crawl = try Crawl { ($0.maxDepth, $0.discoverFor) = (1, [.dmcheck]) }
        try crawl.list("seed", ["a"])
        try crawl.shards.deliver()
        let figures = try [ServiceName.followings, .dmcheck, .followers].map { try crawl.discovery(of: $0).ownUnderWay }
        #expect(figures == [1, 1, 0])
    }

    @Test("a replica that restarts all the time ends with the same contents")
    func restarts() throws {
        let crawl = try crawl { $0.discoverFor = [.followings, .dmcheck] }
        try steer(crawl, .stop)
        try crawl.walk(from: ["new"]) { $0 == "new" ? ["user1"] : [] }
        try steer(crawl, .discover)
        try crawl.shards.expectEqualReplicas { true }
    }
}
