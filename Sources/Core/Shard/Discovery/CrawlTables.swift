import ShardMessages
import ShardStore
import Values

/// The rows behind ``CrawlPaths``, and the users that a stop has withdrawn. A crawl that feeds only itself, and was never stopped or continued, has none.
final class CrawlTables {
    /// The `source` of a seed's path is empty. A user is *parked* if a service has found it and paid for it from its budget,
    /// but it lacks its tasks: a stop has withdrawn them, or `discoverFor` named no service.
    static let tables: String = """
        CREATE TABLE crawl_paths(
            owner INTEGER NOT NULL, source TEXT NOT NULL, run INTEGER NOT NULL, depth INTEGER NOT NULL,
            PRIMARY KEY(owner, source)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE parked_users(
            uid INTEGER NOT NULL, source TEXT NOT NULL, stopped INTEGER NOT NULL, PRIMARY KEY(uid, source)
        ) STRICT, WITHOUT ROWID;
        """

    private let sql: StatementCache
    private let ledger: DiscoveryLedger
    /// These two save statements, and decide nothing.
    private var mayHavePaths: Bool
    private var mayHaveParkedUsers: Bool

    init(_ sql: StatementCache, ledger: DiscoveryLedger) throws {
        self.sql = sql
        self.ledger = ledger
        mayHavePaths = try sql.exists("SELECT 1 FROM crawl_paths")
        mayHaveParkedUsers = try sql.exists("SELECT 1 FROM parked_users")
    }

    // MARK: Paths

    func paths(of owner: OwnerID) throws -> [CrawlPath] {
        guard mayHavePaths else { return [] }
        return try sql.all("SELECT source, run, depth FROM crawl_paths WHERE owner = ? ORDER BY source", owner) { row in
            let source = try row.column(0).bytes.isEmpty ? nil : row[0] as ServiceName
            return try CrawlPath(source: source, run: row.count(1), depth: row.count(2))
        }
    }

    func setPaths(_ paths: [CrawlPath], of owner: OwnerID) throws {
        if mayHavePaths { try sql.run("DELETE FROM crawl_paths WHERE owner = ?", owner) }
        for path in paths {
            try sql.run(
                "INSERT INTO crawl_paths VALUES(?, ?, ?, ?)", owner, path.source?.text ?? "", path.run, path.depth)
            mayHavePaths = true
        }
    }

    // MARK: Parked users

    func isParked(_ uid: Int64, by source: ServiceName) throws -> Bool {
        try mayHaveParkedUsers && sql.exists("SELECT 1 FROM parked_users WHERE uid = ? AND source = ?", uid, source)
    }

    func park(_ uid: Int64, by source: ServiceName, isStopped: Bool) throws {
        try unpark(uid, by: source)
        try sql.run("INSERT INTO parked_users VALUES(?, ?, ?)", uid, source, isStopped)
        mayHaveParkedUsers = true
        if isStopped { try ledger.add(1, to: .stoppedUsers, of: source) }
    }

    /// - Parameter source: `nil` for all services.
    func unpark(_ uid: Int64, by source: ServiceName?) throws {
        guard mayHaveParkedUsers else { return }
        let rows: [(source: ServiceName, isStopped: Bool)] = try sql.all(
            "DELETE FROM parked_users WHERE uid = ? AND source = ifnull(?, source) RETURNING source, stopped", uid,
            source
        ) { try ($0[0], $0[1]) }
        for row in rows where row.isStopped { try ledger.add(-1, to: .stoppedUsers, of: row.source) }
    }
}
