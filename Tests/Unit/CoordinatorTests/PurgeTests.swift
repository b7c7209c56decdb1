import ClusterSimulation
import Coordinator
import ShardMessages
import Testing
import Values

@Suite("Purging")
struct PurgeTests {
    @Test("a shard is purged once when due, however many other timers fired before")
    func once() throws {
        let test = try TestNode(shards: 1)
        let script = test.script
        let name = try #require(test.name(on: test.shards[0]))
        let late = test.node.now.wall.milliseconds + 60_000
        var purges = 0
        script.onCommand = { [unowned script] command, _ in
            guard case .purge = command else { return nil }
            purges += 1
            script.nextPurge = Timestamp(milliseconds: late)
            return .done
        }
        for _ in 0..<5 {
            script.nextPurge = Timestamp(milliseconds: test.node.now.wall.milliseconds + 2000)
            // The shard reports the time with the next entry that it applies.
            _ = try test.node.answer(to: UserDeletionCall(name: name).by(test.operatorCaller))
            try test.node.run(for: .seconds(5))
        }
        #expect(purges == 5)
        script.onCommand = { [unowned script] command, _ in
            guard case .purge = command else { return nil }
            purges += 1
            script.nextPurge = nil
            return .done
        }
        try test.node.run(for: .seconds(60))
        #expect(purges == 6)
    }
}
