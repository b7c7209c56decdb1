import Coding
import Consensus
import HashRing
import ShardMessages
import Values

/// A node that wants to become a member.
package struct JoiningNode: Hashable, Sendable {
    /// The node's id, generated when its data folder was created.
    package var node: NodeID
    /// SHA-256 of the node's public key. The node has proved that it holds the private key.
    package var key: [UInt8]
    /// The display name. Unique among members.
    package var name: String
    /// The address for clients.
    package var http: String
    /// The address for peers.
    package var peer: String
    /// The failure zone. Replicas are spread over zones.
    package var zone: String
    /// The node's relative share of the shards.
    package var weight: Int
    /// SHA-256 of its token's secret, or with `isBySecret` the digest of the cluster secret.
    package var tokenDigest: [UInt8]
    /// Whether it has proved the cluster secret instead of a join token.
    package var isBySecret: Bool = false
    /// The newest version of commands that its program applies.
    package var stateVersion: UInt32

    package init(
        node: NodeID, key: [UInt8], name: String, http: String, peer: String, zone: String, weight: Int,
        tokenDigest: [UInt8], stateVersion: UInt32 = StateVersion.newest
    ) {
        self.node = node
        self.key = key
        self.name = name
        self.http = http
        self.peer = peer
        self.zone = zone
        self.weight = weight
        self.tokenDigest = tokenDigest
        self.stateVersion = stateVersion
    }
}

/// Checks a new node's join token and adds the node. The answer, for that node only, is the image of a registry that
/// lists it as a member.
package struct JoinCall: CoordinatorCall, Operation {
    package typealias Answer = [UInt8]
    enum Step { case refreshed, joined }

    package let newcomer: JoiningNode

    package init(_ newcomer: JoiningNode) { self.newcomer = newcomer }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<[UInt8]> {
        Plan(self, as: nil, needs: .belowFloor())
    }

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) { node.refreshRegistry(then(.refreshed)) }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .refreshed:
            try reply.expect(registry: .current)
            var member = Registry.Member(
                node: newcomer.node, key: newcomer.key, name: newcomer.name, http: newcomer.http, peer: newcomer.peer,
                zone: newcomer.zone, weight: newcomer.weight, state: .joining, stateVersion: newcomer.stateVersion)
            guard newcomer.isBySecret else {
                return node.admit(.join(member, digest: newcomer.tokenDigest), then(.joined))
            }
            if let old = node.registry.member(named: member.name), old.node != member.node,
                node.health(of: old.node) != .dead
            {
                throw .conflict("a member named \(member.name) is running; stop it first, or choose another name")
            }
            member.secretDigest = newcomer.tokenDigest
            node.admit(.joinBySecret(member), then(.joined))
        case .joined:
            try reply.expect(registry: .done)
            guard node.registry.member(newcomer.node) != nil else {
                throw .unavailable(.unknown, retryAfterSeconds: Limits.busyRetrySeconds)
            }
            finish(node.registry.encoded(), in: &node)
        }
    }
}

/// Drains or removes a node. Refused if a shard would have no majority. Otherwise the change is committed to the
/// registry, and the leaders move the replicas.
package struct MemberCall: OperatorCall {
    package typealias Answer = Void
    enum Step { case refreshed, reported, rested, changed }

    let name: String
    let isLeaving: Bool
    var isCompromised = false
    /// The node that had the name when the call started. The name may be reused later.
    var member: NodeID?
    var isProposed = false
    var survey = ReportSurvey()
    /// Until then, a shard without a majority may only be waiting for a paused node or an election.
    var majorityPatience: Duration = .zero

    /// Moves all shard replicas off the node.
    package static func drain(_ name: String) -> Self { Self(name: name, isLeaving: false) }

    /// - Parameter isCompromised: whether others may have its disk, so that clients must stop trusting the authority.
    package static func remove(_ name: String, isCompromised: Bool = false) -> Self {
        Self(name: name, isLeaving: true, isCompromised: isCompromised)
    }

    var needs: Needs { .belowFloor() }
    var delivery: DeliveryOutcome { isProposed ? .unknown : .notApplied }
    var endsIfAbandoned: Bool { !isProposed }

    func begin(in node: inout NodeContext) { node.refreshRegistry(then(.refreshed)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .refreshed:
            try reply.expect(registry: .current)
            member = node.registry.member(named: name)?.node
            guard member != nil else { throw .noNode(name, in: node.registry) }
            majorityPatience = node.now.monotonic + Limits.majorityWait
            try beginSurvey(in: &node)
        case .rested: try beginSurvey(in: &node)
        case .reported:
            survey.handleReply(reply)
            if survey.isFinished { try propose(in: &node) }
        case .changed:
            try reply.expect(registry: .done)
            finish(in: &node)
        }
    }

    private mutating func beginSurvey(in node: inout NodeContext) throws(Refusal) {
        survey.begin(in: &node, then(.reported))
        if survey.isFinished { try propose(in: &node) }
    }

    private mutating func propose(in node: inout NodeContext) throws(Refusal) {
        guard let member, node.registry.member(member) != nil else { throw .notFound("\(name) has just been removed") }
        if let shard = shardLost(without: member, in: node) {
            if node.now.monotonic < majorityPatience {
                return node.wake(after: Limits.surveyRetry, then(.rested))
            }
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
            guard node.registry.replica(of: .shard(shard), on: gone) != nil else { return false }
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
package struct UndrainCall: OperatorCall {
    package typealias Answer = Void
    enum Step { case refreshed, changed }

    let name: String

    package init(name: String) { self.name = name }

    /// A lost member may not be removable while another one is drained.
    var needs: Needs { .belowFloor() }
    var delivery: DeliveryOutcome { .unknown }
    /// If the caller has gone, a later step of this call could undo the caller's next request.
    var endsIfAbandoned: Bool { true }

    func begin(in node: inout NodeContext) { node.refreshRegistry(then(.refreshed)) }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        try reply.expect(registry: step == .refreshed ? .current : .done)
        guard let member = node.registry.member(named: name) else { throw .noNode(name, in: node.registry) }
        guard !member.isLeaving else {
            throw .conflict("\(name) is being removed, which cannot be undone: let it join again with an empty folder")
        }
        guard step == .refreshed, member.state != .active else { return finish(in: &node) }
        guard member.state == .draining else { throw .conflict("\(name) is \(member.state.rawValue), not drained") }
        node.propose(.setMemberState(member.node, .active, leaving: false), then(.changed))
    }
}

/// Moves a shard's leadership to a node, after adding a replica there if needed.
package struct MoveCall: OperatorCall {
    package typealias Answer = Void
    enum Step { case refreshed, pinned }

    let shard: ShardID
    let name: String

    package init(shard: ShardID, to name: String) { (self.shard, self.name) = (shard, name) }

    var delivery: DeliveryOutcome { .unknown }

    func begin(in node: inout NodeContext) throws(Refusal) {
        guard node.shards.contains(shard) else { throw .noShard(shard, among: node.shards.count) }
        node.refreshRegistry(then(.refreshed))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        switch step {
        case .refreshed:
            try reply.expect(registry: .current)
            guard let member = node.registry.member(named: name) else { throw .noNode(name, in: node.registry) }
            guard member.state == .active, !member.isLeaving else {
                throw .conflict("\(name) is \(member.state.rawValue): only an active node can take shards")
            }
            node.propose(.pin(shard, member.node), then(.pinned))
        case .pinned:
            try reply.expect(registry: .done)
            finish(in: &node)
        }
    }
}
