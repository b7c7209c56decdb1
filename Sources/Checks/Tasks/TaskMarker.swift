/// Gives a user a task: its first one for a service, another one, or an urgent one in place of a normal one.
struct TaskMarker: ShardPart {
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
        let key = try tasks.append(uid: user.uid, to: queue, previous: user.last)
        try users.setLast(user.uid, key)
        if user.last == nil { users.totals.unmarked -= 1 }
        queues.count(marking.service) {
            $0.marked += 1
            $0.pending += 1
        }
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
        let key = try tasks.append(uid: user.uid, to: queue, previous: user.last)
        try users.setLast(user.uid, key)
        queues.count(marking.service) {
            $0[status.state] -= 1
            $0.pending += 1
        }
        return true
    }

    /// Takes back a task that is neither leased nor done. The user is then unmarked for its service.
    func withdraw(_ task: TaskStatus, of user: UserRow) throws {
        try users.mark(user.uid, .withdrawn)
        queues.count(tasks.service(of: task.key)) {
            $0[task.state] -= 1
            $0[.unmarked] += 1
        }
        guard case (var bucket, let position)? = task.bucket else {
            queues[task.key.queue].waiting -= 1
            return try tasks.table.mark(task.key, .withdrawn)
        }
        bucket[position] = .withdrawn
        if bucket.state == .ready { try buckets.readyChanged(&bucket) } else { try buckets.table.save(bucket) }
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
            queues.count(tasks.service(of: key)) {
                $0.bucketed -= 1
                $0.pending += 1
            }
            try appendUrgent(user, tasks.service(of: key))
        case .pending:
            try tasks.table.mark(key, .moved)
            queues[key.queue].waiting -= 1
            try appendUrgent(user, tasks.service(of: key))
        case .unmarked, .done, .failed: break
        }
    }

    /// Appends the urgent task that replaces a moved one.
    func appendUrgent(_ user: UserRow, _ service: ServiceName) throws {
        let queue = try queues.queue(Marking(service: service, lane: .urgent))
        let key = try tasks.append(uid: user.uid, to: queue, previous: user.last)
        try users.setLast(user.uid, key)
    }
}
