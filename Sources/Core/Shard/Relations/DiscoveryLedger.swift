import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// The stored state of discovery: what is under way, the budgets, and what was left out.
final class DiscoveryLedger {
    /// Controls when this shard sends names to others.
    struct Flow: Equatable, PackedRecord {
        /// Names that were sent and are not settled.
        var inFlight = 0
        /// When the waiting lists are followed.
        var due: Timestamp?
        /// The day on which the lists that the budget has stopped were last taken up.
        var resumedDay: Int?

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(inFlight: coder.next(\.inFlight), due: coder.next(\.due), resumedDay: coder.trailing(\.resumedDay))
        }
    }

    /// A user that would be added or marked, and waits for the budget.
    struct Candidate {
        /// `nil`: deleted meanwhile.
        var user: UserReference?
        var depth: Int
        var source: ShardID
        var origin: GraphEvent.Origin
    }

    static let tables = """
        CREATE TABLE discovery_candidates(
            id INTEGER PRIMARY KEY, name TEXT, service TEXT NOT NULL, account TEXT, depth INTEGER NOT NULL,
            source INTEGER NOT NULL, origin BLOB NOT NULL, UNIQUE(name, service)
        ) STRICT;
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

    /// The shard that keeps the budgets of the whole cluster.
    static let budgetShard = ShardID(index: 0)
    /// The `reason` in the total of discovered users.
    private static let noStop = -1
    /// The `reason` in the total of ``SkippedLists``.
    private static let skipped: Int = -2
    static let secondsPerDay: Int = 86_400

    var flow = Flow() { didSet { if flow != oldValue { isFlowChanged = true } } }
    /// Whether a ``ListReview`` is sending names.
    var isPaused: Bool = false
    private var isFlowChanged = false
    /// The claims of the current log entry, which are sent at its end.
    private var claims: [GraphEvent.BudgetClaim] = []
    private let context: ShardContext
    private let sql: StatementCache

    init(_ context: ShardContext, _ sql: StatementCache) throws {
        self.context = context
        self.sql = sql
        flow = try context.load("discovery") ?? Flow()
    }

    func flush() throws {
        guard isFlowChanged else { return }
        try context.store("discovery", flow)
        isFlowChanged = false
    }

    /// When the waiting lists are due, if that is in the future.
    var nextWakeUp: Timestamp? { flow.due.flatMap { $0 > context.now ? $0 : nil } }

    var maySend: Bool { !isPaused && nextWakeUp == nil && flow.inFlight < Limits.discoveryWindow }

    // MARK: Candidates

    func nextCandidateID() throws -> Int {
        try sql.value("SELECT max(id) + 1 FROM discovery_candidates") ?? 1
    }

    /// Adds a candidate under ``nextCandidateID()``. If the user waits already, only its depth may fall, and the result
    /// is `false`.
    func addCandidate(_ user: UserReference, of finding: GraphEvent.Finding, from source: ShardID) throws -> Bool {
        let (name, service) = (user.screenName.folded, finding.service.text)
        let added = try sql.run(
            "INSERT OR IGNORE INTO discovery_candidates VALUES(NULL, ?, ?, ?, ?, ?, ?)", name, service,
            user.accountID?.text ?? "", finding.depth, source.index, finding.origin.encoded())
        guard added == 0 else { return true }
        try sql.run(
            "UPDATE discovery_candidates SET depth = min(depth, ?) WHERE name = ? AND service = ?", finding.depth, name,
            service)
        return false
    }

    func takeCandidates(_ claim: GraphEvent.BudgetClaim) throws -> [Candidate] {
        let (first, end, service) = (claim.first, claim.first + claim.count, claim.service.text)
        let candidates = try sql.all(
            "SELECT * FROM discovery_candidates WHERE id >= ? AND id < ? AND service = ? ORDER BY id", first, end,
            service
        ) { row in
            let (name, index): (ScreenName?, Int) = try (row[1], row.count(5))
            try row.require(index < ShardID.valid.count, at: 5)
            // A missing account id is stored as empty text.
            let account: AccountID? = row.column(3).bytes.isEmpty ? nil : try row[3]
            return try Candidate(
                user: name.map { UserReference(screenName: $0, accountID: account) }, depth: row.count(4),
                source: ShardID(index: index), origin: row.record(6))
        }
        try sql.run("DELETE FROM discovery_candidates WHERE id >= ? AND id < ? AND service = ?", first, end, service)
        return candidates
    }

    func eraseCandidates(named name: ScreenName) throws {
        try sql.run("UPDATE discovery_candidates SET name = NULL, account = NULL WHERE name = ?", name.folded)
    }

    /// Forgets everything that waits for an answer from another shard.
    func forgetUnanswered() throws {
        try sql.run("DELETE FROM discovery_candidates")
        flow.inFlight = 0
    }

    /// One claim for each candidate that waits.
    func claimsOfCandidates() throws -> [GraphEvent.BudgetClaim] {
        try sql.all("SELECT service, id FROM discovery_candidates ORDER BY id") {
            try GraphEvent.BudgetClaim(service: $0[0], first: $0[1], count: 1)
        }
    }

    // MARK: Budgets

    /// Keeps a claim for the end of the log entry. Consecutive candidates share one.
    func gather(_ claim: GraphEvent.BudgetClaim) {
        if let last = claims.last, last.service == claim.service, last.first + last.count == claim.first {
            claims[claims.count - 1].count += claim.count
        } else {
            claims.append(claim)
        }
    }

    func takeClaims() -> [GraphEvent.BudgetClaim] { exchange(&claims, with: []) }

    /// Takes as much of the claim as today's budget allows, and returns that number. Days begin at midnight UTC.
    func spend(_ claim: GraphEvent.BudgetClaim) throws -> Int {
        let (service, day) = (claim.service.text, Self.day(of: context.now))
        let used =
            try sql.first("SELECT used FROM discovery_budgets WHERE service = ? AND day = ?", service, day) {
                try $0.count(0)
            } ?? 0
        let budget = context.service(claim.service)?.settings.dailyBudget ?? 0
        let allowed = min(claim.count, max(0, budget - used))
        try sql.run("REPLACE INTO discovery_budgets VALUES(?, ?, ?)", service, day, used + allowed)
        return allowed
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

    /// Returns the count that the stop had; 0 if there was none.
    func removeStop(_ reason: DiscoveryStop, from list: ListID) throws -> Int {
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

    func stops(of owner: OwnerID) throws -> [(reason: DiscoveryStop, at: Timestamp, count: Int)] {
        try sql.all("SELECT reason, at, count FROM discovery_stops WHERE owner = ? ORDER BY list, reason", owner) {
            try ($0[0], $0[1], $0.count(2))
        }
    }

    /// Counts entries that were left out, or discovered if `reason` is `nil`.
    func addToTotal(_ reason: DiscoveryStop?, count: Int, of service: ServiceName) throws {
        try add(count, toTotal: reason.map { Int($0.rawValue) } ?? Self.noStop, of: service)
    }

    func addSkipped(_ relations: Int, of service: ServiceName) throws {
        try add(relations, toTotal: Self.skipped, of: service)
    }

    private func add(_ count: Int, toTotal reason: Int, of service: ServiceName) throws {
        try sql.run(
            "INSERT INTO discovery_totals VALUES(?, ?, ?) ON CONFLICT DO UPDATE SET count = count + excluded.count",
            service.text, reason, count)
    }

    func totals(of service: ServiceName) throws -> DiscoveryCounts {
        var totals = DiscoveryCounts()
        try sql.forEach("SELECT reason, count FROM discovery_totals WHERE service = ?", service) { row in
            switch try row[0] as Int {
            case Self.noStop: totals.discovered = try row[1]
            case Self.skipped: totals.skippedRelations = try row[1]
            default: try totals[row[0]] = row[1]
            }
        }
        return totals
    }
}

extension DiscoveryStop: ColumnProxy {}
