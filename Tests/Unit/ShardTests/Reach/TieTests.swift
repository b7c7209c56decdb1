import ShardMessages
import Testing
import Values

@Suite("A dataset reads the ties with its senders")
struct TieTests {
    private static let people: [String: ReachWorld.Account] = [
        "amy": .init(), "ben": .init(followsSender: false), "cleo": .init(setting: "all"),
        "dan": .init(setting: "none"),
        "eve": .init(isGone: true), "fay": .init(isOptedOut: true),
    ]
    private static let truth = [
        "amy yes followsYou", "ben no notFollowing", "cleo yes open", "dan no closed", "eve no gone", "fay optedOut",
    ]

    private func finishedWorld() throws -> ReachWorld {
        let world = try ReachWorld(Self.people)
        try world.add()
        try world.work()
        return world
    }

    /// A world whose next private lease is on the ties of all its accounts.
    private func worldWithDueTies() throws -> ReachWorld {
        let world = try ReachWorld(Self.people, shards: 1)
        try world.add()
        try world.readTies()
        try world.checkVerdicts()
        return world
    }

    @Test("an account is not done without them, and no lease names one that is gone or has opted out")
    func done() throws {
        let world = try ReachWorld(Self.people)
        try world.add()
        try world.checkVerdicts()
        #expect(try world.shards.standings(world.id) == [2, 0, 4])
        #expect(try world.table().prefix(1) == ["amy notChecked"])
        #expect(try world.readTies() == ["amy", "ben", "cleo", "dan"])
        #expect(try world.table() == Self.truth)
        #expect(try world.shards.standings(world.id) == [6, 0, 0])
        #expect(try world.shards.progress(of: world.id).accounts { $0.canWrite == true } == 2)
        #expect(try world.shards.progress(of: world.id).accounts { $0.canWrite == false } == 3)
    }

