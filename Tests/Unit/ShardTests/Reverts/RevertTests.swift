import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("Reverting a client's work")
struct RevertTests {
    private let liar = Volunteer(1)
    private let ann = Volunteer(2)
    private let bob = Volunteer(3)

    private func shards(_ count: Int = 1, users: [String] = ["a"], redundancy: Int = 1) throws -> Shards {
        var settings = ServiceSettings()
        settings.redundancy = redundancy
        let shards = try Shards(count, settings: settings)
        for volunteer in [liar, ann, bob] { try shards.register(volunteer) }
        try shards.add(users)
        return shards
    }

    private func kinds(_ result: QueryResult) -> [String] {
        switch result {
        case .events(let page), .activity(let page): page.items.map(\.kind)
        default: []
        }
    }

    @Test("the earlier verdict comes back, the user is queued, and the history keeps the reverted verdict")
    func F11_revertAndUndo() throws {
        let shards = try shards()
        try shards.checkAll(ann, .nonDM)
        try shards.checkAgain("a")
        try shards.checkAll(liar, .dm)
        let lied = shards.now
        let id = try shards.revert(liar)
        let history = try #require(try shards.user("a")).verdicts
        #expect(history.map(\.verdict) == [.nonDM, .dm, .nonDM])
        #expect(history.map(\.validTo) == [lied, shards.now, nil])
        #expect(try shards.user("a", asOf: lied)?.verdicts.map(\.clients) == [[liar.id]])
        #expect(try shards.state("a") == .bucketed && shards.usersByVerdict() == [.nonDM: 1])

        try shards.undo(id)
        try shards.undo(id)
        #expect(try shards.user("a")?.verdicts.map(\.verdict) == [.nonDM, .dm, .nonDM, .dm])
        #expect(try shards.state("a") == .done && shards.usersByVerdict() == [.dm: 1])
        #expect(try shards.checkAll(bob, .dm) == 0)
        let page = Page(limit: 100)
        #expect(try kinds(shards.query(.events(name("a"), page))).suffix(3) == ["reported", "reverted", "unreverted"])
        let activity = try kinds(shards.query(.activity(liar.id, from: nil, to: nil, page)))
        #expect(activity.suffix(4) == ["revert", "revertDone", "unrevert", "unrevertDone"])
    }

    @Test("`from` is inclusive, `to` is exclusive, and overlapping reverts are independent")
    func F11_windows() throws {
        let shards = try shards(2, users: [])
        let users = ["a", "b", "c"]
        var times: [Timestamp] = []
        for user in users {
            try shards.add([user])
            try shards.checkAll(liar, .dm)
            times.append(shards.now)
        }
        let middle = try shards.revert(liar, from: times[1], to: times[2])
        #expect(try users.map(shards.believed) == [[.dm], [], [.dm]])
        let rest = try shards.revert(liar, from: times[1])
        try shards.undo(middle)
        #expect(try users.map(shards.believed) == [[.dm], [], []])
        try shards.undo(rest)
        #expect(try shards.counts().done == 3)
    }

    @Test("a repeated call names the same revert, until it is undone or the client has reported more")
    func F11_idempotent() throws {
        let shards = try shards(2)
        try shards.checkAll(liar, .dm)
        let first = try shards.startRevert(ClientWork(client: liar.id))
        #expect(try !shards.progress(of: first).isDone)
        #expect(try shards.revert(liar) == first && shards.revert(liar) == first)
        try shards.undo(first)
        let second = try shards.revert(liar)
        #expect(try second != first && shards.believed("a") == [])
        try shards.add(["b"])
        try shards.checkAll(liar, .dm)
        #expect(try shards.revert(liar) != second && shards.believed("b") == [])
        #expect(try shards.apply(.revert(ClientWork(client: Volunteer(8).id))) == .refused(.unknownClient))
        #expect(try shards.apply(.undoRevert(RevertID(home: shards.ids[0], random: 1))) == .refused(.unknownRevert))
    }

