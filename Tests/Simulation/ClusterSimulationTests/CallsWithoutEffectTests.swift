import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

/// Invariant I11 for registered clients: repeating a call that has no effect does not fill the logs.
@Suite("Repeated calls without an effect do not fill the logs", .longComputation)
struct CallsWithoutEffectTests {
    private static let client = ClientID(rawValue: 1)
    private static let caller = Caller.client(client, .simulated(1))

    /// Three nodes, a user in each shard, and a client that holds the lease of one of them.
    private static func holder(seed: UInt64) throws -> (three: ThreeNodes, lease: LeaseRecord) {
        let three = try ThreeNodes(seed: seed)
        let entry = try three.node("n1")
        let registration = Registration(
            screenName: "volunteer_1", secret: .simulated(1),
            capability: Capability(usersPerWindow: 1_000_000, maxBuckets: 1), invited: false)
        _ = try three.answer(to: RegistrationCall(client: client, registration: registration).by(.nobody), at: entry)
        let users = try ShardID.all(count: 4).map { try three.user(in: $0, at: entry) }
        let marking = Marking(service: .dmcheck, lane: .normal)
        _ = try three.answer(to: AddUsersCall(users, mark: marking).by(ThreeNodes.caller), at: entry)
        // By then every node knows that there is work.
        try three.cluster.run(for: .seconds(3))
        return (three, try #require(try lease(in: three, at: entry).first))
    }

    private static func lease(in three: ThreeNodes, at node: SimulatedNode) throws -> [LeaseRecord] {
        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: nil)
        let answer = try three.answer(to: order.by(caller), at: node)
        guard case .success(let leased) = answer else { throw ThreeNodes.Unexpected(answer: "\(answer)") }
        return leased.leases
    }

    @Test("a lease request of a client that has reached its cap", arguments: [91] as [UInt64])
    func leaseRequests(seed: UInt64) throws {
        let (three, _) = try Self.holder(seed: seed)
        let entries = try ClientEntries(in: three)
        for _ in 0..<10 {
            for node in three.cluster.endpoints { #expect(try Self.lease(in: three, at: node).isEmpty) }
        }
        #expect(entries.count <= 1, "seed \(seed)")
    }

    @Test(
        "reports of users outside the lease, and calls on an ended lease",
        arguments: [92] as [UInt64])
    func callsOnLeases(seed: UInt64) throws {
        let (three, lease) = try Self.holder(seed: seed)
        let entries = try ClientEntries(in: three)
        let strangers = (0..<1000).compactMap { ScreenName("n\($0)") }.map {
            ReportedResult(
                screenName: $0, verdict: .dm, details: ResultDetails(note: String(repeating: "x", count: 200)))
        }
        let own = ReportedResult(screenName: lease.users[0].screenName, verdict: .dm)
        func report(_ rows: [ReportedResult], at node: SimulatedNode) throws -> Result<ReportReceipt, Refusal> {
            try three.answer(to: ReportCall(lease: lease.id, rows: rows).by(Self.caller), at: node)
        }
        for number in 0..<9 {
            let answer = try report(strangers, at: three.cluster.endpoints[number % 3])
            guard case .success(let receipt) = answer else {
                throw ThreeNodes.Unexpected(answer: "\(answer)")
            }
            #expect(receipt.rejected.count == 1000 && receipt.state == .open)
        }
        let answer = try report(strangers + [own], at: three.node("n1"))
        guard case .success(let receipt) = answer else { throw ThreeNodes.Unexpected(answer: "\(answer)") }
        #expect(receipt.accepted == 1 && receipt.rejected.count == 1000 && receipt.state == .done)
        #expect(entries.bytes < 11 * 200, "seed \(seed): only ten faults and one result are logged")

        let before = entries.count
        for node in three.cluster.endpoints {
            guard case .success(let again) = try report([own], at: node) else {
                throw ThreeNodes.Unexpected(answer: "not repeated")
            }
            #expect(again.replayed == 1 && again.state == .done)
            guard case .failure(.leaseGone) = try report(strangers, at: node),
                case .failure(.leaseGone) = try three.answer(to: LeaseCall.renew(lease.id).by(Self.caller), at: node),
                case .failure(.leaseGone) = try three.answer(to: LeaseCall.giveBack(lease.id).by(Self.caller), at: node)
            else { throw ThreeNodes.Unexpected(answer: "not gone") }
        }
        #expect(entries.count == before, "seed \(seed)")
        let client = try three.answer(to: ClientCall(client: Self.client).by(Self.caller), at: three.node("n2"))
        guard case .success(let record) = client else { throw ThreeNodes.Unexpected(answer: "\(client)") }
        #expect(record.statistics.unassignedUser == 10_000 && record.statistics.unknownBucket == 0)
    }
}
