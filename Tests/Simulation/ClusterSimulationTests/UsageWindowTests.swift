import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A client's usage window", .longComputation)
struct UsageWindowTests {
    /// The home shard learns the size of a grant a moment after the client. Until then it assumes a full bucket.
    @Test("a small bucket counts with its real size, also when the next request follows at once", arguments: 1...3)
    func smallBuckets(seed: Int) throws {
        let three = try ThreeNodes(seed: UInt64(seed))
        let node = try three.node("n1")
        let users = try ShardID.all(count: 4).map { try three.user(in: $0, at: node) }
        let marking = Marking(service: .dmcheck, lane: .normal)
        _ = try three.answer(to: AddUsersCall(users, mark: marking).by(ThreeNodes.caller), at: node)
        let client = ClientID(rawValue: 1)
        let registration = Registration(screenName: "ann", secret: .simulated(1), capability: nil, invited: false)
        _ = try three.answer(to: RegistrationCall(client: client, registration: registration).by(.nobody), at: node)
        try three.cluster.run(for: .seconds(1))

        let order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: nil)
        for _ in users {
            let response = try three.answer(to: order.by(.client(client, .simulated(1))), at: node)
            guard case .success(let answer) = response else {
                throw ThreeNodes.Unexpected(answer: "\(response)")
            }
            #expect(answer.leases.count == 1)
        }
    }
}
