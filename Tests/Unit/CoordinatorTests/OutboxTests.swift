import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("Delivery from shard to shard")
struct OutboxTests {
    @Test("events arrive in order, without gaps, one batch of a pair at a time, and are acknowledged together")
    func inOrder() throws {
        let test = try TestNode()
        let source = test.shards[0]
        let target = test.shards[1]
        var emitted = 0
        test.script.onEmit = { command, shard in
            guard case .deleteUser = command, shard == source else { return [] }
            emitted += 1
            let event = OutboxEvent.faults(
                client: test.client, fault: .unassignedUser, count: emitted, lease: LeaseID(shard: source, secret: 1),
                at: Timestamp(milliseconds: 1))
            return [(target, event)]
        }
        let name = try #require(test.name(on: source))
        for _ in 0..<100 { test.node.submit(UserDeletionCall(name: name).by(test.operatorCaller)) }
        try test.node.run(for: .seconds(10))
        var next: UInt64 = 1
        var counts: [Int] = []
        for case (target, .inbox(source, let first, let events)) in test.script.exchange {
            #expect(first == next)
            next += UInt64(events.count)
            for case .faults(_, _, let count, _, _) in events { counts.append(count) }
        }
        #expect(counts == Array(1...100))
        let acknowledged = test.script.commands.compactMap { entry -> UInt64? in
            if case .outboxDelivered(target, let through) = entry.command { through } else { nil }
        }
        #expect(acknowledged.last == 100)
        #expect(acknowledged.count < 20)
    }

    @Test("the end of a lease reaches its home before the home's next command, and shares a write with it")
    func sharedWrite() throws {
        let (test, source, target) = try nodeThatEndsLeases()
        var shared = 0
        test.node.onEffect = { effect in
            if case .persist(_, let write) = effect, write.group == .shard(target), write.entries.count == 2 {
                shared += 1
            }
        }
        for round in 0..<20 {
            test.script.forget()
            for shard in [source, target] {
                _ = try test.answer(to: UserDeletionCall(name: #require(test.name(on: shard))).by(test.operatorCaller))
            }
            guard case .inbox = test.script.commands.first(where: { $0.shard == target })?.command else {
                Issue.record("the event was overtaken in round \(round)")
                return
            }
            // The rounds begin at different points of the timer's grid.
            try test.node.run(for: .milliseconds(2003))
        }
        #expect(shared > 10)
    }

    @Test("without another command, the end of a lease waits only for a moment")
    func shortWait() throws {
        let (test, source, target) = try nodeThatEndsLeases()
        _ = try test.answer(to: UserDeletionCall(name: #require(test.name(on: source))).by(test.operatorCaller))
        try test.node.run(for: .milliseconds(50))
        #expect(test.script.commands.count { $0.shard == target } == 1)
    }

    /// Deleting a user at `source` sends the end of a lease to `target`.
    private func nodeThatEndsLeases() throws -> (TestNode, source: ShardID, target: ShardID) {
        let test = try TestNode()
        let (source, target) = (test.shards[0], test.shards[1])
        let ended = OutboxEvent.leaseEnded(
            client: test.client, slot: SlotID(rawValue: 1), lease: LeaseID(shard: source, secret: 1), ending: .done,
            users: 1, at: Timestamp(milliseconds: 1))
        test.script.onEmit = { command, shard in
            if case .deleteUser = command, shard == source { [(target, ended)] } else { [] }
        }
        return (test, source, target)
    }
}
