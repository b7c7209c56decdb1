import HashRing
import SeededRandom
import ShardMessages
import Values

/// The points at which datasets, lists, aliases and trust take part in a lease.
///
/// In a shard that uses none of them, the bucket is that of ``BucketChoice``, and the other hooks change nothing.
struct LeaseHooks: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesDatasets, UsesGraph, UsesTrust {
    let stores: Stores

    private var choice: BucketChoice { BucketChoice(stores: stores) }
    private var held: HeldUsers { HeldUsers(stores: stores) }
    private var acceptance: Acceptance { Acceptance(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    // MARK: A bucket is chosen

    /// The bucket to grant. Only a client that asks by id gets renamed users, and those without a name.
    func chooseBucket(for order: GrantOrder, from queue: Int) throws -> Bucket? {
        let takesEveryUser: Bool = try order.isByID || !buckets.mayNeedIDs()
        if takesEveryUser { return try chooseOrMix(for: order, from: queue) }

        for _ in 0..<Limits.formingAttempts {
            guard var bucket = try chooseOrMix(for: order, from: queue) else { return nil }
            if try keepNamedUsers(in: &bucket, of: order.marking) { return bucket }
        }
        return nil
    }

    /// Whether the order may get a bucket, or have results accepted. It changes nothing.
    func hasWork(for order: GrantOrder, in queue: Int) throws -> Bool {
        let hasBucket: Bool =
            try mixer(for: order, from: queue)?.hasWork() ?? choice.hasBucket(for: order, in: queue) { _ in true }
        return try hasBucket || acceptance.wouldEndLoneWait(for: order)
    }

    private func chooseOrMix(for order: GrantOrder, from queue: Int) throws -> Bucket? {
        if let mixer = mixer(for: order, from: queue) { return try mixer.bucket() }
        return try choice.choose(order, from: queue)
    }

    /// Trust adds known answers to the plain choice, and users whose results wait for confirmation.
    private func mixer(for order: GrantOrder, from queue: Int) -> BucketMixer? {
        guard let service = context.service(order.service),
            order.onlyConfirms || trust.measuresClients(service) || held.hasUsers(for: order)
        else { return nil }
        return BucketMixer(order: order, service: service, queue: queue, stores: stores)
    }

    /// Sets aside the users that can only be looked up by id. Returns whether others remain.
    private func keepNamedUsers(in bucket: inout Bucket, of marking: Marking) throws -> Bool {
        let needingIDs: [Int] = try buckets.positionsThatNeedIDs(in: bucket).filter { bucket[$0].isWaiting }
        if needingIDs.isEmpty { return true }

        let hasNamedUsers: Bool = needingIDs.count < bucket.waiting
        bucket.needsID = !hasNamedUsers
        if hasNamedUsers {
            var aside = try BucketBuilder(.mixed, marking, in: buckets)
            aside.bucket.inheritAttempts(of: bucket)
            aside.bucket.needsID = true
            try aside.move(needingIDs, from: &bucket)
            _ = try aside.finish()
        }
        try buckets.readyChanged(&bucket)
        return hasNamedUsers
    }

    /// The queues in which the client's cool-downs end when it finds no other work. Only those of a vouched client do.
    func queuesWithWaivedCoolDowns(for order: GrantOrder) -> [Int] {
        guard context.version.includes(.shortLeases), trust.statuses.isVouched(order.client),
            !mayPayForSameUserAgain(order)
        else { return [] }
        let roles: [TaskQueue.Role] = context.version.includes(.safeDefaults) ? [.main, .mixed, .held] : [.main]
        return roles.compactMap { queues.find(order.marking, role: $0) }
    }

    // MARK: A grant is decided

    func leaseGranted(_ lease: Lease, of bucket: Bucket, for order: GrantOrder) throws {
        guard let service = context.service(order.service) else { return }
        if service.settings.trust == .sampled {
            try trust.confirmations.setNetwork(order.network, of: lease, in: service.name)
        }
        if service.schema == .users { try storeListLimits(of: lease, bucket, in: service) }
    }

    /// A refusal is taken to mean that the client has no work. Its overdue, unconfirmed results may then be accepted.
    func grantRefused(_ order: GrantOrder) throws { try acceptance.endLoneWait(for: order) }

    /// Stores the ``ListLimits`` that the service and the users' datasets ask for now.
    private func storeListLimits(of lease: Lease, _ bucket: Bucket, in service: Service) throws {
        let limits = try limitsOfDatasets(under: lease, bucket, in: service)
        if limits.contains(where: { $0.limit != nil }) {
            for (uid, limit) in limits {
                try graph.limits.set(limit ?? service.settings.maxConnections, for: uid, under: lease)
            }
        } else if context.version.includes(.discoveryPasses) {
            try graph.limits.set(service.settings.maxConnections, for: ListLimits.allUsers, under: lease)
        }
    }

    private func limitsOfDatasets(under lease: Lease, _ bucket: Bucket, in service: Service) throws
        -> [(uid: Int64, limit: Int?)]
    {
        guard context.version.includes(.jobs), datasets.isInUse else { return [] }
        let entries: [BucketUsers.Entry] = try buckets.bucketUsers(bucket).entries
        return try entries.indices.filter(lease.holds).map { position in
            let uid = entries[position].uid
            return (uid, try users.find(uid: uid).flatMap { try needs.maxConnections(for: $0, in: service) })
        }
    }

    // MARK: A lease is shown

    /// The positions of a lease in the order in which its holder sees them. Where buckets are mixed, that is a shuffle
    /// with a seed that no client can compute.
    func shownOrder(of lease: Lease, count: Int) -> [Int] {
        var order = Array(0..<count)
        guard context.service(tasks.service(of: lease.first)).map(trust.measuresClients) == true else { return order }
        let seed: UInt64 = secretSeed(of: lease)
        for index in order.indices {
            order.swapAt(index, Int(SplitMix64.mix(seed &+ UInt64(index)) % UInt64(index + 1)))
        }
        return order
    }

    /// A number that no client can compute, also not from that for another purpose.
    func secretSeed(of lease: Lease, purpose: [UInt8] = []) -> UInt64 {
        UInt64(truncatingIfNeeded: users.tombstones.shortHash(lease.id.bytes + purpose))
    }

    /// Adds what lists and datasets ask of the holder.
    ///
    /// - Parameters:
    ///   - uids: those of the record's users, in their order.
    ///   - isResumed: whether the record goes on after earlier reports, which may have brought parts of lists.
    func addTerms(to record: inout LeaseRecord, of lease: Lease, uids: [Int64], isResumed: Bool) throws {
        record.lists = try graph.terms(of: lease, in: record.service, users: uids.count)
        if isResumed { record.lists?.nextParts = try graph.nextParts(of: uids, under: lease) }
        record.wantsProfiles = try wantsProfiles(of: uids)
    }

    /// For each user, whether the lease requests its profile. If any profile is requested, so are those of the known
    /// answers, so that the client cannot recognise them.
    private func wantsProfiles(of uids: [Int64]) throws -> [Bool] {
        guard datasets.asksForDetails else { return [] }
        let wanted: [Bool] = try uids.map { try datasets.detailsSince(of: $0) != nil }
        return wanted.contains(true) ? zip(wanted, uids).map { $0 || $1 < 0 } : []
    }

    // MARK: A lease ends

    /// Drops the known answers that got no result. They are no tasks, so they must not wait for another lease.
    func leaseWillEnd(of bucket: inout Bucket) {
        for position in bucket.outcomes.indices where bucket[position].isKnown { bucket[position] = .deleted }
    }

    /// Some users have a result, but no verdict. Trust may move them out of the bucket, to choose who confirms them.
    func resultsLeftUndecided(in bucket: inout Bucket, after ending: HeldWait.Interruption, for service: Service) throws
    {
        try held.collect(from: &bucket, after: ending, for: service, lane: tasks.lane(of: bucket.first))
    }

    /// The tasks that have come back may have lost their reason meanwhile. Incomplete lists are dropped.
    func leaseEnded(_ lease: Lease, leaving bucket: Bucket) throws {
        if !context.version.includes(.taskReasons) {
            if bucket.state == .ready { datasets.noteReturn(of: bucket) }
            if context.hasStoppedCrawl { try unfinishedOwners(in: bucket).forEach(graph.noteWaiting) }
        } else if lease.number <= graph.lastLeaseToReview {
            for owner in try unfinishedOwners(in: bucket, withFailed: true) { graph.review(.task, of: owner) }
        }
        try graph.leaseEnded(lease)
    }

    /// A task that was moved waits in another bucket.
    private func unfinishedOwners(in bucket: Bucket, withFailed: Bool = false) throws -> [OwnerID] {
        try bucket.outcomes.indices.compactMap { position in
            let outcome = bucket[position]
            let hasFailed = withFailed && outcome.failure != nil
            guard outcome.isWaiting || outcome == .moved || hasFailed,
                let task = try tasks.table.task(bucket.first.advanced(by: position))
            else { return nil }
            return graph.ownerID(task.uid, tasks.service(of: task.key))
        }
    }

    // MARK: Paid look-ups

    /// Without a cool-down, a client that asks by id and names no `seconds` may pay again and again for a user that it
    /// gives back.
    private func mayPayForSameUserAgain(_ order: GrantOrder) -> Bool {
        let centsPerUser = context.service(order.service)?.platform.definition.terms.centsPerUser ?? 0
        return centsPerUser > 0 && order.isByID && order.seconds == nil
    }
}
