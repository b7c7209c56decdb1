import Checks

/// Authenticates a client at its home shard, optionally counts a fault, and returns a fixed answer. Calls that end
/// early use it, so that they reveal nothing to a caller without the secret.
struct CredentialCheck: Operation {
    let request: RequestID
    let client: ClientID
    let secret: SecretHash
    var fault: (kind: ClientFault, lease: LeaseID?)?
    let answer: Result<Response, Refusal>

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            node.ask(.authenticate(client, secret), of: node.home(of: client), step: 0)
            return .running
        case .answer(_, .success(.authenticated)):
            if let fault {
                let counted = Command.fault(client, fault.kind, count: 1, lease: fault.lease)
                if !node.readsStale {
                    node.admit(counted, to: node.home(of: client), step: 1)
                    return .running
                }
                node.propose(counted, to: node.home(of: client))
            }
            node.touch(client)
            node.reply(request, answer)
        case .answer(_, .success): node.refuse(request, .unauthenticated)
        case .outcome(_, .success): node.reply(request, answer)
        case .answer(_, .failure(let loss)), .outcome(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }
}
