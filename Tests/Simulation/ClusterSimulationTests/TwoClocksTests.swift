import ClusterSimulation
import Coding
import Consensus
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Two of three nodes run, and neither is a good leader", .longComputation)
struct TwoClocksTests {
    private static let year: Int64 = 365 * 86_400_000
    private let shard = ShardID(index: 0)

    private func expectWrites(in three: ThreeNodes, at node: SimulatedNode) throws {
        for shard in ShardID.all(count: 4) {
            let call = AddUsersCall([try three.user(in: shard, at: node)], mark: nil).by(ThreeNodes.caller)
            let answer = try three.answer(to: call, at: node)
            #expect(throws: Never.self, "shard \(shard)") { try answer.get() }
        }
    }

    @Test(
        "after a power cut they serve, by the clock that fits their data",
        arguments: [(2_000, 0), (-2_000, 0), (year, 0), (-year, 0), (-90_000, 60)] as [(Int64, Int)])
    func I18_restart(error: Int64, secondsOff: Int) throws {
        try Seeds.each(1, from: 1) { seed in
            let three = try ThreeNodes(seed: seed)
            let (right, wrong) = (try three.node("n1"), try three.node("n2"))
            for node in three.cluster.nodes { node.crash(losingPower: true) }
            try three.cluster.run(for: .seconds(secondsOff))
            wrong.setWallClock(ahead: error)
            var furthest: Int64 = 0
            three.cluster.onApply = { [unowned right] _, _, entry, _ in
                guard let stamp = entry.command.flatMap({ try? CommandEnvelope(encoded: $0) })?.stamp else { return }
                furthest = max(furthest, stamp.milliseconds - right.now.wall.milliseconds)
            }
            for node in [right, wrong] { try node.boot() }
            try three.cluster.run(for: .seconds(15))

            let terms = try three.view(at: right).shards.map(\.term)
            for node in [right, wrong] {
                try expectWrites(in: three, at: node)
                let obstacles = try three.answer(to: ReadinessCall(isAboutStartup: true).by(.nobody), at: node).get()
                #expect(obstacles == [])
            }
            try three.cluster.run(for: .seconds(10))
            let laterTerms = try three.view(at: right).shards.map(\.term)
            #expect(laterTerms == terms, "they do not pass the leadership back and forth")
            #expect(furthest < 1000)
            #expect(right.registry?.clocks.currentEra == 0)
        }
    }

    @Test("a clock that jumps just after the last link has broken stamps no entry in the future")
    func jumpAfterLastLink() throws {
        let three = try ThreeNodes(seed: 1)
        let leader = try three.leader(of: shard)
        let others = three.cluster.nodes.filter { $0 !== leader }
        let call = AddUsersCall([try three.user(in: shard, at: leader)], mark: nil).by(ThreeNodes.caller)
        for node in others { node.crash(losingPower: true) }
        leader.feed(others.map { .disconnected($0.identity.node) })
        leader.setWallClock(ahead: Self.year)

        var errors: [Int64] = []
        three.cluster.onEffect = { effect, node in
            guard case .persist(_, let write) = effect else { return }
            for case .command(let bytes) in write.entries.map(\.payload) {
                guard let stamp = try? CommandEnvelope(encoded: bytes).stamp else { continue }
                errors.append(stamp.milliseconds - (node.now.wall.milliseconds - Self.year))
            }
        }
        _ = try three.answer(to: call, at: leader)
        #expect(try #require(errors.max()) < 1000)
    }

    @Test("the disk of the node with the middle clock hangs")
    func I18_middleStalls() throws {
        try Seeds.each(1, from: 1) { seed in
            let three = try ThreeNodes(seed: seed)
            let nodes = three.cluster.nodes
            nodes[0].setWallClock(ahead: -1000)
            nodes[2].setWallClock(ahead: 1000)
            three.cluster.add(Writer(entry: nodes[0], pause: .milliseconds(200)))
            try three.cluster.run(for: .seconds(12))
            #expect(ShardID.all(count: 4).allSatisfy(nodes[1].serves))

            nodes[1].hanging = .log
            try three.cluster.run(for: .seconds(25))
            try expectWrites(in: three, at: nodes[0])
        }
    }

    @Test("only the one with a wrong clock or a stalled disk has the last entry", arguments: [false, true])
    func I18_longerLog(hasStalledDisk: Bool) throws {
        try Seeds.each(1, from: 1) { seed in
            let three = try ThreeNodes(seed: seed)
            let leader = try three.leader(of: shard)
            let followers = three.cluster.nodes.filter { $0 !== leader }
            let (poor, good) = (followers[0], followers[1])
            if hasStalledDisk { poor.hanging = .shards } else { poor.setWallClock(ahead: Self.year) }
            let writer = Writer(entry: leader, pause: .milliseconds(200))
            three.cluster.add(writer)
            try three.cluster.run(for: .seconds(16))

            three.cluster.cut(leader, good)
            try three.addWork(to: shard)
            leader.crash()
            let isHandedOver = try three.cluster.run(within: .seconds(15)) {
                ShardID.all(count: 4).allSatisfy(good.serves)
            }
            #expect(isHandedOver)
            try expectWrites(in: three, at: good)
        }
    }
}
