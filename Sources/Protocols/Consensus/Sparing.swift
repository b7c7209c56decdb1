// A commit needs only a quorum. So a leader sends new entries at once only to the voters that made the last commit. The
// other voters are *spare*: they get the entries later, in fewer messages and writes. This delays messages and nothing
// else, so safety does not depend on it.
//
// Each heartbeat ends the sparing, and the next commit chooses again. So the fastest voters are the prompt ones, and
// they are a quorum of each half of the configuration. Entries that are a heartbeat apart are never held.

extension Settings {
    /// The limits of what a leader holds back for a spare voter.
    package struct Sparing: Hashable, Sendable {
        /// Maximum entries that are held for one voter.
        package var entries: Int
        /// Maximum bytes of those.
        package var bytes: Int
        /// If nothing is committed for so long, the held entries are sent.
        package var patience: Duration

        package init(entries: Int, bytes: Int, patience: Duration) {
            self.entries = entries
            self.bytes = bytes
            self.patience = patience
        }
    }
}

extension RaftGroup {
    /// The time at which ``releaseOverdueEntries(now:)`` is next due; `nil` unless an uncommitted entry is held. It is
    /// not part of ``nextDeadline``, because it needs a finer timer than heartbeats.
    package var holdDeadline: Duration? {
        guard case .leader(let leader) = role else { return nil }
        return leader.holdDeadline
    }

    /// Turns to the spare voters if the prompt ones are slow or silent. Returns whether it did.
    @discardableResult
    package mutating func releaseOverdueEntries(now: Duration) -> Bool {
        clock = max(clock, now)
        guard let deadline = holdDeadline, now >= deadline else { return false }
        stopSparing()
        return true
    }

    /// After a commit, makes those voters spare that it did not need.
    mutating func chooseSpareVoters() {
        guard settings.sparing != nil else { return }
        leader.holdDeadline = nil
        for position in leader.progress.indices {
            let follower = leader.progress[position]
            let isSpare: Bool = maySpare && follower.isVoter && follower.match < commit
            if isSpare != follower.isSpare { leader.progress[position].isSpare = isSpare }
        }
    }

    /// Sends all held entries, and holds none until the next commit. Does nothing unless this replica leads.
    mutating func stopSparing() {
        guard isLeader else { return }
        leader.holdDeadline = nil
        guard leader.progress.contains(where: { $0.isSpare }) else { return }
        for position in leader.progress.indices { leader.progress[position].isSpare = false }
        replicate()
    }

    /// Whether the follower's unsent entries stay unsent for now. If a commit is awaited, that starts the leader's patience.
    mutating func holdEntries(for position: Int) -> Bool {
        let follower: Progress = leader.progress[position]
        guard follower.isSpare, let sparing = settings.sparing, case .replicate = follower.mode,
            follower.next <= log.last, leader.transfer == nil, !electionsDepend(on: follower)
        else { return false }
        let sent: LogIndex = follower.next.previous
        guard log.last.rawValue - sent.rawValue <= UInt64(sparing.entries), let bytes = log.cost(after: sent),
            bytes <= sparing.bytes
        else { return false }
        if commit < log.last, leader.holdDeadline == nil { leader.holdDeadline = clock + sparing.patience }
        return true
    }

    /// A spare voter may be the first to campaign, and its log is too short to win. So a voter that refuses it for that
    /// reason campaigns as soon as it has no active leader, and the group does not wait for a second timeout.
    mutating func campaignSoon(insteadOf candidate: ReplicaID, now: Duration) {
        guard let sparing = settings.sparing, case .follower(var follower) = role else { return }
        let leaderless: Duration = follower.leader == nil ? now : follower.lastContact + settings.electionTimeout
        // Among more than three voters, several may have refused. They take turns, to avoid a split vote.
        let voters: [ReplicaID] = configuration.voters
        let turn: Int = voters.count > 3 ? voters.count(where: { $0 >= id && $0 != candidate }) : 0
        follower.electionDeadline = min(follower.electionDeadline, max(now, leaderless) + sparing.patience * turn)
        role = .follower(follower)
    }
}
