import HashRing
import Shard
import ShardMessages
import ShardStore
import Testing
import Values

/// Shards with the services `followings` and `followers`, and helpers for tests of lists.
final class Crawl {
    let shards: Shards
    let (ann, bob, eve) = (Volunteer(1), Volunteer(2), Volunteer(3))
    /// The service whose lists ``lease(_:to:)`` asks for.
    var service = ServiceName.followings

    /// Discovery is off unless `change` raises `maxDepth`.
    init(
        shards count: Int = 3, seed: UInt64 = 1, stateVersion: UInt32 = StateVersion.newest,
        _ change: (inout ServiceSettings) -> Void = { _ in }
    ) throws {
        shards = try Shards(count, seed: seed, stateVersion: stateVersion)
        var settings = ServiceSettings()
        (settings.bucketSize, settings.maxDepth, settings.coolDownSeconds) = (4, 0, 0)
        change(&settings)
        for service in [ServiceName.followings, .followers] {
            try shards.configure(service) {
                $0 = Service(name: service, schema: .users, state: .active, settings: settings)
            }
        }
        for volunteer in [ann, bob, eve] { try shards.register(volunteer) }
    }

    static func names(_ numbers: Range<Int>) -> [String] { numbers.map { "user\($0)" } }

    static func part(_ user: String, _ related: [String], _ number: Int = 0, isLast: Bool = true) -> ReportedResult {
        let users = related.map { UserReference(screenName: name($0)) }
        return ReportedResult(
            screenName: name(user), verdict: .listed, list: ListPart(related: users, number: number, isLast: isLast))
    }

    /// A result without a list, such as `skipped`.
    static func outcome(_ user: String, _ verdict: Verdict) -> ReportedResult {
        ReportedResult(screenName: name(user), verdict: verdict, list: ListPart())
    }

    /// Adds a user as a seed, or rechecks it if it is marked.
    func order(_ user: String, in service: ServiceName) throws {
        let isMarked = try shards.user(user)?.tasks.contains { $0.service == service && $0.state != .unmarked } == true
        // Before state version 15 the recheck made the seed, and recorded logs have it so.
        let needsMark = !isMarked && shards.stateVersion >= StateVersion.taskReasons
        try shards.add([user], mark: needsMark ? .normal : nil, service: service)
        try apply(.recheck([name(user)], Marking(service: service, lane: .normal)), at: user)
    }

    /// Orders a user's list and leases it, a second later.
    func lease(_ user: String, to volunteer: Volunteer? = nil) throws -> LeaseRecord {
        shards.advance(seconds: 1)
        try order(user, in: service)
        try settle()
        return try #require(try shards.lease(volunteer ?? ann, service: service).first)
    }

    @discardableResult
    func apply(_ command: Command, at user: String) throws -> Outcome {
        try shards.apply(command, to: shards.shard(of: name(user)))
    }

    /// Reports in batches, as a node does; `nil` if one is refused. Checks each preview against the receipt.
    @discardableResult
    func report(_ rows: [ReportedResult], _ lease: LeaseRecord, by sender: Volunteer? = nil) throws -> ReportReceipt? {
        let (client, secret) = ((sender ?? ann).id, (sender ?? ann).secret)
        var batches = ReportBatches(rows, release: false)
        while !batches.isFinished {
            let preview = try shards.query(
                .mayReport(lease.id, client, secret, rows: batches.rows, release: false), of: lease.id.shard)
            let outcome = try shards.apply(
                .report(lease.id, client, secret, rows: batches.rows, release: false), to: lease.id.shard)
            guard case .reported(let receipt) = outcome, case .mayReport(let preview) = preview else { return nil }
            #expect(preview.receipt == receipt)
            batches.finishBatch(with: receipt)
        }
        return batches.receipt
    }

    /// Reports one whole list and returns the time of the report.
    @discardableResult
    func list(_ user: String, _ related: [String], by volunteer: Volunteer? = nil) throws -> Timestamp {
        #expect(try report([Self.part(user, related)], lease(user, to: volunteer), by: volunteer)?.accepted == 1)
        return shards.now
    }

