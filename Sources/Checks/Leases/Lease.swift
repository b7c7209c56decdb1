import HashRing
import ShardStore

/// A lease's row. It is kept after its end: for the trace of a user, and because every observation names it.
struct Lease {
    /// The raw values are stored: add cases, never renumber them.
    enum State: Int64, ColumnProxy {
        case live = 1
        /// Completed by its holder's results.
        case done = 2
        /// Ended by a report with `release`.
        case releasedByReport = 3
        case givenBack = 4
        /// Its client unregistered, or its request was given up.
        case cancelled = 5
        /// Past its deadline and grace.
        case expired = 6
    }

    var number: Int64
    var id: LeaseID
    var first: TaskKey
    var count: Int
    var client: ClientID
    var secret: SecretHash
    var home: ShardID
    var slot: SlotID
    var granted: Timestamp
    var deadline: Timestamp
    var ended: Timestamp?
    /// When the lease last passed its deadline. A renewed lease can pass it again, but is counted as dead only once.
    var dead: Timestamp?
    var state: State
    var attempt: Int
    /// The number of users that were granted.
    var userCount: Int
    var reported: Bool
    /// The positions that were granted, a byte each; `nil`: all.
    var positions: [UInt8]?
    /// Its client had finished a bucket when it was granted.
    var isProven: Bool

    /// Whether the lease was marked dead at its current deadline.
    var isDead: Bool { dead.map { $0 >= deadline } ?? false }

    /// Whether the lease was granted with that position.
    func holds(_ position: Int) -> Bool {
        positions.map { position < $0.count && $0[position] != 0 } ?? (position < count)
    }

    /// Whether the lease ended more than 24 hours ago. It is then treated as unknown.
    func isForgotten(at now: Timestamp) -> Bool {
        ended.map { $0.adding(seconds: Limits.memorySeconds) <= now } ?? false
    }
}

extension TaskStore {
    /// The users of a bucket by position, from the cache if possible.
    func bucketUsers(_ bucket: Bucket) throws -> BucketUsers {
        if let known = cache.find(bucket.first), known.entries.count == bucket.count { return known }
        let users = try readUsers(from: bucket.first, count: bucket.count, neighboursFrom: bucket.uid)
        cache.keep(bucket.first, users)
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
        guard let bucket = try buckets.bucket(at: lease.first) else { return record(lease, users: []) }
        if !asGranted { return try record(lease, bucket: bucket) }
        let all = try users(of: lease, bucket).entries
        let granted = shownOrder(of: lease, count: all.count).filter(lease.holds)
        return record(lease, users: granted.compactMap { all[$0].user })
    }

    /// The record of a live lease, with the users still to be reported.
    func record(_ lease: Lease, bucket: Bucket) throws -> LeaseRecord {
        let all = try bucketUsers(bucket).entries
        var users: [UserReference] = []
        users.reserveCapacity(bucket.count)
        var resumed: [Int64] = []
        for position in shownOrder(of: lease, count: bucket.count) where bucket[position].isOpen {
            guard let user = all[position].user else { continue }
            users.append(user)
            if lease.reported { resumed.append(all[position].uid) }
        }
        var record = record(lease, users: users)
        if lease.reported { record.lists?.nextParts = try graph.nextParts(of: resumed, under: lease) }
        return record
    }

    private func record(_ lease: Lease, users: [UserReference]) -> LeaseRecord {
        let service = service(of: lease.first)
        var record = LeaseRecord(
            id: lease.id, service: service, grantedAt: lease.granted, deadline: lease.deadline,
            attempt: lease.attempt, reported: lease.reported, users: users)
        record.schema = schema(of: service)
        record.lists = graph.terms(of: service, users: users.count)
        return record
    }

    /// A live lease as its holder sees it.
    func lease(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> QueryResult {
        switch try holding(id, client, secret) {
        case .refused(let refusal): .refused(refusal)
        case .ended(let lease): .refused(lease.state == .givenBack ? .givenBack : .leaseGone)
        case .held(let lease, let bucket): .lease(try record(lease, bucket: bucket))
        }
    }

    /// A lease as it was granted. Only its own client may see it.
    func leaseAsGranted(_ id: LeaseID, _ client: ClientID) throws -> QueryResult {
        guard let lease = try leases.find(id) else { return .refused(.leaseGone) }
        guard lease.client == client else { return .refused(.notYours) }
        return .lease(try record(lease, asGranted: true))
    }

    /// Those of the given leases that are live and belong to the client.
    func leases(_ ids: [LeaseID], _ client: ClientID) throws -> QueryResult {
        var records: [LeaseRecord] = []
        for id in ids {
            guard let lease = leases.live[id], lease.client == client, let bucket = try buckets.bucket(at: lease.first)
            else { continue }
            records.append(try record(lease, bucket: bucket))
        }
        return .leases(records)
    }
}
