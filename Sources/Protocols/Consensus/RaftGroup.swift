import SeededRandom

/// One replica of a Raft group, as a state machine without I/O or a clock.
///
/// After any call, call ``takeReady()`` until it returns `nil`, and do the work in each ``Ready``. Times are monotonic
/// durations since any fixed origin.
///
/// "Raft" in these comments is Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014).
/// "Thesis" is Ongaro, "Consensus: Bridging Theory and Practice" (2014). The Protocols page lists the differences.
package struct RaftGroup: Sendable {
    /// This replica's id.
    package let id: ReplicaID
    /// Timeouts and flow control limits.
    package let settings: Settings
    /// While this is `false`, no voter becomes spare, whatever ``Settings/sparing`` says.
    package var maySpare: Bool = true

    package internal(set) var term: Term
    package internal(set) var vote: ReplicaID?
    var role: Role
    package internal(set) var log: ReplicatedLog
    package internal(set) var commit: LogIndex
    package internal(set) var applied: LogIndex
    /// The last entry that a ``Ready`` handed out to be applied.
    var handedOut: LogIndex
    /// The active configuration: the last one applied.
    package internal(set) var configuration: Configuration
    /// The indices of configuration entries that are not applied yet, in order.
    package internal(set) var unappliedConfigurations: [LogIndex] = []
    /// The configurations that entries of the log have replaced since the start, in order. A snapshot that was begun
    /// before a change needs the one of its time.
    var formerConfigurations: [(configuration: Configuration, replacedAt: LogIndex)] = []
    let appliedAtStart: LogIndex
    /// The snapshot that is being installed and is not on disk yet.
    var installing: Snapshot?
    /// The snapshot to include in the next write.
    var unwrittenSnapshot: Snapshot?
    var durability: Durability
    var outbox: [Message] = []
    var readStates: [ReadState] = []
    var snapshotRequests: [SnapshotRequest] = []
    var random: SplitMix64
    /// The latest time passed in.
    package internal(set) var clock: Duration
    /// An index that this replica acknowledged but no longer has: its disk lost data. Once this is set, the replica
    /// ignores messages and ticks. Its owner must stop and never start it again.
    package internal(set) var forgotten: LogIndex?
    /// An index at which this replica has committed another entry than its leader has. That happens only after several
    /// disks have lost data. The replica can never accept that leader's entries, so its owner must replace it.
    package internal(set) var diverged: LogIndex?
    private let boxedRules: BoxedRules
    /// The first violated invariant, if the rules record violations.
    package internal(set) var broken: String?

    var rules: any RaftRules { boxedRules.rules }

    /// With an existential as a stored property, the compiler copies the whole group to read one property of it.
    private final class BoxedRules: Sendable {
        let rules: any RaftRules

        init(_ rules: any RaftRules) { self.rules = rules }
    }

    /// Creates a follower from its stored state.
    ///
    /// - Parameter seed: the seed of its election timeouts. It must differ between replicas.
    package init(id: ReplicaID, settings: Settings, restored: Restored, seed: UInt64, now: Duration) {
        self.init(id: id, settings: settings, restored: restored, seed: seed, now: now, rules: StandardRaftRules())
    }

    package init(
        id: ReplicaID, settings: Settings, restored: Restored, seed: UInt64, now: Duration, rules: any RaftRules
    ) {
        let base = restored.base.index
        for (position, entry) in restored.entries.enumerated() {
            precondition(
                entry.index.rawValue == base.rawValue + UInt64(position) + 1, "a restored log has a gap")
        }
        self.id = id
        self.settings = settings
        boxedRules = BoxedRules(rules)
        log = ReplicatedLog(base: restored.base, entries: restored.entries)
        precondition(
            restored.applied >= base && restored.applied <= log.last,
            "the applied index must be within the restored log")
        term = restored.hardState.term
        vote = rules.restoredVote(from: restored.hardState)
        commit = min(max(restored.hardState.commit, restored.applied), log.last)
        applied = restored.applied
        appliedAtStart = restored.applied
        handedOut = restored.applied
        configuration = restored.configuration
        durability = Durability(written: restored.hardState)
        random = SplitMix64(seed: seed)
        clock = now
        role = .follower(Follower(lastContact: now, timeout: .zero, electionDeadline: now))
        for entry in restored.entries {
            guard case .configuration(let change) = entry.payload else { continue }
            if entry.index <= applied { configuration = change } else { unappliedConfigurations.append(entry.index) }
        }
        role = .follower(makeFollower(leader: nil, now: now))
    }
}

// MARK: - Messages

