import ShardMessages
import Testing
import Values

@Suite("Reverts of lists")
struct RevertWithListsTests {
    @Test("a revert closes a list that a later outcome left open, and an undo opens it as a new fact")
    func closedAndOpened() throws {
        let crawl = try Crawl()
        try crawl.list("a", ["x"], by: crawl.eve)
        try crawl.report([ReportedResult(screenName: name("a"), verdict: .unknown, list: ListPart())], crawl.lease("a"))
        let id = try crawl.shards.revert(crawl.eve)
        let reverted = crawl.shards.now
        #expect(try crawl.listed(by: "a").isEmpty)
        try crawl.shards.undo(id)
        #expect(try crawl.relations(.to(name("x"))).map(\.validTo) == [reverted, nil])
    }

    @Test("the other client's list still counts, and the reverted one does not return with it")
    func redundancy() throws {
        let crawl = try Crawl { $0.redundancy = 2 }
        let names = Crawl.names(0..<30)
        try crawl.list("a", names)
        try crawl.list("a", names + ["x"], by: crawl.eve)
        try crawl.shards.revert(crawl.eve)
        #expect(try crawl.listed(by: "a").isEmpty)
        try crawl.list("a", names, by: crawl.bob)
        #expect(try Set(crawl.listed(by: "a")) == Set(names))
    }

    @Test("after an undo, a list agrees with one that came while it was reverted")
    func agreementAfterUndo() throws {
        let crawl = try Crawl { $0.redundancy = 2 }
        try crawl.list("a", ["b"], by: crawl.eve)
        let id = try crawl.shards.revert(crawl.eve)
        try crawl.list("a", ["b"])
        try crawl.shards.undo(id)
        #expect(try crawl.listed(by: "a") == ["b"] && crawl.shards.state("a") == .done)
    }

    @Test("under a live lease, a repeated list stays reverted")
    func liveLease() throws {
        let crawl = try Crawl(shards: 1)
        try crawl.shards.add(["b"], service: .followings)
        let lease = try crawl.lease("a")
        try crawl.report([Crawl.part("a", ["x"])], lease)
        let id = try crawl.shards.revert(crawl.ann)
        #expect(try crawl.report([Crawl.part("a", ["x"]), Crawl.part("b", ["y"])], lease)?.replayed == 1)
        #expect(try crawl.listed(by: "a").isEmpty && crawl.listed(by: "b") == ["y"])
        try crawl.shards.undo(id)
        #expect(try crawl.listed(by: "a") == ["x"])
    }
}
