import HashRing
import SeededRandom
import Shard
import ShardMessages
import Testing
import TrustRules
import Values

/// A dataset with spot checks on real shards, its volunteers, and a node's volunteer that fails as the real one can.
///
/// The node follows the real ``Outages``. At state version 16 it behaves as in 0.11.0, and leaves at its first failure.
final class ConfirmedJob {
    /// What the platform does to the node.
    enum Fault: Hashable {
        /// It fails for one account, while the control look-up passes.
        case account(ScreenName)
        case service(ServiceName)
        case outage
        case rateLimit
        case shortLists
    }

    enum Conduct { case honest, lying, conditional }

    static let tickSeconds = 5
    private static let follows = (0..<12).map { "friend\($0)" }

    let shards: Shards
    let services: [ServiceName]
    let names: [ScreenName]
    private(set) var node = Volunteer(100)
    var faults: Set<Fault> = []
    /// Those that ask for work at each tick.
    var crew: [(volunteer: Volunteer, conduct: Conduct)] = []
    private(set) var lookUps: [ClientID: Int] = [:]

    private var dataset: DatasetID?
    private var outages = Outages()
    private var volunteers: UInt64 = 0
    private var hasRoles: Bool { shards.stateVersion >= StateVersion.endingWaits }
    private var seconds: Double { Double(shards.now.milliseconds) / 1000 }

    init(
        accounts: Int, withLists: Bool = false, hasNode: Bool = true, shards count: Int = 2, seed: UInt64 = 1,
        version: UInt32 = StateVersion.newest, _ change: (inout ServiceSettings) -> Void = { _ in }
    ) throws {
        var settings = ServiceSettings()
        (settings.trust, settings.bucketSize, settings.trustAfter, settings.maxDepth) = (.sampled, 10, 20, 0)
        change(&settings)
        shards = try Shards(count, seed: seed, settings: settings, stateVersion: version)
        settings.trustAfter = 3
        try shards.configure(.followings) {
            $0 = Service(name: .followings, schema: .users, state: .active, settings: settings)
        }
        services = withLists ? [.dmcheck, .followings] : [.dmcheck]
        names = (0..<accounts).map { name("u\($0)") }
        dataset = try shards.addDataset(
            names.map(\.folded), under: DatasetChange(questions: withLists ? [.dm, .followings] : [.dm]))
        try shards.finishJobs()
        if hasNode { try startNode() } else { isNodeRunning = false }
    }

    // MARK: Volunteers

    @discardableResult
    func invite(_ conduct: Conduct = .honest, atWork: Bool = true) throws -> Volunteer {
        volunteers += 1
        let volunteer = Volunteer(volunteers)
        try shards.register(volunteer)
        if atWork { crew.append((volunteer, conduct)) }
        return volunteer
    }

    /// Takes leases and reports them, at most so many of each service.
    func work(_ volunteer: Volunteer, _ conduct: Conduct = .honest, leases: Int = 1000) throws {
        for service in services {
            for _ in 0..<leases {
                guard let lease = try lease(volunteer, in: service) else { break }
                try report(lease.users.map { row(for: $0.screenName, in: service, conduct) }, on: lease, by: volunteer)
            }
        }
    }

    func lease(_ volunteer: Volunteer, in service: ServiceName = .dmcheck, onlyConfirms: Bool = false) throws
        -> LeaseRecord?
    {
        let home = shards.home(of: volunteer.id)
        // Only every fourth request is sure to look at the normal lane.
        for _ in 0..<(shards.reservation(volunteer, service: service).urgentShards.isEmpty ? 1 : 4) {
            guard
                case .reserved(let answer) = try shards.apply(
                    .reserve(shards.reservation(volunteer, service: service)), to: home), let ask = answer.slots.first
            else { return nil }
            try shards.deliver()
            let lease = try shards.pursue(
                ask, of: volunteer, service: service, home: home, isProven: answer.isProven, onlyConfirms: onlyConfirms)
            if let lease { return lease }
        }
        return nil
    }

    /// The users without a row are given back.
    func report(_ rows: [ReportedResult], on lease: LeaseRecord, by volunteer: Volunteer) throws {
        lookUps[volunteer.id, default: 0] += rows.count
        try shards.apply(
            .report(lease.id, volunteer.id, volunteer.secret, rows: rows, release: true), to: lease.id.shard)
        try shards.finishJobs()
    }

    /// The true verdict is `nonDM`, so a lie puts the account on a work list.
    func row(for user: ScreenName, in service: ServiceName, _ conduct: Conduct) -> ReportedResult {
        guard service == .dmcheck else {
            return Crawl.part(user.folded, conduct == .lying ? (0..<8).map { "fake\($0)" } : Self.follows)
        }
        return ReportedResult(
            screenName: user, verdict: conduct == .honest ? .nonDM : .dm, followsChecker: conduct == .conditional)
    }

    // MARK: The node

    var isNodeRunning = true

    private func startNode() throws {
        outages = Outages()
        try attend(services)
        try shards.register(node)
        try order(.vouch(node.id, .invited), about: node)
        try confirm()
    }

    /// As after a restore, whose node is a new one.
    func replaceNode() throws {
        try order(.vouch(node.id, .withdrawn), about: node)
        try attend([])
        node = Volunteer(node.id.rawValue + 1)
        try startNode()
    }

