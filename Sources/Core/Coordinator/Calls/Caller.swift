import ShardMessages
import Values

/// The identity that a bearer token claims, not yet verified.
package enum Caller: Hashable, Sendable {
    /// A missing or malformed token.
    case nobody
    case client(ClientID, SecretHash)
    /// `name` without `op-`.
    case `operator`(name: String, SecretHash)
    /// This node itself, which needs no token. Used for its own pages and for the owner of its data folder, who can
    /// read all data anyway. A network call can never claim this identity.
    case node
}

extension Caller: CustomStringConvertible {
    /// A description for logs, without the secret.
    package var description: String {
        switch self {
        case .nobody: "nobody"
        case .client(let client, _): "\(client)"
        case .operator(let name, _): "op-\(name)"
        case .node: "the owner of this node's data folder"
        }
    }
}

/// The kind of caller that a call requires.
package enum Role: Hashable, Sendable { case client, `operator`, either }

/// Only authenticates the caller and checks its role. Used, for example, before a malformed call is rejected.
package struct AuthenticationCall: CoordinatorCall {
    package let role: Role
    /// Counted against a client whose call is refused before it reaches a shard.
    package let fault: ClientFault?

    package init(as role: Role) { (self.role, fault) = (role, nil) }
    package init(counting fault: ClientFault) { (role, self.fault) = (.client, fault) }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Void> {
        var plan: Plan<Void> = .check(caller, as: role, fault: fault, .success(()))
        plan.needs = .belowFloor()
        return plan
    }
}

/// Authenticates a client at its home shard, optionally counts a fault, and returns a fixed answer. Calls that end
/// early use it, so that they reveal nothing to a caller without the secret.
struct CredentialCheck<Answer: Sendable>: Operation {
    enum Step { case authenticated, counted }

    let client: ClientID
    let secret: SecretHash
    var fault: ClientFault?
    let answer: Result<Answer, Refusal>

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) {
        node.ask(.authenticate(client, secret), of: node.home(of: client), then(.authenticated))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        if let loss = reply.loss { throw loss.refusal }
        switch step {
        case .authenticated:
            guard case .answer(.authenticated) = reply else { throw .unauthenticated }
            if let fault {
                let counted = Command.fault(client, fault, count: 1, lease: nil)
                guard node.readsStale else { return node.admit(counted, to: node.home(of: client), then(.counted)) }
                node.propose(counted, to: node.home(of: client))
            }
            node.touch(client)
            finish(with: answer, in: &node)
        case .counted: finish(with: answer, in: &node)
        }
    }
}
