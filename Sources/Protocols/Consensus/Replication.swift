// Log replication (Raft, section 5.3), in the order in which a command passes through it.

// MARK: - The leader accepts a command

extension RaftGroup {
    /// Appends a command to the log. O(1). The next ``takeReady()`` sends all new entries together.
    ///
    /// - Returns: the command's index. If an entry of another term is applied at that index, the command was lost and
    ///   is never applied.
    package mutating func propose(_ command: [UInt8], now: Duration) throws(ProposalError) -> LogIndex {
        clock = max(clock, now)
        guard case .leader(let state) = role else { throw .notLeader(hint: leaderID) }
        if let transfer = state.transfer { throw .transferring(to: transfer.to) }
        guard command.count <= Limits.commandBytes else { throw .tooLarge(limit: Limits.commandBytes) }
        let unapplied = log.last.rawValue - applied.rawValue
        if unapplied > 0 {
            guard unapplied < UInt64(settings.unappliedEntries),
                state.unappliedBytes + command.count <= settings.unappliedBytes
            else { throw .overloaded }
        }
        append(.command(command))
        return log.last
    }

    /// Adds an entry of this leader's term to its log.
    mutating func append(_ payload: Entry.Payload) {
        let entry = Entry(index: log.last.next, term: term, payload: payload)
        leader.unappliedBytes += entry.cost
        durability.isDirty = true
        addToLog(entry)
    }
}

/// The reason why a command was refused. Nothing was appended, so a retry is safe.
package enum ProposalError: Error, Hashable, Sendable {
    /// This replica is not the leader. `hint` is the leader, if known.
    case notLeader(hint: ReplicaID?)
    /// Too many entries or bytes wait to be applied.
    case overloaded
    /// A leadership transfer is in progress.
    case transferring(to: ReplicaID)
    /// The command is larger than `limit` bytes.
    case tooLarge(limit: Int)
}

// MARK: - The leader sends entries

extension RaftGroup {
    /// Sends each follower its missing entries, as far as flow control allows.
    mutating func replicate() {
        var shared = Batch()
        let own = leader.position(of: id)
        for position in leader.progress.indices where position != own {
            if holdEntries(for: position) { continue }
            replicate(to: position, &shared)
        }
    }

    private mutating func replicate(to position: Int, _ shared: inout Batch) {
        while true {
            let follower = leader.progress[position]
            let next = follower.next
            let hasEntries = next <= log.last
            switch follower.mode {
            case .snapshot:
                return
            case .probe(let isWaiting):
                if isWaiting { return }
            case .replicate(let inflight):
                let isFull = rules.isWindowFull(messages: inflight.count, bytes: inflight.bytes, settings)
                guard (hasEntries && !isFull) || needsCommitAtOnce(follower) else { return }
                if isFull || !hasEntries {
                    sendAppend(to: position, previous: next.previous, entries: [], bytes: 0)
                    return
                }
            }
            if hasEntries, shared.first != next { loadBatch(from: next, into: &shared) }
            sendAppend(
                to: position, previous: next.previous, entries: hasEntries ? shared.entries : [],
                bytes: hasEntries ? shared.bytes : 0)
        }
    }

    /// Whether a new commit index is worth an append of its own.
    private func needsCommitAtOnce(_ follower: Progress) -> Bool {
        guard follower.sentCommit < min(commit, follower.next.previous) else { return false }
        return settings.sendsCommitAtOnce || electionsDepend(on: follower)
    }

    /// Whether the follower still has to learn of the start of the term, or of a change of the configuration. Those never wait.
    func electionsDepend(on follower: Progress) -> Bool { follower.sentCommit < leader.seal || isChanging }

    /// A cached slice of the log, shared by followers with the same next index.
    private struct Batch {
        var first = LogIndex.zero
        var entries: [Entry] = []
        var bytes = 0
    }

