import HashRing
import SeededRandom
import Shard
import ShardMessages
import Testing
import Values

/// The histories whose logs `RecordedCrawlTests` records. Their expectations only make sure that each meets its subject.
enum CrawlScenario: String, CaseIterable {
    case passes, stops, limits, budget, feeding, rechecks, datasets, spotChecks, redundancy, reverts, deletions
    case mixed, mixedWithSpotChecks
    case nextMonth, forgottenSeeds, formerTargets, ordersBesideDatasets, seedsInDatasets
    case datasetsWithSpotChecks, datasetsWithRedundancy, vouchedAgreements, takeover
    case newcomers, newcomersAfterUpgrade

    func run() throws -> Shards {
        switch self {
        case .passes: try Self.passes()
        case .stops: try Self.stops().shards
        case .limits: try Self.limits().shards
        case .budget: try Self.budget().shards
        case .feeding: try Self.feeding().shards
        case .rechecks: try Self.rechecks().shards
        case .datasets: try Self.datasets().shards
        case .spotChecks: try Self.confirmations { ($0.trust, $0.trustAfter) = (.sampled, 6) }.shards
        case .redundancy: try Self.confirmations { $0.redundancy = 2 }.shards
        case .reverts: try Self.reverts().shards
        case .deletions: try Self.deletions().shards
        case .mixed: try Self.mixed(seed: 1, trust: .off).shards
        case .mixedWithSpotChecks: try Self.mixed(seed: 2, trust: .sampled).shards
        case .nextMonth: try Self.nextMonth().shards
        case .forgottenSeeds: try Self.forgottenSeeds().shards
        case .formerTargets: try Self.formerTargets().shards
        case .ordersBesideDatasets: try Self.ordersBesideDatasets().shards
        case .seedsInDatasets: try Self.seedsInDatasets().shards
        case .datasetsWithSpotChecks: try Self.unconfirmedDatasets { ($0.trust, $0.trustAfter) = (.sampled, 50) }.shards
        case .datasetsWithRedundancy: try Self.unconfirmedDatasets { $0.redundancy = 2 }.shards
        case .vouchedAgreements: try Self.vouchedAgreements()
        case .takeover: try Self.takeover().shards
        case .newcomers: try Self.newcomers(from: StateVersion.newest)
        case .newcomersAfterUpgrade: try Self.newcomers(from: StateVersion.taskReasons)
        }
    }

    /// Overlapping lists, mostly with ids, that exceed the budget, a user that is deleted after its look-up, and a continuation.
    private static func passes() throws -> Shards {
        let crawl = try Crawl { ($0.maxDepth, $0.dailyBudget, $0.discoverFor) = (1, 30, [.followings, .dmcheck]) }
        let (shards, owners) = (crawl.shards, (0..<6).map { "owner\($0)" })
        func settle() throws {
            while shards.hasPendingWork {
                try shards.stepJobs()
                try shards.deliverTogether()
                for id in shards.ids { try shards.apply(.digest, to: id) }
            }
        }

        try shards.add(owners, service: .followings)
        let leases = try owners.flatMap { _ in try shards.lease(crawl.ann, service: .followings) }
        for lease in leases {
            let rows = try lease.users.map { owner in
                let place = try #require(owners.firstIndex(of: owner.screenName.folded))
                let related = (7 * place..<7 * place + 12).map { number in
                    UserReference(
                        screenName: name("user\(number)"), accountID: number % 3 == 0 ? nil : CrawlHistory.id(number))
                }
                return ReportedResult(screenName: owner.screenName, verdict: .listed, list: ListPart(related: related))
            }
            try crawl.report(rows, lease)
        }
        let leaders = shards.ids.map { PassRunner(in: shards, source: $0) }
        for leader in leaders { try leader.run(steps: 3) }
        try crawl.apply(.graph(.remove(name("user8"))), at: "user8")
        for leader in leaders { try leader.run() }
        try settle()
        let stopped = try crawl.discovery()
        #expect(stopped[.dailyBudget] > 0)
        #expect(stopped[.deleted] > 0)

        shards.advance(seconds: 86_400)
        for id in shards.ids { try shards.apply(.graph(.discover(.followings)), to: id) }
        try settle()
        let ended = try crawl.discovery()
        #expect(ended.discovered == 46)
        return shards
    }

