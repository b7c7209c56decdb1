import Coding
import ShardStore

/// The slots opened under each `Idempotency-Key`. A key is kept for 24 hours, or longer while one of its slots is open.
/// Only a client's newest ``Limits/keysPerClient`` keys are kept.
final class KeysTable {
    struct Row {
        var body: [UInt8]
        var at: Timestamp
        var slots: [SlotID]
    }

    private let upsert: Statement
    private let select: Statement
    private let delete: Statement
    private let old: Statement
    private let oldest: Statement
    private let surplus: Statement
    private var earliest = Earliest()

    static let tables = """
        CREATE TABLE keys(
            client INTEGER NOT NULL, key TEXT NOT NULL, body BLOB NOT NULL, at INTEGER NOT NULL, slots BLOB NOT NULL,
            PRIMARY KEY(client, key)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX keys_by_age ON keys(at);
        """

    init(_ connection: Connection) throws {
        upsert = try connection.prepare(
            "INSERT INTO keys VALUES(?1, ?2, ?3, ?4, ?5) ON CONFLICT(client, key) DO UPDATE SET body = ?3, at = ?4, slots = ?5"
        )
        select = try connection.prepare("SELECT body, at, slots FROM keys WHERE client = ?1 AND key = ?2")
        delete = try connection.prepare("DELETE FROM keys WHERE client = ?1 AND key = ?2")
        old = try connection.prepare(
            "SELECT client, key, slots FROM keys WHERE at <= ?1 ORDER BY at, client, key LIMIT ?2")
        oldest = try connection.prepare("SELECT min(at) FROM keys")
        surplus = try connection.prepare(
            "SELECT key, slots FROM keys WHERE client = ?1 ORDER BY at DESC, key LIMIT -1 OFFSET ?2")
    }

    func find(_ key: String, of client: ClientID) throws -> Row? {
        select.bind(1, Int64(bitPattern: client.rawValue))
        select.bind(2, key)
        guard try select.next() else { return nil }
        defer { select.reset() }
        return Row(
            body: select.blob(0), at: Timestamp(milliseconds: select.int(1)),
            slots: try [SlotID](encodedRows: select.blob(2)))
    }

    func save(_ row: Row, _ key: String, of client: ClientID) throws {
        upsert.bind(1, Int64(bitPattern: client.rawValue))
        upsert.bind(2, key)
        upsert.bind(3, row.body)
        upsert.bind(4, row.at.milliseconds)
        upsert.bind(5, row.slots.encodedRows())
        try upsert.run()
        earliest.note(row.at)
    }

    func oldestKey() throws -> Timestamp? {
        try earliest.value {
            guard try oldest.next() else { return nil }
            defer { oldest.reset() }
            return oldest.optionalInt(0).map(Timestamp.init(milliseconds:))
        }
    }

    /// Deletes keys created up to `moment`, except those with an open slot.
    func purge(before moment: Timestamp, limit: Int, isOpen: (SlotID) throws -> Bool) throws {
        old.bind(1, moment.milliseconds)
        old.bind(2, limit)
        var found: [(client: Int64, key: String, slots: [SlotID])] = []
        while try old.next() { found.append((old.int(0), old.text(1), try [SlotID](encodedRows: old.blob(2)))) }
        for row in found where try !row.slots.contains(where: isOpen) {
            delete.bind(1, row.client)
            delete.bind(2, row.key)
            try delete.run()
        }
        earliest.forget()
    }

    /// Deletes the client's oldest keys above the limit and returns their slots. O(keys of the client).
    func shorten(_ client: ClientID) throws -> [SlotID] {
        surplus.bind(1, Int64(bitPattern: client.rawValue))
        surplus.bind(2, Limits.keysPerClient)
        var found: [(key: String, slots: [SlotID])] = []
        while try surplus.next() { found.append((surplus.text(0), try [SlotID](encodedRows: surplus.blob(1)))) }
        for row in found {
            delete.bind(1, Int64(bitPattern: client.rawValue))
            delete.bind(2, row.key)
            try delete.run()
        }
        if !found.isEmpty { earliest.forget() }
        return found.flatMap { $0.slots }
    }
}