    private func loadBatch(from first: LogIndex, into batch: inout Batch) {
        batch.entries = log.slice(
            from: first, through: log.last, bytes: settings.appendBytes, count: settings.appendEntries)
        batch.first = first
        batch.bytes = batch.entries.reduce(0) { $0 + $1.cost }
    }

    private mutating func sendAppend(to position: Int, previous: LogIndex, entries: [Entry], bytes: Int) {
        guard let previousTerm = log.term(at: previous) else {
            requestSnapshot(for: position)
            return
        }
        let follower = leader.progress[position].id
        let append = Message.Append(
            previous: LogMark(index: previous, term: previousTerm), entries: entries, commit: commit)
        leader.progress[position].sent(count: entries.count, bytes: bytes, commit: commit)
        send(.append(append), to: follower, after: .term)
    }
}

// MARK: - A follower stores them

extension RaftGroup {
    /// Appends the leader's entries and drops conflicting ones (Raft, figure 2, AppendEntries).
    mutating func handleAppend(_ append: Message.Append, from leader: ReplicaID) {
        guard isWellFormed(append) else { return }
        if rules.isOutdated(append, commit: commit) {
            // The answer makes the leader continue after the commit index.
            accept(through: commit, from: leader)
            return
        }
        guard rules.matches(append, log) else {
            if append.previous.index == commit, !rules.recordsViolations { diverged = commit }
            reject(append, from: leader)
            return
        }
        let verified = append.entries.last?.index ?? append.previous.index
        merge(append.entries)
        learnCommit(rules.followerCommit(leaderCommit: append.commit, verified: verified, in: log))
        accept(through: verified, from: leader)
    }

    private func isWellFormed(_ append: Message.Append) -> Bool {
        guard let first = append.entries.first, let last = append.entries.last else { return true }
        return first.index == append.previous.index.next
            && last.index.rawValue == append.previous.index.rawValue + UInt64(append.entries.count)
    }

    private mutating func merge(_ entries: [Entry]) {
        for (position, entry) in entries.enumerated() {
            guard entry.index > log.base.index else { continue }
            if rules.isDuplicate(entry, in: log) { continue }
            if entry.index <= log.last { truncate(from: entry.index) }
            for entry in entries[position...] where entry.index == log.last.next { addToLog(entry) }
            durability.isDirty = true
            return
        }
    }

    private mutating func truncate(from index: LogIndex) {
        guard invariant(index > commit, "Leader Completeness: a committed entry is never replaced") else { return }
        log.truncate(from: index)
        durability.limitWrites(to: rules.lastValidIndex(afterTruncatingFrom: index))
        while let last = unappliedConfigurations.last, last >= index { unappliedConfigurations.removeLast() }
    }

    /// Advances the commit index.
    mutating func learnCommit(_ index: LogIndex) {
        guard index > commit else { return }
        guard invariant(index <= log.last, "State Machine Safety: only entries of the log are committed") else {
            return
        }
        commit = index
    }

    private mutating func accept(through index: LogIndex, from leader: ReplicaID) {
        send(.appendAccepted(through: index), to: leader, after: rules.acknowledgementGate)
    }

    private mutating func reject(_ append: Message.Append, from leader: ReplicaID) {
        let hint = log.lastPossibleMatch(atOrBefore: append.previous.index, withTermAtMost: append.previous.term)
        let rejection = Message.AppendRejection(index: append.previous.index, hint: hint)
        send(.appendRejected(rejection), to: leader, after: .open)
    }
}

// MARK: - The leader commits

extension RaftGroup {
    mutating func handleAppendAccepted(through index: LogIndex, from: ReplicaID, now: Duration) {
        // A follower accepts only entries that are committed or come from this leader. So a shorter log means that the
        // disk lost data. If it lost changes of the configuration too, this replica may even have elected itself.
        if isLeader, index > log.last, leader.position(of: from) != nil, !rules.recordsViolations { forgotten = index }
        guard isLeader, index <= log.last, let position = leader.recordAnswer(from: from, now: now) else { return }
        let didAdvance = leader.progress[position].accepted(through: index, base: log.base.index)
        if didAdvance { advanceCommit() }
        observeCatchUp(position, now: now)
        finishTransferIfCaughtUp(from)
    }

