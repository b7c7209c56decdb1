import ClusterSimulation
import Coordinator
import TestConditions
import Testing

@Suite("Calls that change the registry", .longComputation)
struct RegistryCallTests {
    /// A follower answers once its own replica has the change. The timer of one such wait must not end the others.
    @Test("a steady stream of them through a follower is never refused")
    func throughFollower() throws {
        let three = try ThreeNodes(seed: 1)
        three.cluster.latencies.write = 1...100
        for name in ["n2", "n3"] {
            let node = try three.node(name)
            let end = three.cluster.time + .seconds(12)
            while three.cluster.time < end {
                let request = TokenCall.invite(uses: 1, expiresInSeconds: 1).by(ThreeNodes.caller)
                if case .failure(let refusal) = try three.answer(to: request, at: node) {
                    Issue.record("\(name) refuses at \(three.cluster.time): \(refusal)")
                    return
                }
            }
        }
    }
}
