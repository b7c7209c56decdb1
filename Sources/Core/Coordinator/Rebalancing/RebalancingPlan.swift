import Consensus
import HashRing

/// All inputs from which a leader computes the next rebalancing step.
struct RebalancingPlan: Sendable {
    var target: GroupTarget
    var zones: Zones
    /// Which node holds which replica, by the registry.
    var holders: [(id: ReplicaID, node: NodeID)]
    var configuration: Configuration
    var followers: [FollowerStatus]
    var committed: LogIndex
    var own: NodeID
    /// Nodes that can be reached and are not about to stop, this one included.
    var reachable: Set<NodeID>
    /// Nodes that are draining or leaving.
    var leaving: Set<NodeID>
    /// Members that are currently dead.
    var dead: Set<NodeID>
    /// Nodes with skewed clocks. They would give leadership back at once.
    var skewed: Set<NodeID>
    /// Whether one more copy may be begun.
    var mayCopy: Bool
    /// Whether leadership may be handed over now.
    var mayTransfer: Bool
    var rules: any RaftRules

    /// The next step. One at a time: what follows depends on how this one ends.
    var next: RebalancingStep {
        guard !target.voters.isEmpty else { return .rest }
        if let step = nextCopy { return step }
        if let step = nextVoters { return step }
        if let step = nextRemoval { return step }
        return nextLeader
    }

    private func replica(on node: NodeID) -> ReplicaID? { holders.first { $0.node == node }?.id }
    private func node(of replica: ReplicaID) -> NodeID? { holders.first { $0.id == replica }?.node }
    private func follower(_ id: ReplicaID) -> FollowerStatus? { followers.first { $0.id == id } }

    /// Adds a missing replica on a reachable target node.
    private var nextCopy: RebalancingStep? {
        for node in target.nodes where reachable.contains(node) {
            guard let replica = replica(on: node) else {
                if mayCopy { return .register(node) }
                continue
            }
            if !configuration.contains(replica) { return .addLearner(replica) }
        }
        return nil
    }

    /// The target voters, limited to reachable nodes and current voters. Other current voters fill any gap, so a
    /// failure never reduces their number. An unreachable learner does not block the promotion of others.
    private var wantedVoters: [ReplicaID] {
        var wanted = target.voters.compactMap { node -> ReplicaID? in
            guard let replica = replica(on: node), configuration.contains(replica) else { return nil }
            return reachable.contains(node) || configuration.voters.contains(replica) ? replica : nil
        }
        let releasesLeaving = isMajority(wanted) && !awaitsVoters(beside: wanted)
        var spare = configuration.voters
            .filter { !wanted.contains($0) && !(releasesLeaving && isLeaving($0)) }
            .sorted { priority($0) < priority($1) }
        while wanted.count < target.voterCount, !spare.isEmpty {
            wanted.append(spare.remove(at: spare.firstIndex { fitsZones($0, beside: wanted) } ?? 0))
        }
        return wanted.sorted()
    }

    /// Whether the replica is reachable, and would not crowd its zone. A move of several replicas must keep the voters
    /// spread at each step.
    private func fitsZones(_ replica: ReplicaID, beside voters: [ReplicaID]) -> Bool {
        guard let holder = node(of: replica), reachable.contains(holder) else { return false }
        return zones.hasRoom(for: holder, beside: voters.compactMap(node), inGroupOf: target.voterCount)
    }

    /// Whether the change would crowd a zone only because it comes too early, as with the fourth of five voters.
    private func isPremature(changeTo wanted: [ReplicaID]) -> Bool {
        let present = configuration.voters.compactMap(node)
        guard present.allSatisfy(reachable.contains), zones.areSpread(present) else { return false }
        guard !zones.areSpread(wanted.compactMap(node)) else { return false }
        // A dead node is waited for too, unless that would hold up a drain.
        return awaitsVoters(beside: wanted)
            || zones.areSpread(target.voters) && wanted.count < target.voterCount && leaving.isDisjoint(with: present)
    }

    /// Whether `voters` are a majority of the target count. A leaving node then need not replace a dead one, which
    /// would block its removal until that node returns.
    private func isMajority(_ voters: [ReplicaID]) -> Bool { voters.count > target.voterCount / 2 }

    /// Whether a node that is not dead is still to become a voter.
    private func awaitsVoters(beside voters: [ReplicaID]) -> Bool {
        target.voters.contains { node in !dead.contains(node) && !(replica(on: node).map(voters.contains) ?? false) }
    }

    private func isLeaving(_ replica: ReplicaID) -> Bool { node(of: replica).map(leaving.contains) ?? false }

    /// The order in which spare voters are kept: reachable nodes first, leaving nodes last.
    private func priority(_ replica: ReplicaID) -> (Int, ReplicaID) {
        guard let node = node(of: replica) else { return (3, replica) }
        if leaving.contains(node) { return (2, replica) }
        return (reachable.contains(node) ? 0 : 1, replica)
    }

    private var nextVoters: RebalancingStep? {
        let wanted = wantedVoters
        let joining = wanted.filter { !configuration.voters.contains($0) }
        let going = configuration.voters.filter { !wanted.contains($0) }
        guard !joining.isEmpty || !going.isEmpty else { return nil }
        let ready = joining.filter { rules.mayPromote(isCaughtUp: follower($0)?.isCaughtUp == true) }
        guard ready.count == joining.count, !isPremature(changeTo: wanted) else { return .wait }
        // A majority of the new voters must be active, or the change would stall the group.
        let well = wanted.count { id in node(of: id) == own || follower(id)?.isActive == true }
        guard well > wanted.count / 2 else { return .wait }
        var steps = joining.map { ConfigurationChange.Step.promote($0) }
        for replica in going {
            let stays = node(of: replica).map { target.learners.contains($0) } ?? false
            steps.append(stays ? .demote(replica) : .remove(replica))
        }
        return .change(steps.sorted { $0.replica < $1.replica })
    }

    /// Removes a learner that is not in the target, or an unused replica from the registry.
    private var nextRemoval: RebalancingStep? {
        for replica in configuration.learners {
            guard let node = node(of: replica), target.nodes.contains(node) else { return .change([.remove(replica)]) }
        }
        for holder in holders where !configuration.contains(holder.id) && !target.nodes.contains(holder.node) {
            return .unregister(holder.id)
        }
        return nil
    }

    private var nextLeader: RebalancingStep {
        guard let leader = target.leader, leader != own, mayTransfer, reachable.contains(leader),
            !skewed.contains(leader), let replica = replica(on: leader), configuration.voters.contains(replica),
            let progress = follower(replica), progress.isActive,
            progress.match.rawValue + Limits.transferLag >= committed.rawValue
        else { return .rest }
        return .transfer(to: replica)
    }
}