    /// Skips back to the last index at which the logs may match. This takes at most one probe per term in which they
    /// differ (Raft, end of section 5.3).
    mutating func handleAppendRejected(_ rejection: Message.AppendRejection, from: ReplicaID, now: Duration) {
        guard isLeader, let position = leader.recordAnswer(from: from, now: now) else { return }
        let hint = log.lastPossibleMatch(atOrBefore: rejection.hint.index, withTermAtMost: rejection.hint.term)
        leader.progress[position].rejected(index: rejection.index, hint: hint.index)
    }

    private mutating func observeCatchUp(_ position: Int, now: Duration) {
        guard !leader.progress[position].isVoter else { return }
        let match = leader.progress[position].match
        leader.progress[position].catchUp.observe(
            match: match, commit: commit, now: now, timeout: settings.electionTimeout)
    }

    /// Counts the leader's own stored entries towards the quorum.
    package mutating func updateOwnMatch(now: Duration) {
        let through = rules.leaderMatch(in: log)
        if leader.recordOwnMatch(through, id: id, now: now) { advanceCommit() }
    }

    /// Commits the entries that a quorum has stored.
    mutating func advanceCommit() {
        guard case .leader(let state) = role,
            let replicated = state.quorumValue({ $0.match }, rules: rules), replicated > commit,
            rules.mayCommit(entryTerm: log.term(at: replicated), leaderTerm: term)
        else { return }
        commit = min(replicated, log.last)
        releaseEarlyReads()
        if let transfer = state.transfer { finishTransferIfCaughtUp(transfer.to) }
        chooseSpareVoters()
    }
}

// MARK: - Heartbeats

extension RaftGroup {
    /// Sends heartbeats. They also start or repeat a quorum round for reads.
    mutating func sendHeartbeats() {
        if leader.reads.needsRound {
            leader.reads.round += 1
            leader.reads.needsRound = false
        }
        let round = leader.reads.round
        for follower in leader.progress where follower.id != id {
            send(.heartbeat(commit: min(follower.match, commit), round: round), to: follower.id, after: .term)
        }
    }

    mutating func handleHeartbeat(commit: LogIndex, round: UInt64, from leader: ReplicaID) {
        // The leader sends at most the index that this replica acknowledged, so a shorter log means that the disk lost
        // data. If violations are recorded, `learnCommit` records this one.
        if commit > log.last, !rules.recordsViolations {
            forgotten = commit
            return
        }
        learnCommit(commit)
        send(.heartbeatAnswer(round: round), to: leader, after: .open)
    }

    /// Confirms a read round and resumes replication if messages were lost.
    mutating func handleHeartbeatAnswer(round: UInt64, from: ReplicaID, now: Duration) {
        guard isLeader, let position = leader.recordAnswer(from: from, now: now) else { return }
        leader.progress[position].round = max(leader.progress[position].round, min(round, leader.reads.round))
        if leader.progress[position].mode == .probe(isWaiting: true) {
            leader.progress[position].mode = .probe(isWaiting: false)
        }
        if rules.needsProbe(leader.progress[position], in: log) { probeStalledFollower(at: position) }
        leader.progress[position].matchAtHeartbeat = leader.progress[position].match
        observeCatchUp(position, now: now)
        finishReads()
    }

    /// Sends an empty append after the last entry sent. If earlier appends were lost, the follower rejects it and the
    /// leader sends them again.
    private mutating func probeStalledFollower(at position: Int) {
        let previous = leader.progress[position].next.previous
        sendAppend(to: position, previous: previous, entries: [], bytes: 0)
    }
}
