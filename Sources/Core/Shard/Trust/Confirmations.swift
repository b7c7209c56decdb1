import Coding
import ShardMessages
import ShardStore
import TrustRules
import Values

/// Stores the network of each sampled lease, and the voters of each held bucket.
final class Confirmations {
    static let tables = """
        CREATE TABLE lease_networks(
            service TEXT NOT NULL, lease INTEGER NOT NULL, client INTEGER NOT NULL, network INTEGER NOT NULL,
            PRIMARY KEY(service, lease)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE held_buckets(first INTEGER PRIMARY KEY, voters BLOB NOT NULL) STRICT;
        """

    /// By the first task of the held bucket.
    private(set) var voters: [TaskKey: Voters] = [:]
    /// The held buckets that have the results of only one client.
    private var alone: [ClientID: [TaskKey]] = [:]
    private let sql: StatementCache

    init(_ sql: StatementCache) throws {
        self.sql = sql
        try sql.forEach("SELECT first, voters FROM held_buckets") { try voters[$0[0]] = $0.record(1) as Voters }
        for (bucket, found) in voters where found.all.count == 1 {
            alone[found.all[0].client, default: []].append(bucket)
        }
    }

    func setNetwork(_ network: Source, of lease: Lease, in service: ServiceName) throws {
        try sql.run("INSERT INTO lease_networks VALUES(?, ?, ?, ?)", service, lease.number, lease.client, network)
    }

    /// `nil` for a lease that was granted without sampling.
    func network(of lease: Lease, in service: ServiceName) throws -> Source? {
        try sql.value("SELECT network FROM lease_networks WHERE service = ? AND lease = ?", service, lease.number)
    }

    /// How many clients that may confirm each other have had leases lately, up to ``TrustLimits/countedCrew``. The stricter rules
    /// against collusion need a crowd: they would stall a few volunteers.
    ///
    /// - Parameter crew: the clients of the whole cluster. They are taken to share networks as much as those seen here.
    func independentClients(in service: Service, crew: Int) throws -> Int {
        var clients: Set<Int64> = []
        var networks: Set<Int64> = []
        var independent = 0
        let crowd: Int? = try sql.scan(
            "SELECT client, network FROM lease_networks WHERE service = ? ORDER BY lease DESC LIMIT ?", service.name,
            Limits.recentLeases
        ) { row in
            clients.insert(try row[0])
            networks.insert(try row[1])
            independent = service.settings.distinctNetworks ? min(clients.count, networks.count) : clients.count
            return independent < TrustLimits.manyIndependent ? nil : independent
        }
        return crowd ?? min(TrustLimits.manyIndependent, max(independent, crew * independent / max(1, clients.count)))
    }

    func add(_ found: Voters, of bucket: TaskKey) throws {
        try sql.run("INSERT INTO held_buckets VALUES(?, ?)", bucket, found.encoded())
        voters[bucket] = found
        if found.all.count == 1 { alone[found.all[0].client, default: []].append(bucket) }
    }

    /// The held buckets on which only this client has reported, in no order.
    func buckets(ofOnly client: ClientID) -> [TaskKey] { alone[client] ?? [] }

    func makeSpotCheck(_ bucket: TaskKey) throws { try update(bucket) { $0.isSpotCheck = true } }

    func sampleTaken(from bucket: TaskKey) throws { try update(bucket) { $0.hasOpenSample = true } }

    /// Somebody has reported on results of this client.
    func sampleReturned(of client: ClientID) throws {
        for bucket in buckets(ofOnly: client).sorted() where voters[bucket]?.hasOpenSample == true {
            try update(bucket) { $0.hasOpenSample = false }
        }
    }

    /// Nothing happens if the bucket is closed.
    private func update(_ bucket: TaskKey, _ change: (inout Voters) -> Void) throws {
        guard var changed = voters[bucket] else { return }
        change(&changed)
        try sql.run("UPDATE held_buckets SET voters = ? WHERE first = ?", changed.encoded(), bucket)
        voters[bucket] = changed
    }

    func bucketClosed(_ bucket: TaskKey) throws {
        guard let closed = voters.removeValue(forKey: bucket) else { return }
        if closed.all.count == 1, case let client = closed.all[0].client {
            let left: [TaskKey] = buckets(ofOnly: client).filter { $0 != bucket }
            alone[client] = left.isEmpty ? nil : left
        }
        try sql.run("DELETE FROM held_buckets WHERE first = ?", bucket)
    }
}
