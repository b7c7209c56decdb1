import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing

@Suite("A node whose disk has lost acknowledged entries", .longComputation)
struct ForgottenLogTests {
    /// An old copy of the folder can cause this: the end of the log is lost, and the disk shows no sign of it.
    /// With seed 61 the founder also loses the entries that added the other voters, and elects itself.
    @Test(
        "exits when its leader relies on those entries, and returns with new replicas",
        arguments: 61...64 as ClosedRange<UInt64>)
    func ends(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let one = try three.node("n1")
        let shard = try #require(
            try three.view(at: one).shards.first { $0.leader.map { $0 != one.identity.node } ?? false }?.id)
        for _ in 0..<5 {
            let user = try three.user(in: shard, at: one)
            guard case .success = try three.answer(to: AddUsersCall([user], mark: nil).by(ThreeNodes.caller), at: one)
            else {
                Issue.record("seed \(seed): the write failed")
                return
            }
        }
        let replica: UInt64? = one.storedReplica(of: shard)
        one.crash()
        #expect(try one.loseEnd(of: shard) > 0)
        try one.boot()
        let isSeen = try three.cluster.run(within: .seconds(10)) { !one.isRunning }
        #expect(isSeen, "seed \(seed)")
        #expect(one.alarms.contains { if case .forgotten(.shard(shard), _) = $0 { true } else { false } })
        try one.boot()
        #expect(!one.isRunning)
        #expect(try three.cluster.run(within: .seconds(60)) { !one.isDamaged })
        #expect(one.storedReplica(of: shard) != replica)
        let two = try three.node("n2")
        try three.cluster.run(for: .seconds(5))
        let user = try three.user(in: shard, at: two)
        guard case .success = try three.answer(to: AddUsersCall([user], mark: nil).by(ThreeNodes.caller), at: two)
        else {
            Issue.record("seed \(seed): the other nodes accept no write")
            return
        }
    }
}
