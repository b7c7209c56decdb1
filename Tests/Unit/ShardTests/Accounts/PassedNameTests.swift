import ShardMessages
import Testing
import Values

@Suite("Names that pass from one account to another, and accounts with two users (I12)")
struct PassedNameTests {
    @Test("a name is looked up again if its owner is gone or has a broken one", arguments: [true, false])
    func lostName(isGone: Bool) throws {
        let world = try AccountWorld(["amy"])
        let first = try world.shards.addDataset(["amy"])
        try world.work()
        if isGone { world.accounts[1] = nil } else { world.accounts[1]?.name = nil }
        world.accounts[2] = .init(name: "amy", verdict: .nonDM)
        try world.shards.recheck(first)
        try world.work()
        let later = try world.shards.addDataset(["amy"], as: "later")
        try world.work()
        #expect(try world.table(later) == ["2 amy non_dm"])
        #expect(try world.table(first).first?.hasPrefix(isGone ? "1 - nonexistent" : "1 - dm") == true)
        #expect(try world.users() == ["amy=2"])
    }

    @Test(
        "a row without an id means the name's owner, whatever id another row has", arguments: [true, false],
        [true, false])
    func rowWithoutID(isFirst: Bool, isGone: Bool) throws {
        let world = try AccountWorld(["amy_new", "amy"])
        world.accounts[2]?.verdict = .nonDM
        if isGone { world.accounts[1] = nil }
        let id = try world.shards.addDataset(isFirst ? ["amy", "amy=1"] : ["amy=1", "amy"])
        try world.work()
        #expect(try world.table(id).sorted() == [isGone ? "1 - nonexistent" : "1 amy_new dm renamed", "2 amy non_dm"])
        #expect(try world.shards.standings(id) == [2, 0, 0] && world.shards.progress(of: id).rows == 2)
    }

    @Test("the export has a name once, for its present owner")
    func export() throws {
        let world = try AccountWorld(["amy_new", "amy"])
        try world.shards.addDataset(["amy=1", "amy=2"])
        try world.work()
        #expect(try world.users() == ["amy=2", "amy_new=1"])
    }

    @Test("a renamed account goes only to a client that asks by id")
    func olderClient() throws {
        let world = try AccountWorld(["amy_new", "ben"], shards: 1)
        let id = try world.shards.addDataset(["amy=1", "ben"])
        try world.work()
        try world.shards.recheck(id)
        let before = world.leased.count
        try world.work(world.olga)
        #expect(world.leased.dropFirst(before) == ["ben"])
        try world.work()
        #expect(world.leased.dropFirst(before) == ["ben", "amy"])
    }

    @Test("the newer of two users gives the account its verdict, its time of change and its open relations")
    func aliases() throws {
        let world = try AccountWorld(["amy", "ben", "cat"])
        world.accounts[1]?.follows = [2, 3]
        let first = try world.shards.addDataset(["amy"], ask: [.dm, .followings])
        for service in [ServiceName.dmcheck, .followings] { try world.work(nil, service) }
        world.accounts[1] = .init(name: "amy_new", verdict: .nonDM, follows: [2])
        try world.shards.addDataset(["amy_new"], as: "later", ask: [.dm, .followings])
        for service in [ServiceName.dmcheck, .followings] { try world.work(nil, service) }

        #expect(try world.shards.progress(of: first).byVerdict == [VerdictCount(verdict: .nonDM, count: 1)])
        #expect(try world.crawl.relations(.all).map { "\($0.from) \($0.to)" } == ["amy_new ben"])
        let pieces = try world.shards.ids.flatMap { shard -> [FollowPiece] in
            let query = Query.dataset(.follows(FollowFilter(dataset: first), Page(limit: 9)))
            return if case .dataset(.follows(let page)) = try world.shards.query(query, of: shard) { page.items } else {
                []
            }
        }
        #expect(pieces.max { $0.at < $1.at }?.entries.map(\.name) == [name("ben")])

        let changed = try world.shards.answer(first).since
        try world.shards.recheck(first)
        try world.work()
        #expect(try world.shards.answer(first).since == changed && world.shards.answer(first).previousVerdict == .dm)
    }
}
