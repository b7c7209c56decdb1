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

    /// A lease as its holder sees it now, or as it was granted.
    func record(_ lease: Lease, asGranted: Bool) throws -> LeaseRecord {
        guard let bucket = try buckets.bucket(at: lease.first) else { return record(lease, users: []) }
        if !asGranted { return try record(lease, bucket: bucket) }
        let granted = try users(of: lease, bucket).entries.enumerated().filter { lease.holds($0.offset) }.compactMap(
            \.element.user)
        var record = record(lease, users: granted)
        record.lists = graph.terms(of: record.service, users: granted.count)
        return record
    }

    /// The record of a live lease, with the users still to be reported.
    func record(_ lease: Lease, bucket: Bucket) throws -> LeaseRecord {
        let all = try bucketUsers(bucket)
        var open: [UserReference] = []
        open.reserveCapacity(bucket.count)
        for position in 0..<bucket.count where bucket[position].isOpen {
            if let user = all.entries[position].user { open.append(user) }
        }
        var record = record(lease, users: open)
        record.lists = graph.terms(of: record.service, users: open.count)
        if record.lists != nil, lease.reported {
            let entries = all.entries.enumerated().filter { bucket[$0.offset].isOpen && $0.element.user != nil }
            record.lists?.nextParts = try graph.nextParts(of: entries.map(\.element.uid), under: lease)
        }
        return record
    }

    private func record(_ lease: Lease, users: [UserReference]) -> LeaseRecord {
        let isMixed = context.service(service(of: lease.first)).map(measuresClients) == true
        let users = isMixed ? BucketMixer.shuffled(users, for: lease.id) : users
        return LeaseRecord(
            id: lease.id, service: service(of: lease.first), grantedAt: lease.granted, deadline: lease.deadline,
            attempt: lease.attempt, reported: lease.reported, users: users)
    }
}
