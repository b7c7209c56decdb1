import HashRing
import Shard
import ShardMessages
import ShardStore
import TestConditions
import Testing
import Values

@Suite("A row that cannot be decoded")
struct DamagedRowTests {
    /// What makes a shard read the row.
    enum Reading: Sendable {
        case opening
        case query(Query)
        case command(Command)
    }

    struct Damage: Sendable, CustomTestStringConvertible {
        let sql: String
        let reading: Reading

        init(_ sql: String, _ reading: Reading = .opening) { (self.sql, self.reading) = (sql, reading) }

        var testDescription: String { sql }
    }

    private static let ann = Volunteer(1)
    private static let page = Page(limit: 100)
    private static let dataset = DatasetID(rawValue: 1)

    private static let user = Reading.query(.user(name("done"), asOf: nil))
    private static let trace = Reading.query(.events(name("done"), page))
    private static let listing = Reading.query(.users(UserFilter(service: .dmcheck), page))
    private static let activity = Reading.query(.activity(ann.id, from: nil, to: nil, page))
    private static let relationsOut = Reading.query(.relations(RelationQuery(.all, RelationFilter(), page)))
    private static let relationsIn = Reading.query(.relations(RelationQuery(.to(name("a")), RelationFilter(), page)))
    private static let correction = Reading.command(
        .addKnown([KnownAnswer(user: UserReference(screenName: name("sure")), verdict: .dm)], .dmcheck))
    private static let deletion = Reading.command(.deleteUser(name("done")))
    private static let reservation = Reading.query(
        .mayLease(
            Reservation(
                client: ann.id, secret: ann.secret, service: .dmcheck, count: 1,
                key: Reservation.Key(key: "key", body: [1]), urgentShards: [], normalShards: [], slotsConfirmed: true)))

    /// The key of a task in a queue that does not exist.
    private static let strayKey = "99 << 40"

    private static let work = [
        Damage("UPDATE leases SET state = 9 WHERE state = 2", trace),
        Damage("UPDATE leases SET secret = x'00'"),
        Damage("UPDATE leases SET secret = x'00' WHERE state = 2", user),
        Damage("UPDATE leases SET home = 65537"),
        Damage("UPDATE leases SET id = x'01' WHERE state = 1"),
        Damage("UPDATE leases SET first = \(strayKey)"),
        Damage("UPDATE leases SET count = -1"),
        Damage("UPDATE leases SET reported = 2"),
        Damage("UPDATE leases SET positions = zeroblob(999)"),
        Damage("UPDATE leases SET deadline = 9223372036854775807"),
        Damage("DELETE FROM leases WHERE state = 2", user),
        Damage("UPDATE buckets SET state = 9", user),
        Damage("UPDATE buckets SET count = count + 1", user),
        Damage("UPDATE buckets SET outcomes = x'0f', count = 1", user),
        Damage("UPDATE buckets SET unproven = -1", user),
        Damage("UPDATE observations SET rows = x'0000'", user),
        Damage("INSERT INTO exclusions VALUES(1, 1 << 40, -1, 0)"),
        Damage("INSERT INTO refusals VALUES(x'00', 1, 9223372036854775807)", .command(.purge)),
    ]

    private static let users = [
        Damage("UPDATE users SET name = 'no name' WHERE name = 'done'", listing),
        Damage("UPDATE users SET name = '' WHERE name = 'done'", listing),
        Damage("UPDATE users SET account = -1", user),
        Damage("UPDATE users SET account = 'none'", user),
        Damage("UPDATE users SET last = \(strayKey)", user),
        Damage("UPDATE tasks SET mark = 9", user),
        Damage("UPDATE tasks SET previous = \(strayKey)", user),
        Damage("DELETE FROM arrivals", trace),
        Damage("UPDATE queues SET lane = 99"),
        Damage("UPDATE queues SET service = 'No Service'"),
        Damage("UPDATE queues SET id = id + 100"),
        Damage("DELETE FROM state WHERE key = 'queue/1'"),
        Damage("UPDATE state SET value = x'ff' WHERE key = 'totals'"),
        Damage("INSERT INTO jobs VALUES(1, x'ff', 0)", .command(.jobStep)),
        Damage("INSERT INTO account_mismatches VALUES(1, 1, 'none', zeroblob(18), 0)", trace),
        Damage("INSERT INTO account_mismatches VALUES(1, 1, '7', x'01', 0)", trace),
        Damage(
            "UPDATE tombstones SET generation = -1",
            .command(.addUsers([UserReference(screenName: name("gone"))], mark: nil))),
        Damage(
            "UPDATE streaks SET first = \(strayKey)", .query(.dataset(.rows(dataset, from: 0, count: 9, asOf: nil)))),
    ]

