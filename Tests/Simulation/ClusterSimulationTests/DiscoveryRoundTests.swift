import ClusterSimulation
import Coding
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("N2: the rounds of discovery", .longComputation)
struct DiscoveryRoundTests {
    @Test("depths, budget and counts are exact, after whichever step a leader fails", arguments: [1000, 30])
    func N2_interrupted(budget: Int) throws {
        try Seeds.each(4, from: 1) { seed in
            let crawl = try InterruptedCrawl(seed: seed, budget: budget)
            let findings = try crawl.run()
            #expect(findings == [])
            try Seeds.requireActivity(crawl.interruptedSteps.count >= 2, "failures after \(crawl.interruptedSteps)")
        }
    }

    /// A cluster with so many owners of lists, and a function that reports the next list.
    private func crawl(owners: Int, shards: Int = 4, spare: Int = 0) throws -> (
        nodes: ThreeNodes, report: ([String]) throws -> Void
    ) {
        let nodes = try ThreeNodes(seed: 1, shards: shards, spare: spare)
        let organiser = Organiser(nodes: nodes, shards: ShardID.all(count: shards))
        let (client, walk) = (ClientID(rawValue: 1), try #require(ServiceName("walk")))
        func users(_ names: [String]) throws -> [UserReference] {
            try names.map { UserReference(screenName: try #require(ScreenName($0))) }
        }
        let change = ServiceChange(schema: .users, settings: [.init(name: .bucketSize, value: 1)])
        try organiser.send(RegistryCall(.putService(walk, change)))
        let marking = Marking(service: walk, lane: .normal)
        try organiser.send(AddUsersCall(users((0..<owners).map { "owner\($0)" }), mark: marking))
        _ = try nodes.register(client)
        try nodes.cluster.run(for: .seconds(2))

        func report(_ names: [String]) throws {
            let (order, caller) = (
                LeaseOrder(service: walk, count: 1, waitSeconds: 0, key: nil), Caller.client(client, .simulated(1))
            )
            let lease = try #require(try organiser.send(order, by: caller).leases.first)
            let row = ReportedResult(
                screenName: lease.users[0].screenName, verdict: .listed, list: try ListPart(related: users(names)))
            try organiser.send(ReportCall(lease: lease.id, rows: [row]), by: caller)
        }
        return (nodes, report)
    }

    /// The entries of discovery that one node applies while `work` runs.
    private func entries(in cluster: SimulatedCluster, during work: () throws -> Void) rethrows -> [DiscoveryCommand] {
        var commands: [DiscoveryCommand] = []
        cluster.onApply = { _, node, entry, _ in
            guard node.number == 0,
                case .discovery(let command)? = try? entry.command.map({ try CommandEnvelope(encoded: $0) })?.command
            else { return }
            commands.append(command)
        }
        try work()
        return commands
    }

    @Test("a small crawl does not wait")
    func smallCrawl() throws {
        let (nodes, report) = try crawl(owners: 1)
        let logged = try entries(in: nodes.cluster) {
            try report(["found"])
            try nodes.cluster.run(for: .milliseconds(250))
        }
        #expect(logged.contains { if case .add = $0 { true } else { false } })
    }

    @Test("the passes of a round share their additions, in entries of the usual size")
    func largeRound() throws {
        let (nodes, report) = try crawl(owners: 2000, shards: 8)
        let logged = try entries(in: nodes.cluster) {
            for list in 0..<16 { try report((0..<900).map { "found\(list)_\($0)" }) }
            try nodes.cluster.run(for: .seconds(10))
        }
        let additions = logged.compactMap { if case .add(let additions) = $0 { additions } else { nil } }
        let sizes = additions.map { $0.reduce(0) { $0 + $1.names.count } }
        #expect(additions.contains { $0.count > 1 })
        #expect(sizes.reduce(0, +) == 16 * 900)
        #expect(sizes.max() ?? 0 <= CommonLimits.rowsPerEntry)
    }

    @Test(
        "I25: a stop holds although each node fails in turn, and the crawl can then be continued",
        arguments: [(0, 3), (1, 3), (2, 3), (0, 6), (4, 6)])
    func I25_stopAcrossElections(firstToFail: Int, nodeCount: Int) throws {
        let (nodes, report) = try crawl(owners: 1, spare: nodeCount - 3)
        let (organiser, walk) = (Organiser(nodes: nodes, shards: []), try #require(ServiceName("walk")))
        func waiting() throws -> Int {
            try nodes.cluster.run(for: .seconds(5))
            let counts = try organiser.send(CountsCall(service: walk))
            return counts.pending + counts.bucketed
        }
        try report((0..<900).map { "found\($0)" })
        try organiser.send(SteerCrawlCall(.stop, of: walk))
        for number in 0..<nodeCount {
            let node = nodes.cluster.nodes[(firstToFail + number) % nodeCount]
            node.crash()
            try nodes.cluster.run(for: .seconds(5))
            try node.boot()
            try nodes.cluster.run(for: .seconds(5))
        }
        let whileStopped = try waiting()
        try organiser.send(SteerCrawlCall(.discover, of: walk))
        #expect([whileStopped, try waiting()] == [0, 900])
    }

    @Test("while the volunteers have other work, lists share their entries, and known names get none")
    func gathering() throws {
        let (nodes, report) = try crawl(owners: 600)
        let logged = try entries(in: nodes.cluster) {
            for _ in 0..<40 { try report((0..<30).map { "owner\($0)" }) }
            try nodes.cluster.run(for: .seconds(3))
        }
        #expect(!logged.contains { if case .add = $0 { true } else { false } })
        #expect((3..<40).contains(logged.count))
    }
}
