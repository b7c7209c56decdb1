import Coding
import ShardMessages
import Values

/// Ends a lease, and decides what becomes of the users that it leaves without a verdict.
struct LeaseEnding: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesLeases, UsesChannels, UsesDatasets, UsesGraph {
    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var held: HeldUsers { HeldUsers(stores: stores) }

    /// Ends a live lease. Its bucket is closed, or becomes ready again in its old epoch if tasks remain.
    func end(_ lease: inout Lease, _ bucket: inout Bucket, _ how: Lease.State) throws {
        let service = tasks.service(of: lease.first)
        let settings = context.settings(service)
        for position in bucket.outcomes.indices where bucket[position].isKnown { bucket[position] = .deleted }
        var observed = isObserved(bucket, how)
        if observed { bucket.observed = true }
        let left = bucket.waiting
        queues.move(left, from: .leased, to: .bucketed, in: service)
        countAttempt(of: lease, how, left: left, &bucket)
        try raiseMarked(&bucket)
        if bucket.observed, let sampled = context.service(service) {
            try held.collect(from: &bucket, after: lease, for: sampled, lane: tasks.lane(of: bucket.first))
            observed = isObserved(bucket, how)
        }
        if bucket.attempts >= settings.maxAttempts {
            buckets.fail(&bucket, .attempts)
        } else if bucket.isolatedSince == nil, bucket.waiting > 0, shouldSetApart(bucket, settings) {
            bucket.isolatedSince = context.now
            bucket.unproven = 0
        }
        for position in bucket.outcomes.indices where bucket[position].reported { bucket[position].endLease() }
        if observed {
            try buckets.exclusions.add(lease.client, bucket.first, bucket.count, until: Exclusions.forEver)
        }
        switch how {
        case .givenBack, .releasedByReport, .cancelled:
            // A client that gives a bucket back must not get the same users again at once.
            if settings.coolDownSeconds > 0 {
                let until = context.now.adding(seconds: settings.coolDownSeconds).milliseconds
                try buckets.exclusions.add(lease.client, lease.first, lease.count, until: until)
            }
        case .live, .done, .expired: break
        }
        if context.rules.mayCloseBucket(waiting: bucket.waiting) {
            try buckets.close(&bucket)
        } else {
            bucket.state = .ready
            buckets.offer(bucket)
            datasets.noteReturn(of: bucket)
        }
        try buckets.table.save(bucket)
        lease.state = how
        lease.ended = context.now
        try leases.save(lease)
        context.note(.leaseEnded(lease.id))
        try graph.leaseEnded(lease)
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
            return outcome.reported && !outcome.isOutdated && !outcome.isReopened
                && (how == .done || !outcome.isMismatched)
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
        let grace: Int = lease.terms(under: context.settings(tasks.service(of: lease.first))).grace
        return context.version.includes(.downtime)
            && context.now > lease.deadline.adding(seconds: grace + Downtime.silenceSeconds)
    }

    /// Whether a bucket's users must be leased one by one. Any of these is enough:
    /// - Only account mismatches remain.
    /// - Unproven clients let the bucket expire too often.
    /// - Repeated reports produced no verdict.
    /// - Proven clients gave it back too often, and it is older than `maxWaitSeconds`.
    private func shouldSetApart(_ bucket: Bucket, _ settings: ServiceSettings) -> Bool {
        bucket.outcomes.allSatisfy { !PositionOutcome(byte: $0).isWaiting || PositionOutcome(byte: $0).isMismatched }
            || bucket.unproven >= settings.maxAttempts || bucket.rounds >= bucket.redundancy + settings.maxAttempts
            || bucket.returned >= settings.maxAttempts
                && bucket.formed.adding(seconds: settings.maxWaitSeconds) <= context.now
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
