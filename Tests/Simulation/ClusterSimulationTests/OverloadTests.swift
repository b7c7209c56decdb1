import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("More clients than the nodes can serve", .longComputation)
struct OverloadTests {
    /// A report has about 10,000 bytes, so a node applies about 15 in a second.
    private static let applyingByte = Duration.microseconds(6)

    @Test("ten times the capacity slows the clients, and nothing else")
    func I20_overload() throws {
        try Seeds.each(1, from: 1, failedOnce: [710_001]) { seed in
            let three = try ThreeNodes(seed: seed)
            let (cluster, node) = (three.cluster, three.cluster.nodes[0])
            cluster.latencies.checkpoint = 60_000...60_000
            let crowd = try Crowd(in: three, users: 150_000)
            let terms = try three.view(at: node).shards.map(\.term)
            for slow in cluster.nodes { slow.applyingByte = Self.applyingByte }

            crowd.grow(to: 10)
            try cluster.run(for: .seconds(8))
            #expect(crowd.refusals == [], "below the capacity")
            #expect(!node.alarms.contains(.atCapacity))

            var busy = Duration.zero
            cluster.onApply = { _, applier, entry, _ in
                if applier === node { busy += Self.applyingByte * (entry.command?.count ?? 0) }
            }
            crowd.grow(to: 200)
            let began = cluster.time
            var waits: [Duration] = []
            while cluster.time - began < .seconds(60) {
                try cluster.run(for: .seconds(2))
                let asked = cluster.time
                _ = try three.answer(to: CountsCall(service: .dmcheck).by(ThreeNodes.caller), at: node).get()
                waits.append(cluster.time - asked)
            }

            let view = try three.view(at: node)
            let usedShare = busy / (cluster.time - began)
            #expect(usedShare > 0.9)
            #expect(try #require(waits.max()) < .seconds(5))
            #expect(view.shards.map(\.term) == terms)
            #expect(view.members.allSatisfy { $0.isAtCapacity })
            #expect(!view.members.contains { $0.bottleneck == .disk })
            #expect(cluster.nodes.flatMap(\.alarms).allSatisfy { $0 == .atCapacity })
            let others = crowd.refusals.filter {
                if case .unavailable(.notApplied, _, .capacity) = $0 { false } else { true }
            }
            #expect(others.count == 0, "\(Set(others))")

            crowd.isHoarding = true
            try cluster.run(for: .seconds(40))
            let stillAtCapacity = try three.view(at: node).members.count { $0.isAtCapacity }
            #expect(stillAtCapacity == 0, "requests that get no lease are no load")
            #expect(cluster.findings.list == [])
        }
    }

    private func bottlenecks(of three: ThreeNodes) throws -> [String: Bottleneck] {
        try three.view(at: three.node("n1")).members.reduce(into: [:]) { $0[$1.name] = $1.bottleneck }
    }

    @Test("one node that holds all leases back is named, with the cause", arguments: [Bottleneck.disk, .work])
    func I18_slowNode(cause: Bottleneck) throws {
        let three = try ThreeNodes(seed: 1, shards: 3)
        let crowd = try Crowd(in: three, users: 90_000)
        let slow = try three.node("n2")
        if cause == .disk { slow.diskSlowdown = 400 } else { slow.applyingByte = Self.applyingByte }
        crowd.grow(to: 100)
        for _ in 0..<30 where !slow.alarms.contains(.atCapacity) { try three.cluster.run(for: .seconds(1)) }
        try three.cluster.run(for: .seconds(3))

        let causes = try bottlenecks(of: three)
        #expect(causes == ["n2": cause])
    }

    @Test("a request for confirmations does not wait for its turn behind the crowd")
    func I20_confirmationsFirst() throws {
        let three = try ThreeNodes(seed: 1, shards: 1)
        let (cluster, node) = (three.cluster, three.cluster.nodes[0])
        let crowd = try Crowd(in: three, users: 40_000)
        for slow in cluster.nodes { slow.applyingByte = Self.applyingByte }
        crowd.grow(to: 200)
        try cluster.run(for: .seconds(5))

        func wait(onlyConfirms: Bool) throws -> Duration {
            var order = LeaseOrder(service: .dmcheck, count: 1, waitSeconds: 0, key: nil)
            order.onlyConfirms = onlyConfirms
            let asked = cluster.time
            _ = try three.answer(to: order.by(.client(ClientID(rawValue: 1), .simulated(1))), at: node)
            return cluster.time - asked
        }
        let (confirming, ordinary) = (try wait(onlyConfirms: true), try wait(onlyConfirms: false))
        #expect(confirming * 2 < ordinary)
    }

