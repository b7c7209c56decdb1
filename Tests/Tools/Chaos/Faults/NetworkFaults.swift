import ChaosChecker
import Foundation
import PacketFaults
import SeededRandom

extension Injector {
    /// The directions that the cut blocks, as pairs of sender and receiver.
    func cuts(_ kind: FaultKind, _ victim: String, _ running: [String], _ random: inout SplitMix64) -> [(
        String, String
    )] {
        let others = running.filter { $0 != victim }
        guard let other = others.randomElement(using: &random) else { return [] }
        return switch kind {
        case .cutOneWay: [(victim, other)]
        case .cutTwoWays: [(victim, other), (other, victim)]
        default: others.flatMap { [(victim, $0), ($0, victim)] }
        }
    }

    /// Cuts the links between `pairs` for a time.
    ///
    /// - Returns: the period in which all were cut, in seconds since 1970.
    func cut(_ pairs: [(String, String)], _ seconds: Double) async throws -> (from: Double, to: Double) {
        let nodes = await cluster.nodes
        let numbers = pairs.compactMap { pair in
            nodes[pair.0].flatMap { sender in nodes[pair.1].map { (sender.number, $0.number) } }
        }
        return try await cluster.network.during(
            numbers, begin: { network, pair in try await network.cut(from: pair.0, to: pair.1) },
            end: { network, pair in try await network.repair(from: pair.0, to: pair.1) }
        ) {
            let from = Date().timeIntervalSince1970
            try await Task.sleep(for: .seconds(seconds))
            return (from, Date().timeIntervalSince1970)
        }
    }
}

extension Injector {
    /// Delays, drops or reorders packets between one node and the others.
    func disturb(
        _ step: Schedule.Step, _ victim: String, _ running: [String], _ random: inout SplitMix64,
        _ tell: (String) -> Void
    ) async throws -> String {
        guard let fates = tools.fates else { return "" }
        let nodes = await cluster.nodes
        let pairs = running.filter { $0 != victim }.flatMap { [(victim, $0), ($0, victim)] }
        let numbers = pairs.compactMap { pair in
            nodes[pair.0].flatMap { sender in nodes[pair.1].map { (sender.number, $0.number) } }
        }
        var conduct = Conduct()
        let words: String
        switch step.kind {
        case .delay:
            let least = random.seconds(Limits.packetDelay)
            conduct.delay = least...(2 * least)
            words = "take \(Int(1000 * least)) to \(Int(2000 * least)) ms"
        case .loss:
            conduct.loss = Int.random(in: Limits.packetLoss, using: &random)
            words = "are lost, \(conduct.loss) of 100"
        default:
            conduct.reordered = Int.random(in: Limits.packetsReordered, using: &random)
            words = "are reordered, \(conduct.reordered) of 100"
        }
        tell("packets between \(victim) and all others \(words), for \(tenths(step.seconds)) s")
        fates.behave(conduct, seed: random.next())
        try await cluster.network.during(
            numbers, begin: { network, pair in try await network.divert(from: pair.0, to: pair.1) },
            end: { network, pair in try await network.straighten(from: pair.0, to: pair.1) }
        ) { try await Task.sleep(for: .seconds(step.seconds)) }
        return "\(fates.carried) packets; " + (await back(running))
    }

    /// Simulates a machine that repeatedly hangs for a moment.
    func stutter(_ name: String, _ seconds: Double, _ random: inout SplitMix64) async throws -> String {
        let deadline = ContinuousClock.now + .seconds(seconds)
        while ContinuousClock.now < deadline {
            await cluster.pause(name)
            try await Task.sleep(for: .seconds(random.seconds(Limits.pulse)))
            await cluster.resume(name)
            try await Task.sleep(for: .seconds(random.seconds(Limits.pulse)))
        }
        return await back([name])
    }
}
