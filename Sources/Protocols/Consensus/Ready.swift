/// Work for the caller. The parts are independent. Messages that depend on `persist` appear in a later `Ready`, after
/// ``RaftGroup/persisted(_:now:)``.
package struct Ready: Sendable {
    /// The state to write. Report completion with ``RaftGroup/persisted(_:now:)``.
    package var persist: Persist?
    /// Messages that may be sent now.
    package var messages: [Message]
    /// Entries to apply, in order. Each appears once, when it is committed and on the local disk. Report completion
    /// with ``RaftGroup/applied(through:now:)``.
    package var committed: [Entry]
    /// Reads that may be served, or are refused.
    package var reads: [ReadState]
    /// Followers that need a snapshot because their next entries were compacted.
    package var snapshots: [SnapshotRequest]

    var isEmpty: Bool {
        persist == nil && messages.isEmpty && committed.isEmpty && reads.isEmpty && snapshots.isEmpty
    }
}

extension RaftGroup {
    /// Returns the pending work, or `nil` if there is none. Call it again after doing the work.
    package mutating func takeReady() -> Ready? {
        if isLeader {
            replicate()
            if leader.reads.needsRound { sendHeartbeats() }
            stepDownIfRetired()
        }
        var ready = Ready(persist: takePersist(), messages: [], committed: takeCommitted(), reads: [], snapshots: [])
        swap(&ready.messages, &outbox)
        swap(&ready.reads, &readStates)
        swap(&ready.snapshots, &snapshotRequests)
        return ready.isEmpty ? nil : ready
    }

    private mutating func takeCommitted() -> [Entry] {
        let through = rules.lastApplicableIndex(commit: commit, durable: log.durable)
        guard through > handedOut, installing == nil else { return [] }
        let entries = log.slice(
            from: handedOut.next, through: through, bytes: settings.committedBytes, count: settings.committedEntries)
        handedOut = entries.last?.index ?? handedOut
        return entries
    }

    /// Reports that the state machine has applied the log through `index`. Configurations in that range take effect.
    package mutating func applied(through index: LogIndex, now: Duration) {
        clock = max(clock, now)
        let through = min(index, handedOut)
        guard through > applied else { return }
        if isLeader { releaseUnappliedBytes(through: through) }
        applied = through
        applyConfigurations(now: now)
        if isLeader { continueConfigurationChange(now: now) }
        if case .follower(let follower) = role, follower.campaignsWhenApplied, canCampaign {
            startElection(isTransfer: true, now: now)
        }
    }

    private mutating func releaseUnappliedBytes(through index: LogIndex) {
        var position = max(applied.next, leader.first)
        var bytes = 0
        while position <= index {
            bytes += log.entry(at: position)?.cost ?? 0
            position = position.next
        }
        leader.unappliedBytes -= bytes
    }

    /// Drops the log through `index` from memory, as far as it is applied and on disk. The caller compacts the stored
    /// log itself. A follower that still needs these entries gets a snapshot.
    package mutating func compact(through index: LogIndex) {
        guard installing == nil else { return }
        // A spare voter must not need a snapshot for entries that were held back.
        stopSparing()
        log.compact(through: min(index, applied, log.durable))
        let base = log.base.index
        formerConfigurations.removeAll { $0.replacedAt <= base }
    }
}