    /// Leases that are reported, expire and are given back after a stop; later seeds; and a second stop.
    private static func stops() throws -> CrawlHistory {
        let history = try CrawlHistory(shards: 3) { ($0.maxDepth, $0.bucketSize) = (3, 2) }
        try history.seed(0)
        try history.read(rounds: 2)
        for volunteer in [history.ann, history.bob, history.cyd] { try history.hold(by: volunteer) }
        #expect(history.held.count == 3)
        try history.steer(.stop)
        try history.report(1)
        try history.abandon(givingBack: true)
        try history.abandon()
        #expect(try history.tasks().stopped > 0)

        // A new account, one that was withdrawn or read, and the first seed again.
        try history.seed(20, 6, 2, 0)
        try history.seed(byID: 30)
        try history.read(rounds: 1)
        try history.steer(.stop)
        try history.mark(7, 9)
        try history.steer(.discover)
        try history.read()
        #expect(try history.tasks().waiting == 0)
        return history
    }

    /// Higher and lower limits, with and without a stop before them, and one that is raised during a lease.
    private static func limits() throws -> CrawlHistory {
        let history = try CrawlHistory { $0.maxDepth = 0 }
        func go(depth: Int, connections: Int) throws {
            try history.set { ($0.maxDepth, $0.maxConnections) = (depth, connections) }
            try history.steer(.discover)
        }
        try history.seed(0, 10)
        try history.read()
        #expect(try history.crawl.discovery()[.maxDepth] > 0 && history.crawl.discovery().skippedRelations > 0)
        try go(depth: 1, connections: 5)
        try history.hold(4)
        try go(depth: 1, connections: 9)
        try history.read()
        try go(depth: 3, connections: 9)
        try go(depth: 1, connections: 9)
        try history.read(rounds: 1)
        try history.steer(.stop)
        try go(depth: 0, connections: 9)
        try go(depth: 3, connections: 4)
        try history.read(rounds: 1)
        try go(depth: 3, connections: 2)
        try go(depth: 3, connections: 9)
        try history.read()
        return history
    }

    /// A budget that the next day renews, also for a list that was replaced or stopped meanwhile.
    private static func budget() throws -> CrawlHistory {
        let history = try CrawlHistory { ($0.maxDepth, $0.dailyBudget, $0.resumeDaily) = (3, 4, true) }
        try history.seed(0, 7)
        try history.read()
        #expect(try history.crawl.discovery()[.dailyBudget] > 0)
        try history.nextDay()
        try history.read()
        history.month = 1
        try history.recheck(1, 2, 7)
        try history.read()
        try history.steer(.stop)
        try history.nextDay()
        try history.steer(.discover)
        try history.read(rounds: 1)
        try history.set { ($0.dailyBudget, $0.resumeDaily) = (100, false) }
        try history.steer(.discover)
        return history
    }

    /// Two services that feed each other and the verdicts, and then a service of one's own with a misspelt target.
    private static func feeding() throws -> CrawlHistory {
        let all: [ServiceName] = [.followings, .followers, .dmcheck]
        let history = try CrawlHistory { $0.discoverFor = all }
        try history.seed(0)
        try history.seed(11, in: .followers)
        try history.read(rounds: 2, in: all)
        try history.recheck(4, 5, in: .dmcheck)
        try history.hold(in: .dmcheck)
        try history.steer(.stop)
        try history.steer(.stop, .followers)
        try history.abandon()
        #expect(try history.tasks(in: .followers).stopped > 0)
        try history.delete(11)
        try history.steer(.discover)
        try history.read(rounds: 2, in: all)
        try history.steer(.discover, .followers)

        let own = ServiceName(stored: "own")
        var settings = ServiceSettings()
        (settings.maxDepth, settings.direction, settings.discoverFor) = (1, .followings, [ServiceName(stored: "onw")])
        try history.shards.configure(own) {
            $0 = Service(name: own, schema: .users, state: .active, settings: settings)
        }
        try history.seed(2, 8, in: own)
        try history.read(in: [own])
        try history.set(own) { $0.discoverFor = [own, .dmcheck] }
        try history.steer(.discover, own)
        try history.read(rounds: 1, in: [own])
        try history.steer(.stop, own)
        try history.shards.configure(.followers, state: .revoked)
        try history.steer(.discover)
        return history
    }

