import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("service discover withdraws only the tasks that it does not reach again")
struct CrawlWalkTests {
    /// The lists of two seeds are read, and the ten and the five accounts in them wait.
    private func crawl(stateVersion: UInt32 = StateVersion.newest) throws -> Crawl {
        let crawl = try Crawl(stateVersion: stateVersion) { ($0.maxDepth, $0.bucketSize) = (1, 1) }
        try crawl.shards.add(["many", "few"], service: .followings)
        let lists: [String: [String]] = ["many": Crawl.names(0..<10), "few": Crawl.names(10..<15)]
        for lease in try crawl.shards.lease(crawl.ann, count: 2, service: .followings) {
            let owner: String = lease.users[0].screenName.folded
            try crawl.report([Crawl.part(owner, lists[owner] ?? [])], lease)
        }
        try crawl.settle()
        try #require(try waiting(in: crawl) == 15)
        return crawl
    }

    private func waiting(in crawl: Crawl) throws -> Int { try crawl.shards.counts(.followings).waitingForCrawl }

    /// Runs the shards' jobs, but follows no list.
    private func review(_ crawl: Crawl) throws {
        for id in crawl.shards.ids {
            while crawl.shards.summaries[id]?.jobs == true { try crawl.shards.apply(.jobStep, to: id) }
        }
    }

    /// Continues the crawl with the longer list beyond its limit. No list is followed yet.
    private func beginWalk(in crawl: Crawl, freshSince: Timestamp? = nil) throws {
        try crawl.shards.configure(.followings) { $0.settings.maxConnections = 5 }
        try crawl.shards.steer(.followings, .discover, freshSince: freshSince)
        try review(crawl)
        try crawl.shards.expectReasonsForTasks()
    }

    @Test("no task leaves its queue if nothing has changed")
    func unchanged() throws {
        let crawl = try crawl()
        try crawl.shards.steer(.followings, .discover)
        var counts: Set<Int> = []
        while crawl.shards.hasPendingWork {
            try crawl.shards.stepJobs()
            try crawl.shards.deliverCarelessly()
            counts.insert(try waiting(in: crawl))
        }
        try crawl.settle()
        counts.insert(try waiting(in: crawl))
        #expect(counts == [15])
    }

    @Test("the end of the walk withdraws what it has not reached")
    func end() throws {
        let crawl = try crawl()
        try beginWalk(in: crawl)
        #expect(try waiting(in: crawl) == 15)
        try crawl.settle()
        #expect(try waiting(in: crawl) == 5)
        try crawl.shards.expectReasonsForTasks()
        try crawl.shards.expectEqualReplicas { true }
    }

    @Test("a walk whose node has gone ends by itself, also after a restart")
    func deadline() throws {
        let crawl = try crawl()
        try beginWalk(in: crawl)
        for id in crawl.shards.ids { try crawl.shards.load(crawl.shards.machine(id).snapshot(), into: id) }
        try crawl.shards.idle(seconds: 30 + crawl.shards.ids.count)
        try review(crawl)
        #expect(try waiting(in: crawl) == 0)
        try crawl.settle()
        #expect(try waiting(in: crawl) == 5)
    }

    @Test("a stop does not wait for the end of the walk")
    func stop() throws {
        let crawl = try crawl()
        try beginWalk(in: crawl)
        try crawl.shards.steer(.followings, .stop)
        try review(crawl)
        #expect(try waiting(in: crawl) == 0)
    }

    @Test("what waits beyond a lower maxDepth, or for a former target, goes at once", arguments: [false, true])
    func settings(isDepth: Bool) throws {
        let crawl = try crawl()
        try crawl.shards.configure(.followings) {
            if isDepth { $0.settings.maxDepth = 0 } else { $0.settings.discoverFor = [] }
        }
        try beginWalk(in: crawl)
        #expect(try waiting(in: crawl) == 0)
    }

    @Test("next month's crawl keeps nothing")
    func nextMonth() throws {
        let crawl = try crawl()
        crawl.shards.advance(seconds: 1)
        try beginWalk(in: crawl, freshSince: crawl.shards.now)
        #expect(try waiting(in: crawl) == 2, "only the seeds")
    }

    @Test("a log of state version 15 still withdraws all")
    func oldLog() throws {
        let crawl = try crawl(stateVersion: StateVersion.taskReasons)
        try beginWalk(in: crawl)
        #expect(try waiting(in: crawl) == 0)
    }
}
