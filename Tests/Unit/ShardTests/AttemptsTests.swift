import HashRing
import ShardMessages
import Testing
import Values

@Suite("No client can use up a user's attempts")
struct AttemptsTests {
    private let proven = Volunteer(1)

    private func shards(maxAttempts: Int = 2) throws -> Shards {
        var settings = ServiceSettings()
        settings.maxAttempts = maxAttempts
        let shards = try Shards(settings: settings)
        try shards.prove(proven)
        return shards
    }

    /// New clients that have not finished a bucket.
    private func strangers(_ numbers: ClosedRange<UInt64>, in shards: Shards) throws -> [Volunteer] {
        let strangers = numbers.map { Volunteer($0) }
        for stranger in strangers { try shards.register(stranger) }
        return strangers
    }

    @Test("giving a user back never counts as an attempt")
    func givingBackIsNoAttempt() throws {
        let shards = try shards()
        try shards.add(["a", "b", "c"])
        for (number, stranger) in try strangers(10...30, in: shards).enumerated() {
            let lease = try #require(try shards.lease(stranger).first)
            #expect(lease.attempt == 1)
            switch number % 3 {
            case 0: try shards.apply(.giveBack(lease.id, stranger.id, stranger.secret))
            case 1: try shards.report(stranger, lease, only: [], release: true)
            default: try shards.apply(.cancel(lease.id, client: stranger.id))
            }
        }
        #expect(try shards.counts().bucketed == 3)
        #expect(try shards.lease(proven).first?.users.count == 3)
    }

    @Test("expiries under new clients fail no user: users are then leased singly, to proven clients first")
    func expiriesUnderStrangers() throws {
        let shards = try shards()
        try shards.add(["a", "b", "c"])
        let strangers = try strangers(10...13, in: shards)
        for stranger in strangers.prefix(2) { try shards.expire(try #require(try shards.lease(stranger).first)) }
        #expect(try shards.counts().failed == 0)
        #expect(try shards.lease(strangers[2]).isEmpty)
        let alone = try #require(try shards.lease(proven).first)
        #expect(alone.users.count == 1)
        try shards.report(proven, alone)
        #expect(try shards.counts().done == 2)
        // Without a proven client, new clients get them too, but not for long.
        shards.advance(seconds: 1200)
        let held = try #require(try shards.lease(strangers[2]).first)
        #expect(held.users.count == 1)
        try shards.apply(.giveBack(held.id, strangers[2].id, strangers[2].secret))
        let names = try (0..<2).compactMap { _ in try shards.lease(strangers[3]).first?.users.first?.screenName }
        #expect(names.count == 1 && names != held.users.map(\.screenName))
    }

    @Test("a user that new clients leased but never reported fails after the longest wait, with the reason")
    func noProvenClient() throws {
        let shards = try shards()
        try shards.add(["poison"])
        for stranger in try strangers(10...11, in: shards) {
            try shards.expire(try #require(try shards.lease(stranger).first))
        }
        let due = shards.now.adding(seconds: 86_400)
        let announced = try #require(shards.summaries[shards.ids[0]]?.nextPurge)
        #expect(announced <= due)
        try shards.idle(seconds: 86_399)
        try shards.apply(.purge)
        #expect(try shards.state("poison") == .bucketed)
        shards.now = due
        try shards.apply(.purge)
        #expect(try shards.user("poison")?.tasks.first?.failure == .noProvenClient)
        guard case .events(let trace) = try shards.query(.events(name("poison"), Page(limit: 50))) else {
            Issue.record("traced")
            return
        }
        #expect(trace.items.contains { $0.kind == "setApart" })
        let last = try #require(trace.items.last)
        #expect(last.kind == "failed" && last.at == due)
        #expect(last.details.contains { $0.name == "reason" && $0.value == .text("noProvenClient") })
    }

    @Test("a user that crashes every client does not make other users fail")
    func poisonTravelsAlone() throws {
        let shards = try shards()
        try shards.add(["a", "b", "poison", "c"])
        for stranger in try strangers(10...11, in: shards) {
            try shards.expire(try #require(try shards.lease(stranger).first))
        }
        for _ in 0..<5 {
            guard let lease = try shards.lease(proven).first else { break }
            if lease.users[0].screenName == name("poison") {
                try shards.expire(lease)
            } else {
                try shards.report(proven, lease)
            }
        }
        #expect(try shards.user("poison")?.tasks.first?.failure == .attempts)
        for other in ["a", "b", "c"] { #expect(try shards.state(other) == .done) }
    }

    @Test("a client that reports only `unknown` or conditional `dm` is not proven", arguments: [false, true])
    func openQuestionsProveNothing(isConditional: Bool) throws {
        let shards = try shards(maxAttempts: 1)
        let stranger = try strangers(10...10, in: shards)[0]
        try shards.add(["a"])
        let lease = try shards.lease(stranger)[0]
        try shards.report(stranger, lease, isConditional ? .dm : .unknown, followsChecker: isConditional)
        try shards.deliver()
        #expect(try shards.statistics(stranger).bucketsDone == 1)
        try shards.add(["b"])
        try shards.expire(try shards.lease(stranger)[0])
        #expect(try shards.state("b") == .bucketed)
    }

    @Test("conditional results fail no user, and the next client's unconditional result counts")
    func conditionsEndNoChance() throws {
        let shards = try shards()
        try shards.add(["a", "b"])
        for stranger in try strangers(10...25, in: shards) {
            shards.advance(seconds: 1200)
            for lease in try shards.lease(stranger) {
                try shards.report(stranger, lease, .dm, followsChecker: true)
            }
        }
        #expect(try shards.counts().failed == 0)
        for _ in 0..<2 { try shards.report(proven, try #require(try shards.lease(proven).first), .nonDM) }
        #expect(try shards.counts().done == 3)
        #expect(try shards.user("a")?.verdicts.last?.verdict == .nonDM)
    }

    @Test("a user that every proven client gives back does not circulate for ever")
    func givenBackForEver() throws {
        let shards = try shards()
        try shards.add(["hopeless"])
        for day in 0..<4 where try shards.state("hopeless") != .failed {
            for _ in 0..<3 {
                guard let lease = try shards.lease(proven).first else { break }
                try shards.apply(.giveBack(lease.id, proven.id, proven.secret))
                shards.advance(seconds: 3601)
            }
            #expect(try shards.state("hopeless") == .bucketed, "day \(day)")
            try shards.idle(seconds: 86_400)
            try shards.apply(.purge)
        }
        #expect(try shards.user("hopeless")?.tasks.first?.failure == .noProvenClient)
    }

    @Test("a partly reported bucket keeps its results when it is split")
    func splittingKeepsReports() throws {
        let shards = try shards()
        let names = (0..<10).map { "user\($0)" }
        try shards.add(names)
        let one = try strangers(10...10, in: shards)[0]
        let lease = try #require(try shards.lease(one).first)
        try shards.report(one, lease, .protected, only: ["user1", "user8"], release: true)
        let small = Volunteer(40)
        try shards.register(small, Capability(usersPerWindow: 3))
        let part = try #require(try shards.lease(small).first)
        #expect(part.users.count == 3)
        for name in ["user1", "user8"] {
            #expect(try shards.user(name)?.verdicts.map(\.leases) == [[lease.id]], "\(name)")
        }
        guard case .reported(let again) = try shards.report(one, lease, .protected, only: ["user1", "user8"]) else {
            Issue.record("a repeated report is answered as before")
            return
        }
        #expect(again.replayed == 2)
    }
}
