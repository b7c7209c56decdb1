import ShardStore

/// One report of one lease.
struct ObservationRecord {
    var bucket: TaskKey
    var ordinal: Int
    /// The lease's number.
    var lease: Int64
    var at: Timestamp
    var rows: [ObservationRow]
}

/// All reports, by bucket and in order. Append-only, except that a deleted user's rows are erased.
final class ObservationsTable {
    /// Increases with every write, for caches.
    private(set) var version = 0
    private let insert: Statement
    private let next: Statement
    private let ofBucket: Statement
    private let rewrite: Statement

    init(_ connection: Connection) throws {
        insert = try connection.prepare("INSERT INTO observations VALUES(?1, ?2, ?3, ?4, ?5)")
        next = try connection.prepare("SELECT coalesce(max(ordinal), 0) + 1 FROM observations WHERE bucket = ?1")
        ofBucket = try connection.prepare(
            """
            SELECT ordinal, lease, at, rows, bucket FROM observations WHERE bucket BETWEEN ?1 AND ?2
            ORDER BY bucket, ordinal
            """)
        rewrite = try connection.prepare("UPDATE observations SET rows = ?3 WHERE bucket = ?1 AND ordinal = ?2")
    }

    func add(bucket: TaskKey, lease: Int64, at: Timestamp, rows: [ObservationRow]) throws {
        next.bind(1, bucket.rawValue)
        guard try next.next() else { return }
        let ordinal = next.int(0)
        next.reset()
        insert.bind(1, bucket.rawValue)
        insert.bind(2, ordinal)
        insert.bind(3, lease)
        insert.bind(4, at.milliseconds)
        insert.bind(5, ObservationRow.pack(rows, at: at))
        version += 1
        try insert.run()
    }

    /// The reports on the buckets that start within `count` tasks from `bucket`, in order.
    func records(of bucket: TaskKey, count: Int = 1, where isWanted: (_ position: Int) -> Bool = { _ in true }) throws
        -> [ObservationRecord]
    {
        ofBucket.bind(1, bucket.rawValue)
        ofBucket.bind(2, bucket.rawValue + Int64(max(1, count)) - 1)
        defer { ofBucket.reset() }
        var records: [ObservationRecord] = []
        while try ofBucket.next() {
            let at = Timestamp(milliseconds: ofBucket.int(2))
            records.append(
                ObservationRecord(
                    bucket: TaskKey(rawValue: ofBucket.int(4)), ordinal: Int(ofBucket.int(0)), lease: ofBucket.int(1),
                    at: at,
                    rows: try ObservationRow.unpack(ofBucket.blob(3), at: at, where: isWanted)))
        }
        return records
    }

    /// Moves the rows at and after position `cut` to the bucket that now starts there.
    func split(_ bucket: TaskKey, at cut: Int) throws {
        for record in try records(of: bucket) {
            var moved = record.rows.filter { $0.position >= cut }
            guard !moved.isEmpty else { continue }
            rewrite.bind(1, bucket.rawValue)
            rewrite.bind(2, record.ordinal)
            rewrite.bind(3, ObservationRow.pack(record.rows.filter { $0.position < cut }, at: record.at))
            try rewrite.run()
            for row in moved.indices { moved[row].position -= cut }
            try add(bucket: bucket.advanced(by: cut), lease: record.lease, at: record.at, rows: moved)
        }
    }

    /// Erases all observations of one position.
    func erase(_ position: Int, of bucket: TaskKey) throws {
        version += 1
        for record in try records(of: bucket) where record.rows.contains(where: { $0.position == position }) {
            rewrite.bind(1, bucket.rawValue)
            rewrite.bind(2, record.ordinal)
            rewrite.bind(3, ObservationRow.pack(record.rows.filter { $0.position != position }, at: record.at))
            try rewrite.run()
        }
    }
}
