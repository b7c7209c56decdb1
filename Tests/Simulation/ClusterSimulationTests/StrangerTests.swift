import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

/// Invariant I11 when authentication involves several nodes.
@Suite("Unauthenticated calls are not written to any log", .longComputation)
struct StrangerTests {
    private static let client = ClientID(rawValue: 1)
    private static let seeds = 81...82 as ClosedRange<UInt64>

    private func registration(_ secret: SecretHash) -> Registration {
        Registration(
            screenName: "volunteer_1", secret: secret, capability: Capability(usersPerWindow: 1_000_000), invited: false
        )
    }

    /// A lease on the users of every shard, for a client that has just registered with `secret`.
    private func lease(_ secret: SecretHash, in three: ThreeNodes) throws -> LeaseID {
        let entry = try three.node("n1")
        _ = try three.answer(
            to: RegistrationCall(client: Self.client, registration: registration(secret)).by(.nobody), at: entry)
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 30, key: nil)
        guard
            case .success(let answer) = try three.answer(
                to: order.by(.client(Self.client, secret)), at: entry),
            let lease = answer.leases.first
        else { throw ThreeNodes.Unexpected(answer: "no lease") }
        return lease.id
    }

    private func addUsers(to three: ThreeNodes) throws {
        let entry = try three.node("n1")
        let users = try ShardID.all(count: 4).map { try three.user(in: $0, at: entry) }
        let marking = Marking(service: .dmcheck, lane: .normal)
        _ = try three.answer(to: AddUsersCall(users, mark: marking).by(ThreeNodes.caller), at: entry)
        // By then every node knows that there is work.
        try three.cluster.run(for: .seconds(3))
    }

    /// Every call that a client can make, on a lease that exists and on one that does not.
    private func calls(of caller: Caller, on lease: LeaseID) -> [AnyRequest] {
        let never = LeaseID(shard: lease.shard, secret: 5)
        let rows = ["somebody", "else"].compactMap { ScreenName($0) }.map {
            ReportedResult(screenName: $0, verdict: .dm)
        }
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: nil)
        return [lease, never].flatMap { id -> [AnyRequest] in
            [
                ReportCall(lease: id, rows: rows, release: true).by(caller), LeaseCall.renew(id).by(caller),
                LeaseCall.giveBack(id).by(caller),
                LeaseCall.show(id).by(caller), LeaseCall.show(id).by(caller).stale.untyped,
            ]
        } + [
            order.by(caller), LeasesCall().by(caller), AuthenticationCall(counting: .malformed).by(caller),
            AuthenticationCall(counting: .unknownBucket).by(caller),
            ClientCall(client: Self.client).by(caller), UnregisterCall(client: Self.client).by(caller),
            AuthenticationCall(as: .either).by(caller),
            LeasesCall().by(caller).stale.untyped,
        ]
    }

    @Test("for every call and every node, before and after a change of leaders", arguments: seeds)
    func everyCall(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        try addUsers(to: three)
        let lease = try lease(.simulated(1), in: three)
        let entries = try ClientEntries(in: three)
        let strangers: [Caller] = [.client(Self.client, .simulated(9)), .client(ClientID(rawValue: 77), .simulated(1))]
        for node in [nil] + three.cluster.endpoints.map(Optional.some) {
            // The old leader of a shard has cached its callers, but the next leader has not.
            if let node {
                node.crash()
                try three.cluster.run(for: .seconds(3))
                try node.boot()
                try three.cluster.run(for: .seconds(10))
            }
            for entry in three.cluster.endpoints {
                for request in strangers.flatMap({ calls(of: $0, on: lease) }) {
                    let answer = try three.answer(to: request, at: entry)
                    guard case .failure(.unauthenticated) = answer else {
                        Issue.record("seed \(seed): \(request) is answered \(answer)")
                        continue
                    }
                }
                let taken = RegistrationCall(client: Self.client, registration: registration(.simulated(9))).by(.nobody)
                guard case .failure(.identityTaken) = try three.answer(to: taken, at: entry) else {
                    Issue.record("seed \(seed): the id was given to somebody else")
                    continue
                }
            }
        }
        #expect(entries.count == 0, "seed \(seed)")
        let own = try three.answer(
            to: LeaseCall.giveBack(lease).by(.client(Self.client, .simulated(1))), at: three.node("n2"))
        guard case .success = own else {
            Issue.record("seed \(seed): the client itself is answered \(own)")
            return
        }
        #expect(entries.count > 0, "the calls of the real client are logged")
    }

    @Test("after a reset the old secret is refused, and the old lease is gone for the new one", arguments: seeds)
    func reset(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        try addUsers(to: three)
        let old = try lease(.simulated(1), in: three)
        _ = try three.answer(to: ResetCall(client: Self.client).by(ThreeNodes.caller), at: three.node("n3"))
        let entries = try ClientEntries(in: three)
        for entry in three.cluster.endpoints {
            for request in calls(of: .client(Self.client, .simulated(1)), on: old) {
                let answer = try three.answer(to: request, at: entry)
                guard case .failure(.unauthenticated) = answer else {
                    Issue.record("seed \(seed): \(request) is answered \(answer)")
                    continue
                }
            }
        }
        #expect(entries.count == 0, "seed \(seed)")
        let new = Caller.client(Self.client, .simulated(2))
        _ = try three.answer(
            to: RegistrationCall(client: Self.client, registration: registration(.simulated(2))).by(.nobody),
            at: three.node("n1"))
        for entry in three.cluster.endpoints {
            for request in [LeaseCall.show(old).by(new), LeaseCall.renew(old).by(new), LeaseCall.giveBack(old).by(new)]
                as [AnyRequest]
            {
                let answer = try three.answer(to: request, at: entry)
                guard case .failure(.leaseGone) = answer else {
                    Issue.record("seed \(seed): \(request) is answered \(answer)")
                    continue
                }
            }
        }
        guard
            case .success(let record) = try three.answer(
                to: ClientCall(client: Self.client).by(new), at: three.node("n2"))
        else { throw ThreeNodes.Unexpected(answer: "no client") }
        #expect(record.statistics.unknownBucket == 0, "a late call on its own former lease is not a fault")
    }

    @Test("an honest client causes no authentication query, except at new leaders", arguments: seeds)
    func honestCallsAreNotAskedAbout(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        try addUsers(to: three)
        var questions = 0
        let others = three.cluster.onEffect
        three.cluster.onEffect = { effect, node in
            others(effect, node)
            guard case .query(_, _, let query, _) = effect else { return }
            if case .mayLease = query { questions += 1 }
            if case .lease = query { questions += 1 }
            if case .mayReport = query { questions += 1 }
            if case .authenticate = query { questions += 1 }
        }
        let lease = try lease(.simulated(1), in: three)
        let caller = Caller.client(Self.client, .simulated(1))
        let answer = try three.answer(
            to: ReportCall(lease: lease, rows: [], release: true).by(caller), at: three.node("n2"))
        guard case .success = answer else { throw ThreeNodes.Unexpected(answer: "\(answer)") }
        #expect(questions == 0, "seed \(seed)")
    }
}
