// Leader election (Raft, section 5.2). A pre-vote comes first, so that a replica that cannot win does not raise the
// term (thesis, section 9.6).

// MARK: - Starting a campaign

extension RaftGroup {
    /// Campaigns without waiting for the election timeout, for example when the leader's connection closes. A sole
    /// voter elects itself. Any other voter starts a pre-vote.
    ///
    /// Does nothing on a leader, on a non-voter, or while a committed configuration is not applied.
    package mutating func campaign(now: Duration) {
        clock = max(clock, now)
        guard !isLeader else { return }
        guard canCampaign else {
            postponeCampaign(now: now)
            return
        }
        if rules.needsPreVote(isOnlyVoter: isOnlyVoter) {
            startPreVote(now: now)
        } else {
            startElection(isTransfer: false, now: now)
        }
    }

    /// Reports that the connection to `replica` broke. If that is the leader, this replica forgets it and grants
    /// pre-votes again. The next message from a healthy leader undoes this. A leader stops relying on its prompt voters.
    ///
    /// - Returns: whether `replica` was the leader.
    package mutating func lostContact(with replica: ReplicaID) -> Bool {
        stopSparing()
        guard case .follower(var follower) = role, follower.leader == replica else { return false }
        follower.leader = nil
        role = .follower(follower)
        return true
    }

    /// Whether this replica is a voter and its configuration is up to date.
    var canCampaign: Bool {
        guard configuration.isVoter(id), installing == nil else { return false }
        return rules.mayCampaign(unappliedConfiguration: unappliedConfigurations.first, commit: commit)
    }

    /// Whether this replica is a quorum by itself.
    var isOnlyVoter: Bool { !configuration.isJoint && configuration.voters.count == 1 && configuration.voters[0] == id }

    private mutating func postponeCampaign(now: Duration) {
        guard case .follower(var follower) = role else { return }
        follower.electionDeadline = now + follower.timeout
        role = .follower(follower)
    }
}

// MARK: - Pre-vote

extension RaftGroup {
    private mutating func startPreVote(now: Duration) {
        let deadline = now + settings.electionTimeout.withJitter(using: &random)
        role = .preCandidate(Candidate(granted: [id], deadline: deadline))
        let request = Message.VoteRequest(last: log.lastMark, isTransfer: false, commit: commitMark)
        for voter in otherVoters {
            send(Message(from: id, to: voter, term: term.next, body: .preVoteRequest(request)), after: .open)
        }
    }

    /// Answers a pre-vote request. The term and the vote do not change.
    ///
    /// The candidate need not be a known voter: this replica may not have applied its promotion yet. This is safe
    /// because a candidate counts votes by its own configuration.
    mutating func handlePreVoteRequest(
        _ request: Message.VoteRequest, from candidate: ReplicaID, term proposed: Term, now: Duration
    ) {
        adoptCommit(request.commit)
        let isUpToDate: Bool = rules.isUpToDate(candidate: request.last, voter: log.lastMark)
        let grants = proposed > term && !hasActiveLeader(now: now) && isUpToDate
        let message = Message(
            from: id, to: candidate, term: grants ? proposed : term, body: .preVote(granted: grants, commit: commitMark)
        )
        send(message, after: .open)
        if grants { yieldPreVote(to: candidate, request) }
        if proposed > term, !isUpToDate { campaignSoon(insteadOf: candidate, now: now) }
    }

    /// Whether this replica is the leader or has recently heard from one.
    func hasActiveLeader(now: Duration) -> Bool {
        let silence: Duration? =
            switch role {
            case .leader: .zero
            case .follower(let follower): follower.leader == nil ? nil : now - follower.lastContact
            case .preCandidate, .candidate: nil
            }
        return rules.isLeaderActive(silence: silence, timeout: settings.electionTimeout)
    }

    /// Ends this replica's own pre-vote if `candidate` has a newer log, or an equal log and a greater id. Otherwise
    /// followers that lose their leader at the same time would split the vote.
    private mutating func yieldPreVote(to candidate: ReplicaID, _ request: Message.VoteRequest) {
        guard case .preCandidate(let own) = role, request.last != log.lastMark || candidate > id else { return }
        endCampaign(own)
    }

    mutating func countPreVote(from: ReplicaID, term granted: Term, now: Duration) {
        guard case .preCandidate(var candidate) = role, granted == term.next else { return }
        if !candidate.granted.contains(from) { candidate.granted.append(from) }
        role = .preCandidate(candidate)
        if isWon(candidate) { startElection(isTransfer: false, now: now) }
    }

