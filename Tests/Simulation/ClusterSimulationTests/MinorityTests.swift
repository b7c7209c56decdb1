import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing

@Suite("A node without a majority, and how others see an unreachable node", .longComputation)
struct MinorityTests {
    @Test(
        "refuses requests within a second of the cut, whichever node led their shard",
        arguments: 41...44 as ClosedRange<UInt64>)
    func toldWithinASecond(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let alone = try three.busiest()
        let users = try ShardID.all(count: 4).map { try three.user(in: $0, at: alone) }
        three.cluster.partition([alone])
        let cut = three.cluster.time
        let asked = users.map { user in
            three.cluster.submit(AddUsersCall([user], mark: nil).by(ThreeNodes.caller), at: alone)
        }
        var waiting = asked.compactMap(\.self)
        #expect(waiting.count == 4)
        _ = try three.cluster.run(within: .seconds(5)) {
            waiting.removeAll { id in
                guard let answer = three.cluster.takeAnswer(to: id) else { return false }
                guard case .failure(.unavailable) = answer else {
                    Issue.record("seed \(seed): answered \(answer)")
                    return true
                }
                return true
            }
            return waiting.isEmpty
        }
        #expect(waiting.isEmpty)
        #expect(three.cluster.time - cut < .seconds(1), "seed \(seed): \(three.cluster.time - cut)")
    }

    @Test("it says that it is a minority, and the majority does not")
    func saysSo() throws {
        let three = try ThreeNodes(seed: 54)
        let (alone, other) = (try three.node("n1"), try three.node("n2"))
        three.cluster.partition([alone])
        try three.cluster.run(for: .seconds(15))
        #expect(try three.view(at: alone).isMinority && !three.view(at: other).isMinority)
        let reasons = try three.answer(to: ReadinessCall().by(.nobody), at: alone).get()
        #expect(reasons.first == "this node is in a minority: it reaches 1 of 3 members")
    }

    /// `shard recover` leaves this state too: other members, none of which votes.
    @Test("the only voter of every group is ready although it reaches no other member")
    func onlyVoter() throws {
        let two = try ThreeNodes(seed: 56, shards: 1, spare: -1)
        let (voter, learner) = (try two.node("n1"), try two.node("n2"))
        try two.answer(to: MoveCall(shard: ShardID(index: 0), to: "n1").by(ThreeNodes.caller), at: voter).get()
        try two.cluster.run(for: .seconds(30))
        two.cluster.partition([learner])
        try two.cluster.run(for: .seconds(15))
        try two.addWork(to: ShardID(index: 0))
        #expect(try two.answer(to: ReadinessCall().by(.nobody), at: voter).get() == [])
        #expect(try two.answer(to: ReadinessCall().by(.nobody), at: learner).get().contains(Coordinator.cutOff))
    }

    @Test("blocked UDP is named for as long as it lasts")
    func blockedDatagrams() throws {
        let three = try ThreeNodes(seed: 55)
        for (loss, unheard) in [(0, 0), (1, 2), (0, 0)] {
            three.cluster.loseDatagrams(oneIn: loss)
            try three.cluster.run(for: .seconds(60))
            #expect(try three.view(at: three.node("n1")).members.map(\.unheard.count) == [unheard, unheard, unheard])
        }
    }

    @Test("an unreachable node is not shown as alive, even before gossip detects it")
    func suspected() throws {
        let three = try ThreeNodes(seed: 51)
        let (one, gone) = (try three.node("n1"), try three.node("n3"))
        gone.crash()
        try three.cluster.run(for: .milliseconds(100))
        #expect(try three.view(at: one).members.first { $0.name == "n3" }?.health == .suspect)
        try three.cluster.run(for: .seconds(20))
        #expect(try three.view(at: one).members.first { $0.name == "n3" }?.health == .dead)
    }

    @Test("a shard whose preferred leader is down waits for that node")
    func waits() throws {
        let three = try ThreeNodes(seed: 52)
        let one = try three.node("n1")
        try three.node("n3").crash()
        try three.cluster.run(for: .seconds(3))
        let shard = try #require(try three.view(at: one).shards.first { $0.leader != nil })
        _ = try three.answer(to: MoveCall(shard: shard.id, to: "n3").by(ThreeNodes.caller), at: one)
        try three.cluster.run(for: .seconds(1))
        let move = try three.view(at: one).shards.first { $0.id == shard.id }?.move
        #expect(move?.stage == .waiting)
    }

    @Test("only one of three nodes can be drained, because the replicas of two would not fit")
    func drainedByTurns() throws {
        let three = try ThreeNodes(seed: 53)
        let three1 = try three.node("n1")
        guard case .success = try three.answer(to: MemberCall.drain("n2").by(ThreeNodes.caller), at: three1) else {
            Issue.record("the first is refused")
            return
        }
        for request in [
            MemberCall.drain("n3").by(ThreeNodes.caller), MemberCall.remove("n3").by(ThreeNodes.caller),
        ] {
            guard case .failure(.conflict(let why)) = try three.answer(to: request, at: three1) else {
                Issue.record("\(request) is not refused")
                continue
            }
            #expect(why.contains("too few"))
        }
        // The same node may be drained again, and removed.
        guard case .success = try three.answer(to: MemberCall.remove("n2").by(ThreeNodes.caller), at: three1) else {
            Issue.record("the drained one is not removed")
            return
        }
        #expect(
            try three.cluster.run(within: .seconds(60)) {
                three.cluster.node(named: "n1")?.registry?.members.count == 2
            })
        guard case .success = try three.answer(to: MemberCall.drain("n3").by(ThreeNodes.caller), at: three1) else {
            Issue.record("the next one is refused")
            return
        }
    }
}
