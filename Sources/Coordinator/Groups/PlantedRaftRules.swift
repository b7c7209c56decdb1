import Checks
import Consensus

extension PlantedFaults {
    /// The consensus rules of a node with these faults.
    var ofConsensus: any RaftRules {
        if isEmpty { StandardRaftRules() } else { PlantedRaftRules(faults: self) }
    }
}

/// The standard rules, except those that `faults` break.
private struct PlantedRaftRules: RaftRules {
    let faults: PlantedFaults

    private var standard: StandardRaftRules { StandardRaftRules() }
    private var skipsDisk: Bool { faults.contains(.acknowledgeBeforeDurable) }

    /// A fault in any module may violate an invariant of consensus.
    var recordsViolations: Bool { true }

    func quorumSize(voters: Int) -> Int {
        faults.contains(.commitAlone) ? max(voters / 2, 1) : standard.quorumSize(voters: voters)
    }

    func isElected(by votes: [ReplicaID], in configuration: Configuration) -> Bool {
        guard faults.contains(.commitAlone) else { return standard.isElected(by: votes, in: configuration) }
        return votes.count(where: configuration.isVoter) >= quorumSize(voters: configuration.voters.count)
    }

    func mayPromote(isCaughtUp: Bool) -> Bool {
        faults.contains(.promoteEarly) || standard.mayPromote(isCaughtUp: isCaughtUp)
    }

    var acknowledgementGate: Gate { skipsDisk ? .open : standard.acknowledgementGate }

    func leaderMatch(in log: ReplicatedLog) -> LogIndex { skipsDisk ? log.last : standard.leaderMatch(in: log) }

    func lastApplicableIndex(commit: LogIndex, durable: LogIndex) -> LogIndex {
        skipsDisk ? commit : standard.lastApplicableIndex(commit: commit, durable: durable)
    }

    func didAppend(_ entry: Entry, to group: inout RaftGroup) {
        if skipsDisk, group.isLeader { group.updateOwnMatch(now: group.clock) }
    }
}
