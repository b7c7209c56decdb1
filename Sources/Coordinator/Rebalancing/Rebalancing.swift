import Consensus
import HashRing

/// The rebalancing state of a group's leader.
struct Rebalancing: Sendable {
    /// A timer is set for this time.
    var timer: Duration?
    /// Whether a registry command is in flight.
    var isAsking = false
    /// When leadership was last handed over from here, so that it is not tried again at once.
    var lastTransfer: Duration?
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
    case wait(on: NodeID?)
    case rest
}
