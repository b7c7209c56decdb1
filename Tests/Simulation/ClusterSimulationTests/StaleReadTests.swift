import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A stale read", .longComputation)
struct StaleReadTests {
    @Test(
        "is answered by an isolated node, with a bound on its age",
        arguments: 61...62 as ClosedRange<UInt64>)
    func cutOff(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let alone = try three.busiest()
        let other = try #require(three.cluster.endpoints.first { $0 !== alone })
        let users = try ShardID.all(count: 4).map { try three.user(in: $0, at: alone) }
        _ = try three.answer(to: AddUsersCall(users, mark: nil).by(ThreeNodes.caller), at: alone)
        try three.cluster.run(for: .seconds(2))

        three.cluster.partition([alone])
        let cut = three.cluster.time
        let writer = Writer(entry: other)
        three.cluster.add(writer)
        try three.cluster.run(for: .seconds(10))
        let missed = try #require(writer.acknowledged.first)
        let asked = three.cluster.time
        guard case .failure(.unavailable) = try three.answer(to: Self.counts, at: alone) else {
            Issue.record("seed \(seed): a linearizable read is not refused")
            return
        }
        #expect(three.cluster.time - asked < .seconds(1), "seed \(seed): \(three.cluster.time - asked)")

        let (count, bound) = try #require(try staleCount(at: alone, in: three))
        #expect(count == users.count)
        let age = three.cluster.time - cut
        #expect(bound >= age && bound >= three.cluster.time - missed, "seed \(seed): \(bound), cut off for \(age)")
        #expect(bound < age + .seconds(4), "seed \(seed): \(bound), cut off for \(age)")

        three.cluster.repairCuts()
        try three.cluster.run(for: .seconds(10))
        let (now, small) = try #require(try staleCount(at: alone, in: three))
        #expect(now > users.count)
        #expect(small > .zero && small <= .seconds(3), "seed \(seed): \(small) when all is well again")
    }

    @Test("includes all writes acknowledged before its bound, under any failure of nodes and links")
    func bounds() throws { try Seeds.each(1, from: 71, run: checkBounds) }

    @Test("keeps its bound while only two nodes with different clocks run", arguments: [Int64(-60_000), 60_000])
    func twoClocks(error: Int64) throws {
        let three = try ThreeNodes(seed: 73)
        let two = three.cluster.nodes.prefix(2)
        for node in three.cluster.nodes { node.crash() }
        two[0].setWallClock(ahead: error)
        for node in two { try node.boot() }
        let reader = StaleReader(seed: 73)
        reader.writers = two.map { Writer(entry: $0, pause: .milliseconds(100)) }
        for writer in reader.writers { three.cluster.add(writer) }
        three.cluster.add(reader)
        try three.cluster.run(for: .seconds(20))
        #expect(reader.wrong == [])
        #expect(reader.answered > 20)
        #expect(reader.writers.allSatisfy { $0.acknowledged.count > 20 })
    }

    private func checkBounds(seed: UInt64) throws {
        let three = try ThreeNodes(seed: seed)
        let reader = StaleReader(seed: seed)
        for node in three.cluster.endpoints {
            let writer = Writer(entry: node)
            reader.writers.append(writer)
            three.cluster.add(writer)
        }
        three.cluster.add(reader)
        try three.cluster.run(for: .seconds(5))
        #expect(reader.worst <= .seconds(3), "seed \(seed): \(reader.worst) while all is well")
        for node in three.cluster.endpoints {
            three.cluster.partition([node])
            try three.cluster.run(for: .seconds(7))
            three.cluster.repairCuts()
            try three.cluster.run(for: .seconds(3))
            node.pause()
            try three.cluster.run(for: .milliseconds(1500))
            try node.resume()
            try three.cluster.run(for: .seconds(2))
            node.pause()
            try three.cluster.run(for: .seconds(20))
            try node.resume()
            try three.cluster.run(for: .seconds(3))
            node.crash()
            try three.cluster.run(for: .seconds(5))
            three.cluster.partition([node])
            try node.boot()
            try three.cluster.run(for: .seconds(5))
            three.cluster.repairCuts()
            try three.cluster.run(for: .seconds(5))
        }
        #expect(reader.wrong.isEmpty, "seed \(seed): \(reader.wrong.first ?? "")")
        #expect(three.cluster.findings.isEmpty)
        try Seeds.requireActivity(reader.answered > 1000 && reader.worst > .seconds(5), "\(reader.answered) reads")
    }

    private static let counts = CountsCall(service: .dmcheck).by(ThreeNodes.caller)

    private func staleCount(at node: SimulatedNode, in three: ThreeNodes) throws -> (users: Int, bound: Duration)? {
        let answer = try three.answer(to: Self.counts.stale, at: node)
        guard case .success(let served) = answer else { return nil }
        return (served.answer.unmarked, .seconds(served.staleSeconds))
    }
}

/// Counts users with a stale read at each node in turn, and compares the counts with the acknowledged writes.
private final class StaleReader: SimulatedActor {
    var writers: [Writer] = []
    private(set) var wrong: [String] = []
    private(set) var answered = 0
    private(set) var worst = Duration.zero
    private let seed: UInt64
    private var asked: [RequestID: (at: Duration, node: String)] = [:]
    private var turns = 0

    init(seed: UInt64) { self.seed = seed }

    func act(as number: Int, in cluster: SimulatedCluster) {
        turns += 1
        let nodes = cluster.endpoints.filter(\.isRunning)
        if !nodes.isEmpty {
            let node = nodes[turns % nodes.count]
            let request = CountsCall(service: .dmcheck).by(ThreeNodes.caller).stale
            if let id = cluster.submit(request, at: node, by: number) {
                asked[id] = (cluster.time, node.identity.name)
            }
        }
        cluster.wake(number, after: .milliseconds(50))
    }

    func answered(
        _ id: RequestID, _ answer: AnyAnswer, as number: Int, in cluster: SimulatedCluster
    ) {
        guard let (began, node) = asked.removeValue(forKey: id),
            case .success(let served as Served<ShardCounts>) = answer
        else { return }
        let (counts, seconds) = (served.answer, served.staleSeconds)
        answered += 1
        worst = max(worst, .seconds(seconds))
        let since = began - .seconds(seconds)
        let owed = writers.reduce(0) { $0 + Writer.usersPerCall * $1.acknowledged.count { $0 < since } }
        if counts.unmarked < owed {
            wrong.append(
                "\(node) at \(cluster.time): \(counts.unmarked) users, \(owed) were acknowledged \(seconds) s ago")
        }
    }

    func lost(_ id: RequestID, as number: Int, in cluster: SimulatedCluster) { asked[id] = nil }
}