    @Test("a shard with a full queue refuses a report before it is decoded")
    func I20_earlyRefusal() throws {
        let three = try ThreeNodes(seed: 1, shards: 1)
        let (cluster, leader) = (three.cluster, try three.leader(of: ShardID(index: 0)))
        let crowd = try Crowd(in: three, users: 40_000)
        func refuses() -> Bool { leader.leaderTable?.refusalOfReport(to: .shard(ShardID(index: 0))) != nil }
        #expect(!refuses())

        for slow in cluster.nodes { slow.applyingByte = Self.applyingByte }
        crowd.grow(to: 200)
        for _ in 0..<100 where !refuses() { try cluster.run(for: .milliseconds(200)) }
        #expect(refuses())

        crowd.isHoarding = true
        try cluster.run(for: .seconds(10))
        #expect(!refuses())
    }

    @Test("a short listing does not wait for each of 16 busy shards in turn")
    func I20_listing() throws {
        let three = try ThreeNodes(seed: 1, shards: 16)
        let cluster = three.cluster
        cluster.latencies.turn = 500...500

        let asked = cluster.time
        let call = ListingCall(.clients, PageRequest()).by(ThreeNodes.caller)
        #expect(try three.answer(to: call, at: cluster.nodes[0]).get().next == nil)
        #expect(cluster.time - asked < .seconds(2))
    }

    @Test("a shard that waits behind the work of another has no stalled disk")
    func I20_busyThread() throws {
        let three = try ThreeNodes(seed: 2)
        let node = three.cluster.nodes[0]
        for slow in three.cluster.nodes { slow.applyingByte = .milliseconds(30) }
        for shard in Array(repeating: ShardID(index: 0), count: 30) + [ShardID(index: 1)] {
            let call = AddUsersCall([try three.user(in: shard, at: node)], mark: nil)
            _ = three.cluster.submit(call.by(ThreeNodes.caller), at: node)
            try three.cluster.run(for: .milliseconds(50))
        }
        try three.cluster.run(for: .seconds(25))
        #expect(three.cluster.nodes.flatMap(\.alarms) == [])
    }

    @Test("the clients wait if the log would outgrow its bound during a copy")
    func I13_boundedLog() throws {
        var design = ClusterDesign()
        design.keptLogBytes = 0
        design.mostLogBytes = 600_000
        let three = try ThreeNodes(seed: 3, shards: 1, design: design)
        let (cluster, leader) = (three.cluster, try three.leader(of: ShardID(index: 0)))
        let crowd = try Crowd(in: three, users: 20_000)
        cluster.latencies.checkpoint = 2_000...2_000
        cluster.latencies.transfer = 25_000...25_000
        cluster.latencies.snapshotsFailByChance = false
        let absent = try #require(cluster.nodes.first { $0 !== leader })
        absent.crash()
        crowd.grow(to: 3)
        try cluster.run(for: .seconds(12))

        let transfers = cluster.counters.transfers
        try absent.boot()
        try cluster.run(for: .seconds(24))
        let causes = try bottlenecks(of: three)
        #expect(causes == [absent.identity.name: .copy])
        try cluster.run(for: .seconds(11))
        let accepted = crowd.accepted
        try cluster.run(for: .seconds(15))
        let view = try three.view(at: leader)
        #expect(cluster.counters.transfers == transfers + 1)
        #expect(cluster.nodes.allSatisfy { $0.alarms.contains(.atCapacity) }, "the leader tells the others")
        #expect(view.survivesFailures == 1)
        #expect(crowd.accepted > accepted)
        #expect(!view.members.contains { $0.isAtCapacity })
    }
}
