import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("What every node hears from all the others", .longComputation)
struct ManyNodesTests {
    private static let marking = Marking(service: .dmcheck, lane: .normal)

    private func users(_ prefix: String, count: Int) throws -> [UserReference] {
        try (0..<count).map { UserReference(screenName: try #require(ScreenName("\(prefix)\($0)"))) }
    }

    /// The announcements that all nodes send in 18 seconds, which begin with `work`.
    private func announcements(in cluster: SimulatedCluster, during work: () throws -> Void) throws -> Int {
        var count = 0
        cluster.onEffect = { effect, _ in
            guard case .send(_, let messages) = effect else { return }
            for case .leading in messages { count += 1 }
        }
        let end = cluster.time + .seconds(18)
        try work()
        try #require(cluster.time < end)
        try cluster.run(for: end - cluster.time)
        return count
    }

    @Test("the lists of a crawl cause no announcements")
    func quietCrawl() throws {
        let nodes = try ThreeNodes(seed: 1, shards: 6, spare: 3)
        let organiser = Organiser(nodes: nodes, shards: ShardID.all(count: 6))
        let (client, walk) = (ClientID(rawValue: 1), try #require(ServiceName("walk")))
        let change = ServiceChange(
            schema: .users, settings: [.init(name: .bucketSize, value: 1)], discoverFor: [.dmcheck])
        try organiser.send(RegistryCall(.putService(walk, change)))
        try organiser.send(AddUsersCall(users("owner", count: 60), mark: Marking(service: walk, lane: .normal)))
        // The first work of a shard is announced, so each has some already.
        for shard in organiser.shards { try nodes.addWork(to: shard) }
        _ = try nodes.register(client)
        try nodes.cluster.run(for: .seconds(2))

        let order = LeaseOrder(service: walk, count: 1, waitSeconds: 0, key: nil)
        let caller = Caller.client(client, .simulated(1))
        let atRest = try announcements(in: nodes.cluster) {}
        let inCrawl = try announcements(in: nodes.cluster) {
            for number in 0..<20 {
                let lease = try #require(try organiser.send(order, by: caller).leases.first)
                let list = ListPart(related: try users("list\(number)_", count: 10))
                let row = ReportedResult(screenName: lease.users[0].screenName, verdict: .listed, list: list)
                try organiser.send(ReportCall(lease: lease.id, rows: [row]), by: caller)
                try nodes.cluster.run(for: .milliseconds(300))
            }
        }

        let counts = try organiser.send(CountsCall(service: walk))
        #expect(counts.discovery?.discovered == 200)
        // Each of six nodes announces to five others, and the window may catch one round more or less.
        #expect(abs(atRest - 20 * 30) <= 30)
        #expect(abs(inCrawl - atRest) <= 30)
    }

    @Test("a long poll gets new work although its node has not heard that the lane was empty")
    func refilledLane() throws {
        let nodes = try ThreeNodes(seed: 1, shards: 4)
        let client = ClientID(rawValue: 1)
        let request = try nodes.register(client, waitSeconds: 10)
        // A poll waits at the leader of its client's home shard. The work must be on another node.
        let placement = nodes.cluster.nodes[0].identity.placement
        let entry = try nodes.leader(of: placement(.client(client)))
        let shard = try #require(ShardID.all(count: 4).first { !entry.serves($0) })
        let work = try users("user", count: 100).filter { placement(.user($0.screenName)) == shard }.prefix(8)
        try #require(work.count == 8)
        func add(_ user: UserReference) throws {
            _ = try nodes.answer(to: AddUsersCall([user], mark: Self.marking).by(ThreeNodes.caller), at: entry).get()
        }

        // Each poll takes the only bucket. The next one waits, mostly before a regular announcement says so.
        for user in work {
            let poll = try #require(nodes.cluster.submit(request, at: entry))
            try nodes.cluster.run(for: .milliseconds(150))
            try add(user)
            try nodes.cluster.run(for: .milliseconds(200))
            let leased = try nodes.cluster.takeAnswer(to: poll)?.get().leases.flatMap(\.users).map(\.screenName)
            try #require(leased == [user.screenName])
        }
    }

    @Test("a request that waits for a job on another node is answered when that ends")
    func awaitedJob() throws {
        let nodes = try ThreeNodes(seed: 1, shards: 1, spare: 2)
        let leader = try nodes.leader(of: ShardID(index: 0))
        for (number, node) in nodes.cluster.nodes.enumerated() where node !== leader {
            let unmarked = AddUsersCall(try users("user\(number)_", count: 10), mark: nil)
            _ = try nodes.answer(to: unmarked.by(ThreeNodes.caller), at: node).get()

            let began = nodes.cluster.time
            let job = JobCall(Self.marking, id: JobID(proxy: UInt64(number + 1)))
            let marked = try nodes.answer(to: job.by(ThreeNodes.caller), at: node).get()
            #expect(marked == 10)
            // The regular announcements are 900 ms apart.
            #expect(nodes.cluster.time - began < .milliseconds(200))
        }
    }

    @Test(
        "a clock's offset is counted from the lower median of all clocks",
        arguments: [[0, 200, -200], [100, -200, 200, 0], [200, 0, -100, 100, -200], [-100, 100, 0, -200, 200, 200]])
    func medianClock(offsets: [Int]) throws {
        let nodes = try ThreeNodes(seed: 1, spare: offsets.count - 3)
        for (node, offset) in zip(nodes.cluster.nodes, offsets) { node.setWallClock(ahead: Int64(offset)) }
        try nodes.cluster.run(for: .seconds(15))

        let members = try nodes.view(at: nodes.cluster.nodes[0]).members
        for (node, offset) in zip(nodes.cluster.nodes, offsets) {
            let member = try #require(members.first { $0.name == node.identity.name })
            // The median is 0 in each case. A message takes up to 5 ms.
            #expect(abs(member.clockOffsetMilliseconds - offset) <= 10, "\(member.name)")
        }
    }
}
