/// The reason why a leadership transfer was refused.
package enum TransferError: Error, Hashable, Sendable {
    /// This replica is not the leader. `hint` is the leader, if known.
    case notLeader(hint: ReplicaID?)
    /// Only a voter of the configuration can take over.
    case notVoter(ReplicaID)
    /// The successor is already the leader.
    case alreadyLeader
    /// A leadership transfer is in progress.
    case transferring(to: ReplicaID)
}

extension RaftGroup {
    /// Transfers leadership to another voter (thesis, section 3.10). The leader refuses proposals, sends the rest of
    /// its log, and tells the successor to campaign. The transfer is cancelled after one election timeout.
    package mutating func transferLeadership(to successor: ReplicaID, now: Duration) throws(TransferError) {
        clock = max(clock, now)
        guard case .leader(let state) = role else { throw .notLeader(hint: leaderID) }
        guard successor != id else { throw .alreadyLeader }
        guard configuration.voters.contains(successor) else { throw .notVoter(successor) }
        if let transfer = state.transfer {
            if transfer.to == successor { return }
            throw .transferring(to: transfer.to)
        }
        leader.transfer = Leader.Transfer(to: successor, deadline: now + settings.electionTimeout)
        finishTransferIfCaughtUp(successor)
    }

    /// Asks the successor to campaign once it has the whole log.
    mutating func finishTransferIfCaughtUp(_ successor: ReplicaID) {
        guard let transfer = leader.transfer, transfer.to == successor, !transfer.sentCampaignNow,
            let position = leader.position(of: successor),
            rules.mayTransfer(successorMatch: leader.progress[position].match, last: log.last)
        else { return }
        if isRetiring, isChanging { return }
        leader.transfer?.sentCampaignNow = true
        send(.campaignNow, to: successor, after: .term)
    }

    /// Campaigns at the leader's request: at once, or when the committed configuration is applied.
    mutating func handleCampaignNow(from: ReplicaID, now: Duration) {
        guard case .follower(var follower) = role, follower.leader == nil || follower.leader == from else { return }
        if canCampaign {
            startElection(isTransfer: true, now: now)
        } else {
            follower.campaignsWhenApplied = true
            role = .follower(follower)
        }
    }
}

// MARK: - A leader that is no longer a voter

extension RaftGroup {
    /// Whether this leader is no longer a voter. It leads without counting itself until the change is complete (Raft,
    /// section 6), and then transfers leadership.
    var isRetiring: Bool { isLeader && !configuration.isVoter(id) }

    /// Starts a transfer to the voter with the longest log. Prefers voters that answered recently.
    mutating func chooseSuccessor(now: Duration) {
        let candidates = leader.progress.filter { $0.lists.contains(.incoming) }
        let recent = candidates.filter { now - $0.lastHeard <= settings.heartbeatInterval * 2 }
        var best: Progress?
        for voter in recent.isEmpty ? candidates : recent {
            if let known = best, known.match >= voter.match { continue }
            best = voter
        }
        guard let best else { return }
        leader.transfer = Leader.Transfer(to: best.id, deadline: now + settings.electionTimeout)
        finishTransferIfCaughtUp(best.id)
    }

    /// Makes a retiring leader step down once it has told its successor to campaign.
    mutating func stepDownIfRetired() {
        guard isRetiring, leader.transfer?.sentCampaignNow == true, !isChanging else { return }
        becomeFollower(term: term, leader: nil, now: clock)
    }
}
