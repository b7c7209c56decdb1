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

    @Test("it does not keep the relations of an earlier list that is reverted, and an undo brings them back")
    func revertBehindIt() throws {
        let crawl = try Crawl()
        let invented = try list(["spam"], isShort: false, in: crawl, by: crawl.eve)
        let short = try list(["b"], isShort: true, in: crawl)
        let revert = try crawl.shards.revert(crawl.eve)
        let reverted = crawl.shards.now
        #expect(try crawl.shards.follows() == ["a: b"])
        #expect(try crawl.listed(by: "a", asOf: reverted) == ["b"])
        #expect(try crawl.listed(by: "a", asOf: short) == ["b", "spam"])

        try crawl.shards.undo(revert)
        #expect(try crawl.shards.follows() == ["a: b spam"])
        #expect(try crawl.listed(by: "a", asOf: reverted) == ["b"])
        let spam = try crawl.relations(.from(name("a"))).filter { $0.to == name("spam") }
        #expect(spam.map { $0.validTo == nil } == [false, true])
        #expect(spam.first?.validFrom == invented)
        #expect(spam.map(\.client) == [crawl.eve.id, crawl.eve.id])
    }

    @Test("it continues a relation again when the list that ended it is reverted")
    func endRevertedBehindIt() throws {
        let crawl = try Crawl()
        try crawl.list("a", ["x"])
        try list([], isShort: false, in: crawl, by: crawl.eve)
        let short = try list(["b"], isShort: true, in: crawl)
        try crawl.shards.revert(crawl.eve)
        #expect(try crawl.shards.follows() == ["a: b x"])
        #expect(try crawl.listed(by: "a") == ["b", "x"])
        #expect(try crawl.listed(by: "a", asOf: short) == ["b"])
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
