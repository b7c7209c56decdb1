import Coding
import HashRing
import SeededRandom
import ShardMessages
import ShardStore
import Values

/// State shared by all parts of a shard while an entry is applied: time, random seed and the registry's configuration.
///
/// Nothing in apply reads a clock.
final class ShardContext {
    let shard: ShardID
    let sql: StatementCache
    let keys: ShardKeys
    var rules: any ShardRules = StandardShardRules()
    /// The shard's time: the maximum of all stamps. It advances only with new entries.
    private var time = Timestamp(milliseconds: 0)
    /// The wall time of the current query.
    var asked: Timestamp?
    /// The shard's time, or the time of the current query if that is later.
    var now: Timestamp { asked.map { max($0, time) } ?? time }
    var clocks: ClockHistory { configuration.clocks }
    /// The random seed of the current entry.
    private(set) var seed = RandomSeed(rawValue: 0)
    /// The shares that the current entry lowers.
    private(set) var spotCheckShares: [SpotCheckShare] = []
    private(set) var configuration = DomainConfiguration(version: 0, services: [], settings: ClusterSettings())
    /// The state version of `configuration`.
    private(set) var version: VersionInForce = VersionInForce(number: 1)
    /// The highest run of any crawl, and whether any was ever stopped.
    private(set) var latestRun: Int = 0
    private(set) var hasStoppedCrawl: Bool = false
    /// The services that answer none of the questions.
    private(set) var otherServices: [Service] = []
    /// For each service, the others whose lists can bring it tasks, directly or through further services.
    private(set) var feeders: [ServiceName: [ServiceName]] = [:]
    private var services: [ServiceName: Service] = [:]
    /// The built-in services. They are needed several times for each row of a dataset.
    private var answering: [(question: Question, platform: Platform, service: Service)] = []
    private var downtime = Downtime()
    private var timeChanged = false
    private var credentialChanges: [CredentialChange] = []

    private(set) var lastRecovery: LastRecovery?

    private let connection: Connection

    init(shard: ShardID, file: ShardFile, keys: ShardKeys) throws {
        self.keys = keys
        self.shard = shard
        connection = file.connection
        sql = file.sql
        time = try load("time") ?? time
        configuration = try load("configuration") ?? configuration
        downtime = try load("downtime") ?? downtime
        lastRecovery = try load("recovery")
        index()
    }

    private func index() {
        version = VersionInForce(number: configuration.stateVersion)
        services = Dictionary(uniqueKeysWithValues: configuration.services.map { ($0.name, $0) })
        otherServices = configuration.services.filter { Question(answeredBy: $0) == nil }
        answering = configuration.services.compactMap { service in
            Question(answeredBy: service).map { ($0, service.platform, service) }
        }
        feeders = [:]
        for source in configuration.services where source.state != .revoked {
            for target in configuration.services.fed(by: source.name) where target != source.name {
                feeders[target, default: []].append(source.name)
            }
        }
        latestRun = configuration.services.latestRun
        hasStoppedCrawl = configuration.services.contains { $0.runs.afterStop > 0 }
    }

    /// Starts an entry.
    func begin(stamp: Timestamp, seed: RandomSeed, spotCheckShares: [SpotCheckShare]) {
        (self.seed, self.spotCheckShares) = (seed, spotCheckShares)
        if stamp > time {
            time = stamp
            timeChanged = true
        }
    }

    /// Records that the shard was off while users waited.
    func noteDowntime(from start: Timestamp, to end: Timestamp) throws {
        downtime.add(from: start, to: end)
        try store("downtime", downtime)
    }

    /// When a user that has waited since `start` reaches the service's `maxWaitSeconds`. Downtime does not count.
    func endOfWait(for service: ServiceName, since start: Timestamp) -> Timestamp {
        downtime.end(ofWait: settings(service).maxWaitSeconds, since: start)
    }

    /// Records a change for the leader's credential cache.
    func note(_ change: CredentialChange) { credentialChanges.append(change) }

    /// Returns the changes recorded since the last call.
    func takeCredentialChanges() -> [CredentialChange] {
        defer { credentialChanges = [] }
        return credentialChanges
    }

    /// The random number for choices in apply. It depends only on the entry, so all replicas choose alike.
    var choice: UInt64 { UInt64(truncatingIfNeeded: seed.rawValue) }

    /// The entry's random number `index`, for an entry that needs many.
    func draw(_ index: Int, below limit: Int) -> Int {
        let state = UInt64(seed.rawValue >> 64) &+ UInt64(truncatingIfNeeded: index) &* SplitMix64.gamma
        return Int(SplitMix64.mix(state) % UInt64(limit))
    }

    /// The entry's seed for a draw among the users of a bucket.
    func seed(for bucket: TaskKey) -> UInt64 { UInt64(draw(bucket.number, below: .max)) }

    /// True for one log entry in `entries` on average. All replicas get the same result, and no client can predict or
    /// avoid it.
    func happens(oneIn entries: UInt64) -> Bool { choice.isMultiple(of: entries) }

    /// Takes over a newer configuration; an older one changes nothing.
    func configure(_ newer: DomainConfiguration) throws {
        guard newer.version > configuration.version else { return }
        configuration = newer
        index()
        let steps: Int = VersionInForce.Feature.withNewTables.count(where: version.includes)
        try ShardSchema.migrations.runDeferredSteps(steps, on: connection)
        try store("configuration", newer)
    }

    /// The service of that name, whatever its state.
    func service(_ name: ServiceName) -> Service? { services[name] }

    func service(answering question: Question, on platform: Platform) -> Service? {
        answering.indices.first { answering[$0].question == question && answering[$0].platform == platform }
            .map { answering[$0].service }
    }

    /// Programs of state version 1 keep no history. A service for Bluesky arrives with version 2, at the same log entry on
    /// every replica, so the replicas stay equal during an upgrade.
    var keepsResultHistory: Bool { configuration.services.contains { $0.platform != .first } }

    /// All shards of the cluster; none before state version 3.
    var shards: [ShardID] { ShardID.all(count: configuration.shardCount) }

    /// The shard that keeps a user. Needs state version 3.
    func shard(of name: ScreenName) -> ShardID {
        ShardID(index: Int(keys.placement(name) % UInt64(max(1, configuration.shardCount))))
    }

    func remember(_ recovery: LastRecovery) throws {
        lastRecovery = recovery
        try store("recovery", recovery)
    }

    /// Writes one named row of the shard's small state.
    func store(_ key: String, _ value: some Coded) throws {
        try sql.run(
            "INSERT INTO state(key, value) VALUES(?1, ?2) ON CONFLICT(key) DO UPDATE SET value = ?2", key,
            value.encoded())
    }

    /// Reads a row of the `state` table.
    func load<Value: Coded>(_ key: String) throws -> Value? {
        try sql.first("SELECT value FROM state WHERE key = ?", key) { row -> Value in try row.record(0) }
    }

    /// Writes pending in-memory changes to the tables.
    func flush() throws {
        guard timeChanged else { return }
        try store("time", time)
        timeChanged = false
    }
}
