import HashRing
import ShardMessages
import Values

/// What a shard's leader does without a request: it expires leases, steps durable jobs and purges old data. All of this
/// state ends with the leadership.
struct ShardDuties: Sendable {
    var callers = KnownCallers()
    private let shard: ShardID
    private var leases = LeaseClock()
    private var expiryTimer = EarliestTimer()
    private var awaitingJobs: [Ticket] = []
    /// Whether a ``JobCall`` has started a job since the shard last had none.
    private var hasAwaitedJob: Bool = false
    private var lastPurge: Duration?
    private var purgeTimer = EarliestTimer()

    init(_ shard: ShardID) { self.shard = shard }

    mutating func noteLeases(_ changes: [AppliedBatch.LeaseChange], in agenda: inout Agenda) {
        guard !changes.isEmpty else { return }
        for change in changes { leases.note(change, now: agenda.now) }
        if let next = leases.next { expiryTimer.set(.expiry(shard), at: next, in: &agenda) }
    }

    /// Proposes `lapse` for leases past their deadline and `release` for leases past their grace period.
    mutating func expire(_ group: inout HostedGroup, in agenda: inout Agenda) {
        guard expiryTimer.fire(at: agenda.now.monotonic), group.isEstablishedLeader else { return }
        let due = leases.takeDue(now: agenda.now.monotonic)
        if !due.lapsed.isEmpty {
            group.withReplica { $0.propose(.shard(.lapse(due.lapsed)), ticket: nil, in: &agenda) }
        }
        if !due.released.isEmpty {
            group.withReplica { $0.propose(.shard(.release(due.released)), ticket: nil, in: &agenda) }
        }
        if let next = leases.next { expiryTimer.set(.expiry(shard), at: next, in: &agenda) }
    }

    /// Starts the jobs and purges that the shard's summary calls for.
    mutating func schedule(_ summary: ShardSummary?, turns: inout JobTurns, in agenda: inout Agenda) {
        guard let summary else { return }
        if summary.jobs { turns.enter(shard, in: &agenda) } else { finishJobs(in: &agenda) }
        if let due = summary.nextPurge { schedulePurge(due: due, in: &agenda) }
    }

    /// Completes the ticket when the shard's jobs have ended, here or at another leader.
    mutating func awaitJobs(_ ticket: Ticket) { awaitingJobs.append(ticket) }

    /// Returns whether this batch ends the shard's last job, and a ``JobCall`` has started one of them. The call may wait
    /// for that on another node. After a change of leader, it waits for a regular announcement.
    ///
    /// Only that is worth an announcement out of turn. Other jobs can come with each report, and announcing those would make
    /// a report cost more with every node.
    mutating func endsAwaitedJobs(_ batch: AppliedBatch) -> Bool {
        for applied in batch.outcomes {
            if case .jobStarted = applied.outcome { hasAwaitedJob = true }
        }
        guard !batch.summary.jobs else { return false }
        return exchange(&hasAwaitedJob, with: false)
    }

    mutating func finishJobs(in agenda: inout Agenda) {
        for ticket in awaitingJobs.takeAll() { agenda.complete(ticket, with: .done) }
    }

    private mutating func schedulePurge(due: Timestamp, in agenda: inout Agenda) {
        let byWall = agenda.now.monotonic + max(.zero, agenda.now.wall.duration(to: due))
        let earliest = lastPurge.map { $0 + Limits.purgeInterval } ?? agenda.now.monotonic
        purgeTimer.set(.purge(shard), at: max(byWall, earliest), in: &agenda)
    }

    mutating func purge(_ group: inout HostedGroup, stateVersion: UInt32, in agenda: inout Agenda) {
        guard purgeTimer.fire(at: agenda.now.monotonic), case .serving = group.leaderState,
            let due = group.summary?.nextPurge
        else { return }
        guard due <= agenda.now.wall else { return schedulePurge(due: due, in: &agenda) }
        lastPurge = agenda.now.monotonic
        // Nobody can work below the floor, so no waiting account may fail for that time.
        guard stateVersion >= StateVersion.oldestServed else { return schedulePurge(due: due, in: &agenda) }
        group.withReplica { $0.propose(.shard(.purge), ticket: nil, in: &agenda) }
    }
}

/// The leader's timers for the deadlines and grace periods of one shard's leases.
///
/// The shard reports a lease's remaining time when an entry is applied. From then on the monotonic clock is used, so a
/// wall clock jump neither shortens nor extends a lease. A new leader receives all live leases with its first command
/// (``AppliedBatch/leases``) and every change after that, so it never has to search for them.
private struct LeaseClock: Sendable {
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
