import Shard
import ShardMessages
import Testing
import Values

/// The histories for what state version 15 has added.
extension CrawlScenario {
    private static let listsAndVerdicts: [ServiceName] = [.followings, .dmcheck]

    /// Next month's crawl, which is stopped during a lease, continued, reverted, and overtaken by the month after it.
    static func nextMonth() throws -> CrawlHistory {
        let history = try CrawlHistory { $0.discoverFor = listsAndVerdicts }
        try history.seed(0, 9)
        try history.read(in: listsAndVerdicts)
        try history.crawlNextMonth()
        #expect(try history.tasks().waiting == 2)
        try history.read(rounds: 1)
        try history.hold()
        try history.steer(.stop)
        try history.abandon()
        try history.steer(.discover)
        let revert = try history.readAndRevert(by: history.bob)
        try history.crawlNextMonth()
        try history.undo(revert)
        try history.read(in: listsAndVerdicts)
        return history
    }

    /// Seeds that are forgotten after their lists were read, while they wait, and during a lease. One is added again.
    static func forgottenSeeds() throws -> CrawlHistory {
        let history = try CrawlHistory { $0.maxDepth = 1 }
        try history.seed(0, 9, 1)
        try history.read(rounds: 1)
        try history.seed(20, lane: .urgent)
        try history.hold()
        try history.seed(22)
        // The first seed's list names the last of these.
        try history.forgetSeed(9, 20, 22, 1)
        try history.report()
        try history.steer(.discover)
        try history.read()
        #expect(try history.crawl.askedLists().filter { $0.value.origin == .seed }.keys.sorted() == ["user0"])
        try history.crawlNextMonth()
        try history.seed(9)
        try history.read()
        return history
    }

    /// A service that another feeds: stopped, in next month's crawl, without its own seed, and taken out of `discoverFor`.
    static func formerTargets() throws -> CrawlHistory {
        let both: [ServiceName] = [.followings, .followers]
        let history = try CrawlHistory()
        try history.set { $0.discoverFor = both }
        try history.seed(0)
        try history.seed(1, 11, in: .followers)
        try history.read(rounds: 2, in: both)
        try history.forgetSeed(1, in: .followers)
        try history.crawlNextMonth()
        try history.read(rounds: 1)
        let fed = try history.tasks(in: .followers).waiting
        try history.set { $0.discoverFor = [.followings] }
        try history.steer(.discover)
        #expect(try history.tasks(in: .followers).waiting < fed)
        try history.steer(.discover, .followers)
        try history.read(rounds: 2, in: both)
        return history
    }

    /// A dataset that comes and goes, with orders before and after it, and reverts while it is there and while it is gone.
    static func ordersBesideDatasets() throws -> CrawlHistory {
        let history = try CrawlHistory { $0.maxDepth = 0 }
        let (ann, bob) = (history.ann, history.bob)
        func add() throws { try history.addDataset("guests", [1, 2, 4, 6, 7, 9], ask: [.dm, .followings]) }
        func order(_ number: Int, lane: Lane = .normal) throws {
            for service in listsAndVerdicts { try history.recheck(number, in: service, lane: lane) }
        }

        try history.addUnmarked(1)
        try order(1)
        try add()
        try order(2)
        try order(4, lane: .urgent)
        try history.mark(6, in: .dmcheck)
        try history.removeDataset("guests")
        #expect(try history.tasks().waiting == 3)
        try add()
        let first = try history.readAndRevert(in: listsAndVerdicts, by: bob)
        try history.removeDataset("guests")
        try history.undo(first)

        try history.revert(bob)
        try add()
        try history.read(in: listsAndVerdicts)
        try history.recheckDataset("guests")
        try order(7)
        try history.hold(by: bob)
        try history.removeDataset("guests")
        let second = try history.revert(ann)
        try history.abandon(givingBack: true)
        try add()
        try history.undo(second)
        try history.recheckAll()
        try history.removeDataset("guests")
        try history.read(in: listsAndVerdicts)
        return history
    }

    /// Datasets that read the lists of seeds: a stopped one, one whose list the crawl has skipped, and a forgotten one.
    static func seedsInDatasets() throws -> CrawlHistory {
        let history = try CrawlHistory { $0.maxDepth = 1 }
        try history.addDataset("early", [0, 20])
        try history.read()
        try history.seed(0, 9, 10)
        try history.read()
        #expect(try history.crawl.discovery().skippedRelations > 0)
        try history.addDataset("seeds", [0, 9, 10], maxConnections: 9)
        try history.read(rounds: 1)

        history.month = 1
        try history.recheckDataset("seeds")
        let revert = try history.readAndRevert(by: history.bob)
        try history.undo(revert)
        try history.forgetSeed(9)
        history.month = 2
        try history.recheckDataset("seeds")
        try history.read()
        try history.crawlNextMonth()
        try history.recheckDataset("seeds")
        try history.hold()
        try history.removeDataset("seeds")
        try history.report()
        try history.read()
        return history
    }

