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
    private let insert: Statement
    private let select: Statement
    private let move: Statement
    private let delete: Statement
    private(set) var count: Int
    private var nextNumber: Int64

    init(_ connection: Connection) throws {
        insert = try connection.prepare("INSERT INTO jobs VALUES(?1, ?2, 0)")
        select = try connection.prepare("SELECT number, order_bytes, cursor FROM jobs ORDER BY number LIMIT 1")
        move = try connection.prepare("UPDATE jobs SET cursor = ?2 WHERE number = ?1")
        delete = try connection.prepare("DELETE FROM jobs WHERE number = ?1")
        count = Int(try connection.number("SELECT count(*) FROM jobs"))
        nextNumber = try connection.number("SELECT coalesce(max(number), 0) + 1 FROM jobs")
    }

    func add(_ work: Job.Work, _ marking: Marking, lastUID: Int64) throws -> Job {
        let job = Job(number: nextNumber, work: work, marking: marking, lastUID: lastUID)
        insert.bind(1, job.number)
        insert.bind(2, record: job)
        try insert.run()
        count += 1
        nextNumber += 1
        return job
    }

    func oldest() throws -> Job? {
        guard count > 0, try select.next() else { return nil }
        defer { select.reset() }
        var job = try Job(encoded: select.blob(1))
        (job.number, job.cursor) = (select.int(0), select.int(2))
        return job
    }

    func move(_ job: Job) throws {
        move.bind(1, job.number)
        move.bind(2, job.cursor)
        try move.run()
    }

    func finish(_ job: Job) throws {
        delete.bind(1, job.number)
        try delete.run()
        count -= 1
        // Match the numbering of a replica that restarts now (I8).
        if count == 0 { nextNumber = 1 }
    }
}

extension TaskStore {
    /// Starts a durable job over all current users.
    func start(_ work: Job.Work, _ marking: Marking) throws -> Outcome {
        if let refusal = refusal(for: marking) { return .refused(refusal) }
        return .jobStarted(UInt64(try jobs.add(work, marking, lastUID: users.nextUID - 1).number))
    }

    /// One bounded step of the oldest job.
    func jobStep() throws {
        guard var job = try jobs.oldest() else { return }
        let batch =
            job.cursor < job.lastUID ? try users.users(job.cursor + 1...job.lastUID, limit: Limits.rowsPerEntry) : []
        guard let last = batch.last, refusal(for: job.marking) == nil else {
            return try jobs.finish(job)
        }
        let queue = try queues.queue(job.marking)
        let platform = platform(of: job.marking.service)
        for user in batch where user.name?.platform == platform {
            switch job.work {
            case .markUnmarked: _ = try mark(user, job.marking, queue)
            case .recheck(let moment):
                guard let key = try latest(from: user.last, service: job.marking.service),
                    let deciding = try currentVerdict(upTo: key, service: job.marking.service).sources.last,
                    deciding.at < moment, try !status(of: key).outcome.isWaiting
                else { continue }
                _ = try recheck(user, job.marking, queue)
            }
        }
        job.cursor = last.uid
        if job.cursor >= job.lastUID { try jobs.finish(job) } else { try jobs.move(job) }
    }
}
