import Checks
import Consensus
import HashRing

/// The rebalancing state of a group's leader.
struct Rebalancing: Sendable {
    var timer = EarliestTimer()
    /// Whether a registry command is in flight.
    var isAsking = false
    /// When leadership was last handed over from here, so that it is not tried again at once.
    var lastTransfer: Duration?
    /// The commit index at that moment. If this node still leads, the successor may have a stalled disk. Each attempt
    /// holds up writes, so the next one waits until the successor has applied this index.
    var commitAtTransfer: LogIndex?
}

/// One step from a group's configuration toward its target.
enum RebalancingStep: Hashable, Sendable {
    /// Register a new replica on the node.
    case register(NodeID)
    /// Add a registered replica as a learner.
    case addLearner(ReplicaID)
    /// Voters change, in one joint change.
    case change([ConfigurationChange.Step])
    /// Remove a replica that has left the configuration from the registry.
    case unregister(ReplicaID)
    case transfer(to: ReplicaID)
    /// Wait, for example for a learner to catch up or a node to return.
    case wait
    case rest
}

// Each leader compares its group's replicas with the ring's placement and makes one change at a time.

extension NodeState {
    mutating func rebalance(_ key: GroupKey) {
        guard let position = position(of: key), groups[position].rebalancing.timer.fire(at: now.monotonic) else {
            return
        }
        guard case .serving = groups[position].leaderState, requests.ending == .none else { return }
        let step = nextStep(at: position)
        take(step, at: position)
        groups[position].scheduleRebalancing(soon: step != .rest, in: &agenda)
    }

    /// The next step for a group that this node leads.
    private func nextStep(at position: Int) -> RebalancingStep {
        guard let status = groups[position].raft?.status, status.isEstablished, registry.shardCount > 0,
            !status.isChanging, status.transferee == nil, !groups[position].rebalancing.isAsking
        else { return .wait }
        return plan(for: position, status).next
    }

    private func plan(for position: Int, _ status: Status) -> RebalancingPlan {
        let key = groups[position].key
        let target = ring.target(of: key)
        var reachable = Set(peers.nodes.filter { !peers.gossip.hasLeft($0) })
        reachable.insert(identity.node)
        let lastTransfer = groups[position].rebalancing.lastTransfer
        let leaderSince = groups[position].leaderState.leadership?.since
        return RebalancingPlan(
            target: target, holders: registry.replicas(of: key).map { ($0.id, $0.node) },
            configuration: status.configuration, followers: status.followers, committed: status.commit,
            own: identity.node,
            reachable: reachable,
            leaving: Set(registry.members.filter { $0.isLeaving || $0.state == .draining }.map(\.node)),
            dead: Set(registry.members.map(\.node).filter { peers.health(of: $0) == .dead }),
            skewed: reachable.filter(agenda.clocks.isSkewed),
            mayCopy: key == .registry || copiesUnderWay < Limits.copiesAtOnce,
            mayTransfer: !isClockSkewed
                && lastTransfer.map { now.monotonic - $0 >= Limits.transferRetry } ?? true
                && leaderSince.map { now.monotonic - $0 >= Limits.minimumLeadership } ?? true,
            rules: rules)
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
            groups[position].rebalancing.lastTransfer = now.monotonic
            if let index = groups[position].rebalancing.commitAtTransfer, let node = registry.node(of: replica, in: key)
            {
                agenda.start(SuccessorCheck(group: key, successor: node, index: index))
                return
            }
            groups[position].rebalancing.commitAtTransfer = groups[position].raft?.commit
            groups[position].transferLeadership(to: replica, in: &agenda)
        case .wait, .rest: break
        }
    }

    /// Proposes a configuration change. If Raft refuses it, the next step tries again.
    private mutating func change(_ change: ConfigurationChange, at position: Int) {
        try? groups[position].raft?.changeConfiguration(change, now: agenda.now.monotonic)
        groups[position].touch(in: &agenda)
    }

    private mutating func ask(_ command: RegistryCommand, at position: Int) {
        groups[position].rebalancing.isAsking = true
        agenda.start(ReplicaRegistration(group: groups[position].key, command: command))
    }
}

/// Adds or removes one of a group's replicas in the registry.
private struct ReplicaRegistration: Duty {
    let group: GroupKey
    let command: RegistryCommand

    func begin(in node: inout NodeContext) { node.propose(command, thenResume) }

    func resume(at _: Void, with _: Reply, in node: inout NodeContext) { node.end(with: .replicaRegistered(group)) }
}

/// Asks a group's preferred leader whether it has applied an index.
private struct SuccessorCheck: Duty {
    let group: GroupKey
    let successor: NodeID
    let index: LogIndex

    func begin(in node: inout NodeContext) { node.askForReport(of: successor, thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        guard case .report(let report, _) = reply,
            report.replicas.contains(where: { $0.group == group && $0.applied >= index.rawValue })
        else { return node.end() }
        node.end(with: .successorReady(group))
    }
}

extension HostedGroup {
    mutating func scheduleRebalancing(soon: Bool = false, in agenda: inout Agenda) {
        let due = agenda.now.monotonic + (soon ? Limits.rebalancingStep : Limits.rebalancingInterval)
        rebalancing.timer.set(.rebalancing(key), at: due, in: &agenda)
    }
}
