import Coding
import ShardMessages
import ShardStore
import Values

/// The time during which a revert keeps an observation from counting.
struct RevertPeriod: PackedRecord {
    var revert: RevertID
    var since: Timestamp
    /// When the undo reached the observation.
    var until: Timestamp?

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(revert: coder.next(\.revert), since: coder.next(\.since), until: coder.next(\.until))
    }
}

/// The part of one lease's work that one revert took back.
struct RevertMark: PackedRecord {
    var period: RevertPeriod
    /// Selects the lease's account mismatches.
    var work: ClientWork
    /// A bit for each position of the lease whose observation is reverted. A timestamp is not enough: a live lease can
    /// report again within the millisecond of the revert.
    private var positions: [UInt8]

    init(period: RevertPeriod, work: ClientWork, positions: [Int]) {
        self.period = period
        self.work = work
        self.positions = [UInt8](repeating: 0, count: (positions.max() ?? 0) / 8 + 1)
        for position in positions { self.positions[position / 8] |= 1 << (position % 8) }
    }

    func covers(_ position: Int) -> Bool {
        position / 8 < positions.count && positions[position / 8] & 1 << (position % 8) != 0
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var mark = try Self(period: coder.next(\.period), work: coder.next(\.work), positions: [])
        mark.positions = try coder.next(\.positions)
        return mark
    }
}

/// The marks of a shard: one row per lease and revert. The observations themselves are never changed.
final class RevertMarks {
    static let table = """
        CREATE TABLE revert_marks(
            lease INTEGER NOT NULL, revert INTEGER NOT NULL, mark BLOB NOT NULL, PRIMARY KEY(lease, revert)
        ) STRICT, WITHOUT ROWID;
        """

    /// Whether nothing was ever reverted in this shard.
    private(set) var isEmpty: Bool
    /// Increases with every write, for caches.
    private(set) var version = 0
    private let sql: StatementCache

    init(_ sql: StatementCache) throws {
        self.sql = sql
        isEmpty = try !sql.exists("SELECT 1 FROM revert_marks")
    }

    func save(_ mark: RevertMark, of lease: Lease) throws {
        try sql.run(
            "INSERT OR REPLACE INTO revert_marks VALUES(?, ?, ?)", lease.number, mark.period.revert.rawValue,
            mark.encoded())
        isEmpty = false
        version += 1
    }

    func all(of lease: Lease) throws -> [RevertMark] {
        guard !isEmpty else { return [] }
        return try sql.all("SELECT mark FROM revert_marks WHERE lease = ? ORDER BY revert", lease.number) {
            try $0.record(0)
        }
    }

    func isReverted(_ mismatch: AccountMismatch, of lease: Lease) throws -> Bool {
        try all(of: lease).contains { $0.period.until == nil && $0.work.includes(mismatch.at) }
    }
}
