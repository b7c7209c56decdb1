import HashRing
import SeededRandom
import Shard
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Reading the present does not depend on the length of the past")
struct LongHistoryTests {
    private static let users = Crawl.names(0..<12)
    private static let page = Page(limit: 1000)

    /// The SQL statements that `work` runs. Unlike time, they can be counted exactly.
    private func statements(of shards: Shards, _ work: () throws -> Void) rethrows -> UInt64 {
        let before = shards.machine(shards.ids[0]).statements
        try work()
        return shards.machine(shards.ids[0]).statements - before
    }

    /// What each reader of the present costs.
    private func costs(of shards: Shards, _ service: ServiceName) throws -> [String: UInt64] {
        let queries: [String: Query] = [
            "export": .export(service, Self.page), "other service": .export(.followers, Self.page),
            "list": .users(UserFilter(service: .followers), Self.page),
            "answers": .dataset(.asked(nil, asOf: nil, Self.page)),
            "graph": .dataset(.follows(FollowFilter(), Self.page)),
            "relations": .relations(RelationQuery(.all, RelationFilter(), Self.page)),
            "followers": .relations(RelationQuery(.to(name("friend")), RelationFilter(), Self.page)),
        ]
        var costs = try queries.mapValues { query in try statements(of: shards) { _ = try shards.query(query) } }
        shards.advance(seconds: 5)
        costs["recheck"] = try statements(of: shards) {
            try shards.apply(.recheckOlder(than: shards.now, Marking(service: service, lane: .normal)))
            try shards.finishJobs()
        }
        #expect(try shards.counts(service).done == 0)
        return costs
    }

