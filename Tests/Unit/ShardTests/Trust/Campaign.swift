import HashRing
import SeededRandom
import ShardMessages
import Values

/// A list and its volunteers on real shards, with sampling on.
final class Campaign {
    let shards: Shards
    private(set) var service = ServiceName.dmcheck
    /// The clients that reported on each user, in order.
    private(set) var seen: [ScreenName: [ClientID]] = [:]
    private(set) var leases: [LeaseRecord] = []
    private var users = 0

    init(
        shards count: Int = 2, seed: UInt64 = 1, stateVersion: UInt32 = StateVersion.newest,
        _ change: (inout ServiceSettings) -> Void = { _ in }
    ) throws {
        var settings = ServiceSettings()
        (settings.trust, settings.bucketSize, settings.trustAfter) = (.sampled, 10, 20)
        change(&settings)
        shards = try Shards(count, seed: seed, settings: settings, stateVersion: stateVersion)
    }

    /// With the settings of a new cluster.
    static func usual(on platform: Platform = .x, shards: Int = 16, seed: UInt64 = 1) throws -> Campaign {
        var settings = ServiceSettings()
        (settings.trust, settings.trustAfter) = (.sampled, 50)
        let campaign = try Campaign(shards: shards, seed: seed) { $0 = settings }
        let name = Question.dm.service(on: platform)
        guard name != campaign.service else { return campaign }
        campaign.service = name
        try campaign.shards.configure(name) {
            $0 = Service(name: name, schema: .verdict, platform: platform, state: .active, settings: settings)
        }
        return campaign
    }

    func volunteers(_ numbers: ClosedRange<UInt64>) throws -> [Volunteer] {
        let volunteers = numbers.map(Volunteer.init)
        for volunteer in volunteers { try shards.register(volunteer) }
        return volunteers
    }

    @discardableResult
    func add(_ count: Int) throws -> [ScreenName] {
        let names = (users..<users + count).map { service == .dmcheck ? "u\($0)" : "u\($0).example" }
        users += count
        try shards.add(names, service: service)
        return names.map(name)
    }

    func addKnown(_ names: [ScreenName], _ verdict: Verdict = .dm, to service: ServiceName = .dmcheck) throws {
        let answers = names.map { KnownAnswer(user: UserReference(screenName: $0), verdict: verdict) }
        for id in shards.ids {
            try shards.apply(.addKnown(answers.filter { shards.shard(of: $0.user.screenName) == id }, service), to: id)
        }
    }

    /// Asks for one lease, starting at a random shard.
    func lease(_ volunteer: Volunteer, onlyConfirms: Bool = false, maxUsers: Int? = nil) throws -> LeaseRecord? {
        let home = shards.home(of: volunteer.id)
        var reservation = shards.reservation(volunteer, service: service)
        reservation.normalShards.shuffle(using: &shards.random)
        guard case .reserved(let answer) = try shards.apply(.reserve(reservation), to: home),
            var ask = answer.slots.first
        else { return nil }
        ask.allowance = min(ask.allowance, maxUsers ?? .max)
        return try shards.pursue(
            ask, of: volunteer, service: service, home: home, isProven: answer.isProven, onlyConfirms: onlyConfirms)
    }

    /// Vouches for a volunteer, which then asks for confirmations. From then on, the others wait for it.
    func addRoot(_ volunteer: Volunteer) throws {
        try order(.vouch(volunteer.id, .given), about: volunteer)
        if let lease = try lease(volunteer, onlyConfirms: true) { try shards.report(volunteer, lease) }
        try settle()
    }

    /// Takes one lease and reports on all of it. The truth is `dm`.
    @discardableResult
    func work(_ volunteer: Volunteer, saying verdict: Verdict = .dm, onlyConfirms: Bool = false) throws -> [ScreenName]
    {
        guard let lease = try lease(volunteer, onlyConfirms: onlyConfirms) else { return [] }
        leases.append(lease)
        for user in lease.users { seen[user.screenName, default: []].append(volunteer.id) }
        try shards.report(volunteer, lease, verdict)
        shards.advance(seconds: 1)
        try settle()
        return lease.users.map(\.screenName)
    }

    /// The volunteers take turns until none gets a lease.
    func finish(_ honest: [Volunteer], liars: [Volunteer] = []) throws {
        let turns = liars.map { ($0, Verdict.nonDM) } + honest.map { ($0, Verdict.dm) }
        while try turns.count(where: { try !work($0, saying: $1).isEmpty }) > 0 {}
    }

    /// Delivers all events and runs all jobs.
    func settle() throws {
        while shards.hasPendingWork {
            try shards.deliver()
            try shards.stepJobs()
        }
    }

    func order(_ command: Command, about volunteer: Volunteer) throws {
        try shards.apply(command, to: shards.home(of: volunteer.id))
        try settle()
    }

    func record(_ volunteer: Volunteer) throws -> ClientRecord? {
        let found = try shards.query(.client(volunteer.id), of: shards.home(of: volunteer.id))
        return if case .client(let record) = found { record } else { nil }
    }

    func isTrusted(_ volunteer: Volunteer) throws -> Bool {
        try record(volunteer)?.reliability?.trustedFor == [service]
    }

    func isQuarantined(_ volunteer: Volunteer) throws -> Bool { try record(volunteer)?.state == .quarantined }

    func totals() throws -> ServiceTrust? {
        var totals = TrustTotals()
        for id in shards.ids {
            if case .statistics(let part) = try shards.query(.statistics, of: id) { totals.add(part.trust) }
        }
        return totals.services.first { $0.service == service }
    }

    func export() throws -> [ExportRow] {
        try shards.ids.flatMap { id in
            let found = try shards.query(.export(service, Page(limit: .max)), of: id)
            return if case .export(let page) = found { page.items } else { [ExportRow]() }
        }
    }

    /// Whether exactly the added users are exported and counted, all done with the true verdict.
    func isAllTrue() throws -> Bool {
        let (rows, counts) = (try export(), try shards.counts(service))
        return rows.count == users && rows.allSatisfy { $0.state == .done && $0.verdict == .dm } && counts.done == users
            && [counts.unmarked, counts.pending, counts.bucketed, counts.leased] == [0, 0, 0, 0]
    }
}
