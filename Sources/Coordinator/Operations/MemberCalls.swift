import Checks
import Coding
import Consensus
import HashRing

/// Checks a new node's join token, adds the node to the registry, and returns the registry.
struct JoinCall: Operation {
    enum Step { case refreshed, joined }

    let newcomer: JoiningNode

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) { node.refreshRegistry(then(.refreshed)) }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .refreshed:
            try reply.expect(registry: .current)
            let member = Registry.Member(
                node: newcomer.node, key: newcomer.key, name: newcomer.name, http: newcomer.http, peer: newcomer.peer,
                zone: newcomer.zone, weight: newcomer.weight, state: .joining, stateVersion: newcomer.stateVersion)
            node.admit(.join(member, digest: newcomer.tokenDigest), then(.joined))
        case .joined:
            try reply.expect(registry: .done)
            guard node.registry.member(newcomer.node) != nil else {
                throw .unavailable(.unknown, retryAfterSeconds: Limits.busyRetrySeconds)
            }
            node.finish(.joined(registry: node.registry.encoded()))
        }
    }
}

/// Creates a join token. Its secret is returned once, and only its digest is stored.
struct JoinTokenCreation: Operation {
    let uses: Int
    let expiresAt: Timestamp
    var secret: [UInt8] = []

    var delivery: DeliveryOutcome { .unknown }

    mutating func begin(in node: inout NodeContext) {
        secret = node.random.key()
        let token = Registry.JoinToken(
            digest: node.identity.digest(secret), uses: uses, expiresAt: expiresAt, nodes: [])
        node.propose(.createJoinToken(token), thenResume)
    }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        try reply.expect(registry: .done)
        node.finish(.joinToken(secret: secret, expiresAt: expiresAt))
    }
}

/// Drains or removes a node. Refused if a shard would have no majority. Otherwise the change is committed to the
/// registry, and the leaders move the replicas.
struct MemberCall: Operation {
    enum Step { case refreshed, reported, changed }

    let name: String
    let isLeaving: Bool
    var isCompromised = false
    /// The node that had the name when the call started. The name may be reused later.
    var member: NodeID?
    var isProposed = false
    var survey = ReportSurvey()

    var delivery: DeliveryOutcome { isProposed ? .unknown : .notApplied }
    var endsIfAbandoned: Bool { !isProposed }

    func begin(in node: inout NodeContext) { node.refreshRegistry(then(.refreshed)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .refreshed:
            try reply.expect(registry: .current)
            member = node.registry.member(named: name)?.node
            guard member != nil else { throw .notFound("no such node") }
            survey.begin(in: &node, then(.reported))
            if survey.isFinished { try propose(in: &node) }
        case .reported:
            survey.handleReply(reply)
            if survey.isFinished { try propose(in: &node) }
        case .changed:
            try reply.expect(registry: .done)
            node.finish(.done)
        }
    }

    private mutating func propose(in node: inout NodeContext) throws(Refusal) {
        guard let member, node.registry.member(member) != nil else { throw .notFound("no such node") }
        if let shard = shardLost(without: member, in: node) {
            throw .conflict(
                "shard \(shard) has no majority without \(name): bring its other nodes back first")
        }
        isProposed = true
        node.propose(
            .setMemberState(member, .draining, leaving: isLeaving, isCompromised: isCompromised), then(.changed))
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

/// Makes a drained node active again, so that it gets its share of the shards back.
struct Undrain: Operation {
    enum Step { case refreshed, changed }

    let name: String

    var delivery: DeliveryOutcome { .unknown }
    /// A later step could undo the caller's next request.
    var endsIfAbandoned: Bool { true }

    func begin(in node: inout NodeContext) { node.refreshRegistry(then(.refreshed)) }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        try reply.expect(registry: step == .refreshed ? .current : .done)
        guard let member = node.registry.member(named: name) else { throw .notFound("no such node") }
        guard !member.isLeaving else {
            throw .conflict("\(name) is being removed, which cannot be undone: let it join again with an empty folder")
        }
        guard step == .refreshed, member.state != .active else { return node.finish(.done) }
        guard member.state == .draining else { throw .conflict("\(name) is \(member.state.rawValue), not drained") }
        node.propose(.setMemberState(member.node, .active, leaving: false), then(.changed))
    }
}

/// Moves a shard's leadership to a node, after adding a replica there if needed.
struct MoveCall: Operation {
    enum Step { case refreshed, pinned }

    let shard: ShardID
    let name: String

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) throws(Refusal) {
        guard node.shards.contains(shard) else { throw .notFound("no such shard") }
        node.refreshRegistry(then(.refreshed))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .refreshed:
            try reply.expect(registry: .current)
            guard let member = node.registry.member(named: name) else { throw .notFound("no such node") }
            guard member.state == .active, !member.isLeaving else {
                throw .conflict("the node is \(member.state.rawValue): only an active one takes shards")
            }
            node.propose(.pin(shard, member.node), then(.pinned))
        case .pinned:
            try reply.expect(registry: .done)
            node.finish(.done)
        }
    }
}
