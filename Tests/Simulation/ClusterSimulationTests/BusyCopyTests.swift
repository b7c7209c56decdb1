import ClusterSimulation
import Consensus
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

/// The standard rules at a smaller scale: few entries are written during a copy, and fewer are kept for a follower.
private struct SmallLog: NodeRules {
    var holdsLogForCopy = true
    /// A fault: a snapshot is discarded if an entry was applied during the copy.
    var needsIdleShard = false

    var entriesKeptForFollowers: UInt64 { 4 }

    func maySnapshot(at index: LogIndex, applied: LogIndex) -> Bool {
        needsIdleShard ? index == applied : StandardNodeRules().maySnapshot(at: index, applied: applied)
    }
}

/// A cluster that is written to all the time. A copy of a shard takes one second, and its transfer four.
private final class BusyCluster {
    let cluster: SimulatedCluster
    private let writer: Writer
    private let nodeOperator: NodeOperator
    /// The last entry of the first shard that each node has applied from its log.
    private var applied: [Int: UInt64] = [:]

    /// Starts with compacted logs, so that a new replica needs a snapshot.
    init(seed: UInt64, nodes: Int = 1, shards: Int = 1, rules: SmallLog = SmallLog()) throws {
        var design = ClusterDesign()
        (design.shardCount, design.rules) = (shards, rules)
        design.operators = [("root", .simulated(0))]
        cluster = try SimulatedCluster(seed: seed, design: design, store: MachineShards())
        cluster.latencies.slowWrite = cluster.latencies.write
        cluster.latencies.slowMessage = cluster.latencies.message
        cluster.latencies.snapshotsFailByChance = false
        cluster.latencies.checkpoint = 1_000...2_000
        try cluster.run(for: .seconds(1))
        writer = Writer(entry: cluster.nodes[0], pause: .milliseconds(250))
        nodeOperator = NodeOperator(caller: ThreeNodes.caller, tasks: [], findings: cluster.findings)
        cluster.add(nodeOperator)
        cluster.onApply = { [unowned self] shard, node, entry, _ in
            if shard.index == 0 { applied[node.number] = entry.index.rawValue }
        }
        nodeOperator.tasks = Array(repeating: .add, count: nodes - 1)
        let hasGrown = try cluster.run(within: .seconds(60)) { nodeOperator.isDone }
        try #require(hasGrown)
        cluster.add(writer)
        try cluster.run(for: .seconds(8))
        cluster.latencies.copy = 1_000...1_000
        cluster.latencies.transfer = 4_000...4_000
    }

    var copies: Int { cluster.counters.copies }
    var transfers: Int { cluster.counters.transfers }

    func addNode(within limit: Duration) throws -> Bool {
        beginJoin()
        return try balances(within: limit)
    }

    func beginJoin() { nodeOperator.tasks = [.add] }

    /// Whether the cluster is balanced in time, and all nodes have applied the same entries of the first shard.
    func balances(within limit: Duration) throws -> Bool {
        defer { #expect(cluster.findings.list == []) }
        return try cluster.run(within: limit) {
            nodeOperator.isDone && cluster.nodes.allSatisfy { applied[$0.number] == applied.values.max() }
        }
    }

    /// Lets a node join, and returns when the first transfer to it has begun.
    func beginTransfer() throws -> SimulatedNode {
        let before = transfers
        beginJoin()
        try #require(try cluster.run(within: .seconds(20)) { transfers > before })
        return try #require(cluster.nodes.last)
    }

    /// The first shard as a node sees it.
    func shard(at node: SimulatedNode) throws -> ClusterView.Shard {
        let answer = try cluster.answer(to: ClusterCall().by(ThreeNodes.caller), at: node)
        guard case .success(let view)? = answer else {
            throw ThreeNodes.Unexpected(answer: String(describing: answer))
        }
        return view.shards[0]
    }

    /// The nodes that alarms have named as stalled.
    var stalled: [NodeID] {
        cluster.nodes.flatMap(\.alarms).compactMap {
            if case .catchUpStalled(_, let node, _) = $0 { node } else { nil }
        }
    }
}

@Suite("A busy shard is copied, although copies and transfers take time", .longComputation)
struct BusyCopyTests {
    @Test("a new node gets the file once")
    func I13_joins() throws {
        try Seeds.each(2, from: 1) { seed in
            let busy = try BusyCluster(seed: seed)
            #expect(try busy.addNode(within: .seconds(20)))
            #expect(busy.copies == 1 && busy.transfers == 1 && busy.stalled == [])
        }
    }