    @Test("a live lease goes on: a replay restores nothing, and later results count although `to` is in the future")
    func F11_liveLease() throws {
        let shards = try shards(users: ["a", "b"])
        let lease = try #require(try shards.lease(liar).first)
        try shards.report(liar, lease, only: ["a"])
        try shards.revert(liar, to: shards.now.adding(seconds: 3600))
        try shards.report(liar, lease)
        #expect(try ["a", "b"].map(shards.believed) == [[], [.dm]])
        #expect(try shards.checkAll(ann, .nonDM) == 1)
    }

    @Test("a verdict that keeps its majority stays; one that loses it needs only the missing vote")
    func F11_majorities() throws {
        let shards = try shards(redundancy: 2)
        try shards.checkAll(liar, .dm)
        for honest in [ann, bob] { try shards.checkAll(honest, .nonDM) }
        let before = try shards.user("a")
        try shards.revert(liar)
        #expect(try shards.user("a") == before)
        try shards.revert(bob)
        #expect(try shards.believed("a") == [] && shards.checkAll(ann, .nonDM) == 0)
        try shards.checkAll(Volunteer(4), .nonDM)
        #expect(try shards.user("a")?.verdicts.last?.clients == [ann.id, Volunteer(4).id])
    }

    @Test("the reverted client gets its users again only after the cool-down, and an undo keeps the newer verdict")
    func F11_coolDown() throws {
        let shards = try shards()
        try shards.checkAll(liar, .dm)
        let id = try shards.revert(liar)
        #expect(try shards.checkAll(liar, .nonDM) == 0)
        shards.advance(seconds: 3600)
        #expect(try shards.checkAll(liar, .nonDM) == 1)
        try shards.undo(id)
        #expect(try shards.user("a")?.verdicts.map(\.verdict) == [.dm, .nonDM])
    }

    @Test("a reopened user waits from the revert on, but a restored verdict is as old as its observation")
    func ages() throws {
        let shards = try shards()
        try shards.checkAll(liar, .dm)
        shards.advance(seconds: 100_000)
        let hourAgo = shards.now.adding(seconds: -3600)
        let id = try shards.revert(liar)
        var oldest: Timestamp?
        if case .counts(let counts) = try shards.query(.counts(.dmcheck)) { oldest = counts.oldestWaiting }
        #expect(try #require(oldest) > hourAgo)
        try shards.undo(id)
        try shards.apply(.recheckOlder(than: hourAgo, Marking(service: .dmcheck, lane: .normal)))
        try shards.finishJobs()
        #expect(try shards.state("a") == .pending)
    }

    @Test("verdicts of a revoked service are reverted and restored too")
    func revokedService() throws {
        let shards = try shards()
        try shards.checkAll(liar, .dm)
        try shards.configure(state: .revoked)
        let id = try shards.revert(liar)
        #expect(try shards.believed("a") == [] && shards.checkAll(ann, .dm) == 0)
        try shards.undo(id)
        #expect(try shards.believed("a") == [.dm] && shards.state("a") == .done)
    }

    @Test("reverted account mismatches neither fail nor flag a user")
    func F11_accountMismatches() throws {
        let shards = try shards(users: [])
        for volunteer in [liar, bob] { try shards.prove(volunteer) }
        shards.advance(seconds: 1)
        let start = shards.now
        try shards.apply(.addUsers([UserReference(screenName: name("a"), accountID: AccountID("1"))], mark: nil))
        try shards.checkAgain("a")
        for volunteer in [liar, bob] {
            let lease = try #require(try shards.lease(volunteer).first)
            let row = ReportedResult(screenName: name("a"), accountID: AccountID("2"), verdict: .dm)
            try shards.apply(.report(lease.id, volunteer.id, volunteer.secret, rows: [row], release: false))
        }
        #expect(try shards.state("a") == .failed)
        try shards.revert(liar, from: start)
        #expect(try shards.user("a")?.accountMismatches.map(\.client) == [bob.id])
        let id = try shards.revert(bob, from: start)
        #expect(try shards.counts().possiblyRenamed == 0 && shards.checkAll(ann, .dm) == 1)
        try shards.undo(id)
        #expect(try shards.counts().possiblyRenamed == 1 && shards.believed("a") == [.dm])
    }