extension RaftGroup {
    /// Handles a message. Messages that are malformed, outdated or for another replica are ignored.
    package mutating func receive(_ message: Message, now: Duration) {
        clock = max(clock, now)
        guard rules.accepts(message, at: id), message.from != id, forgotten == nil else { return }
        switch message.body {
        case .preVoteRequest(let request):
            handlePreVoteRequest(request, from: message.from, term: message.term, now: now)
            return
        case .preVote(granted: true, commit: _):
            countPreVote(from: message.from, term: message.term, now: now)
            return
        case .preVote(granted: false, let commit) where message.term < term:
            // The sender's term is old, but its commit index is still valid.
            adoptCommit(commit)
            countPreVoteRefusal(from: message.from, now: now)
            return
        case .snapshot(let snapshot):
            // The sender may no longer be the leader.
            if message.term > term { becomeFollower(term: message.term, leader: nil, now: now) }
            install(snapshot, from: message.from, now: now)
            return
        case .preVote, .voteRequest, .vote, .append, .appendAccepted, .appendRejected, .heartbeat, .heartbeatAnswer,
            .superseded, .campaignNow:
            break
        }
        if message.term > term {
            guard adoptTerm(of: message, now: now) else { return }
        } else if message.term < term {
            answerStale(message)
        }
        if rules.isCurrent(message, in: term) { dispatch(message, now: now) }
    }

    /// Moves to the message's higher term. Returns false for a vote request that is ignored because this replica has an
    /// active leader (thesis, section 4.2.3).
    private mutating func adoptTerm(of message: Message, now: Duration) -> Bool {
        if case .voteRequest(let request) = message.body, !request.isTransfer, hasActiveLeader(now: now) {
            return false
        }
        becomeFollower(term: message.term, leader: message.body.assertsLeadership ? message.from : nil, now: now)
        return true
    }

    /// Tells the leader of an older term to step down.
    private mutating func answerStale(_ message: Message) {
        if message.body.assertsLeadership { send(.superseded, to: message.from, after: .open) }
    }

    private mutating func dispatch(_ message: Message, now: Duration) {
        let from = message.from
        switch message.body {
        case .preVote(_, let commit):
            adoptCommit(commit)
            countPreVoteRefusal(from: from, now: now)
        case .voteRequest(let request):
            handleVoteRequest(request, from: from, now: now)
        case .vote(let granted, let commit):
            if !granted { adoptCommit(commit) }
            countVote(from: from, granted: granted, now: now)
        case .append(let append):
            guard follow(from, now: now) else { return }
            handleAppend(append, from: from)
        case .heartbeat(let commit, let round):
            guard follow(from, now: now) else { return }
            handleHeartbeat(commit: commit, round: round, from: from)
        case .appendAccepted(let through):
            handleAppendAccepted(through: through, from: from, now: now)
        case .appendRejected(let rejection):
            handleAppendRejected(rejection, from: from, now: now)
        case .heartbeatAnswer(let round):
            handleHeartbeatAnswer(round: round, from: from, now: now)
        case .campaignNow:
            handleCampaignNow(from: from, now: now)
        case .superseded, .preVoteRequest, .snapshot:
            break
        }
    }
}

// MARK: - Time

extension RaftGroup {
    /// The time at which ``tick(now:)`` is next due. `nil` on a leader without followers, on a follower that is not
    /// a voter, and on a candidate that is the only voter.
    package var nextDeadline: Duration? {
        switch role {
        case .follower(let follower):
            configuration.isVoter(id) ? follower.electionDeadline : nil
        case .candidate where isOnlyVoter:
            // It waits only for its disk, however slow that is.
            nil
        case .preCandidate(let candidate), .candidate(let candidate):
            candidate.deadline
        case .leader(let leader):
            if leader.progress.count > 1 || leader.progress.first?.id != id {
                if let transfer = leader.transfer {
                    min(leader.heartbeatDue, transfer.deadline)
                } else {
                    leader.heartbeatDue
                }
            } else {
                nil
            }
        }
    }

    /// Runs the timers that are due. Cheap if none is.
    package mutating func tick(now: Duration) {
        clock = max(clock, now)
        guard forgotten == nil, let deadline = nextDeadline, now >= deadline else { return }
        guard isLeader else {
            campaign(now: now)
            return
        }
        if let transfer = leader.transfer, now >= transfer.deadline {
            leader.transfer = nil
            continueConfigurationChange(now: now)
            if isRetiring, leader.transfer == nil { chooseSuccessor(now: now) }
        }
        guard now >= leader.heartbeatDue else { return }
        leader.heartbeatDue = now + settings.heartbeatInterval
        guard hasActiveQuorum(now: now) else {
            becomeFollower(term: term, leader: nil, now: now)
            return
        }
        stopSparing()
        sendHeartbeats()
    }

    private mutating func hasActiveQuorum(now: Duration) -> Bool {
        if let own = leader.position(of: id) { leader.progress[own].lastHeard = now }
        let lastHeard = leader.quorumValue({ $0.lastHeard }, rules: rules)
        return rules.isQuorumActive(silence: lastHeard.map { now - $0 }, timeout: settings.electionTimeout)
    }
}

// MARK: - Shared steps

extension RaftGroup {
    /// Adds an entry to the log in memory, on a leader or a follower.
    mutating func addToLog(_ entry: Entry) {
        log.append(entry)
        if case .configuration = entry.payload { unappliedConfigurations.append(entry.index) }
        rules.didAppend(entry, to: &self)
    }

    /// Returns `condition`. A violation ends the process, unless the rules ask to record it in `broken`.
    mutating func invariant(_ condition: Bool, _ name: StaticString) -> Bool {
        if condition { return true }
        precondition(rules.recordsViolations, "\(name)")
        if broken == nil { broken = "\(name)" }
        return false
    }
}
