import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("How many failures the cluster survives", .longComputation)
struct SurvivalTests {
    @Test("a drain of one of three nodes ends it, and undraining brings it back")
    func undrain() throws {
        let three = try ThreeNodes(seed: 71)
        let node = try three.node("n1")
        #expect(try three.view(at: node).survivesFailures == 1)
        _ = try three.answer(to: MemberCall.drain("n2").by(ThreeNodes.caller), at: node).get()
        try three.cluster.run(for: .seconds(30))
        let drained = try three.view(at: node)
        #expect(drained.balanced && drained.survivesFailures == 0)
        #expect(drained.members.first { $0.name == "n2" }?.shards == 0)
        for _ in 1...2 { _ = try three.answer(to: UndrainCall(name: "n2").by(ThreeNodes.caller), at: node).get() }
        try three.cluster.run(for: .seconds(30))
        let back = try three.view(at: node)
        #expect(back.balanced && back.survivesFailures == 1 && back.members.allSatisfy { $0.shards == 4 })
        #expect(three.cluster.findings.list == [])
    }

    @Test("a removal cannot be taken back")
    func removal() throws {
        let three = try ThreeNodes(seed: 72)
        let node = try three.node("n1")
        try three.node("n3").crash()
        _ = try three.cluster.run(for: .seconds(5))
        #expect(try three.view(at: node).survivesFailures == 0)
        try three.node("n2").hanging = .shards
        _ = try three.answer(to: MemberCall.remove("n3").by(ThreeNodes.caller), at: node).get()
        guard
            case .failure(.conflict(let why)) = try three.answer(
                to: UndrainCall(name: "n3").by(ThreeNodes.caller), at: node)
        else {
            Issue.record("it is not refused")
            return
        }
        #expect(why.contains("being removed"))
    }

    @Test(
        "a node whose disk hangs is suspect, is not ready, and counts as lost",
        arguments: [SimulatedNode.Files.log, .shards])
    func hangingDisk(files: SimulatedNode.Files) throws {
        let three = try ThreeNodes(seed: 73)
        let (node, hanging) = (try three.node("n1"), try three.node("n3"))
        func reasons() throws -> [String]? {
            try three.answer(to: ReadinessCall().by(.nobody), at: hanging).get()
        }
        hanging.hanging = files
        three.cluster.add(Writer(entry: node, pause: .milliseconds(200)))
        try three.cluster.run(for: .seconds(25))
        let view = try three.view(at: node)
        #expect(view.members.filter { $0.isDiskStalled && $0.health == .suspect }.map(\.name) == ["n3"])
        #expect(view.survivesFailures == 0 && view.underReplicated == 4)
        #expect(try reasons()?.contains("this node's disk does not answer") == true)
        hanging.hanging = nil
        try three.cluster.run(for: .seconds(10))
        #expect(try three.view(at: node).survivesFailures == 1 && reasons() == [])
    }

    @Test("revoked services do not count against the limit")
    func revokedServices() throws {
        let three = try ThreeNodes(seed: 74, shards: 1)
        let node = try three.node("n1")
        func create(_ number: Int) throws -> Bool {
            let change = RegistryCommand.putService(
                try #require(ServiceName("s\(number)")), ServiceChange(schema: .verdict, settings: []))
            return (try? three.answer(to: RegistryCall(change).by(ThreeNodes.caller), at: node).get()) != nil
        }
        let refused = try #require(try (0...100).first { try !create($0) })
        let revoke = RegistryCommand.setServiceState(try #require(ServiceName("s0")), .revoked)
        _ = try three.answer(to: RegistryCall(revoke).by(ThreeNodes.caller), at: node).get()
        #expect(try create(refused) && !create(refused + 1))
    }
}
