import Coding
import ShardMessages
import ShardStore
import Values

/// A long-running job, stored as a row with a cursor. Each step is one log entry, so any leader can continue it.
struct Job: Equatable, PackedRecord {
    /// The action applied to every user.
    enum Work: Equatable, Coded {
        case markUnmarked
        case recheck(olderThan: Timestamp)

        private enum Tag: UInt8, CaseTag { case markUnmarked = 1, recheck = 2 }

        func write(to writer: inout ByteWriter) {
            switch self {
            case .markUnmarked: writer.put(Tag.markUnmarked)
            case .recheck(let moment): writer.put(Tag.recheck, moment)
            }
        }

        init(from reader: inout ByteReader) throws(CodingError) {
            switch try reader.take(Tag.self) {
            case .markUnmarked: self = .markUnmarked
            case .recheck: self = try .recheck(olderThan: reader.take())
            }
        }
    }

    var number: Int64 = 0
    var work: Work
    var marking: Marking
    /// The highest uid when the job started.
    var lastUID: Int64
    /// The last uid that was processed.
    var cursor: Int64 = 0

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            work: coder.next(\.work),
            marking: Marking(service: coder.next(\.marking.service), lane: coder.next(\.marking.lane)),
            lastUID: coder.next(\.lastUID))
    }
}

/// The jobs that are not done, oldest first.
final class JobsTable {
    private let sql: StatementCache
    private(set) var count: Int
    private var nextNumber: Int64

    init(_ sql: StatementCache) throws {
        self.sql = sql
        count = try sql.value("SELECT count(*) FROM jobs") ?? 0
        nextNumber = try sql.value("SELECT max(number) + 1 FROM jobs") ?? 1
    }

    func add(_ work: Job.Work, _ marking: Marking, lastUID: Int64) throws -> Job {
        let job = Job(number: nextNumber, work: work, marking: marking, lastUID: lastUID)
        try sql.run("INSERT INTO jobs VALUES(?, ?, 0)", job.number, job.encoded())
        count += 1
        nextNumber += 1
        return job
    }

    func oldest() throws -> Job? {
        guard count > 0 else { return nil }
        return try sql.first("SELECT number, order_bytes, cursor FROM jobs ORDER BY number LIMIT 1") { row in
            var job: Job = try row.record(1)
            (job.number, job.cursor) = try (row[0], row[2])
            try row.require(0 <= job.cursor && job.cursor <= job.lastUID, at: 2)
            return job
        }
    }

    func move(_ job: Job) throws { try sql.run("UPDATE jobs SET cursor = ? WHERE number = ?", job.cursor, job.number) }

    func finish(_ job: Job) throws {
        try sql.run("DELETE FROM jobs WHERE number = ?", job.number)
        count -= 1
        // Match the numbering of a replica that restarts now.
        if count == 0 { nextNumber = 1 }
    }
}
