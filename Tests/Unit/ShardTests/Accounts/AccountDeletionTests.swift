import SeededRandom
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Deleting an account under all its names")
struct AccountDeletionTests {
    /// `victim` is in a list, and was checked under two names.
    private func world() throws -> (AccountWorld, DatasetID) {
        let world = try AccountWorld(["owner", "victim_old", "other"]) { $0.maxDepth = 1 }
        world.accounts[1]?.follows = [2, 3]
        try world.readList(of: "owner")
        world.accounts[2]?.name = "victim_new"
        try world.readList(of: "owner")
        let id = try world.shards.addDataset(["victim_new", "other", "victim_old", "id:2"])
        try world.work()
        return (world, id)
    }

    @Test(
        "every row, user and entry goes, whichever name is deleted", .longComputation,
        arguments: ["victim_old", "victim_new", "id:2"])
    func allNames(key: String) throws {
        let (world, id) = try world()
        #expect(try world.stores("victim"))
        try world.delete(key)
        #expect(try world.table(id) == ["3 other dm"] && world.shards.standings(id) == [1, 0, 0])
        #expect(try world.users() == ["other=3", "owner=1"] && world.history(of: "owner") == ["other"])
        #expect(try world.crawl.rows(in: "user_twins") == 0 && !world.stores("victim"))
    }

    @Test("it is neither stored nor crawled under a third name, until an operator adds it")
    func returns() throws {
        let (world, _) = try world()
        try world.delete("victim_old")
        world.accounts[2]?.name = "victim_third"
        try world.readList(of: "owner")
        #expect(try !world.stores("victim"))
        let id = try world.shards.addDataset(["victim_third"], as: "again")
        try world.work()
        try world.readList(of: "owner")
        #expect(
            try world.table(id) == ["2 victim_third dm"] && world.history(of: "owner") == ["other", "victim_third"])
    }

    @Test("a block holds for its names and its id, and erases a row that turns out to be the account")
    func block() throws {
        let (world, _) = try world()
        try world.delete("victim_new", blocking: true)
        world.accounts[2]?.name = "third"
        let id = try world.shards.addDataset(["victim_old", "any=2", "id:2", "third", "other"], as: "again")
        #expect(try world.shards.cells(id) == ["third", "other"])
        try world.work()
        #expect(try world.table(id) == ["3 other dm"] && world.shards.progress(of: id).blocked == 4)
        for shard in world.shards.ids { try world.shards.apply(.graph(.block(name("victim_new"), false)), to: shard) }
        let last = try world.shards.addDataset(["third"], as: "last")
        try world.work()
        #expect(try world.table(last) == ["2 third dm"])
    }

    @Test("the new owner of a deleted account's former name stays in lists, and is crawled")
    func newOwner() throws {
        let (world, _) = try world()
        world.accounts[4] = .init(name: "victim_old")
        try world.delete("victim_new")
        world.accounts[1]?.follows = [2, 3, 4]
        try world.readList(of: "owner")
        #expect(try world.history(of: "owner") == ["other", "victim_old"] && world.leased.contains("id:4"))
    }

    @Test("a user that was there before is erased when its check finds the deleted id")
    func unchecked() throws {
        let world = try AccountWorld(["new_name"])
        let id = try world.shards.addDataset(["new_name", "old_name=1"])
        try world.delete("old_name")
        try world.work()
        #expect(try world.table(id) == [] && world.users() == [])
    }

    @Test("a deletion that crosses the pointer of an import still finds its user", arguments: 1...8)
    func race(seed: UInt64) throws {
        let world = try AccountWorld([], shards: 5)
        world.shards.random = .init(seed: seed)
        let id = try world.shards.addDataset(["first=1", "second=1", "third=1"])
        try world.delete("first")
        #expect(try world.table(id) == [] && world.users() == [])
    }
}
