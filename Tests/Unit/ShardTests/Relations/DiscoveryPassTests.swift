import Coding
import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("N2: a pass of discovery has the same result whenever its leader is replaced")
struct DiscoveryPassTests {
    /// With three shards that all get names, a pass makes nine calls.
    private static let steps = 0...9

    /// A crawl in which the list of "owner" waits. It has 30 names, of which 10 are marked already.
    private func crawl(budget: Int = 1000) throws -> Crawl {
        let crawl = try Crawl { ($0.maxDepth, $0.dailyBudget, $0.discoverFor) = (1, budget, [.dmcheck]) }
        try crawl.shards.add(Crawl.names(0..<10))
        try crawl.list("owner", Crawl.names(0..<30))
        return crawl
    }

    private func leader(of owner: String = "owner", in crawl: Crawl) -> PassRunner {
        PassRunner(in: crawl.shards, source: crawl.shards.shard(of: name(owner)))
    }

    private func totals(_ crawl: Crawl) throws -> [Int] {
        let counts = try crawl.discovery()
        return [counts.discovered, counts[.alreadyMarked], counts[.dailyBudget], counts.underWay]
    }

    @Test("a known name reaches no second log, and a new one only that of its shard")
    func logged() throws {
        let crawl = try crawl()
        let before = crawl.shards.logs.mapValues(\.count)
        try leader(in: crawl).run()
        for user in Crawl.names(0..<30) {
            let holders = crawl.shards.ids.filter { id in
                crawl.shards.logs[id, default: []].dropFirst(before[id] ?? 0).contains {
                    $0.contains(UserReference(screenName: name(user)).encoded())
                }
            }
            #expect(
                holders == (Crawl.names(0..<10).contains(user) ? [] : [crawl.shards.shard(of: name(user))]), "\(user)")
        }
        let counts = try totals(crawl)
        #expect(counts == [20, 10, 0, 0])
    }

    @Test("the counts and the budget are exact, wherever two leaders are when they take turns", arguments: [1000, 12])
    func N2_twoLeaders(budget: Int) throws {
        let added = min(budget, 20)
        for (first, second) in Self.steps.flatMap({ first in [3, 4, 6, 9].map { (first, $0) } }) {
            let crawl = try crawl(budget: budget)
            let (former, present) = (leader(in: crawl), leader(in: crawl))
            try former.run(steps: first)
            try present.run(steps: second)
            try former.run()
            try present.run()
            try crawl.settle()
            let (counts, stops) = try (totals(crawl), crawl.stops(of: "owner"))
            #expect(counts == [added, 10, 20 - added, 0], "after \(first) and \(second) steps")
            #expect(stops.last == [.text("alreadyMarked"), .number(10)])
            #expect(try crawl.shards.counts().pending == 10 + added)
        }
    }

    @Test("budget that two lists took for the same names goes to a third, which had found none left", arguments: steps)
    func N2_returnedBudget(steps: Int) throws {
        let crawl = try Crawl { ($0.maxDepth, $0.dailyBudget, $0.discoverFor) = (1, 20, [.dmcheck]) }
        let owners = ["a", "b", "c"]
        try #require(Set(owners.map { crawl.shards.shard(of: name($0)) }).count == 3)
        let leases = try owners.map { try crawl.lease($0) }
        for (place, names) in [0..<10, 0..<10, 10..<25].enumerated() {
            try crawl.report([Crawl.part(owners[place], Crawl.names(names))], leases[place])
        }
        let leaders = owners.map { leader(of: $0, in: crawl) }
        for leader in leaders.prefix(2) { try leader.run(steps: 4) }
        try leaders[2].run(steps: steps)
        try crawl.settle()
        let counts = try totals(crawl)
        #expect(counts == [20, 10, 5, 0])
    }

    @Test("a name that another list has added with the last budget still gets the shorter path", arguments: 0...4)
    func N2_lastBudget(steps: Int) throws {
        let crawl = try Crawl { ($0.maxDepth, $0.dailyBudget) = (3, 2) }
        try crawl.list("a", ["b"])
        try crawl.settle()
        let deeper = try #require(try crawl.shards.lease(crawl.ann, service: .followings).first)
        try crawl.list("c", ["x"])
        let nearer = leader(of: "c", in: crawl)
        try nearer.run(steps: steps)
        try crawl.report([Crawl.part("b", ["x"])], deeper)
        try leader(of: "b", in: crawl).run()
        try nearer.run()
        try crawl.settle()
        let (found, counts) = try (crawl.shards.user("x"), totals(crawl))
        #expect(found?.depth == 1)
        #expect(counts == [2, 1, 0, 0])
    }

    @Test("a grant that stays open holds nobody up on a later day, or after a recovery", arguments: [true, false])
    func abandonedGrant(isNextDay: Bool) throws {
        let crawl = try crawl(budget: 12)
        let (shards, lost) = (crawl.shards, crawl.shards.ids.filter { $0 != crawl.shards.shard(of: name("owner")) }[1])
        let share = BudgetShare(target: lost, count: 5, hasUpdates: false)
        let request = BudgetRequest(pass: PassID(source: lost, number: 1), service: .followings, shares: [share])
        try shards.apply(.discovery(.takeBudget([request])), to: .budgets)
        if isNextDay {
            shards.advance(seconds: 86_400)
        } else {
            try shards.recover(lost, from: shards.machine(lost).snapshot())
            try shards.deliverAcrossGaps()
        }
        for _ in 0..<6 { try leader(in: crawl).run() }
        let counts = try crawl.discovery()
        #expect([counts.discovered, counts.underWay] == [isNextDay ? 12 : 7, 0])
    }

    @Test("a shard refuses an addition until it has the state version")
    func earlierVersion() throws {
        let shards = try Crawl(stateVersion: StateVersion.sharedDeliveries).shards
        for command in DiscoverySample.commands {
            let outcome = try shards.apply(.discovery(command))
            #expect(outcome == .refused(.notConfigured))
        }
    }

    @Test("a name beyond the budget is not logged")
    func beyondBudget() throws {
        let crawl = try crawl(budget: 0)
        try leader(in: crawl).run()
        let outcomes = crawl.shards.outcomes.values.joined()
        #expect(!outcomes.contains { if case .additionReceipts = $0 { true } else { false } })
        let counts = try totals(crawl)
        #expect(counts == [0, 10, 20, 0])
    }

    @Test("names that all belong to one shard are added in entries of the usual size")
    func oneShard() throws {
        let crawl = try Crawl { ($0.maxDepth, $0.maxConnections) = (1, 5000) }
        let names = Crawl.names(0..<4000).filter { crawl.shards.shard(of: name($0)) == crawl.shards.ids[2] }
        try crawl.list("owner", names)
        try leader(in: crawl).run()
        let first = try crawl.discovery()
        #expect(first.discovered == Limits.rowsPerEntry)
        try crawl.settle()
        let counts = try totals(crawl)
        #expect(counts == [names.count, 0, 0, 0])
    }

    @Test("a former leader's addition does not undo a revert", arguments: steps)
    func N15_lateAddition(steps: Int) throws {
        let crawl = try Crawl { $0.maxDepth = 1 }
        try crawl.list("owner", Crawl.names(0..<30), by: crawl.eve)
        let former = leader(in: crawl)
        try former.run(steps: steps)
        try crawl.shards.revert(crawl.eve)
        try crawl.settle()
        try former.run()
        try crawl.settle()
        let counts = try crawl.shards.counts(.followings)
        #expect(counts.pending + counts.bucketed == 1, "only the owner waits, for another list")
    }

    @Test("I21: a restore adds the names, whichever shard was copied before the pass", arguments: 0..<3)
    func restored(early: Int) throws {
        let crawl = try crawl()
        let (shards, id) = (crawl.shards, crawl.shards.ids[early])
        try shards.deliver()
        let copy = try shards.machine(id).snapshot()
        try leader(in: crawl).run()
        try shards.restore([id: copy])
        try crawl.settle()
        let (pending, discovered) = try (shards.counts().pending, crawl.discovery().discovered)
        #expect([pending, discovered] == [30, 20])
    }

    @Test("I21: a restore adds a name that was imported and found known after its shard was copied")
    func restoredWithoutKnownName() throws {
        let crawl = try Crawl { $0.maxDepth = 1 }
        let shards = crawl.shards
        let (owner, found) = ("b", "c")
        try #require(Set([owner, found].map { shards.shard(of: name($0)) } + [.budgets]).count == 3)
        try crawl.list(owner, [found])
        try shards.deliver()
        let early = [.budgets, shards.shard(of: name(found))]
        let copies = try early.map { ($0, try shards.machine($0).snapshot()) }

        try shards.add([found], service: .followings)
        try leader(of: owner, in: crawl).run()
        try shards.restore(Dictionary(uniqueKeysWithValues: copies))
        try crawl.settle()
        let restored = try shards.user(found)
        #expect(restored?.depth == 1)
    }

    @Test("ids that were kept apart before state version 7 reach the found users, and are then forgotten")
    func idsKeptApart() throws {
        let crawl = try Crawl(stateVersion: StateVersion.accounts - 1) { $0.maxDepth = 1 }
        let related = [UserReference(screenName: name("b"), accountID: AccountID("7"))]
        try crawl.report(
            [ReportedResult(screenName: name("a"), verdict: .listed, list: ListPart(related: related))],
            crawl.lease("a"))
        try #require(try crawl.rows(in: "related_accounts") == 1)
        crawl.shards.stateVersion = StateVersion.newest
        try crawl.shards.configure()
        try crawl.settle()
        let (found, left) = try (crawl.shards.user("b"), crawl.rows(in: "related_accounts"))
        #expect(found?.user.accountID?.text == "7")
        #expect(left == 0)
    }

    @Test("I21: a restore in the middle of a pass loses neither budget nor counts", arguments: steps)
    func restoredMidway(steps: Int) throws {
        let crawl = try crawl(budget: 12)
        try leader(in: crawl).run(steps: steps)
        try crawl.shards.restore([:])
        try crawl.settle()
        let counts = try totals(crawl)
        #expect(counts == [12, 10, 8, 0])
    }

    @Test("a restore of a crawl at rest does not continue it")
    func restoredAtRest() throws {
        let crawl = try crawl(budget: 12)
        try crawl.settle()
        crawl.shards.advance(seconds: 86_400)
        try crawl.shards.restore([:])
        try crawl.settle()
        let counts = try totals(crawl)
        #expect(counts == [12, 10, 8, 0])
    }

    @Test("a shard that has lost its last passes goes on above their numbers")
    func lostPasses() throws {
        let crawl = try crawl()
        let (shards, source) = (crawl.shards, crawl.shards.shard(of: name("owner")))
        let later = PassID(source: source, number: 50)
        try shards.apply(
            .discovery(.takeBudget([BudgetRequest(pass: later, service: .followings, shares: [])])), to: .budgets)
        let nothing = NameParcel(target: shards.ids[1], service: .followings, groups: [])
        let addition = Addition(pass: PassID(source: source, number: 90), allowance: 0, names: nothing)
        try shards.apply(.discovery(.add([addition])), to: shards.ids[1])
        try crawl.settle()
        let counts = try totals(crawl)
        #expect(counts == [20, 10, 0, 0])
    }

    @Test("a crawl that is under way in events ends exactly after the upgrade", arguments: 0..<6)
    func upgraded(deliveries: Int) throws {
        let crawl = try Crawl(stateVersion: StateVersion.sharedDeliveries) {
            ($0.maxDepth, $0.maxConnections, $0.discoverFor) = (1, 5000, [.dmcheck])
        }
        try crawl.list("owner", Crawl.names(0..<1200))
        for _ in 0..<deliveries {
            try crawl.apply(.jobStep, at: "owner")
            try crawl.shards.deliver()
        }
        crawl.shards.stateVersion = StateVersion.discoveryPasses
        try crawl.shards.configure()
        try crawl.settle()
        let counts = try totals(crawl)
        #expect(counts == [1200, 0, 0, 0])
        #expect(try crawl.rows(in: "discovery_candidates", "graph_jobs") == 0)
    }
}
