import ClusterSimulation
import Consensus
import Coordinator
import TestConditions
import Testing

@Suite("An idle cluster", .longComputation)
struct IdleTests {
    @Test("a node sends the heartbeats of all its groups together, every 150 ms")
    func heartbeatsShareMessages() throws {
        try Seeds.each(2, from: 1) { seed in
            let three = try ThreeNodes(seed: seed, shards: 16)
            let leader = try three.busiest()
            var frames = 0
            three.cluster.onEffect = { effect, node in
                guard node === leader, case .send(_, let sent) = effect else { return }
                for case .raft(let messages) in sent
                where messages.contains(where: { if case .heartbeat = $0.message.body { true } else { false } }) {
                    frames += 1
                }
            }
            try three.cluster.run(for: .seconds(15))
            // A hundred rounds to each of two peers, and a few rounds for reads.
            #expect((190...230).contains(frames))
        }
    }
}
