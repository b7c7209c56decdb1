import SeededRandom

/// A replica's role, with the state of that role.
enum Role: Sendable {
    case follower(Follower)
    case preCandidate(Candidate)
    case candidate(Candidate)
    case leader(Leader)
}

/// The state of a follower or learner.
struct Follower: Sendable {
    var leader: ReplicaID?
    /// The time of the last message from `leader`.
    var lastContact: Duration
    /// The randomized election timeout.
    var timeout: Duration
    var electionDeadline: Duration
    /// Whether a leadership transfer to this replica waits for a configuration to be applied.
    var campaignsWhenApplied = false
}

/// The state of an election or a pre-vote.
struct Candidate: Sendable {
    /// The replicas that granted their vote. In an election, the own vote counts once it is on disk.
    var granted: [ReplicaID] = []
    var refused: [ReplicaID] = []
    /// The time of the next attempt.
    var deadline: Duration
}

/// The state of a leader.
package struct Leader: Sendable {
    /// One element per replica, including the leader, sorted by id.
    var progress: [Progress]
    /// The index of the first entry of this term.
    let first: LogIndex
    /// The index of the empty entry appended after the latest configuration was applied; initially `first`.
    var seal: LogIndex
    /// Whether a configuration was applied and its seal is still to be appended.
    var needsSeal = false
    var heartbeatDue: Duration
    /// When the entries that are held for spare voters are sent, unless something is committed before.
    var holdDeadline: Duration?
    var transfer: Transfer?
    /// The size of the entries of this term that are not applied yet.
    var unappliedBytes = 0
    var reads = PendingReads()

    package init(progress: [Progress], first: LogIndex, heartbeatDue: Duration) {
        self.progress = progress
        self.first = first
        seal = first
        self.heartbeatDue = heartbeatDue
    }

    struct Transfer: Hashable, Sendable {
        let to: ReplicaID
        let deadline: Duration
        var sentCampaignNow = false
    }

    func position(of id: ReplicaID) -> Int? { progress.firstIndex { $0.id == id } }

    /// Records an answer and returns the sender's position in `progress`, or `nil` if it is not in the configuration.
    mutating func recordAnswer(from id: ReplicaID, now: Duration) -> Int? {
        guard let position = position(of: id) else { return nil }
        progress[position].lastHeard = now
        progress[position].hasAnswered = true
        return position
    }

    /// Records the leader's own progress. Returns false if the leader is no longer in the configuration.
    mutating func recordOwnMatch(_ match: LogIndex, id: ReplicaID, now: Duration) -> Bool {
        guard let position = position(of: id) else { return false }
        progress[position].match = match
        progress[position].lastHeard = now
        return true
    }

    /// The greatest value that a quorum has reached: a majority of each half of the configuration.
    package func quorumValue<Value: Comparable>(_ value: (Progress) -> Value, rules: any RaftRules) -> Value? {
        let halves = rules.quorumHalves
        let incoming = quorumValue(value, in: halves.incoming, rules)
        guard let outgoing = quorumValue(value, in: halves.outgoing, rules) else { return incoming }
        return incoming.map { min($0, outgoing) }
    }

    /// O(n²) for at most seven voters, without allocation.
    private func quorumValue<Value: Comparable>(
        _ value: (Progress) -> Value, in half: Progress.Lists, _ rules: any RaftRules
    ) -> Value? {
        var voters = 0
        for peer in progress where !peer.lists.isDisjoint(with: half) { voters += 1 }
        let needed = rules.quorumSize(voters: voters)
        var best: Value?
        for peer in progress where !peer.lists.isDisjoint(with: half) {
            let candidate = value(peer)
            if let best, candidate <= best { continue }
            var reached = 0
            for other in progress where !other.lists.isDisjoint(with: half) && value(other) >= candidate {
                reached += 1
            }
            if reached >= needed { best = candidate }
        }
        return best
    }
}

// MARK: - The current role

extension RaftGroup {
    /// Whether this replica is the leader.
    package var isLeader: Bool {
        if case .leader = role { return true }
        return false
    }

    /// The leader of the current term, if known. It may be this replica.
    package var leaderID: ReplicaID? {
        switch role {
        case .leader: id
        case .follower(let follower): follower.leader
        case .preCandidate, .candidate: nil
        }
    }

    /// The leader state, for mutation in place. Valid only on a leader.
    var leader: Leader {
        get {
            guard case .leader(let leader) = role else { preconditionFailure("only a leader has followers") }
            return leader
        }
        _modify {
            guard case .leader(var leader) = role else { preconditionFailure("only a leader has followers") }
            // Release the enum's copy, so that the mutation does not copy the arrays.
            role = .follower(Follower(lastContact: .zero, timeout: .zero, electionDeadline: .zero))
            defer { role = .leader(leader) }
            yield &leader
        }
    }
}

// MARK: - Transitions

extension RaftGroup {
    /// Becomes the leader and appends an empty entry. Entries of earlier terms can be committed only together with an
    /// entry of this term (Raft, section 5.4.2).
    mutating func becomeLeader(now: Duration) {
        let next = log.last.next
        let progress = configuration.replicas.map { replica in
            Progress(
                id: replica, lists: Progress.Lists(of: replica, in: configuration), next: next, now: now)
        }
        role = .leader(
            Leader(progress: progress, first: next, heartbeatDue: now + settings.heartbeatInterval))
        updateOwnMatch(now: now)
        append(.empty)
    }

    /// Becomes a follower in the current or a later term. A leader refuses its pending reads.
    mutating func becomeFollower(term newTerm: Term, leader: ReplicaID?, now: Duration) {
        if newTerm > term {
            term = newTerm
            vote = nil
            hardStateChanged()
        }
        if case .leader(let old) = role { refuseReads(of: old) }
        role = .follower(makeFollower(leader: leader, now: now))
    }

    /// Records contact with the leader of this term. Returns false if this replica leads the same term.
    mutating func follow(_ leader: ReplicaID, now: Duration) -> Bool {
        switch role {
        case .leader:
            return invariant(false, "Election Safety: at most one leader in a term")
        case .follower(var follower) where follower.leader == leader:
            follower.lastContact = now
            follower.electionDeadline = now + follower.timeout
            role = .follower(follower)
        case .follower, .preCandidate, .candidate:
            role = .follower(makeFollower(leader: leader, now: now))
        }
        return true
    }

    mutating func makeFollower(leader: ReplicaID?, now: Duration) -> Follower {
        let timeout = settings.electionTimeout.withJitter(using: &random)
        return Follower(leader: leader, lastContact: now, timeout: timeout, electionDeadline: now + timeout)
    }
}

extension Duration {
    /// A random duration between `self` and twice `self`.
    func withJitter(using random: inout SplitMix64) -> Duration {
        let (seconds, attoseconds) = components
        let nanoseconds = UInt64(seconds) * 1_000_000_000 + UInt64(attoseconds / 1_000_000_000)
        return self + .nanoseconds(Int64(nanoseconds == 0 ? 0 : random.next() % nanoseconds))
    }
}
