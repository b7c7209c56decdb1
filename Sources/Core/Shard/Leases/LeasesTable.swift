import HashRing
import ShardMessages
import ShardStore
import Values

/// All leases of a shard; the live ones in memory too.
final class LeasesTable {
    private(set) var live: [LeaseID: Lease] = [:]
    /// The leases that the current entry changed, in order.
    private var changed: [Lease] = []
    private let shard: ShardID
    private let queues: TaskQueues
    private let sql: StatementCache
    private var nextNumber: Int64

    init(_ sql: StatementCache, shard: ShardID, queues: TaskQueues) throws {
        self.sql = sql
        self.shard = shard
        self.queues = queues
        nextNumber = try sql.value("SELECT max(number) + 1 FROM leases") ?? 1
        for lease in try sql.all("SELECT * FROM leases WHERE state = 1 ORDER BY number", read: lease) {
            live[lease.id] = lease
        }
    }

    /// Adds a lease; its number is set here.
    func add(_ lease: Lease) throws -> Lease {
        var lease = lease
        lease.number = nextNumber
        nextNumber += 1
        try sql.run(
            "INSERT INTO leases VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", lease.number,
            Self.bytes(lease.id), lease.first, lease.count, lease.client, lease.secret, lease.home, lease.slot,
            lease.granted, lease.deadline, lease.ended, lease.dead, lease.state, lease.attempt, lease.userCount,
            lease.reported, lease.positions,
            (lease.isProven ? 1 : 0) | (lease.isByID ? 2 : 0) | (lease.seconds ?? 0) << 2)
        live[lease.id] = lease
        changed.append(lease)
        return lease
    }

    func save(_ lease: Lease) throws {
        try sql.run(
            "UPDATE leases SET deadline = ?, ended = ?, dead = ?, state = ?, reported = ? WHERE number = ?",
            lease.deadline, lease.ended, lease.dead, lease.state, lease.reported, lease.number)
        live[lease.id] = lease.state == .live ? lease : nil
        changed.append(lease)
    }

    /// Reports every live lease as changed, in grant order.
    func noteAllLive() { changed += live.values.sorted { $0.number < $1.number } }

    func takeChanged() -> [Lease] {
        defer { changed = [] }
        return changed
    }

    func find(_ id: LeaseID) throws -> Lease? {
        if let lease = live[id] { return lease }
        guard id.shard == shard else { return nil }
        return try sql.first("SELECT * FROM leases WHERE id = ?", Self.bytes(id), read: lease)
    }

    /// The lease that another row names. No lease is ever deleted.
    func lease(numbered number: Int64) throws -> Lease {
        guard let lease = try sql.first("SELECT * FROM leases WHERE number = ?", number, read: lease) else {
            throw sql.damage("lease \(number) is missing in `leases`")
        }
        return lease
    }

    /// The client's first lease after the one with this number.
    func next(of client: ClientID, after number: Int64) throws -> Lease? {
        try sql.first(
            "SELECT * FROM leases WHERE client = ? AND number > ? ORDER BY number LIMIT 1", client, number, read: lease)
    }

    /// Every lease that a task was ever in, in order.
    func leases(covering key: TaskKey) throws -> [Lease] {
        let lowest: TaskKey = max(TaskKey(queue: key.queue, number: 0), key.advanced(by: -Limits.bucketPositions))
        return try sql.all(
            "SELECT * FROM leases WHERE first BETWEEN ?1 AND ?2 AND first + count > ?2 ORDER BY number", lowest, key,
            read: lease)
    }

    func newest(_ count: Int) throws -> [Lease] {
        try sql.all("SELECT * FROM leases ORDER BY number DESC LIMIT ?", count, read: lease)
    }

    var lastNumber: Int64 { nextNumber - 1 }

    /// The live lease of a bucket.
    func live(on first: TaskKey) -> Lease? { live.values.first { $0.first == first } }

    /// The id without its two shard bytes.
    private static func bytes(_ id: LeaseID) -> [UInt8] { Array(id.bytes.dropFirst(2)) }

    private func lease(_ row: StoredRow) throws -> Lease {
        let id: UnsafeRawBufferPointer = row.column(1).bytes
        try row.require(id.count == MemoryLayout<UInt128>.size, at: 1)
        // Two flags, and above them the seconds.
        let traits: Int = try row[17]
        try row.require((0...Int(Int32.max)).contains(traits >> 2), at: 17)
        let lease: Lease = try Lease(
            number: row[0], id: LeaseID(shard: shard, secret: UInt128(bigEndian: id.loadUnaligned(as: UInt128.self))),
            first: queues.key(in: row, at: 2), count: row.count(3), client: row[4], secret: row[5], home: row[6],
            slot: row[7], granted: row[8], deadline: row[9], ended: row[10], dead: row[11], state: row[12],
            attempt: row.count(13), userCount: row.count(14), reported: row[15], positions: row[16],
            isProven: traits & 1 != 0, isByID: traits & 2 != 0, seconds: traits < 4 ? nil : traits >> 2)
        try row.require(lease.positions?.count ?? lease.count == lease.count, at: 16)
        return lease
    }
}
