import HashRing
import Shard
import ShardMessages
import ShardStore
import Testing
import Values

@Suite("I26: nothing is read without a reason")
struct TaskReasonTests {
    private static let marking = Marking(service: .followings, lane: .normal)
    private static let follows = ["seed": ["a", "b"], "a": ["a1", "a2"], "b": ["b1"], "right": ["r"]]

    private func crawl(stateVersion: UInt32 = StateVersion.newest, _ change: (inout ServiceSettings) -> Void = { _ in })
        throws -> Crawl
    {
        try Crawl(stateVersion: stateVersion) {
            ($0.maxDepth, $0.bucketSize) = (2, 1)
            change(&$0)
        }
    }

    /// Reads all that waits, and returns the accounts.
    @discardableResult
    private func read(_ crawl: Crawl, from seeds: [String] = [], _ follows: [String: [String]] = follows) throws
        -> [String]
    {
        defer { try? crawl.shards.expectReasonsForTasks() }
        return try crawl.walk(from: seeds) { follows[$0] ?? [] }.sorted()
    }

    private func steer(_ crawl: Crawl, _ order: CrawlRuns.Order, isNextMonth: Bool = false) throws {
        crawl.shards.advance(seconds: 1)
        try crawl.shards.steer(.followings, order, freshSince: isNextMonth ? crawl.shards.now : nil)
        try crawl.settle()
    }

    private func recheckAll(_ crawl: Crawl) throws {
        crawl.shards.advance(seconds: 1)
        for id in crawl.shards.ids {
            try crawl.shards.apply(.recheckOlder(than: crawl.shards.now, Self.marking), to: id)
        }
    }

