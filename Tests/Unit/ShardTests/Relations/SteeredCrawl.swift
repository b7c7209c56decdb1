import HashRing
import SeededRandom
import Shard
import ShardMessages
import Testing
import Values

/// A model of I25 and I26. The seed draws the services, whether lists must be confirmed, and a history of several months.
///
/// Between the steps of the crawl it draws changed limits, stops, added and forgotten seeds, rechecks, datasets that come and
/// go, and reverts with their undoing. It also draws deposed leaders, late configurations, restarts, backups and expired leases.
///
/// Every leased list must have a reason by ``CrawlTruth``. Each month ends with `service discover` under new limits, and the
/// result must then be that of a plain search: see `SteeredCrawl+Result.swift`.
final class SteeredCrawl {
    private enum Step: CaseIterable {
        case lease, report, expire, work, changeLimit, addSeed, forgetSeed, stop, discover, recheck, recheckAll
        case changeDataset, revertLiar, revertByMistake, nextDay, restart, backUp
    }

    private enum Confirmation { case none, spotChecks, redundancy }

    private static let weights: [Step: Int] = [.lease: 16, .report: 18, .work: 12, .changeLimit: 3, .changeDataset: 2]
    private static let (months, stepsPerMonth) = (3, 70)
    private static let deepest = 3
    private static let misspelt = ServiceName(stored: "following")
    private static let ownService = ServiceName(stored: "space")
    private static let datasetName = "people"

    let crawl: Crawl
    var truth: CrawlTruth
    var seeds: Set<String> = []
    /// How often each list was read since this was last emptied.
    var reads: [ListKey: Int] = [:]
    /// The readers of the lists that wait for a confirmation.
    var votes: [ListKey: Set<Volunteer>] = [:]
    private(set) var stopsWithWaitingTasks = 0

    private var random: SplitMix64
    private let confirmation: Confirmation
    private let hasIDs: Bool
    private let hasLiars: Bool
    /// Otherwise a walk is ended before its lists are followed, as by its deadline.
    private let finishesWalks: Bool

    /// The seeds that were added since the last stop; `nil` while the crawl is not stopped.
    private var laterSeeds: Set<String>?
    private var limits = CrawlTruth.Limits(depth: 2, connections: CrawlTruth.lowLimit)
    /// The highest limits since the present run began.
    private var highestLimits = CrawlTruth.Limits(depth: 2, connections: CrawlTruth.lowLimit)

    /// The lists that an operator has ever asked for, those for which an order may still wait, and those for which one must.
    private var orders: (ever: Set<ListKey>, possible: Set<ListKey>, certain: Set<ListKey>) = ([], [], [])
    /// Its members, and the number of readings before its last recheck.
    private var dataset: (members: Set<String>, readingsBefore: Int)?

    private var held: [(lease: LeaseRecord, holder: Volunteer)] = []
    private var lastClient: UInt64 = 100
    private var liar = Volunteer(0)
    private var honest: [Volunteer] = []
    private var mistake: (revert: RevertID, of: Volunteer)?

    var shards: Shards { crawl.shards }
    var readingsPerList: Int { confirmation == .none ? 1 : 2 }

    init(seed: UInt64) throws {
        random = SplitMix64(seed: seed)
        let (own, both) = (Self.ownService, [ServiceName.followings, Self.ownService])
        let shapes: [[ServiceName: [ServiceName]]] = [
            [.followings: [.followings]], [.followings: [.followings, .dmcheck]], [.followings: both, own: both],
            [.followings: [own], own: [own]],
        ]
        truth = CrawlTruth(targets: shapes[Int.random(in: shapes.indices, using: &random)], using: &random)
        confirmation = [.none, .none, .none, .spotChecks, .redundancy][Int.random(in: 0..<5, using: &random)]
        finishesWalks = seed.isMultiple(of: 2)
        hasIDs = Bool.random(using: &random)
        hasLiars = confirmation == .none && Bool.random(using: &random)

        var settings = ServiceSettings()
        (settings.maxDepth, settings.maxConnections) = (limits.depth, limits.connections)
        (settings.bucketSize, settings.coolDownSeconds, settings.maxAttempts) = (2, 0, 100)
        settings.maxWaitSeconds = 100 * 86_400
        (settings.resumeDaily, settings.direction) = (seed.isMultiple(of: 5), .followings)
        if confirmation == .spotChecks { (settings.trust, settings.trustAfter) = (.sampled, 1_000_000) }
        if confirmation == .redundancy { settings.redundancy = 2 }
        crawl = try Crawl(seed: seed)
        for service in truth.services {
            settings.discoverFor = truth.targets[service]
            try shards.configure(service) {
                $0 = Service(name: service, schema: .users, state: .active, settings: settings)
            }
        }
        liar = try newVolunteer()
        honest = try (0..<3).map { _ in try newVolunteer() }
    }

