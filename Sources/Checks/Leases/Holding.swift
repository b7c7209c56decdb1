extension TaskStore {
    /// Refuses `id` permanently unless it was granted. A granted lease is not affected.
    func fence(_ id: LeaseID, client: ClientID) throws -> Outcome {
        if let lease = try leases.find(id) {
            return .fenced(granted: try record(lease, asGranted: lease.state != .live))
        }
        try refusals.add(id, .fenced, at: now)
        return .fenced(granted: nil)
    }

    /// Ends a live lease as if it was given back. An id that was never granted is refused permanently.
    func cancel(_ id: LeaseID, client: ClientID) throws -> Outcome {
        if var lease = try leases.find(id) {
            if lease.state == .live, var bucket = try buckets.bucket(at: lease.first) {
                try end(&lease, &bucket, bucket.open == 0 ? .done : .cancelled)
            }
        } else {
            try refusals.add(id, .cancelled, at: now)
        }
        return .fenced(granted: nil)
    }

    /// The result of checking a client's access to a lease.
    enum Holding {
        case held(Lease, Bucket)
        /// Ended, but remembered.
        case ended(Lease)
        case refused(CheckRefusal)
    }

    /// The fence: id, client and secret are compared in the same apply as the action under the lease (I3).
    ///
    /// A different secret gives `leaseGone`. Either the client has registered with a new secret or the caller is an
    /// impostor. Only the home shard can tell which.
    func holding(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> Holding {
        guard let lease = try leases.find(id) else { return .refused(.leaseGone) }
        guard lease.client == client else {
            return .refused(lease.isForgotten(at: now) ? .leaseGone : .notYours)
        }
        guard lease.secret.matches(secret) else { return .refused(.leaseGone) }
        if lease.state == .live, let bucket = try buckets.bucket(at: lease.first) {
            return .held(lease, bucket)
        }
        return lease.isForgotten(at: now) ? .refused(.leaseGone) : .ended(lease)
    }

    /// Moves the deadline; a dead lease opens again.
    func renew(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> Outcome {
        switch try holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .ended: return .refused(.leaseGone)
        case .held(var lease, var bucket):
            if bucket.open == 0 {
                try end(&lease, &bucket, .done)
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
        switch try holding(id, client, secret) {
        case .refused(let refusal): .refused(refusal)
        case .ended: .refused(.leaseGone)
        case .held(let lease, let bucket):
            bucket.open == 0 || renewedDeadline(lease) > lease.deadline ? .authenticated : .refused(.renewalTooEarly)
        }
    }

    private func renewedDeadline(_ lease: Lease) -> Timestamp {
        let settings = settings(service(of: lease.first))
        return min(now.adding(seconds: settings.leaseSeconds), lease.granted.adding(seconds: settings.maxLeaseSeconds))
    }

    /// Gives a lease back; repeating it is no error for 24 hours.
    func giveBack(_ id: LeaseID, _ client: ClientID, _ secret: SecretHash) throws -> Outcome {
        switch try holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .ended(let lease): return lease.state == .givenBack ? .done : .refused(.leaseGone)
        case .held(var lease, var bucket):
            try end(&lease, &bucket, bucket.open == 0 ? .done : .givenBack)
            return .done
        }
    }

    /// Marks leases as dead, unless their deadline has changed since the leader saw it.
    ///
    /// The leader decides that a deadline has passed, by its monotonic clock. The shard's time is only recorded: it
    /// cannot decide, because it stands still after a fast clock is corrected.
    func lapse(_ deadlines: [LeaseDeadline]) throws -> Outcome {
        for seen in deadlines {
            guard var lease = leases.live[seen.lease], lease.deadline == seen.deadline, !lease.isDead,
                var bucket = try buckets.bucket(at: lease.first)
            else { continue }
            if bucket.open == 0 {
                try end(&lease, &bucket, .done)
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
            guard var lease = leases.live[seen.lease], lease.deadline == seen.deadline,
                var bucket = try buckets.bucket(at: lease.first)
            else { continue }
            if bucket.open > 0 { try countDead(&lease) }
            try end(&lease, &bucket, bucket.open == 0 ? .done : .expired)
        }
        return .done
    }

    /// Until when a dead lease accepts results.
    func graceEnd(_ lease: Lease) -> Timestamp {
        lease.deadline.adding(seconds: settings(service(of: lease.first)).graceSeconds)
    }

    private func countDead(_ lease: inout Lease) throws {
        let isFirst = lease.dead == nil
        if !lease.isDead { lease.dead = max(now, lease.deadline) }
        guard isFirst else { return }
        channels.emit(.leaseDead(client: lease.client, slot: lease.slot, lease: lease.id, at: now), to: lease.home)
    }
}
