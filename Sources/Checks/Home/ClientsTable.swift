import ShardStore

/// The clients of a home shard. Changes that come with every lease are cached until the next commit. A change of status
/// is written immediately.
final class ClientsTable {
    private var cache: [ClientID: HomeClient] = [:]
    private var changed: Set<ClientID> = []
    private let upsert: Statement
    private let byID: Statement
    private let after: Statement
    private let byState: Statement
    private let ending: Statement

    static let tables = """
        CREATE TABLE clients(
            id INTEGER PRIMARY KEY, state INTEGER NOT NULL, record BLOB NOT NULL
        ) STRICT;
        """

    init(_ connection: Connection) throws {
        upsert = try connection.prepare(
            "INSERT INTO clients VALUES(?1, ?2, ?3) ON CONFLICT(id) DO UPDATE SET state = ?2, record = ?3")
        byID = try connection.prepare("SELECT state, record FROM clients WHERE id = ?1")
        after = try connection.prepare("SELECT id, state, record FROM clients WHERE id > ?1 ORDER BY id LIMIT ?2")
        byState = try connection.prepare("SELECT state, count(*) FROM clients GROUP BY state ORDER BY state")
        ending = try connection.prepare("SELECT id FROM clients WHERE state = 3 ORDER BY id")
    }

    /// The client, if it ever registered.
    func find(_ id: ClientID) throws -> HomeClient? {
        if let client = cache[id] { return client }
        byID.bind(1, Int64(bitPattern: id.rawValue))
        guard try byID.next() else { return nil }
        defer { byID.reset() }
        let client = try HomeClient(id: id, status: byID.int(0), record: byID.blob(1))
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
        upsert.bind(1, Int64(bitPattern: client.id.rawValue))
        upsert.bind(2, client.status.rawValue)
        upsert.bind(3, record: client)
        try upsert.run()
    }

    /// Up to `limit` clients after `id`, in the order of the stored ids.
    func list(after id: UInt64?, limit: Int) throws -> [HomeClient] {
        // Ids are stored and compared as signed numbers, so those from 2^63 come first.
        after.bind(1, id.map { Int64(bitPattern: $0) } ?? Int64.min)
        after.bind(2, limit)
        var clients: [HomeClient] = []
        while try after.next() {
            let id = ClientID(rawValue: UInt64(bitPattern: after.int(0)))
            clients.append(try cache[id] ?? HomeClient(id: id, status: after.int(1), record: after.blob(2)))
        }
        return clients
    }

    /// The number of clients in each status.
    func counts() throws -> [HomeClient.Status: Int] {
        var counts: [HomeClient.Status: Int] = [:]
        while try byState.next() {
            if let status = HomeClient.Status(rawValue: byState.int(0)) { counts[status] = Int(byState.int(1)) }
        }
        return counts
    }

    /// The clients that are being unregistered.
    func endingClients() throws -> [ClientID] {
        var ids: [ClientID] = []
        while try ending.next() { ids.append(ClientID(rawValue: UInt64(bitPattern: ending.int(0)))) }
        return ids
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
