import Checks
import Consensus
import HashRing

/// Checks a new node's join token, adds the node to the registry, and returns the registry.
struct JoinCall: Operation {
    let request: RequestID
    let newcomer: Newcomer

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeContext) -> Progress {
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

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin:
            secret = node.randomKey()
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

/// Drains or removes a node. Refused if a shard would have no majority. Otherwise the change is committed to the
/// registry, and the leaders move the replicas.
struct MemberCall: Operation {
    let request: RequestID
    let name: String
    let isLeaving: Bool
    let isCompromised: Bool
    /// The node that had the name when the call started. The name may be reused later.
    private var member: NodeID?
    private var isProposed = false
    private var survey = ReportSurvey()

    init(request: RequestID, name: String, isLeaving: Bool, isCompromised: Bool = false) {
        self.request = request
        self.name = name
        self.isLeaving = isLeaving
        self.isCompromised = isCompromised
    }

    var delivery: DeliveryOutcome { isProposed ? .unknown : .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin: node.refreshRegistry(step: 0)
        case .registry(0, .success):
            member = node.registry.member(named: name)?.node
            guard member != nil else {
                node.refuse(request, .notFound("no such node"))
                return .finished
            }
            survey.begin(in: &node)
            if survey.isFinished { return propose(in: &node) }
        case .report, .silent:
            survey.take(event)
            if survey.isFinished { return propose(in: &node) }
        case .registry(1, .success(.refused(let refusal))):
            node.refuse(request, refusal.refusal)
            return .finished
        case .registry(1, .success):
            node.reply(request, .done)
            return .finished
        case .registry(_, .failure(let loss)):
            node.refuse(request, loss)
            return .finished
        case .abandoned where !isProposed:
            node.refuse(request, .timeout(.notApplied))
            return .finished
        default: break
        }
        return .running
    }

    private mutating func propose(in node: inout NodeContext) -> Progress {
        guard let member, node.registry.member(member) != nil else {
            node.refuse(request, .notFound("no such node"))
            return .finished
        }
        if let shard = shardLost(without: member, in: node) {
            node.refuse(
                request,
                .conflict(
                    "shard \(shard) has no majority without \(name): bring its other nodes back first"))
            return .finished
        }
        isProposed = true
        node.propose(
            .setMemberState(member, .draining, leaving: isLeaving, isCompromised: isCompromised), step: 1)
        return .running
    }

    /// A shard that has no majority without the node and would lose its data.
    private func shardLost(without gone: NodeID, in node: NodeContext) -> ShardID? {
        node.shards.first { shard in
            guard let leadership = survey.leadership(of: .shard(shard)) else {
                // The shard has no leader, so assume that it has no majority.
                return node.health(of: gone) == .dead
            }
            let voters = leadership.configuration.voters.compactMap { node.registry.node(of: $0, in: .shard(shard)) }
            guard voters.contains(gone), node.health(of: gone) == .dead else { return false }
            let alive = voters.count { $0 != gone && node.health(of: $0) != .dead }
            return alive <= voters.count / 2
        }
    }
}

/// Moves a shard's leadership to a node, after adding a replica there if needed.
struct MoveCall: Operation {
    let request: RequestID
    let shard: ShardID
    let name: String

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin:
            guard node.has(shard) else {
                node.refuse(request, .notFound("no such shard"))
                return .finished
            }
            node.refreshRegistry(step: 0)
            return .running
        case .registry(0, .success):
            guard let member = node.registry.member(named: name) else {
                node.refuse(request, .notFound("no such node"))
                return .finished
            }
            guard member.state == .active, !member.isLeaving else {
                node.refuse(request, .conflict("the node is \(member.state.rawValue): only an active one takes shards"))
                return .finished
            }
            node.propose(.pin(shard, member.node), step: 1)
            return .running
        case .registry(_, .success(.refused(let refusal))): node.refuse(request, refusal.refusal)
        case .registry(_, .success): node.reply(request, .done)
        case .registry(_, .failure(let loss)): node.refuse(request, loss)
        default: return .running
        }
        return .finished
    }
}