    func run() throws {
        for _ in 0..<2 { try addSeed() }
        let steps = Step.allCases.flatMap { repeatElement($0, count: Self.weights[$0] ?? 1) }
        for month in 0..<Self.months {
            if month > 0, draw(3) > 0 { try beginNextMonth() }
            for _ in 0..<Self.stepsPerMonth {
                try take(steps[draw(steps.count)])
                try shards.expectReasonsForTasks()
            }
            try endMonth()
        }
    }

    private func draw(_ count: Int) -> Int { Int.random(in: 0..<count, using: &random) }
    private func drawAccount() -> String { CrawlTruth.accounts[draw(CrawlTruth.accounts.count)] }

    private func take(_ step: Step) throws {
        switch step {
        case .lease: try lease(by: hasLiars && draw(5) == 0 ? liar : honest[draw(honest.count)])
        case .report: try report()
        case .expire: if let (lease, _) = takeHeld() { try shards.expire(lease) }
        case .work: try work()
        case .changeLimit: try changeLimit()
        case .addSeed: try addSeed()
        case .forgetSeed: try forgetSeed()
        case .stop: try stop()
        case .discover: try discover()
        case .recheck: try recheck(ListKey(truth.services[draw(truth.services.count)], drawAccount()))
        case .recheckAll: if draw(4) == 0 { try recheckAll() }
        case .changeDataset: try changeDataset()
        case .revertLiar: try revertLiar()
        case .revertByMistake: try revertByMistakeOrUndo()
        case .nextDay:
            while !held.isEmpty { try report() }
            try shards.idle(seconds: 86_400)
        case .restart:
            let id = shards.ids[draw(shards.ids.count)]
            try shards.load(shards.machine(id).snapshot(), into: id)
        case .backUp: try backUp()
        }
    }

    // MARK: Months

    private func beginNextMonth() throws {
        try shards.idle(seconds: 86_400)
        truth.beginNextMonth(using: &random)
        votes = [:]
        // A revert then covers one month's work.
        honest = try honest.map { _ in try newVolunteer() }
        try discover(freshSince: shards.now)
    }

    private func endMonth() throws {
        try revertLiar()
        if mistake != nil, draw(2) == 0 { try revertByMistakeOrUndo() }
        mistake = nil
        while !held.isEmpty { try report() }
        try setLimits(depth: draw(Self.deepest + 1), connections: drawConnections())
        try configure { settings, service in
            (settings.dailyBudget, settings.discoverFor) = (100_000, truth.targets[service])
        }
        if draw(2) == 0 {
            try stop()
            try readAll()
            orders.possible = []
        }

        let others = orders.possible.union(
            dataset?.members.map { ListKey(.followings, $0) }.filter(isNeededByDataset) ?? [])
        let expected = expectation(under: limits)
        try discover()
        reads = [:]
        try readAll()
        try check(expected, besides: others)
        #expect(orders.certain == [], "orders that were never read")
        orders.possible = []
    }

    private func readAll() throws {
        repeat {
            while !held.isEmpty { try report() }
            shards.advance(seconds: 1)
            try crawl.settle()
            for volunteer in honest + honest { for service in truth.services { try lease(by: volunteer, in: service) } }
        } while !held.isEmpty
    }

    // MARK: The operator

    private func addSeed() throws {
        let key = ListKey(.followings, drawAccount())
        let needsTask = try state(of: key) != .done
        try order([key]) { try shards.add([key.account], service: .followings) }
        seeds.insert(key.account)
        laterSeeds?.insert(key.account)
        orders.ever.insert(key)
        if needsTask { noteOrder(key) }
    }

    private func forgetSeed() throws {
        guard seeds.count > 1, let seed = seeds.sorted().randomElement(using: &random) else { return }
        try stop()
        try crawl.apply(.graph(.forgetSeed(name(seed), .followings)), at: seed)
        seeds.remove(seed)
        let key = ListKey(.followings, seed)
        orders.possible.remove(key)
        orders.certain.remove(key)
    }

    private func recheck(_ key: ListKey) throws {
        guard try shards.user(key.account) != nil else { return }
        try order([key]) {
            try crawl.apply(
                .recheck([name(key.account)], Marking(service: key.service, lane: .normal)), at: key.account)
        }
        noteOrder(key)
    }

