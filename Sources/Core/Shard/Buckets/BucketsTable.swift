import ShardStore

/// The buckets, by the key of their first task.
final class BucketsTable {
    private static let keptBuckets: Int = 12

    private let sql: StatementCache
    private let queues: TaskQueues
    /// The last results of ``bucket(containing:)``, until a bucket is written. Neighbouring users usually share the buckets
    /// of their last checks.
    private var lastFound: [Bucket] = []
    /// Increases whenever a stored bucket changes, for caches. A new bucket changes none: a split saves the old one too.
    private(set) var version: Int = 0

    init(sql: StatementCache, queues: TaskQueues) {
        self.sql = sql
        self.queues = queues
    }

    func add(_ bucket: Bucket) throws {
        lastFound.removeAll(keepingCapacity: true)
        try sql.run(
            "INSERT INTO buckets VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)", bucket.first, bucket.count,
            bucket.state, bucket.waiting, bucket.attempts, bucket.rounds, bucket.redundancy, Self.flags(bucket),
            bucket.uid, bucket.epoch, bucket.formed, bucket.outcomes, bucket.unproven, bucket.isolatedSince,
            bucket.returned)
    }

    func save(_ bucket: Bucket) throws {
        lastFound.removeAll(keepingCapacity: true)
        version += 1
        try sql.run(
            """
            UPDATE buckets SET state = ?, attempts = ?, rounds = ?, flags = ?, outcomes = ?, waiting = ?, unproven = ?,
                apart = ?, returned = ?, epoch = ?
            WHERE first = ?
            """, bucket.state, bucket.attempts, bucket.rounds, Self.flags(bucket), bucket.outcomes, bucket.waiting,
            bucket.unproven, bucket.isolatedSince, bucket.returned, bucket.epoch, bucket.first)
    }

    /// Saves a bucket whose range became shorter.
    func saveShortened(_ bucket: Bucket) throws {
        try sql.run("UPDATE buckets SET count = ? WHERE first = ?", bucket.count, bucket.first)
        try save(bucket)
    }

    func bucket(at first: TaskKey) throws -> Bucket? {
        try sql.first("SELECT * FROM buckets WHERE first = ?", first, read: bucket)
    }

    /// The first bucket of the key's queue that begins at the key or later.
    func bucket(from key: TaskKey) throws -> Bucket? {
        try sql.first("SELECT * FROM buckets WHERE first >= ? ORDER BY first LIMIT 1", key, read: bucket)
            .flatMap { $0.queue == key.queue ? $0 : nil }
    }

    /// The bucket that contains a task; `nil` if the task is not in a bucket yet.
    func bucket(containing key: TaskKey) throws -> Bucket? {
        if let place = lastFound.indices.last(where: { lastFound[$0].position(of: key) != nil }) {
            return lastFound[place]
        }
        let found: Bucket? = try sql.first(
            "SELECT * FROM buckets WHERE first <= ? ORDER BY first DESC LIMIT 1", key, read: bucket)
        guard let found, found.position(of: key) != nil else { return nil }
        if lastFound.count == Self.keptBuckets { lastFound.removeFirst() }
        lastFound.append(found)
        return found
    }

    /// All buckets that can be granted, oldest epoch first.
    func ready() throws -> [Bucket] {
        try sql.all("SELECT * FROM buckets WHERE state = 1 ORDER BY epoch, first", read: bucket)
    }

    private static func flags(_ bucket: Bucket) -> Int {
        (bucket.hasEarlier ? 1 : 0) | (bucket.observed ? 2 : 0) | (bucket.needsID ? 4 : 0)
    }

    private func bucket(_ row: StoredRow) throws -> Bucket {
        let flags: Int = try row.count(7)
        let bucket: Bucket = try Bucket(
            first: queues.key(in: row, at: 0), state: row[2], attempts: row.count(4), unproven: row.count(12),
            returned: row.count(14), isolatedSince: row[13], rounds: row.count(5), redundancy: row.count(6),
            hasEarlier: flags & 1 != 0, observed: flags & 2 != 0, needsID: flags & 4 != 0, uid: row[8], epoch: row[9],
            formed: row[10],
            outcomes: row[11])
        try row.require(0 <= bucket.uid && bucket.uid < 1 << 62, at: 8)
        try row.require(bucket.count == row.count(1) && PositionOutcome.areValid(bucket.outcomes), at: 11)
        return bucket
    }
}