    /// Rechecks by name and by age, and the marking of all users, in a crawl that runs and in one that is stopped.
    private static func rechecks() throws -> CrawlHistory {
        let history = try CrawlHistory { ($0.maxDepth, $0.discoverFor) = (2, [.followings, .dmcheck]) }
        try history.addUnmarked(20, 21, 22)
        try history.seed(0)
        try history.read(rounds: 2)
        try history.recheck(0, 4, 20)
        try history.recheck(5, lane: .urgent)
        try history.recheck(6, in: .dmcheck)
        try history.steer(.stop)
        try history.recheck(7)
        try history.read(in: [.followings, .dmcheck])
        history.month = 1
        try history.nextDay()
        try history.recheckAll()
        try history.read(rounds: 1)
        try history.steer(.discover)
        try history.read()
        history.month = 2
        try history.recheckAll()
        try history.steer(.stop)
        try history.read(rounds: 1)
        try history.markAllUnmarked()
        try history.markAllUnmarked(in: .dmcheck)
        try history.recheckAll(in: .dmcheck)
        try history.read(rounds: 1)
        try history.steer(.stop)
        return history
    }

    /// Datasets of lists alone, and beside a crawl. They are rechecked, replaced and deleted, also while their tasks are leased.
    private static func datasets() throws -> CrawlHistory {
        let history = try CrawlHistory { $0.maxDepth = 1 }
        try history.addDataset("five", [1, 2, 3, 20, 21], ask: [.dm, .followings])
        try history.read(in: [.followings, .dmcheck])
        try history.recheckDataset("five")
        try history.hold()
        try history.removeDataset("five")
        try history.abandon()
        try history.recheckAll()
        try history.read(rounds: 1)

        try history.seed(0, 9)
        try history.addDataset("wide", [3, 4, 10, 28, 29], maxConnections: 9)
        try history.addDataset("both", [4, 5, 6, 30], ask: [.followings, .followers])
        try history.read(rounds: 1)
        try history.recheckDataset("wide")
        try history.hold()
        try history.hold(in: .followers, by: history.bob)
        try history.steer(.stop)
        try history.removeDataset("both")
        try history.report(1)
        try history.abandon(givingBack: true)
        try history.addDataset("wide", [3, 7, 28, 31])
        try history.recheck(31)
        try history.steer(.discover)
        try history.removeDataset("wide")
        try history.read()

        // A dataset without terms, as the first releases made them.
        let plain = try history.shards.addDataset(["user1", "user33", "user34=1034"], as: "plain", ask: [.followings])
        try history.shards.recheck(plain)
        try history.steer(.stop)
        try history.shards.step(.remove(#require(DatasetName("plain"))))
        try history.finish()
        try history.markAllUnmarked()
        return history
    }

    /// Readings that wait for a second volunteer during a stop, a liar's quarantine, and the end of all confirmations.
    private static func confirmations(_ change: (inout ServiceSettings) -> Void) throws -> CrawlHistory {
        let history = try CrawlHistory {
            $0.maxDepth = 3
            change(&$0)
        }
        let (ann, bob, cyd, liar) = (history.ann, history.bob, history.cyd, history.liar)
        try history.seed(0, 11)
        try history.read(rounds: 2, by: [ann, bob])
        try history.read(rounds: 1, by: [ann])
        #expect(try history.tasks().waiting > 0)
        try history.hold(by: bob)
        try history.steer(.stop)
        try history.report()
        try history.steer(.discover)
        try history.read(rounds: 1, by: [liar])
        try history.read(rounds: 1, by: [bob, cyd])
        try history.hold(by: liar)
        try history.order(.quarantine(liar.id, reason: "invented lists"), about: liar)
        try history.read(rounds: 2, by: [ann, bob])
        try history.order(.reinstate(liar.id), about: liar)
        let revert = try history.revert(bob)
        try history.order(.vouch(cyd.id, .given), about: cyd)
        try history.read(rounds: 1, by: [cyd])
        try history.undo(revert)
        try history.read(rounds: 1, by: [ann])
        try history.steer(.stop)
        try history.set { ($0.trust, $0.redundancy) = (.off, 1) }
        try history.nextDay()
        try history.steer(.discover)
        try history.read(rounds: 2)
        return history
    }

    /// Reverts of invented and of true lists, and their undoing, around leases, stops, a dataset and corrected ids.
    private static func reverts() throws -> CrawlHistory {
        let history = try CrawlHistory(shards: 3) { ($0.maxDepth, $0.discoverFor) = (3, [.followings, .dmcheck]) }
        let (ann, bob, liar) = (history.ann, history.bob, history.liar)
        try history.seed(0)
        try history.read(rounds: 1)
        try history.read(rounds: 2, by: [liar])
        try history.addDataset("named", [4, 22])
        try history.hold(by: bob)
        let lies = try history.revert(liar)
        #expect(try history.shards.progress(of: lies).counts.users > 0)
        try history.abandon()
        try history.undo(lies)
        try history.correctID(of: 21, to: 21)
        try history.correctID(of: 22, to: 22, marking: false)
        try history.recheck(23)
        try history.revert(liar)
        try history.removeDataset("named")

        let since = history.shards.now
        try history.read(rounds: 2)
        try history.read(rounds: 1, by: [bob])
        try history.undo(history.revert(ann))
        try history.hold(by: bob)
        let mistake = try history.revert(ann, from: since)
        try history.report()
        try history.steer(.stop)
        try history.undo(mistake)
        let duringStop = try history.revert(bob)
        try history.set { $0.maxDepth = 1 }
        try history.steer(.discover)
        try history.undo(duringStop)
        try history.read(rounds: 1)
        return history
    }

    /// Seeds, found accounts and leased ones that are deleted, blocked, added again, or get another's id.
    private static func deletions() throws -> CrawlHistory {
        let history = try CrawlHistory { $0.maxDepth = 2 }
        try history.seed(0, 9)
        try history.seed(byID: 4)
        try history.read(rounds: 1)
        try history.hold(2)
        try history.delete(1)
        try history.delete(5, blocking: true)
        try history.deleteAccount(28)
        try history.report()
        try history.correctID(of: 2, to: 16)
        try history.correctID(of: 7, to: 19, marking: false)
        try history.steer(.stop)
        try history.delete(9)
        try history.delete(7)
        try history.seed(1, 5)
        try history.steer(.discover)
        try history.read()
        try history.delete(0)
        try history.steer(.discover)
        return history
    }

    /// All of these operations in a random order. Half of them overtake the jobs and events of the one before.
    static func mixed(seed: UInt64, trust: ServiceSettings.Trust) throws -> CrawlHistory {
        let all: [ServiceName] = [.followings, .followers, .dmcheck]
        let history = try CrawlHistory(seed: seed) { ($0.discoverFor, $0.trust, $0.trustAfter) = (all, trust, 4) }
        let volunteers = [history.ann, history.bob, history.cyd, history.liar]
        var (random, reverts) = (SplitMix64(seed: seed), [RevertID]())
        func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }

        try history.seed(0, 11)
        try history.read(rounds: 2, by: [history.ann, history.bob])
        let steps: [(_ account: Int, _ service: ServiceName) throws -> Void] = [
            { try history.seed($0, in: $1) },
            { try history.recheck($0, in: $1) },
            { _, service in try history.steer(.stop, service == .dmcheck ? .followings : service) },
            { _, service in try history.steer(.discover, service == .dmcheck ? .followings : service) },
            { account, _ in try history.set { ($0.maxDepth, $0.maxConnections) = (1 + account % 3, 3 + account % 6) } },
            { account, _ in try history.set { ($0.dailyBudget, $0.resumeDaily) = (4 + 2 * account, account < 18) } },
            { try history.hold(in: $1, by: volunteers[$0 % 4]) },
            { account, _ in try history.abandon(givingBack: account < 18) },
            { try history.read(rounds: 1, in: [$1], by: [volunteers[$0 % 4]]) },
            { account, _ in try history.read(rounds: 1, by: [volunteers[account % 4]]) },
            { account, _ in try history.addDataset("d\(account % 2)", [account / 2, account / 3 + 18, 35]) },
            { account, _ in try history.recheckDataset("d\(account % 2)") },
            { account, _ in try history.removeDataset("d\(account % 2)") },
            { account, _ in reverts.append(try history.revert(volunteers[account % 4])) },
            { _, _ in if let revert = reverts.popLast() { try history.undo(revert) } },
            { try $0 < 24 ? history.recheckAll(in: $1) : history.markAllUnmarked(in: $1) },
            { account, _ in try account < 18 ? history.delete(account) : history.correctID(of: account, to: account) },
        ]
        for month in 0..<4 {
            history.month = month
            for step in steps.shuffled(using: &random) {
                history.isPatient = draw(2) == 0
                try step(draw(CrawlHistory.accounts), (all + [.followings, .followings])[draw(5)])
            }
            history.isPatient = true
            try history.report()
            try history.nextDay()
        }
        return history
    }
}
