import ShardStore
import Values

/// Lease ids that will never be granted here, because no bucket was found or they were fenced or cancelled. Each is
/// kept until after its grant order has expired.
final class Refusals {
    /// The raw values are stored: add cases, never renumber them.
    enum Kind: Int64, ColumnProxy { case none = 1, fenced = 2, cancelled = 3 }

    private let sql: StatementCache
    private var earliest = Earliest()

    init(_ sql: StatementCache) { self.sql = sql }

    /// Refuses an id. Its retention starts `at`: now, or the grant order's expiry if that is later.
    func add(_ lease: LeaseID, _ kind: Kind, at: Timestamp) throws {
        try sql.run("INSERT INTO refusals VALUES(?, ?, ?) ON CONFLICT DO NOTHING", lease, kind, at)
        earliest.note(at)
    }

    /// Starts the retention of every id again.
    func keepAll(from time: Timestamp) throws {
        try sql.run("UPDATE refusals SET at = max(at, ?)", time)
        earliest.forget()
    }

    func contains(_ lease: LeaseID) throws -> Bool { try sql.exists("SELECT 1 FROM refusals WHERE id = ?", lease) }

    func purge(before: Timestamp, limit: Int) throws {
        try sql.run(
            "DELETE FROM refusals WHERE id IN (SELECT id FROM refusals WHERE at <= ? ORDER BY at, id LIMIT ?)", before,
            limit)
        earliest.forget()
    }

    func oldest() throws -> Timestamp? { try earliest.value { try sql.value("SELECT min(at) FROM refusals") } }
}
