import Coding
import ShardStore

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
        // Match the numbering of a replica that restarts now (I8).
        if count == 0 { nextNumber = 1 }
    }
}

extension TaskStore {
    /// Starts a durable job over all current users. With an id, it starts once, and its progress can be asked for.
    func start(_ work: Job.Work, _ marking: Marking, as id: JobID? = nil) throws -> Outcome {
        if let refusal = refusal(for: marking) { return .refused(refusal) }
        if let id, try jobReports.hasBegun(id, for: marking.service) { return .done }
        let job: Job = try jobs.add(work, marking, lastUID: users.nextUID - 1)
        if let id { try jobReports.begin(job, as: id) }
        return .jobStarted(UInt64(job.number))
    }

    /// One bounded step of the oldest job.
    func jobStep() throws {
        guard var job = try jobs.oldest() else { return }
        let goesOn: Bool = job.cursor < job.lastUID && refusal(for: job.marking) == nil
        let batch = goesOn ? try users.users(job.cursor + 1...job.lastUID, limit: Limits.rowsPerEntry) : []
        let queued: Int = try visit(batch, for: &job)
        try jobReports.noteStep(of: job, queued: queued)
        if job.cursor >= job.lastUID { try jobs.finish(job) } else { try jobs.move(job) }
    }

    /// Does the job's work for these users and moves its cursor, to the end if there are none. Returns the new tasks.
    private func visit(_ batch: [UserRow], for job: inout Job) throws -> Int {
        job.cursor = batch.last?.uid ?? job.lastUID
        guard !batch.isEmpty else { return 0 }
        let marking: Marking = job.marking
        let queue = try queues.queue(marking)
        let platform = platform(of: marking.service)
        return try batch.count { [work = job.work] user in
            guard user.name?.platform == platform else { return false }
            switch work {
            case .markUnmarked: return try mark(user, marking, queue)
            case .recheck(let moment):
                guard let key = try latest(of: user, service: marking.service), try !status(of: key).outcome.isWaiting,
                    let deciding = try currentVerdict(upTo: key, service: marking.service).sources.last,
                    deciding.at < moment
                else { return false }
                return try recheck(user, marking, queue)
            }
        }
    }
}
