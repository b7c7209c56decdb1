import ShardMessages
import Values

/// The tasks of a shard: it appends them, follows a user's chain of them, and says how far each one is.
final class TaskStore {
    let table: TasksTable
    /// Whether any task has had ``TaskOrigin/orderAfterRevert``. Until then, an undo need not look for one.
    private(set) var hasOrdersAfterRevert: Bool

    private let context: ShardContext
    let queues: TaskQueues
    private let users: UsersTable
    private let buckets: BucketsTable
    private let hooks: TaskHooks

    init(
        context: ShardContext, queues: TaskQueues, users: UsersTable, buckets: BucketsTable, hooks: TaskHooks
    ) throws {
        self.context = context
        self.queues = queues
        self.users = users
        self.buckets = buckets
        self.hooks = hooks
        table = TasksTable(sql: context.sql, queues: queues)
        hasOrdersAfterRevert = try context.load("ordersAfterRevert") ?? false
    }

    /// Increases whenever a stored task or bucket changes, for caches.
    var version: Int { table.version + buckets.version }

    func service(of key: TaskKey) -> ServiceName { queues[key.queue].service }

    func lane(of key: TaskKey) -> Lane { queues[key.queue].lane }

    /// Gives a user a pending task, in place of its last one of that service, which is in the state `old`.
    func add(for user: UserRow, to queue: Int, replacing old: TaskState, origin: TaskOrigin?) throws {
        try users.setLast(append(uid: user.uid, to: queue, previous: user.last, origin: origin), of: user)
        queues.move(1, from: old, to: .pending, in: queues[queue].service)
    }

    /// Appends a task to a queue, without counting it: it only changes its bucket, or the caller counts many at once.
    ///
    /// - Parameter origin: `nil` if the task continues a moved one.
    @discardableResult
    func append(uid: Int64, to id: Int, previous: TaskKey?, origin: TaskOrigin?) throws -> TaskKey {
        var queue = queues[id]
        let key = TaskKey(queue: id, number: queue.next)
        if queue.next == 0 { try hooks.queueGetsFirstTask(of: queue.service) }
        if queue.next == 0 || queue.lastArrival != context.now {
            try table.arrived(key, at: context.now)
            queue.lastArrival = context.now
        }
        try table.append(
            key, uid: uid, previous: previous, origin: context.version.includes(.taskReasons) ? origin : nil)
        hooks.taskAdded(for: uid)
        queue.next += 1
        queue.waiting += 1
        queues[id] = queue
        return key
    }

    func status(of key: TaskKey) throws -> TaskStatus {
        if key.number < queues[key.queue].formed, let bucket = try buckets.bucket(containing: key),
            let position = bucket.position(of: key)
        {
            return TaskStatus(key: key, bucket: (bucket, position), outcome: bucket[position])
        }
        let outcome: PositionOutcome =
            switch try table.task(key)?.mark {
            case .moved: .moved
            case .deleted: .deleted
            case .withdrawn: .withdrawn
            case .waiting, nil: .waiting
            }
        return TaskStatus(key: key, bucket: nil, outcome: outcome)
    }

    /// Who has asked for the check that a task belongs to; `nil` if it is from before state version 15.
    func origin(of key: TaskKey) throws -> TaskOrigin? {
        var task = try table.task(key)
        while task?.origin == nil, let earlier = try self.task(before: task), try status(of: earlier).outcome == .moved
        {
            task = try table.task(earlier)
        }
        return task?.origin
    }

    func setOrigin(_ origin: TaskOrigin, of key: TaskKey) throws {
        try table.setOrigin(origin, of: key)
        guard origin.contains(.orderAfterRevert), !hasOrdersAfterRevert else { return }
        hasOrdersAfterRevert = true
        try context.store("ordersAfterRevert", true)
    }

    /// The orders and doubts that no result has settled yet, whichever of the user's tasks they came with.
    ///
    /// They are derived from the results. So a revert opens them again, and a withdrawn task loses none.
    func openRequests(after findings: Findings) throws -> TaskOrigin {
        guard context.version.includes(.openRequests) else { return [] }
        var requests: TaskOrigin = []
        for task in findings.openTasks { requests.formUnion(try origin(of: task) ?? []) }

        if findings.isDecisionBeforeRevert, let task = findings.decidingTask,
            try origin(of: task)?.contains(.orderAfterRevert) == true
        {
            requests.insert(.order)
        }
        return requests
    }

    /// All of the user's tasks of a service, newest first.
    func all(of user: UserRow, service: ServiceName) throws -> [Task] {
        try chain(from: user.last).filter { self.service(of: $0.key) == service }
    }

    /// The user's latest task of a service.
    func latest(of user: UserRow, service: ServiceName) throws -> TaskKey? {
        try latest(from: user.last, of: user.uid, service: service, before: nil)
    }

    /// The user's tasks on which a lease can have reported. Mostly that is its latest one.
    func tasks(of user: UserRow, in lease: Lease) throws -> [TaskKey] {
        let leased: Range<TaskKey> = lease.first..<lease.first.advanced(by: lease.count)
        if let key = try latest(of: user, service: service(of: lease.first)), leased.contains(key) { return [key] }
        return try table.keys(of: user.uid, among: leased)
    }

    func isWithdrawn(_ key: TaskKey, of user: UserRow) throws -> Bool {
        try user.marks.contains(.withdrawn) && status(of: key).outcome == .withdrawn
    }

    /// Whether the user has a task of the service that is not withdrawn.
    func isMarked(_ user: UserRow, for service: ServiceName) throws -> Bool {
        try latest(of: user, service: service).map { try !isWithdrawn($0, of: user) } ?? false
    }

    /// The task of the same user and service before this one.
    func task(before task: Task?) throws -> TaskKey? {
        guard let task else { return nil }
        return try latest(from: task.previous, of: task.uid, service: service(of: task.key), before: task.key)
    }

    /// Walks back a few tasks, and then asks the index of turns, so that the checks of other services cost no time.
    private func latest(from start: TaskKey?, of uid: Int64, service: ServiceName, before later: TaskKey?) throws
        -> TaskKey?
    {
        var next: TaskKey? = start
        for _ in 0..<Limits.tasksWalked {
            guard let key = next else { return nil }
            if self.service(of: key) == service { return key }
            next = try table.task(key)?.previous
        }
        var ends: [(key: TaskKey, arrival: Timestamp)] = []
        var isInDoubt: Bool = false
        for queue in queues.all where queue.service == service {
            guard let turn = try table.lastTurn(of: uid, from: queue.id, before: later) else { continue }
            let arrival: Timestamp = try table.arrival(of: turn.from)
            if let later, later.queue != queue.id, try arrival >= table.arrival(of: later) { isInDoubt = true }
            if self.service(of: turn.to) != service { ends.append((turn.from, arrival)) }
        }
        let newest: Timestamp? = ends.map(\.arrival).max()
        ends.removeAll { $0.arrival != newest }
        guard isInDoubt || ends.count > 1 else { return ends.first?.key }
        // Only the chain tells the order of tasks from the same millisecond, or what came before a later turn.
        while let key = next, self.service(of: key) != service { next = try table.task(key)?.previous }
        return next
    }

    /// All tasks of a user, newest first.
    func chain(from key: TaskKey?) throws -> [Task] {
        var chain: [Task] = []
        var next = key
        while let key = next, let task = try table.task(key) {
            chain.append(task)
            next = task.previous
        }
        return chain
    }
}
