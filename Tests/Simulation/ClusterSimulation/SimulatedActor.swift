import Coordinator
import HashRing
import ShardMessages
import Values

/// A participant outside the cluster, such as a volunteer or an operator. `number` is its index in the cluster's
/// actors.
package protocol SimulatedActor: AnyObject {
    /// Takes one step. To take another, the actor calls ``SimulatedCluster/wake(_:after:)``.
    func act(as number: Int, in cluster: SimulatedCluster) throws
    func answered(_ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster)
    /// The call will never be answered. It may have been applied, and it may still be applied later.
    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster)
}

/// State shared by the adversary and the clients: the current misbehaviour and the most recently granted leases.
final class Blackboard {
    struct Lease {
        var id: LeaseID
        var client: ClientID
        var users: [ScreenName]
    }

    /// How all volunteers misbehave at the moment.
    var misconduct: Misconduct?
    /// The node that the ``Flood`` targets at the moment.
    var flooded: SimulatedNode?
    private(set) var leases: [Lease] = []

    func add(_ lease: Lease) {
        leases.append(lease)
        if leases.count > 30 { leases.removeFirst() }
    }
}

extension SecretHash {
    /// A secret hash for a simulated caller.
    package static func simulated(_ byte: UInt8) -> SecretHash {
        guard let hash = SecretHash([UInt8](repeating: byte, count: 32)) else {
            preconditionFailure("a hash has 32 bytes")
        }
        return hash
    }
}
