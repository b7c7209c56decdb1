import Checks
import Consensus
import HashRing

extension NodeState {
    /// Passes queued proposals and reads to Raft and turns Raft's output into effects.
    mutating func flush(using random: inout some RandomNumberGenerator) {
        while let positions = agenda.takeGroupsToFlush() {
            for position in positions {
                groups[position].beginFlush()
                updateLeaderState(of: position)
                guard groups[position].raft != nil else { continue }
                for proposal in groups[position].proposeGathered(using: &random, in: &agenda) {
                    forward(proposal, at: position)
                }
                for question in groups[position].askGathered(in: &agenda) { forward(question, at: position) }
                processReady(of: position)
                serveReads(at: position)
                updateLeaderState(of: position)
                groups[position].setTimer(in: &agenda)
            }
        }
    }

    /// Processes all pending Raft output of a group.
    mutating func processReady(of position: Int) {
        while let ready = groups[position].raft?.takeReady() { carry(ready, of: position) }
    }

    private mutating func carry(_ ready: Ready, of position: Int) {
        let key = groups[position].key
        if let persist = ready.persist, let replica = groups[position].raft?.id {
            var write = GroupWrite(
                group: key, hardState: persist.hardState, truncateFrom: persist.truncateFrom, entries: persist.entries)
            if let snapshot = persist.snapshot { install(snapshot, persist.id, into: &write, at: position) }
            agenda.persist(write, as: .log(key, replica, persist.id))
        }
        peers.post(ready.messages, of: key, registry: registry)
        for request in ready.snapshots { wantSnapshot(request, at: position) }
        if let last = ready.committed.last {
            groups[position].handedOut = last.index
            groups[position].settleProposals(with: ready.committed, in: &agenda)
            switch key {
            case .registry:
                if registryReplica.apply(ready.committed, of: &groups[0], rules: rules, in: &agenda) {
                    adoptReplicated()
                }
            case .shard(let shard): agenda.emit(.apply(shard, ready.committed.map(CommittedEntry.init)))
            }
        }
        for read in ready.reads {
            for question in groups[position].handleRead(read) { forward(question, at: position) }
        }
    }

    private mutating func serveReads(at position: Int) {
        for question in groups[position].takeReadable() {
            switch (question.body, groups[position].key) {
            case (.shard(let query), .shard(let shard)):
                agenda.query(query, to: shard, ticket: question.ticket)
            case (.admission(let command), .shard(let shard)): check(command, at: shard, ticket: question.ticket)
            case (.registry, _), (_, .registry):
                agenda.complete(question.ticket, with: .registry(.current))
            }
        }
    }

    /// Handles an applied batch: delivers outcomes to their operations and updates the leader's state.
    mutating func handleApplied(_ batch: AppliedBatch, of shard: ShardID) {
        guard let position = position(of: shard), groups[position].raft != nil, groups[position].opening == 0 else {
            return
        }
        let before = groups[position].summary
        groups[position].handleApplied(batch, in: &agenda)
        if groups[position].isEstablishedLeader {
            duties[shard.index].noteLeases(batch.leases, in: &agenda)
        }
        guard groups[position].leads else { return }
        for change in batch.credentials { duties[shard.index].callers.take(change) }
        noteEmitted(batch.emitted, by: shard)
        readiness.note(batch.summary.ready, of: shard, in: &agenda)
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

    /// Handles the writes that have become durable.
    mutating func handlePersisted(through ticket: PersistTicket) {
        while let write = agenda.takeDurable(through: ticket) {
            switch write {
            case .log(let key, let replica, let id):
                guard let position = position(of: key), groups[position].raft?.id == replica else { continue }
                groups[position].raft?.persisted(id, now: agenda.now.monotonic)
                groups[position].touch(in: &agenda)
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
        agenda.emit(.compact(.shard(shard), through: through, status.configuration))
    }
}

extension CommittedEntry {
    fileprivate init(_ entry: Entry) {
        var command: [UInt8]?
        if case .command(let bytes) = entry.payload { command = bytes }
        self.init(index: entry.index, term: entry.term, command: command)
    }
}
