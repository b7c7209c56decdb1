import Checks
import ClusterSimulation
import Coding
import Coordinator
import HashRing
import PlantedFaults
import Testing

@Suite("Schedules that seeds do not find")
struct OvertakingTests {
    /// A long poll stays at a node that no longer leads the client's home. Its grant waits on a slow link while an operator
    /// resets the client through the new leader.
    @Test("a grant that its cancellation has overtaken is refused", arguments: [nil, PlantedFault.forgetCancel])
    func cancelBeforeGrant(fault: PlantedFault?) throws {
        let three = try ThreeNodes(seed: 1, fault: fault)
        let cluster = three.cluster
        let client = ClientID(rawValue: 1)
        let homeShard = cluster.nodes[0].identity.placement(.client(client))
        let home = try three.leader(of: homeShard)
        let shard = try #require(try ShardID.all(count: 4).first { try three.leader(of: $0) !== home })
        let owner = try three.leader(of: shard)
        let third = try #require(cluster.nodes.first { $0 !== home && $0 !== owner })
        _ = cluster.submit(try three.register(client, waitSeconds: 20), at: home)
        _ = try three.answer(to: .moveShard(ThreeNodes.caller, homeShard, to: third.identity.name), at: third).get()
        try #require(try cluster.run(within: .seconds(10)) { third.serves(homeShard) })

        var order: [String] = []
        cluster.onApply = { _, node, entry, batch in
            guard node === owner, let bytes = entry.command else { return }
            switch (try? CommandEnvelope(encoded: bytes).command, batch.outcomes.first?.outcome) {
            case (.cancel, _): order.append("cancelled")
            case (.grant, .granted): order.append("granted")
            case (.grant, _): order.append("refused")
            default: break
            }
        }
        var isGrantSent = false
        cluster.onEffect = { effect, _ in
            guard case .send(_, let messages) = effect else { return }
            for case .call(_, .command(_, .grant, _)) in messages { isGrantSent = true }
        }
        cluster.stall(home, owner, by: 300...300)
        try three.addWork(to: shard)
        try #require(try cluster.run(within: .seconds(2)) { isGrantSent })
        _ = try three.answer(to: .reset(ThreeNodes.caller, client), at: third).get()
        try cluster.run(for: .seconds(1))

        // With the fault, a client holds a lease after its reset was acknowledged.
        #expect(order == ["cancelled", fault == nil ? "refused" : "granted"])
    }
}
