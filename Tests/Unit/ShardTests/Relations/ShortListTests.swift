import SeededRandom
import ShardMessages
import Testing
import Values

@Suite("A list that is flagged as short ends no relation")
struct ShortListTests {
    @discardableResult
    private func list(_ related: [String], isShort: Bool, in crawl: Crawl, by sender: Volunteer? = nil) throws
        -> Timestamp
    {
        var row = Crawl.part("a", related)
        row.details.flags = isShort ? ["listShort"] : []
        #expect(try crawl.report([row], crawl.lease("a", to: sender), by: sender)?.accepted == 1)
        return crawl.shards.now
    }

    @Test("it adds what it has, and the next whole list ends what is gone")
    func shortThenWhole() throws {
        let crawl = try Crawl()
        let first = try crawl.list("a", ["b", "c", "d"])
        try list([], isShort: true, in: crawl)
        let third = try list(["c", "e"], isShort: true, in: crawl)
        #expect(try crawl.listed(by: "a") == ["b", "c", "d", "e"])
        #expect(try crawl.shards.follows() == ["a: b c d e"])
        let last = try crawl.list("a", ["b", "c"])
        let relations = try crawl.relations(.from(name("a"))).sorted { $0.to.folded < $1.to.folded }
        #expect(relations.map(\.validFrom) == [first, first, first, third])
        #expect(relations.map(\.validTo) == [nil, nil, last, last])
    }

    @Test("relations and the graph equal a plain model at every time, also after a revert", arguments: 0..<12)
    func model(seed: UInt64) throws {
        var random = SplitMix64(seed: seed)
        let crawl = try Crawl()
        var (related, expected): (Set<String>, [(at: Timestamp, names: [String])]) = ([], [])
        for _ in 0..<10 {
            let names = Crawl.names(0..<5).filter { _ in Bool.random(using: &random) }
            let isShort = Bool.random(using: &random)
            related = isShort ? related.union(names) : Set(names)
            expected.append((try list(names, isShort: isShort, in: crawl), related.sorted()))
        }
        func compare() throws {
            for (at, names) in expected {
                #expect(try crawl.listed(by: "a", asOf: at) == names)
                #expect(try crawl.shards.follows(FollowFilter(asOf: at)) == ["a: " + names.joined(separator: " ")])
            }
            #expect(try crawl.shards.follows() == ["a: " + related.sorted().joined(separator: " ")])
        }
        try compare()
        let relations = try crawl.relations(.from(name("a")))
        #expect(relations.filter { $0.validTo == nil }.map(\.to.folded).sorted() == related.sorted())
        // After a revert, relations are derived from the whole history.
        try list(["spam"], isShort: true, in: crawl, by: crawl.eve)
        try crawl.shards.revert(crawl.eve)
        try compare()
    }
}