    private func state(of crawl: Crawl, in service: ServiceName = .followings) throws -> CrawlState? {
        var counts = try crawl.shards.counts(service)
        counts.discovery = try crawl.discovery(of: service)
        return CrawlState(of: try #require(crawl.shards.services.first { $0.name == service }), counts)
    }

    private func seeds(of crawl: Crawl) throws -> [String] {
        try crawl.askedLists().filter { $0.value.origin == .seed }.keys.sorted()
    }

    @Test("a recheck makes no seed of a deleted dataset's accounts, nor of one that was never marked")
    func I26_recheckMakesNoSeed() throws {
        let crawl = try crawl()
        let people = try #require(DatasetName("people"))
        try crawl.shards.addDataset(["a", "b"], under: DatasetChange(questions: [.followings]))
        try read(crawl)
        var recheck = DatasetChange()
        recheck.recheckUpTo = crawl.shards.now
        try crawl.shards.step(.change(people, recheck))
        try crawl.settle()
        try crawl.shards.step(.remove(people))
        #expect(try read(crawl) == [])

        try recheckAll(crawl)
        try crawl.shards.add(["seed"], mark: nil)
        try crawl.apply(.recheck([name("seed")], Self.marking), at: "seed")
        #expect(try read(crawl) == ["a", "b", "seed"])
        #expect(try seeds(of: crawl) == [])
    }

    @Test("the recheck of an account's verdict does not keep its list from a stop")
    func orderInAnotherService() throws {
        let crawl = try crawl()
        try crawl.list("seed", ["a", "b"])
        try crawl.settle()
        try crawl.shards.checkAgain("a", service: .dmcheck)
        try crawl.shards.checkAgain("b", service: .followings)
        try steer(crawl, .stop)
        #expect(try read(crawl) == ["b"])
    }

    @Test("next month's crawl reads only where the seeds lead now, and a stop withdraws it until it is continued")
    func I26_nextMonth() throws {
        let crawl = try crawl()
        try read(crawl, from: ["seed"])
        try steer(crawl, .discover, isNextMonth: true)
        try steer(crawl, .stop)
        #expect(try read(crawl) == [])

        try steer(crawl, .discover)
        #expect(try read(crawl, ["seed": ["b", "c"], "b": ["b1"]]) == ["b", "b1", "c", "seed"])
        try steer(crawl, .discover)
        #expect(try read(crawl) == [])
    }

    @Test("a forgotten seed leads nowhere, counts for no limit, and keeps its list")
    func forgottenSeed() throws {
        let crawl = try crawl { $0.maxDepth = 1 }
        try read(crawl, from: ["seed"])
        #expect(try state(of: crawl) == .ended(by: [.maxDepth]))
        try steer(crawl, .stop)
        try crawl.apply(.graph(.forgetSeed(name("seed"), .followings)), at: "seed")
        #expect(try read(crawl, from: ["right"]) == ["r", "right"])

        try steer(crawl, .discover, isNextMonth: true)
        #expect(try read(crawl) == ["r", "right"])
        #expect(try state(of: crawl) == .ended(by: []))
        #expect(try seeds(of: crawl) == ["right"])
        #expect(try crawl.listed(by: "seed") == ["a", "b"])
    }

    @Test("a forgotten seed stays in a service whose feeder names it", arguments: [true, false])
    func forgottenSeedOfFedService(isSeedFirst: Bool) throws {
        let crawl = try crawl { $0.discoverFor = [.followers] }
        if isSeedFirst { try crawl.shards.add(["a"], service: .followers) }
        try crawl.list("seed", ["a"])
        try crawl.settle()
        if !isSeedFirst { try crawl.shards.add(["a"], service: .followers) }

        try crawl.shards.steer(.followers, .stop)
        try crawl.apply(.graph(.forgetSeed(name("a"), .followers)), at: "a")
        try crawl.shards.steer(.followers, .discover)
        try crawl.settle()
        let counts = try crawl.shards.counts(.followers)
        #expect(counts.pending + counts.bucketed == 1)
        try crawl.shards.expectReasonsForTasks()
    }

    @Test("a recheck counts the names beyond maxDepth once")
    func leftOutAfterRecheck() throws {
        let crawl = try crawl { $0.maxDepth = 1 }
        try read(crawl, from: ["seed"])
        try recheckAll(crawl)
        #expect(try read(crawl) == ["a", "b", "seed"])
        #expect(try crawl.discovery()[.maxDepth] == 3)
    }

    @Test("service discover withdraws what waits beyond a lower maxDepth")
    func I26_lowerDepth() throws {
        let crawl = try crawl()
        try crawl.list("seed", ["a", "b"])
        try crawl.settle()
        try crawl.shards.configure(.followings) { $0.settings.maxDepth = 0 }
        try steer(crawl, .discover)
        #expect(try read(crawl) == [])
    }

    @Test("a reading that waits for its confirmation counts after a stop, when trust is turned off")
    func unconfirmedReading() throws {
        let crawl = try crawl()
        try crawl.list("seed", ["a"])
        try crawl.shards.configure(.followings) { $0.settings.trust = .sampled }
        try crawl.settle()
        let lease = try #require(try crawl.shards.lease(crawl.ann, service: .followings).first)
        try crawl.report([Crawl.part("a", ["a1"])], lease)
        try steer(crawl, .stop)
        #expect(try crawl.shards.lease(crawl.bob, service: .followings) == [])

        try crawl.shards.configure(.followings) { $0.settings.trust = .off }
        #expect(try read(crawl) == [])
        #expect(try crawl.listed(by: "a") == ["a1"])
    }

    @Test("a dataset's lists alone are no crawl that runs")
    func datasetIsNoCrawl() throws {
        let crawl = try crawl()
        try read(crawl, from: ["right"])
        try crawl.shards.addDataset(["a", "b"], under: DatasetChange(questions: [.followings]))
        try crawl.settle()
        #expect(try state(of: crawl) == .ended(by: []))
        try crawl.shards.add(["a"], service: .followings)
        #expect(try state(of: crawl) == .running)
    }

    /// A dataset that accepts no earlier list.
    private func addFreshDataset(_ rows: [String], to crawl: Crawl) throws {
        var change = DatasetChange(questions: [.followings])
        change.maxAgeSeconds = 0
        try crawl.shards.addDataset(rows, under: change)
    }

    @Test(
        "a dataset's list does not wake a crawl that has ended, but service discover follows it",
        arguments: ["seed", "a", "empty"])
    func I26_datasetWakesNoCrawl(member: String) throws {
        let crawl = try crawl()
        try read(crawl, from: ["seed", "empty"])
        let before = try crawl.discovery().discovered
        try addFreshDataset([member], to: crawl)
        let later = Self.follows.merging([member: ["new"]], uniquingKeysWith: +)
        #expect(try read(crawl, later) == [member])
        #expect(try crawl.listed(by: member).contains("new"))
        #expect(try crawl.discovery().discovered == before)
        #expect(try state(of: crawl) == .ended(by: []))

        try steer(crawl, .discover)
        #expect(try read(crawl, later) == ["new"])
    }

    @Test("a dataset's list leads on if the crawl waits for it too, or if the crawl's own is reverted")
    func datasetListForCrawl() throws {
        let crawl = try crawl()
        try crawl.list("seed", ["invented"], by: crawl.eve)
        try crawl.shards.add(["right"], service: .followings)
        try addFreshDataset(["seed", "right"], to: crawl)
        #expect(try read(crawl) == ["invented", "r", "right", "seed"])

        try crawl.shards.revert(crawl.eve)
        #expect(try read(crawl) == ["a", "a1", "a2", "b", "b1"])
    }

    @Test("a revert does not bring back the order for a forgotten seed")
    func forgottenSeedAfterRevert() throws {
        let crawl = try crawl()
        try read(crawl, from: ["empty"])
        try steer(crawl, .discover, isNextMonth: true)
        try read(crawl)
        try steer(crawl, .stop)
        try crawl.apply(.graph(.forgetSeed(name("empty"), .followings)), at: "empty")
        try crawl.shards.revert(crawl.ann)
        #expect(try read(crawl) == [])
    }

    @Test("of two services that feed each other, both run while one has work, and a deleted seed's paths end")
    func mutualServices() throws {
        let crawl = try crawl { ($0.maxDepth, $0.discoverFor) = (5, [.followings, .followers]) }
        try crawl.list("seed", ["a"])
        try crawl.settle()
        let lease = try #require(try crawl.shards.lease(crawl.ann, service: .followings).first)
        try crawl.report([Crawl.part("a", [])], lease)
        try crawl.settle()
        #expect(try state(of: crawl) == .running)
        #expect(try crawl.askedLists(of: .followers)["a"]?.entranceDepth == 1)

        try read(crawl, ["a": ["b"], "b": ["a"]])
        try crawl.apply(.deleteUser(name("seed")), at: "seed")
        try steer(crawl, .discover, isNextMonth: true)
        #expect(try read(crawl) == [])
    }

    @Test("a service that is taken out of discoverFor stops reading when its feeder is continued")
    func I26_formerTarget() throws {
        let crawl = try crawl { ($0.maxDepth, $0.discoverFor) = (5, [.followers]) }
        try crawl.list("seed", ["a"])
        try crawl.settle()
        let lease = try #require(try crawl.shards.lease(crawl.ann, service: .followers).first)
        try crawl.report([Crawl.part("a", ["b", "c"])], lease)
        try crawl.settle()
        #expect(try crawl.shards.counts(.followers).waitingForCrawl == 2)

        try crawl.shards.configure(.followings) { $0.settings.discoverFor = [.followings] }
        try steer(crawl, .discover)
        #expect(try crawl.shards.counts(.followers).waitingForCrawl == 0)
        #expect(try read(crawl, [:]) == ["a"])
    }

    @Test("a list from a checker of one's own still leads on, although an older check has found the account suspended")
    func listAfterSuspension() throws {
        let crawl = try crawl()
        try crawl.shards.add(["a"], service: .followers)
        let lease = try #require(try crawl.shards.lease(crawl.ann, service: .followers).first)
        try crawl.report([Crawl.outcome("a", .suspended)], lease)

        let own = ServiceName(stored: "space")
        var settings = try #require(crawl.shards.services.first { $0.name == .followings }).settings
        (settings.ownChecker, settings.direction) = (true, .followings)
        try crawl.shards.configure(own) { $0 = Service(name: own, schema: .users, state: .active, settings: settings) }
        crawl.shards.advance(seconds: 1)
        try crawl.shards.add(["a"], service: own)
        let second = try #require(try crawl.shards.lease(crawl.bob, service: own).first)
        try crawl.report([Crawl.part("a", ["b"])], second)
        try crawl.settle()

        crawl.shards.advance(seconds: 1)
        try crawl.shards.steer(own, .discover)
        try crawl.settle()
        #expect(try crawl.shards.counts(own).waitingForCrawl == 1)
    }

    @Test("a crawl of state version 14 is stopped and continued, also from a seed that had no list")
    func takeover() throws {
        let crawl = try crawl(stateVersion: StateVersion.discoveryPasses)
        try crawl.report([Crawl.outcome("right", .protected)], crawl.lease("right"))
        try crawl.shards.add(["seed"], service: .followings)
        let lease = try #require(try crawl.shards.lease(crawl.ann, service: .followings).first)
        try crawl.report([Crawl.part("seed", ["a", "b"])], lease)
        try crawl.settle()
        try crawl.shards.addDataset(["member"], under: DatasetChange(questions: [.followings]))
        try crawl.shards.add(["named"], service: .followings)

        crawl.shards.stateVersion = StateVersion.newest
        try crawl.shards.configure()
        try crawl.shards.step(.remove(#require(DatasetName("people"))))
        try steer(crawl, .stop)
        #expect(try read(crawl) == ["named"])
        try steer(crawl, .discover, isNextMonth: true)
        #expect(try read(crawl) == ["a", "a1", "a2", "b", "b1", "named", "r", "right", "seed"])
    }

    @Test(
        "the check finds a task without a reason, and a crawl that waits without a task",
        arguments: [
            ("UPDATE list_owners SET depth = 2000000000 WHERE lists = 0", "waits without a reason"),
            ("DELETE FROM observations", "lacks the task that its crawl needs"),
        ])
    func audit(damage: String, finding: String) throws {
        let crawl = try Crawl(shards: 1) { $0.maxDepth = 1 }
        try crawl.list("seed", ["a"])
        try crawl.settle()
        #expect(try crawl.shards[1].violationsOfTaskReasons() == [])

        try crawl.shards[1].flush()
        try crawl.shards[1].file.connection.execute(damage)
        try crawl.shards.load(crawl.shards[1].snapshot(), into: crawl.shards.ids[0])
        let found = try #require(try crawl.shards[1].violationsOfTaskReasons())
        #expect(found.map { $0.hasSuffix(finding) } == [true])
    }
}
