extension TaskStore {
    /// The users of a bucket by position, from the cache if possible.
    func bucketUsers(_ bucket: Bucket) throws -> BucketUsers {
        if let known = remembered.find(bucket.first), known.entries.count == bucket.count { return known }
        let users = try readUsers(from: bucket.first, count: bucket.count, neighboursFrom: bucket.uid)
        remembered.keep(bucket.first, users)
        return users
    }

    private func readUsers(from first: TaskKey, count: Int, neighboursFrom uid: Int64) throws -> BucketUsers {
        if uid > 0 { return BucketUsers(try users.references(uid...uid + Int64(count) - 1)) }
        return BucketUsers(
            try tasks.tasks(from: first, count: count).map { task in
                let user =
                    try task.uid < 0 ? known.find(uid: task.uid)?.answer.user : users.find(uid: task.uid)?.reference
                return BucketUsers.Entry(uid: task.uid, user: user)
            })
    }

    /// The users of a lease's original range by position, even if the bucket was split since.
    func users(of lease: Lease, _ bucket: Bucket) throws -> BucketUsers {
        bucket.count == lease.count
            ? try bucketUsers(bucket) : try readUsers(from: lease.first, count: lease.count, neighboursFrom: 0)
    }

    /// The positions of a lease in the order in which its holder sees them. Where buckets are mixed, that is a shuffle
    /// with a seed that no client can compute.
    func shownOrder(of lease: Lease, count: Int) -> [Int] {
        var order = Array(0..<count)
        guard context.service(service(of: lease.first)).map(measuresClients) == true else { return order }
        let seed = UInt64(truncatingIfNeeded: tombstones.shortHash(lease.id.bytes))
        for index in order.indices { order.swapAt(index, Int((seed &+ UInt64(index)).mixed % UInt64(index + 1))) }
        return order
    }

    /// A lease as its holder sees it now, or as it was granted.
    func record(_ lease: Lease, asGranted: Bool) throws -> LeaseRecord {
        guard let bucket = try buckets.bucket(at: lease.first) else { return try record(lease, [], isResumed: false) }
        if !asGranted { return try record(lease, bucket: bucket) }
        let all = try users(of: lease, bucket).entries
        let granted = shownOrder(of: lease, count: all.count).filter { lease.holds($0) && all[$0].user != nil }
        return try record(lease, granted.map { all[$0] }, isResumed: false)
    }

    /// The record of a live lease, with the users still to be reported.
    func record(_ lease: Lease, bucket: Bucket) throws -> LeaseRecord {
        let all = try bucketUsers(bucket)
        var open: [BucketUsers.Entry] = []
        open.reserveCapacity(bucket.count)
        for position in shownOrder(of: lease, count: bucket.count)
        where bucket[position].isOpen && all.entries[position].user != nil {
            open.append(all.entries[position])
        }
        return try record(lease, open, isResumed: lease.reported)
    }

    /// - Parameter isResumed: whether to show how far each list has come.
    private func record(_ lease: Lease, _ entries: [BucketUsers.Entry], isResumed: Bool) throws -> LeaseRecord {
        let service = service(of: lease.first)
        var record = LeaseRecord(
            id: lease.id, service: service, grantedAt: lease.granted, deadline: lease.deadline,
            attempt: lease.attempt, reported: lease.reported, users: entries.compactMap(\.user))
        record.lists = graph.terms(of: service, users: entries.count)
        if isResumed { record.lists?.nextParts = try graph.nextParts(of: entries.map(\.uid), under: lease) }
        return record
    }
}