    mutating func countPreVoteRefusal(from: ReplicaID, now: Duration) {
        guard case .preCandidate(var candidate) = role else { return }
        if !candidate.refused.contains(from) { candidate.refused.append(from) }
        role = .preCandidate(candidate)
        endCampaignIfLost(candidate)
    }
}

// MARK: - Vote

extension RaftGroup {
    /// Starts an election in the next term. This replica's own vote counts once it is on disk, like any other.
    mutating func startElection(isTransfer: Bool, now: Duration) {
        // The exception is a newly founded group of one, which leads at once. In any other group, a removed voter could
        // win this term if a crash loses the vote.
        let hasNoRival = isOnlyVoter && term == .none
        term = term.next
        vote = id
        hardStateChanged()
        if hasNoRival {
            becomeLeader(now: now)
            return
        }
        let deadline = now + settings.electionTimeout.withJitter(using: &random)
        role = .candidate(Candidate(deadline: deadline))
        let request = Message.VoteRequest(last: log.lastMark, isTransfer: isTransfer, commit: commitMark)
        for voter in otherVoters { send(.voteRequest(request), to: voter, after: .term) }
    }

    /// Answers a vote request of the current term.
    mutating func handleVoteRequest(_ request: Message.VoteRequest, from candidate: ReplicaID, now: Duration) {
        adoptCommit(request.commit)
        let isFree = rules.mayVote(vote: vote, leader: leaderID)
        guard vote == candidate || isFree, rules.isUpToDate(candidate: request.last, voter: log.lastMark) else {
            send(.vote(granted: false, commit: commitMark), to: candidate, after: .open)
            return
        }
        if vote != candidate {
            vote = candidate
            hardStateChanged()
        }
        if case .follower(var follower) = role {
            follower.electionDeadline = now + follower.timeout
            role = .follower(follower)
        }
        send(.vote(granted: true, commit: commitMark), to: candidate, after: rules.voteGate)
    }

    mutating func countVote(from: ReplicaID, granted: Bool, now: Duration) {
        guard case .candidate(var candidate) = role else { return }
        if granted {
            if !candidate.granted.contains(from) { candidate.granted.append(from) }
        } else if !candidate.refused.contains(from) {
            candidate.refused.append(from)
        }
        role = .candidate(candidate)
        if isWon(candidate) { becomeLeader(now: now) } else { endCampaignIfLost(candidate) }
    }

    /// Counts this replica's own vote once it is on disk.
    mutating func countOwnVote(now: Duration) {
        guard case .candidate(let candidate) = role, durability.termGate <= durability.done,
            !candidate.granted.contains(id)
        else { return }
        countVote(from: id, granted: true, now: now)
    }
}

// MARK: - Steps of both phases

extension RaftGroup {
    private var otherVoters: [ReplicaID] {
        configuration.replicas.filter { $0 != id && configuration.isVoter($0) }
    }

    private func isWon(_ candidate: Candidate) -> Bool {
        rules.isElected(by: candidate.granted, in: configuration)
    }

    /// Ends the campaign if it can no longer reach a quorum.
    private mutating func endCampaignIfLost(_ candidate: Candidate) {
        if !configuration.hasQuorum({ !candidate.refused.contains($0) }) { endCampaign(candidate) }
    }

    private mutating func endCampaign(_ candidate: Candidate) {
        var follower = makeFollower(leader: nil, now: clock)
        follower.electionDeadline = candidate.deadline
        role = .follower(follower)
    }

    /// The commit index with its term, so that another replica can check it against its own log.
    private var commitMark: LogMark { LogMark(index: commit, term: log.term(at: commit) ?? .none) }

    /// Adopts the commit index from a vote request or a refusal, if the local log contains that entry. Ends a campaign
    /// that turns out to use an outdated configuration.
    ///
    /// Without this, an election can be stuck because replicas do not know that a configuration is committed. That
    /// happens when the longest log is on a removed replica, or on a new voter that is unaware of its promotion.
    mutating func adoptCommit(_ mark: LogMark) {
        guard !isLeader, mark.index > commit, rules.mayAdoptCommit(mark, in: log) else { return }
        commit = mark.index
        guard !canCampaign else { return }
        switch role {
        case .preCandidate(let candidate), .candidate(let candidate): endCampaign(candidate)
        case .follower, .leader: break
        }
    }
}
