import ClusterSimulation
import Coding
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A node whose clock runs ahead", .longComputation)
struct WrongClockTests {
    /// Only two clocks are left. Without the third node's earlier readings, either could be the wrong one.
    @Test(
        "stays rejected after one of the peers that rejected it is gone", arguments: 61...66 as ClosedRange<UInt64>)
    func contradicted(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let (wrong, gone, right) = (try three.node("n1"), try three.node("n2"), try three.node("n3"))
        var furthest: Int64 = 0
        three.cluster.onApply = { [unowned right] _, _, entry, _ in
            guard let stamp = entry.command.flatMap({ try? CommandEnvelope(encoded: $0) })?.stamp else { return }
            furthest = max(furthest, stamp.milliseconds - right.now.wall.milliseconds)
        }
        wrong.setDrift(millionths: 400_000)
        try three.cluster.run(for: .seconds(5))
        gone.crash()
        try three.cluster.run(for: .seconds(10))
        for shard in ShardID.all(count: 4) {
            let user = try three.user(in: shard, at: right)
            guard case .success = try three.answer(to: AddUsersCall([user], mark: nil).by(ThreeNodes.caller), at: right)
            else {
                Issue.record("seed \(seed): shard \(shard) does not serve")
                continue
            }
        }
        #expect(furthest < 1000, "seed \(seed): \(furthest) ms")
    }

    /// A node with a wrong clock hands its leaderships over. The new leaders must not return them, although the ring
    /// prefers that node.
    @Test("leads nothing, and is not made to lead again", arguments: 61...66 as ClosedRange<UInt64>)
    func leadsNothing(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let (wrong, gone, right) = (try three.node("n1"), try three.node("n2"), try three.node("n3"))
        wrong.setDrift(millionths: 400_000)
        // The skew is detected after about two seconds, and the hand-over takes at most one more.
        try three.cluster.run(for: .seconds(5))
        for round in 0..<200 {
            if round == 100 {
                #expect(try three.view(at: right).balanced, "seed \(seed): the cluster is balanced")
                gone.crash()
            }
            try three.cluster.run(for: .milliseconds(100))
            let leads = try three.view(at: right).members.first { $0.name == "n1" }?.leaders
            #expect(leads == 0, "seed \(seed), round \(round)")
        }
        // Once its clock is correct, it leads the shards that the ring assigns to it.
        wrong.correctClock()
        try three.cluster.run(for: .seconds(30))
        let leads = try three.view(at: right).members.first { $0.name == "n1" }?.leaders
        #expect(try #require(leads) > 0, "seed \(seed)")
    }

    @Test("is not suspected because messages are late", arguments: 81...83 as ClosedRange<UInt64>)
    func lateMessages(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let busy = try three.node("n1")
        for name in ["n2", "n3"] { three.cluster.stall(try three.node(name), busy, by: 400...1_500) }
        for round in 0..<8 {
            busy.pause()
            try three.cluster.run(for: .milliseconds(600 + 300 * round))
            try busy.resume()
            try three.cluster.run(for: .seconds(1))
        }
        for case .clockSkewed(let milliseconds) in three.cluster.nodes.flatMap(\.alarms) {
            Issue.record("seed \(seed): a skew of \(milliseconds) ms")
        }
    }

    @Test("begins no era if it is the only wrong one", arguments: [3_600_000, -3_600_000])
    func outvoted(error: Int64) throws {
        let three = try ThreeNodes(seed: 91)
        let wrong = try three.busiest()
        wrong.setWallClock(ahead: error)
        try three.addWork(to: ShardID(index: 0))
        try three.cluster.run(for: .seconds(10))
        wrong.correctClock()
        try three.cluster.run(for: .seconds(10))
        #expect(wrong.registry?.clocks.currentEra == 0)
    }

    /// The remaining nodes know that their clocks are wrong, so they would campaign late.
    @Test(
        "takes over the leaderships when the last node with a correct clock stops",
        arguments: 71...74 as ClosedRange<UInt64>)
    func handedOver(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let (ahead, behind, right) = (try three.node("n1"), try three.node("n2"), try three.node("n3"))
        ahead.setWallClock(ahead: 700)
        behind.setWallClock(ahead: -700)
        try three.cluster.run(for: .seconds(5))
        #expect(try three.view(at: right).members.first { $0.name == "n3" }?.leaders == 4, "seed \(seed)")
        right.drain()
        #expect(try three.cluster.run(within: .seconds(5)) { right.isDrained }, "seed \(seed)")
        right.crash()
        try three.cluster.run(for: .seconds(1))
        for shard in ShardID.all(count: 4) {
            let user = try three.user(in: shard, at: ahead)
            let answer = try three.answer(to: AddUsersCall([user], mark: nil).by(ThreeNodes.caller), at: ahead)
            guard case .success = answer else {
                Issue.record("seed \(seed): shard \(shard) does not serve: \(answer)")
                continue
            }
        }
    }
}
