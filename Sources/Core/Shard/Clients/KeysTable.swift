import Coding
import ShardMessages
import ShardStore
import Values

/// The slots opened under each `Idempotency-Key`. A key is kept for 24 hours, or longer while one of its slots is open.
/// Only a client's newest ``Limits/keysPerClient`` keys are kept.
final class KeysTable {
    struct Row {
        var body: [UInt8]
        var at: Timestamp
        var slots: [SlotID]
    }

    private let sql: StatementCache
    private var earliest = Earliest()

    static let tables = """
        CREATE TABLE keys(
            client INTEGER NOT NULL, key TEXT NOT NULL, body BLOB NOT NULL, at INTEGER NOT NULL, slots BLOB NOT NULL,
            PRIMARY KEY(client, key)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX keys_by_age ON keys(at);
        """

    init(_ sql: StatementCache) { self.sql = sql }

    func find(_ key: String, of client: ClientID) throws -> Row? {
        try sql.first("SELECT body, at, slots FROM keys WHERE client = ? AND key = ?", client, key) {
            try Row(body: $0[0], at: $0[1], slots: [SlotID](encodedRows: $0[2]))
        }
    }

    func save(_ row: Row, _ key: String, of client: ClientID) throws {
        try sql.run(
            """
            INSERT INTO keys VALUES(?1, ?2, ?3, ?4, ?5)
            ON CONFLICT(client, key) DO UPDATE SET body = ?3, at = ?4, slots = ?5
            """, client, key, row.body, row.at, row.slots.encodedRows())
        earliest.note(row.at)
    }

    func oldestKey() throws -> Timestamp? { try earliest.value { try sql.value("SELECT min(at) FROM keys") } }

    /// Deletes keys created up to `moment`, except those with an open slot.
    func purge(before moment: Timestamp, limit: Int, isOpen: (SlotID) throws -> Bool) throws {
        let found: [(client: ClientID, key: String, slots: [SlotID])] = try sql.all(
            "SELECT client, key, slots FROM keys WHERE at <= ? ORDER BY at, client, key LIMIT ?", moment, limit
        ) { try ($0[0], $0[1], [SlotID](encodedRows: $0[2])) }
        for row in found where try !row.slots.contains(where: isOpen) { try delete(row.key, of: row.client) }
        earliest.forget()
    }

    /// Deletes the client's oldest keys above the limit and returns their slots. O(keys of the client).
    func shorten(_ client: ClientID) throws -> [SlotID] {
        let found: [(key: String, slots: [SlotID])] = try sql.all(
            "SELECT key, slots FROM keys WHERE client = ? ORDER BY at DESC, key LIMIT -1 OFFSET ?", client,
            Limits.keysPerClient
        ) { try ($0[0], [SlotID](encodedRows: $0[1])) }
        for row in found { try delete(row.key, of: client) }
        if !found.isEmpty { earliest.forget() }
        return found.flatMap { $0.slots }
    }

    private func delete(_ key: String, of client: ClientID) throws {
        try sql.run("DELETE FROM keys WHERE client = ? AND key = ?", client, key)
    }
}
