import ShardMessages
import Testing
import Values

@Suite("A dataset follows its group, and keeps its notes")
struct GroupMemberTests {
    private func world() throws -> ReachWorld {
        let world = try ReachWorld(["amy": .init(), "ben": .init(), "cleo": .init()])
        try world.add(from: nil, group: .followers(of: "did:plc:me"))
        try world.checkVerdicts()
        world.accounts["dan"] = .init()
        return world
    }

    private func month(_ world: ReachWorld, _ members: [String], ending: DatasetGroup.Ending = .whole) throws
        -> [String]
    {
        try world.recheck()
        try world.readGroup(members, ending: ending)
        try world.checkVerdicts()
        return try world.table()
    }

    @Test("a member is new until the next reading, and one that returns is neither new nor left")
    func comingAndGoing() throws {
        let world = try world()
        #expect(try month(world, ["dan", "amy", "cleo"]) == ["amy", "ben left", "cleo", "dan new"])
        #expect(try month(world, ["dan", "amy"]) == ["amy", "ben left", "cleo left", "dan"])
        #expect(try month(world, ["dan", "amy", "ben"]) == ["amy", "ben", "cleo left", "dan"])
        #expect(try world.events() == [[], [.left, .joined], [.left], [.joined]])
    }

    @Test("a delayed page of an earlier reading does not bring back a member that has left")
    func delayedPage() throws {
        let world = try world()
        _ = try month(world, ["amy", "ben", "cleo"])
        let earlier = try #require(try world.record.terms?.group?.reading)
        #expect(try month(world, ["amy", "cleo"]) == ["amy", "ben left", "cleo"])
        let ben = try #require(try world.shards.table(world.id)[1].users.first)
        try world.perform(.seeMembers(world.id, world.trusted.id, reading: earlier, uids: [ben.uid]), at: ben.shard)
        #expect(try world.table() == ["amy", "ben left", "cleo"])
        #expect(try world.events() == [[], [.left], []])
    }

    @Test("joinedAt and leftAt are the times of the readings, and only the last reading's are counted")
    func times() throws {
        let world = try world()
        func times() throws -> [[Timestamp?]] {
            try world.shards.table(world.id).map { [$0.facts.joinedAt, $0.facts.leftAt] }
        }
        _ = try month(world, ["dan", "amy", "cleo"])
        let first = try world.record.terms?.group?.reading
        #expect(try times() == [[nil, nil], [nil, first], [nil, nil], [first, nil]])
        #expect(try [world.tally().joined, world.tally().left] == [1, 1])
        _ = try month(world, ["dan", "amy"])
        let second = try world.record.terms?.group?.reading
        #expect(try times() == [[nil, nil], [nil, first], [nil, second], [first, nil]])
        #expect(try [world.tally().joined, world.tally().left] == [0, 1])
        _ = try month(world, ["dan", "amy", "ben"])
        #expect(try times() == [[nil, nil], [nil, nil], [nil, second], [first, nil]])
        #expect(try world.tally() == DatasetTally())
    }

    @Test("a corrected file keeps the group, and who is new or has left")
    func correctedFile() throws {
        let world = try world()
        let table = try month(world, ["dan", "amy", "cleo"])
        let group = try world.record.terms?.group
        world.accounts["eve"] = .init()
        try world.add(from: nil, typed: ["eve"], keepingGroup: true)
        try world.checkVerdicts()
        #expect(try world.record.terms?.group == group)
        #expect(try world.table() == table + ["eve added"])
        #expect(try world.events() == [[], [.left], [], [.joined], []])
    }

    @Test(
        "deleting a group's owner takes it out of a generated title",
        arguments: [
            ("followers of me.example", "followers of a deleted account"),
            ("Followers of earlier.example", "Followers of a deleted account"),
            ("followers of mine", "followers of mine"),
        ])
    func title(before: String, after: String) throws {
        let world = try ReachWorld(["amy": .init()])
        try world.add(group: .followers(of: "did:plc:me"), title: before)
        try world.delete("amy")
        #expect(try world.record.title == before)
        try world.delete("me")
        #expect(try world.record.title == after)
    }

