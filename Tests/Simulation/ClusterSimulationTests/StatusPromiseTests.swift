import ClusterSimulation
import Consensus
import Coordinator
import HashRing
import TestConditions
import Testing

/// Faults that last, and under which the cluster serves with less to spare than it seems.
enum LastingFault: CaseIterable {
    case none, slowCopies, closedPort, largePackets, twoApart, hangingLog, secondRollback, threeRollbacks
    case oneWrongClock, threeClocksApart
}

/// A log so short that a node that was away for some seconds needs snapshots.
private struct ShortLog: NodeRules {
    var entriesKeptForFollowers: UInt64 { 4 }
}

/// A cluster under steady writes, in which one fault has lasted for more than five seconds.
struct FaultyCluster {
    let three: ThreeNodes
    let faulty: SimulatedNode
    /// The nodes that the fault does not begin with.
    let others: [SimulatedNode]

    var cluster: SimulatedCluster { three.cluster }

    init(_ fault: LastingFault, seed: UInt64, nodes: Int = 3) throws {
        var design = ClusterDesign()
        design.replicationFactor = nodes
        if fault == .slowCopies { design.rules = ShortLog() }
        // With one shard, one node may lead everything, and then no leader sees that two others are apart.
        three = try ThreeNodes(seed: seed, shards: fault == .twoApart ? 1 : 4, spare: nodes - 3, design: design)
        let ranked = three.cluster.nodes.sorted { ($0.leaderships, $0.number) < ($1.leaderships, $1.number) }
        let faulty = fault == .twoApart ? ranked[0] : ranked[Int(seed % 3)]
        self.faulty = faulty
        others = ranked.filter { $0 !== faulty }
        cluster.add(Writer(entry: others[1], pause: .milliseconds(200)))
        try cluster.run(for: .seconds(2))
        try begin(fault, seed: seed)
        try cluster.run(for: .milliseconds(5_000 + 700 * Int(seed % 5)))
    }

    private func begin(_ fault: LastingFault, seed: UInt64) throws {
        switch fault {
        case .none: break
        case .slowCopies:
            cluster.latencies.transfer = 15_000...15_000
            try restart(after: .seconds(12))
        case .closedPort: cluster.closePort(of: faulty)
        case .largePackets:
            cluster.dropLargePackets(to: faulty)
            try restart(after: .seconds(12))
        case .twoApart: cluster.cut(faulty, others[0])
        case .oneWrongClock: faulty.setWallClock(ahead: seed.isMultiple(of: 2) ? 2_000 : -3_600_000)
        case .threeClocksApart:
            faulty.setWallClock(ahead: 1_000)
            others[0].setWallClock(ahead: -1_000)
        case .hangingLog: faulty.hanging = .log
        case .secondRollback:
            let snapshot = faulty.machineSnapshot
            try cluster.run(for: .seconds(3))
            faulty.rollBack(to: snapshot)
            try faulty.boot()
            try cluster.run(for: .seconds(40))
            faulty.rollBack(to: snapshot)
            try faulty.boot()
        case .threeRollbacks: try rollBackAll(returningAfter: .seconds([3, 15, 0][Int(seed % 3)]))
        }
    }

    private func restart(after absence: Duration) throws {
        faulty.crash()
        try cluster.run(for: absence)
        try faulty.boot()
    }

    /// The faulty node has the latest snapshot. If it returns late, the others have written another history by then.
    private func rollBackAll(returningAfter absence: Duration) throws {
        // As on real nodes, most entries of the last seconds are still in the logs.
        cluster.latencies.checkpoint = 10_000...10_000
        var snapshots: [MachineSnapshot] = []
        for node in others + [faulty] {
            snapshots.append(node.machineSnapshot)
            try cluster.run(for: .seconds(1))
        }
        for (node, snapshot) in zip(others + [faulty], snapshots) { node.rollBack(to: snapshot) }
        for node in others { try node.boot() }
        try cluster.run(for: absence)
        try faulty.boot()
    }
}

@Suite("The status keeps its word", .longComputation)
struct StatusPromiseTests {
    @Test("as many nodes may be killed as it says, whatever fault lasts", arguments: LastingFault.allCases)
    func I17_killsAsPromised(fault: LastingFault) throws {
        try Seeds.each(3, from: 1) { seed in
            let faulty = try FaultyCluster(fault, seed: seed)
            let concernsTwo = fault == .twoApart || fault == .threeClocksApart
            let spared = concernsTwo ? [faulty.faulty, faulty.others[0]] : [faulty.faulty]
            let killed = try faulty.cluster.auditStatus(at: faulty.others[1], by: ThreeNodes.caller, sparing: spared)
            #expect(faulty.cluster.findings.list == [], "seed \(seed)")
            if [.none, .oneWrongClock, .threeClocksApart].contains(fault) {
                #expect(killed.count == 1, "seed \(seed)")
            }
        }
    }

    @Test(
        "five nodes survive two failures, and one beside a fault",
        arguments: [LastingFault.none, .slowCopies, .closedPort])
    func I17_fiveNodes(fault: LastingFault) throws {
        try Seeds.each(1, from: 11) { seed in
            let faulty = try FaultyCluster(fault, seed: seed, nodes: 5)
            let killed = try faulty.cluster.auditStatus(
                at: faulty.others[1], by: ThreeNodes.caller, sparing: [faulty.faulty])
            #expect(killed.count == (fault == .none ? 2 : 1), "seed \(seed)")
            #expect(faulty.cluster.findings.list == [], "seed \(seed)")
        }
    }

    @Test("the audit finds a promise that is not kept")
    func findsBrokenPromise() throws {
        let faulty = try FaultyCluster(.slowCopies, seed: 1)
        _ = try faulty.cluster.auditSurvival(of: 1, by: ThreeNodes.caller, sparing: [faulty.faulty])
        #expect(faulty.cluster.findings.list.contains { $0.hasPrefix("I17") })
    }

    @Test(
        "a replica that cannot catch up is replaced while a majority works without it",
        arguments: [
            (LastingFault.secondRollback, UInt64(1)), (.secondRollback, 2), (.threeRollbacks, 1), (.threeRollbacks, 3),
        ])
    func replacesOldCopy(fault: LastingFault, seed: UInt64) throws {
        let faulty = try FaultyCluster(fault, seed: seed)
        try faulty.cluster.run(for: .seconds(40))
        let killed = try faulty.cluster.auditStatus(
            at: faulty.others[1], by: ThreeNodes.caller, sparing: [faulty.faulty])
        #expect(killed.count == 1)
        #expect(faulty.cluster.findings.list == [])
    }
}