    @Test("only a client that is vouched for gets a lease, or can report on one")
    func onlyVouched() throws {
        let world = try worldWithDueTies()
        #expect(try world.lease(world.stranger) == nil)
        let lease = try #require(try world.lease(world.trusted))
        for other in [world.stranger, world.colleague] {
            #expect(throws: CheckRefusal.leaseGone) {
                try world.report(world.findings(for: lease), on: lease, by: other)
            }
        }
        try world.vouch(world.trusted, .withdrawn)
        #expect(throws: CheckRefusal.leaseGone) {
            try world.report(world.findings(for: lease), on: lease, by: world.trusted)
        }
        #expect(try world.lease(world.colleague)?.accounts == lease.accounts)
    }

    @Test("I1 and I3: a lease is exclusive until its deadline, and a late report changes nothing")
    func exclusive() throws {
        let world = try worldWithDueTies()
        let lease = try #require(try world.lease(world.trusted))
        world.shards.advance(seconds: Limits.privateLeaseSeconds - 1)
        #expect(try world.lease(world.colleague) == nil)
        world.shards.advance(seconds: 1)
        #expect(throws: CheckRefusal.leaseGone) {
            try world.report(world.findings(for: lease), on: lease, by: world.trusted)
        }
        #expect(try world.readTies(as: world.colleague).count == 4)
    }

    @Test("ties that are read for earlier senders do not count for new ones")
    func sendersChangeDuringLease() throws {
        let world = try worldWithDueTies()
        let lease = try #require(try world.lease(world.trusted))
        try world.change(DatasetChange(senders: ReachWorld.senders(["other"])))
        try world.report(world.findings(for: lease), on: lease, by: world.trusted)
        #expect(try world.rows(in: "ties") == 0)
        #expect(try world.readTies().count == 4)
    }

    @Test("a failure is never a no, also in a recheck, and the next recheck asks again")
    func failure() throws {
        let world = try finishedWorld()
        try world.recheck()
        try world.checkVerdicts()
        #expect(try world.readTies(failing: "amy").count { $0 == "amy" } == 3)
        #expect(try world.table() == ["amy failed"] + Self.truth.dropFirst())
        #expect(try world.shards.standings(world.id) == [5, 1, 0])
        try world.recheck()
        try world.work()
        #expect(try world.table() == Self.truth)
    }

    @Test("a sender that is missing stops them")
    func missingSender() throws {
        let world = try ReachWorld(Self.people)
        try world.add(from: ["me", "nobody"])
        try world.checkVerdicts()
        #expect(try world.readTies() == [])
        #expect(try world.record.terms?.senders?.unusable.map(\.label) == ["nobody.example"])
        #expect(try world.shards.standings(world.id) == [2, 0, 4])
    }

    @Test("the verdict of a volunteer that sends no flags does not pass for closed")
    func oldVolunteer() throws {
        let world = try ReachWorld(Self.people.filter { $0.key < "eve" })
        let old = Volunteer(4)
        try world.shards.register(old)
        try world.add()
        try world.checkVerdicts(as: old, isOld: true)
        try world.readTies()
        #expect(try world.table() == Array(Self.truth.prefix(4)))
    }

    @Test("a change is one between whole answers, and outlasts a replacement but not a change of senders")
    func changes() throws {
        let world = try ReachWorld(["amy": .init(), "ben": .init(setting: "all", followsSender: false)])
        try world.add()
        try world.work()
        world.accounts = ["amy": .init(followsSender: false), "ben": .init()]
        try world.recheck()
        try world.work()
        #expect(try world.events() == [[.canWrite, .cannotWrite], [.canWrite]])
        try world.add(from: nil)
        try world.work()
        #expect(try world.events() == [[.canWrite, .cannotWrite], [.canWrite]])
        #expect(try world.rows(in: "ties") == 2)
        try world.change(DatasetChange(senders: ReachWorld.senders(["other"])))
        try world.work()
        #expect(try world.events() == [[.cannotWrite], [.canWrite]])
    }

    @Test("a sender that is deactivated for one recheck erases no change")
    func senderAway() throws {
        let world = try ReachWorld(["amy": .init()])
        try world.add()
        try world.work()
        world.accounts["amy"]?.followsSender = false
        for missing in [[], ["me"], []] as [Set<String>] {
            world.missingSenders = missing
            try world.recheck()
            try world.work()
            #expect(try world.table() == [missing.isEmpty ? "amy no notFollowing" : "amy notChecked"])
            #expect(try world.events() == [[.canWrite, .cannotWrite]])
        }
    }

    @Test("a revert takes back a liar's ties with the changes that they made")
    func revertTies() throws {
        let world = try finishedWorld()
        try world.recheck()
        try world.checkVerdicts()
        world.accounts["amy"]?.followsSender = false
        try world.readTies(as: world.colleague)
        #expect(try world.events()[0] == [.canWrite, .cannotWrite])
        world.accounts["amy"]?.followsSender = true
        try world.revert(world.colleague)
        #expect(try world.rows(in: "ties") == 0)
        try world.readTies()
        #expect(try world.table() == Self.truth)
        #expect(try world.events()[0] == [.canWrite])
    }

    @Test("a revert of a false verdict takes back the change that it made")
    func revertVerdict() throws {
        let world = try finishedWorld()
        try world.recheck()
        world.accounts["amy"]?.setting = "none"
        try world.checkVerdicts(as: world.colleague)
        try world.readTies()
        #expect(try world.events()[0] == [.canWrite, .cannotWrite])
        world.accounts["amy"]?.setting = "following"
        try world.revert(world.colleague)
        try world.work()
        #expect(try world.table() == Self.truth)
        #expect(try world.events()[0] == [.canWrite])
    }

    @Test("they are erased by an opt-out, with the account, and with the dataset")
    func erasure() throws {
        let world = try finishedWorld()
        world.accounts["amy"]?.isOptedOut = true
        try world.recheck()
        try world.checkVerdicts()
        #expect(try world.rows(in: "ties") == 3)
        #expect(try world.events()[0] == [])
        try world.delete("ben")
        #expect(try world.rows(in: "ties") == 2)
        try world.shards.step(.remove(world.record.name))
        try world.settle()
        for table in ["ties", "tie_tasks", "row_events"] { #expect(try world.rows(in: table) == 0, "\(table)") }
    }

    @Test("deleting a sender erases its name, its id and all ties with it")
    func deletedSender() throws {
        let world = try finishedWorld()
        try world.delete("me")
        #expect(try world.rows(in: "ties") == 0)
        #expect(try world.rows(in: "row_events") == 0)
        #expect(try world.record.terms?.senders?.all.map(\.actor) == ["a deleted account"])
        #expect(try world.lease(world.trusted) == nil)
    }

    @Test("I8: a replica that restarts after every entry stores the same")
    func replicas() throws {
        let world = try ReachWorld(Self.people)
        try world.add(group: .followers(of: "did:plc:me"))
        try world.work()
        try world.recheck()
        let lookUp = try #require(try world.lease(world.trusted))
        try world.report(world.findings(for: lookUp), on: lookUp, by: world.trusted)
        try world.readGroup(["amy", "gus"])
        world.accounts["gus"] = .init()
        try world.work()
        try world.perform(.note(world.record.name, ReachWorld.id("amy"), contacted: true, text: "hello"))
        try world.revert(world.trusted)
        try world.delete("amy")
        try world.shards.expectEqualReplicas { true }
    }
}
