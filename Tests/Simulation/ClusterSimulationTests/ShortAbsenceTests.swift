import ClusterSimulation
import Consensus
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

/// Three nodes, of which n3 is down and has missed a write to every shard.
private struct Absence {
    let three: ThreeNodes
    let away: SimulatedNode
    let staying: [SimulatedNode]
    private let before: RunCounters

    var cluster: SimulatedCluster { three.cluster }
    var snapshots: Int { cluster.counters.transfers - before.transfers }
    /// The shards' entries on the disks of the nodes that stay.
    var keptEntries: [Int] { staying.map(\.storedShardEntries) }

    init(seed: UInt64, replaceAfterSeconds: Int = 300, keptLogBytes: Int = ClusterDesign().keptLogBytes) throws {
        var design = ClusterDesign()
        design.keptLogBytes = keptLogBytes
        three = try ThreeNodes(seed: seed, design: design)
        away = try three.node("n3")
        staying = [try three.node("n1"), try three.node("n2")]
        var settings = ClusterSettings()
        settings.replaceAfterSeconds = replaceAfterSeconds
        _ = try three.answer(to: RegistryCall(.putSettings(settings)).by(ThreeNodes.caller), at: away).get()
        three.cluster.latencies.snapshotsFailByChance = false
        try three.cluster.run(for: .seconds(10))
        before = three.cluster.counters
        away.crash()
        try cluster.run(for: .seconds(3))
        try add(0..<100)
    }

    /// Returns when every shard has had a checkpoint since.
    func add(_ numbers: Range<Int>, at node: SimulatedNode? = nil) throws {
        let users = numbers.compactMap { ScreenName("user\($0)") }.map { UserReference(screenName: $0) }
        _ = try three.answer(to: AddUsersCall(users, mark: nil).by(ThreeNodes.caller), at: node ?? staying[0]).get()
        try cluster.run(for: .seconds(10))
    }

    func bringBack() throws {
        try away.boot()
        try cluster.run(for: .seconds(20))
        let view = try three.view(at: staying[0])
        #expect(view.balanced)
        #expect(view.survivesFailures == 1)
        #expect(cluster.findings.list == [])
    }
}

@Suite("A short absence costs only what was missed", .longComputation)
struct ShortAbsenceTests {
    @Test("a node that returns just in time catches up from the log, which is then emptied without another write")
    func I19_returnsInTime() throws {
        let absence = try Absence(seed: 1, replaceAfterSeconds: 60)
        try absence.cluster.run(for: .seconds(45))
        #expect(absence.keptEntries.allSatisfy { $0 > 0 })
        try absence.bringBack()
        #expect(absence.snapshots == 0)
        #expect(absence.keptEntries == [0, 0])
    }

    @Test("the others may restart meanwhile, so that other nodes lead", arguments: 2...4 as ClosedRange<UInt64>)
    func I19_leadersChange(seed: UInt64) throws {
        let absence = try Absence(seed: seed)
        for (round, node) in absence.staying.enumerated() {
            node.crash(losingPower: true)
            try node.boot()
            try absence.cluster.run(for: .seconds(5))
            try absence.add(100 * (round + 1)..<100 * (round + 2))
        }
        try absence.bringBack()
        #expect(absence.snapshots == 0)
    }

    @Test("after replaceAfterSeconds, the entries leave the logs of an idle cluster")
    func boundedInTime() throws {
        let absence = try Absence(seed: 5, replaceAfterSeconds: 30)
        #expect(absence.keptEntries.allSatisfy { $0 > 0 })
        try absence.cluster.run(for: .seconds(30))
        #expect(absence.keptEntries == [0, 0])
        try absence.bringBack()
        #expect(absence.snapshots == 4)
    }

