import SeededRandom
import ShardMessages
import Values

/// Checks a client's access to a lease, and shows a lease as its holder sees it.
struct LeaseReader: UsesUsers, UsesTasks, UsesBuckets, UsesLeases, UsesDatasets, UsesGraph, UsesTrust {
    let stores: Stores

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

    /// The positions of a lease in the order in which its holder sees them. Where buckets are mixed, that is a shuffle
    /// with a seed that no client can compute.
    func shownOrder(of lease: Lease, count: Int) -> [Int] {
        var order = Array(0..<count)
        guard context.service(tasks.service(of: lease.first)).map(trust.measuresClients) == true else { return order }
        let seed = UInt64(truncatingIfNeeded: users.tombstones.shortHash(lease.id.bytes))
        for index in order.indices {
            order.swapAt(index, Int(SplitMix64.mix(seed &+ UInt64(index)) % UInt64(index + 1)))
        }
        return order
    }

    /// A lease as its holder sees it now, or as it was granted.
    func record(_ lease: Lease, asGranted: Bool) throws -> LeaseRecord {
        guard let bucket = try buckets.table.bucket(at: lease.first) else { return try record(lease, users: []) }
        if !asGranted { return try record(lease, bucket: bucket) }
        let all = try users(of: lease, bucket).entries
        let granted = shownOrder(of: lease, count: all.count).filter(lease.holds)
        var record: LeaseRecord = try record(lease, users: granted.compactMap { all[$0].user })
        record.wantsProfiles = try wantsProfiles(of: granted.filter { all[$0].user != nil }.map { all[$0].uid })
        return record
    }

    /// The record of a live lease, with the users still to be reported.
    func record(_ lease: Lease, bucket: Bucket) throws -> LeaseRecord {
        let all = try buckets.bucketUsers(bucket).entries
        var users: [UserReference] = []
        users.reserveCapacity(bucket.count)
        var uids: [Int64] = []
        let needsUIDs: Bool = lease.reported || datasets.asksForDetails
        for position in shownOrder(of: lease, count: bucket.count) where bucket[position].isOpen {
            guard var user = all[position].user else { continue }
            // The user has lost its name since the lease was granted. The lease's holder knows it only by that name.
            if !lease.isByID, user.screenName.isID, let name = try buckets.formerName(of: all[position]) {
                user.screenName = name
            }
            users.append(user)
            if needsUIDs { uids.append(all[position].uid) }
        }
        var record = try record(lease, users: users)
        if lease.reported { record.lists?.nextParts = try graph.nextParts(of: uids, under: lease) }
        record.wantsProfiles = try wantsProfiles(of: uids)
        return record
    }

    /// For each user, whether the lease requests its profile. If any profile is requested, so are those of the known
    /// answers, so that the client cannot recognise them.
    private func wantsProfiles(of uids: [Int64]) throws -> [Bool] {
        guard datasets.asksForDetails else { return [] }
        let wanted: [Bool] = try uids.map { try datasets.detailsSince(of: $0) != nil }
        return wanted.contains(true) ? zip(wanted, uids).map { $0 || $1 < 0 } : []
    }

    private func record(_ lease: Lease, users: [UserReference]) throws -> LeaseRecord {
        let service = tasks.service(of: lease.first)
        var record = LeaseRecord(
            id: lease.id, service: service, grantedAt: lease.granted, deadline: lease.deadline,
            attempt: lease.attempt, reported: lease.reported, users: users)
        record.schema = context.schema(of: service)
        record.lists = try graph.terms(of: lease, in: service, users: users.count)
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
