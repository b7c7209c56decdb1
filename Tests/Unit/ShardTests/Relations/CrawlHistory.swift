import Coding
import HashRing
import Shard
import ShardMessages
import Testing
import Values

/// What operators, volunteers and leaders do in a ``CrawlScenario``. It judges nothing: its purpose is the shards' logs.
///
/// The platform has the accounts `user0` to `user35`, with the ids from 1000 on. Each number decides what is special about it.
final class CrawlHistory {
    static let accounts = 36

    let crawl: Crawl
    let (ann, bob, cyd) = (Volunteer(1), Volunteer(2), Volunteer(4))
    /// Invents accounts, and gives real ones false ids.
    let liar = Volunteer(3)
    /// Each month replaces one entry of every list.
    var month = 0
    /// Whether an operation ends only when the shards are at rest.
    var isPatient = true
    private(set) var held: [(lease: LeaseRecord, holder: Volunteer)] = []
    private var datasets: [String: DatasetRecord] = [:]
    private var lastJob: UInt64 = 0

    var shards: Shards { crawl.shards }

    init(
        shards count: Int = 2, seed: UInt64 = 1, stateVersion: UInt32 = StateVersion.newest,
        _ change: (inout ServiceSettings) -> Void = { _ in }
    ) throws {
        crawl = try Crawl(shards: count, seed: seed, stateVersion: stateVersion) {
            ($0.maxDepth, $0.maxConnections, $0.maxAttempts) = (2, 5, 3)
            change(&$0)
        }
        try shards.configure { ($0.settings.bucketSize, $0.settings.coolDownSeconds) = (6, 0) }
        var capability = Capability(usersPerWindow: 1_000_000)
        capability.byID = true
        // Cyd cannot ask by id.
        try shards.register(cyd)
        for volunteer in [ann, bob, liar] { try shards.register(volunteer, capability) }
    }

    // MARK: The platform

    static func id(_ number: Int) -> AccountID? { AccountID("\(1000 + number)") }

    private static func user(_ number: Int) -> ScreenName { name("user\(number)") }

    private func list(of number: Int) -> [UserReference] {
        let steps = [1, 2, 3 + month] + (number % 7 == 3 ? [11, 17, 23, 29] : [])
        return steps.map { (3 * number + $0) % Self.accounts }.map {
            UserReference(screenName: Self.user($0), accountID: $0 % 3 == 0 ? nil : Self.id($0))
        }
    }

    private func result(for user: UserReference, in lease: LeaseRecord, by volunteer: Volunteer) -> ReportedResult {
        var row = ReportedResult(
            screenName: user.screenName, verdict: .nonexistent, list: lease.lists.map { _ in ListPart() })
        let asked = volunteer == cyd ? nil : user.accountID.flatMap { Int($0.text) }.map { $0 - 1000 }
        guard let number = asked ?? Int(user.screenName.folded.dropFirst(4)), (0..<Self.accounts).contains(number)
        else { return row }
        row.accountID = Self.id(number)
        if volunteer != cyd { row.foundName = user.screenName == Self.user(number) ? .own : .other(Self.user(number)) }

        switch (number % 18, lease.lists) {
        case (8, _): (row.verdict, row.details.flags) = (.protected, ["optedOut"])
        case (13, _): row.verdict = month > 0 ? .suspended : .protected
        case (_, nil): row.verdict = volunteer == liar ? .nonDM : .dm
        case (_, let terms?):
            let related = volunteer == liar ? inventedList(of: number) : list(of: number)
            if related.count > terms.maxConnections {
                (row.verdict, row.details["listSize"]) = (.skipped, .number(related.count))
                break
            }
            (row.verdict, row.list) = (.listed, ListPart(related: related))
            if number % 9 == 5 { row.details.flags = ["listShort"] }
        }
        return row
    }

    private func inventedList(of number: Int) -> [UserReference] {
        [
            UserReference(screenName: name("invented\(number % 3)"), accountID: Self.id(100 + number % 3)),
            UserReference(screenName: Self.user((number + 20) % Self.accounts), accountID: Self.id(200 + number)),
            list(of: number)[0],
        ]
    }

    // MARK: Volunteers

    /// Takes up to so many leases, and keeps them.
    func hold(_ count: Int = 1, in service: ServiceName = .followings, by volunteer: Volunteer? = nil) throws {
        let volunteer = volunteer ?? ann
        guard shards.summaries.values.contains(where: { $0.ready.contains { $0.service == service } }) else { return }
        held += try shards.lease(volunteer, count: count, service: service).map { ($0, volunteer) }
    }

