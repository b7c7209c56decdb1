import AnswerRules
import ShardMessages
import Testing
import Values

@Suite("A dataset follows several groups as one list")
struct SeveralSourcesTests {
    private static let climate = AccountGroup.Kind.pack(owner: "did:plc:me", key: "climate")
    private static let likes = AccountGroup.Kind.likes(owner: "did:plc:zoe", key: "news")
    private static let energy = AccountGroup.Kind.list(owner: "did:plc:me", key: "energy")
    private static let followers = AccountGroup.Kind.followers(of: "did:plc:me")
    private static let titles = [
        climate: "Climate", likes: "likes of zoe.example/news", energy: "Energy", followers: "followers of me.example",
    ]

    /// The file has amy in the first group, ben in the first two, and cleo in the last.
    private func world(_ kinds: [AccountGroup.Kind] = [climate, energy], from: [String]? = nil, title: String = "")
        throws -> ReachWorld
    {
        let world = try ReachWorld(["amy": .init(), "ben": .init(), "cleo": .init()])
        let titles = kinds.compactMap { Self.titles[$0] }
        try world.add(from: from, title: title, groups: DatasetGroup(kinds: kinds, titles: titles), filedTitles: titles)
        try world.work()
        world.accounts["dan"] = .init()
        return world
    }

    /// Each row as its account, its flag of membership, and its cell `groups`.
    private func table(_ world: ReachWorld) throws -> [String] {
        let terms = try #require(try world.record.terms)
        let column = GroupColumn(of: terms.group)
        let filed = ["amy": [0], "ben": [0, 1], "cleo": [(terms.group?.filedTitles.count ?? 0) - 1]]
        return try world.shards.table(world.id).compactMap { row in
            guard let answer = row.answer else { return nil }
            let account = String(answer.user.screenName.folded.prefix { $0 != "." })
            let cell = column?.cell(
                listed: row.facts.groups, filed: filed[account] ?? [], ties: row.facts.ties, senders: terms.senders)
            return [account, answer.flags.intersection(AnswerFlag.membership).text, cell ?? ""].filter { !$0.isEmpty }
                .joined(separator: " ")
        }
    }

    /// Rechecks the dataset, reads its groups, and returns its table.
    @discardableResult
    private func month(
        _ world: ReachWorld, _ members: [[String]], endings: [DatasetGroup.Ending?]? = nil, titles: [String]? = nil
    ) throws -> [String] {
        try world.recheck()
        try world.readGroups(members, endings: endings) { titles?[$0] ?? Self.titles[$1] ?? "" }
        try world.work()
        return try table(world)
    }

