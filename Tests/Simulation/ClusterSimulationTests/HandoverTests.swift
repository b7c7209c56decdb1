import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing

@Suite("No write is refused during a leadership transfer", .longComputation)
struct HandoverTests {
    /// The longest wait of a writer during a hand-over on fast machines: one vote and three commits.
    private static let gap = Duration.milliseconds(150)

    @Test("a node that stops hands over first", arguments: 1...8 as ClosedRange<UInt64>)
    func stopping(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let stopping = try three.busiest()
        let writers = three.cluster.endpoints.filter { $0 !== stopping }.map { Writer(entry: $0) }
        for writer in writers { three.cluster.add(writer) }
        try three.cluster.run(for: .seconds(1))
        let begin = three.cluster.time
        stopping.drain()
        #expect(try three.cluster.run(within: .seconds(5)) { stopping.isDrained }, "seed \(seed)")
        try three.cluster.run(for: .seconds(2))
        for writer in writers {
            #expect(writer.refusals.isEmpty && writer.lost == 0, "seed \(seed): \(writer.refusals)")
            #expect(writer.longestGap(since: begin) < Self.gap, "seed \(seed)")
            #expect(writer.acknowledged.count > 50, "seed \(seed)")
        }
    }

    @Test("an operator transfers the leadership of each shard in turn", arguments: 21...24 as ClosedRange<UInt64>)
    func moving(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let writers = three.cluster.endpoints.map { Writer(entry: $0) }
        for writer in writers { three.cluster.add(writer) }
        let begin = three.cluster.time
        for target in ["n1", "n2", "n3"] {
            for shard in ShardID.all(count: 4) {
                _ = try three.answer(
                    to: MoveCall(shard: shard, to: target).by(ThreeNodes.caller), at: try three.node("n1"))
            }
            try three.cluster.run(for: .seconds(5))
            #expect(try three.view(at: three.node("n1")).members.first { $0.name == target }?.leaders == 4)
        }
        for writer in writers {
            #expect(writer.refusals.isEmpty && writer.lost == 0, "seed \(seed): \(writer.refusals)")
            #expect(writer.longestGap(since: begin) < Self.gap, "seed \(seed)")
        }
    }

    @Test(
        "a dead node can be removed while a shard's leadership is on its way", arguments: 41...42 as ClosedRange<UInt64>
    )
    func removingDuringTransfer(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let (cluster, first, shard) = (three.cluster, try three.node("n1"), ShardID(index: 0))
        try three.node("n3").crash()
        try cluster.run(for: .seconds(15))
        let target = first.serves(shard) ? "n2" : "n1"
        _ = try three.answer(to: MoveCall(shard: shard, to: target).by(ThreeNodes.caller), at: first).get()
        // With slow disks, the election lasts longer than the call's survey.
        cluster.latencies.write = 60...60
        try #require(try cluster.run(within: .seconds(10)) { !cluster.nodes.contains { $0.serves(shard) } })
        _ = try three.answer(to: MemberCall.remove("n3").by(ThreeNodes.caller), at: first).get()
    }

    @Test("the pending proposals of a leader that steps down are answered with their real outcome")
    func fate() throws {
        for seed in 31...34 as ClosedRange<UInt64> {
            let three = try ThreeNodes(seed: seed)
            let leader = try three.busiest()
            let writer = Writer(entry: leader)
            three.cluster.add(writer)
            try three.cluster.run(for: .seconds(1))
            // Its clock is wrong, so it hands over and continues as a follower.
            leader.setWallClock(ahead: 60_000)
            try three.cluster.run(for: .seconds(4))
            #expect(writer.acknowledged.count > 50, "seed \(seed)")
            #expect(writer.refusals.isEmpty && writer.lost == 0, "seed \(seed): \(writer.refusals)")
        }
    }
}