    @Test("the rows of an earlier time lack a member that joined later, also after the dataset is replaced")
    func earlierRows() throws {
        let world = try world()
        let before = world.shards.now
        _ = try month(world, ["dan", "amy", "ben", "cleo"])
        let after = world.shards.now
        for _ in 0..<2 {
            #expect(try world.shards.table(world.id, asOf: before).count == 3)
            #expect(try world.shards.table(world.id, asOf: after).count == 4)
            world.shards.advance(seconds: 60)
            try world.add(from: nil)
        }
    }

    @Test("an account that is gone or has opted out has not left, even if that happened after its recheck")
    func absent() throws {
        let world = try world()
        try world.recheck()
        try world.checkVerdicts()
        world.accounts["ben"]?.isGone = true
        world.accounts["cleo"]?.isOptedOut = true
        try world.readGroup(["amy"])
        try world.checkVerdicts()
        #expect(try world.table() == ["amy", "ben", "cleo"])
    }

    @Test("an account that has left loses that flag while it is gone")
    func goneLater() throws {
        let world = try world()
        #expect(try month(world, ["amy", "cleo"]) == ["amy", "ben left", "cleo"])
        world.accounts["ben"]?.isGone = true
        #expect(try month(world, ["amy", "cleo"]) == ["amy", "ben", "cleo"])
    }

    @Test("a row without an id that was never in the group is added, and never left")
    func typed() throws {
        let world = try ReachWorld(["amy": .init(), "ben": .init(), "cleo": .init()])
        try world.add(from: nil, group: .followers(of: "did:plc:me"), typed: ["ben", "cleo"])
        try world.checkVerdicts()
        #expect(try month(world, ["amy", "cleo"]) == ["amy", "ben added", "cleo"])
        #expect(try month(world, ["amy"]) == ["amy", "ben added", "cleo left"])
        #expect(try world.events() == [[], [], [.left]])
    }

    @Test("a revert of a reading takes back who has left by it")
    func reverted() throws {
        let world = try world()
        #expect(try month(world, ["amy", "cleo"]) == ["amy", "ben left", "cleo"])
        try world.revert(world.trusted)
        try world.checkVerdicts()
        #expect(try world.table() == ["amy", "ben", "cleo"])
        #expect(try world.events() == [[], [], []])
    }

    @Test("nobody has left a group that was cut short or refused", arguments: [DatasetGroup.Ending.cutShort, .refused])
    func notWhole(ending: DatasetGroup.Ending) throws {
        #expect(try month(world(), ["amy"], ending: ending) == ["amy", "ben", "cleo"])
    }

    @Test("I5: a reading never adds an account that was deleted")
    func deleted() throws {
        let world = try world()
        try world.delete("ben")
        #expect(try month(world, ["amy", "ben", "cleo"]) == ["amy", "cleo"])
    }

    @Test("I5: an upload of the group leaves out a deleted account, also under a new name")
    func deletedInUpload() throws {
        let world = try world()
        try world.delete("ben")
        try world.add(from: nil, group: .followers(of: "did:plc:me"))
        try world.checkVerdicts()
        #expect(try world.table() == ["amy", "cleo", "dan"])
        try world.add(from: nil, group: .followers(of: "did:plc:me"), cells: ["amy.example", "bo.example=did:plc:ben"])
        #expect(try world.table() == ["amy"])
    }

    @Test("a sender's follower that the list lacks has left only while its ties agree")
    func silentEnd() throws {
        let world = try ReachWorld(["amy": .init(), "ben": .init(), "cleo": .init()])
        try world.add(group: .followers(of: "did:plc:me"))
        try world.work()
        world.accounts["cleo"]?.followsSender = false
        #expect(try month(world, ["amy"]).allSatisfy { !$0.contains("left") })
        try world.readTies()
        #expect(try world.table() == ["amy yes followsYou", "ben yes followsYou", "cleo no notFollowing left"])
        world.accounts["cleo"]?.followsSender = true
        _ = try month(world, ["amy"])
        try world.readTies()
        #expect(try world.table() == ["amy yes followsYou", "ben yes followsYou", "cleo yes followsYou"])
        #expect(try world.events().map { $0.filter { $0 == .left || $0 == .joined } } == [[], [], [.left, .joined]])
    }

