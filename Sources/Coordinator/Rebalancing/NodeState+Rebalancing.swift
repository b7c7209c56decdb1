import Checks
import Consensus
import HashRing

// Each leader compares its group's replicas with the ring's placement and makes one change at a time.

extension NodeState {
    mutating func scheduleRebalancing(of position: Int, soon: Bool = false) {
        let due = now.monotonic + (soon ? Limits.rebalancingStep : Limits.rebalancingInterval)
        if let timer = rebalancing[position].timer, timer <= due { return }
        rebalancing[position].timer = due
        timers.add(.rebalancing(groups[position].key), due: due)
    }

    mutating func rebalance(_ key: GroupKey) {
        guard let position = position(of: key), let timer = rebalancing[position].timer, timer <= now.monotonic else {
            return
        }
        rebalancing[position].timer = nil
        guard case .serving = groups[position].leaderState, ending == .none else { return }
        let step = nextStep(at: position)
        take(step, at: position)
        scheduleRebalancing(of: position, soon: step != .rest)
    }

    /// The next step for a group that this node leads.
    func nextStep(at position: Int) -> RebalancingStep {
        guard let status = groups[position].raft?.status, status.isEstablished, registry.shardCount > 0 else {
            return .wait(on: nil)
        }
        guard !status.isChanging, status.transferee == nil, !rebalancing[position].isAsking else {
            return .wait(on: nil)
        }
        return plan(for: position, status).next
    }

    private func plan(for position: Int, _ status: Status) -> RebalancingPlan {
        let key = groups[position].key
        let target = ring.target(of: key)
        var reachable = Set(peers.nodes.filter { !gossip.hasLeft($0) })
        reachable.insert(identity.node)
        let lastTransfer = rebalancing[position].lastTransfer
        let leaderSince = groups[position].leaderState.leadership?.since
        var plan = RebalancingPlan(
            target: target, holders: registry.replicas(of: key).map { ($0.id, $0.node) },
            configuration: status.configuration, followers: status.followers, committed: status.commit,
            own: identity.node,
            reachable: reachable,
            leaving: Set(registry.members.filter { $0.isLeaving || $0.state == .draining }.map(\.node)),
            dead: Set(registry.members.map(\.node).filter { health(of: $0) == .dead }),
            skewed: reachable.filter(clocks.isSkewed),
            mayCopy: key == .registry || copiesUnderWay < Limits.copiesAtOnce,
            mayTransfer: !isClockSkewed
                && lastTransfer.map { now.monotonic - $0 >= Limits.transferRetry } ?? true
                && leaderSince.map { now.monotonic - $0 >= Limits.minimumLeadership } ?? true)
        plan.awaitsLearners = !faults.contains(.promoteEarly)
        return plan
    }

    /// The number of shards led here in which a future voter is catching up.
    private var copiesUnderWay: Int {
        groups.indices.dropFirst().count { position in
            guard groups[position].isEstablishedLeader, let raft = groups[position].raft else { return false }
            let status = raft.status
            let voters = ring.target(of: groups[position].key).voters
            return status.followers.contains { follower in
                guard follower.isLearner, !follower.isCaughtUp,
                    let node = registry.node(of: follower.id, in: groups[position].key)
                else { return false }
                return voters.contains(node) && peers.isConnected(node)
            }
        }
    }

    private mutating func take(_ step: RebalancingStep, at position: Int) {
        let key = groups[position].key
        switch step {
        case .register(let node): ask(.addReplica(key, node), at: position)
        case .unregister(let replica): ask(.removeReplica(key, replica), at: position)
        case .addLearner(let replica): change(ConfigurationChange(.addLearner(replica)), at: position)
        case .change(let steps): change(ConfigurationChange(steps), at: position)
        case .transfer(let replica):
            rebalancing[position].lastTransfer = now.monotonic
            try? groups[position].raft?.transferLeadership(to: replica, now: now.monotonic)
            touch(position)
        case .wait, .rest: break
        }
    }

    /// Proposes a configuration change. If Raft refuses it, the next step tries again.
    private mutating func change(_ change: ConfigurationChange, at position: Int) {
        try? groups[position].raft?.changeConfiguration(change, now: now.monotonic)
        touch(position)
    }

    private mutating func ask(_ command: RegistryCommand, at position: Int) {
        rebalancing[position].isAsking = true
        start(ReplicaRegistration(position: position, command: command))
    }
}

/// Adds or removes one of a group's replicas in the registry.
struct ReplicaRegistration: Operation {
    let position: Int
    let command: RegistryCommand

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            node.propose(command, step: 0)
            return .running
        case .registry:
            node.rebalancing[position].isAsking = false
            node.scheduleRebalancing(of: position, soon: true)
            return .finished
        default: return .running
        }
    }
}
