import Checks
import HashRing

/// The leader's timers for the deadlines and grace periods of one shard's leases.
///
/// The shard reports a lease's remaining time when an entry is applied. From then on the monotonic clock is used, so a
/// wall clock jump neither shortens nor extends a lease. A new leader receives all live leases with its first command
/// (``AppliedBatch/leases``) and every change after that, so it never has to search for them.
struct LeaseClock: Sendable {
    private struct Live: Sendable {
        let deadline: Timestamp
        /// The deadline on the monotonic clock.
        let lapse: Duration
        let grace: Duration
        /// Whether the shard has counted it dead at this deadline.
        let isDead: Bool
        /// The time of the lease's only valid queue entry.
        var due: Duration

        init(deadline: Timestamp, lapse: Duration, grace: Duration, isDead: Bool) {
            self.deadline = deadline
            self.lapse = lapse
            self.grace = grace
            self.isDead = isDead
            due = isDead ? lapse + grace : lapse
        }

        var release: Duration { lapse + grace }
    }

    private struct Entry: Sendable {
        let lease: LeaseID
        let due: Duration
    }

    /// The leases that passed their deadline or their grace period.
    struct Due: Sendable {
        var lapsed: [LeaseDeadline] = []
        var released: [LeaseDeadline] = []
    }

    private var live: [LeaseID: Live] = [:]
    /// An entry is valid only if its time equals its lease's `due`. Other entries are outdated and ignored.
    private var queue = DeadlineQueue<Entry>()
    /// The time for which a timer is set.
    var timer: Duration?

    var next: Duration? { queue.next }

    /// The shard has granted or renewed the lease, counted it dead, or ended it.
    mutating func note(_ change: AppliedBatch.LeaseChange, now: Moment) {
        guard let term = change.term else {
            live[change.lease] = nil
            return
        }
        let known = live[change.lease]
        // An unchanged deadline keeps its monotonic time, even if the wall clock has jumped.
        let lapse = known?.deadline == term.deadline ? known?.lapse : nil
        var lease = Live(
            deadline: term.deadline, lapse: lapse ?? now.monotonic + Self.remaining(of: term, at: now.wall),
            grace: term.deadline.duration(to: term.graceEnd), isDead: term.isDead)
        if let known, known.due <= lease.due {
            // Keep the existing entry. It fires early and is requeued, so renewals add no entries.
            lease.due = known.due
        } else {
            queue.add(Entry(lease: change.lease, due: lease.due), due: lease.due)
        }
        live[change.lease] = lease
    }

    /// Whether the lease has a later deadline now.
    func isRenewal(_ change: AppliedBatch.LeaseChange) -> Bool {
        guard let known = live[change.lease], let term = change.term else { return false }
        return known.deadline < term.deadline
    }

    /// The time left until a new deadline. The offset between the shard's time and this node's clock is clamped to the
    /// allowed skew, because a larger offset means that one of them is wrong.
    private static func remaining(of term: AppliedBatch.LeaseTerm, at wall: Timestamp) -> Duration {
        let ahead = min(max(.zero - Limits.clockDistance, wall.duration(to: term.time)), Limits.clockDistance)
        return ahead + term.time.duration(to: term.deadline)
    }

    /// Returns the leases that are due. The proposal may be lost, so each lease is returned again after a delay unless
    /// the shard has reported a change.
    mutating func takeDue(now: Duration) -> Due {
        var found = Due()
        while found.lapsed.count + found.released.count < Limits.leasesPerExpiry, let entry = queue.takeDue(at: now) {
            guard var lease = live[entry.lease], lease.due == entry.due else { continue }
            let seen = LeaseDeadline(lease: entry.lease, deadline: lease.deadline)
            if lease.release <= now {
                found.released.append(seen)
                lease.due = now + Limits.expiryRetry
            } else if lease.isDead {
                lease.due = lease.release
            } else if lease.lapse <= now {
                found.lapsed.append(seen)
                lease.due = min(lease.release, now + Limits.expiryRetry)
            } else {
                lease.due = lease.lapse
            }
            live[entry.lease] = lease
            queue.add(Entry(lease: entry.lease, due: lease.due), due: lease.due)
        }
        return found
    }
}

extension Timestamp {
    /// How long it is from here to `other`; negative when `other` is earlier.
    func duration(to other: Timestamp) -> Duration { .milliseconds(other.milliseconds - milliseconds) }
}