    private func recheckAll() throws {
        shards.advance(seconds: 1)
        let keys = Set(truth.readings.filter { !$0.isReverted && $0.key.service == .followings }.map(\.key)).sorted()
        try order(keys) {
            for id in shards.ids {
                try shards.apply(.recheckOlder(than: shards.now, Marking(service: .followings, lane: .normal)), to: id)
                while shards.summaries[id]?.jobs == true { try shards.apply(.jobStep, to: id) }
            }
        }
        for key in keys { noteOrder(key) }
    }

    private func noteOrder(_ key: ListKey) {
        orders.ever.insert(key)
        orders.possible.insert(key)
        orders.certain.insert(key)
    }

    /// An order begins a new check for a withdrawn list, in which earlier readings do not count.
    private func order(_ keys: [ListKey], _ send: () throws -> Void) throws {
        let unmarked = try keys.filter { try state(of: $0) == .unmarked }
        try send()
        for key in unmarked where try state(of: key) != .unmarked { votes[key] = nil }
    }

    func state(of key: ListKey) throws -> TaskState {
        try shards.user(key.account)?.tasks.first { $0.service == key.service }?.state ?? .unmarked
    }

    private func changeDataset() throws {
        let datasetName = try #require(DatasetName(Self.datasetName))
        if dataset == nil {
            let members = Set((0..<6).map { _ in drawAccount() })
            try shards.addDataset(members.sorted(), under: DatasetChange(questions: [.followings]))
            dataset = (members, 0)
            return
        }
        if confirmation == .none, draw(2) == 0 {
            var change = DatasetChange()
            change.recheckUpTo = shards.now
            try shards.step(.change(datasetName, change))
            dataset?.readingsBefore = truth.readings.count
        } else {
            try shards.step(.remove(datasetName))
            dataset = nil
        }
        try shards.finishJobs()
    }

    private func isNeededByDataset(_ key: ListKey) -> Bool {
        guard let dataset, key.service == .followings, dataset.members.contains(key.account) else { return false }
        // A dataset also waits for a newer reading to be confirmed.
        guard votes[key] == nil,
            let last = truth.readings.dropFirst(dataset.readingsBefore).last(where: { $0.key == key && !$0.isReverted })
        else { return true }
        if case .skipped(let size) = last.answer { return size <= limits.connections }
        return false
    }

    private func drawConnections() -> Int {
        // Two readers that had different limits would disagree.
        confirmation == .none ? [2, CrawlTruth.lowLimit, CrawlTruth.highLimit][draw(3)] : limits.connections
    }

    private func changeLimit() throws {
        let choice = draw(3)
        switch draw(4) {
        case 0: try setLimits(depth: draw(Self.deepest + 1), connections: limits.connections)
        case 1: try setLimits(depth: limits.depth, connections: drawConnections())
        case 2: try configure { settings, _ in settings.dailyBudget = [2, 10, 1000][choice] }
        default: try configure { $0.discoverFor = choice == 0 ? [Self.misspelt] : truth.targets[$1] }
        }
    }

    private func setLimits(depth: Int, connections: Int) throws {
        limits = CrawlTruth.Limits(depth: depth, connections: connections)
        highestLimits.depth = max(highestLimits.depth, depth)
        highestLimits.connections = max(highestLimits.connections, connections)
        try configure { settings, _ in (settings.maxDepth, settings.maxConnections) = (depth, connections) }
        // The datasets' limit follows that of the service.
        while shards.summaries.values.contains(where: \.jobs) { try work() }
    }

    private func configure(_ change: (inout ServiceSettings, ServiceName) -> Void) throws {
        for service in truth.services { try shards.configure(service) { change(&$0.settings, service) } }
    }

    private func stop() throws {
        let before = try crawl.discovery().crawl?.stopped ?? 0
        for service in truth.services { try steer(service, .stop) }
        laterSeeds = []
        if try crawl.discovery().crawl?.stopped ?? 0 > before { stopsWithWaitingTasks += 1 }
    }

    private func discover(freshSince: Timestamp? = nil) throws {
        // Only a service that is fed gets a new run with its feeder.
        if truth.services.count > 1 { try configure { $0.discoverFor = truth.targets[$1] } }
        try steer(.followings, .discover, freshSince: freshSince)
        laterSeeds = nil
    }

    /// Some shards hear of the order late. It is answered when all have it, and no volunteer asks until its jobs have ended.
    private func steer(_ service: ServiceName, _ order: CrawlRuns.Order, freshSince: Timestamp? = nil) throws {
        try shards.steer(service, order, freshSince: freshSince, reaching: shards.ids.filter { _ in draw(2) == 0 })
        for _ in 0..<draw(3) { try work() }
        try shards.configure(.followings)
        if shards.isWalking, finishesWalks { try crawl.settle() }
        try shards.endWalk()
        while shards.summaries.values.contains(where: \.jobs) { try work() }
        highestLimits = limits
    }

