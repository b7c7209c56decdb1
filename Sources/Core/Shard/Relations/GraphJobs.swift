import ShardMessages
import ShardStore

/// Work on lists that can be too long for one log entry.
struct GraphJob {
    /// In order of priority, but a new run goes before discovery, and the seeds before that. The raw values are stored: never renumber them.
    enum Kind: Int, ColumnProxy {
        /// Once, when lists come into use: finds the users that were deleted and added again before.
        case findReturnedUsers = 1
        /// After that: tells all shards of the other earlier deletions.
        case announceDeletions = 2
        case eraseName = 3, eraseOwner = 4, dropList = 5
        /// A list that waits for ``DiscoveryBatches``.
        case followList = 6
        /// The same, for a list that was followed before.
        case followListAgain = 7
        /// Queues the lists of one service that a limit has stopped. It pauses while many wait.
        case findStoppedLists = 8
        /// In state version 14: the same for the lists at which a new run of one service begins.
        case followEntrances = 9
        /// Reviews every owner when a run of one service begins. In state version 14, only a stop has it.
        case beginRun = 10
        /// Once, when state version 15 begins: gives every seed its row among the owners.
        case recordSeeds = 11
    }

    /// Stands for a service that has no number in this shard. It can still have asked for the tasks of others.
    /// The review at the end of a ``CrawlWalk`` has it too.
    static let serviceWithoutTasks: Int64 = -1

    var kind: Kind
    /// A ``NameKey``, an ``OwnerID`` or the number of a service.
    var subject: Int64 = 0
    var listNumber = 0
    /// Where the next step begins.
    var cursor: Int64 = 0

    var list: ListID { ListID(owner: OwnerID(rawValue: subject), number: listNumber) }
}

/// The unfinished jobs. A job is one small row, however long its list is.
final class GraphJobs {
    static let table = """
        CREATE TABLE graph_jobs(
            kind INTEGER NOT NULL, subject INTEGER NOT NULL, list INTEGER NOT NULL, cursor INTEGER NOT NULL,
            PRIMARY KEY(kind, subject, list)
        ) STRICT, WITHOUT ROWID;
        """

    private let sql: StatementCache
    private(set) var erasureCount = 0
    private(set) var waitingLists: Int = 0
    /// The jobs that search for lists to follow.
    private(set) var searchCount: Int = 0
    /// The jobs that begin a run.
    private(set) var runCount: Int = 0
    private(set) var isRecordingSeeds: Bool = false
    /// The waiting lists and the searches, by the number of their service.
    private var discoveryByService: [Int: Int] = [:]

    var discoveryCount: Int { waitingLists + searchCount }

    func discoveryCount(ofService number: Int) -> Int { discoveryByService[number] ?? 0 }

    init(_ sql: StatementCache) throws {
        self.sql = sql
        try sql.forEach("SELECT kind, subject FROM graph_jobs") { try count(GraphJob(kind: $0[0], subject: $0[1]), 1) }
    }

    /// Adds a job, or moves the cursor of the same job.
    func save(_ job: GraphJob) throws {
        try finish(job)
        try sql.run(
            "INSERT INTO graph_jobs VALUES(?, ?, ?, ?)", job.kind, job.subject, job.listNumber, job.cursor)
        count(job, 1)
    }

    /// Adds a job over the chunks of a list.
    func add(_ kind: GraphJob.Kind, _ list: StoredList) throws {
        try save(
            GraphJob(
                kind: kind, subject: list.id.owner.rawValue, listNumber: list.id.number, cursor: Int64(list.firstChunk))
        )
    }

    func finish(_ job: GraphJob) throws {
        let deleted = try sql.run(
            "DELETE FROM graph_jobs WHERE kind = ? AND subject = ? AND list = ?", job.kind, job.subject,
            job.listNumber)
        count(job, -deleted)
    }

    /// Whether the name or the lists of a deleted user are still being erased.
    var isErasingUsers: Bool {
        get throws {
            try erasureCount > 0 && first().map { $0.kind.rawValue <= GraphJob.Kind.eraseOwner.rawValue } == true
        }
    }

    /// The next job of this kind or a later one.
    func first(from kind: GraphJob.Kind = .findReturnedUsers) throws -> GraphJob? {
        try sql.first("SELECT * FROM graph_jobs WHERE kind >= ? ORDER BY kind, subject, list", kind, read: Self.job)
    }

    /// The next lists to follow.
    func firstLists(_ limit: Int) throws -> [GraphJob] {
        try sql.all(
            "SELECT * FROM graph_jobs WHERE kind BETWEEN ? AND ? ORDER BY kind, subject, list LIMIT ?",
            GraphJob.Kind.followList, GraphJob.Kind.followListAgain, limit, read: Self.job)
    }

    private static func job(_ row: StoredRow) throws -> GraphJob {
        try GraphJob(kind: row[0], subject: row[1], listNumber: row.count(2), cursor: row[3])
    }

    private func count(_ job: GraphJob, _ change: Int) {
        switch job.kind {
        case .findReturnedUsers, .announceDeletions, .eraseName, .eraseOwner, .dropList: erasureCount += change
        case .beginRun: runCount += change
        case .recordSeeds: isRecordingSeeds = change > 0
        case .followList, .followListAgain:
            waitingLists += change
            discoveryByService[job.list.owner.service, default: 0] += change
        case .findStoppedLists, .followEntrances:
            searchCount += change
            discoveryByService[Int(job.subject), default: 0] += change
        }
    }
}
