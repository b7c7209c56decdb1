import ShardStore

/// Identifies a task by its queue and arrival number. It is one integer, so a range of a queue is a range of keys.
struct TaskKey: Hashable, Comparable {
    let rawValue: Int64

    init(rawValue: Int64) { self.rawValue = rawValue }
    init(queue: Int, number: Int) { rawValue = Int64(queue) << 40 | Int64(number) }

    var queue: Int { Int(rawValue >> 40) }
    var number: Int { Int(rawValue & 0xFF_FFFF_FFFF) }

    /// The key `distance` places later in the queue.
    func advanced(by distance: Int) -> TaskKey { TaskKey(rawValue: rawValue + Int64(distance)) }

    static func < (lhs: TaskKey, rhs: TaskKey) -> Bool { lhs.rawValue < rhs.rawValue }
}

extension TaskKey: ColumnProxy {
    var columnValue: Int64 { rawValue }

    init?(columnValue: Int64) {
        // Queues count from 1. The upper bound keeps the end of a range from overflowing.
        guard 1 << 40 <= columnValue, columnValue < 1 << 62 else { return nil }
        rawValue = columnValue
    }
}

/// The state of a task that is not in a bucket. The raw values are stored: never renumber them.
enum TaskMark: Int64, ColumnProxy {
    case waiting = 0, moved = 1, deleted = 2
}

struct Task {
    var key: TaskKey
    var uid: Int64
    var mark: TaskMark
    /// The user's previous task, of any service.
    var previous: TaskKey?
}

/// The status of a task, derived from its bucket, or from its mark if it has no bucket yet.
struct TaskStatus {
    var key: TaskKey
    /// The task's bucket and position; `nil` if it has no bucket yet.
    var bucket: (bucket: Bucket, position: Int)?
    var outcome: PositionOutcome

    var state: TaskState {
        if outcome.failure != nil { return .failed }
        guard let bucket else { return .pending }
        if !outcome.isWaiting { return .done }
        return bucket.bucket.state == .leased ? .leased : .bucketed
    }

    /// Attempts that were begun.
    var attempt: Int {
        guard let bucket = bucket?.bucket else { return 0 }
        return bucket.attempts + (state == .leased || state == .done ? 1 : 0)
    }
}

extension TaskStore {
    func status(of key: TaskKey) throws -> TaskStatus {
        if key.number < queues[key.queue].formed, let bucket = try buckets.bucket(containing: key),
            let position = bucket.position(of: key)
        {
            return TaskStatus(key: key, bucket: (bucket, position), outcome: bucket[position])
        }
        let outcome: PositionOutcome =
            switch try tasks.task(key)?.mark {
            case .moved: .moved
            case .deleted: .deleted
            case .waiting, nil: .waiting
            }
        return TaskStatus(key: key, bucket: nil, outcome: outcome)
    }

    /// The user's latest task of a service.
    func latest(of user: UserRow, service: ServiceName) throws -> TaskKey? {
        try latest(from: user.last, of: user.uid, service: service, before: nil)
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
            next = try tasks.task(key)?.previous
        }
        var ends: [(key: TaskKey, arrival: Timestamp)] = []
        var isInDoubt: Bool = false
        for queue in queues.all where queue.service == service {
            guard let turn = try tasks.lastTurn(of: uid, from: queue.id, before: later) else { continue }
            let arrival: Timestamp = try tasks.arrival(of: turn.from)
            if let later, later.queue != queue.id, try arrival >= tasks.arrival(of: later) { isInDoubt = true }
            if self.service(of: turn.to) != service { ends.append((turn.from, arrival)) }
        }
        let newest: Timestamp? = ends.map(\.arrival).max()
        ends.removeAll { $0.arrival != newest }
        guard isInDoubt || ends.count > 1 else { return ends.first?.key }
        // Only the chain tells the order of tasks from the same millisecond, or what came before a later turn.
        while let key = next, self.service(of: key) != service { next = try tasks.task(key)?.previous }
        return next
    }

    /// All tasks of a user, newest first.
    func chain(from key: TaskKey?) throws -> [Task] {
        var chain: [Task] = []
        var next = key
        while let key = next, let task = try tasks.task(key) {
            chain.append(task)
            next = task.previous
        }
        return chain
    }

    /// The user's latest verdict for a service, searching backward from `last`, a task of that service.
    func verdict(from last: TaskKey?, service: ServiceName) throws -> Verdict? {
        // A revert leaves the outcomes of earlier tasks as they are, so only the observations can tell.
        guard revertMarks.isEmpty else { return try currentVerdict(upTo: last, service: service).verdict }
        var next: TaskKey? = last
        while let key = next {
            if let verdict = try status(of: key).outcome.verdict { return verdict }
            next = try task(before: tasks.task(key))
        }
        return nil
    }
}
