import Checks
import Consensus
import DequeModule
import HashRing

extension NodeState {
    /// Updates the group's leader state from its Raft role.
    mutating func updateLeaderState(of position: Int) {
        guard let status = groups[position].raft?.status else {
            if groups[position].leaderState != .following { stepDown(at: position) }
            loseProposed(at: position)
            return
        }
        let leads = status.role == .leader
        if !leads { followLeader(of: position, status) }
        if groups[position].leaderState != .following, !leads || isStale(groups[position].leaderState, in: status.term)
        {
            stepDown(at: position)
        }
        guard leads else { return }
        if groups[position].leaderState == .following {
            // Proposals from an earlier term would conflict with the indexes of new ones.
            loseProposed(at: position)
            groups[position].leaderState = .elected
        }
        if groups[position].leaderState == .elected, status.isEstablished {
            beginLeadership(at: position, term: status.term)
        }
    }

    private func isStale(_ leaderState: HostedGroup.LeaderState, in term: Term) -> Bool {
        guard let leadership = leaderState.leadership else { return false }
        return leadership.term != term
    }

    private mutating func beginLeadership(at position: Int, term: Term) {
        switch groups[position].key {
        case .registry:
            let leadership = HostedGroup.Leadership(term: term, since: now.monotonic)
            groups[position].leaderState = .recovering(leadership)
            start(RegistryRecovery(term: term))
        case .shard(let shard):
            let leadership = HostedGroup.Leadership(term: term, since: now.monotonic)
            groups[position].leaderState = .recovering(leadership)
            callers[shard.index] = KnownCallers()
            start(ShardRecovery(shard: shard, term: term))
        }
        didBecomeLeader(at: position, term: term)
    }

    /// Handles the loss of leadership. Queries and unproposed commands are safe to forward to the new leader. Proposed
    /// commands may still be committed by it, so this replica waits briefly for their outcome.
    mutating func stepDown(at position: Int) {
        let term = groups[position].leaderState.leadership?.term
        groups[position].leaderState = .following
        let key = groups[position].key
        noteEndOfLeadership(at: position, of: term)
        var proposals: [HostedGroup.Proposal] = []
        swap(&proposals, &groups[position].unproposed)
        let questions = groups[position].unread + groups[position].reading.flatMap(\.questions)
        groups[position].unread = []
        groups[position].reading = []
        for proposal in proposals { forward(proposal, at: position) }
        for question in questions { forward(question, at: position) }
        if case .shard(let shard) = key { clearLeaderState(of: shard) }
    }

    /// Limits the wait for proposed commands. A leader that stepped down for lack of a quorum will not learn their
    /// outcome soon, so it fails them at once.
    private mutating func noteEndOfLeadership(at position: Int, of term: Term?) {
        guard !groups[position].proposed.isEmpty else { return }
        if let raft = groups[position].raft, raft.status.term == term {
            loseProposed(at: position)
        } else {
            timers.add(.proposalOutcome(groups[position].key), due: now.monotonic + Limits.proposalOutcomeTimeout)
        }
    }

    /// Fails a former leader's proposals whose outcome did not arrive in time.
    mutating func giveUpProposed(of key: GroupKey) {
        guard let position = position(of: key), groups[position].leaderState == .following else { return }
        loseProposed(at: position)
    }

    /// Fails all uncommitted proposals with an unknown outcome.
    mutating func loseProposed(at position: Int) {
        let key = groups[position].key
        for awaited in groups[position].proposed { lose(awaited, of: key, .deposed) }
        groups[position].proposed = []
    }

    /// Fails all proposed and committed commands with an unknown outcome, because the replica or its file was replaced.
    mutating func loseAwaited(at position: Int) {
        let key = groups[position].key
        for awaited in groups[position].applying { lose(awaited, of: key, .deposed) }
        groups[position].applying = []
        loseProposed(at: position)
    }

    /// Clears the state that only the shard's leader keeps.
    private mutating func clearLeaderState(of shard: ShardID) {
        leases[shard.index] = LeaseClock()
        callers[shard.index] = KnownCallers()
        upkeep[shard.index] = Upkeep()
        for waiter in outboxes.forget(source: shard) { finishDrain(of: waiter) }
        readiness.forget(shard)
        sources.end(shard)
    }

    /// Whether this node still leads the group in `term`. Recovery checks this before each step.
    func isEstablishedLeader(_ key: GroupKey, term: Term) -> Bool {
        guard let position = position(of: key) else { return false }
        return groups[position].leaderState.leadership?.term == term
    }

    /// Ends recovery and starts serving requests.
    mutating func serve(_ key: GroupKey) {
        guard let position = position(of: key), case .recovering(let leadership) = groups[position].leaderState else {
            return
        }
        groups[position].leaderState = .serving(leadership)
        announce(position)
        releaseParked(at: position)
        scheduleRebalancing(of: position, soon: true)
    }
}
