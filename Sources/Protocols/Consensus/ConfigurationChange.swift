/// A change of a group's replicas. Its steps take effect together.
///
/// A change of voters goes through a joint phase, which the leader ends automatically. A change of learners affects no
/// quorum and needs no joint phase.
package struct ConfigurationChange: Hashable, Sendable {
    /// At most one step per replica.
    package let steps: [Step]

    /// A change of several steps.
    package init(_ steps: [Step]) { self.steps = steps }

    /// A change of one step.
    package init(_ step: Step) { steps = [step] }

    /// One part of a change.
    package enum Step: Hashable, Sendable {
        /// Adds a new replica as a learner.
        case addLearner(ReplicaID)
        /// A learner that is caught up becomes a voter.
        case promote(ReplicaID)
        /// A voter becomes a learner.
        case demote(ReplicaID)
        /// A voter or learner leaves; its id is never used again.
        case remove(ReplicaID)

        /// The replica that the step changes.
        package var replica: ReplicaID {
            switch self {
            case .addLearner(let id), .promote(let id), .demote(let id), .remove(let id): id
            }
        }
    }
}

/// The reason why a configuration change was refused. Nothing was appended.
package enum ConfigurationChangeError: Error, Hashable, Sendable {
    /// This replica is not the leader. `hint` is the leader, if known.
    case notLeader(hint: ReplicaID?)
    /// The leader has not yet applied an entry of its own term, so it may not know the latest configuration.
    case notEstablished
    /// Another change is not finished.
    case changing
    /// A leadership transfer is in progress.
    case transferring(to: ReplicaID)
    /// The change has no steps, or two for the same replica.
    case malformed
    /// The replica is already in the group.
    case alreadyPresent(ReplicaID)
    /// The replica is not in the group.
    case unknown(ReplicaID)
    /// The replica is not a learner.
    case notLearner(ReplicaID)
    /// The replica is not a voter.
    case notVoter(ReplicaID)
    /// The learner is too far behind to vote.
    case notCaughtUp(ReplicaID)
    /// No voter would remain.
    case noVoters
    /// There would be more voters or replicas than the limits allow.
    case tooMany(limit: Int)
}

// MARK: - Proposing a change

extension RaftGroup {
    /// Proposes a configuration change. It is complete when ``Status/isChanging`` is false again.
    ///
    /// A configuration takes effect when it is applied, not when it is appended as in the paper. This is safe because
    /// the next configuration is appended only after that (see `RaftRules.mayCampaign`).
    package mutating func changeConfiguration(
        _ change: ConfigurationChange, now: Duration
    ) throws(ConfigurationChangeError) {
        clock = max(clock, now)
        guard case .leader(let state) = role else { throw .notLeader(hint: leaderID) }
        if let transfer = state.transfer { throw .transferring(to: transfer.to) }
        try rules.checkChange(isEstablished: applied >= state.first, isChanging: isChanging)
        let target = try configuration.applying(change)
        for case .promote(let id) in change.steps {
            guard rules.mayPromote(isCaughtUp: isCaughtUp(id, state, now: now)) else { throw .notCaughtUp(id) }
        }
        append(.configuration(target))
    }

    /// Whether a change is in progress: it is proposed, joint, or its seal is not committed.
    var isChanging: Bool {
        if configuration.isJoint || !unappliedConfigurations.isEmpty { return true }
        guard case .leader(let leader) = role else { return false }
        return leader.needsSeal || commit < leader.seal
    }

    private func isCaughtUp(_ id: ReplicaID, _ leader: Leader, now: Duration) -> Bool {
        guard let position = leader.position(of: id) else { return false }
        let learner = leader.progress[position]
        return now - learner.lastHeard <= settings.electionTimeout
            && learner.catchUp.isCaughtUp(match: learner.match, now: now, timeout: settings.electionTimeout)
    }
}

// MARK: - Applying a change

extension RaftGroup {
    /// Activates the configurations that the state machine has applied.
    mutating func applyConfigurations(now: Duration) {
        while let first = unappliedConfigurations.first, first <= applied {
            unappliedConfigurations.removeFirst()
            formerConfigurations.append((configuration, first))
            if case .configuration(let change)? = log.entry(at: first)?.payload { activate(change, now: now) }
        }
    }

    /// Makes `change` the active configuration. A leader starts and stops tracking replicas accordingly.
    package mutating func activate(_ change: Configuration, now: Duration) {
        configuration = change
        guard isLeader else { return }
        notifyRemovedReplicas(change)
        let next = log.last.next
        leader.progress = change.replicas.map { replica in
            let lists = Progress.Lists(of: replica, in: change)
            guard let position = leader.position(of: replica) else {
                return Progress(id: replica, lists: lists, next: next, now: now)
            }
            var known = leader.progress[position]
            known.lists = lists
            return known
        }
        if let transfer = leader.transfer, !change.voters.contains(transfer.to) { leader.transfer = nil }
        leader.heartbeatDue = min(leader.heartbeatDue, now + settings.heartbeatInterval)
        advanceCommit()
        finishReads()
        leader.needsSeal = !change.isJoint
    }

    /// Sends removed replicas a last heartbeat. If it arrives, they can commit their own removal and do not campaign.
    private mutating func notifyRemovedReplicas(_ change: Configuration) {
        for removed in leader.progress where removed.id != id && !change.contains(removed.id) {
            let body = Message.Body.heartbeat(commit: min(removed.match, commit), round: 0)
            send(body, to: removed.id, after: .term)
        }
    }

    /// Appends the entry that follows an applied configuration: the end of the joint phase, or the seal. Waits while a
    /// successor campaigns, because the successor would lack the entry and lose.
    ///
    /// The seal is an empty entry. It is sent and stored with a commit index that covers the configuration. Once it is
    /// committed, a quorum has on disk that the change is complete, and removed replicas may be shut down.
    mutating func continueConfigurationChange(now: Duration) {
        guard unappliedConfigurations.isEmpty, applied >= leader.first, leader.transfer?.sentCampaignNow != true else {
            return
        }
        if configuration.isJoint {
            append(.configuration(configuration.settled))
        } else if leader.needsSeal {
            append(.empty)
            leader.seal = log.last
            leader.needsSeal = false
            if isRetiring, leader.transfer == nil { chooseSuccessor(now: now) }
        }
    }
}
