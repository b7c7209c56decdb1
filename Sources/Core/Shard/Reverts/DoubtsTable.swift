import ShardStore
import Values

/// A task or an id that only reverted lists may have brought.
struct Doubt {
    let uid: Int64
    /// `nil` for the id.
    let target: ServiceName?
    let source: ServiceName
}

/// The doubts that ``Withdrawals`` has yet to settle.
final class DoubtsTable {
    /// `target` is the service of the task that is in doubt, or empty for the id. `source` is the service of the list.
    static let table: String = """
        CREATE TABLE doubts(
            uid INTEGER NOT NULL, target TEXT NOT NULL, revert INTEGER NOT NULL, source TEXT NOT NULL,
            PRIMARY KEY(uid, target, revert)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX doubts_revert ON doubts(revert);
        """

    /// It saves statements, and decides nothing.
    private(set) var isKnownToBeEmpty: Bool = false
    private let sql: StatementCache

    init(_ sql: StatementCache) throws {
        self.sql = sql
        try checkIfEmpty()
    }

    func checkIfEmpty() throws { isKnownToBeEmpty = try !sql.exists("SELECT 1 FROM doubts") }

    func add(_ uid: Int64, _ target: String, _ revert: Int64, _ source: ServiceName) throws {
        try sql.run("INSERT OR IGNORE INTO doubts VALUES(?, ?, ?, ?)", uid, target, revert, source)
        isKnownToBeEmpty = false
    }

    func first(_ count: Int, of revert: Int64) throws -> [Doubt] {
        try sql.all(
            "SELECT uid, target, source FROM doubts WHERE revert = ? ORDER BY uid, target LIMIT ?", revert, count,
            read: Self.doubt)
    }

    func all(about uid: Int64, in target: ServiceName, of revert: Int64) throws -> [Doubt] {
        try sql.all(
            "SELECT uid, target, source FROM doubts WHERE uid = ? AND target = ? AND revert = ?", uid, target, revert,
            read: Self.doubt)
    }

    func remove(_ doubt: Doubt, of revert: Int64) throws {
        try sql.run(
            "DELETE FROM doubts WHERE uid = ? AND target = ? AND revert = ?", doubt.uid, doubt.target?.text ?? "",
            revert)
    }

    func exist(about uid: Int64, includingID: Bool) throws -> Bool {
        try !isKnownToBeEmpty
            && sql.exists("SELECT 1 FROM doubts WHERE uid = ? AND (target != '' OR ?)", uid, includingID)
    }

    /// Removes the doubts about a user's tasks.
    func clear(_ uid: Int64, includingID: Bool) throws {
        guard !isKnownToBeEmpty else { return }
        try sql.run("DELETE FROM doubts WHERE uid = ? AND (target != '' OR ?)", uid, includingID)
    }

    /// Removes the doubts about a user's id.
    func clearID(of uid: Int64) throws {
        if !isKnownToBeEmpty { try sql.run("DELETE FROM doubts WHERE uid = ? AND target = ''", uid) }
    }

    private static func doubt(_ row: StoredRow) throws -> Doubt {
        try Doubt(uid: row[0], target: row.column(1).bytes.isEmpty ? nil : row[1] as ServiceName, source: row[2])
    }
}