    @Test("a member of any group is a member, and each reading renews the column")
    func renewal() throws {
        let world = try world()
        #expect(try table(world) == ["amy Climate", "ben Climate; Energy", "cleo Energy"])
        #expect(
            try month(world, [["dan", "cleo"], ["ben", "dan"]])
                == ["amy left", "ben Energy", "cleo Climate", "dan new Climate; Energy"])
        #expect(try month(world, [["dan"], ["amy"]]) == ["amy Energy", "ben left", "cleo left", "dan Climate"])
    }

    @Test(
        "while a group is cut short or missing, nobody leaves it or the list, and the others are read",
        arguments: [DatasetGroup.Ending.cutShort, .refused])
    func notWhole(ending: DatasetGroup.Ending) throws {
        let world = try world()
        #expect(
            try month(world, [["dan"], []], endings: [.whole, ending])
                == ["amy", "ben Energy", "cleo Energy", "dan new Climate"])
        #expect(try world.record.terms?.group?.sources.map(\.ending) == [.whole, ending])
        try month(world, [["dan"], ["amy"]])
        #expect(
            try month(world, [["ben"], []], endings: [.whole, ending]) == [
                "amy Energy", "ben Climate", "cleo left", "dan",
            ])
    }

    @Test("a report that lacks the ending of one group decides nothing")
    func partialReport() throws {
        let world = try world()
        try month(world, [["amy"], ["ben", "cleo"]])
        #expect(
            try month(world, [["amy"], []], endings: [.whole, nil]) == ["amy Climate", "ben Energy", "cleo Energy"])
    }

    @Test("a renamed group has only its new title")
    func renamed() throws {
        let table = try month(world(), [["amy", "ben"], []], endings: [.whole, .refused], titles: ["Sun; wind", ""])
        #expect(table == ["amy Sun, wind", "ben Sun, wind; Energy", "cleo Energy"])
    }

    @Test("a sender's follower that no list has stays in that group while its ties agree")
    func ties() throws {
        let world = try world([Self.climate, Self.followers], from: ["me"])
        world.accounts["cleo"]?.followsSender = false
        #expect(
            try month(world, [["amy"], []])
                == ["amy Climate; followers of me.example", "ben followers of me.example", "cleo left"])
    }

    @Test("an older volunteer gets neither several groups nor a post", arguments: [[climate, energy], [likes]])
    func olderVolunteer(kinds: [AccountGroup.Kind]) throws {
        let world = try world(kinds)
        try world.recheck()
        #expect(try world.lease(world.trusted) == nil)
        #expect(try world.lease(world.trusted, allGroups: true)?.groups == kinds)
    }

    @Test("a cluster with old nodes takes neither", arguments: [[climate, energy], [likes]])
    func oldNodes(kinds: [AccountGroup.Kind]) throws {
        let world = try ReachWorld(["amy": .init()], stateVersion: StateVersion.reach)
        try world.add(from: nil, group: Self.climate)
        var change = DatasetChange()
        change.group = DatasetGroup(kinds: kinds)
        #expect(throws: CheckRefusal.notConfigured) { try world.change(change) }
    }

    @Test("titles that the upload lacks are found once, and two addresses of one group become one")
    func finding() throws {
        let world = try ReachWorld(["amy": .init(), "ben": .init(), "cleo": .init()])
        let kinds = [Self.climate, Self.energy, .list(owner: "me.example", key: "energy")]
        try world.add(from: nil, groups: DatasetGroup(kinds: kinds), filedTitles: ["Climate", "Energy"])
        let filed = ["amy Climate", "ben Climate; Energy", "cleo Energy"]
        #expect(try table(world) == filed)
        let lease = try #require(try world.lease(world.trusted, allGroups: true))
        #expect(lease.kind == .source)
        var report = PrivateReport()
        report.groups = [Self.climate, Self.energy, Self.energy].map { .init(kind: $0, title: Self.titles[$0] ?? "") }
        try world.report(report, on: lease, by: world.trusted)
        #expect(try world.record.terms?.group?.titles.all == ["Climate", "Energy"])
        #expect(try table(world) == filed)
        #expect(try world.lease(world.trusted, allGroups: true) == nil)
    }

    @Test("a revert brings back the groups of the reading before, or those of the file")
    func reverted() throws {
        let world = try world()
        let filed = try table(world)
        let first = try month(world, [["amy", "cleo"], ["ben"]])
        let start = world.shards.now.adding(seconds: 1)
        try month(world, [["dan"], ["amy"]])
        try world.revert(world.trusted, from: start)
        #expect(try table(world) == first)
        try world.revert(world.trusted)
        #expect(try table(world) == filed)
        #expect(try world.rows(in: "group_listings") == 0)
    }

    @Test("a group keeps its members when the sources change, and in a corrected file")
    func changes() throws {
        let world = try world()
        let before = try month(world, [["amy", "cleo"], ["ben", "cleo", "dan"]])
        try world.add(from: nil, keepingGroup: true)
        try world.checkVerdicts()
        #expect(try table(world) == before)
        var change = DatasetChange()
        change.group = DatasetGroup(kinds: [Self.likes, Self.energy])
        try world.change(change)
        #expect(try table(world) == ["amy", "ben Energy", "cleo Energy", "dan Energy"])
    }

    @Test("a group keeps its members when it is given again by its owner's name")
    func changesByName() throws {
        let world = try world([Self.likes, Self.energy])
        let before = try month(world, [["amy", "cleo"], ["ben", "cleo"]])
        var change = DatasetChange()
        change.group = DatasetGroup(kinds: [
            .likes(owner: "zoe.example", key: "news"), .list(owner: "me.example", key: "energy"), Self.climate,
        ])
        try world.change(change)
        #expect(try table(world) == before)
        #expect(try world.record.terms?.group?.needsFinding == true)
    }

    @Test("I5: deleting an owner erases its group and its name, and ends the reading")
    func deletedOwner() throws {
        let world = try world(
            [Self.likes, Self.climate, Self.energy], title: "likes of zoe.example/news and 2 more groups")
        try world.recheck()
        let lease = try #require(try world.lease(world.trusted, allGroups: true))
        try world.delete("zoe")
        #expect(try world.record.terms?.group?.kinds == [Self.climate, Self.energy])
        #expect(try world.record.title == "likes of a deleted account and 2 more groups")
        #expect(try !"\(world.record)".contains("zoe"))
        #expect(try table(world) == ["amy", "ben Climate", "cleo Energy"])
        #expect(throws: CheckRefusal.leaseGone) {
            try world.perform(.continueReading(lease.id, world.trusted.id, newRows: 0))
        }
    }

    @Test("I5: an account's groups are erased with it, and with the dataset")
    func deletedMember() throws {
        let world = try world()
        try month(world, [["amy", "ben"], ["ben", "cleo"]])
        try world.delete("ben")
        #expect(try world.rows(in: "group_listings") == 2)
        try world.shards.step(.remove(world.record.name))
        try world.settle()
        #expect(try world.rows(in: "group_listings") == 0)
    }
}
