/// A replica's view of its group, for monitoring and for decisions outside of consensus.
package struct Status: Hashable, Sendable {
    /// The current role.
    package let role: Role
    /// The current term.
    package let term: Term
    /// The leader of the current term, if known. It may be this replica.
    package let leader: ReplicaID?
    /// The commit index.
    package let commit: LogIndex
    /// The last applied index.
    package let applied: LogIndex
    /// The index of the last entry.
    package let lastIndex: LogIndex
    /// The end of the compacted prefix.
    package let base: LogMark
    /// The active configuration: the last one applied.
    package let configuration: Configuration
    /// Whether a configuration change is in progress. Shut a removed replica down only after this is false on a leader
    /// of the new configuration.
    package let isChanging: Bool
    /// Whether this is a leader that has applied an entry of its own term, so that changes and reads may start.
    package let isEstablished: Bool
    /// The target of the leadership transfer in progress.
    package let transferee: ReplicaID?
    /// On a leader: every replica including itself, in order of their ids. Empty elsewhere.
    package let followers: [FollowerStatus]

    /// The four roles.
    package enum Role: Hashable, Sendable {
        /// Follows a leader or waits for one; learners are always followers.
        case follower
        /// Runs a pre-vote.
        case preCandidate
        /// Runs an election.
        case candidate
        /// Accepts proposals and replicates them.
        case leader
    }
}

/// A leader's view of one replica.
package struct FollowerStatus: Hashable, Sendable {
    /// The replica's id.
    package let id: ReplicaID
    /// The last index known to match the leader's log and to be on the replica's disk.
    package let match: LogIndex
    /// Whether the replica is a learner.
    package let isLearner: Bool
    /// Whether the replica is a voter, or a learner that can be promoted (thesis, section 4.2.1).
    package let isCaughtUp: Bool
    /// Whether the replica answered within the last election timeout.
    package let isActive: Bool
    /// The time since its last answer, or since this leader began to track it.
    package let silence: Duration
    /// Whether the replica waits for a snapshot.
    package let needsSnapshot: Bool
}

extension RaftGroup {
    /// This replica's view of the group. O(replicas).
    package var status: Status {
        var followers: [FollowerStatus] = []
        var isEstablished = false
        if case .leader(let leader) = role {
            isEstablished = applied >= leader.first
            followers = leader.progress.map { followerStatus(of: $0) }
        }
        return Status(
            role: statusRole, term: term, leader: leaderID, commit: commit, applied: applied, lastIndex: log.last,
            base: log.base, configuration: configuration,
            isChanging: isChanging, isEstablished: isEstablished,
            transferee: transferee, followers: followers)
    }

    /// The target of the leadership transfer in progress.
    package var transferee: ReplicaID? {
        guard case .leader(let leader) = role else { return nil }
        return leader.transfer?.to
    }

    private var statusRole: Status.Role {
        switch role {
        case .follower: .follower
        case .preCandidate: .preCandidate
        case .candidate: .candidate
        case .leader: .leader
        }
    }

    private func followerStatus(of peer: Progress) -> FollowerStatus {
        let timeout = settings.electionTimeout
        let isActive = peer.id == id || (peer.hasAnswered && clock - peer.lastHeard <= timeout)
        let keepsUp = peer.catchUp.isCaughtUp(match: peer.match, now: clock, timeout: timeout)
        var needsSnapshot = false
        if case .snapshot = peer.mode { needsSnapshot = true }
        return FollowerStatus(
            id: peer.id, match: peer.match, isLearner: peer.lists.contains(.learner),
            isCaughtUp: peer.isVoter || (isActive && keepsUp), isActive: isActive,
            silence: peer.id == id ? .zero : clock - peer.lastHeard, needsSnapshot: needsSnapshot)
    }

    /// The time since a leader heard from a quorum, or since a follower heard from its leader. `nil` on a sole voter
    /// and on a replica without a leader.
    package func silence(now: Duration) -> Duration? {
        switch role {
        case .leader(let leader):
            if isOnlyVoter { return nil }
            return leader.quorumValue({ $0.id == id ? now : $0.lastHeard }, rules: rules).map { now - $0 }
        case .follower(let follower): return follower.leader == nil ? nil : now - follower.lastContact
        case .preCandidate, .candidate: return nil
        }
    }
}
