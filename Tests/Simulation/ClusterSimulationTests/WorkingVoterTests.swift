import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing

@Suite("Only voters that work are counted, and the others are named", .longComputation)
struct WorkingVoterTests {
    private func faults(of node: SimulatedNode, in view: ClusterView) -> Set<ClusterView.Fault> {
        Set(view.shards.flatMap(\.replicas).filter { $0.node == node.identity.node }.compactMap(\.fault))
    }

    private func startupObstacles(of node: SimulatedNode, in three: ThreeNodes) throws -> [String] {
        try three.answer(to: ReadinessCall(isAboutStartup: true).by(.nobody), at: node).get()
    }

    @Test(
        "each lasting fault is shown with its cause",
        arguments: [
            (LastingFault.slowCopies, ClusterView.Fault.copying), (.closedPort, .silent), (.hangingLog, .behind),
        ])
    func causes(fault: LastingFault, cause: ClusterView.Fault) throws {
        let faulty = try FaultyCluster(fault, seed: 5)
        let view = try faulty.three.view(at: faulty.others[1])
        #expect(faults(of: faulty.faulty, in: view) == [cause])
        #expect(faulty.others.allSatisfy { faults(of: $0, in: view).isEmpty })
        #expect(view.underReplicated > 0)
        #expect(
            view.members.filter(\.isBlocked).map(\.id)
                == (fault == .closedPort ? [faulty.faulty.identity.node] : []))
    }

    @Test("a node that is started behind a firewall sees that the others run, although it knows none from gossip")
    func startedBehindFirewall() throws {
        let faulty = try FaultyCluster(.closedPort, seed: 5)
        faulty.faulty.crash()
        try faulty.faulty.boot()
        try faulty.cluster.run(for: .seconds(10))
        let view = try faulty.three.view(at: faulty.faulty)
        #expect(!view.healthy)
        #expect(view.members.count { $0.isBlocked } == 2)
    }

    @Test("a third node sees that two others are apart")
    func apart() throws {
        let faulty = try FaultyCluster(.twoApart, seed: 5)
        let view = try faulty.three.view(at: faulty.others[1])
        #expect(
            view.members.first { $0.id == faulty.faulty.identity.node }?.unlinked == [faulty.others[0].identity.node])
        #expect(view.shards[0].replicas.compactMap(\.fault) == [.cutOff])
    }

    @Test("a node that has just been killed is not counted, and neither is its voter of the registry")
    func justKilled() throws {
        let three = try ThreeNodes(seed: 21)
        try three.node("n3").crash()
        try three.cluster.run(for: .milliseconds(600))
        let view = try three.view(at: three.node("n1"))
        #expect(view.underReplicated == 4)
        #expect(view.isRegistryUnderReplicated)
        #expect(view.members.filter(\.isSilent).map(\.name) == ["n3"])
        #expect(view.members.allSatisfy { !$0.isLeftOut })
    }

    @Test("a busy and distant cluster has no fault at any moment of a planned move", arguments: [5, 80])
    func plannedMove(milliseconds: Int) throws {
        let three = try ThreeNodes(seed: 22, spare: 1)
        let (cluster, first) = (three.cluster, try three.node("n1"))
        cluster.latencies.message = milliseconds...milliseconds + 20
        cluster.add(Writer(entry: first, pause: .milliseconds(100)))
        func watchMoves(untilLastNodeHas shards: (Int) -> Bool) throws {
            for round in 0..<300 {
                let view = try three.view(at: cluster.nodes[round % 4])
                try #require(view.healthy, "at \(cluster.time)")
                try #require(view.survivesFailures == 1, "at \(cluster.time)")
                try #require(view.underReplicated == 0, "at \(cluster.time)")
                if view.balanced, view.members.contains(where: { $0.name == "n4" && shards($0.shards) }) { return }
                try cluster.run(for: .milliseconds(50))
            }
            Issue.record("the moves do not end")
        }
        _ = try three.answer(to: MemberCall.drain("n4").by(ThreeNodes.caller), at: first).get()
        try watchMoves { $0 == 0 }
        _ = try three.answer(to: UndrainCall(name: "n4").by(ThreeNodes.caller), at: first).get()
        try watchMoves { $0 > 0 }
    }

    @Test("if the leaders say nothing about their voters, as in a handover, a node counts only after its copies")
    func silentLeaders() throws {
        let faulty = try FaultyCluster(.slowCopies, seed: 5)
        faulty.cluster.transformMessage = { message in
            guard case .answer(let call, .report(var report)) = message else { return message }
            (report.condition.followers, report.condition.unlinked) = ([], [])
            return .answer(call, .report(report))
        }
        let duringCopies = try faulty.three.view(at: faulty.faulty)
        #expect(faults(of: faulty.faulty, in: duringCopies) == [.behind])
        faulty.cluster.latencies.transfer = 100...100
        try faulty.cluster.run(for: .seconds(30))
        let view = try faulty.three.view(at: faulty.faulty)
        #expect(view.underReplicated == 0)
        #expect(view.balanced)
    }

    @Test("a node has started once it has caught up, and another node's failure does not change that")
    func startup() throws {
        let faulty = try FaultyCluster(.slowCopies, seed: 5)
        let (three, node) = (faulty.three, faulty.faulty)
        #expect(try three.answer(to: ReadinessCall().by(.nobody), at: node).get() == [])
        #expect(try startupObstacles(of: node, in: three) == ["this node has not caught up with shards 1, 2, 3, 4"])
        faulty.cluster.latencies.transfer = 100...100
        try faulty.cluster.run(for: .seconds(30))
        #expect(try startupObstacles(of: node, in: three) == [])
        for other in faulty.others { other.crash() }
        try faulty.cluster.run(for: .seconds(10))
        #expect(try startupObstacles(of: node, in: three) == [])
    }
}