    /// Reports on the oldest leases that are held.
    func report(_ count: Int = .max) throws {
        for (lease, holder) in held.prefix(count) {
            try crawl.report(lease.users.map { result(for: $0, in: lease, by: holder) }, lease, by: holder)
        }
        held = Array(held.dropFirst(count))
        try finish()
    }

    /// Ends the oldest lease that is held, without results.
    func abandon(givingBack: Bool = false) throws {
        guard !held.isEmpty else { return }
        let (lease, holder) = held.removeFirst()
        if givingBack {
            try shards.apply(.giveBack(lease.id, holder.id, holder.secret), to: lease.id.shard)
        } else {
            try shards.expire(lease)
        }
        try finish()
    }

    /// In each round, the volunteers take what they get in these services, and report. Ends early if nobody gets anything.
    func read(rounds: Int = 12, in services: [ServiceName] = [.followings], by volunteers: [Volunteer]? = nil) throws {
        for _ in 0..<rounds {
            for volunteer in volunteers ?? [ann] {
                for service in services { try hold(4, in: service, by: volunteer) }
            }
            if held.isEmpty { return }
            try report()
        }
    }

    // MARK: The operator

    func set(_ service: ServiceName = .followings, _ change: (inout ServiceSettings) -> Void) throws {
        try shards.configure(service) { change(&$0.settings) }
        try finish()
    }

    /// The first shard hears of the order before the others.
    func steer(_ order: CrawlRuns.Order, _ service: ServiceName = .followings, freshSince: Timestamp? = nil) throws {
        try shards.steer(service, order, freshSince: freshSince, reaching: [shards.ids[0]])
        try shards.stepJobs()
        try shards.configure(service)
        try finish()
        guard shards.isWalking else { return }
        try shards.endWalk()
        try finish()
    }

    /// Changes the platform's lists, and orders the crawl that reads the stored ones again.
    func crawlNextMonth(_ service: ServiceName = .followings) throws {
        month += 1
        try nextDay()
        try steer(.discover, service, freshSince: shards.now)
    }

    func forgetSeed(_ numbers: Int..., in service: ServiceName = .followings) throws {
        try steer(.stop, service)
        try order(about: numbers) { .graph(.forgetSeed($0, service)) }
    }

    func seed(_ numbers: Int..., in service: ServiceName = .followings, lane: Lane = .normal) throws {
        try shards.add(numbers.map { Self.user($0).folded }, mark: lane, service: service)
        try finish()
    }

    func seed(byID number: Int) throws {
        try shards.add(["id:\(1000 + number)"], service: .followings)
        try finish()
    }

    func addUnmarked(_ numbers: Int...) throws { try shards.add(numbers.map { Self.user($0).folded }, mark: nil) }

    func mark(_ numbers: Int..., in service: ServiceName = .followings) throws {
        try order(about: numbers) { .mark([$0], Marking(service: service, lane: .normal)) }
    }

    func recheck(_ numbers: Int..., in service: ServiceName = .followings, lane: Lane = .normal) throws {
        try order(about: numbers) { .recheck([$0], Marking(service: service, lane: lane)) }
    }

    func markAllUnmarked(in service: ServiceName = .followings) throws { try startJob(in: service, olderThan: nil) }

    func recheckAll(in service: ServiceName = .followings) throws { try startJob(in: service, olderThan: shards.now) }

    /// Uses the commands with and without a report on their progress in turn.
    private func startJob(in service: ServiceName, olderThan moment: Timestamp?) throws {
        lastJob += 1
        let marking = Marking(service: service, lane: .normal)
        let plain: Command = moment.map { .recheckOlder(than: $0, marking) } ?? .markUnmarked(marking)
        let command =
            lastJob.isMultiple(of: 2) ? plain : .reportedJob(JobID(proxy: lastJob), marking, olderThan: moment)
        for id in shards.ids { try shards.apply(command, to: id) }
        try finish()
    }

    /// Gives a user the id of account `owner`.
    func correctID(of number: Int, to owner: Int, marking: Bool = true) throws {
        try order(about: [number]) {
            .addUsers(
                [UserReference(screenName: $0, accountID: Self.id(owner))],
                mark: marking ? Marking(service: .followings, lane: .normal) : nil, replacingAccounts: true)
        }
    }

    func delete(_ number: Int, blocking: Bool = false) throws {
        if blocking { try order(about: [number]) { .graph(.block($0, true)) } }
        try order(about: [number]) { .deleteUser($0) }
    }

