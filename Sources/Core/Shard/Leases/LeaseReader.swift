import ShardMessages
import Values

/// Checks a client's access to a lease, and shows a lease as its holder sees it.
struct LeaseReader: UsesTasks, UsesBuckets, UsesLeases {
    let stores: Stores

    private var hooks: LeaseHooks { LeaseHooks(stores: stores) }

    /// The result of checking a client's access to a lease.
    enum Holding {
        case held(Lease, Bucket)
        /// Ended, but remembered.
        case ended(Lease)
        case refused(CheckRefusal)
    }

    /// The fence: id, client and secret are compared in the same apply as the action under the lease.
    ///
    /// A different secret gives `leaseGone`. Either the client has registered with a new secret or the caller is an
    /// impostor. Only the home shard can tell which.
    func holding(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> Holding {
        guard let lease = try leases.find(id) else { return .refused(.leaseGone) }
        guard lease.client == client else {
            return .refused(lease.isForgotten(at: context.now) ? .leaseGone : .notYours)
        }
        guard lease.secret.matches(secret) else { return .refused(.leaseGone) }
        if lease.state == .live, let bucket = try buckets.table.bucket(at: lease.first) {
            return .held(lease, bucket)
        }
        return lease.isForgotten(at: context.now) ? .refused(.leaseGone) : .ended(lease)
    }

    /// Until when a dead lease accepts results.
    func graceEnd(_ lease: Lease) -> Timestamp {
        lease.deadline.adding(seconds: lease.terms(under: context.settings(tasks.service(of: lease.first))).grace)
    }

    /// Returns the lease changes of the current entry. O(1) each.
    func takeLeaseChanges() -> [AppliedBatch.LeaseChange] {
        leases.takeChanged().map { lease in
            guard lease.state == .live else { return AppliedBatch.LeaseChange(lease: lease.id, term: nil) }
            return AppliedBatch.LeaseChange(
                lease: lease.id,
                term: AppliedBatch.LeaseTerm(
                    deadline: lease.deadline, graceEnd: graceEnd(lease), isDead: lease.isDead, time: context.now))
        }
    }

    /// The users of a lease's original range by position, even if the bucket was split since.
    func users(of lease: Lease, _ bucket: Bucket) throws -> BucketUsers {
        bucket.count == lease.count
            ? try buckets.bucketUsers(bucket)
            : try buckets.readUsers(from: lease.first, count: lease.count, neighboursFrom: 0)
    }

    /// A lease as its holder sees it now, or as it was granted.
    func record(_ lease: Lease, asGranted: Bool) throws -> LeaseRecord {
        guard let bucket = try buckets.table.bucket(at: lease.first) else {
            return try record(lease, users: [], uids: [], isResumed: false)
        }
        if !asGranted { return try record(lease, bucket: bucket) }
        let all = try users(of: lease, bucket).entries
        let positions: [Int] = hooks.shownOrder(of: lease, count: all.count).filter(lease.holds)
        let granted: [BucketUsers.Entry] = positions.map { all[$0] }.filter { $0.user != nil }
        return try record(lease, users: granted.compactMap(\.user), uids: granted.map(\.uid), isResumed: false)
    }

    /// The record of a live lease, with the users still to be reported.
    func record(_ lease: Lease, bucket: Bucket) throws -> LeaseRecord {
        let all = try buckets.bucketUsers(bucket).entries
        var users: [UserReference] = []
        users.reserveCapacity(bucket.count)
        var uids: [Int64] = []
        uids.reserveCapacity(bucket.count)
        for position in hooks.shownOrder(of: lease, count: bucket.count) where bucket[position].isOpen {
            guard var user = all[position].user else { continue }
            // The user has lost its name since the lease was granted. The lease's holder knows it only by that name.
            if !lease.isByID, user.screenName.isID, let name = try buckets.formerName(of: all[position]) {
                user.screenName = name
            }
            users.append(user)
            uids.append(all[position].uid)
        }
        return try record(lease, users: users, uids: uids, isResumed: lease.reported)
    }

    private func record(_ lease: Lease, users: [UserReference], uids: [Int64], isResumed: Bool) throws -> LeaseRecord {
        let service = tasks.service(of: lease.first)
        var record = LeaseRecord(
            id: lease.id, service: service, grantedAt: lease.granted, deadline: lease.deadline,
            attempt: lease.attempt, reported: lease.reported, users: users)
        record.schema = context.schema(of: service)
        try hooks.addTerms(to: &record, of: lease, uids: uids, isResumed: isResumed)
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
            guard let lease = leases.live[id], lease.client == client,
                let bucket = try buckets.table.bucket(at: lease.first)
            else { continue }
            records.append(try record(lease, bucket: bucket))
        }
        return .leases(records)
    }
}
