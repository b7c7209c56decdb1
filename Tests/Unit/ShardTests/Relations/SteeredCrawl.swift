import HashRing
import SeededRandom
import Shard
import ShardMessages
import Testing
import Values

/// A model of I25. Between the steps of a crawl, the seed draws changes of every limit, stops, later seeds and `service
/// discover`, as well as deposed leaders, late configurations, restarts, backups, expired leases and the reverts of liars.
///
/// After a stop, only what later seeds lead to may be leased. In the end the limits are raised, and the crawl is continued. It
/// must then equal a breadth-first search, and must have read no list twice.
final class SteeredCrawl {
    private enum Step: CaseIterable {
        case lease, report, expire, work, changeLimit, addSeed, stop, discover, nextDay, restart, backUp, revert
    }

    private static let weights: [Step: Int] = [.lease: 12, .report: 14, .work: 10, .changeLimit: 3, .stop: 2]
    private static let accounts = 70
    private static let deepest = 3
    private static let (lowLimit, highLimit) = (5, 9)
    private static let misspelt = ServiceName(stored: "following")

    private(set) var stopsWithWaitingTasks = 0
    private let crawl: Crawl
    private var random: SplitMix64
    private var follows: [String: [String]] = [:]
    private var refused: Set<String> = []
    private var short: Set<String> = []
    private let hasLiars: Bool
    /// The services that found accounts get a task in, unless `discoverFor` is misspelt.
    private let targets: [ServiceName]

    private var seeds: Set<String> = []
    /// The seeds that were added since the last stop; `nil` while the crawl is not stopped.
    private var laterSeeds: Set<String>?
    private var held: [(lease: LeaseRecord, holder: Volunteer)] = []
    private var liar = Volunteer(100)
    private var hasLied = false
    private var readings: [String: Int] = [:]
    /// The accounts that a list had brought before an operator named them.
    private var foundSeeds = 0

    private var shards: Shards { crawl.shards }

    init(seed: UInt64) throws {
        random = SplitMix64(seed: seed)
        hasLiars = seed.isMultiple(of: 2)
        targets = seed.isMultiple(of: 3) ? [.followings, .dmcheck] : [.followings]
        crawl = try Crawl(seed: seed) { [targets] in
            ($0.maxDepth, $0.bucketSize, $0.maxConnections, $0.discoverFor) = (2, 2, Self.lowLimit, targets)
            ($0.maxAttempts, $0.resumeDaily) = (100, seed.isMultiple(of: 5))
        }
        let names = Crawl.names(0..<Self.accounts)
        for name in names {
            let length = [0, 2, 3, 3, 4, 4, Self.lowLimit + 2, Self.highLimit + 2][draw(8)]
            follows[name] = Array(names.filter { $0 != name }.shuffled(using: &random).prefix(length))
            if draw(15) == 0 { refused.insert(name) }
            if draw(15) == 0 { short.insert(name) }
        }
        try shards.register(liar)
    }

    func run() throws {
        for _ in 0..<2 { try addSeed() }
        let steps = Step.allCases.flatMap { repeatElement($0, count: Self.weights[$0] ?? 1) }
        for _ in 0..<160 { try take(steps[draw(steps.count)]) }

        try revert()
        try shards.configure(.followings) {
            ($0.settings.maxDepth, $0.settings.dailyBudget) = (Self.deepest, 1000)
            ($0.settings.maxConnections, $0.settings.discoverFor) = (Self.highLimit, targets)
        }
        try steer(.discover)
        repeat {
            while !held.isEmpty { try report() }
            shards.advance(seconds: 1)
            try crawl.settle()
            for _ in 0..<8 { try lease(by: crawl.ann) }
        } while !held.isEmpty
        try checkResult()
    }

