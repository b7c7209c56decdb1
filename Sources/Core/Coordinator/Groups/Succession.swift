import Consensus
import HashRing

// How a leadership lasts, is passed on, and is taken up when the leader is gone.

extension Replica {
    // These two run at every flush. They are `mutating` only so that the replica is not copied.

    /// Whether Raft's role still fits this state, so that it need not change.
    mutating func keeps(_ state: HostedGroup.LeaderState) -> Bool {
        switch state {
        case .following: !raft.isLeader
        case .elected: false
        case .recovering(let leadership), .serving(let leadership): raft.isLeader && raft.term == leadership.term
        }
    }

    /// The leader that this replica knows, unless it has been silent for too long.
    mutating func activeLeader(at now: Duration) -> (id: ReplicaID, term: Term)? {
        guard let leader = raft.leaderID, !isSilent(at: now) else { return nil }
        return (leader, raft.term)
    }

    /// Starts a transfer, unless Raft refuses it. The caller tries again later.
    mutating func transferLeadership(to successor: ReplicaID, in agenda: inout Agenda) {
        try? raft.transferLeadership(to: successor, now: agenda.now.monotonic)
        touch(in: &agenda)
    }

    /// Handles a broken link to another replica. A follower may have lost its leader, and a leader its prompt voter.
    mutating func loseContact(with other: ReplicaID, in agenda: inout Agenda) {
        if raft.lostContact(with: other) { planSuccession(in: &agenda) }
        if raft.isLeader { touch(in: &agenda) }
    }

    /// Schedules a campaign. Voters use different delays to avoid a split vote.
    mutating func planSuccession(in agenda: inout Agenda) {
        guard !raft.isLeader else { return }
        let voters = raft.status.configuration.voters
        guard let rank = voters.firstIndex(of: raft.id) else { return }
        // Shards begin with different voters, so that one node does not inherit all of them.
        let turn = (rank + Int(key.number)) % voters.count
        agenda.schedule(
            .succession(key),
            after: Limits.successionDelay + Limits.successionStep * turn)
    }

    /// Campaigns if the group still has no leader.
    mutating func campaignIfLeaderless(in agenda: inout Agenda) {
        guard raft.leaderID == nil,
            raft.status.role == .follower, !agenda.clocks.isSkewed, !disk.isStalled
        else { return }
        raft.campaign(now: agenda.now.monotonic)
        touch(in: &agenda)
        // Retry, because a voter may refuse until it has noticed the broken link too.
        agenda.schedule(.succession(key), after: Limits.successionRetry)
    }
}
