import Checks
import HashRing

/// Checks a new node's join token, adds the node to the registry, and returns the registry.
struct JoinCall: Operation {
    let request: RequestID
    let newcomer: Newcomer

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            node.refreshRegistry(step: 0)
            return .running
        case .registry(_, .success(.current)):
            let member = Registry.Member(
                node: newcomer.node, key: newcomer.key, name: newcomer.name, http: newcomer.http, peer: newcomer.peer,
                zone: newcomer.zone, weight: newcomer.weight, state: .joining, stateVersion: newcomer.stateVersion)
            node.admit(.join(member, digest: newcomer.tokenDigest), step: 0)
            return .running
        case .registry(_, .success(.refused(let refusal))): node.refuse(request, refusal.refusal)
        case .registry(_, .success):
            guard node.registry.member(newcomer.node) != nil, let image = try? node.registry.image() else {
                node.refuse(request, .unavailable(.unknown, retryAfterSeconds: Limits.busyRetrySeconds))
                return .finished
            }
            node.reply(request, .joined(registry: image))
        case .registry(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }
}

/// Creates a join token. Its secret is returned once, and only its digest is stored.
struct JoinTokenCreation: Operation {
    let request: RequestID
    let uses: Int
    let expiresAt: Timestamp
    private var secret: [UInt8] = []

    init(request: RequestID, uses: Int, expiresAt: Timestamp) {
        self.request = request
        self.uses = uses
        self.expiresAt = expiresAt
    }

    var delivery: DeliveryOutcome { .unknown }

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            secret = node.entropy.key()
            let token = Registry.JoinToken(
                digest: node.identity.digest(secret), uses: uses, expiresAt: expiresAt, nodes: [])
            node.propose(.createJoinToken(token), step: 0)
            return .running
        case .registry(_, .success(.refused(let refusal))): node.refuse(request, refusal.refusal)
        case .registry(_, .success): node.reply(request, .joinToken(secret: secret, expiresAt: expiresAt))
        case .registry(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }
}