    @Test("if no node can take over from a lost one, its shards wait, and every group keeps its voters")
    func nobodyTakesOver() throws {
        let absence = try Absence(seed: 5, replaceAfterSeconds: 30)
        try absence.cluster.run(for: .seconds(60))
        let view = try absence.three.view(at: absence.staying[0])
        #expect(view.members.count { $0.state == .lost } == 1)
        #expect(view.shards.map(\.move?.stage) == Array(repeating: .waiting, count: 4))
        for replicas in view.shards.map(\.replicas) + [view.registryReplicas] {
            #expect(replicas.map(\.role) == [.voter, .voter, .voter])
        }
    }

    @Test("the entries also leave for a node that is not dead, but never catches up")
    func boundedInTimeBehindFirewall() throws {
        let absence = try Absence(seed: 6, replaceAfterSeconds: 30)
        absence.cluster.closePort(of: absence.away)
        try absence.away.boot()
        try absence.cluster.run(for: .seconds(45))
        #expect(try absence.three.view(at: absence.staying[0]).members.allSatisfy { $0.state == .active })
        #expect(absence.keptEntries == [0, 0])
    }

    @Test("a node that has missed more bytes than the others keep gets snapshots")
    func boundedInBytes() throws {
        let absence = try Absence(seed: 7, keptLogBytes: 20_000)
        #expect(absence.keptEntries.allSatisfy { $0 > 0 })
        try absence.add(100..<5_000)
        #expect(absence.keptEntries == [0, 0])
        try absence.bringBack()
        #expect(absence.snapshots == 4)
    }

    @Test("after snapshots, the next absence of any node costs none", arguments: 0..<3)
    func I19_afterSnapshots(number: Int) throws {
        let absence = try Absence(seed: 11, keptLogBytes: 20_000)
        let cluster = absence.cluster
        try absence.add(100..<5_000)
        // Its files have checkpoints while it waits for the copies.
        cluster.latencies.transfer = 9_000...9_000
        try absence.away.boot()
        try cluster.run(for: .seconds(40))
        try absence.bringBack()
        let (copied, next) = (absence.snapshots, cluster.nodes[number])
        next.crash()
        try cluster.run(for: .seconds(3))
        try absence.add(5_000..<5_100, at: cluster.nodes[(number + 1) % 3])
        #expect(cluster.nodes.allSatisfy { $0 === next || $0.storedShardEntries >= 4 })
        try next.boot()
        try absence.bringBack()
        #expect(absence.snapshots == copied)
    }

    @Test("a node gets its leaderships back only when it has applied what it missed")
    func leadsOnlyWhenApplied() throws {
        let absence = try Absence(seed: 8)
        absence.away.hanging = .shards
        try absence.away.boot()
        let elections = absence.cluster.counters.elections
        try absence.cluster.run(for: .seconds(5))
        #expect(absence.cluster.counters.elections == elections)
        absence.away.hanging = nil
        try absence.bringBack()
    }

    @Test("a rolling restart under steady writes needs no snapshot, and pauses no write for a second")
    func I19_rollingRestart() throws {
        try Seeds.each(2, from: 9) { seed in
            let three = try ThreeNodes(seed: seed)
            let (cluster, before) = (three.cluster, three.cluster.counters.transfers)
            let writers = cluster.nodes.map { Writer(entry: $0, pause: .milliseconds(100)) }
            for writer in writers { cluster.add(writer) }
            for node in cluster.nodes {
                let (began, witness) = (cluster.time, (node.number + 1) % 3)
                node.drain()
                try #require(try cluster.run(within: .seconds(5)) { node.isDrained })
                node.crash()
                try cluster.run(for: .seconds(12))
                try node.boot()
                try cluster.run(for: .seconds(5))
                let view = try three.view(at: cluster.nodes[witness])
                #expect(view.survivesFailures == 1, "seed \(seed)")
                #expect(view.balanced, "seed \(seed)")
                #expect(writers[witness].longestGap(since: began) < .seconds(1), "seed \(seed)")
            }
            #expect(cluster.counters.transfers == before, "seed \(seed)")
        }
    }
}
