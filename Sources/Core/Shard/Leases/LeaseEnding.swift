import Coding
import ShardMessages
import Values

/// Ends a lease, and decides what becomes of the users that it leaves without a verdict.
struct LeaseEnding: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesLeases, UsesChannels {
    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var hooks: LeaseHooks { LeaseHooks(stores: stores) }

    /// Ends a live lease. Its bucket is closed, or becomes ready again in its old epoch if tasks remain.
    func end(_ lease: inout Lease, _ bucket: inout Bucket, _ how: Lease.State) throws {
        let settings: ServiceSettings = context.settings(tasks.service(of: lease.first))
        hooks.leaseWillEnd(of: &bucket)

        let needsOtherClient: Bool = try takeBackTasks(of: lease, how, &bucket)
        failOrSetApart(&bucket, settings)
        if needsOtherClient {
            try buckets.exclusions.add(lease.client, bucket.first, bucket.count, until: Exclusions.forEver)
        }
        try beginCoolDown(after: lease, how, settings)
        try closeOrOffer(&bucket)

        lease.state = how
        lease.ended = context.now
        try leases.save(lease)
        context.note(.leaseEnded(lease.id))
        try hooks.leaseEnded(lease, leaving: bucket)
        tellHome(of: lease, how)
    }

    /// Lets the tasks without a verdict wait again.
    ///
    /// - Returns: whether the bucket keeps a user that this client has reported on. No client may confirm itself.
    private func takeBackTasks(of lease: Lease, _ how: Lease.State, _ bucket: inout Bucket) throws -> Bool {
        let name: ServiceName = tasks.service(of: lease.first)
        let wasObserved: Bool = isObserved(bucket, how)
        if wasObserved { bucket.observed = true }

        let left: Int = bucket.waiting
        queues.move(left, from: .leased, to: .bucketed, in: name)
        countAttempt(of: lease, how, left: left, &bucket)
        try raiseMarked(&bucket)

        guard bucket.observed, let service = context.service(name) else { return wasObserved }
        let isGivenBack: Bool = how == .givenBack || how == .releasedByReport
        let ending = HeldWait.Interruption(by: lease, isGivenBack: isGivenBack, spansDowntime: expiredInDowntime(lease))
        try hooks.resultsLeftUndecided(in: &bucket, after: ending, for: service)
        return isObserved(bucket, how)
    }

    /// Keeps a bucket that nobody finishes from being leased for ever.
    private func failOrSetApart(_ bucket: inout Bucket, _ settings: ServiceSettings) {
        if bucket.attempts >= settings.maxAttempts {
            buckets.fail(&bucket, .attempts)
        } else if bucket.isolatedSince == nil, bucket.waiting > 0, shouldSetApart(bucket, settings) {
            bucket.isolatedSince = context.now
            bucket.unproven = 0
        }
    }

    /// A client that gives a bucket back must not get the same users again at once.
    private func beginCoolDown(after lease: Lease, _ how: Lease.State, _ settings: ServiceSettings) throws {
        switch how {
        case .givenBack, .releasedByReport, .cancelled:
            guard settings.coolDownSeconds > 0 else { return }
            let end: Timestamp = context.now.adding(seconds: settings.coolDownSeconds)
            try buckets.exclusions.add(lease.client, lease.first, lease.count, until: end.milliseconds)
        case .live, .done, .expired: break
        }
    }

    private func closeOrOffer(_ bucket: inout Bucket) throws {
        for position in bucket.outcomes.indices where bucket[position].reported { bucket[position].endLease() }
        if context.rules.mayCloseBucket(waiting: bucket.waiting) {
            try buckets.close(&bucket)
        } else {
            bucket.state = .ready
            buckets.offer(bucket)
        }
        try buckets.table.save(bucket)
    }

    /// The home then frees the client's slot.
    private func tellHome(of lease: Lease, _ how: Lease.State) {
        let ending: OutboxEvent.Ending = how == .done ? .done : .released
        channels.emit(
            .leaseEnded(
                client: lease.client, slot: lease.slot, lease: lease.id, ending: ending, users: lease.userCount,
                at: context.now
            ),
            to: lease.home)
    }

    /// Whether the ending lease reported on a user that still waits in the bucket. A mismatch alone does not count for a
    /// client that stops half-way: it may continue the bucket later.
    private func isObserved(_ bucket: Bucket, _ how: Lease.State) -> Bool {
        bucket.outcomes.contains { byte in
            let outcome = PositionOutcome(byte: byte)
            guard outcome.reported, !outcome.isOutdated, !outcome.isReopened else { return false }
            return how == .done || !outcome.isMismatched
        }
    }

    /// Updates the bucket's attempt counters for an ended lease.
    ///
    /// Only an expiry under a proven client is an attempt. Giving back is not: otherwise a few throwaway clients could
    /// use up every user's attempts in seconds.
    private func countAttempt(of lease: Lease, _ how: Lease.State, left: Int, _ bucket: inout Bucket) {
        switch how {
        case .live: break
        case .done: if left > 0 { bucket.rounds += 1 }
        case .expired where expiredInDowntime(lease): break
        case .expired: if lease.isProven { bucket.attempts += 1 } else { bucket.unproven += 1 }
        case .givenBack, .releasedByReport, .cancelled:
            if lease.isProven {
                bucket.returned += 1
            } else if bucket.isolatedSince != nil {
                bucket.unproven += 1
            }
        }
    }

    /// A shard that is on ends a lease within seconds of its grace period. If it was off, the client could not report.
    private func expiredInDowntime(_ lease: Lease) -> Bool {
        guard context.version.includes(.downtime) else { return false }
        let grace: Int = lease.terms(under: context.settings(tasks.service(of: lease.first))).grace
        return context.now > lease.deadline.adding(seconds: grace + Downtime.silenceSeconds)
    }

    /// Whether a bucket's users must be leased one by one.
    private func shouldSetApart(_ bucket: Bucket, _ settings: ServiceSettings) -> Bool {
        let hasOnlyMismatches: Bool = bucket.outcomes.allSatisfy { byte in
            let outcome = PositionOutcome(byte: byte)
            return !outcome.isWaiting || outcome.isMismatched
        }
        let expiredTooOften: Bool = bucket.unproven >= settings.maxAttempts
        let reportsBringNoVerdict: Bool = bucket.rounds >= bucket.redundancy + settings.maxAttempts
        if hasOnlyMismatches || expiredTooOften || reportsBringNoVerdict { return true }

        let wasGivenBackTooOften: Bool = bucket.returned >= settings.maxAttempts
        return wasGivenBackTooOften && bucket.formed.adding(seconds: settings.maxWaitSeconds) <= context.now
    }

    /// Users that were marked urgent while they were leased go to the urgent lane now.
    private func raiseMarked(_ bucket: inout Bucket) throws {
        let raised = bucket.outcomes.indices.filter { bucket[$0].raised && bucket[$0].isWaiting }
        guard !raised.isEmpty else { return }
        for position in bucket.outcomes.indices where bucket[position].raised && !bucket[position].isWaiting {
            bucket[position].raised = false
        }
        let service = tasks.service(of: bucket.first)
        let entries = try buckets.bucketUsers(bucket).entries
        for position in raised {
            guard let user = try users.find(uid: entries[position].uid) else { continue }
            bucket[position] = .moved
            try marker.appendUrgent(user, service, replacing: .bucketed)
        }
    }
}
