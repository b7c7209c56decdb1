import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A cluster works rightly after shards were recovered from copies that were behind", .longComputation)
struct RecoveredShardTests {
    @Test(
        "the catalog, a home, a plain shard, or several on different nodes, when no node has all shards",
        arguments: [[0], [1], [2], [0, 2], [0, 1, 2, 3]])
    func someShards(indexes: [Int]) throws {
        let story = try LostWrites(in: indexes, nodes: 5)
        #expect(story.copies.values.allSatisfy { $0.count < 4 })
        try story.recover()
        try story.workAndAudit()
    }

    @Test(
        "all shards in one folder, each of another moment, as in a backup", arguments: [[0, 1, 2, 3], [3, 2, 1, 0]])
    func allShards(indexes: [Int]) throws {
        let story = try LostWrites(in: indexes, nodes: 3)
        try story.recover()
        try story.workAndAudit()
    }

    @Test("a copy from the time before the clocks were set back", arguments: [[0], [3, 2, 1, 0]])
    func earlierEra(indexes: [Int]) throws {
        let story = try LostWrites(in: indexes, nodes: 3, setsClocksBack: true)
        try story.recover()
        try story.workAndAudit()
        #expect(story.organiser.nodes.cluster.nodes.map { $0.registry?.clocks.currentEra } == [1, 1, 1])
    }

    @Test("if the catalog's copy is used as it is, a new dataset gets the rows of a lost one")
    func plantedFault() throws {
        let story = try LostWrites(in: [0], nodes: 3)
        try story.recover(isPrepared: false)
        let july: DatasetID = try story.organiser.upload("july", 40..<70)
        #expect(try story.organiser.cells(of: july).contains("june"))
    }
}

/// A cluster that has worked on after some of its shards were copied. The volunteer's home is the second shard.
private struct LostWrites {
    let organiser: Organiser
    /// By the number of the node that has them.
    private(set) var copies: [Int: [ShardID: [UInt8]]] = [:]
    private let cluster: SimulatedCluster
    private let client: ClientID
    private let may: DatasetID
    private var lostIDs: [DatasetID] = []
    private var leases: [LeaseRecord] = []
    private var lastRevision: Int = 0

    /// The first of the shards is copied earliest. A fourth is copied last, so one shard always knows of the deletions.
    ///
    /// - Parameter setsClocksBack: whether all clocks go back by an hour after that first copy.
    init(in indexes: [Int], nodes count: Int, setsClocksBack: Bool = false) throws {
        let nodes = try ThreeNodes(seed: 90 + UInt64(indexes[0] + indexes.count), spare: count - 3)
        let clients: [ClientID] = (1...100).map { ClientID(rawValue: $0) }
        client = try #require(clients.first { nodes.cluster.nodes[0].identity.placement(.client($0)).index == 1 })
        cluster = nodes.cluster
        organiser = Organiser(nodes: nodes, shards: ShardID.all(count: 4))
        _ = try nodes.register(client)
        may = try organiser.upload("may", 0..<20)
        lostIDs = try [organiser.upload("deleted", 0..<20), organiser.upload("replaced", 0..<20)]
        try organiser.edit(NoteEdit(text: "kept"), in: "replaced")
        try takeLeases()
        try copy(indexes.prefix(1))

        for lease in leases { try organiser.report(lease, by: client) }
        if setsClocksBack {
            for node in cluster.nodes { node.setWallClock(ahead: -3_600_000) }
            try cluster.run(for: .seconds(10))
        }
        lostIDs.append(try organiser.upload("june", 0..<40, prefix: "alias"))
        lastRevision = try organiser.edit(NoteEdit(text: "late"), in: "may").revision
        try organiser.recheck("may")
        try copy(indexes.dropFirst().prefix(2))

        try organiser.step(.remove(organiser.name("deleted")))
        lostIDs.append(try organiser.upload("replaced", 0..<10))
        try copy(indexes.dropFirst(3))
        try takeLeases()
        try cluster.run(for: .seconds(3))
    }

