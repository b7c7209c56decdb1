import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("N2: discovery ends, and says why")
struct DiscoveryTests {
    /// A ring of 120 users with shortcuts.
    private func ring(_ user: String) -> [String] {
        let number = Int(user.dropFirst(4)) ?? 0
        return [number + 1, number + 2, number * 7 + 3].map { "user\($0 % 120)" }
    }

    @Test("two services that feed each other check every user of a cyclic graph once each")
    func N2_cycles() throws {
        let crawl = try Crawl { ($0.maxDepth, $0.discoverFor) = (1000, [.followings, .followers, .dmcheck]) }
        let checked = try crawl.walk(from: ["user0"], ring)
        #expect(checked.sorted() == (Crawl.names(0..<120) + Crawl.names(0..<120)).sorted())
        #expect(try crawl.shards.counts(.dmcheck).unmarked == 0)
        #expect(try crawl.discovery().underWay == 0)
        let inward = try Crawl.names(0..<120).flatMap { try crawl.relations(.to(name($0)), limit: 2) }
        #expect(try inward.newest(.max) == crawl.relations(.all, limit: 7).newest(.max))
    }

    @Test(
        "the users found within maxDepth do not depend on the order of reports", arguments: 1...4 as ClosedRange<UInt64>
    )
    func N2_shortestPaths(seed: UInt64) throws {
        var depths = ["user0": 0]
        for depth in 1...4 { depths.merge(depths.keys.flatMap(ring).map { ($0, depth) }, uniquingKeysWith: min) }
        let crawl = try Crawl(seed: seed) { ($0.maxDepth, $0.bucketSize) = (4, 1) }
        #expect(try crawl.walk(from: ["user0"], ring).sorted() == depths.keys.sorted())
        for (user, depth) in depths { #expect(try crawl.shards.user(user)?.depth == depth) }
        let (counts, all) = (try crawl.discovery(), try crawl.relations(.all))
        #expect(counts.discovered == depths.count - 1)
        #expect(counts[.maxDepth] == all.count { depths[$0.from.folded] == 4 })
        #expect(counts.discovered + counts[.maxDepth] + counts[.alreadyMarked] == all.count)
    }

    @Test("marking a discovered user makes it a seed; being imported does not")
    func seeds() throws {
        let crawl = try Crawl { $0.maxDepth = 1 }
        let graph = { ["a": ["b"], "b": ["a", "c"], "c": ["d"]][$0] ?? [] }
        try crawl.shards.add(["b"], mark: nil)
        #expect(try crawl.walk(from: ["a"], graph) == ["a", "b"])
        #expect(try crawl.stops(of: "b") == [[.text("maxDepth"), .number(2)]])
        #expect(try crawl.walk(from: ["b"], graph) == ["c"])
        #expect(try crawl.stops(of: "b") == [[.text("alreadyMarked"), .number(1)]])
    }

    @Test("all shards share the daily budget, use it fully, and get a new one the next day")
    func N2_budget() throws {
        let crawl = try Crawl(shards: 16) { ($0.maxDepth, $0.dailyBudget, $0.discoverFor) = (1, 10, [.dmcheck]) }
        let leases = [try crawl.lease("a"), try crawl.lease("b")]
        for (user, lease) in zip(["a", "b"], leases) { try crawl.report([Crawl.part(user, Crawl.names(0..<8))], lease) }
        try crawl.list("c", Crawl.names(8..<40))
        try crawl.settle()
        #expect(try crawl.shards.counts().pending == 10)
        #expect(try crawl.stops(of: "c") == [[.text("dailyBudget"), .number(30)]])
        crawl.shards.advance(seconds: 86400)
        try crawl.list("c", Crawl.names(8..<40))
        try crawl.settle()
        #expect(try crawl.shards.counts().pending == 20)
    }

    @Test(
        "in an old log, names from several shards in one entry share a claim, count once if it is repeated, and keep the budget"
    )
    func N2_sharedEntry() throws {
        let crawl = try Crawl(shards: 4, stateVersion: StateVersion.sharedDeliveries) {
            ($0.maxDepth, $0.dailyBudget, $0.discoverFor) = (1, 50, [.dmcheck])
        }
        let (shards, owners) = (crawl.shards, (0..<8).map { "owner\($0)" })
        let leases = try owners.map { try crawl.lease($0) }
        for (place, lease) in leases.enumerated() {
            try crawl.report([Crawl.part(owners[place], Crawl.names(10 * place..<10 * place + 20))], lease)
        }
        for id in shards.ids { try shards.apply(.jobStep, to: id) }
        func batch(from source: ShardID, to target: ShardID) throws -> EventBatch? {
            let found = try shards.query(.outbox(target: target, after: 0, limit: 1000), of: source)
            guard case .outbox(let first, let events) = found else { return nil }
            return EventBatch(source: source, first: first, events: events)
        }

        for target in shards.ids {
            let entry = Command.inboxes(try shards.ids.compactMap { try batch(from: $0, to: target) })
            #expect(try shards.apply(entry, to: target) == shards.apply(entry, to: target))
            let sent = try #require(try batch(from: target, to: shards.ids[0])).events
            #expect(sent.count { if case .graph(.budgetAsked) = $0 { true } else { false } } == 1)
        }
        try crawl.settle()
        let counts = try crawl.discovery()
        #expect([counts.discovered, counts[.dailyBudget], counts[.alreadyMarked], counts.underWay] == [50, 40, 70, 0])
    }

    @Test("every shard learns that there are lists, without an event for each pair")
    func firstTasks() throws {
        let crawl = try Crawl(shards: 48)
        let last = crawl.shards.ids[47]
        try crawl.shards.apply(
            .addUsers([UserReference(screenName: name("a"))], mark: Marking(service: .followings, lane: .normal)),
            to: last)
        #expect(crawl.shards.machine(last).channels.heads.count == 16)
        try crawl.settle()
        for id in crawl.shards.ids {
            let counts: ShardCounts? =
                if case .counts(let found) = try crawl.shards.query(.counts(.followings), of: id) { found } else { nil }
            #expect(counts?.discovery != nil)
        }
    }

    @Test("a log of an earlier version replays with a claim for each event", arguments: [(UInt32(12), 2), (13, 1)])
    func claims(version: UInt32, expected: Int) throws {
        let shards = try Crawl(shards: 2, stateVersion: version).shards
        let origin = GraphEvent.Origin(list: ListID(owner: OwnerID(rawValue: 1), number: 0), isRepeated: false)
        let events = ["a", "b"].map { [UserReference(screenName: name($0))] }
            .map { OutboxEvent.graph(.found([.init(origin: origin, service: .followings, depth: 1, users: $0)])) }
        try shards.apply(.inbox(source: shards.ids[0], first: 1, events: events), to: shards.ids[1])
        #expect(shards.machine(shards.ids[1]).channels.heads.map { Int($0.last - $0.first) + 1 } == [expected])
    }

    @Test("an operator continues from the stored lists, with a greater depth or the next day's budget")
    func continued() throws {
        let crawl = try Crawl { ($0.dailyBudget, $0.discoverFor) = (10, [.dmcheck]) }
        func discover(_ service: ServiceName = .followings) throws -> [Int] {
            for id in crawl.shards.ids { try crawl.shards.apply(.graph(.discover(service)), to: id) }
            try crawl.settle()
            let counts = try crawl.discovery()
            #expect(counts.underWay + counts[.alreadyMarked] == 0)
            return [counts.discovered, counts[.maxDepth], counts[.dailyBudget]]
        }
        for index in 0..<4 { try crawl.list("a\(index)", Crawl.names(4 * index..<4 * index + 4)) }
        #expect(try discover() == [0, 16, 0])
        try crawl.shards.configure(.followings) { $0.settings.maxDepth = 1 }
        #expect(try discover(.followers) == [0, 16, 0])
        #expect(try discover() == [10, 0, 6])
        #expect(try discover() == [10, 0, 6])
        crawl.shards.advance(seconds: 86400)
        #expect(try discover() == [16, 0, 0])
        #expect(try crawl.shards.counts().pending == 16)
    }

    @Test("one of two agreeing clients cannot give a discovered user an account id of its choice")
    func accountIDs() throws {
        let crawl = try Crawl { ($0.maxDepth, $0.redundancy) = (1, 2) }
        let others = Crawl.names(0..<100)
        for (volunteer, ids) in [(crawl.ann, ["1", "2", ""]), (crawl.eve, ["1", "666", "667"])] {
            let related = zip(["b", "c", "d"] + others, ids + others.map { _ in "" }).map {
                UserReference(screenName: name($0), accountID: AccountID($1))
            }
            let row = ReportedResult(screenName: name("a"), verdict: .listed, list: ListPart(related: related))
            try crawl.report([row], crawl.lease("a", to: volunteer), by: volunteer)
        }
        try crawl.settle()
        let found = try ["b", "c", "d", "id:666", "id:667"].map { try crawl.shards.user($0)?.user }
        #expect(found.map(\.?.accountID?.text) == ["1", nil, nil, nil, nil])
        #expect(found[0] != nil && found[2] != nil)
    }

    @Test("a long list is followed in several batches")
    func longList() throws {
        let crawl = try Crawl { ($0.maxDepth, $0.maxConnections) = (1, 5000) }
        try crawl.list("a", Crawl.names(0..<4000))
        try PassRunner(in: crawl.shards, source: crawl.shards.shard(of: name("a"))).run()
        let first = try crawl.discovery().discovered
        #expect((1...PassRunner.chunksPerBatch * Limits.namesPerChunk).contains(first))
        try crawl.settle()
        #expect(try crawl.discovery().discovered == 4000)
    }

    @Test("I8: a replica that restarts all the time ends with the same contents")
    func restarts() throws {
        let crawl = try Crawl(shards: 2) { ($0.maxDepth, $0.dailyBudget) = (4, 30) }
        try crawl.walk(from: ["user0"], ring)
        try crawl.apply(.deleteUser(name("user3")), at: "user3")
        try crawl.settle()
        for id in crawl.shards.ids {
            var replica = try ShardMachine(path: nil, shard: id, keys: Shards.keys)
            for (index, entry) in (crawl.shards.logs[id] ?? []).enumerated() {
                let batch = try replica.apply([(UInt64(index + 1), 1, entry)])
                #expect(batch.outcomes.first?.outcome == crawl.shards.outcomes[id]?[index])
                if index % 3 == 0 {
                    replica = try ShardMachine(snapshot: replica.snapshot(), shard: id, keys: Shards.keys)
                }
            }
            #expect(try replica.query(.digest) == crawl.shards.query(.digest, of: id))
        }
    }
}
