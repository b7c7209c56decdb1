import Coding
import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("A recovered shard and the others repeat what it has missed")
struct InventoryExchangeTests {
    @Test("no dataset changes before the inventories have arrived, and an upload under way ends", arguments: 0...1)
    func datasetsWait(index: Int) throws {
        let shards = try Shards(2)
        let upload: DatasetRecord = try shards.store(["a", "b"])
        try shards.recover(shards.ids[index], from: shards[index + 1].snapshot())
        let store = Command.dataset(.store(upload.id, []))
        #expect(try shards.apply(store, to: shards.ids[index]) == .refused(.notConfigured))
        try shards.deliverAcrossGaps()
        #expect(try shards.apply(store, to: shards.ids[index]) == .refused(.unknownDataset))
        #expect(try shards.cells(shards.addDataset(["c", "d"])) == ["c", "d"])
    }

    @Test("many long notes that are repeated at once are delivered in entries that a log accepts")
    func longNotes() throws {
        let note = RowNote(contactedAt: nil, text: String(repeating: "n", count: 1000))
        let filed = Filed(FiledContact(note: note, isMarked: false, author: nil), for: try #require(AccountID("7")))
        let events: [OutboxEvent] = Filed.pieces(of: Array(repeating: filed, count: 500)).map {
            .contactsFiled(DatasetID(rawValue: 1), $0)
        }
        #expect(events.fittingOneEntry.encoded().count < 256 * 1024)
    }

    @Test("deletions and discoveries", arguments: 0...2)
    func lists(index: Int) throws {
        let crawl = try Crawl { $0.maxDepth = 1 }
        let shards: Shards = crawl.shards
        try crawl.list("a", ["b", "c"])
        let copy: [UInt8] = try shards[index + 1].snapshot()
        try crawl.apply(.graph(.remove(name("b"))), at: "b")
        try crawl.settle()
        try shards.recover(shards.ids[index], from: copy)
        try shards.deliverAcrossGaps()
        try crawl.settle()
        #expect(try crawl.listed(by: "a") == ["c"])
        #expect(try shards.user("c")?.depth == 1)
        #expect(try crawl.discovery().underWay == 0)
    }
}

extension Shards {
    func recover(_ id: ShardID, from copy: [UInt8]) throws {
        try load(copy, into: id)
        try ShardMachine.recover([id: machine(id)], shardCount: ids.count)
    }

    /// Delivers all events, and skips the numbers that no outbox has, as the coordinator does.
    func deliverAcrossGaps() throws {
        while let source = ids.first(where: { !machine($0).channels.heads.isEmpty }) {
            let target: ShardID = machine(source).channels.heads[0].target
            let found: QueryResult = try query(.outbox(target: target, after: 0, limit: 100), of: source)
            guard case .outbox(let first, let events) = found, !events.isEmpty else { throw CheckRefusal.notFinished }
            try apply(.skipEvents(source: source, through: first - 1), to: target)
            try apply(.inbox(source: source, first: first, events: events), to: target)
            try apply(.outboxDelivered(target: target, through: first + UInt64(events.count) - 1), to: source)
        }
    }
}
