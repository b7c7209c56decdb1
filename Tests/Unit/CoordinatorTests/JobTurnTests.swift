import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing

@Suite("The shards of a thread step their jobs in turn")
struct JobTurnTests {
    @Test("I31: a call waits for a few steps, however many shards have jobs, and every job ends")
    func I31_callOvertakesJobs() throws {
        let test = try TestNode(shards: 16)
        for shard in test.shards { test.script.jobSteps[shard] = 20 }
        // A shard reports its jobs with the next entry that it applies.
        _ = try test.node.answer(to: BroadcastCall(.purge).by(test.operatorCaller))
        test.script.forget()

        _ = try test.node.answer(to: CommandCall<Void>(.touch([]), to: .shard(test.shards[9])).by(test.operatorCaller))
        let stepsMeanwhile = test.script.commands.count { if case .jobStep = $0.command { true } else { false } }
        #expect((1...6).contains(stepsMeanwhile))

        try test.node.run(for: .seconds(10))
        #expect(test.script.jobSteps.values.allSatisfy { $0 == 0 })
    }
}
