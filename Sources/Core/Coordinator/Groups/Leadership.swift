import Consensus
import HashRing
import ShardMessages

// Handles gaining and losing the leadership of a group.

extension NodeState {
    /// Updates the group's leader state from its Raft role.
    mutating func updateLeaderState(of key: GroupKey) {
        let state = groups[key].leaderState
        if groups[key].withReplica({ $0.keeps(state) }) == true {
            if state == .following { followLeader(of: key) }
            return
        }

        guard let status = groups[key].replica?.raft.status else { return }
        let leads = status.role == .leader
        router.noteChange()
        if !leads { followLeader(of: key) }
        if groups[key].leaderState != .following, !leads || isStale(groups[key].leaderState, in: status.term) {
            stepDown(at: key)
        }
        guard leads else { return }
        if groups[key].leaderState == .following {
            // Proposals from an earlier term would conflict with the indexes of new ones.
            groups[key].withReplica { $0.loseProposed(in: &agenda) }
            groups[key].leaderState = .elected
        }
        if groups[key].leaderState == .elected, status.isEstablished {
            beginLeadership(at: key, term: status.term)
        }
    }

    private func isStale(_ leaderState: HostedGroup.LeaderState, in term: Term) -> Bool {
        guard let leadership = leaderState.leadership else { return false }
        return leadership.term != term
    }

    private mutating func beginLeadership(at key: GroupKey, term: Term) {
        groups[key].leaderState = .recovering(HostedGroup.Leadership(term: term, since: now.monotonic))
        switch key {
        case .registry: agenda.start(RegistryRecovery(term: term))
        case .shard(let shard):
            duties[shard.index].callers = KnownCallers()
            agenda.start(ShardRecovery(shard: shard, term: term))
        }
        didBecomeLeader(at: key, term: term)
    }

    /// Handles the loss of leadership. Queries and unproposed commands are safe to forward to the new leader. Proposed
    /// commands may still be committed by it, so this replica waits briefly for their outcome.
    mutating func stepDown(at key: GroupKey) {
        let term = groups[key].leaderState.leadership?.term
        groups[key].leaderState = .following
        router.noteChange()
        let (proposals, questions) = groups[key].withReplica { $0.endLeadership(of: term, in: &agenda) } ?? ([], [])
        for proposal in proposals { forward(proposal, at: key) }
        for question in questions { forward(question, at: key) }
        if case .shard(let shard) = key { clearLeaderState(of: shard) }
    }

    /// Clears the state that only the shard's leader keeps.
    private mutating func clearLeaderState(of shard: ShardID) {
        duties[shard.index] = ShardDuties(shard)
        jobTurns.leave(shard, in: &agenda)
        outboxes.forget(source: shard, in: &agenda)
        readiness.forget(shard)
        copyingShards[shard] = nil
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
        if let summary = groups[shard].summary { readiness.note(summary.ready, of: shard, in: &agenda) }
    }

    /// Ends recovery and starts serving requests.
    mutating func serve(_ key: GroupKey) {
        guard case .recovering(let leadership) = groups[key].leaderState else {
            return
        }
        groups[key].leaderState = .serving(leadership)
        announce(key)
        releaseParked(at: key)
        groups[key].scheduleRebalancing(soon: true, in: &agenda)
    }

    /// Starts a transfer of every leadership that has a healthy successor. Returns whether there was any.
    mutating func handLeadershipOver() -> Bool {
        var waits = false
        for key in groups.keys where groups[key].leads {
            guard let successor = successor(at: key) else { continue }
            waits = true
            groups[key].withReplica { $0.transferLeadership(to: successor, in: &agenda) }
        }
        return waits
    }

    /// Moves the leaderships of stalled replicas. Runs once in each ``Limits/announcementInterval``.
    mutating func watchDisk() {
        // Shards share threads, so the snapshot of one can hold up any other.
        let (write, queries, isTaking) = (agenda.oldestWrite, agenda.oldestQueries, snapshots.isTaking)
        for key in groups.keys {
            let hasAdvanced = haveAppliersAdvanced[applierThread(of: key)]
            let mustGo = groups[key].withReplica { replica in
                if hasAdvanced { replica.disk.noteProgressOfThread() }
                return replica.checkDisk(write: write, query: queries[key], isTakingSnapshot: isTaking, in: &agenda)
            }
            guard mustGo == true else { continue }
            let successors = possibleSuccessors(at: key)
            groups[key].withReplica { $0.offerLeadership(to: successors, in: &agenda) }
        }
        haveAppliersAdvanced = haveAppliersAdvanced.map { _ in false }
    }

    /// A node with a skewed clock or a stalled disk campaigns late. While there is one, all voters get entries at once, so
    /// that it is not the only one that could succeed this node. Runs once in each ``Limits/announcementInterval``.
    mutating func watchSparing() {
        let hasPoorLeader: Bool = peers.nodes.contains { agenda.clocks.isSkewed($0) || requests.load.isStalled($0) }
        for key in groups.keys { groups[key].withReplica { $0.raft.maySpare = !hasPoorLeader } }
    }

    mutating func noteProgress(ofApplierOf shard: ShardID) {
        haveAppliersAdvanced[applierThread(of: .shard(shard))] = true
    }

    private func applierThread(of key: GroupKey) -> Int { Int(key.number) % identity.applierThreads }

    /// The most up-to-date possible successor, if possible one with a correct clock.
    func successor(at key: GroupKey) -> ReplicaID? {
        func rank(_ follower: FollowerStatus) -> Int { hasSkewedClock(follower, at: key) ? 0 : 1 }
        return possibleSuccessors(at: key).max { (rank($0), $0.match, $1.id) < (rank($1), $1.match, $0.id) }?.id
    }

    /// The reachable voters with a working disk and a correct clock; none unless this node leads. A leader that stops or
    /// is stalled also takes a voter with a skewed clock, since that is better than no leader.
    private func possibleSuccessors(at key: GroupKey) -> [FollowerStatus] {
        guard let status = groups[key].replica?.raft.status else { return [] }
        let mustGo = requests.ending != .none || groups[key].replica?.disk.isStalled == true
        return status.followers.filter { follower in
            guard follower.isActive, status.configuration.voters.contains(follower.id),
                let node = registry.node(of: follower.id, in: key)
            else { return false }
            return peers.isConnected(node) && !requests.load.isStalled(node)
                && (mustGo || !agenda.clocks.isSkewed(node))
        }
    }

    private func hasSkewedClock(_ follower: FollowerStatus, at key: GroupKey) -> Bool {
        registry.node(of: follower.id, in: key).map(agenda.clocks.isSkewed) ?? false
    }
}
