import ShardMessages
import Values

/// What can happen to a live lease besides a report: it is renewed, given back or cancelled, or it expires.
///
/// A lease past its deadline is *dead*. It still takes reports and renewals, and expires when its grace period is over.
/// A lease whose remaining users were deleted has no open position, and ends as `done` at the next of these commands.
struct LeaseHolding: UsesTasks, UsesBuckets, UsesLeases, UsesRefusals, UsesChannels {
    let stores: Stores

    private var leaseReader: LeaseReader { LeaseReader(stores: stores) }
    private var ending: LeaseEnding { LeaseEnding(stores: stores) }

    // MARK: What the holder asks

    /// Moves the deadline; a dead lease opens again.
    func renew(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> Outcome {
        switch try leaseReader.holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .ended: return .refused(.leaseGone)
        case .held(var lease, var bucket):
            if bucket.open == 0 {
                try ending.end(&lease, &bucket, .done)
                return .refused(.leaseGone)
            }
            let deadline = renewedDeadline(lease)
            guard deadline > lease.deadline else { return .refused(.renewalTooEarly) }
            lease.deadline = deadline
            try leases.save(lease)
            return .renewed(deadline: deadline)
        }
    }

    /// Whether a renewal would change anything. Without this check, repeated renewals could fill the log.
    func mayRenew(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> QueryResult {
        switch try leaseReader.holding(id, client, secret) {
        case .refused(let refusal): .refused(refusal)
        case .ended: .refused(.leaseGone)
        case .held(let lease, let bucket):
            bucket.open == 0 || renewedDeadline(lease) > lease.deadline ? .authenticated : .refused(.renewalTooEarly)
        }
    }

    private func renewedDeadline(_ lease: Lease) -> Timestamp {
        // The clocks were set back. The leader still times the old deadline, but a new one would be over at once.
        guard lease.granted.era == context.now.era else { return lease.deadline }
        let settings = context.settings(tasks.service(of: lease.first))
        let extended: Timestamp = context.now.adding(seconds: lease.terms(under: settings).seconds)
        let latest: Timestamp = lease.granted.adding(seconds: settings.maxLeaseSeconds)
        return min(extended, latest)
    }

    /// Gives a lease back; repeating it is no error for 24 hours.
    func giveBack(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> Outcome {
        switch try leaseReader.holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .ended(let lease): return lease.state == .givenBack ? .done : .refused(.leaseGone)
        case .held(var lease, var bucket):
            try ending.end(&lease, &bucket, bucket.open == 0 ? .done : .givenBack)
            return .done
        }
    }

    // MARK: What the client's home asks

    /// Refuses `id` permanently unless it was granted. A granted lease is not affected.
    func fence(_ id: LeaseID, client: ClientID) throws -> Outcome {
        if let lease = try leases.find(id) {
            return .fenced(granted: try leaseReader.record(lease, asGranted: lease.state != .live))
        }
        try refusals.add(id, .fenced, at: context.now)
        return .fenced(granted: nil)
    }

    /// Ends a live lease as if it was given back. An id that was never granted is refused permanently.
    func cancel(_ id: LeaseID, client: ClientID) throws -> Outcome {
        if var lease = try leases.find(id) {
            if lease.state == .live, var bucket = try buckets.table.bucket(at: lease.first) {
                try ending.end(&lease, &bucket, bucket.open == 0 ? .done : .cancelled)
            }
        } else {
            try refusals.add(id, .cancelled, at: context.now)
        }
        return .fenced(granted: nil)
    }

    // MARK: What the leader decides

    /// Marks leases as dead, unless their deadline has changed since the leader saw it.
    ///
    /// The leader decides that a deadline has passed, by its monotonic clock. The shard's time is only recorded: it
    /// cannot decide, because it stands still after a fast clock is corrected.
    func lapse(_ deadlines: [LeaseDeadline]) throws -> Outcome {
        for seen in deadlines {
            guard var lease = unrenewedLease(seen), !lease.isDead,
                var bucket = try buckets.table.bucket(at: lease.first)
            else { continue }
            if bucket.open == 0 {
                try ending.end(&lease, &bucket, .done)
            } else {
                try countDead(&lease)
                try leases.save(lease)
            }
        }
        return .done
    }

    /// Ends leases whose grace period has passed. As in ``lapse(_:)``, the leader decides this.
    func release(_ deadlines: [LeaseDeadline]) throws -> Outcome {
        for seen in deadlines {
            guard var lease = unrenewedLease(seen),
                var bucket = try buckets.table.bucket(at: lease.first)
            else { continue }
            if bucket.open > 0 { try countDead(&lease) }
            try ending.end(&lease, &bucket, bucket.open == 0 ? .done : .expired)
        }
        return .done
    }

    /// The lease, if it is live and still has the deadline that the leader saw.
    private func unrenewedLease(_ seen: LeaseDeadline) -> Lease? {
        guard let lease = leases.live[seen.lease], lease.deadline == seen.deadline else { return nil }
        return lease
    }

    /// Marks a lease as dead. Its home hears of that only the first time.
    private func countDead(_ lease: inout Lease) throws {
        let isFirst = lease.dead == nil
        if !lease.isDead { lease.dead = max(context.now, lease.deadline) }
        guard isFirst else { return }
        channels.emit(
            .leaseDead(client: lease.client, slot: lease.slot, lease: lease.id, at: context.now), to: lease.home)
    }
}
