import HashRing
import Shard
import ShardMessages
import Testing
import Values

/// An operator with datasets and orders about a few accounts on X, and volunteers who ask by id.
final class Office {
    static let names: [String] = (0..<4).map { "user\($0)" }
    static let rowsWithIDs: [String] = names.indices.map { "user\($0)=\(1000 + $0)" }
    static let marking: Marking = Marking(service: .dmcheck, lane: .normal)

    let shards: Shards
    let ann: Volunteer = Volunteer(1), bob: Volunteer = Volunteer(2), cyd: Volunteer = Volunteer(3)
    private var records: [String: DatasetRecord] = [:]

    init(trust: ServiceSettings.Trust = .off, stateVersion: UInt32 = StateVersion.newest) throws {
        var settings = ServiceSettings()
        (settings.trust, settings.coolDownSeconds) = (trust, 0)
        shards = try Shards(2, settings: settings, stateVersion: stateVersion)
        var capability = Capability(usersPerWindow: 100_000)
        capability.byID = true
        for volunteer in [ann, bob, cyd] { try shards.register(volunteer, capability) }
    }

    /// Lets the jobs end and a second pass.
    func settle() throws {
        try shards.finishJobs()
        try shards.expectReasonsForTasks()
        shards.advance(seconds: 1)
    }

    // MARK: Datasets

    /// Adds or replaces a dataset.
    func bring(_ rows: [String] = rowsWithIDs, as dataset: String = "people", maxAge: Int? = nil) throws {
        var change = DatasetChange(questions: [.dm])
        change.maxAgeSeconds = maxAge
        records[dataset] = try shards.addDataset(rows, as: dataset, under: change, replacing: records[dataset])
        try settle()
    }

    func recheckDataset() throws {
        var change = DatasetChange()
        change.recheckUpTo = shards.now
        try shards.step(.change(#require(records["people"]).name, change))
        try settle()
    }

    func drop(_ dataset: String = "people") throws {
        try shards.step(.remove(#require(records[dataset]).name))
        records[dataset] = nil
        try settle()
    }

    func progress() throws -> DatasetProgress { try shards.progress(of: #require(records["people"]).id) }

    /// The verdicts of the dataset's rows; `nil` while an account is not done.
    func finalVerdicts() throws -> Set<Verdict?>? {
        guard try progress().accounts(where: \.isDone) == Self.names.count else { return nil }
        return Set(try shards.table(#require(records["people"]).id).map { $0.answer?.verdict })
    }

    // MARK: The operator

    func add(withIDs: Bool = true, marking: Marking? = marking) throws {
        for (number, text) in Self.names.enumerated() {
            let user = UserReference(screenName: name(text), accountID: withIDs ? AccountID("\(1000 + number)") : nil)
            try shards.apply(.addUsers([user], mark: marking), to: shards.shard(of: user.screenName))
        }
        try settle()
    }

    func recheckUsers() throws {
        for text in Self.names { try shards.checkAgain(text) }
        try settle()
    }

    func order(_ command: Command, about volunteer: Volunteer) throws {
        try shards.apply(command, to: shards.home(of: volunteer.id))
        try settle()
    }

    func vouch(for volunteer: Volunteer) throws { try order(.vouch(volunteer.id, .given), about: volunteer) }

    func upgrade() throws {
        shards.stateVersion = StateVersion.newest
        try shards.configure()
        try settle()
    }

    // MARK: Volunteers

    func hold(by volunteer: Volunteer, in service: ServiceName = .dmcheck) throws -> [LeaseRecord] {
        defer { shards.advance(seconds: 1) }
        return try shards.ids.flatMap { _ in try shards.lease(volunteer, service: service) }
    }

    func report(_ verdict: Verdict, on leases: [LeaseRecord], by volunteer: Volunteer) throws {
        for lease in leases { try shards.report(volunteer, lease, verdict) }
        try settle()
    }

    /// Gives this verdict to all that the volunteer gets, and returns how many those were.
    @discardableResult
    func check(_ verdict: Verdict, by volunteer: Volunteer, in service: ServiceName = .dmcheck) throws -> Int {
        let leases = try hold(by: volunteer, in: service)
        try report(verdict, on: leases, by: volunteer)
        return leases.reduce(0) { $0 + $1.users.count }
    }
}
