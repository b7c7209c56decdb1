import Checks
import Consensus
import HashRing

extension NodeState {
    /// Handles an applied batch: delivers outcomes to their operations and updates the leader's state.
    mutating func handleApplied(_ batch: AppliedBatch, of shard: ShardID) {
        guard let position = position(of: shard), groups[position].raft != nil, groups[position].opening == 0 else {
            return
        }
        let index = LogIndex(batch.summary.applied)
        let before = summaries[shard.index]
        summaries[shard.index] = batch.summary
        groups[position].raft?.applied(through: index, now: now.monotonic)
        touch(position)
        for applied in batch.outcomes {
            if case .digest(let bytes) = applied.outcome {
                groups[position].digest = NodeReport.Digest(index: applied.index, bytes: bytes)
            }
            deliver(applied, at: position)
        }
        while let first = groups[position].applying.first, first.index <= index {
            groups[position].applying.removeFirst()
            lose(first, of: groups[position].key, .fault)
        }
        if groups[position].isEstablishedLeader { noteLeases(batch.leases, of: shard) }
        guard groups[position].leads else { return }
        for change in batch.credentials { callers[shard.index].take(change) }
        noteEmitted(batch.emitted, by: shard)
        noteReadiness(batch.summary.ready, of: shard)
        if needsAnnouncement(batch.summary, after: before) { announce(position) }
        if groups[position].leaderState.leadership != nil { scheduleUpkeep(shard) }
    }

    /// Whether to announce immediately: an empty lane has work, or jobs started or ended.
    private func needsAnnouncement(_ summary: ShardSummary, after before: ShardSummary?) -> Bool {
        guard let before, summary.jobs == before.jobs else { return true }
        return summary.ready.contains { ready in
            !before.ready.contains { $0.service == ready.service && $0.lane == ready.lane }
        }
    }

    private mutating func deliver(_ applied: AppliedBatch.AppliedOutcome, at position: Int) {
        while let first = groups[position].applying.first, first.index.rawValue <= applied.index {
            groups[position].applying.removeFirst()
            guard first.index.rawValue == applied.index else {
                lose(first, of: groups[position].key, .fault)
                continue
            }
            if let ticket = first.ticket {
                events.append((ticket.operation, .outcome(ticket.step, .success(applied.outcome))))
            }
        }
    }

    /// Handles the writes that have become durable.
    mutating func handlePersisted(through ticket: PersistTicket) {
        while let write = persists.takeDurable(through: ticket) {
            switch write {
            case .log(let key, let replica, let id):
                guard let position = position(of: key), groups[position].raft?.id == replica else { continue }
                groups[position].raft?.persisted(id, now: now.monotonic)
                touch(position)
                finishInstallation(at: position, through: id)
            case .image(let index): compactRegistry(through: index)
            case .removal(let key): finishDrop(of: key)
            case .other: break
            }
        }
    }

    /// Compacts the log after the shard's file has become durable up to `index`.
    mutating func handleCheckpoint(at index: LogIndex, of shard: ShardID) {
        guard let position = position(of: shard), let status = groups[position].raft?.status,
            groups[position].installing == nil, groups[position].opening == 0
        else { return }
        // Keep some entries, so that a slightly lagging follower does not need a snapshot.
        let slowest = status.followers.filter(\.isActive).map(\.match).min() ?? status.applied
        let kept = LogIndex(status.applied.rawValue - min(status.applied.rawValue, Limits.entriesKeptForFollowers))
        let through = min(index, status.applied, max(slowest, kept))
        guard through > status.base.index else { return }
        groups[position].raft?.compact(through: through)
        effects.append(.compact(.shard(shard), through: through, status.configuration))
    }
}
