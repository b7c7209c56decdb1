import Consensus
import HashRing
import ShardMessages
import Values

// Whether the node takes a request, and how it stops taking them.

extension NodeState {
    /// Checks a call and starts its operation.
    mutating func begin(_ id: RequestID, _ call: some CoordinatorCall, of submission: Submission) {
        do throws(Refusal) {
            switch try accept(call.plan(for: submission.caller, in: self), from: submission.caller) {
            case .operation(let operation): requests.start(operation, for: id, isStale: submission.isStale, in: &agenda)
            case .result(let result):
                // Only the registry was read, so its staleness is that of the answer.
                let age: Duration? = submission.isStale ? staleness(of: .registry) : nil
                agenda.emit(.reply(id, result.map { AnyServed($0, age: age) }))
            }
        } catch {
            agenda.emit(.reply(id, .failure(error)))
        }
    }

    /// Checks the caller and what the call needs, and returns the work to do.
    private mutating func accept<Answer>(_ plan: Plan<Answer>, from caller: Caller) throws(Refusal) -> Plan<Answer>.Work
    {
        // A node that takes no more calls must still say so.
        if plan.role == nil, case .result(.success) = plan.work { return plan.work }
        if let obstacle = requests.obstacle { throw .because(of: obstacle) }
        if registry.version > 0, registry.stateVersion < plan.needs.version {
            // A volunteer waits out a 503. After a 409, it would drop its lease with the results.
            if isBelowFloor { throw .because(of: .upgrade(waitsFor: namesHoldingVersionBack)) }
            throw .conflict("this request needs the new program on every node; finish the upgrade")
        }
        switch (caller, plan.role) {
        case (_, nil), (.client, .client), (.client, .either): break
        case (.nobody, _): throw .unauthenticated
        case (.client(let client, let secret), .operator):
            // Only the client's home can tell whether the answer is "unauthenticated" or "forbidden".
            return .operation(CredentialCheck<Answer>(client: client, secret: secret, answer: .failure(.operatorsOnly)))
        case (.operator(let name, let secret), let role):
            guard let caller = registry.operator(name, secret) else { throw .unauthenticated }
            requests.operatorUses.note(caller, in: &agenda)
            if role == .client { throw .clientsOnly }
        case (.node, let role): if role == .client { throw .clientsOnly }
        }
        if let service = plan.needs.service, registry.service(service) == nil { throw Refusal(.unknownService) }
        return plan.work
    }

    var isBelowFloor: Bool { registry.version > 0 && registry.stateVersion < StateVersion.oldestServed }

    /// Whether another member has not reported the program that the version's next rise needs.
    func holdsVersionBack(_ member: Registry.Member) -> Bool {
        let wanted: UInt32 = isBelowFloor ? StateVersion.oldestServed : identity.stateVersion
        return member.node != identity.node && member.stateVersion < wanted
    }

    private var namesHoldingVersionBack: [String] { registry.members.filter(holdsVersionBack).map(\.name).sorted() }

    /// Whether the registry's leader and at least half of the members are out of reach.
    var isMinority: Bool { registry.version > 0 && !reaches(.registry) && 2 * reachedMembers <= registry.members.count }

    private var reachedMembers: Int {
        registry.members.count { $0.node == identity.node || peers.isConnected($0.node) }
    }

    func obstacles(isPartial: Bool) -> [String] {
        var reasons: [String] = []
        if registry.version == 0 { reasons.append("there is no registry yet") }
        if isBelowFloor {
            let names: String = namesHoldingVersionBack.joined(separator: ", ")
            reasons.append(names.isEmpty ? "the upgrade is not finished" : "the upgrade waits for \(names)")
        }
        // Leases and results need only their shards, and no leader of the registry.
        let reachesEnough = isPartial && 2 * shards.count(where: serves) > shards.count
        if !reachesEnough { reasons += missingLeaders }
        if isClockSetBack, mayBeginEra { reasons.append("the clock was set back, and this node is adjusting to it") }
        if groups.isDiskStalled { reasons.append("this node's disk does not answer") }
        if requests.ending != .none { reasons.append("the node is shutting down") }
        return reasons
    }

    /// Says which leaders are out of reach, and why.
    private var missingLeaders: [String] {
        var reasons: [String] = []
        if isMinority {
            reasons.append(
                "this node is in a minority: it reaches \(reachedMembers) of \(registry.members.count) members")
        }
        // The only voter needs no other member, as after a recovery or in a cluster of two.
        if registry.members.count > 1, peers.nodes.isEmpty, !groups.allSatisfy({ $0.replica?.isOnlyVoter == true }) {
            reasons.append(Coordinator.cutOff)
        }
        if !reaches(.registry) { reasons.append("no leader reached for the registry") }
        let missing = shards.filter { !serves($0) }
        if !missing.isEmpty {
            reasons.append("no leader reached for shards " + missing.map(\.description).joined(separator: ", "))
        }
        let silent = unreachableNodes(of: (reaches(.registry) ? [] : [.registry]) + missing.map { .shard($0) })
        if !silent.isEmpty { reasons.append("these nodes do not answer: " + silent.joined(separator: ", ")) }
        return reasons
    }

    /// The names of the nodes that hold replicas of these groups and have no link to this one, in order.
    private func unreachableNodes(of groups: [GroupKey]) -> [String] {
        let holders = Set(groups.flatMap { registry.replicas(of: $0).map(\.node) })
        return registry.members
            .filter { holders.contains($0.node) && $0.node != identity.node && !peers.isConnected($0.node) }
            .map(\.name).sorted()
    }

    // MARK: Shutdown

    /// The first stage of shutdown: transfers leaderships. With `drainsThen`, draining follows.
    mutating func handOver(drainsThen: Bool) {
        let until = now.monotonic + Limits.handoverTimeout
        switch requests.ending {
        case .none:
            // Announce the departure first, so that new leaders do not transfer leadership back.
            peers.leaveGossip(registry: registry, in: &agenda)
        case .handedOver where drainsThen: break
        case .handingOver(let until, false) where drainsThen:
            requests.ending = .handingOver(until: until, drainsThen: true)
            return
        case .handingOver, .handedOver, .draining: return
        }
        requests.ending = .handingOver(until: until, drainsThen: drainsThen)
        continueHandover()
    }

    mutating func continueHandover() {
        guard case .handingOver(let deadline, let drainsThen) = requests.ending else { return }
        if handLeadershipOver(), now.monotonic < deadline {
            agenda.schedule(.handover, after: Limits.handoverStep)
        } else if drainsThen {
            agenda.emit(.handedOver)
            for home in shards { sendSettlements(of: home) }
            for key in groups.keys { groups[key].withReplica { $0.proposeNow(in: &agenda) } }
            requests.drain(in: &agenda)
        } else {
            requests.ending = .handedOver
            agenda.emit(.handedOver)
        }
    }
}
