import Coding
import ShardMessages
import ShardStore
import Values

/// The clients of a home shard. Changes that come with every lease are cached until the next commit. A change of status
/// is written immediately.
final class ClientsTable {
    private var cache: [ClientID: HomeClient] = [:]
    private var changed: Set<ClientID> = []
    private let sql: StatementCache

    static let tables = """
        CREATE TABLE clients(
            id INTEGER PRIMARY KEY, state INTEGER NOT NULL, record BLOB NOT NULL
        ) STRICT;
        """

    static let namesTable: String = "CREATE TABLE display_names(client INTEGER PRIMARY KEY, name TEXT NOT NULL) STRICT;"

    init(_ sql: StatementCache) { self.sql = sql }

    /// The client, if it ever registered.
    func find(_ id: ClientID) throws -> HomeClient? {
        if let client = cache[id] { return client }
        let client: HomeClient? = try sql.first("SELECT state, record FROM clients WHERE id = ?", id) {
            try HomeClient(id: id, status: $0[0], record: $0[1])
        }
        cache[id] = client
        return client
    }

    /// Saves a client. A new client or a changed status is written to the table before this returns.
    func save(_ client: HomeClient) throws {
        let known = cache.updateValue(client, forKey: client.id)
        if let known, known.status == client.status {
            changed.insert(client.id)
        } else {
            try write(client)
        }
    }

    private func write(_ client: HomeClient) throws {
        try sql.run(
            "INSERT INTO clients VALUES(?1, ?2, ?3) ON CONFLICT(id) DO UPDATE SET state = ?2, record = ?3", client.id,
            client.status, client.encoded())
    }

    func displayName(of id: ClientID) throws -> String? {
        try sql.value("SELECT name FROM display_names WHERE client = ? AND name != ''", id)
    }

    func setDisplayName(_ name: String, of id: ClientID) throws {
        try sql.run("REPLACE INTO display_names VALUES(?, ?)", id, name)
    }

    /// Up to `limit` clients after `id`, in the order of the stored ids.
    func list(after id: UInt64?, limit: Int) throws -> [HomeClient] {
        try sql.all(
            "SELECT id, state, record FROM clients WHERE id > ? ORDER BY id LIMIT ?", Self.storedID(id), limit,
            read: client)
    }

    /// The same without those whose status is `active`.
    func listInactive(after id: UInt64?, limit: Int) throws -> [HomeClient] {
        try sql.all(
            "SELECT id, state, record FROM clients WHERE id > ? AND state != ? ORDER BY id LIMIT ?", Self.storedID(id),
            HomeClient.Status.active, limit, read: client)
    }

    private func client(in row: StoredRow) throws -> HomeClient {
        let id: ClientID = try row[0]
        return try cache[id] ?? HomeClient(id: id, status: row[1], record: row[2])
    }

    /// Ids are stored and compared as signed numbers, so those from 2^63 come first. `nil` stands before them all.
    static func storedID(_ id: UInt64?) -> Int64 { id.map { Int64(bitPattern: $0) } ?? Int64.min }

    /// The number of clients in each status.
    func counts() throws -> [HomeClient.Status: Int] {
        var counts: [HomeClient.Status: Int] = [:]
        try sql.forEach("SELECT state, count(*) FROM clients GROUP BY state ORDER BY state") {
            try counts[$0[0]] = $0.count(1)
        }
        return counts
    }

    /// The throttles that are in force at `now`.
    func throttles(at now: Timestamp) throws -> [Restriction] {
        let ids: [ClientID] = try sql.all(
            "SELECT id FROM clients WHERE state = ? ORDER BY id", HomeClient.Status.throttled
        ) {
            try $0[0]
        }
        let throttles: [Restriction] = try ids.compactMap { id in
            guard let until = try find(id)?.throttledUntil, until > now else { return nil }
            return Restriction(client: id, service: nil, users: 0, until: until)
        }
        return Array(throttles.prefix(Restriction.mostReported))
    }

    /// The clients that are being unregistered.
    func endingClients() throws -> [ClientID] {
        try sql.all("SELECT id FROM clients WHERE state = 3 ORDER BY id") { try $0[0] }
    }

    /// Writes pending changes in id order.
    func flush() throws {
        for id in changed.sorted() {
            if let client = cache[id] { try write(client) }
        }
        changed = []
        if cache.count > Limits.rememberedClients { cache = [:] }
    }
}
