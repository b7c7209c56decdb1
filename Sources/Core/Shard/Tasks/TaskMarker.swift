import ShardMessages
import Values

/// Gives a user a task: its first one for a service, another one, or an urgent one in place of a normal one.
struct TaskMarker: UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesDatasets, UsesGraph {
    let stores: Stores

    /// Marks one user; an urgent mark raises a waiting task.
    ///
    /// - Returns: whether the user was not marked before.
    func mark(_ user: UserRow, _ marking: Marking, _ queue: Int, origin: TaskOrigin) throws -> Bool {
        if let key = try tasks.latest(of: user, service: marking.service) {
            if try tasks.isWithdrawn(key, of: user) { return try recheck(user, marking, queue, origin: origin) }
            try join(key, of: user, marking, origin: origin)
            return false
        }
        if context.version.includes(.taskReasons), context.schema(of: marking.service) == .users {
            try graph.lists.addOutsideCrawl(graph.ownerID(user.uid, marking.service))
        }
        try tasks.add(for: user, to: queue, replacing: .unmarked, origin: origin)
        return true
    }

    /// - Returns: whether a new task was made; otherwise one is under way.
    func recheck(_ user: UserRow, _ marking: Marking, _ queue: Int, origin: TaskOrigin) throws -> Bool {
        guard let last = try tasks.latest(of: user, service: marking.service) else {
            return try mark(user, marking, queue, origin: origin)
        }
        let status = try tasks.status(of: last)
        guard !status.outcome.isWaiting else {
            let isAfterRevert = try origin.contains(.order) && hasRevertedResult(last)
            try join(last, of: user, marking, origin: isAfterRevert ? origin.union(.orderAfterRevert) : origin)
            return false
        }
        try tasks.add(for: user, to: queue, replacing: status.state, origin: origin)
        return true
    }

    /// Checks a user again because its last check cannot stand. An operator's order passes on to the new task. Any other
    /// is withdrawn at the end of the log entry, unless a dataset or a crawl has the user.
    func repeatCheck(of user: UserRow, _ marking: Marking, origin: TaskOrigin) throws {
        let origin = try wasOrdered(user, in: marking.service) ? joining(origin, .order) : origin
        _ = try recheck(user, marking, queues.queue(marking), origin: origin)
        graph.review(.task, of: graph.ownerID(user.uid, marking.service))
    }

    /// Whether an operator has asked for the user's result. A dataset's later check has only renewed that result.
    private func wasOrdered(_ user: UserRow, in name: ServiceName) throws -> Bool {
        guard context.version.includes(.taskReasons), let service = context.service(name) else { return false }
        if try TaskReasons(stores: stores).latestCheck(of: user, in: service).origin.contains(.order) { return true }
        return try context.version.includes(.openRequests)
            && tasks.all(of: user, service: name).contains { $0.origin?.contains(.order) == true }
    }

    private func hasRevertedResult(_ task: TaskKey) throws -> Bool {
        guard !observations.revertMarks.isEmpty else { return false }
        var checks = CheckReader(upTo: task, in: observations)
        return try checks.next()?.wasEverReverted == true
    }

    /// In old logs, an order replaces the rest of an origin.
    private func joining(_ first: TaskOrigin, _ second: TaskOrigin) -> TaskOrigin {
        let both = first.union(second)
        return both.contains(.order) && !context.version.includes(.openRequests) ? .order : both
    }

    /// Lets a second request share the user's latest task.
    private func join(_ key: TaskKey, of user: UserRow, _ marking: Marking, origin: TaskOrigin) throws {
        if context.version.includes(.taskReasons), origin != .need {
            let earlier = try tasks.origin(of: key)
            let joined = joining(earlier ?? [], origin)
            if joined != earlier {
                try tasks.setOrigin(joined, of: key)
                datasets.noteChange(ofUser: user.uid)
                graph.review(.task, of: graph.ownerID(user.uid, marking.service))
            }
        }
        if marking.lane == .urgent { try raise(key, user: user) }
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
        try tasks.add(for: user, to: queue, replacing: old, origin: nil)
    }
}
