import Coding
import ShardStore

/// The clients that have reported on the users of a held bucket.
struct Voters: Hashable, PackedRecord {
    struct Voter: Hashable, PackedRecord {
        var client: ClientID
        /// Where it asked from; `nil` if that is unknown, or if its result needs no confirmation.
        var network: Source?

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(client: coder.next(\.client), network: coder.next(\.network))
        }
    }

    var all: [Voter]
    /// Whether they disagree, or several of their results are conditional.
    var isDisputed: Bool

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(all: coder.next(\.all), isDisputed: coder.next(\.isDisputed))
    }
}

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
    private let insertNetwork: Statement
    private let selectNetwork: Statement
    private let recent: Statement
    private let insertVoters: Statement
    private let deleteVoters: Statement

    init(_ connection: Connection) throws {
        insertNetwork = try connection.prepare("INSERT INTO lease_networks VALUES(?1, ?2, ?3, ?4)")
        selectNetwork = try connection.prepare("SELECT network FROM lease_networks WHERE service = ?1 AND lease = ?2")
        recent = try connection.prepare(
            "SELECT client, network FROM lease_networks WHERE service = ?1 ORDER BY lease DESC LIMIT ?2")
        insertVoters = try connection.prepare("INSERT INTO held_buckets VALUES(?1, ?2)")
        deleteVoters = try connection.prepare("DELETE FROM held_buckets WHERE first = ?1")
        let all = try connection.prepare("SELECT first, voters FROM held_buckets")
        while try all.next() { voters[TaskKey(rawValue: all.int(0))] = try Voters(encoded: all.blob(1)) }
    }

    func setNetwork(_ network: Source, of lease: Lease, in service: ServiceName) throws {
        insertNetwork.bind(1, service.text)
        insertNetwork.bind(2, lease.number)
        insertNetwork.bind(3, Int64(bitPattern: lease.client.rawValue))
        insertNetwork.bind(4, Int64(bitPattern: network.rawValue))
        try insertNetwork.run()
    }

    /// `nil` for a lease that was granted without sampling.
    func network(of lease: Lease, in service: ServiceName) throws -> Source? {
        selectNetwork.bind(1, service.text)
        selectNetwork.bind(2, lease.number)
        guard try selectNetwork.next() else { return nil }
        defer { selectNetwork.reset() }
        return Source(rawValue: UInt64(bitPattern: selectNetwork.int(0)))
    }

    /// How many clients that may confirm each other have had leases lately, up to ``Limits/crowd``. The stricter rules
    /// against collusion need a crowd: they would stall a few volunteers.
    func independentClients(in service: Service) throws -> Int {
        recent.bind(1, service.name.text)
        recent.bind(2, Limits.recentLeases)
        defer { recent.reset() }
        var clients: Set<Int64> = []
        var networks: Set<Int64> = []
        var voices = 0
        while voices < Limits.crowd, try recent.next() {
            clients.insert(recent.int(0))
            networks.insert(recent.int(1))
            voices = service.settings.distinctNetworks ? min(clients.count, networks.count) : clients.count
        }
        return voices
    }

    func add(_ found: Voters, of bucket: TaskKey) throws {
        insertVoters.bind(1, bucket.rawValue)
        insertVoters.bind(2, record: found)
        try insertVoters.run()
        voters[bucket] = found
    }

    func bucketClosed(_ bucket: TaskKey) throws {
        guard voters.removeValue(forKey: bucket) != nil else { return }
        deleteVoters.bind(1, bucket.rawValue)
        try deleteVoters.run()
    }
}
