import Checks
import HashRing

extension NodeState {
    /// Updates the lease timers of a shard that this node leads.
    mutating func noteLeases(_ changes: [AppliedBatch.LeaseChange], of shard: ShardID) {
        guard !changes.isEmpty else { return }
        for var change in changes {
            if faults.contains(.forgetRenewals), leases[shard.index].isRenewal(change) { change.term = nil }
            leases[shard.index].note(change, now: now)
        }
        setExpiryTimer(of: shard)
    }

    private mutating func setExpiryTimer(of shard: ShardID) {
        guard let due = leases[shard.index].next else { return }
        if let timer = leases[shard.index].timer, timer <= due { return }
        leases[shard.index].timer = due
        timers.add(.expiry(shard), due: due)
    }

    /// Proposes `lapse` for leases past their deadline and `release` for leases past their grace period.
    mutating func expire(_ shard: ShardID) {
        // Ignore a timer that was replaced by an earlier one. Rescheduling it would make timers pile up.
        guard let timer = leases[shard.index].timer, timer <= now.monotonic else { return }
        leases[shard.index].timer = nil
        guard groups[shard.index + 1].isEstablishedLeader else { return }
        let due = leases[shard.index].takeDue(now: now.monotonic)
        if !due.lapsed.isEmpty { propose(.lapse(due.lapsed), to: shard) }
        if !due.released.isEmpty { propose(.release(due.released), to: shard) }
        setExpiryTimer(of: shard)
    }
}
