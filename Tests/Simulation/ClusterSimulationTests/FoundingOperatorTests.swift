import ClusterSimulation
import Coordinator
import ShardMessages
import TestConditions
import Testing

@Suite("The founding node's operator", .longComputation)
struct FoundingOperatorTests {
    private let ann = Caller.operator(name: "ann", .simulated(1))

    @Test(
        "is revoked in the step that removes its node, which is refused while there is no other operator",
        arguments: [71, 72] as [UInt64])
    func goesWithItsNode(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed, operatorsGoWithFounder: true)
        let (founder, other) = (try three.node("n1"), try three.node("n2"))
        let root = ThreeNodes.caller
        guard case .failure(.conflict(let reason)) = try three.answer(to: MemberCall.remove("n1").by(root), at: other)
        else {
            Issue.record("seed \(seed): the cluster would have no operator")
            return
        }
        #expect(reason.contains("dmcheck operator create"))
        _ = try three.answer(to: RegistryCall(.changeOperator(.create(name: "ann", .simulated(1)))).by(root), at: other)
        guard case .success = try three.answer(to: MemberCall.remove("n1").by(root), at: other) else {
            Issue.record("seed \(seed): not removed")
            return
        }
        guard
            case .failure(.conflict) = try three.answer(
                to: RegistryCall(.changeOperator(.revoke(name: "ann", nil))).by(root), at: other)
        else {
            Issue.record("seed \(seed): revoking the remaining operator was not refused")
            return
        }
        let isGone = try three.cluster.run(within: .seconds(120)) {
            let registry = other.registry
            let isMember = registry?.member(founder.identity.node) != nil
            #expect(
                registry?.operators.count == (isMember ? 2 : 1),
                "seed \(seed): the node and its operator are removed together")
            return !isMember
        }
        #expect(isGone, "seed \(seed)")
        guard case .failure(.unauthenticated) = try three.answer(to: RegistryReadCall().by(root), at: other) else {
            Issue.record("seed \(seed): a token from a removed node's folder opens the cluster")
            return
        }
        guard case .success = try three.answer(to: RegistryReadCall().by(ann), at: other) else {
            Issue.record("seed \(seed): the remaining operator has no access")
            return
        }
    }
}
