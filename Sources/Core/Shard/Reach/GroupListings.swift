import ShardMessages
import ShardStore
import Values

/// Which sources of a dataset have listed an account. It has rows only for datasets with several, from state version
/// 10 on.
struct GroupListings {
    /// `seen` is the last reading of the source that has listed the account. `client` has reported at the time
    /// `reported` that the account is in it. They are NULL once another client has listed it too.
    static let table: String = """
        CREATE TABLE group_listings(
            uid INTEGER NOT NULL, dataset INTEGER NOT NULL, source INTEGER NOT NULL, seen INTEGER NOT NULL,
            client INTEGER, reported INTEGER, PRIMARY KEY(uid, dataset, source)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX group_listings_client ON group_listings(client, reported) WHERE client NOT NULL;
        """

    let context: ShardContext

    private var sql: StatementCache { context.sql }

    /// Notes that a reading has listed the account in the source with this key.
    func add(_ uid: Int64, to key: Int, in part: DatasetPart, reading: Timestamp, by client: ClientID) throws {
        if try !keys(of: uid, in: part).contains(key) {
            try sql.run(
                "DELETE FROM group_listings WHERE uid = ? AND dataset = ? AND source = ? AND seen < ?", uid, part.id,
                key, reading)
        }
        try sql.run(
            """
            INSERT INTO group_listings VALUES(?1, ?2, ?3, ?4, ?5, ?6) ON CONFLICT DO UPDATE
            SET seen = max(seen, ?4), client = iif(client = ?5, client, NULL), reported = iif(client = ?5, reported, NULL)
            """, uid, part.id, key, reading, client, context.now)
    }

    /// See ``PrivateFacts/groups``.
    func keys(of uid: Int64, in part: DatasetPart) throws -> [Int] {
        guard let group = part.terms?.group, group.areSeveral else { return [] }
        let listings: [(key: Int, seen: Timestamp)] = try sql.all(
            "SELECT source, seen FROM group_listings WHERE uid = ? AND dataset = ? ORDER BY source", uid, part.id
        ) { try ($0[0], $0[1]) }
        return listings.filter { key, seen in
            group.sources.contains { $0.key == key && $0.renewedAt ?? seen <= seen }
        }.map(\.key)
    }

    func copy(of uid: Int64, from old: DatasetID, to new: DatasetID) throws {
        guard context.version.includes(.contacts) else { return }
        try sql.run(
            """
            INSERT OR IGNORE INTO group_listings SELECT uid, ?3, source, seen, client, reported FROM group_listings
            WHERE uid = ?1 AND dataset = ?2
            """, uid, old, new)
    }

    func erase(_ uid: Int64, in id: DatasetID) throws {
        guard context.version.includes(.contacts) else { return }
        try sql.run("DELETE FROM group_listings WHERE uid = ? AND dataset = ?", uid, id)
    }

    /// Erases some of the listings that only this client has reported. Returns `false` if none were left.
    func eraseSome(of work: ClientWork) throws -> Bool {
        guard context.version.includes(.contacts) else { return false }
        let rows: [(uid: Int64, dataset: DatasetID, key: Int)] = try sql.all(
            """
            SELECT uid, dataset, source FROM group_listings WHERE client = ? AND reported >= ? AND reported < ?
            ORDER BY reported, uid, dataset, source LIMIT ?
            """, work.client, work.from?.milliseconds ?? Int64.min, work.to?.milliseconds ?? Int64.max,
            Limits.rowsPerEntry
        ) { try ($0[0], $0[1], $0[2]) }
        for (uid, id, key) in rows {
            try sql.run("DELETE FROM group_listings WHERE uid = ? AND dataset = ? AND source = ?", uid, id, key)
        }
        return !rows.isEmpty
    }
}
