import Checks
import Consensus
import DequeModule
import HashRing

extension NodeState {
    /// Updates the group's leader state from its Raft role.
    mutating func watchStanding(of position: Int) {
        guard let status = groups[position].raft?.status else {
            if groups[position].standing != .following { stepDown(at: position) }
            loseProposed(at: position)
            return
        }
        let leads = status.role == .leader
        if !leads { followLeader(of: position, status) }
        if groups[position].standing != .following, !leads || isStale(groups[position].standing, in: status.term) {
            stepDown(at: position)
        }
        guard leads else { return }
        if groups[position].standing == .following {
            // Proposals from an earlier term would conflict with the indexes of new ones.
            loseProposed(at: position)
            groups[position].standing = .elected
        }
        if groups[position].standing == .elected, status.isEstablished { takeOffice(at: position, term: status.term) }
    }

    private func isStale(_ standing: HostedGroup.Standing, in term: Term) -> Bool {
        guard let office = standing.office else { return false }
        return office.term != term
    }

    private mutating func takeOffice(at position: Int, term: Term) {
        switch groups[position].key {
        case .registry:
            let office = HostedGroup.Office(term: term, since: now.monotonic)
            groups[position].standing = .recovering(office)
            start(RegistryRecovery(term: term))
        case .shard(let shard):
            let office = HostedGroup.Office(term: term, since: now.monotonic)
            groups[position].standing = .recovering(office)
            callers[shard.index] = KnownCallers()
            start(ShardRecovery(shard: shard, term: term))
        }
        tookOffice(at: position, term: term)
    }

    /// Handles the loss of leadership. Queries and unproposed commands are safe to forward to the new leader. Proposed
    /// commands may still be committed by it, so this replica waits briefly for their outcome.
    mutating func stepDown(at position: Int) {
        let term = groups[position].standing.office?.term
        groups[position].standing = .following
        let key = groups[position].key
        noteEndOfOffice(at: position, of: term)
        var proposals: [HostedGroup.Proposal] = []
        swap(&proposals, &groups[position].unproposed)
        let questions = groups[position].unread + groups[position].reading.flatMap(\.questions)
        groups[position].unread = []
        groups[position].reading = []
        for proposal in proposals { sendOn(proposal, at: position) }
        for question in questions { sendOn(question, at: position) }
        if case .shard(let shard) = key { forgetOffice(of: shard) }
    }

    /// Limits the wait for proposed commands. A leader that stepped down for lack of a quorum will not learn their
    /// outcome soon, so it fails them at once.
    private mutating func noteEndOfOffice(at position: Int, of term: Term?) {
        guard !groups[position].proposed.isEmpty else { return }
        if let raft = groups[position].raft, raft.status.term == term {
            loseProposed(at: position)
        } else {
            timers.add(.fate(groups[position].key), due: now.monotonic + Limits.fatePatience)
        }
    }

    /// Fails a former leader's proposals whose outcome did not arrive in time.
    mutating func giveUpProposed(of key: GroupKey) {
        guard let position = position(of: key), groups[position].standing == .following else { return }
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
    private mutating func forgetOffice(of shard: ShardID) {
        leases[shard.index] = LeaseClock()
        callers[shard.index] = KnownCallers()
        upkeep[shard.index] = Upkeep()
        for waiter in outboxes.forget(source: shard) { finishDrain(of: waiter) }
        readiness.forget(shard)
        sources.end(shard)
    }

    /// Whether this node still leads the group in `term`. Recovery checks this before each step.
    func isInOffice(_ key: GroupKey, term: Term) -> Bool {
        guard let position = position(of: key) else { return false }
        return groups[position].standing.office?.term == term
    }

    /// Ends recovery and starts serving requests.
    mutating func serve(_ key: GroupKey) {
        guard let position = position(of: key), case .recovering(let office) = groups[position].standing else { return }
        groups[position].standing = .serving(office)
        announce(position)
        releaseParked(at: position)
        scheduleRebalancing(of: position, soon: true)
    }
}
