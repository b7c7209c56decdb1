import Coding
import ShardMessages
import ShardStore
import Values

/// The stored state of discovery: when it goes on, the budgets, and what was left out.
final class DiscoveryLedger {
    /// Controls when this shard's lists are followed.
    struct Flow: Equatable, PackedRecord {
        /// Names that a ``ListReview`` has sent in events, or discovery in an old log, and that are not answered.
        var inFlight = 0
        /// When the waiting lists are followed.
        var due: Timestamp?
        /// The day on which the lists that the budget has stopped were last taken up.
        var resumedDay: Int?

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(inFlight: coder.next(\.inFlight), due: coder.next(\.due), resumedDay: coder.trailing(\.resumedDay))
        }
    }

    static let tables = """
        CREATE TABLE discovery_budgets(
            service TEXT PRIMARY KEY, day INTEGER NOT NULL, used INTEGER NOT NULL
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE discovery_stops(
            owner INTEGER NOT NULL, list INTEGER NOT NULL, reason INTEGER NOT NULL, at INTEGER NOT NULL,
            count INTEGER NOT NULL, PRIMARY KEY(owner, list, reason)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE discovery_totals(
            service TEXT NOT NULL, reason INTEGER NOT NULL, count INTEGER NOT NULL, PRIMARY KEY(service, reason)
        ) STRICT, WITHOUT ROWID;
        """

    /// The figures that `discovery_totals` has for each service, beside the sum of each ``DiscoveryStop``. They share its
    /// column `reason`. The raw values are stored: never renumber them.
    enum Figure: Int, ColumnProxy {
        /// The users that discovery has added or marked.
        case discovered = -1
        /// The sum of ``SkippedLists``.
        case skippedRelations = -2
        /// The users whose tasks a stop has withdrawn.
        case stoppedUsers = -3
        /// The run in which an operator has last added a seed.
        case lastSeedRun = -4
        /// See ``CrawlCounts/Reasons/reachedAgain``.
        case reachedAgain = -5
    }

    static let secondsPerDay: Int = 86_400

    var flow = Flow() { didSet { if flow != oldValue { isFlowChanged = true } } }
    /// Whether a ``ListReview`` is sending names.
    var isPaused: Bool = false
    /// When the ``CrawlWalk`` ends at the latest; `nil` if none is under way.
    private(set) var walkDeadline: Timestamp?
    private var isFlowChanged = false
    /// A cache of ``freshSince(in:)``.
    private var freshTimes: [ServiceName: Timestamp] = [:]
    private let context: ShardContext
    private let sql: StatementCache

    init(_ context: ShardContext, _ sql: StatementCache) throws {
        self.context = context
        self.sql = sql
        flow = try context.load("discovery") ?? Flow()
        let deadline: Timestamp? = try context.load("walk")
        walkDeadline = deadline == .never ? nil : deadline
    }

    func setWalkDeadline(_ deadline: Timestamp?) throws {
        walkDeadline = deadline
        try context.store("walk", deadline ?? Timestamp.never)
    }

    func flush() throws {
        guard isFlowChanged else { return }
        try context.store("discovery", flow)
        isFlowChanged = false
    }

    // MARK: Next month's crawl

    /// The service's crawl reads a list again if that is older than this.
    func freshSince(in service: ServiceName) throws -> Timestamp {
        if let known = freshTimes[service] { return known }
        let time: Timestamp = try context.load("freshSince/\(service)") ?? .never
        freshTimes[service] = time
        return time
    }

    func setFreshSince(_ time: Timestamp, in service: ServiceName) throws {
        freshTimes[service] = time
        try context.store("freshSince/\(service)", time)
    }

    // MARK: Budgets

    /// What is left of today's budget. Days begin at midnight UTC.
    func budgetLeft(of service: ServiceName) throws -> Int { try left(after: usedToday(by: service), of: service) }

    /// Takes as much of `count` as today's budget allows, and returns that number.
    func spend(_ count: Int, of service: ServiceName) throws -> Int {
        let used = try usedToday(by: service)
        let allowed = min(count, left(after: used, of: service))
        try sql.run(
            "REPLACE INTO discovery_budgets VALUES(?, ?, ?)", service, Self.day(of: context.now), used + allowed)
        return allowed
    }

    private func usedToday(by service: ServiceName) throws -> Int {
        let day = Self.day(of: context.now)
        return try sql.first("SELECT used FROM discovery_budgets WHERE service = ? AND day = ?", service, day) {
            try $0.count(0)
        } ?? 0
    }

    private func left(after used: Int, of service: ServiceName) -> Int {
        max(0, (context.service(service)?.settings.dailyBudget ?? 0) - used)
    }

    /// A negative count charges the budget, also beyond its end.
    func refund(_ count: Int64, to service: ServiceName) throws {
        try sql.run(
            "UPDATE discovery_budgets SET used = max(0, used - ?) WHERE service = ? AND day = ?", count, service,
            Self.day(of: context.now))
    }

    static func day(of time: Timestamp) -> Int64 { time.milliseconds / 1000 / Int64(secondsPerDay) }

    // MARK: What was left out

    func addStop(_ reason: DiscoveryStop, count: Int, to list: ListID) throws {
        try sql.run(
            "INSERT INTO discovery_stops VALUES(?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET count = count + excluded.count",
            list.owner, list.number, reason, context.now, count)
    }

    /// Removes the record that entries of the list were left out for this reason. Returns whether there was one.
    @discardableResult
    func liftStop(_ reason: DiscoveryStop, of list: ListID, _ service: ServiceName) throws -> Bool {
        let count = try removeStop(reason, from: list)
        if count > 0 { try add(-count, leftOutFor: reason, of: service) }
        return count > 0
    }

    /// Returns the count that the stop had; 0 if there was none.
    private func removeStop(_ reason: DiscoveryStop, from list: ListID) throws -> Int {
        try sql.all(
            "DELETE FROM discovery_stops WHERE owner = ? AND list = ? AND reason = ? RETURNING count", list.owner,
            list.number, reason
        ) { try $0.count(0) }.first ?? 0
    }

    func hasStop(_ reason: DiscoveryStop, on list: ListID) throws -> Bool {
        try sql.exists(
            "SELECT 1 FROM discovery_stops WHERE owner = ? AND list = ? AND reason = ?", list.owner, list.number, reason
        )
    }

    func deleteStops(of owner: OwnerID) throws { try sql.run("DELETE FROM discovery_stops WHERE owner = ?", owner) }

    func stops(of owner: OwnerID) throws -> [(list: ListID, reason: DiscoveryStop, at: Timestamp, count: Int)] {
        try sql.all("SELECT list, reason, at, count FROM discovery_stops WHERE owner = ? ORDER BY list, reason", owner)
        {
            try (ListID(owner: owner, number: $0.count(0)), $0[1], $0[2], $0.count(3))
        }
    }

    // MARK: Totals

    func add(_ count: Int, leftOutFor reason: DiscoveryStop, of service: ServiceName) throws {
        try add(count, toTotal: Int(reason.rawValue), of: service)
    }

    func add(_ count: Int, to figure: Figure, of service: ServiceName) throws {
        try add(count, toTotal: figure.rawValue, of: service)
    }

    func set(_ figure: Figure, to value: Int, of service: ServiceName) throws {
        try sql.run("REPLACE INTO discovery_totals VALUES(?, ?, ?)", service.text, figure, value)
    }

    private func add(_ count: Int, toTotal reason: Int, of service: ServiceName) throws {
        try sql.run(
            "INSERT INTO discovery_totals VALUES(?, ?, ?) ON CONFLICT DO UPDATE SET count = count + excluded.count",
            service.text, reason, count)
    }

    func totals(of service: ServiceName) throws -> DiscoveryCounts {
        var totals = DiscoveryCounts()
        var crawl = CrawlCounts()
        if context.version.includes(.taskReasons) { crawl.reasons = CrawlCounts.Reasons() }
        try sql.forEach("SELECT reason, count FROM discovery_totals WHERE service = ?", service) { row in
            switch Figure(rawValue: try row[0]) {
            case .discovered: totals.discovered = try row[1]
            case .skippedRelations: totals.skippedRelations = try row[1]
            case .stoppedUsers: crawl.stopped = try row.count(1)
            case .lastSeedRun: crawl.lastSeedRun = try row.count(1)
            case .reachedAgain: crawl.reasons?.reachedAgain = try row.count(1)
            case nil: try totals[row[0]] = row[1]
            }
        }
        if context.version.includes(.discoveryPasses) { totals.crawl = crawl }
        return totals
    }
}

extension DiscoveryStop: ColumnProxy {}
