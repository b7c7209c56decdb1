import ShardMessages
import ShardStore

/// Work on lists that can be too long for one log entry.
struct GraphJob {
    /// In order of priority. The raw values are stored: never renumber them.
    enum Kind: Int, ColumnProxy {
        /// Once, when lists come into use: finds the users that were deleted and added again before.
        case findReturnedUsers = 1
        /// After that: tells all shards of the other earlier deletions.
        case announceDeletions = 2
        case eraseName = 3, eraseOwner = 4, dropList = 5
        /// Sends the names of a list to their shards.
        case followList = 6
        /// The same, for a list that was followed before.
        case followListAgain = 7
        /// Queues the lists of one service that a limit has stopped. It comes last, so few of them wait at a time.
        case findStoppedLists = 8

        var isDiscovery: Bool { self == .followList || self == .followListAgain || self == .findStoppedLists }
    }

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
    private(set) var discoveryCount = 0
    private(set) var erasureCount = 0

    init(_ sql: StatementCache) throws {
        self.sql = sql
        try sql.forEach("SELECT kind, count(*) FROM graph_jobs GROUP BY kind") { try count($0[0], $0[1]) }
    }

    /// Adds a job, or moves the cursor of the same job.
    func save(_ job: GraphJob) throws {
        try finish(job)
        try sql.run(
            "INSERT INTO graph_jobs VALUES(?, ?, ?, ?)", job.kind, job.subject, job.listNumber, job.cursor)
        count(job.kind, 1)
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
        count(job.kind, -deleted)
    }

    /// Whether the name or the lists of a deleted user are still being erased.
    var isErasingUsers: Bool {
        get throws {
            try erasureCount > 0 && first().map { $0.kind.rawValue <= GraphJob.Kind.eraseOwner.rawValue } == true
        }
    }

    func first() throws -> GraphJob? {
        try sql.first("SELECT * FROM graph_jobs ORDER BY kind, subject, list") {
            try GraphJob(kind: $0[0], subject: $0[1], listNumber: $0.count(2), cursor: $0[3])
        }
    }

    private func count(_ kind: GraphJob.Kind, _ change: Int) {
        if kind.isDiscovery { discoveryCount += change } else { erasureCount += change }
    }
}