    func deleteAccount(_ number: Int) throws {
        let id = try #require(Self.id(number))
        try order(about: [number]) { .deleteAccount($0, id) }
    }

    private func order(about numbers: [Int], _ command: (ScreenName) -> Command) throws {
        for user in numbers.map(Self.user) { try shards.apply(command(user), to: shards.shard(of: user)) }
        try finish()
    }

    func order(_ command: Command, about volunteer: Volunteer) throws {
        try shards.apply(command, to: shards.home(of: volunteer.id))
        try finish()
    }

    @discardableResult
    func revert(_ volunteer: Volunteer, from: Timestamp? = nil) throws -> RevertID {
        let id = try shards.startRevert(ClientWork(client: volunteer.id, from: from))
        try finish()
        return id
    }

    func undo(_ id: RevertID) throws {
        try shards.apply(.undoRevert(id), to: id.home)
        try finish()
    }

    // MARK: Datasets

    /// Adds or replaces a dataset. Its even rows have ids.
    func addDataset(
        _ dataset: String, _ numbers: [Int], ask questions: [Question] = [.followings], maxConnections: Int? = nil
    ) throws {
        var change = DatasetChange(questions: questions)
        change.maxConnections = maxConnections
        let old = datasets[dataset]
        let terms =
            old?.terms?.replaced(by: change, of: old?.id, keepingGroup: false, at: shards.now)
            ?? DatasetTerms(change, at: shards.now)
        let rows = numbers.map { "user\($0)" + ($0.isMultiple(of: 2) ? "=\(1000 + $0)" : "") }
        var record = try shards.store(rows, as: dataset, replacing: true)
        (record.terms, record.questions) = (terms, questions)
        for id in shards.ids { while try shards.step(.adoptUnder(terms, record.id, .normal), at: id).next != nil {} }
        try shards.step(.publish(record, replacing: true))
        datasets[dataset] = record
        try finish()
    }

    func recheckDataset(_ dataset: String) throws {
        guard let record = datasets[dataset] else { return }
        var change = DatasetChange()
        change.recheckUpTo = Timestamp(milliseconds: .max)
        try shards.step(.change(record.name, change))
        try finish()
    }

    func removeDataset(_ dataset: String) throws {
        guard let record = datasets.removeValue(forKey: dataset) else { return }
        try shards.step(.remove(record.name))
        try finish()
    }

    // MARK: Leaders

    func nextDay() throws {
        shards.advance(seconds: 86_400)
        for id in shards.ids { try shards.apply(.purge, to: id) }
        try finish()
    }

    /// The lists that are not read yet, and those that a stop has withdrawn.
    func tasks(in service: ServiceName = .followings) throws -> (waiting: Int, stopped: Int) {
        let counts = try shards.counts(service)
        return (counts.pending + counts.bucketed + counts.leased, try crawl.discovery(of: service).crawl?.stopped ?? 0)
    }

    /// Ends an operation with a digest of each shard that has changed.
    func finish() throws {
        var rounds = 0
        repeat {
            rounds += 1
            try #require(rounds < 500, "the shards do not come to rest")
            shards.advance(seconds: 2)
            try shards.stepJobs()
            try shards.deliverTogether()
        } while isPatient && shards.hasPendingWork
        for id in shards.ids {
            let last = try shards.logs[id]?.last.map { try CommandEnvelope(encoded: $0).command }
            if last != .digest { try shards.apply(.digest, to: id) }
        }
    }
}

extension Shards {
    /// Gives each shard one entry with the events of all sources, and one with the acknowledgements.
    func deliverTogether() throws {
        var deliveries: [ShardID: [EventBatch]] = [:]
        for source in ids {
            for head in machine(source).channels.heads {
                let outbox = Query.outbox(target: head.target, after: head.first - 1, limit: 1000)
                guard case .outbox(let first, let events) = try query(outbox, of: source) else { continue }
                deliveries[head.target, default: []].append(EventBatch(source: source, first: first, events: events))
            }
        }

        var acknowledgements: [ShardID: [Watermark]] = [:]
        for (target, batches) in deliveries.sorted(by: { $0.key < $1.key }) {
            for taken in try apply(.delivering(batches), to: target).watermarks {
                acknowledgements[taken.peer, default: []].append(Watermark(peer: target, through: taken.through))
            }
        }
        for id in ids {
            if let watermarks = acknowledgements[id] { try apply(.acknowledging(watermarks), to: id) }
        }
    }
}
