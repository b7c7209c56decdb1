import ClusterSimulation
import Coordinator
import HashRing
import TestConditions
import Testing

@Suite("Returning members find the cluster again", .longComputation)
struct ReturnTests {
    /// The reasons why a node is not ready.
    private func obstacles(of node: SimulatedNode, in three: ThreeNodes) throws -> [String] {
        guard case .success(let found)? = try three.cluster.answer(to: ReadinessCall().by(.nobody), at: node) else {
            return ["it does not answer"]
        }
        return found
    }

    @Test(
        "after all addresses have changed, the nodes serve again once they are given the new ones",
        arguments: [71, 72, 73] as [UInt64])
    func allMove(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let nodes = three.cluster.nodes
        for node in nodes {
            node.crash()
            node.move()
        }
        for node in nodes { try node.boot() }
        try three.cluster.run(for: .seconds(20))
        let reasons = try obstacles(of: nodes[0], in: three)
        #expect(reasons.contains { $0.contains("--join") }, "seed \(seed): \(reasons)")
        for node in nodes { node.probe(at: nodes) }
        let serves = try three.cluster.run(within: .seconds(30)) {
            try nodes.allSatisfy { try obstacles(of: $0, in: three).isEmpty }
        }
        let left = try obstacles(of: nodes[0], in: three)
        #expect(serves, "seed \(seed): \(left)")
        // A node can report its address only once the registry has a leader, which may be the last step to readiness.
        try three.cluster.run(for: .seconds(2))
        let members = try three.view(at: nodes[0]).members
        #expect(Set(members.map(\.peer)) == Set(nodes.map(\.identity.peer)), "seed \(seed)")
    }

    @Test(
        "a node that was down while another was removed gets the current keys",
        arguments: [74, 75, 76, 77] as [UInt64])
    func removalMeanwhile(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed, spare: 1)
        let (one, away) = (try three.node("n1"), try three.node("n2"))
        let before = try #require(one.registry?.secrets)
        away.crash()
        guard case .success = try three.answer(to: MemberCall.remove("n3").by(ThreeNodes.caller), at: one) else {
            Issue.record("seed \(seed): not removed")
            return
        }
        let isRemoved = try three.cluster.run(within: .seconds(120)) { one.registry?.member(named: "n3") == nil }
        #expect(isRemoved, "seed \(seed)")
        guard isRemoved else { return }
        let now = try #require(one.registry?.secrets)
        #expect(now.authorityCertificate != before.authorityCertificate)
        try away.boot()
        #expect(away.registry?.secrets.authorityCertificate == before.authorityCertificate)
        let isCurrent = try three.cluster.run(within: .seconds(30)) {
            away.registry?.secrets.authorityCertificate == now.authorityCertificate
        }
        #expect(isCurrent, "seed \(seed)")
        // The removed node's keys are no longer valid.
        let isOver = try three.cluster.run(within: .seconds(180)) {
            [one, away].allSatisfy { $0.registry?.secrets.gossip.allSatisfy { !before.gossip.contains($0) } ?? false }
        }
        #expect(isOver, "seed \(seed)")
    }
}