    /// Unconfirmed readings of a deleted dataset. Another dataset, a crawl and an order take some up. Others are reverted,
    /// grow old, or count when confirmations end.
    static func unconfirmedDatasets(_ change: (inout ServiceSettings) -> Void) throws -> CrawlHistory {
        let history = try CrawlHistory {
            $0.maxDepth = 1
            change(&$0)
        }
        let (ann, bob, cyd) = (history.ann, history.bob, history.cyd)
        try history.set(.dmcheck, change)
        func readOnce(_ numbers: [Int], by volunteer: Volunteer) throws {
            try history.addDataset("brief", numbers, ask: [.dm, .followings])
            try history.read(rounds: 1, in: listsAndVerdicts, by: [volunteer])
        }

        try readOnce([1, 2, 4, 6, 7, 9], by: ann)
        #expect(try history.tasks().waiting == 6)
        try history.removeDataset("brief")
        #expect(try history.tasks().waiting == 0)
        try history.addDataset("later", [1, 2], ask: [.dm, .followings])
        try history.seed(0)
        try history.recheck(6)
        try history.read(rounds: 2, in: listsAndVerdicts, by: [bob, cyd])

        try readOnce([20, 22, 23], by: bob)
        try history.hold(by: cyd)
        try history.removeDataset("brief")
        try history.abandon()
        let revert = try history.revert(bob)
        try history.addDataset("later", [7, 20], ask: [.dm, .followings])
        try history.undo(revert)
        try history.crawlNextMonth()
        try history.recheckDataset("later")
        try readOnce([9, 22, 25], by: cyd)
        try history.removeDataset("brief")
        try history.order(.vouch(cyd.id, .given), about: cyd)
        for service in listsAndVerdicts { try history.set(service) { ($0.trust, $0.redundancy) = (.off, 1) } }
        try history.read(rounds: 2, in: listsAndVerdicts)
        return history
    }

    /// A vouched client's `unknown` beside a newcomer who agrees, and beside one who does not.
    static func vouchedAgreements() throws -> Shards {
        let campaign = try Campaign { ($0.spotCheckShare, $0.leaseSeconds) = (ServiceSettings.wholeShare, 100) }
        let (shards, crew) = try (campaign.shards, campaign.volunteers(1...2))
        let (vouched, newcomer) = (crew[0], crew[1])
        try campaign.order(.vouch(vouched.id, .given), about: vouched)
        for verdict in [Verdict.unknown, .dm] {
            try campaign.add(10)
            while try !campaign.work(newcomer, saying: verdict).isEmpty {}
            while try !campaign.work(vouched, saying: .unknown).isEmpty {}
            shards.advance(seconds: 200)
            try campaign.finish(crew)
            #expect(try shards.counts().done == 10)
            for id in shards.ids { try shards.apply(.digest, to: id) }
        }
        return shards
    }

    /// Tasks of state version 14, which have no recorded reasons, when version 15 comes into force.
    static func takeover() throws -> CrawlHistory {
        let history = try CrawlHistory(stateVersion: StateVersion.discoveryPasses) { $0.discoverFor = listsAndVerdicts }
        try history.seed(0, 13)
        try history.read(rounds: 2, by: [history.bob])
        try history.addDataset("old", [4, 20, 21], ask: [.dm, .followings])
        try history.recheck(1, 20)
        try history.hold()

        history.shards.stateVersion = StateVersion.newest
        try history.set { _ in }
        try history.removeDataset("old")
        try history.steer(.stop)
        try history.abandon()
        #expect(try history.tasks().stopped > 0)
        try history.undo(history.revert(history.bob))
        try history.crawlNextMonth()
        try history.read()
        return history
    }
}

extension CrawlHistory {
    /// The volunteer reads what waits now, and all its work is reverted.
    fileprivate func readAndRevert(in services: [ServiceName] = [.followings], by volunteer: Volunteer) throws
        -> RevertID
    {
        try read(rounds: 1, in: services, by: [volunteer])
        let id = try revert(volunteer)
        #expect(try shards.progress(of: id).counts.users > 0)
        return id
    }
}
