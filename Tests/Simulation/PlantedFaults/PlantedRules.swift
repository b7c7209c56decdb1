import Consensus
import Coordinator
import HashRing
import Shard
import ShardMessages
import Values

/// A fault is a set of rules: the standard ones, except the one that it breaks.
extension PlantedFault: NodeRules, ShardRules {
    private var standard: StandardNodeRules { StandardNodeRules() }

    // MARK: Consensus

    private var skipsDisk: Bool { self == .acknowledgeBeforeDurable }

    /// A fault in any module may violate an invariant of consensus.
    package var recordsViolations: Bool { true }

    package func quorumSize(voters: Int) -> Int {
        self == .commitAlone ? max(voters / 2, 1) : standard.quorumSize(voters: voters)
    }

    package func isElected(by votes: [ReplicaID], in configuration: Configuration) -> Bool {
        guard self == .commitAlone else { return standard.isElected(by: votes, in: configuration) }
        return votes.count(where: configuration.isVoter) >= quorumSize(voters: configuration.voters.count)
    }

    package func mayPromote(isCaughtUp: Bool) -> Bool {
        self == .promoteEarly || standard.mayPromote(isCaughtUp: isCaughtUp)
    }

    package func readNeedsQuorum(isOnlyVoter: Bool) -> Bool {
        self != .readWithoutAsking && standard.readNeedsQuorum(isOnlyVoter: isOnlyVoter)
    }

    package var acknowledgementGate: Gate { skipsDisk ? .open : standard.acknowledgementGate }

    package func leaderMatch(in log: ReplicatedLog) -> LogIndex { skipsDisk ? log.last : standard.leaderMatch(in: log) }

    package func lastApplicableIndex(commit: LogIndex, durable: LogIndex) -> LogIndex {
        skipsDisk ? commit : standard.lastApplicableIndex(commit: commit, durable: durable)
    }

    package func didAppend(_ entry: Entry, to group: inout RaftGroup) {
        if skipsDisk, group.isLeader { group.updateOwnMatch(now: group.clock) }
    }

    // MARK: Coordinator

    package func outcome(beforeCommitOf command: Command) -> Outcome? {
        switch (self, command) {
        case (.answerBeforeCommit, .report(_, _, _, let rows, _)): .reported(.accepting(rows))
        case (.loseEvents, .inbox(let source, let first, let events)):
            .inbox(source: source, through: first + UInt64(events.count) - 1)
        case (.skipFence, .fence), (.answerBeforeCancels, .cancel): .fenced(granted: nil)
        case (.answerBeforeCancels, .slotCancelled), (.answerBeforeCancels, .finishUnregister): .done
        default: standard.outcome(beforeCommitOf: command)
        }
    }

    package func isOnRing(_ member: Registry.Member, health: ClusterView.Health) -> Bool {
        standard.isOnRing(member, health: health) && !(self == .placeByGossip && health == .dead)
    }

    package var choosesVotersByZone: Bool { self != .ignoreZones }

    package func apply(_ command: RegistryCommand, at stamp: Timestamp, to registry: inout Registry) -> RegistryOutcome
    {
        let before = registry.replicas
        let outcome = standard.apply(command, at: stamp, to: &registry)
        switch (self, command) {
        case (.inheritVotes, .addReplica(let group, let node)) where registry.replicas != before:
            guard
                let old = before.firstIndex(where: { $0.group == group && registry.member($0.node)?.isLeaving == true })
            else { break }
            registry.replicas = before
            registry.replicas[old].node = node
        case (.drainForgetsRegistry, .removeReplica):
            let holders = Set(registry.replicas.filter { $0.group != .registry }.map(\.node))
            registry.members.removeAll { $0.isLeaving && !holders.contains($0.node) }
        default: break
        }
        return outcome
    }

    // MARK: Shards

    package func apply(_ entry: CommandEnvelope, to machine: ShardMachine) throws -> Outcome {
        try Saboteur(fault: self, machine: machine).apply(entry)
    }

    package func answer(_ query: Query, from machine: ShardMachine) throws -> QueryResult {
        try Saboteur(fault: self, machine: machine).answer(query)
    }

    package var withdrawsTasksWithoutReason: Bool { self != .keepUnwantedTasks }

    package func mayCloseBucket(waiting: Int) -> Bool {
        self == .closeEarly || StandardShardRules().mayCloseBucket(waiting: waiting)
    }
}

// MARK: Inputs

extension PlantedFault {
    /// Changes an input on its way to the coordinator.
    package func change(_ input: Input, at now: Moment) -> Input {
        switch (self, input) {
        case (.trustOwnClock, .peer(let peer, .leading(var announcement))):
            announcement.wall = now.wall
            return .peer(peer, .leading(announcement))
        case (.forgetRenewals, .applied(let shard, var batch)):
            for case .renewed(let deadline) in batch.outcomes.map(\.outcome) {
                for index in batch.leases.indices where batch.leases[index].term?.deadline == deadline {
                    batch.leases[index].term = nil
                }
            }
            return .applied(shard, batch)
        case (.openUnasked, .checkpointed(let shard, _)): return .opened(shard, nil)
        default: return input
        }
    }
}