    private func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }

    private func take(_ step: Step) throws {
        switch step {
        case .lease: try lease(by: hasLiars && draw(5) == 0 ? liar : [crawl.ann, crawl.bob][draw(2)])
        case .report: try report()
        case .expire: if let (lease, _) = takeHeld() { try shards.expire(lease) }
        case .work: try work()
        case .changeLimit: try changeLimit()
        case .addSeed: try addSeed()
        case .stop: try steer(.stop)
        case .discover: try steer(.discover)
        case .nextDay:
            while !held.isEmpty { try report() }
            try shards.idle(seconds: 86_400)
        case .restart:
            let id = shards.ids[draw(shards.ids.count)]
            try shards.load(shards.machine(id).snapshot(), into: id)
        case .backUp: try backUp()
        case .revert: try revert()
        }
    }

    // MARK: The operator

    private func addSeed() throws {
        let seed = "user\(draw(Self.accounts))"
        if seeds.insert(seed).inserted, try shards.user(seed) != nil { foundSeeds += 1 }
        laterSeeds?.insert(seed)
        try shards.add([seed], service: .followings)
    }

    private func changeLimit() throws {
        var settings = try #require(shards.services.first { $0.name == .followings }).settings
        switch draw(4) {
        case 0: settings.maxDepth = draw(Self.deepest + 1)
        case 1: settings.dailyBudget = [2, 10, 1000][draw(3)]
        case 2: settings.maxConnections = [2, Self.lowLimit, Self.highLimit][draw(3)]
        default: settings.discoverFor = [[Self.misspelt], [.followings], targets][draw(3)]
        }
        try shards.configure(.followings) { $0.settings = settings }
    }

    /// Some shards hear of the order late. It is answered when all have it, and a stop when its jobs have ended.
    private func steer(_ order: CrawlRuns.Order) throws {
        let before = try crawl.discovery().crawl?.stopped ?? 0
        try shards.steer(.followings, order, reaching: shards.ids.filter { _ in draw(2) == 0 })
        for _ in 0..<draw(3) { try work() }
        try shards.configure(.followings)
        laterSeeds = order == .stop ? [] : nil
        guard order == .stop else { return }

        while shards.summaries.values.contains(where: \.jobs) { try work() }
        if try crawl.discovery().crawl?.stopped ?? 0 > before { stopsWithWaitingTasks += 1 }
    }

    private func revert() throws {
        for (lease, holder) in held where holder == liar { try shards.expire(lease) }
        held.removeAll { $0.holder == liar }
        guard hasLied else { return }
        try shards.revert(liar)
        (liar, hasLied) = (Volunteer(liar.id.rawValue + 1), false)
        try shards.register(liar)
    }

    // MARK: The cluster

    private func work() throws {
        try shards.stepJobs()
        try shards.deliverCarelessly()
    }

    /// The shards are copied in their order, while discovery goes on.
    private func backUp() throws {
        var copies: [ShardID: [UInt8]] = [:]
        for id in shards.ids {
            copies[id] = try shards.machine(id).snapshot()
            if draw(2) == 0 { try work() }
        }
        try shards.restore(copies)
    }

    // MARK: The volunteers

    private func lease(by volunteer: Volunteer) throws {
        let mayBeLeased = laterSeeds.map { seeds.union(depths(from: $0).keys) }
        for lease in try shards.lease(volunteer, service: .followings) {
            held.append((lease, volunteer))
            let strangers = lease.users.map(\.screenName.folded).filter {
                mayBeLeased?.contains($0) == false && (laterSeeds?.isEmpty == true || !$0.hasPrefix("fake"))
            }
            #expect(strangers == [], "leased after a stop")
        }
    }

    private func takeHeld() -> (lease: LeaseRecord, holder: Volunteer)? {
        held.isEmpty ? nil : held.remove(at: draw(held.count))
    }

    private func report() throws {
        guard let (lease, holder) = takeHeld() else { return }
        let limit = try #require(lease.lists).maxConnections
        let names = lease.users.map(\.screenName.folded)
        let rows = names.map {
            holder == liar ? Crawl.part($0, ["fake\(draw(9))", "fake9"]) : result(for: $0, limit: limit)
        }
        // A lease that has expired beside another takes no results.
        guard try crawl.report(rows, lease, by: holder)?.accepted == rows.count else { return try shards.expire(lease) }
        hasLied = hasLied || holder == liar
        for (name, row) in zip(names, rows) where holder != liar && row.verdict != .skipped {
            readings[name, default: 0] += 1
        }
    }

    private func result(for account: String, limit: Int) -> ReportedResult {
        guard let list = follows[account] else { return Crawl.outcome(account, .nonexistent) }
        if refused.contains(account) { return Crawl.outcome(account, .protected) }
        if list.count > limit { return Crawl.outcome(account, .skipped) }
        var row = Crawl.part(account, list)
        if short.contains(account) { row.details.flags = ["listShort"] }
        return row
    }

    // MARK: The truth

    private func state(of account: String) -> ListState {
        if refused.contains(account) { return .unavailable }
        if follows[account, default: []].count > Self.highLimit { return .skipped }
        return short.contains(account) ? .short : .read
    }

    private func depths(from seeds: Set<String>) -> [String: Int] {
        var depths = Dictionary(uniqueKeysWithValues: seeds.map { ($0, 0) })
        for depth in 1...Self.deepest {
            let found = depths.keys.filter { [.read, .short].contains(state(of: $0)) }.flatMap {
                follows[$0, default: []]
            }
            depths.merge(found.map { ($0, depth) }, uniquingKeysWith: min)
        }
        return depths
    }

    private func checkResult() throws {
        let expected = depths(from: seeds)
        let lists = try crawl.askedLists().filter { !$0.key.hasPrefix("fake") }
        let storedDepths = try lists.reduce(into: [String: Int]()) { depths, list in
            depths[list.key] = try list.value.origin == .seed ? 0 : shards.user(list.key)?.depth
        }
        #expect(storedDepths == expected)
        #expect(lists.mapValues(\.state) == expected.keys.reduce(into: [:]) { $0[$1] = state(of: $1) })
        #expect(Set(lists.filter { $0.value.origin == .seed }.keys) == seeds)

        let edges = try crawl.relations(.all, asOf: shards.now).map { "\($0.from) \($0.to)" }.sorted()
        let owners = expected.keys.filter { [.read, .short].contains(state(of: $0)) }
        #expect(edges == owners.flatMap { owner in follows[owner, default: []].map { "\(owner) \($0)" } }.sorted())
        #expect(readings.filter { $0.value > 1 } == [:])

        let (counts, tasks) = try (crawl.discovery(), shards.counts(.followings))
        #expect(
            [tasks.pending, tasks.bucketed, tasks.leased, counts.underWay, counts[.dailyBudget]] == [0, 0, 0, 0, 0])
        guard !hasLiars else { return }
        #expect(counts.crawl?.stopped == 0)
        try checkOtherTarget(for: expected.keys.filter { !seeds.contains($0) })
        // A seed that a list names is counted too, if it gets a task of the other service by that.
        let found = expected.count - seeds.count + foundSeeds
        #expect((found...found + (targets.count > 1 ? seeds.count : 0)).contains(counts.discovered))
    }

    private func checkOtherTarget(for found: [String]) throws {
        guard targets.contains(.dmcheck) else { return }
        let unmarked = try found.filter { account in
            try shards.user(account)?.tasks.first { $0.service == .dmcheck }?.state ?? .unmarked == .unmarked
        }
        #expect(unmarked == [])
    }
}
