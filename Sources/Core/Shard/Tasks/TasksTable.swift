import ShardMessages
import ShardStore
import Values

/// The tasks in order of arrival, append-only. Consecutive tasks with the same arrival time share one `arrivals` row.
final class TasksTable {
    /// The tasks at which a user turns from one queue to another. First checks and plain rechecks are not in it.
    static let turnIndex: String = """
        CREATE INDEX tasks_turns ON tasks(uid, previous) WHERE previous >> 40 != key >> 40;
        """

    /// The column `mark` has the ``TaskMark`` in its lowest bits, and the ``TaskOrigin`` above them.
    private static let markBits: Int64 = 4
    private static let markMask: Int64 = 1 << markBits - 1

    /// Increases whenever a stored task changes, for caches.
    private(set) var version: Int = 0
    /// The tasks that the present log entry or query has read. Each question about a user walks the same few.
    private var recent: [TaskKey: Task] = [:]
    private let sql: StatementCache
    private let queues: TaskQueues

    init(sql: StatementCache, queues: TaskQueues) {
        self.sql = sql
        self.queues = queues
    }

    func append(_ key: TaskKey, uid: Int64, previous: TaskKey?, origin: TaskOrigin?) throws {
        try sql.run("INSERT INTO tasks VALUES(?, ?, ?, ?)", key, uid, Self.column(for: origin), previous)
    }

    func task(_ key: TaskKey) throws -> Task? {
        if let known = recent[key] { return known }
        guard let found = try sql.first("SELECT * FROM tasks WHERE key = ?", key, read: task) else { return nil }
        if recent.count == 6 * Limits.rowsPerEntry { recent.removeAll(keepingCapacity: true) }
        recent[key] = found
        return found
    }

    func forgetRecent() { if !recent.isEmpty { recent = [:] } }

    /// `count` tasks from `first` on, in order.
    func tasks(from first: TaskKey, count: Int) throws -> [Task] {
        var tasks: [Task] = []
        tasks.reserveCapacity(count)
        try sql.forEach(
            "SELECT * FROM tasks WHERE key BETWEEN ? AND ? ORDER BY key", first, first.advanced(by: count - 1)
        ) {
            tasks.append(try task($0))
        }
        return tasks
    }

    func keys(of uid: Int64, among keys: Range<TaskKey>) throws -> [TaskKey] {
        try sql.all(
            "SELECT key FROM tasks WHERE key >= ? AND key < ? AND uid = ? ORDER BY key", keys.lowerBound,
            keys.upperBound, uid
        ) { try $0[0] }
    }

    /// The user's last task in a queue that it has left, and the task that followed.
    ///
    /// - Parameter later: if it is in that queue, only the tasks before it count.
    func lastTurn(of uid: Int64, from queue: Int, before later: TaskKey?) throws -> (from: TaskKey, to: TaskKey)? {
        let end: TaskKey = if let later, later.queue == queue { later } else { TaskKey(queue: queue + 1, number: 0) }
        return try sql.first(
            """
            SELECT previous, key FROM tasks INDEXED BY tasks_turns
            WHERE uid = ? AND previous >= ? AND previous < ? AND previous >> 40 != key >> 40 ORDER BY previous DESC
            """, uid, TaskKey(queue: queue, number: 0), end
        ) { try (queues.key(in: $0, at: 0), queues.key(in: $0, at: 1)) }
    }

    func mark(_ key: TaskKey, _ mark: TaskMark) throws {
        noteChange(of: key)
        try sql.run("UPDATE tasks SET mark = mark & ? | ? WHERE key = ?", ~Self.markMask, mark, key)
    }

    func setOrigin(_ origin: TaskOrigin, of key: TaskKey) throws {
        noteChange(of: key)
        try sql.run("UPDATE tasks SET mark = mark & ? | ? WHERE key = ?", Self.markMask, Self.column(for: origin), key)
    }

    private func noteChange(of key: TaskKey) {
        version += 1
        recent[key] = nil
    }

    private static func column(for origin: TaskOrigin?) -> Int64 { (origin?.code ?? 0) << markBits }

    /// Records the arrival time of `key` and the following tasks of its queue.
    func arrived(_ key: TaskKey, at: Timestamp) throws { try sql.run("INSERT INTO arrivals VALUES(?, ?)", key, at) }

    /// When a task was marked.
    func arrival(of key: TaskKey) throws -> Timestamp {
        guard let at: Timestamp = try sql.value("SELECT at FROM arrivals WHERE key <= ? ORDER BY key DESC LIMIT 1", key)
        else { throw sql.damage("task \(key.rawValue) has no row in `arrivals`") }
        return at
    }

    private func task(_ row: StoredRow) throws -> Task {
        let column: Int64 = try row[2]
        let (mark, origin) = (TaskMark(rawValue: column & Self.markMask), TaskOrigin(code: column >> Self.markBits))
        try row.require(mark != nil && (origin != nil || column >> Self.markBits == 0), at: 2)
        return try Task(
            key: row[0], uid: row[1], mark: mark ?? .waiting, origin: origin,
            previous: queues.optionalKey(in: row, at: 3))
    }
}
