import Coding

/// A lease and the deadline that the leader saw: a renewal in between makes the command a no-op for it.
package struct LeaseDeadline: Hashable, Sendable, NumberedRecord {
    package var lease: LeaseID
    /// The deadline that the leader saw.
    package var deadline: Timestamp

    package init(lease: LeaseID, deadline: Timestamp) {
        self.lease = lease
        self.deadline = deadline
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(lease: coder.field(1, \.lease), deadline: coder.field(2, \.deadline))
    }
}

extension TaskStore {
    /// Ends a live lease. Its bucket is closed, or becomes ready again in its old epoch if tasks remain.
    func end(_ lease: inout Lease, _ bucket: inout Bucket, _ how: Lease.State) throws {
        let service = service(of: lease.first)
        let settings = settings(service)
        for position in bucket.outcomes.indices where bucket[position].isKnown { bucket[position] = .deleted }
        var observed = isObserved(bucket, how)
        if observed { bucket.observed = true }
        let left = bucket.waiting
        queues.count(service) {
            $0.leased -= left
            $0.bucketed += left
        }
        countAttempt(of: lease, how, left: left, &bucket)
        try raiseMarked(&bucket)
        if settings.trust == .sampled, let sampled = context.service(service) {
            try HeldUsers(store: self, service: sampled, lane: lane(of: bucket.first)).collect(from: &bucket)
            observed = isObserved(bucket, how)
        }
        if bucket.attempts >= settings.maxAttempts {
            fail(&bucket, .attempts)
        } else if bucket.isolatedSince == nil, bucket.waiting > 0, shouldSetApart(bucket, settings) {
            bucket.isolatedSince = now
            bucket.unproven = 0
        }
        for position in bucket.outcomes.indices where bucket[position].reported { bucket[position].endLease() }
        if observed {
            try exclusions.add(lease.client, bucket.first, bucket.count, until: Exclusions.forEver)
        }
        switch how {
        case .givenBack, .releasedByReport, .cancelled:
            // A client that gives a bucket back must not get the same users again at once.
            if settings.coolDownSeconds > 0 {
                let until = now.adding(seconds: settings.coolDownSeconds).milliseconds
                try exclusions.add(lease.client, lease.first, lease.count, until: until)
            }
        case .live, .done, .expired: break
        }
        if context.rules.mayCloseBucket(waiting: bucket.waiting) {
            bucket.state = .closed
            try exclusions.bucketClosed(bucket)
        } else {
            bucket.state = .ready
            offer(bucket)
        }
        try buckets.save(bucket)
        lease.state = how
        lease.ended = now
        try leases.save(lease)
        context.note(.leaseEnded(lease.id))
        try graph.leaseEnded(lease)
        if bucket.state == .closed { cache.forget(bucket.first) }
        let ending: OutboxEvent.Ending = how == .done ? .done : .released
        channels.emit(
            .leaseEnded(
                client: lease.client, slot: lease.slot, lease: lease.id, ending: ending, users: lease.userCount, at: now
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
        case .expired: if lease.isProven { bucket.attempts += 1 } else { bucket.unproven += 1 }
        case .givenBack, .releasedByReport, .cancelled:
            if lease.isProven {
                bucket.returned += 1
            } else if bucket.isolatedSince != nil {
                bucket.unproven += 1
            }
        }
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
                && bucket.formed.adding(seconds: settings.maxWaitSeconds) <= now
    }

    /// Users that were marked urgent while they were leased go to the urgent lane now.
    private func raiseMarked(_ bucket: inout Bucket) throws {
        let raised = bucket.outcomes.indices.filter { bucket[$0].raised && bucket[$0].isWaiting }
        guard !raised.isEmpty else { return }
        for position in bucket.outcomes.indices where bucket[position].raised && !bucket[position].isWaiting {
            bucket[position].raised = false
        }
        let service = service(of: bucket.first)
        let entries = try bucketUsers(bucket).entries
        for position in raised {
            guard let user = try users.find(uid: entries[position].uid) else { continue }
            bucket[position] = .moved
            try appendUrgent(user, service)
        }
        queues.count(service) {
            $0.bucketed -= raised.count
            $0.pending += raised.count
        }
    }

    /// Fails all waiting positions, or those in `positions`. They stay failed until they are rechecked.
    func fail(_ bucket: inout Bucket, _ failure: TaskFailure, positions: Range<Int>? = nil) {
        var waiting = 0
        for position in positions ?? bucket.outcomes.indices where bucket[position].isWaiting {
            bucket[position] = .failed(bucket[position].isMismatched ? .accountMismatch : failure)
            datasets.noteChange(ofTask: bucket.first.advanced(by: position))
            waiting += 1
        }
        queues.count(service(of: bucket.first)) {
            $0.bucketed -= waiting
            $0.failed += waiting
        }
    }

    // MARK: Users that are leased one by one

    /// Adds a bucket to the index of grantable buckets, or updates its entry.
    func offer(_ bucket: Bucket) {
        if bucket.isolatedSince == nil {
            ready[queues.index(of: bucket.queue), default: ReadyBuckets()].put(bucket)
        } else {
            isolated[queues.index(of: bucket.queue), default: ReadyBuckets()].put(bucket)
        }
    }

    /// Removes a bucket from the index of grantable buckets.
    func withdraw(_ bucket: Bucket) {
        let queue = queues.index(of: bucket.queue)
        if bucket.isolatedSince == nil { ready[queue]?.remove(bucket) } else { isolated[queue]?.remove(bucket) }
    }

    /// When the next bucket that was set apart or held reaches `maxWaitSeconds`. O(buckets set apart).
    var nextGivingUp: Timestamp? {
        queues.all.compactMap { queue in
            guard let service = context.service(queue.service), service.state == .active else { return nil }
            let since =
                queue.role == .held
                ? ready[queue.id]?.entries.first.map { Timestamp(milliseconds: $0.epoch) }
                : isolated[queue.id]?.firstIsolated
            return since?.adding(seconds: service.settings.maxWaitSeconds)
        }.min()
    }

    /// Fails a bounded number of users that were set apart or held and got no verdict within `maxWaitSeconds`. Skips
    /// services that are not active.
    func giveUpApart() throws {
        for queue in queues.all {
            guard let service = context.service(queue.service), service.state == .active else { continue }
            let due = now.adding(seconds: -service.settings.maxWaitSeconds)
            let entries =
                queue.role == .held
                ? (ready[queue.id]?.entries ?? []).filter { $0.epoch <= due.milliseconds }
                : (isolated[queue.id]?.entries ?? []).filter { $0.isolatedSince.map { $0 <= due } ?? false }
            for entry in entries.prefix(Limits.purgeRows) {
                guard var bucket = try buckets.bucket(at: entry.first) else { continue }
                fail(&bucket, bucket.observed ? .noAgreement : .noProvenClient)
                try readyChanged(&bucket)
                cache.forget(bucket.first)
            }
        }
    }
}
