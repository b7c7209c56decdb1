import ShardStore
import Values

/// One report of one lease.
struct ObservationRecord {
    var bucket: TaskKey
    var ordinal: Int
    /// The lease's number.
    var lease: Int64
    var at: Timestamp
    var rows: [ObservationRow]
}

/// All reports, by bucket and in order. Append-only, except for a deleted user's rows and for ``Acceptance``.
final class ObservationsTable {
    /// Increases with every write, for caches.
    private(set) var version = 0
    private let sql: StatementCache

    init(_ sql: StatementCache) { self.sql = sql }

    func add(bucket: TaskKey, lease: Int64, at: Timestamp, rows: [ObservationRow]) throws {
        let ordinal: Int64 = try sql.value("SELECT max(ordinal) + 1 FROM observations WHERE bucket = ?", bucket) ?? 1
        version += 1
        try sql.run(
            "INSERT INTO observations VALUES(?, ?, ?, ?, ?)", bucket, ordinal, lease, at,
            ObservationRow.pack(rows, at: at))
    }

    /// The reports on the buckets that start within `count` tasks from `bucket`, in order.
    ///
    /// - Parameter last: no later position is wanted.
    func records(
        of bucket: TaskKey, count: Int = 1, upTo last: Int = .max,
        where isWanted: (_ position: Int) -> Bool = { _ in true }
    ) throws -> [ObservationRecord] {
        try sql.all(
            "SELECT * FROM observations WHERE bucket BETWEEN ? AND ? ORDER BY bucket, ordinal", bucket,
            bucket.advanced(by: max(1, count) - 1)
        ) { row in
            let at: Timestamp = try row[3]
            return try ObservationRecord(
                bucket: row[0], ordinal: row[1], lease: row[2], at: at,
                rows: ObservationRow.unpack(row[4], at: at, upTo: last, where: isWanted))
        }
    }

    /// Moves the rows at and after position `cut` to the bucket that now starts there.
    func split(_ bucket: TaskKey, at cut: Int) throws {
        for record in try records(of: bucket) {
            var moved = record.rows.filter { $0.position >= cut }
            guard !moved.isEmpty else { continue }
            try rewrite(record) { $0.position < cut }
            for row in moved.indices { moved[row].position -= cut }
            try add(bucket: bucket.advanced(by: cut), lease: record.lease, at: record.at, rows: moved)
        }
    }

    /// Erases all observations of one position.
    func erase(_ position: Int, of bucket: TaskKey) throws {
        version += 1
        for record in try records(of: bucket) where record.rows.contains(where: { $0.position == position }) {
            try rewrite(record) { $0.position != position }
        }
    }

    /// Replaces rows that a lease has reported, by their positions.
    func replace(_ rows: [Int: ObservationRow], of bucket: TaskKey, by lease: Int64) throws {
        version += 1
        for var record in try records(of: bucket) where record.lease == lease {
            record.rows = record.rows.map { rows[$0.position] ?? $0 }
            try rewrite(record) { _ in true }
        }
    }

    private func rewrite(_ record: ObservationRecord, keeping isKept: (ObservationRow) -> Bool) throws {
        try sql.run(
            "UPDATE observations SET rows = ? WHERE bucket = ? AND ordinal = ?",
            ObservationRow.pack(record.rows.filter(isKept), at: record.at), record.bucket, record.ordinal)
    }
}
