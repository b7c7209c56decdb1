import Consensus
import HashRing
import ShardMessages

/// The rebalancing state of a group's leader.
struct Rebalancing: Sendable {
    var timer = EarliestTimer()
    /// Whether a registry command is in flight.
    var isAsking = false
    /// When a transfer of leadership was last attempted from here, so that it is not tried again at once.
    var lastTransfer: Duration?
    /// The commit index at the last transfer. If this node still leads, the successor may have a stalled disk. Each attempt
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

/// Adds or removes one of a group's replicas in the registry.
private struct ReplicaRegistration: Duty {
    let group: GroupKey
    let command: RegistryCommand

    func begin(in node: inout NodeContext) { node.propose(command, thenResume) }

    func resume(at _: Void, with _: Reply, in node: inout NodeContext) { node.end(with: .replicaRegistered(group)) }
}

extension HostedGroup {
    mutating func scheduleRebalancing(soon: Bool = false, in agenda: inout Agenda) {
        // All groups step at the same moments, so that they share changes of the registry and reports.
        let delay = soon ? Limits.rebalancingStep : Limits.rebalancingInterval
        let due = (agenda.now.monotonic + delay - Limits.rebalancingStep / 2).rounded(upTo: Limits.rebalancingStep)
        rebalancing.timer.set(.rebalancing(key), at: due, in: &agenda)
    }

    /// A transfer only begins here, with the question whether the successor is ready.
    mutating func take(
        _ step: RebalancingStep, registry: Registry, commits: CommitHistory, successors: inout SuccessorChecks,
        in agenda: inout Agenda
    ) {
        switch step {
        case .register(let node): ask(.addReplica(key, node), in: &agenda)
        case .unregister(let replica): ask(.removeReplica(key, replica), in: &agenda)
        case .addLearner(let replica): change(ConfigurationChange(.addLearner(replica)), in: &agenda)
        case .change(let steps): change(ConfigurationChange(steps), in: &agenda)
        case .transfer(let replica):
            rebalancing.lastTransfer = agenda.now.monotonic
            guard let node = registry.node(of: replica, in: key) else { return }
            let recent = LogIndex(commits.committed(Limits.successorLag, before: agenda.now.monotonic) ?? 0)
            let index = max(recent, rebalancing.commitAtTransfer ?? .zero)
            successors.ask(node, whetherItHas: index, of: key, in: &agenda)
        case .wait, .rest: break
        }
    }

    /// Proposes a configuration change. If Raft refuses it, the next step tries again.
    private mutating func change(_ change: ConfigurationChange, in agenda: inout Agenda) {
        withReplica { replica in
            try? replica.raft.changeConfiguration(change, now: agenda.now.monotonic)
            replica.touch(in: &agenda)
        }
    }

    private mutating func ask(_ command: RegistryCommand, in agenda: inout Agenda) {
        rebalancing.isAsking = true
        agenda.start(ReplicaRegistration(group: key, command: command))
    }
}
