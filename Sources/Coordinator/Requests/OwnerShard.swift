import Checks
import HashRing

extension Request {
    /// The shard whose leader handles the whole request: the home shard for a client's calls, the lease's shard for
    /// calls on a lease. `nil` if any node can handle it through remote calls.
    func ownerShard(in node: NodeState) -> ShardID? {
        switch self {
        case .register(let client, _, _): node.home(of: client)
        case .lease(let caller, _), .leases(let caller): caller.home(in: node)
        case .showLease(_, let lease), .renew(_, let lease), .giveBack(_, let lease),
            .report(_, let lease, _, _, _):
            node.position(of: lease.shard) == nil ? nil : lease.shard
        case .backUp(_, let shard): node.position(of: shard) == nil ? nil : shard
        // The dashboard renders its pages itself.
        case .client(.node, _): nil
        case .client(let caller, let client):
            caller.home(in: node) ?? node.home(of: client)
        case .unregister(let caller, let client):
            caller.home(in: node) ?? node.home(of: client)
        case .quarantine(_, let client, _), .reinstate(_, let client), .reset(_, let client): node.home(of: client)
        default: nil
        }
    }
}

extension Caller {
    /// The home shard of a client; `nil` for other callers.
    fileprivate func home(in node: NodeState) -> ShardID? {
        if case .client(let client, _) = self { node.home(of: client) } else { nil }
    }
}