    private static let clients = [
        Damage("UPDATE clients SET state = 9", .query(.statistics)),
        Damage("UPDATE clients SET record = x'ff'", .query(.client(ann.id))),
        Damage("UPDATE slots SET lane = 256"),
        Damage("UPDATE slots SET state = 9"),
        Damage("UPDATE slots SET service = ''"),
        Damage("UPDATE keys SET slots = x'ff'", reservation),
        Damage("UPDATE activity SET lease = x'01'", activity),
        Damage("UPDATE activity SET service = '?'", activity),
        Damage("UPDATE activity SET kind = CAST(x'ff' AS TEXT)", activity),
        Damage("INSERT INTO sources VALUES(1, 1, x'ff')", .query(.openWork)),
        Damage("UPDATE channels SET peer = 0"),
        Damage("UPDATE channels SET delivered = sent + 1"),
        Damage(
            "INSERT INTO outbox VALUES(1, 9999, x'ff')", .query(.outbox(target: ShardID(index: 0), after: 0, limit: 99))
        ),
    ]

    private static let trust = [
        Damage("UPDATE known SET verdict = 99 WHERE name = 'sure'", correction),
        Damage("UPDATE known SET account = 'none' WHERE name = 'sure'", correction),
        Damage("UPDATE known SET service = '?'"),
        Damage("INSERT INTO held_buckets VALUES(1 << 40, x'ff')"),
        Damage("INSERT INTO trust_statuses VALUES(1, x'ff')"),
        Damage("INSERT INTO reputations VALUES(1, 0, 0, x'ff')", .query(.client(ann.id))),
        Damage("INSERT INTO reputations VALUES(1, 1, 2, x'ff')", .query(.statistics)),
        Damage("INSERT INTO reverts VALUES(1, 1, 1, x'ff')", .query(.audit(.reverts(ann.id, page)))),
        Damage("INSERT INTO revert_jobs VALUES(1, 0, 1, x'ff')"),
        Damage("INSERT INTO revert_marks VALUES(1, 1, x'ff')", user),
    ]

    private static let lists = [
        Damage("UPDATE lists SET state = 9", relationsOut),
        Damage("UPDATE list_owners SET lists = -1", relationsOut),
        Damage("UPDATE list_chunks SET entries = x'ffff'", relationsOut),
        Damage("UPDATE list_chunks SET entries = x'00000101'", relationsIn),
        Damage("UPDATE list_chunks SET segment = 9", relationsOut),
        Damage("INSERT INTO graph_jobs VALUES(99, 0, 0, 0)"),
        Damage("UPDATE deleted_names SET deleted = 2", .command(.graph(.block(name("gone"), true)))),
        Damage("UPDATE discovery_stops SET reason = 99", .query(.events(name("owner"), page))),
        Damage("UPDATE discovery_totals SET reason = reason + 99", .query(.counts(.followings))),
        Damage("UPDATE dataset_parts SET id = 2"),
        Damage("UPDATE dataset_accounts SET standing = 15", deletion),
        Damage("UPDATE dataset_members SET key = -1", deletion),
        Damage("UPDATE dataset_rows SET user = x'ff'", .query(.dataset(.rows(dataset, from: 0, count: 9, asOf: nil)))),
        Damage("UPDATE dataset_catalog SET record = x'ff'", .query(.dataset(.all(after: "", limit: 9)))),
    ]

    /// Relations that were stored by name.
    private static let namedRelations = [
        Damage("UPDATE related_names SET names = x'ffff'", relationsOut),
        Damage("UPDATE related_names SET names = x'01'", relationsOut),
        Damage("UPDATE relations SET lists = x'0100'", relationsIn),
        Damage(
            """
            UPDATE lists SET progress = CAST(substr(progress, 1, 1) || x'01' || substr(progress, 3) AS BLOB);
            INSERT INTO related_accounts SELECT owner, name, 1, 'none' FROM relations;
            INSERT INTO graph_jobs SELECT 6, owner, number, 0 FROM lists
            """, .command(.jobStep)),
    ]

