import ClusterSimulation
import Coding
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A thousand clients that wait", .longComputation)
struct WaitingCrowdTests {
    /// What all nodes have done together.
    private struct Cost {
        /// Each counts once for each of its three replicas.
        var appliedEntries = 0
        var queries = 0
        var imageBytes = 0
    }

    private func cost(in cluster: SimulatedCluster, of body: () throws -> Void) rethrows -> Cost {
        var cost = Cost()
        cluster.onApply = { _, _, _, _ in cost.appliedEntries += 1 }
        cluster.onEffect = { effect, _ in
            if case .query = effect { cost.queries += 1 }
            if case .persist(_, let write) = effect { cost.imageBytes += write.registry?.bytes.count ?? 0 }
        }
        try body()
        return cost
    }

    private func add(users count: Int, named prefix: String = "u", to three: ThreeNodes) throws {
        let users = (0..<count).compactMap { ScreenName("\(prefix)\($0)") }.map { UserReference(screenName: $0) }
        let call = AddUsersCall(users, mark: Marking(service: .dmcheck, lane: .normal))
        _ = try three.answer(to: call.by(ThreeNodes.caller), at: three.node("n1")).get()
    }

    /// The entries for each lease, when 200 users arrive.
    private func entriesPerLease(clients: Int, waitSeconds: Int, spare: Int) throws -> Double {
        let three = try ThreeNodes(seed: 1, shards: 16, spare: spare)
        let crowd = WaitingCrowd(of: clients, in: three.cluster, waitSeconds: waitSeconds)
        try three.cluster.run(for: .seconds(15))
        let spent = try cost(in: three.cluster) {
            try add(users: 200, to: three)
            #expect(try three.cluster.run(within: .seconds(2)) { crowd.leases > 0 }, "the work is begun")
            #expect(try three.cluster.run(within: .seconds(5)) { crowd.accepted == 200 })
            try three.cluster.run(for: .seconds(3))
        }
        #expect(crowd.refusals == [])
        return Double(spent.appliedEntries) / 3 / Double(crowd.leases)
    }

    @Test(
        "new work is begun within two seconds, and its leases cost little more than with ten clients",
        arguments: [(0, 0), (30, 0), (0, 3)])
    func I24_newWork(waitSeconds: Int, spare: Int) throws {
        let few = try entriesPerLease(clients: 10, waitSeconds: waitSeconds, spare: spare)
        let many = try entriesPerLease(clients: 1000, waitSeconds: waitSeconds, spare: spare)
        print(
            "entries for a lease, \(3 + spare) nodes, waiting \(waitSeconds) s: \(Int(few)) with 10 clients, \(Int(many)) with 1,000"
        )
        #expect(many <= 3 * few)
    }

    @Test("clients that have only waited, and then leave, do not delay one that has worked")
    func I24_crowdThatLeaves() throws {
        let three = try ThreeNodes(seed: 1, shards: 16)
        let volunteer = WaitingCrowd(of: 1, in: three.cluster)
        try add(users: 1, to: three)
        #expect(try three.cluster.run(within: .seconds(15)) { volunteer.accepted == 1 })

        let visitors = WaitingCrowd(of: 1000, in: three.cluster, firstID: 2)
        try three.cluster.run(for: .seconds(30))
        visitors.hasLeft = true
        try three.cluster.run(for: .seconds(1))
        try add(users: 1, named: "later", to: three)
        #expect(try three.cluster.run(within: .seconds(2)) { volunteer.accepted == 2 })
        #expect(visitors.emptyAnswers > 1000 && visitors.leases == 0)
    }