    @Test(
        "after 200 checks it takes at most twice the statements of 2", .longComputation,
        arguments: [ServiceName.dmcheck, .followings])
    func bounded(service: ServiceName) throws {
        let crawl = try Crawl(shards: 1)
        let shards = crawl.shards
        try shards.add(Self.users, mark: nil)
        var measured: [[String: UInt64]] = []
        for check in 1...200 {
            if service == .dmcheck {
                for user in Self.users { try shards.checkAgain(user) }
                try shards.checkAll(crawl.ann, .dm)
            } else {
                for user in Self.users { try shards.checkAgain(user, service: service) }
                shards.advance(seconds: 1)
                try crawl.walk(from: []) { _ in ["friend", "other"] }
            }
            if check == 2 || check == 200 { measured.append(try costs(of: shards, service)) }
        }
        for (reader, early) in measured[0] { #expect(measured[1][reader] ?? .max <= 2 * early, "\(reader)") }
    }

    @Test("a check costs the same after 200 checks of another service as after 8")
    func afterOthers() throws {
        var measured: [UInt64] = []
        for checks in [8, 200] {
            let crawl = try Crawl(shards: 1)
            let shards = crawl.shards
            try shards.add(["ada"])
            try shards.checkAll(crawl.ann, .dm)
            for _ in 1...checks { try crawl.list("ada", ["bob"]) }
            measured.append(
                try statements(of: shards) {
                    try shards.checkAgain("ada")
                    try shards.checkAll(crawl.ann, .nonDM)
                    guard
                        case .dataset(.asked(let rows)) = try shards.query(.dataset(.asked(nil, asOf: nil, Self.page)))
                    else { throw Unexpected() }
                    #expect(rows.items.first?.previousVerdict == .dm)
                })
        }
        #expect(measured[1] <= measured[0] + 5)
    }

    @Test("the last change is found behind any streak", .longComputation, arguments: 1...6 as ClosedRange<UInt64>)
    func lastChange(seed: UInt64) throws {
        let crawl = try Crawl(shards: 1, seed: seed)
        let shards = crawl.shards
        var random = SplitMix64(seed: seed)
        try shards.add(["ada"], mark: nil)
        var counting: [(verdict: Verdict, at: Timestamp)] = []
        var verdict = Verdict.dm
        for _ in 1...60 {
            for _ in 0..<Int.random(in: 0...6, using: &random) { try crawl.list("ada", ["bob"]) }
            try shards.checkAgain("ada", lane: Bool.random(using: &random) ? .urgent : .normal)
            if Int.random(in: 0..<10, using: &random) == 0 {
                // A liar's verdict is taken back, and the check is done again.
                let liar = Volunteer(UInt64(100 + counting.count))
                try shards.checkAll(liar, Bool.random(using: &random) ? verdict : .suspended)
                try shards.revert(liar)
            }
            if Int.random(in: 0..<8, using: &random) == 0 { verdict = verdict == .dm ? .nonDM : .dm }
            try #require(try shards.checkAll(Volunteer(1), verdict) == 1)
            counting.append((verdict, shards.now))
            for asOf in [nil, counting.randomElement(using: &random)?.at] {
                let known = counting.filter { $0.at <= asOf ?? shards.now }
                let streak = known.reversed().prefix { $0.verdict == known.last?.verdict }
                guard
                    case .dataset(.asked(let listing)) = try shards.query(.dataset(.asked(nil, asOf: asOf, Self.page)))
                else { throw Unexpected() }
                let answer = try #require(listing.items.first)
                #expect(answer.verdict == known.last?.verdict && answer.since == streak.last?.at)
                #expect(answer.previousVerdict == known.dropLast(streak.count).last?.verdict)
            }
        }
    }

    @Test(
        "relations begin and end with the lists that decided, whatever lies between",
        arguments: 1...6 as ClosedRange<UInt64>)
    func relations(seed: UInt64) throws {
        let redundancy = 1 + Int(seed % 2)
        let crawl = try Crawl(shards: 1, seed: seed) { $0.redundancy = redundancy }
        var random = SplitMix64(seed: seed)
        var expected: [String: [[Timestamp?]]] = [:]
        for _ in 1...40 {
            let names = ["a", "b", "c"].filter { _ in Int.random(in: 0..<4, using: &random) > 0 }
            let isProtected = Int.random(in: 0..<6, using: &random) == 0
            if redundancy == 2, Bool.random(using: &random) { try crawl.list("owner", ["a", "x", "y"], by: crawl.eve) }
            for volunteer in [crawl.ann, crawl.bob].prefix(redundancy) {
                let row =
                    isProtected
                    ? ReportedResult(screenName: name("owner"), verdict: .protected, list: ListPart(related: []))
                    : Crawl.part("owner", names)
                #expect(try crawl.report([row], crawl.lease("owner", to: volunteer), by: volunteer)?.accepted == 1)
            }
            for other in ["a", "b", "c"] where !isProtected {
                let isOpen = expected[other]?.last.map { $0[1] == nil } ?? false
                if names.contains(other), !isOpen { expected[other, default: []].append([crawl.shards.now, nil]) }
                if !names.contains(other), isOpen, let last = expected[other]?.indices.last {
                    expected[other]?[last][1] = crawl.shards.now
                }
            }
            let found = Dictionary(grouping: try crawl.relations(.all), by: \.to.folded)
            try #require(found.mapValues { $0.map { [$0.validFrom, $0.validTo] } } == expected)
        }
    }

    @Test("a service's latest task is found behind those of other services, in any lane")
    func behindOthers() throws {
        let crawl = try Crawl(shards: 1)
        let shards = crawl.shards
        try shards.add(["ada"], mark: nil)
        for (lane, verdict) in [(Lane.urgent, Verdict.dm), (.normal, .nonDM), (.urgent, .protected)] {
            try shards.checkAgain("ada", lane: lane)
            try shards.checkAll(crawl.ann, verdict)
            for _ in 1...6 { try crawl.list("ada", ["bob"]) }
            guard case .export(let rows) = try shards.query(.export(.dmcheck, Self.page)) else { throw Unexpected() }
            #expect(rows.items.map(\.verdict) == [verdict])
        }
    }

    @Test("a job reports its progress and its true total, while volunteers finish what it queues")
    func jobTotal() throws {
        let shards = try Shards()
        for start in stride(from: 0, to: 1200, by: 400) { try shards.add(Crawl.names(start..<start + 400)) }
        try shards.checkAll(Volunteer(1), .dm)
        try shards.add(["unchecked"], mark: nil)
        shards.advance(seconds: 5)
        let id = JobID(proxy: 7)
        try shards.apply(.reportedJob(id, Marking(service: .dmcheck, lane: .normal), olderThan: shards.now))
        var seen: [[Int]] = []
        for _ in 1...3 {
            try shards.apply(.jobStep)
            try shards.apply(.reportedJob(id, Marking(service: .dmcheck, lane: .normal), olderThan: shards.now))
            try shards.checkAll(Volunteer(1), .dm)
            guard case .job(let progress?) = try shards.query(.job(id)) else { throw Unexpected() }
            seen.append([progress.users, progress.remaining, progress.queued])
        }
        #expect(seen == [[1201, 701, 500], [1201, 201, 1000], [1201, 0, 1200]])
        #expect(try shards.query(.job(JobID(proxy: 8))) == .job(nil))
    }

    @Test("the lists of the 129th service are kept apart from those of the first")
    func manyServices() throws {
        let crawl = try Crawl(shards: 1)
        try crawl.shards.add(["ada"], mark: nil)
        try crawl.shards.checkAgain("ada", service: .followers)
        for number in 1..<128 {
            let service = try #require(ServiceName("old\(number)"))
            try crawl.shards.configure(service)
            try crawl.shards.checkAgain("ada", service: service)
            try crawl.shards.configure(service, state: .revoked)
        }
        try crawl.list("ada", ["bob"])
        #expect(try crawl.relations(.from(name("ada"))).map(\.service) == [.followings])
        #expect(try crawl.relations(.to(name("bob"))).map(\.from) == [name("ada")])
        guard case .statistics(let totals) = try crawl.shards.query(.statistics) else { throw Unexpected() }
        #expect(totals.tasks.pending + totals.tasks.bucketed == 1, "only that of followers waits")
        try crawl.apply(.deleteUser(name("ada")), at: "ada")
        try crawl.settle()
        #expect(try crawl.rows(in: "relations", "lists", "list_owners") == 0)
    }
}

private struct Unexpected: Error {}

extension Shards {
    /// The export reads only the last checks. It must say what the whole history says.
    func expectPresentEqualsHistory(of user: String) throws {
        guard case .export(let rows) = try query(.export(.dmcheck, Page(limit: 1000)), of: shard(of: name(user))) else {
            throw Unexpected()
        }
        let row = try #require(rows.items.first { $0.user.screenName == name(user) })
        let record = try self.user(user)?.verdicts.last { $0.validTo == nil }
        #expect(row.verdict == record?.verdict && row.validFrom == record?.validFrom, "\(user)")
        #expect(row.clients == record?.clients ?? [] && row.conditional == record?.conditional ?? false, "\(user)")
    }
}