    /// A shard with rows in most tables.
    private static func makeShard(stateVersion: UInt32 = StateVersion.newest) throws -> Shards {
        let crawl = try Crawl(shards: 1, stateVersion: stateVersion)
        let shards = crawl.shards
        try shards.add(["done"])
        for key in ["key", "again"] {
            try shards.apply(.recheck([name("done")], Marking(service: .dmcheck, lane: .normal)))
            try shards.report(ann, try #require(try shards.lease(ann, key: key).first))
        }
        try shards.add(["leased", "gone"])
        _ = try #require(try shards.lease(crawl.bob).first)
        try crawl.list("owner", ["a", "b"])
        try shards.apply(.deleteUser(name("gone")))
        try shards.addDataset(["done"])
        try read(correction, from: shards)
        try crawl.settle()
        return shards
    }

    private static func read(_ reading: Reading, from shards: Shards) throws {
        switch reading {
        case .opening: break
        case .query(let query): _ = try shards.query(query)
        case .command(let command): try shards.apply(command)
        }
    }

    /// Requires that the shard reads its sound rows, and refuses the damaged ones.
    private static func requireError(for damage: Damage, in shards: Shards) throws {
        let id = shards.ids[0]
        let sound = try shards[1].snapshot()
        try shards.load(sound, into: id)
        try read(damage.reading, from: shards)

        let file = try Connection(image: sound)
        try file.execute(damage.sql)
        try #require(file.rows > 0)
        let error = #expect(throws: StoreError.self) {
            try shards.load(file.image(), into: id)
            try read(damage.reading, from: shards)
        }
        guard case .corrupt = error else {
            Issue.record("damage, not \(String(describing: error))")
            return
        }
    }

    @Test("is damage, in every table", .longComputation, arguments: work + users + clients + trust + lists)
    func isDamage(_ damage: Damage) throws { try Self.requireError(for: damage, in: Self.makeShard()) }

    @Test("is damage in the earlier layout of relations", arguments: namedRelations)
    func earlierLayout(_ damage: Damage) throws {
        try Self.requireError(for: damage, in: Self.makeShard(stateVersion: StateVersion.accounts - 1))
    }

    @Test(
        "is damage among the candidates of discovery",
        arguments: ["name = 'no name'", "account = 'none'", "source = 99999"]
    )
    func candidate(_ change: String) throws {
        let crawl = try Crawl(shards: 1, stateVersion: StateVersion.sharedDeliveries) { $0.maxDepth = 1 }
        let (shards, id) = (crawl.shards, crawl.shards.ids[0])
        try crawl.list("owner", ["a"])
        try shards.apply(.jobStep)
        // The name reaches its shard, which asks for budget. The answer is left in the outbox.
        for _ in 0..<2 { try shards.deliver() }
        guard case .outbox(let first, let events) = try shards.query(.outbox(target: id, after: 0, limit: 9)) else {
            throw CheckRefusal.notFinished
        }
        let answer = Reading.command(.inbox(source: id, first: first, events: events))
        try Self.requireError(for: Damage("UPDATE discovery_candidates SET \(change)", answer), in: shards)
    }

    @Test(
        "is damage in what a crawl keeps of its passes and paths",
        arguments: [
            Damage("UPDATE discovery_receipts SET receipt = x'ff'", .command(.discovery(.add([lateAddition])))),
            Damage("UPDATE discovery_grants SET shares = x'ff'", .command(.discovery(.takeBudget([lateRequest])))),
            Damage("UPDATE crawl_paths SET source = 'No Service'", .command(.jobStep)),
            Damage("UPDATE crawl_paths SET depth = -1", .command(.jobStep)),
        ])
    func crawl(_ damage: Damage) throws {
        let crawl = try Crawl(shards: 1) { ($0.maxDepth, $0.discoverFor) = (1, [.dmcheck]) }
        try crawl.list("owner", ["a"])
        try crawl.settle()
        try crawl.shards.steer(.followings, .stop)
        try Self.requireError(for: damage, in: crawl.shards)
    }

    private static let firstPass = PassID(source: ShardID(index: 0), number: 1)
    private static let lateRequest = BudgetRequest(pass: firstPass, service: .followings, shares: [])
    private static let lateAddition = Addition(
        pass: firstPass, allowance: 0, names: NameParcel(target: firstPass.source, service: .followings, groups: []))

    @Test(
        "stops a grant, which would otherwise leave the user out",
        arguments: ["UPDATE users SET name = 'no name' WHERE uid = 1", "DELETE FROM users WHERE uid = 1"])
    func grant(_ sql: String) throws {
        let shards = try Shards()
        try shards.add(["one", "two"])
        let lease = LeaseID(shard: shards.ids[0], secret: 1)
        let ask = SlotAsk(slot: SlotID(rawValue: 1), lease: lease, lane: .normal, allowance: 2)
        let order = shards.order(ask, of: Self.ann, home: shards.ids[0])
        try Self.requireError(for: Damage(sql, .command(.grant(order))), in: shards)
    }
}
