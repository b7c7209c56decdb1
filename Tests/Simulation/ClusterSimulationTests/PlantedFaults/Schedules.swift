import ClusterSimulation
import Coding
import Consensus
import Coordinator
import HashRing
import PlantedFaults
import ShardMessages
import Testing
import Values

/// Orders of events that are too rare for a random search. Each function arranges one and returns the violations.
///
/// Messages are held back by a one-way cut that begins at a certain message, so no schedule depends on timing.
struct Schedules {
    private let three: ThreeNodes
    private var cluster: SimulatedCluster { three.cluster }
    private let client = ClientID(rawValue: 1)
    private let homeShard: ShardID
    /// The leader of the client's home shard at the start.
    private let home: SimulatedNode

    init(seed: UInt64, fault: PlantedFault?) throws {
        three = try ThreeNodes(seed: seed, fault: fault)
        // A link that timed out would drop the messages that it holds.
        three.cluster.latencies.linkTimeout = 60_000...60_000
        homeShard = three.cluster.nodes[0].identity.placement(.client(client))
        home = try three.leader(of: homeShard)
    }

    /// A long poll stays at a node that no longer leads the client's home. Its grant is held back while an operator
    /// resets the client through the new leader.
    func cancelBeforeGrant() throws -> [String] {
        let shard = try #require(try ShardID.all(count: 4).first { try three.leader(of: $0) !== home })
        let owner = try three.leader(of: shard)
        let third = try node(otherThan: home, owner)
        cluster.submit(try three.register(client, waitSeconds: 20), at: home)
        _ = try three.answer(to: MoveCall(shard: homeShard, to: third.identity.name).by(ThreeNodes.caller), at: third)
            .get()
        try wait("the home shard has moved") { third.serves(homeShard) }

        var grant: Outcome?
        cluster.onApply = { _, node, entry, batch in
            guard node === owner, let bytes = entry.command, case .grant = try? CommandEnvelope(encoded: bytes).command
            else { return }
            grant = batch.outcomes.first?.outcome
        }
        let isCut = cut(from: [home], to: owner) {
            if case .call(_, .command(_, .grant, _)) = $0 { true } else { false }
        }
        try three.addWork(to: shard)
        try wait("the grant is sent", until: isCut)
        _ = try three.answer(to: ResetCall(client: client).by(ThreeNodes.caller), at: third).get()
        try #require(grant == nil, "the grant is still held back")
        cluster.repairCuts()
        try wait("the grant is applied") { grant != nil }

        guard case .granted = grant else { return [] }
        return ["a client got a lease after its reset was acknowledged"]
    }

    /// The last step of an unregistration is held back. Meanwhile a second call completes the unregistration, and the
    /// client registers again and gets a lease.
    func lateUnregistration() throws -> [String] {
        // Clients register at the first node, so its links must stay open.
        let late = try node(otherThan: home, cluster.nodes[0])
        let unregister = UnregisterCall(client: client).by(ThreeNodes.caller)
        let id = RequestID(rawValue: .max)
        _ = try three.register(client)
        let isCut = cut(from: [late], to: home) {
            if case .call(_, .command(_, .finishUnregister, _)) = $0 { true } else { false }
        }
        // The request is not forwarded, as if the node had lost the leadership while it read the request.
        late.feed([.request(id, unregister.submission)])
        try wait("the last step is sent", until: isCut)
        _ = try three.answer(to: unregister, at: home).get()
        let request = try three.register(client, waitSeconds: 20)
        try three.addWork(to: homeShard)
        guard let lease = try three.answer(to: request, at: home).get().leases.first
        else { throw ThreeNodes.Unexpected(answer: "no lease") }

        var reply: Result<AnyServed, Refusal>?
        cluster.onEffect = { effect, _ in
            if case .reply(id, let answer) = effect { reply = answer }
        }
        cluster.repairCuts()
        try wait("the first call is answered") { reply != nil }
        _ = try reply?.get()

        let renewal = try three.answer(to: LeaseCall.renew(lease.id).by(.client(client, .simulated(1))), at: home)
        if case .failure(.leaseGone) = renewal { return ["an old unregistration ended a lease of a new registration"] }
        _ = try renewal.get()
        return []
    }

    /// A leader hands a shard over and hears nothing afterwards. It is asked for a user that its successor has added.
    func readAtOldLeader() throws -> [String] {
        let successor = try node(otherThan: home)
        let isCut = cut(from: cluster.nodes.filter { $0 !== home }, to: home) { [homeShard] message in
            guard case .raft(let messages) = message else { return false }
            return messages.contains { $0.group == .shard(homeShard) && $0.message.body == .campaignNow }
        }
        cluster.submit(MoveCall(shard: homeShard, to: successor.identity.name).by(ThreeNodes.caller), at: successor)
        try wait("the transfer begins", until: isCut)
        try wait("the successor serves") { successor.serves(homeShard) }
        let user = try three.user(in: homeShard, at: home)
        _ = try three.answer(to: AddUsersCall([user], mark: nil).by(ThreeNodes.caller), at: successor).get()
        try #require(home.serves(homeShard), "the old leader does not know of its successor")

        switch try three.answer(to: UserCall(name: user.screenName).by(ThreeNodes.caller), at: home) {
        case .failure(.notFound): return ["a read missed a user that was acknowledged before it"]
        case .failure(.unavailable): return []
        case let answer: throw ThreeNodes.Unexpected(answer: "\(answer)")
        }
    }

    // MARK: Steps

    private func node(otherThan others: SimulatedNode...) throws -> SimulatedNode {
        try #require(cluster.nodes.first { node in !others.contains { $0 === node } })
    }

    private func wait(_ what: Comment, until condition: () -> Bool) throws {
        let isMet = try cluster.run(within: .seconds(10), until: condition)
        try #require(isMet, what)
    }

    /// Cuts the links from `senders` to `receiver` just before the first matching message is sent on any link. Returns
    /// a function that tells whether this has happened.
    private func cut(
        from senders: [SimulatedNode], to receiver: SimulatedNode, at matches: @escaping (PeerMessage) -> Bool
    ) -> () -> Bool {
        var isCut = false
        cluster.onEffect = { [unowned cluster] effect, _ in
            guard !isCut, case .send(_, let messages) = effect, messages.contains(where: matches) else { return }
            isCut = true
            for sender in senders { cluster.cut(sender, receiver, oneWay: true) }
        }
        return { isCut }
    }
}
