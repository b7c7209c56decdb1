import Coding
import ShardMessages
import ShardStore
import Values

/// The known answers of a shard, and the clients that were shown each of them.
///
/// They are not in the table of users, so no listing, count or export can contain them. Their uids are negative.
final class KnownAnswers {
    struct Row {
        var uid: Int64
        var answer: KnownAnswer
        /// The task under which it was last shown.
        var last: TaskKey?
    }

    /// `rank` is random, so that the order of use says nothing. A deleted answer keeps its uid. A row with only a
    /// service says that the service has known answers, perhaps in other shards.
    static let tables = """
        CREATE TABLE known(
            uid INTEGER PRIMARY KEY, service TEXT, name TEXT, account TEXT, verdict INTEGER, rank INTEGER, last INTEGER
        ) STRICT;
        CREATE UNIQUE INDEX known_name ON known(name, service);
        CREATE INDEX known_rank ON known(service, rank);
        CREATE TABLE known_shown(
            uid INTEGER NOT NULL, client INTEGER NOT NULL, task INTEGER NOT NULL, PRIMARY KEY(uid, client)
        ) STRICT, WITHOUT ROWID;
        """

    private var counts: [ServiceName: Int] = [:]
    private var nextUID: Int64
    private let context: ShardContext
    private let queues: TaskQueues
    private let cache: BucketCache
    private let sql: StatementCache

    init(_ context: ShardContext, queues: TaskQueues, cache: BucketCache) throws {
        self.cache = cache
        self.context = context
        self.queues = queues
        sql = context.sql
        nextUID = try sql.value("SELECT min(uid) - 1 FROM known") ?? -1
        try sql.forEach("SELECT service, count(name) FROM known WHERE service NOT NULL GROUP BY service") {
            try counts[$0[0]] = $0.count(1)
        }
    }

    func count(in service: ServiceName) -> Int { counts[service] ?? 0 }

    /// Whether any shard was ever given an answer for the service.
    func areUsed(in service: ServiceName) -> Bool { counts[service] != nil }

    func noteUse(in service: ServiceName) throws {
        guard !areUsed(in: service) else { return }
        try sql.run("INSERT OR REPLACE INTO known(uid, service) VALUES(?, ?)", nextUID, service)
        nextUID -= 1
        counts[service] = 0
    }

    /// Adds an answer or corrects it. Returns whether it is new.
    func put(_ answer: KnownAnswer, in service: ServiceName) throws -> Bool {
        let existing = try find(answer.user.screenName, in: service)
        try sql.run(
            """
            INSERT INTO known VALUES(?1, ?2, ?3, ?4, ?5, ?6, NULL)
            ON CONFLICT DO UPDATE SET account = coalesce(?4, account), verdict = ?5
            """, existing?.uid ?? nextUID, service, answer.user.screenName, answer.user.accountID?.text, answer.verdict,
            context.draw(Int(nextUID), below: .max))
        guard existing == nil else {
            // Its account id may have changed.
            cache.forgetAll()
            return false
        }
        nextUID -= 1
        counts[service, default: 0] += 1
        return true
    }

    func find(_ name: ScreenName, in service: ServiceName) throws -> Row? {
        guard count(in: service) > 0 else { return nil }
        return try sql.first("SELECT * FROM known WHERE name = ? AND service = ?", name, service, read: answer)
    }

    /// `nil` if the answer was deleted.
    func find(uid: Int64) throws -> Row? {
        try sql.first("SELECT * FROM known WHERE uid = ? AND (name NOT NULL OR verdict NOT NULL)", uid, read: answer)
    }

    /// Up to `limit` answers at random.
    func sample(in service: ServiceName, limit: Int) throws -> [Row] {
        let start = context.draw(0, below: .max)
        var rows: [Row] = []
        for (low, high) in [(start, Int.max), (0, start - 1)] where rows.count < limit {
            rows += try sql.all(
                "SELECT * FROM known WHERE service = ? AND rank BETWEEN ? AND ? ORDER BY rank, uid LIMIT ?", service,
                low, high, limit - rows.count, read: answer)
        }
        return rows
    }

    func wasShown(_ uid: Int64, to client: ClientID) throws -> Bool {
        try sql.exists("SELECT 1 FROM known_shown WHERE uid = ? AND client = ?", uid, client)
    }

    func show(_ uid: Int64, to client: ClientID, as task: TaskKey) throws {
        try sql.run("INSERT OR IGNORE INTO known_shown VALUES(?, ?, ?)", uid, client, task)
        try sql.run("UPDATE known SET last = ? WHERE uid = ?", task, uid)
    }

    /// The tasks under which an answer was shown.
    func tasks(of uid: Int64) throws -> [TaskKey] {
        try sql.all("SELECT task FROM known_shown WHERE uid = ? ORDER BY task", uid) { try queues.key(in: $0, at: 0) }
    }

    /// Deletes an answer. Returns the tasks under which it was shown.
    func delete(_ uid: Int64, in service: ServiceName) throws -> [TaskKey] {
        try sql.run("INSERT OR REPLACE INTO known(uid) VALUES(?)", uid)
        counts[service, default: 0] -= 1
        cache.forgetAll()
        return try sql.all("DELETE FROM known_shown WHERE uid = ? RETURNING task", uid) {
            try queues.key(in: $0, at: 0)
        }
        .sorted()
    }

    private func answer(_ row: StoredRow) throws -> Row {
        let user: UserReference = try UserReference(screenName: row[2], accountID: row[3])
        return try Row(
            uid: row[0], answer: KnownAnswer(user: user, verdict: row[4]), last: queues.optionalKey(in: row, at: 6))
    }
}
