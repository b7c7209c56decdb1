import ShardMessages
import Values

/// Gives a user a task: its first one for a service, another one, or an urgent one in place of a normal one.
struct TaskMarker: UsesTasks, UsesQueues, UsesBuckets {
    let stores: Stores

    /// Marks one user; an urgent mark raises a waiting task.
    ///
    /// - Returns: whether the user was not marked before.
    func mark(_ user: UserRow, _ marking: Marking, _ queue: Int) throws -> Bool {
        if let key = try tasks.latest(of: user, service: marking.service) {
            if try tasks.isWithdrawn(key, of: user) { return try recheck(user, marking, queue) }
            if marking.lane == .urgent { try raise(key, user: user) }
            return false
        }
        try tasks.add(for: user, to: queue, replacing: .unmarked)
        return true
    }

    /// - Returns: whether a new task was made; otherwise one is under way.
    func recheck(_ user: UserRow, _ marking: Marking, _ queue: Int) throws -> Bool {
        guard let last = try tasks.latest(of: user, service: marking.service) else {
            return try mark(user, marking, queue)
        }
        let status = try tasks.status(of: last)
        guard !status.outcome.isWaiting else {
            if marking.lane == .urgent { try raise(last, user: user) }
            return false
        }
        try tasks.add(for: user, to: queue, replacing: status.state)
        return true
    }

    /// Moves a waiting task from the normal to the urgent lane. A leased task must not be leased twice, so it moves
    /// only if its lease ends without a verdict.
    func raise(_ key: TaskKey, user: UserRow) throws {
        guard tasks.lane(of: key) == .normal else { return }
        let status = try tasks.status(of: key)
        guard status.outcome.isWaiting else { return }
        switch status.state {
        case .leased:
            guard case (var bucket, let position)? = status.bucket else { return }
            bucket[position].raised = true
            try buckets.table.save(bucket)
        case .bucketed:
            guard case (var bucket, let position)? = status.bucket else { return }
            bucket[position] = .moved
            try buckets.readyChanged(&bucket)
            try appendUrgent(user, tasks.service(of: key), replacing: status.state)
        case .pending:
            try tasks.table.mark(key, .moved)
            queues[key.queue].waiting -= 1
            try appendUrgent(user, tasks.service(of: key), replacing: status.state)
        case .unmarked, .done, .failed: break
        }
    }

    /// Appends the urgent task that replaces a moved one.
    func appendUrgent(_ user: UserRow, _ service: ServiceName, replacing old: TaskState) throws {
        let queue = try queues.queue(Marking(service: service, lane: .urgent))
        try tasks.add(for: user, to: queue, replacing: old)
    }
}