    /// Runs jobs and delivers events, some of them late or twice, until nothing is left.
    func settle() throws {
        while shards.hasPendingWork || shards.isWalking {
            if !shards.hasPendingWork { try shards.endWalk() }
            try shards.stepJobs()
            try shards.deliverCarelessly()
        }
    }

    /// Reports the lists of `graph` in random order until no work is left. Returns the users in that order.
    @discardableResult
    func walk(from seeds: [String], _ graph: (String) -> [String]) throws -> [String] {
        try shards.add(seeds, service: .followings)
        var held: [LeaseRecord] = []
        var checked: [String] = []
        while true {
            shards.advance(seconds: 1)
            for id in shards.ids { try shards.apply(.purge, to: id) }
            try settle()
            for service in [ServiceName.followings, .followers] {
                held += try shards.lease(ann, count: 5, service: service)
            }
            held.shuffle(using: &shards.random)
            guard let lease = held.popLast() else { return checked }
            let users = lease.users.map(\.screenName.folded)
            checked += users
            try report(users.map { Self.part($0, graph($0)) }, lease)
        }
    }

    func relations(
        _ scope: RelationQuery.Scope, asOf: Timestamp? = nil, limit: Int = 1000, newest: Bool = false,
        account: AccountID? = nil
    ) throws
        -> [Relation]
    {
        var all: [Relation] = []
        for id in shards.ids {
            var page = Page(limit: limit)
            repeat {
                let query = RelationQuery(
                    scope, RelationFilter(asOf: asOf), page, wantsNewest: newest, account: account)
                guard case .relations(let part) = try shards.query(.relations(query), of: id) else { return [] }
                #expect(part.listing.items.count <= limit)
                all += part.listing.items
                page.after = part.listing.next
            } while page.after != nil
        }
        return all
    }

    /// The user's list now or at a time, sorted.
    func listed(by user: String, asOf: Timestamp? = nil) throws -> [String] {
        try relations(.from(name(user)), asOf: asOf ?? shards.now).map(\.to.folded).sorted()
    }

    func discovery(of service: ServiceName = .followings) throws -> DiscoveryCounts {
        try shards.ids.reduce(into: DiscoveryCounts()) { sum, id in
            if case .counts(let counts) = try shards.query(.counts(service), of: id), let part = counts.discovery {
                sum.add(part)
            }
        }
    }

    /// The lists that a service has asked for, by their accounts.
    func askedLists(of service: ServiceName = .followings) throws -> [String: AskedList] {
        var lists: [String: AskedList] = [:]
        for id in shards.ids {
            var page = Page(limit: 7)
            repeat {
                let found = try shards.query(.dataset(.askedLists(service, asOf: nil, page)), of: id)
                guard case .dataset(.askedLists(let part)) = found else { return [:] }
                for list in part.items { lists[list.owner.name?.folded ?? ""] = list }
                page.after = part.next
            } while page.after != nil
        }
        return lists
    }

    /// The depth at which a service has found the user.
    func depth(of user: String, in service: ServiceName) throws -> Int? {
        let found = try shards.query(.events(name(user), Page(limit: 1000)), of: shards.shard(of: name(user)))
        guard case .events(let events) = found,
            let event = events.items.first(where: { $0.kind == "discovered" && $0.service == service }),
            case .number(let depth) = event.details[0].value
        else { return nil }
        return depth
    }

    /// The details of the user's `discoveryStopped` events.
    func stops(of user: String) throws -> [[EventRecord.Value]] {
        let found = try shards.query(.events(name(user), Page(limit: 100)), of: shards.shard(of: name(user)))
        guard case .events(let events) = found else { return [] }
        return events.items.filter { $0.kind == "discoveryStopped" }.map { $0.details.map(\.value) }
    }

    /// The rows in these tables of all shards.
    func rows(in tables: String...) throws -> Int64 {
        try shards.ids.reduce(0) { sum, id in
            let file = try Connection(image: shards.machine(id).snapshot())
            return try tables.reduce(sum) { try $0 + file.number("SELECT count(*) FROM \($1)") }
        }
    }
}
