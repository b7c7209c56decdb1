import Checks
import Consensus
import HashRing

// Announcements of leaderships and available work. Sent to all peers about once a second and after important changes.

extension NodeState {
    /// Starts the periodic timers.
    mutating func startClocks() {
        timers.add(.announcement, due: now.monotonic + Limits.announcementInterval)
        timers.add(.memberWatch, due: now.monotonic + Limits.memberWatchInterval)
        scheduleGossip()
        start(AddressReport())
    }

    /// Sends the periodic announcement of all leaderships to all peers.
    mutating func announceAll() {
        timers.add(.announcement, due: now.monotonic + Limits.announcementInterval)
        watchClock()
        guard !peers.connected.isEmpty else { return }
        let announcement = Announcement(wall: clocks.wall, leads: groups.indices.compactMap(lead))
        for node in peers.nodes { post(.leading(announcement), to: node) }
    }

    mutating func announceAll(to node: NodeID) {
        post(.leading(Announcement(wall: clocks.wall, leads: groups.indices.compactMap(lead))), to: node)
    }

    /// Announces one group to all peers immediately.
    mutating func announce(_ position: Int) {
        guard let lead = lead(position), !peers.connected.isEmpty else { return }
        let announcement = Announcement(wall: clocks.wall, leads: [lead])
        for node in peers.nodes { post(.leading(announcement), to: node) }
    }

    private func lead(_ position: Int) -> Announcement.Lead? {
        guard case .serving(let leadership) = groups[position].leaderState else { return nil }
        let summary = position == 0 ? nil : summaries[position - 1]
        return Announcement.Lead(
            group: groups[position].key, term: leadership.term.rawValue, ready: summary?.ready ?? [],
            jobs: summary?.jobs ?? false, confirmed: isClockSkewed ? nil : groups[position].confirmed)
    }

    /// Updates the routes after this node has become the group's leader.
    mutating func didBecomeLeader(at position: Int, term: Term) {
        _ = routes.note(identity.node, term: term.rawValue, of: position)
        abandonCalls(to: position, butNotAt: identity.node)
        scheduleRebalancing(of: position)
    }

    mutating func handleAnnouncement(_ announcement: Announcement, from node: NodeID) {
        clocks.note(node, wall: announcement.wall)
        now = clocks.corrected
        for lead in announcement.leads {
            guard let position = position(of: lead.group) else { continue }
            if let confirmed = lead.confirmed { learn(confirmed, told: announcement.wall, at: position) }
            guard !groups[position].isEstablishedLeader else { continue }
            noteLeader(node, term: lead.term, of: position)
            guard routes.leader(of: position) == node, case .shard(let shard) = lead.group else { continue }
            noteReadiness(lead.ready, of: shard)
            noteJobs(lead.jobs, of: shard)
        }
    }

    /// Wakes the operations that wait for a remote shard's jobs, if those have ended.
    private mutating func noteJobs(_ jobs: Bool, of shard: ShardID) {
        if !jobs { finishJobs(of: shard) }
    }

    // MARK: The clock

    /// Records the clock reading of this turn.
    mutating func read(_ moment: Moment) {
        clocks.read(moment)
        now = clocks.corrected
    }

    /// Whether this node's clock skew is too large for it to lead.
    var isClockSkewed: Bool { clocks.isSkewed }

    /// Whether clock skew prevents a node, this one or a peer, from leading.
    func isClockSkewed(at node: NodeID) -> Bool {
        node == identity.node ? clocks.isSkewed : clocks.isSkewed(node)
    }

    /// Raises an alarm and gives up leadership if the local clock is skewed.
    private mutating func watchClock() {
        guard isClockSkewed else { return }
        raise(.clockSkewed(milliseconds: Int(clocks.ownOffset)))
        _ = handLeadershipOver()
    }

    /// Starts a transfer of every leadership that has a healthy successor. Returns whether there was any.
    mutating func handLeadershipOver() -> Bool {
        var waits = false
        for position in groups.indices where groups[position].leads {
            guard let successor = successor(at: position) else { continue }
            waits = true
            try? groups[position].raft?.transferLeadership(to: successor, now: now.monotonic)
            touch(position)
        }
        return waits
    }

    /// The most up-to-date reachable voter with a correct clock. At shutdown a voter with a skewed clock is the
    /// fallback, because it would not campaign by itself.
    private func successor(at position: Int) -> ReplicaID? {
        guard let raft = groups[position].raft else { return nil }
        let status = raft.status
        func isSkewed(_ follower: FollowerStatus) -> Bool {
            registry.node(of: follower.id, in: groups[position].key).map(clocks.isSkewed) ?? false
        }
        return status.followers
            .filter { $0.id != raft.id && $0.isActive && status.configuration.voters.contains($0.id) }
            .filter { registry.node(of: $0.id, in: groups[position].key).map(peers.isConnected) ?? false }
            .filter { ending != .none || !isSkewed($0) }
            .max { (isSkewed($0) ? 0 : 1, $0.match, $1.id) < (isSkewed($1) ? 0 : 1, $1.match, $0.id) }?.id
    }
}
