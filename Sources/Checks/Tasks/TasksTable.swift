import ShardStore

/// The tasks in order of arrival, append-only. Consecutive tasks with the same arrival time share one `arrivals` row.
final class TasksTable {
    /// The tasks at which a user turns from one queue to another. First checks and plain rechecks are not in it.
    static let turnIndex: String = """
        CREATE INDEX tasks_turns ON tasks(uid, previous) WHERE previous >> 40 != key >> 40;
        """

    private let sql: StatementCache
    private let insert: Statement
    private let select: Statement
    private let range: Statement
    private let setMark: Statement
    private let insertArrival: Statement
    private let arrival: Statement

    init(_ connection: Connection) throws {
        sql = StatementCache(connection)
        insert = try connection.prepare("INSERT INTO tasks VALUES(?1, ?2, 0, ?3)")
        select = try connection.prepare("SELECT uid, mark, previous FROM tasks WHERE key = ?1")
        range = try connection.prepare(
            "SELECT key, uid, mark, previous FROM tasks WHERE key BETWEEN ?1 AND ?2 ORDER BY key")
        setMark = try connection.prepare("UPDATE tasks SET mark = ?2 WHERE key = ?1")
        insertArrival = try connection.prepare("INSERT INTO arrivals VALUES(?1, ?2)")
        arrival = try connection.prepare("SELECT at FROM arrivals WHERE key <= ?1 ORDER BY key DESC LIMIT 1")
    }

    func append(_ key: TaskKey, uid: Int64, previous: TaskKey?) throws {
        insert.bind(1, key.rawValue)
        insert.bind(2, uid)
        insert.bind(3, previous?.rawValue)
        try insert.run()
    }

    func task(_ key: TaskKey) throws -> Task? {
        select.bind(1, key.rawValue)
        guard try select.next() else { return nil }
        let task = Task(
            key: key, uid: select.int(0), mark: TaskMark(rawValue: select.int(1)) ?? .waiting,
            previous: select.optionalInt(2).map(TaskKey.init(rawValue:)))
        select.reset()
        return task
    }

    /// `count` tasks from `first` on, in order.
    func tasks(from first: TaskKey, count: Int) throws -> [Task] {
        var tasks: [Task] = []
        tasks.reserveCapacity(count)
        range.bind(1, first.rawValue)
        range.bind(2, first.rawValue + Int64(count) - 1)
        while try range.next() {
            tasks.append(
                Task(
                    key: TaskKey(rawValue: range.int(0)), uid: range.int(1),
                    mark: TaskMark(rawValue: range.int(2)) ?? .waiting,
                    previous: range.optionalInt(3).map(TaskKey.init(rawValue:))))
        }
        return tasks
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
            """, uid, TaskKey(queue: queue, number: 0).rawValue, end.rawValue
        ) { (TaskKey(rawValue: $0.int(0)), TaskKey(rawValue: $0.int(1))) }
    }

    func mark(_ key: TaskKey, _ mark: TaskMark) throws {
        setMark.bind(1, key.rawValue)
        setMark.bind(2, mark.rawValue)
        try setMark.run()
    }

    /// Records the arrival time of `key` and the following tasks of its queue.
    func arrived(_ key: TaskKey, at: Timestamp) throws {
        insertArrival.bind(1, key.rawValue)
        insertArrival.bind(2, at.milliseconds)
        try insertArrival.run()
    }

    /// When a task was marked.
    func arrival(of key: TaskKey) throws -> Timestamp {
        arrival.bind(1, key.rawValue)
        guard try arrival.next() else { return Timestamp(milliseconds: 0) }
        defer { arrival.reset() }
        return Timestamp(milliseconds: arrival.int(0))
    }
}