    // MARK: Reverts

    private func revertLiar() throws {
        if try revert(liar) != nil { liar = try newVolunteer() }
    }

    private func revertByMistakeOrUndo() throws {
        guard confirmation == .none else { return }
        if let (revert, volunteer) = mistake {
            try shards.undo(revert)
            setReadings(of: volunteer, reverted: false)
            mistake = nil
        } else if let revert = try revert(honest[0]) {
            mistake = (revert, honest[0])
            honest[0] = try newVolunteer()
        }
    }

    private func revert(_ volunteer: Volunteer) throws -> RevertID? {
        for (lease, holder) in held where holder == volunteer { try shards.expire(lease) }
        held.removeAll { $0.holder == volunteer }
        guard truth.readings.contains(where: { $0.reader == volunteer }) else { return nil }
        setReadings(of: volunteer, reverted: true)
        return try shards.revert(volunteer)
    }

    private func setReadings(of volunteer: Volunteer, reverted: Bool) {
        for index in truth.readings.indices where truth.readings[index].reader == volunteer {
            truth.readings[index].isReverted = reverted
            let key = truth.readings[index].key
            if reverted, orders.ever.contains(key) { orders.possible.insert(key) }
            if !reverted { orders.certain.remove(key) }
        }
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

    private func newVolunteer() throws -> Volunteer {
        lastClient += 1
        var capability = Capability(usersPerWindow: 100_000)
        capability.byID = true
        try shards.register(Volunteer(lastClient), capability)
        return Volunteer(lastClient)
    }

    private func lease(by volunteer: Volunteer, in service: ServiceName? = nil) throws {
        let service = service ?? truth.services[draw(truth.services.count)]
        for lease in try shards.lease(volunteer, service: service) {
            held.append((lease, volunteer))
            let reached = truth.searchWithReports(from: laterSeeds ?? seeds, highestLimits)
            let needless = lease.users.map { ListKey(service, $0.screenName.folded) }.filter { key in
                let isForCrawl = reached[key] != nil && truth.isMissing(key, limit: highestLimits.connections)
                return !isForCrawl && !orders.possible.contains(key) && !isNeededByDataset(key)
            }
            #expect(needless == [], "leased without a reason")
        }
    }

    private func takeHeld() -> (lease: LeaseRecord, holder: Volunteer)? {
        held.isEmpty ? nil : held.remove(at: draw(held.count))
    }

    private func report() throws {
        guard let (lease, holder) = takeHeld() else { return }
        let limit = try #require(lease.lists).maxConnections
        let keys = lease.users.map { ListKey(lease.service, $0.screenName.folded) }
        let answers = keys.map { holder == liar ? lie(about: $0) : truth.answer(for: $0, limit: limit) }
        shards.advance(seconds: 1)
        // A lease that has expired beside another takes no results.
        guard try crawl.report(zip(keys, answers).map(row), lease, by: holder)?.accepted == keys.count else {
            return try shards.expire(lease)
        }

        for (key, answer) in zip(keys, answers) {
            reads[key, default: 0] += 1
            votes[key, default: []].insert(holder)
            guard votes[key]?.count == readingsPerList else { continue }
            votes[key] = nil
            truth.readings.append(CrawlTruth.Reading(key: key, answer: answer, reader: holder, month: truth.month))
            orders.possible.remove(key)
            orders.certain.remove(key)
        }
    }

    /// An invented account, and a real one.
    private func lie(about key: ListKey) -> CrawlTruth.Answer {
        .list(["fake\(draw(9))", drawAccount()].filter { $0 != key.account })
    }

    private func row(_ key: ListKey, _ answer: CrawlTruth.Answer) -> ReportedResult {
        var row = Crawl.outcome(key.account, .nonexistent)
        switch answer {
        case .list(let names):
            row.verdict = .listed
            row.list = ListPart(related: names.map { UserReference(screenName: name($0), accountID: id(of: $0)) })
            if truth.short.contains(key.account) { row.details.flags = ["listShort"] }
        case .skipped(let size): (row.verdict, row.details["listSize"]) = (.skipped, .number(size))
        case .protected: row.verdict = .protected
        case .optedOut: (row.verdict, row.details.flags) = (.protected, ["optedOut"])
        case .gone: return row
        }
        (row.accountID, row.foundName) = (id(of: key.account), .own)
        return row
    }

    private func id(of account: String) -> AccountID? {
        hasIDs ? CrawlTruth.accounts.firstIndex(of: account).flatMap { AccountID("\($0 + 1)") } : nil
    }
}
