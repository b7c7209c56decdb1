import DequeModule

/// The outcome of a read.
package struct ReadState: Hashable, Sendable {
    /// The id passed to ``RaftGroup/read(_:now:)``.
    package let id: ReadID
    /// The index to apply before serving the read. `nil` if leadership was lost: retry at the next leader.
    package let index: LogIndex?

    package init(id: ReadID, index: LogIndex?) {
        self.id = id
        self.index = index
    }
}

/// The reason why a read was refused.
package enum ReadError: Error, Hashable, Sendable {
    /// This replica is not the leader. `hint` is the leader, if known.
    case notLeader(hint: ReplicaID?)
    /// Too many reads wait for a quorum.
    case overloaded
}

/// The reads that a leader has not answered yet.
///
/// A read records the current commit index and waits for the next round of heartbeats. All reads that arrive before
/// that round starts share it.
struct PendingReads: Sendable {
    struct Read: Sendable {
        let id: ReadID
        let index: LogIndex
        let round: UInt64
    }

    /// Reads that wait for the leader's first commit in its term.
    var early: [ReadID] = []
    /// Reads that wait for a quorum, in order of their rounds.
    var waiting = Deque<Read>()
    /// The last round whose heartbeats were sent.
    var round: UInt64 = 0
    /// Whether a read waits for a round that has not begun.
    var needsRound = false

    var count: Int { early.count + waiting.count }
}

extension RaftGroup {
    /// Starts a linearizable read (thesis, section 6.4). A later ``Ready/reads`` gives the index that must be applied
    /// before the state machine is read.
    ///
    /// All reads between two calls of ``takeReady()`` share one round of heartbeats.
    package mutating func read(_ id: ReadID, now: Duration) throws(ReadError) {
        clock = max(clock, now)
        guard case .leader(let state) = role else { throw .notLeader(hint: leaderID) }
        guard state.reads.count < Limits.pendingReads else { throw .overloaded }
        if rules.mayRead(commit: commit, firstOfTerm: state.first) {
            register(id)
        } else {
            leader.reads.early.append(id)
        }
    }

    private mutating func register(_ id: ReadID) {
        guard rules.readNeedsQuorum(isOnlyVoter: isOnlyVoter) else {
            readStates.append(ReadState(id: id, index: commit))
            return
        }
        leader.reads.needsRound = true
        leader.reads.waiting.append(PendingReads.Read(id: id, index: commit, round: leader.reads.round + 1))
    }

    /// Starts the reads that waited for the leader's first commit in its term.
    mutating func releaseEarlyReads() {
        guard case .leader(let state) = role, !state.reads.early.isEmpty, commit >= state.first else { return }
        leader.reads.early = []
        for id in state.reads.early { register(id) }
    }

    /// Answers the reads whose round a quorum has confirmed. This replica was still the leader when they arrived.
    mutating func finishReads() {
        guard case .leader(let state) = role, !state.reads.waiting.isEmpty else { return }
        let current = state.reads.round
        let confirmed = state.quorumValue({ $0.id == id ? current : $0.round }, rules: rules) ?? 0
        while let read = leader.reads.waiting.first, read.round <= confirmed {
            leader.reads.waiting.removeFirst()
            readStates.append(ReadState(id: read.id, index: read.index))
        }
    }

    mutating func refuseReads(of leader: Leader) {
        for read in leader.reads.waiting { readStates.append(ReadState(id: read.id, index: nil)) }
        for id in leader.reads.early { readStates.append(ReadState(id: id, index: nil)) }
    }
}
