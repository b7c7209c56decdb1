import SeededRandom
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("A shard stores a profile only while it may")
struct ProfileTests {
    @discardableResult
    private func addDataset(_ rows: [String], asking questions: [Question] = [.dm], to world: AccountWorld) throws
        -> DatasetID
    {
        var change = DatasetChange(questions: questions)
        change.details = true
        let terms = DatasetTerms(change, at: world.shards.now)
        let record = try world.shards.store(rows, replacing: true)
        for shard in world.shards.ids {
            while try world.shards.step(.adoptUnder(terms, record.id, .normal), at: shard).next != nil {}
        }
        try world.shards.step(.publish(record, replacing: true))
        return record.id
    }

    private func describe(_ row: inout ReportedResult) { row.details.profile = "bio of \(row.screenName)" }

    @Test("not for a user outside the dataset, and not after a deletion")
    func deleted() throws {
        let world = try AccountWorld(["amy", "ben", "other"], shards: 1)
        try world.shards.add(["other"])
        try addDataset(["amy", "ben"], to: world)
        try world.work(nil, .dmcheck, describe)
        #expect(world.leased.contains("other"))
        #expect(try ["amy", "ben", "other"].map { try world.stores("bio of \($0)") } == [true, true, false])
        try world.delete("amy")
        #expect(try !world.stores("bio of amy") && world.stores("bio of ben"))
    }

    @Test("not after a check under another name has found that the account has opted out")
    func alias() throws {
        let world = try AccountWorld(["amy"])
        try addDataset(["amy"], to: world)
        try world.work(nil, .dmcheck, describe)
        #expect(try world.stores("bio of amy"))
        world.accounts[1] = AccountWorld.Account(name: "amy_new", isOptedOut: true)
        try world.shards.add(["amy_new"])
        try world.work(nil, .dmcheck, describe)
        #expect(try !world.stores("bio of"))
    }

    @Test("not from a list that was begun before the account opted out")
    func lateList() throws {
        let world = try AccountWorld(["amy"], shards: 1)
        try addDataset(["amy"], asking: [.dm, .followings], to: world)
        world.shards.advance(seconds: 2)
        try world.crawl.settle()
        for id in world.shards.ids { try world.shards.apply(.purge, to: id) }
        let slow = try #require(try world.shards.lease(world.bob, service: .followings).first)
        #expect(slow.wantsProfiles == [true])
        world.accounts[1]?.isOptedOut = true
        try world.work()
        world.accounts[1]?.isOptedOut = false
        try world.report(slow, by: world.bob, describe)
        #expect(try !world.stores("bio of"))
    }

    @Test("an older volunteer's second vote does not take it away")
    func secondVote() throws {
        let world = try AccountWorld(["amy"], shards: 1)
        try world.shards.configure { $0.settings.redundancy = 2 }
        try addDataset(["amy"], to: world)
        try world.work(nil, .dmcheck, describe)
        try world.work(world.olga)
        #expect(try world.leased == ["amy", "amy"] && world.stores("bio of amy"))
    }

    @Test(
        "none outlasts its dataset, and a replica that restarts stores the same", .longComputation,
        arguments: UInt64(1)...12)
    func randomLives(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let names = (1...6).map { "user\($0)" }
        let world = try AccountWorld(names, shards: 2)
        var id = try addDataset(names, to: world)
        try world.work(world.eve, .dmcheck, describe)
        #expect(try world.stores("bio of"))
        for step in 0..<40 {
            let account = Int.random(in: 1...names.count, using: &random)
            let present = world.accounts.values.compactMap(\.name).sorted()
            switch Int.random(in: 0..<10, using: &random) {
            case 0: world.accounts[account]?.isOptedOut.toggle()
            case 1: world.accounts[account]?.name = "renamed\(step)"
            case 2: try world.delete(present[account - 1])
            case 3: id = try addDataset(Array(present.prefix(account)), asking: [.dm, .followings], to: world)
            case 4: try world.shards.revert(world.eve)
            case 5: try world.shards.recheck(id)
            case 6: try world.work(world.olga)
            case 7: try world.work(world.ann, .followings, describe)
            default: try world.work(world.eve, .dmcheck, describe)
            }
        }
        try world.shards.expectEqualReplicas { Int.random(in: 0..<20, using: &random) == 0 }
        try world.shards.step(.remove(#require(DatasetName("people"))))
        try world.shards.finishJobs()
        #expect(try !world.stores("bio of"))
    }
}