    @Test(
        "while results wait for a confirmation that none of them may give, they write nothing and seldom ask",
        arguments: [0, 3])
    func I24_unconfirmedResults(spare: Int) throws {
        let three = try ThreeNodes(seed: 1, shards: 16, spare: spare)
        let sampled = ServiceChange(schema: nil, settings: [.init(name: .trust, value: 1)])
        _ = try three.answer(
            to: RegistryCall(.putService(.dmcheck, sampled)).by(ThreeNodes.caller), at: three.node("n1")
        ).get()
        let crowd = WaitingCrowd(of: 1000, in: three.cluster)
        try three.cluster.run(for: .seconds(11))
        try add(users: 200, to: three)
        try three.cluster.run(for: .seconds(10))
        #expect(crowd.accepted == 200, "each user has one result, because the clients share a network")

        let before = (all: crowd.emptyAnswers, proven: crowd.emptyAnswersOfProven)
        let spent = try cost(in: three.cluster) { try three.cluster.run(for: .seconds(30)) }
        let asked = crowd.emptyAnswers - before.all
        let byProven = crowd.emptyAnswersOfProven - before.proven
        print("in 30 s: \(asked) empty answers, \(spent.appliedEntries / 3) entries, \(spent.queries) queries")
        #expect(spent.appliedEntries == 0)
        #expect((900...1500 + 150 * spare).contains(asked - byProven), "each node has five of them ask every second")
        #expect((1...150 * (3 + spare)).contains(byProven), "and at most five of those that have reported")
        #expect((16 * asked...20 * asked).contains(spent.queries), "a preview of each shard, and the client's check")
    }

    @Test(
        "work in another service ends a poll that watches, also if the first to be told does not come, and no other poll"
    )
    func I24_watchingOthers() throws {
        let three = try ThreeNodes(seed: 1)
        func poll(_ number: UInt64, watches: Bool) throws -> Pending<LeaseAnswer> {
            let client = ClientID(rawValue: number)
            _ = try three.register(client)
            var order = LeaseOrder(service: .followings, count: 1, waitSeconds: 30, key: nil)
            order.watchesOthers = watches
            return try #require(three.cluster.submit(order.by(.client(client, .simulated(1)))))
        }
        let watching = try (1...6).map { try poll($0, watches: true) }
        let plain = try poll(7, watches: false)
        try three.cluster.run(for: .seconds(5))
        #expect(watching.allSatisfy { three.cluster.takeAnswer(to: $0) == nil })

        try add(users: 1, to: three)
        let late = try poll(8, watches: true)
        try three.cluster.run(for: .seconds(2))
        for request in watching + [late] {
            #expect(try three.cluster.takeAnswer(to: request)?.get().servicesWithWork == [.dmcheck])
        }
        #expect(three.cluster.takeAnswer(to: plain) == nil)

        let informed = try poll(1, watches: true)
        try three.cluster.run(for: .seconds(5))
        #expect(three.cluster.takeAnswer(to: informed) == nil, "earlier work does not end a poll")
    }

    @Test("the uses of an invite cause little more than their entries, and each is still counted after a restart")
    func I24_usesOfInvite() throws {
        let three = try ThreeNodes(seed: 1)
        let (node, uses, digest) = (try three.node("n1"), 2000, [UInt8](repeating: 7, count: 32))
        func propose(_ command: RegistryCommand) throws {
            try three.answer(to: RegistryCall(command).by(ThreeNodes.caller), at: node).get()
        }
        func use(_ numbers: Range<Int>) throws {
            for number in numbers {
                try propose(.useInvite(digest: digest, ClientID(rawValue: 1 << 62 + UInt64(number))))
            }
        }
        try propose(.createInvite(digest: digest, uses: uses, expiresAt: node.now.wall.adding(seconds: 86_400)))
        let first = try cost(in: three.cluster) { try use(0..<50) }
        try use(50..<uses - 200)
        let last = try cost(in: three.cluster) { try use(uses - 200..<uses) }
        #expect(last.imageBytes > 0, "the log is still compacted")
        #expect(last.imageBytes / 200 <= first.imageBytes / 50)

        for node in three.cluster.nodes { node.crash() }
        for node in three.cluster.nodes { try node.boot() }
        try three.cluster.run(for: .seconds(10))
        #expect(three.cluster.nodes.map { $0.registry?.invites.first?.clients.count } == [uses, uses, uses])
        #expect(throws: Refusal.inviteRequired) { try use(uses..<uses + 1) }
    }
}
