/// The voters and learners of a group.
///
/// While `outgoing` is not empty, the configuration is *joint*. Elections and commits then need a majority of both
/// halves, `voters` and `outgoing` (Raft, section 6). All lists are sorted and have no duplicates.
package struct Configuration: Hashable, Sendable, CustomStringConvertible {
    /// The voters. In the joint phase, the new voters.
    package let voters: [ReplicaID]
    /// In the joint phase, the old voters.
    package let outgoing: [ReplicaID]
    /// Replicas that receive the log but do not count towards a quorum.
    package let learners: [ReplicaID]
    /// In the joint phase: voters of `outgoing` that become learners when it ends.
    package let nextLearners: [ReplicaID]

    /// Creates a configuration and sorts its lists.
    package init(
        voters: [ReplicaID], outgoing: [ReplicaID] = [], learners: [ReplicaID] = [], nextLearners: [ReplicaID] = []
    ) {
        self.voters = voters.sorted()
        self.outgoing = outgoing.sorted()
        self.learners = learners.sorted()
        self.nextLearners = nextLearners.sorted()
    }

    /// Whether two majorities are needed.
    package var isJoint: Bool { !outgoing.isEmpty }

    /// Whether `id` votes in either half.
    package func isVoter(_ id: ReplicaID) -> Bool { voters.contains(id) || outgoing.contains(id) }

    /// Whether `id` is a learner.
    package func isLearner(_ id: ReplicaID) -> Bool { learners.contains(id) }

    /// Whether `id` is a voter or a learner.
    package func contains(_ id: ReplicaID) -> Bool { isVoter(id) || isLearner(id) }

    /// All voters and learners, sorted by id.
    package var replicas: [ReplicaID] {
        var all = voters
        for id in outgoing where !all.contains(id) { all.append(id) }
        for id in learners where !all.contains(id) { all.append(id) }
        return all.sorted()
    }

    /// The configuration after the joint phase, or `self` if it is not joint.
    package var settled: Configuration {
        isJoint ? Configuration(voters: voters, learners: learners + nextLearners) : self
    }

    /// Returns the first configuration of `change`, which is joint if the voters change. The leader checks separately
    /// that promoted learners are caught up.
    func applying(_ change: ConfigurationChange) throws(ConfigurationChangeError) -> Configuration {
        var voters = self.voters
        var learners = self.learners
        var nextLearners: [ReplicaID] = []
        guard !change.steps.isEmpty else { throw .malformed }
        for (position, step) in change.steps.enumerated() {
            let id = step.replica
            if change.steps[..<position].contains(where: { $0.replica == id }) { throw .malformed }
            switch step {
            case .addLearner:
                if contains(id) { throw .alreadyPresent(id) }
                learners.append(id)
            case .promote:
                guard isLearner(id) else { throw contains(id) ? .notLearner(id) : .unknown(id) }
                learners.removeAll { $0 == id }
                voters.append(id)
            case .demote:
                guard isVoter(id) else { throw contains(id) ? .notVoter(id) : .unknown(id) }
                voters.removeAll { $0 == id }
                nextLearners.append(id)
            case .remove:
                guard contains(id) else { throw .unknown(id) }
                voters.removeAll { $0 == id }
                learners.removeAll { $0 == id }
            }
        }
        if voters.isEmpty { throw .noVoters }
        if voters.count > Limits.voters { throw .tooMany(limit: Limits.voters) }
        if voters.count + learners.count + nextLearners.count > Limits.replicas {
            throw .tooMany(limit: Limits.replicas)
        }
        voters.sort()
        let isSame = voters == self.voters
        return Configuration(
            voters: voters, outgoing: isSame ? [] : self.voters, learners: learners, nextLearners: nextLearners)
    }

    /// Whether `agrees` is true for a majority of each half.
    package func hasQuorum(_ agrees: (ReplicaID) -> Bool) -> Bool {
        Self.majority(of: voters, agrees) && (outgoing.isEmpty || Self.majority(of: outgoing, agrees))
    }

    static func majority(of count: Int) -> Int { count / 2 + 1 }

    private static func majority(of half: [ReplicaID], _ agrees: (ReplicaID) -> Bool) -> Bool {
        var agreeing = 0
        for id in half where agrees(id) { agreeing += 1 }
        return agreeing >= majority(of: half.count)
    }

    /// As in `(1 2 4)&&(1 2 3) learners (5)`.
    package var description: String {
        func list(_ ids: [ReplicaID]) -> String { "(" + ids.map(\.description).joined(separator: " ") + ")" }
        var text = list(voters)
        if isJoint { text += "&&" + list(outgoing) }
        if !learners.isEmpty { text += " learners " + list(learners) }
        if !nextLearners.isEmpty { text += " next " + list(nextLearners) }
        return text
    }
}
