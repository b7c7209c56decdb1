import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A revert takes back what only its lists brought")
struct WithdrawalTests {
    private let crawl: Crawl
    private var shards: Shards { crawl.shards }

    init() throws { crawl = try Crawl { ($0.maxDepth, $0.dailyBudget, $0.maxConnections) = (3, 5000, 5000) } }

    /// Leases until the user comes, and gives the other leases back.
    private func lease(_ user: String, to volunteer: Volunteer) throws -> LeaseRecord {
        var taken: [LeaseRecord] = []
        while taken.last?.users.contains(where: { $0.screenName == name(user) }) != true {
            taken += [try #require(try shards.lease(volunteer, service: .followings).first)]
        }
        for other in taken.dropLast() { try release(other, of: volunteer) }
        return try #require(taken.last)
    }

    private func release(_ lease: LeaseRecord, of volunteer: Volunteer, rows: [ReportedResult] = []) throws {
        try shards.apply(
            .report(lease.id, volunteer.id, volunteer.secret, rows: rows, release: true), to: lease.id.shard)
    }

    private func list(_ user: String, _ related: [String: String?], by volunteer: Volunteer) throws {
        try shards.add([user], service: .followings)
        let users = related.sorted { $0.key < $1.key }.map {
            UserReference(screenName: name($0.key), accountID: $0.value.flatMap { AccountID($0) })
        }
        let row = ReportedResult(screenName: name(user), verdict: .listed, list: ListPart(related: users))
        try release(lease(user, to: volunteer), of: volunteer, rows: [row])
        try settle()
    }

    private func settle() throws {
        shards.advance(seconds: 2)
        for id in shards.ids { try shards.apply(.purge, to: id) }
        try crawl.settle()
    }

    private func waiting() throws -> [String] {
        try shards.ids.flatMap { id -> [String] in
            guard case .export(let page) = try shards.query(.export(.followings, Page(limit: .max)), of: id) else {
                return []
            }
            return page.items.filter { [.pending, .bucketed, .leased].contains($0.state) }.map(\.user.screenName.folded)
        }.sorted()
    }

    private func id(of user: String) throws -> String? { try shards.user(user)?.user.accountID?.text }

    private func expectRightCounts(waiting count: Int, unmarked: Int) throws {
        let counts = try shards.counts(.followings)
        #expect([counts.pending + counts.bucketed + counts.leased, counts.unmarked] == [count, unmarked])
    }

    @Test("tasks and ids go, those that another list names stay, and an undo brings them back")
    func N15_withdrawn() throws {
        try list("liar", ["junk": "11", "shared": "12", "named": "13"], by: crawl.eve)
        try list("honest", ["shared": "12", "named": nil, "own": "14"], by: crawl.ann)
        let revert = try shards.revert(crawl.eve)
        #expect(try shards.progress(of: revert).isDone)
        #expect(try waiting() == ["liar", "named", "own", "shared"])
        #expect(try ["junk", "shared", "named", "own"].map(id) == [nil, "12", nil, "14"])
        try expectRightCounts(waiting: 4, unmarked: 1)
        try shards.undo(revert)
        #expect(try waiting() == ["junk", "named", "own", "shared"])
        #expect(try ["junk", "named"].map(id) == ["11", "13"])
        try expectRightCounts(waiting: 4, unmarked: 0)
        #expect(try crawl.rows(in: "doubts") == 0)
    }

    @Test("invented lists of invented users go too, and return with their results")
    func N15_chain() throws {
        try list("seed", ["one": nil], by: crawl.eve)
        try release(lease("one", to: crawl.eve), of: crawl.eve, rows: [Crawl.part("one", ["two"])])
        try settle()
        let revert = try shards.revert(crawl.eve)
        #expect(try waiting() == ["seed"])
        try shards.undo(revert)
        #expect(try waiting() == ["two"] && crawl.listed(by: "one") == ["two"])
        try expectRightCounts(waiting: 1, unmarked: 0)
    }

    @Test("results of others stay, and so do users and ids that an operator has named")
    func N15_kept() throws {
        try list("seed", ["checked": nil, "asked": "21", "junk": nil], by: crawl.eve)
        try release(lease("checked", to: crawl.ann), of: crawl.ann, rows: [Crawl.part("checked", [])])
        let asked = UserReference(screenName: name("asked"), accountID: AccountID("21"))
        try crawl.apply(.addUsers([asked], mark: Marking(service: .followings, lane: .normal)), at: "asked")
        try shards.revert(crawl.eve)
        #expect(try waiting() == ["asked", "seed"] && id(of: "asked") == "21")
        #expect(try shards.user("checked")?.verdicts.map(\.validTo) == [nil])
    }

    @Test("settings that were changed to stop a flood do not hinder the revert, and an operator's recheck stays")
    func N15_changedSettings() throws {
        try list("liar", ["junk": nil, "shared": nil, "wanted": nil], by: crawl.eve)
        try list("honest", ["shared": nil], by: crawl.ann)
        try shards.configure(.followings) { ($0.settings.maxDepth, $0.settings.discoverFor) = (0, []) }
        try crawl.apply(.recheck([name("wanted")], Marking(service: .followings, lane: .normal)), at: "wanted")
        let revert = try shards.revert(crawl.eve)
        #expect(try waiting() == ["liar", "shared", "wanted"])
        try shards.undo(revert)
        #expect(try waiting() == ["shared", "wanted"], "the restored list is followed under the present limits")
        try shards.configure(.followings) { ($0.settings.maxDepth, $0.settings.discoverFor) = (1, nil) }
        try shards.steer(.followings, .discover)
        try settle()
        #expect(try waiting() == ["junk", "shared", "wanted"])
    }

    @Test("a right result is accepted once the false id is gone")
    func N15_falseID() throws {
        try list("seed", ["real": "666"], by: crawl.eve)
        try shards.add(["real"], service: .followings)
        var right = Crawl.part("real", [])
        right.accountID = AccountID("7")
        try release(lease("real", to: crawl.ann), of: crawl.ann, rows: [right])
        #expect(try shards.user("real")?.possiblyRenamed == true)
        try shards.revert(crawl.eve)
        try release(lease("real", to: crawl.ann), of: crawl.ann, rows: [right])
        #expect(try waiting() == ["seed"] && id(of: "real") == "7" && shards.user("real")?.possiblyRenamed == false)
    }

    @Test("a leased user is withdrawn when its lease ends")
    func I1_leased() throws {
        try list("seed", ["junk": nil], by: crawl.eve)
        let held = try lease("junk", to: crawl.ann)
        try shards.revert(crawl.eve)
        #expect(try waiting() == ["junk", "seed"])
        try release(held, of: crawl.ann)
        #expect(try waiting() == ["seed"])
    }

    @Test("a task whose result comes back during a lease is done when that ends", arguments: [false, true])
    func I26_undoneDuringLease(expires: Bool) throws {
        try list("seed", ["one": nil], by: crawl.ann)
        try release(lease("one", to: crawl.eve), of: crawl.eve, rows: [Crawl.part("one", [])])
        let revert = try shards.revert(crawl.eve)
        let held = try lease("one", to: crawl.ann)
        try shards.undo(revert)
        if expires { try shards.expire(held) } else { try release(held, of: crawl.ann) }
        try settle()
        try expectRightCounts(waiting: 0, unmarked: 0)
        #expect(try shards.counts(.followings).done == 2)
    }

    @Test("a user that was discovered anew is not read again once an undo has brought its result back")
    func I26_undoneAfterNewDiscovery() throws {
        try list("seed", ["one": nil], by: crawl.eve)
        try release(lease("one", to: crawl.eve), of: crawl.eve, rows: [Crawl.part("one", [])])
        try settle()
        let revert = try shards.revert(crawl.eve)
        try list("seed", ["one": nil], by: crawl.ann)
        #expect(try waiting() == ["one"])
        try shards.undo(revert)
        try expectRightCounts(waiting: 0, unmarked: 1)
        #expect(try shards.believed("one") == [.listed])
    }

    @Test("a later list discovers a withdrawn user, with the budget that the revert has given back")
    func N15_budget() throws {
        let junk = Dictionary(uniqueKeysWithValues: Crawl.names(0..<5000).map { ($0, String?.none) })
        try shards.add(["honest", "liar"], service: .followings)
        let held = try lease("honest", to: crawl.ann)
        try crawl.report([Crawl.part("liar", junk.keys.sorted())], lease("liar", to: crawl.eve), by: crawl.eve)
        try settle()
        try expectRightCounts(waiting: 5001, unmarked: 0)
        try shards.revert(crawl.eve)
        try crawl.report([Crawl.part("honest", ["friend", "user7"])], held)
        try settle()
        #expect(try waiting() == ["friend", "liar", "user7"])
    }

    @Test(
        "a revert that overtakes discovery leaves nothing, and its undo discovers all", .longComputation,
        arguments: 0..<6)
    func N15_overtaking(steps: Int) throws {
        try crawl.list("seed", Crawl.names(0..<3000), by: crawl.eve)
        for _ in 0..<steps {
            try shards.stepJobs()
            try shards.deliverCarelessly()
        }
        let revert = try shards.startRevert(ClientWork(client: crawl.eve.id))
        try settle()
        #expect(try waiting() == ["seed"] && shards.progress(of: revert).isDone)
        try shards.undo(revert)
        try settle()
        #expect(try waiting().count == 3000)
    }

    @Test("with sampling, a list discovers nobody until it is confirmed")
    func N14_unconfirmedList() throws {
        let crawl = try Crawl { ($0.maxDepth, $0.trust) = (3, .sampled) }
        try crawl.list("seed", ["friend"], by: crawl.eve)
        try crawl.settle()
        #expect(try crawl.shards.user("friend") == nil)
        try crawl.list("seed", ["friend"])
        try crawl.settle()
        #expect(try crawl.shards.user("friend") != nil)
    }
}
