import ShardMessages
import Testing
import Values

@Suite("A relation is between accounts")
struct ListIdentityTests {
    private func world(
        stateVersion: UInt32 = StateVersion.newest, _ change: @escaping (inout ServiceSettings) -> Void = { _ in }
    )
        throws -> AccountWorld
    {
        let world = try AccountWorld(["owner", "amy", "ben", "cyd"], stateVersion: stateVersion, change)
        world.accounts[1]?.follows = [2, 3, 4]
        return world
    }

    @Test("a new name and a broken one end no relation, and an unfollow does")
    func renames() throws {
        let world = try world()
        try world.readList(of: "owner")
        world.accounts[2]?.name = "amy_new"
        world.accounts[3]?.name = nil
        try world.readList(of: "owner")
        #expect(try world.history(of: "owner") == ["amy_new", "ben", "cyd"])
        #expect(try world.shards.follows() == ["owner: amy_new ben cyd"])
        world.accounts[1]?.follows = [3, 4]
        try world.readList(of: "owner")
        #expect(try world.history(of: "owner") == ["-amy_new", "ben", "cyd"])
    }

    @Test("two accounts that swap their names stay two, and a name with a new owner is a new relation")
    func swaps() throws {
        let world = try world()
        try world.readList(of: "owner")
        world.accounts[2]?.name = "ben"
        world.accounts[3]?.name = "amy"
        world.accounts[5] = .init(name: "cyd")
        world.accounts[1]?.follows = [2, 3, 5]
        try world.readList(of: "owner")
        #expect(try world.history(of: "owner") == ["-cyd", "amy", "ben", "cyd"])
        func followers(_ number: Int) throws -> [Bool] {
            try world.crawl.relations(.to(name("id:\(number)"))).map { $0.validTo == nil }
        }
        #expect(try followers(4) == [false] && followers(5) == [true] && followers(2) == [true])
    }

    @Test("an account that never had a name is in the graph, and in no listing")
    func nameless() throws {
        let world = try world()
        world.accounts[3]?.name = nil
        try world.readList(of: "owner")
        #expect(try world.history(of: "owner") == ["amy", "cyd"])
        #expect(try world.shards.follows() == ["owner: amy cyd id:3"])
    }

    @Test("only a client that asks by id ends a relation that has one")
    func olderVolunteer() throws {
        let world = try world()
        try world.readList(of: "owner")
        world.accounts[3]?.name = nil
        world.accounts[1]?.follows = [2, 3]
        try world.readList(of: "owner", by: world.olga)
        #expect(try world.history(of: "owner") == ["amy", "ben", "cyd"])
        #expect(try world.shards.follows() == ["owner: amy ben cyd"])
        try world.readList(of: "owner")
        #expect(try world.history(of: "owner") == ["amy", "ben", "-cyd"].sorted())
    }

    @Test(
        "relations that were stored by name go on under their ids", arguments: [StateVersion.exclusiveKnownAnswers, 6])
    func upgrade(version: UInt32) throws {
        let world = try AccountWorld(["owner"] + Crawl.names(0..<100), stateVersion: version)
        world.accounts[1]?.follows = Array(2...100)
        try world.readList(of: "owner", by: world.olga)
        world.accounts[1]?.follows = Array(3...100)
        try world.readList(of: "owner", by: world.olga)
        let before = try world.crawl.relations(.all)
        #expect(try world.crawl.rows(in: "relations") == 99)
        try world.upgrade()
        #expect(try world.crawl.relations(.all) == before)
        try world.readList(of: "owner")
        #expect(try world.crawl.relations(.all) == before)
        #expect(try world.crawl.rows(in: "relations", "related_names") == 0)
        #expect(try world.crawl.relations(.to(name("user0"))).count == 1)
        world.accounts[50]?.name = "moved"
        try world.readList(of: "owner")
        #expect(try world.crawl.relations(.all).map(\.validTo) == before.map(\.validTo))
        #expect(try world.crawl.relations(.to(name("moved"))).map(\.validFrom) == [before[0].validFrom])
    }

    @Test("a revert takes back the names and the ids that a list gave")
    func revert() throws {
        let world = try world()
        try world.readList(of: "owner", by: world.olga) { row in
            row.list = ListPart(related: ["amy", "ben", "cyd"].map { UserReference(screenName: name($0)) })
        }
        try world.readList(of: "owner")
        try world.readList(of: "owner", by: world.eve) { row in
            row.list = ListPart(
                related: [("junk", 2), ("ben", 77)].map {
                    UserReference(screenName: name($0), accountID: AccountWorld.id($1))
                })
        }
        #expect(try world.shards.follows() == ["owner: ben junk"])
        try world.shards.revert(world.eve)
        #expect(try world.shards.follows() == ["owner: amy ben cyd"])
        #expect(try world.crawl.listed(by: "owner") == ["amy", "ben", "cyd"])
        #expect(try world.crawl.relations(.to(name("id:77")), asOf: world.shards.now).isEmpty)
    }

    @Test("a short list after a revert continues the last honest one")
    func shortAfterRevert() throws {
        let world = try world()
        try world.readList(of: "owner")
        try world.readList(of: "owner", by: world.eve) {
            $0.list = ListPart(related: [UserReference(screenName: name("junk"))])
        }
        try world.shards.revert(world.eve)
        world.accounts[1]?.follows = [2]
        try world.work(world.ann, .followings) { $0.details.flags = ["listShort"] }
        #expect(try world.shards.follows() == ["owner: amy ben cyd"])
    }

    @Test("lists with the same names and other ids do not agree")
    func falseIDs() throws {
        let world = try world { $0.redundancy = 2 }
        try world.readList(of: "owner")
        try world.work(world.eve, .followings) { row in
            let entries = row.list?.related.map {
                UserReference(screenName: $0.screenName, accountID: AccountID("9\($0.accountID?.text ?? "")"))
            }
            row.list = ListPart(related: entries ?? [])
        }
        #expect(try world.history(of: "owner") == [])
        try world.work(world.bob, .followings)
        #expect(try world.crawl.relations(.to(name("id:2"))).count == 1)
    }

    @Test("discovery checks a renamed account once, and one without a name by its id")
    func discovery() throws {
        let world = try world { $0.maxDepth = 1 }
        world.accounts[4]?.name = nil
        try world.readList(of: "owner")
        world.accounts[2]?.name = "amy_new"
        try world.readList(of: "owner")
        #expect(world.leased.sorted() == ["amy", "ben", "id:4", "owner", "owner"])
        #expect(try world.users() == ["amy=2", "ben=3", "owner=1"])
    }

    @Test("a listed account is checked even if a user of its name was not found")
    func missingNamesake() throws {
        let world = try world { $0.maxDepth = 1 }
        world.accounts[2]?.name = "away"
        try world.readList(of: "amy")
        world.accounts[2]?.name = "amy"
        try world.readList(of: "owner")
        #expect(world.leased.contains("id:2"))
    }
}
