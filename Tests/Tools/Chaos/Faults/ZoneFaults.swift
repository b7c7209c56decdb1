import ChaosChecker
import LocalCluster
import NIOHTTP1
import SeededRandom

// The loss of a whole zone, which the cluster must promise to survive, and then survive (I22).

extension Injector {
    /// Kills the zone of this node, or cuts it off.
    func loseZone(_ step: Schedule.Step, of name: String, _ random: inout SplitMix64, _ tell: (String) -> Void)
        async throws -> String
    {
        let nodes = await cluster.running
        let zone = nodes.first { $0.name == name }?.zone ?? ""
        let lost = nodes.filter { $0.zone == zone }
        let others = nodes.filter { $0.zone != zone }
        let fate = step.kind == .killZone ? "killed" : "cut off"
        tell(
            "zone \(zone) is \(fate): \(lost.map(\.name).joined(separator: ", ")), for \(tenths(step.seconds)) s and more"
        )

        let isPromised = await poll(within: .seconds(Limits.settleSeconds), every: .milliseconds(300)) {
            await operate.view()?.zones?.contains { $0.name == zone && $0.survivesLoss } == true
        }
        guard isPromised else {
            await cluster.incident(
                "I22, a zone may fail: the status never said that the cluster survives the loss of zone \(zone)")
            return "nothing was promised"
        }

        let outcome: String
        if step.kind == .killZone {
            for node in lost { await cluster.kill(node.name) }
            outcome = try await requireService(of: others, thenWait: step.seconds, &random)
            for node in lost { try await cluster.start(node.name) }
        } else {
            outcome = try await cluster.network.during(
                lost.flatMap { inside in others.flatMap { [(inside.number, $0.number), ($0.number, inside.number)] } },
                begin: { network, pair in try await network.cut(from: pair.0, to: pair.1) },
                end: { network, pair in try await network.repair(from: pair.0, to: pair.1) }
            ) { try await requireService(of: others, thenWait: step.seconds, &random) }
        }
        return outcome + "; " + (await back(nodes.map(\.name)))
    }

    /// Every shard and the registry must take a write, and every survivor must be ready.
    private func requireService(of survivors: [Node], thenWait seconds: Double, _ random: inout SplitMix64) async throws
        -> String
    {
        let writes = await requireWrites(at: survivors.map(\.name), &random)
        let hasWritten = await poll(within: .seconds(Limits.trialSeconds), every: .milliseconds(200)) {
            let invite = ["uses": 1, "expiresInSeconds": 60]
            return await operate.send(.POST, "/v1/invites", to: survivors[0].endpoint, body: invite).status == 201
        }
        if !hasWritten {
            await cluster.incident("I22, a zone may fail: the registry took no write after the loss of a zone")
        }

        let readiness = await back(survivors.map(\.name))
        try await Task.sleep(for: .seconds(seconds))
        return "\(writes); \(readiness)"
    }
}