    @Test("the run finds a leader that discards a snapshot because an entry was applied during the copy")
    func findsDiscardedSnapshot() throws {
        let busy = try BusyCluster(seed: 1, rules: SmallLog(needsIdleShard: true))
        #expect(try !busy.addNode(within: .seconds(45)))
        #expect(busy.copies > 10 && busy.transfers == 0)
        #expect(busy.stalled == [busy.cluster.nodes[1].identity.node])
    }

    @Test("the run finds a leader that compacts its log while the snapshot travels")
    func findsCompactedLog() throws {
        let busy = try BusyCluster(seed: 1, rules: SmallLog(holdsLogForCopy: false))
        #expect(try !busy.addNode(within: .seconds(25)))
        #expect(busy.transfers >= 3)
    }

    @Test("a receiver that is silent for some seconds needs no second snapshot")
    func I13_silentReceiver() throws {
        let busy = try BusyCluster(seed: 3)
        let newcomer = try busy.beginTransfer()
        newcomer.pause()
        try busy.cluster.run(for: .milliseconds(3_500))
        try newcomer.resume()
        #expect(try busy.balances(within: .seconds(20)))
        #expect(busy.copies == 1 && busy.transfers == 1)
    }

    @Test("the log is held until the receiver has the entries after its snapshot, and no longer")
    func I13_restartAfterTransfer() throws {
        let busy = try BusyCluster(seed: 4)
        let (leader, newcomer) = (busy.cluster.nodes[0], try busy.beginTransfer())
        var (isInstalled, compactions) = (false, 0)
        busy.cluster.onEffect = { effect, node in
            if node === newcomer, case .openShard = effect { isInstalled = true }
            if node === leader, case .compact(.shard, _, _) = effect { compactions += 1 }
        }
        try #require(try busy.cluster.run(within: .seconds(5)) { isInstalled })
        newcomer.crash()
        compactions = 0
        try busy.cluster.run(for: .seconds(5))
        #expect(compactions == 0)
        try newcomer.boot()
        #expect(try busy.balances(within: .seconds(20)))
        #expect(try busy.cluster.run(within: .seconds(5)) { compactions > 0 })
        #expect(busy.copies == 1 && busy.transfers == 1)
    }

    @Test("leaders that wait for the same receiver keep their files")
    func I13_severalLeaders() throws {
        let busy = try BusyCluster(seed: 5, nodes: 2, shards: 4)
        let before = (copies: busy.copies, transfers: busy.transfers)
        var offers = 0
        busy.cluster.onEffect = { effect, _ in if case .sendSnapshot = effect { offers += 1 } }
        #expect(try busy.addNode(within: .seconds(40)))
        #expect(offers > 4, "the receiver was busy")
        #expect(busy.copies - before.copies == 4 && busy.transfers - before.transfers == 4)
    }

    @Test("a copy that takes longer than the limit for a stall is no stall")
    func longTransfer() throws {
        let busy = try BusyCluster(seed: 6)
        busy.cluster.latencies.transfer = 35_000...35_000
        #expect(try busy.addNode(within: .seconds(55)))
        #expect(busy.transfers == 1 && busy.stalled == [])
    }

    @Test("a move without progress raises one alarm, and every node shows it")
    func stalledMove() throws {
        let busy = try BusyCluster(seed: 7, nodes: 2)
        let newcomer = try busy.beginTransfer()
        let leader = try #require(busy.cluster.nodes.first { $0.serves(ShardID.all(count: 1)[0]) })
        newcomer.hasRoomForSnapshot = false
        #expect(try busy.shard(at: leader).moveStalledSeconds == nil)
        try #require(try busy.cluster.run(within: .seconds(40)) { !busy.stalled.isEmpty })
        #expect(try busy.shard(at: leader).moveStalledSeconds ?? 0 >= 30)
        #expect(try busy.shard(at: newcomer).moveStalledSeconds != nil)

        try busy.cluster.run(for: .seconds(1))
        let before = busy.copies
        try busy.cluster.run(for: .seconds(10))
        #expect(busy.copies == before, "the leader rests after a failure")
        newcomer.hasRoomForSnapshot = true
        #expect(try busy.balances(within: .seconds(20)))
        #expect(try busy.shard(at: leader).replicas.map(\.stalledSeconds) == [nil, nil, nil])
        #expect(busy.stalled == [newcomer.identity.node])
    }
}