    func attend(_ present: [ServiceName]) throws {
        guard hasRoles, try totals().confirmations.nodes.first(where: { $0.client == node.id })?.services != present
        else {
            return
        }
        let host = NodeVolunteer.Host(id: "\(node.id)", name: "n1")
        try order(.attend(NodeVolunteer(client: node.id, node: host, services: present)), about: node)
    }

    func unregister(_ volunteer: Volunteer, by cause: EndingCause = .operatorUnregisters) throws {
        guard case .ending(let generation, _) = try shards.beginUnregister(volunteer.id, by: cause) else { return }
        try order(.finishUnregister(volunteer.id, generation: generation), about: volunteer)
    }

    private func confirm() throws {
        let all = shards.services.filter { services.contains($0.name) }
        try attend(all.filter { !outages.standsAside(from: $0, at: seconds) }.map(\.name))
        if try record(node)?.state != .active {
            guard hasRoles || faults.isEmpty else { return }
            try shards.register(node)
        }
        for service in all {
            while outages.mayWork(for: service, at: seconds), !outages.isPaused(at: seconds),
                let lease = try lease(node, in: service.name, onlyConfirms: true)
            {
                guard try confirm(lease, in: service.name) else { break }
            }
        }
    }

    /// Returns whether the node goes on.
    private func confirm(_ lease: LeaseRecord, in service: ServiceName) throws -> Bool {
        let isDown = !faults.isDisjoint(with: [.outage, .rateLimit, .service(service)])
        let readable = isDown ? [] : lease.users.map(\.screenName).filter { !faults.contains(.account($0)) }
        try report(readable.map { nodesRow(for: $0, in: service) }, on: lease, by: node)
        guard hasRoles else {
            if !faults.isDisjoint(with: [.outage, .rateLimit]) { try unregister(node) }
            return readable.count == lease.users.count
        }
        if faults.contains(.rateLimit) {
            outages.noteRateLimit(seconds: 10, at: seconds)
        } else if isDown {
            outages.noteFailure(in: service, because: "500", at: seconds)
        } else {
            let skipped = Set(lease.users.map(\.screenName)).subtracting(readable).map(\.folded)
            outages.noteRun(in: service, skipping: Set(skipped), hasAnswers: !readable.isEmpty, at: seconds)
        }
        return !isDown
    }

    private func nodesRow(for user: ScreenName, in service: ServiceName) -> ReportedResult {
        guard service != .dmcheck, faults.contains(.shortLists) else { return row(for: user, in: service, .honest) }
        var row = Crawl.part(user.folded, Array(Self.follows.prefix(2)))
        row.details.flags = ["listShort"]
        return row
    }

    // MARK: Time

    func tick() throws {
        if isNodeRunning { try confirm() }
        for member in crew.shuffled(using: &shards.random) { try work(member.volunteer, member.conduct, leases: 1) }
        try shards.idle(seconds: Self.tickSeconds)
        try shards.finishJobs()
    }

    /// Returns whether nothing waits any more.
    @discardableResult
    func run(seconds: Int) throws -> Bool {
        for _ in 0..<seconds / Self.tickSeconds where try waiting() > 0 { try tick() }
        return try waiting() == 0
    }

    // MARK: The operator

    func order(_ command: Command, about volunteer: Volunteer) throws {
        try shards.apply(command, to: shards.home(of: volunteer.id))
        try shards.finishJobs()
    }

    func raise(_ users: some Sequence<ScreenName>) throws {
        for service in services { try shards.add(users.map(\.folded), mark: .urgent, service: service) }
        try shards.finishJobs()
    }

    func progress() throws -> DatasetProgress { try shards.progress(of: #require(dataset)) }
    func waiting() throws -> Int { try progress().accounts(where: \.isWaiting) }
    func table() throws -> [AnsweredRow] { try shards.table(#require(dataset)) }

    /// The accounts that the table offers, although none accepts messages.
    func offered() throws -> Int {
        try table().count {
            $0.answer?.verdict == .dm
                && $0.answer?.flags.isDisjoint(with: [.unconfirmed, .disputed, .conditional]) == true
        }
    }

    func export(_ service: ServiceName = .dmcheck) throws -> [ExportRow] {
        try shards.ids.flatMap { id -> [ExportRow] in
            if case .export(let page) = try shards.query(.export(service, Page(limit: .max)), of: id) {
                page.items
            } else {
                []
            }
        }
    }

    func record(_ volunteer: Volunteer) throws -> ClientRecord? {
        let found = try shards.query(.client(volunteer.id), of: shards.home(of: volunteer.id))
        return if case .client(let record) = found { record } else { nil }
    }

    func totals() throws -> ShardStatistics {
        var totals = ShardStatistics()
        for id in shards.ids {
            guard case .statistics(let part) = try shards.query(.statistics, of: id) else { continue }
            totals.unconfirmed = (totals.unconfirmed + part.unconfirmed).summed
            totals.confirmations.add(part.confirmations)
        }
        return totals
    }

    func step(for service: ServiceName = .dmcheck) throws -> ConfirmationStep {
        ConfirmationStep(for: service, by: try totals())
    }
}
