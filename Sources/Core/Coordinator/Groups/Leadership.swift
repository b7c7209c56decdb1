import Consensus
import HashRing
import ShardMessages

// Handles gaining and losing the leadership of a group.

extension NodeState {
    /// Updates the group's leader state from its Raft role.
    mutating func updateLeaderState(of position: Int) {
        if groups[position].keepsLeadership() { return }
        if groups[position].keepsFollowing() { return followLeader(of: position) }
        guard let status = groups[position].raft?.status else {
            if groups[position].leaderState != .following { stepDown(at: position) }
            groups[position].loseProposed(in: &agenda)
            return
        }
        let leads = status.role == .leader
        if !leads { followLeader(of: position) }
        if groups[position].leaderState != .following, !leads || isStale(groups[position].leaderState, in: status.term)
        {
            stepDown(at: position)
        }
        guard leads else { return }
        if groups[position].leaderState == .following {
            // Proposals from an earlier term would conflict with the indexes of new ones.
            groups[position].loseProposed(in: &agenda)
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
        groups[position].leaderState = .recovering(HostedGroup.Leadership(term: term, since: now.monotonic))
        switch groups[position].key {
        case .registry: agenda.start(RegistryRecovery(term: term))
        case .shard(let shard):
            duties[shard.index].callers = KnownCallers()
            agenda.start(ShardRecovery(shard: shard, term: term))
        }
        didBecomeLeader(at: position, term: term)
    }

    /// Handles the loss of leadership. Queries and unproposed commands are safe to forward to the new leader. Proposed
    /// commands may still be committed by it, so this replica waits briefly for their outcome.
    mutating func stepDown(at position: Int) {
        let term = groups[position].leaderState.leadership?.term
        groups[position].leaderState = .following
        groups[position].catchUps = CatchUps()
        let key = groups[position].key
        groups[position].noteEndOfLeadership(of: term, in: &agenda)
        let (proposals, questions) = groups[position].takeUnsent()
        for proposal in proposals { forward(proposal, at: position) }
        for question in questions { forward(question, at: position) }
        if case .shard(let shard) = key { clearLeaderState(of: shard) }
    }

    /// Clears the state that only the shard's leader keeps.
    private mutating func clearLeaderState(of shard: ShardID) {
        duties[shard.index] = ShardDuties(shard)
        outboxes.forget(source: shard, in: &agenda)
        readiness.forget(shard)
        sources.end(shard)
    }

    /// Takes up the work that the shard's previous leaders left, and starts serving.
    mutating func resume(_ work: OpenWork, of shard: ShardID) {
        for slot in work.undecided { agenda.start(SlotSettlement(client: slot.client, ask: slot.ask)) }
        for ending in work.ending { agenda.start(Unregistration(resuming: ending)) }
        outboxes.resume(work.outbox, of: shard, in: &agenda)
        sources.begin(shard, with: work.sources)
        serve(.shard(shard))
        scheduleUpkeep(shard)
        if let summary = groups[shard.index + 1].summary { readiness.note(summary.ready, of: shard, in: &agenda) }
    }

    /// Ends recovery and starts serving requests.
    mutating func serve(_ key: GroupKey) {
        guard let position = position(of: key), case .recovering(let leadership) = groups[position].leaderState else {
            return
        }
        groups[position].leaderState = .serving(leadership)
        announce(position)
        releaseParked(at: position)
        groups[position].scheduleRebalancing(soon: true, in: &agenda)
    }

    /// Starts a transfer of every leadership that has a healthy successor. Returns whether there was any.
    mutating func handLeadershipOver() -> Bool {
        var waits = false
        for position in groups.indices where groups[position].leads {
            guard let successor = successor(at: position) else { continue }
            waits = true
            groups[position].transferLeadership(to: successor, in: &agenda)
        }
        return waits
    }

    /// Moves the leaderships of stalled replicas. Runs once in each ``Limits/announcementInterval``.
    mutating func watchDisk() {
        // Shards share threads, so the snapshot of one can hold up any other.
        let (write, queries, isTaking) = (agenda.oldestWrite, agenda.oldestQueries, snapshots.isTaking)
        for position in groups.indices {
            let query = queries[groups[position].key]
            if haveAppliersAdvanced[position % identity.applierThreads] { groups[position].disk.noteProgressOfThread() }
            if groups[position].checkDisk(write: write, query: query, isTakingSnapshot: isTaking, in: &agenda) {
                groups[position].offerLeadership(to: possibleSuccessors(at: position), in: &agenda)
            }
        }
        haveAppliersAdvanced = haveAppliersAdvanced.map { _ in false }
    }

    mutating func noteProgress(ofApplierOf shard: ShardID) {
        haveAppliersAdvanced[GroupKey.shard(shard).position % identity.applierThreads] = true
    }

    /// The most up-to-date possible successor, if possible one with a correct clock.
    func successor(at position: Int) -> ReplicaID? {
        func rank(_ follower: FollowerStatus) -> Int { hasSkewedClock(follower, at: position) ? 0 : 1 }
        return possibleSuccessors(at: position).max { (rank($0), $0.match, $1.id) < (rank($1), $1.match, $0.id) }?.id
    }

    /// The reachable voters with a working disk and a correct clock; none unless this node leads. A leader that stops or
    /// is stalled also takes a voter with a skewed clock, since that is better than no leader.
    private func possibleSuccessors(at position: Int) -> [FollowerStatus] {
        guard let status = groups[position].raft?.status else { return [] }
        let mustGo = requests.ending != .none || groups[position].disk.isStalled
        return status.followers.filter { follower in
            guard follower.isActive, status.configuration.voters.contains(follower.id),
                let node = registry.node(of: follower.id, in: groups[position].key)
            else { return false }
            return peers.isConnected(node) && !requests.load.isStalled(node)
                && (mustGo || !agenda.clocks.isSkewed(node))
        }
    }

    private func hasSkewedClock(_ follower: FollowerStatus, at position: Int) -> Bool {
        registry.node(of: follower.id, in: groups[position].key).map(agenda.clocks.isSkewed) ?? false
    }
}
