extension TaskStore {
    /// Moves a waiting task from the normal to the urgent lane. A leased task must not be leased twice, so it moves
    /// only if its lease ends without a verdict.
    func raise(_ key: TaskKey, user: UserRow) throws {
        guard lane(of: key) == .normal else { return }
        let status = try status(of: key)
        guard status.outcome.isWaiting else { return }
        switch status.state {
        case .leased:
            guard case (var bucket, let position)? = status.bucket else { return }
            bucket[position].raised = true
            try buckets.save(bucket)
        case .bucketed:
            guard case (var bucket, let position)? = status.bucket else { return }
            bucket[position] = .moved
            try readyChanged(&bucket)
            queues.count(service(of: key)) {
                $0.bucketed -= 1
                $0.pending += 1
            }
            try appendUrgent(user, service(of: key))
        case .pending:
            try tasks.mark(key, .moved)
            queues[key.queue].waiting -= 1
            try appendUrgent(user, service(of: key))
        case .unmarked, .done, .failed: break
        }
    }

    /// Appends the urgent task that replaces a moved one.
    func appendUrgent(_ user: UserRow, _ service: ServiceName) throws {
        let queue = try queues.queue(Marking(service: service, lane: .urgent))
        let key = try append(uid: user.uid, to: queue, previous: user.last)
        try users.setLast(user.uid, key)
    }

    /// Saves a ready bucket that lost a position, and closes it when it has none left.
    func readyChanged(_ bucket: inout Bucket) throws {
        if bucket.waiting == 0 {
            bucket.state = .closed
            withdraw(bucket)
            try exclusions.bucketClosed(bucket)
            try confirmations.bucketClosed(bucket.first)
        } else {
            offer(bucket)
        }
        try buckets.save(bucket)
    }
}
