import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// The names that wait for budget in ``OldLogDiscovery``.
final class OldLogCandidates {
    /// A user that would be added or marked, and waits for the budget.
    struct Candidate {
        /// `nil`: deleted meanwhile.
        var user: UserReference?
        var depth: Int
        var source: ShardID
        var origin: GraphEvent.Origin
    }

    static let table: String = """
        CREATE TABLE discovery_candidates(
            id INTEGER PRIMARY KEY, name TEXT, service TEXT NOT NULL, account TEXT, depth INTEGER NOT NULL,
            source INTEGER NOT NULL, origin BLOB NOT NULL, UNIQUE(name, service)
        ) STRICT;
        """

    /// The claims of the current log entry, which are sent at its end.
    private var claims: [GraphEvent.BudgetClaim] = []
    private let sql: StatementCache

    init(_ sql: StatementCache) { self.sql = sql }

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

    func forgetAll() throws { try sql.run("DELETE FROM discovery_candidates") }

    /// One claim for each candidate that waits.
    func claimsOfCandidates() throws -> [GraphEvent.BudgetClaim] {
        try sql.all("SELECT service, id FROM discovery_candidates ORDER BY id") {
            try GraphEvent.BudgetClaim(service: $0[0], first: $0[1], count: 1)
        }
    }

    /// Keeps a claim for the end of the log entry. Consecutive candidates share one.
    func gather(_ claim: GraphEvent.BudgetClaim) {
        if let last = claims.last, last.service == claim.service, last.first + last.count == claim.first {
            claims[claims.count - 1].count += claim.count
        } else {
            claims.append(claim)
        }
    }

    func takeClaims() -> [GraphEvent.BudgetClaim] { exchange(&claims, with: []) }
}