    @Test(
        "a follower whose follow has ended has left, even if the reading was cut short",
        arguments: [
            (StateVersion.newest, DatasetGroup.Ending.cutShort, " left"), (StateVersion.newest, .refused, ""),
            (StateVersion.contacts, .cutShort, ""),
        ])
    func endedFollow(version: UInt32, ending: DatasetGroup.Ending, flag: String) throws {
        let world = try ReachWorld(
            ["amy": .init(), "ben": .init(), "cleo": .init(), "dan": .init(followsSender: false)], stateVersion: version
        )
        try world.add(group: .followers(of: "did:plc:me"))
        try world.work()
        world.accounts["cleo"]?.followsSender = false
        _ = try month(world, ["amy"], ending: ending)
        try world.readTies()
        #expect(
            try world.table() == [
                "amy yes followsYou", "ben yes followsYou", "cleo no notFollowing" + flag, "dan no notFollowing",
            ])
    }

    @Test("a corrected file makes no member of a stranger, so it cannot leave a reading that was cut short")
    func strangerInCorrectedFile() throws {
        let world = try ReachWorld(["amy": .init(), "dan": .init(followsSender: false)])
        try world.add(group: .followers(of: "did:plc:me"))
        for _ in 0..<2 {
            try world.work()
            _ = try month(world, ["amy"], ending: .cutShort)
            try world.readTies()
            #expect(try world.table() == ["amy yes followsYou", "dan no notFollowing"])
            try world.add(keepingGroup: true)
        }
    }

    @Test("a follower that was checked before the upgrade can leave a reading that was cut short")
    func endedFollowAfterUpgrade() throws {
        let world = try ReachWorld(["amy": .init(), "cleo": .init()], stateVersion: StateVersion.contacts)
        try world.add(group: .followers(of: "did:plc:me"))
        try world.work()
        world.shards.stateVersion = StateVersion.newest
        try world.shards.configure()
        try world.settle()
        world.accounts["cleo"]?.followsSender = false
        _ = try month(world, ["amy"], ending: .cutShort)
        try world.readTies()
        #expect(try world.table() == ["amy yes followsYou", "cleo no notFollowing left"])
    }

    @Test("a revert of the ties takes back who has left by them alone")
    func revertedTies() throws {
        let world = try ReachWorld(["amy": .init(), "cleo": .init()])
        try world.add(group: .followers(of: "did:plc:me"))
        try world.work()
        world.accounts["cleo"]?.followsSender = false
        _ = try month(world, ["amy"], ending: .cutShort)
        try world.readTies(as: world.colleague)
        #expect(try world.events()[1].contains(.left))
        world.accounts["cleo"]?.followsSender = true
        try world.revert(world.colleague)
        try world.work()
        #expect(try world.table() == ["amy yes followsYou", "cleo yes followsYou"])
        #expect(try world.events()[1].filter { $0 == .left || $0 == .joined } == [])
    }

    @Test("a follower that is gone has not left a reading that was cut short, even if its check came first")
    func goneDuringShortReading() throws {
        let world = try ReachWorld(["amy": .init(), "ben": .init()])
        try world.add(group: .followers(of: "did:plc:me"))
        try world.work()
        try world.recheck()
        try world.checkVerdicts()
        world.accounts["ben"] = .init(followsSender: false, isGone: true)
        try world.readGroup(["amy"], ending: .cutShort)
        try world.work()
        #expect(try world.table() == ["amy yes followsYou", "ben no gone"])
        #expect(try !world.events()[1].contains(.left))
    }

    @Test("an account that the list of a sender's follows lacks has left only if the sender no longer follows it")
    func silentEndOfFollows() throws {
        let followed = ReachWorld.Account(isFollowedBySender: true)
        let world = try ReachWorld(["amy": followed, "ben": followed, "cleo": followed])
        try world.add(group: .followings(of: "did:plc:me"))
        try world.work()
        world.accounts["cleo"]?.isFollowedBySender = false
        _ = try month(world, ["amy"])
        try world.readTies()
        #expect(try world.table() == ["amy yes followsYou", "ben yes followsYou", "cleo yes followsYou left"])
    }

    @Test(
        "a reading that fails after some pages hides neither who has left nor who is new",
        arguments: [DatasetGroup.Ending.refused, nil])
    func failedReading(ending: DatasetGroup.Ending?) throws {
        let world = try world()
        try world.recheck()
        try world.readGroup(["dan", "ben"], ending: ending)
        if ending != nil { try world.recheck() }
        try world.readGroup(["dan", "amy", "cleo"])
        try world.checkVerdicts()
        #expect(try world.table() == ["amy", "ben left", "cleo", "dan new"])
    }

    @Test("a revert of a reading takes back who has joined or returned by it")
    func revertedJoining() throws {
        let world = try world()
        #expect(try month(world, ["dan", "amy", "cleo"]) == ["amy", "ben left", "cleo", "dan new"])
        let start = world.shards.now.adding(seconds: 1)
        world.accounts["eve"] = .init()
        #expect(try month(world, ["eve", "dan", "amy", "ben", "cleo"]) == ["amy", "ben", "cleo", "dan", "eve new"])
        try world.revert(world.trusted, from: start)
        #expect(try world.table() == ["amy", "ben left", "cleo", "dan"])
        #expect(try world.events() == [[], [.left], [], [.joined]])
        #expect(try world.rows(in: "dataset_accounts") == 4)
        #expect(try world.shards.progress(of: world.id).rows == 4)
        #expect(try world.shards.progress(of: world.id).accounts() == 4)
    }

    @Test("a revert keeps a member that another volunteer has seen since")
    func confirmedJoining() throws {
        let world = try world()
        world.accounts["eve"] = .init()
        _ = try month(world, ["eve", "dan", "amy", "ben", "cleo"])
        try world.recheck()
        try world.readGroup(["dan", "amy", "ben", "cleo"], as: world.colleague)
        try world.checkVerdicts()
        try world.revert(world.trusted)
        #expect(try world.table() == ["amy", "ben", "cleo", "dan"])
    }

    @Test("the rows of an earlier time do not wait for a question that was added later")
    func laterQuestion() throws {
        let world = try world()
        let before = world.shards.now
        try world.change(DatasetChange(questions: [.followers]))
        #expect(try world.table() == ["amy notChecked", "ben notChecked", "cleo notChecked"])
        let flags = try world.shards.table(world.id, asOf: before).map(\.answer?.flags)
        #expect(flags == Array(repeating: [.followingOnly], count: 3))
    }

    @Test("a reading of an earlier group is refused")
    func otherGroup() throws {
        let world = try world()
        try world.recheck()
        let lease = try #require(try world.lease(world.trusted))
        var change = DatasetChange()
        change.group = DatasetGroup(.followings(of: "did:plc:me"))
        try world.change(change)
        #expect(throws: CheckRefusal.leaseGone) {
            try world.perform(.continueReading(lease.id, world.trusted.id, newRows: 1))
        }
    }

    @Test("a note outlasts a replacement, and is erased with its account or its dataset")
    func notes() throws {
        let world = try world()
        let name = try world.record.name
        let first = try world.perform(.note(name, ReachWorld.id("amy"), contacted: true, text: "hello")).notes
        try world.perform(.note(name, ReachWorld.id("ben"), contacted: nil, text: "later"))
        try world.add(from: nil)
        #expect(try world.record.hasNotes)
        #expect(try world.perform(.note(name, ReachWorld.id("amy"), contacted: true, text: nil)).notes == first)
        try world.delete("amy")
        #expect(try world.rows(in: "dataset_notes") == 1)
        try world.shards.step(.remove(name))
        #expect(try world.rows(in: "dataset_notes") == 0)
    }
}