    private mutating func takeLeases() throws {
        try cluster.run(for: .seconds(1))
        while let lease = try organiser.lease(for: client) { leases.append(lease) }
    }

    private mutating func copy(_ indexes: ArraySlice<Int>) throws {
        try cluster.run(for: .seconds(2))
        for shard in indexes.map(ShardID.init(index:)) {
            let holders: [SimulatedNode] = cluster.nodes.filter { $0.storedReplica(of: shard) != nil }
            let smallest: SimulatedNode = try #require(holders.min { shardCount(of: $0) < shardCount(of: $1) })
            copies[smallest.number, default: [:]][shard] = try smallest.copy(of: shard)
        }
    }

    private func shardCount(of node: SimulatedNode) -> Int { organiser.shards.compactMap(node.storedReplica).count }

    /// Damages all other replicas of the copied shards. Nodes without one keep running.
    func recover(isPrepared: Bool = true) throws {
        let shards: [ShardID] = copies.values.flatMap(\.keys).sorted()
        for node in cluster.nodes where !shards.compactMap(node.storedReplica).isEmpty {
            let own: [ShardID: [UInt8]] = copies[node.number] ?? [:]
            node.crash()
            for shard in shards where own[shard] == nil { try node.damage(.shard, of: shard) }
            try node.recover(from: own, isPrepared: isPrepared)
        }
        for node in cluster.nodes { try node.boot() }
        #expect(try cluster.run(within: .seconds(90)) { !cluster.nodes.contains(where: \.isDamaged) })
    }

    func workAndAudit() throws {
        #expect(try organiser.datasets() == ["may"])
        let july: DatasetID = try organiser.upload("july", 40..<70)
        #expect(lostIDs.allSatisfy { $0 < july })
        #expect(try organiser.cells(of: july) == Array(repeating: "july", count: 30))
        #expect(try organiser.cells(of: may) == Array(repeating: "may", count: 20))
        try auditChecks(of: july)
        try auditAliases(of: july)
        try auditContacts()
        for shard in organiser.shards {
            for id in lostIDs { #expect(throws: Refusal.self) { try organiser.step(.store(id, []), at: shard) } }
        }
        let view: ClusterView = try organiser.send(ClusterCall(digest: true))
        #expect(view.healthy)
        #expect(view.shards.allSatisfy { Set($0.replicas.map(\.digest)).count == 1 })
        #expect(cluster.findings.list == [])
    }

    private func auditChecks(of july: DatasetID) throws {
        // A lost lease is refused, and one whose report was lost is live again.
        for lease in leases { try? organiser.report(lease, by: client) }
        try organiser.checkAll(by: client)
        #expect(try organiser.waiting(in: july) == 0)
        #expect(try organiser.waiting(in: may) == 0)
        #expect(try organiser.send(ClientCall(client: client)).statistics.bucketsHeld == 0)
        try organiser.recheck("may")
        #expect(try organiser.waiting(in: may) == 20, "every shard takes the next terms for newer than its own")
    }

    /// New users have taken the places of lost aliases.
    private func auditAliases(of july: DatasetID) throws {
        let earlier: Set<UserAddress> = Set(try organiser.rows(of: may).flatMap(\.users))
        #expect(earlier.isDisjoint(with: try organiser.rows(of: july).flatMap(\.users)))
    }

    private func auditContacts() throws {
        #expect(try organiser.marks().isSuperset(of: (40..<70).map(organiser.account)))
        #expect(try organiser.edit(NoteEdit(text: "new"), in: "may").revision > lastRevision)
        let failed: DatasetStep = try organiser.step(.begin(organiser.name("replaced"), replacing: false))
        try organiser.step(.abandon(#require(failed.begun)))
        try organiser.upload("replaced", 0..<10)
        #expect(try organiser.edit(NoteEdit(), in: "replaced").note.text == "kept")
    }
}