    @Test("another job does not wait for a revert, and an undo stops it half-way")
    func F11_whileRunning() throws {
        let shards = try shards(users: (0..<1500).map { "u\($0)" })
        try shards.checkAll(liar, .dm)
        let id = try shards.startRevert(ClientWork(client: liar.id))
        try shards.deliver()
        let other = try #require(ServiceName("other"))
        try shards.configure(other)
        try shards.apply(.markUnmarked(Marking(service: other, lane: .normal)))
        try shards.apply(.jobStep)
        try shards.deliver()
        #expect(try shards.progress(of: id).counts.observations == 540 && shards.counts(other).unmarked == 1000)
        try shards.undo(id)
        #expect(try shards.progress(of: id).isDone && shards.progress(of: id).counts.observations == 540)
        #expect(try shards.counts().done == 1500 && shards.usersByVerdict() == [.dm: 1500])
    }

    @Test("a revert ends in all shards of a backup, whichever was copied before it", arguments: 0...1, [false, true])
    func F11_restore(older: Int, whileOthersRun: Bool) throws {
        let shards = try shards(2, users: ["a", "b"])
        try shards.checkAll(liar, .dm)
        let shard = shards.ids[older]
        let copy = try shards.machine(shard).snapshot()
        let id = try shards.revert(liar)
        if whileOthersRun {
            try shards.recover(shard, from: copy)
            try shards.deliverAcrossGaps()
        } else {
            try shards.load(copy, into: shard)
            try ShardMachine.reconcile(shards.machines)
        }
        try shards.configure()
        try shards.finishJobs()
        #expect(try shards.progress(of: id).isDone && shards.progress(of: id).counts.observations == 2)
        #expect(try shards.usersByVerdict().isEmpty)
    }

    @Test("a verdict is checked again once all of its clients are distrusted, and stays until then")
    func N14_distrust() throws {
        let shards = try shards(redundancy: 2)
        let start = shards.now
        for volunteer in [liar, bob] { try shards.checkAll(volunteer, .dm) }
        let steps = [(liar, start), (bob, shards.now.adding(seconds: 1)), (bob, start)]
        let states = try steps.enumerated().map { number, step in
            let event = OutboxEvent.revert(.distrust(ClientWork(client: step.0.id, from: step.1)))
            try shards.apply(.inbox(source: ShardID(index: 5), first: UInt64(number + 1), events: [event]))
            try shards.finishJobs()
            return try shards.state("a")
        }
        #expect(try states == [.done, .done, .pending] && shards.believed("a") == [.dm])
    }

    @Test("a verdict leads to its lease, and the client to all its results", arguments: [7, 180, 1000])
    func N14_originAndBack(limit: Int) throws {
        let shards = try shards(users: (0..<720).map { "u\($0)" })
        try shards.checkAll(liar, .dm)
        let lied = shards.now
        try shards.checkAgain("u0")
        try shards.checkAll(ann, .nonDM)
        var origin: VerdictOrigin?
        let result = try shards.query(.audit(.origin(name("u0"), .dmcheck, asOf: lied)))
        if case .audit(.origin(let found)) = result { origin = found }
        #expect(origin?.verdict?.clients == [liar.id] && origin?.observations.map(\.status) == [.unused, .current])
        let sameLease = ClientWork(client: liar.id, lease: origin?.verdict?.leases.first)
        #expect(
            try shards.dryRun(sameLease).verdicts == 179 && shards.observations(sameLease, limit: limit).count == 180)
        let all = try shards.observations(ClientWork(client: liar.id), limit: limit)
        #expect(all.count == 720 && Set(all).count == 720)
        #expect(try shards.observations(ClientWork(client: liar.id, to: lied)).isEmpty)
        #expect(try shards.observations(ClientWork(client: ann.id, lease: sameLease.lease)).isEmpty)
    }
}
