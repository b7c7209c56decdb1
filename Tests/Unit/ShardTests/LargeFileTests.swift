import Foundation
import HashRing
import SeededRandom
import Shard
import ShardMessages
import ShardStore
import TestConditions
import Testing
import Values

@Suite("Digests and copies of a shard's file")
final class LargeFileTests {
    private let folder = URL.temporaryDirectory.appending(path: "large?#% \(UUID())").path

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    /// Adds users in random order, so that SQLite rebuilds pages.
    private func fill(_ shards: Shards, users: Int) throws -> [String] {
        var random = SplitMix64(seed: 1)
        let names = (0..<users).map { _ in
            "u" + String(random.next() >> 32 | 1 << 32, radix: 16)
                + String(repeating: "x", count: Int(random.next() % 6))
        }
        for start in stride(from: 0, to: users, by: 500) { try shards.add(Array(names[start..<start + 500])) }
        return names
    }

    @Test("a large file's digest is computed beside later entries, and is that of its own entry")
    func digest() throws {
        let shards = try Shards(folder: folder)
        _ = try fill(shards, users: 40_000)
        let machine = shards.machine(shards.ids[0])
        let expected = try shards.query(.digest)
        let before = machine.statements
        #expect(try shards.apply(.digest) == .digest([]))
        #expect(machine.statements - before < 30)
        let due = try #require(machine.dueDigest)
        machine.dueDigest = nil
        #expect(due.index == machine.appliedIndex)
        try shards.add(["later"])
        _ = try machine.checkpoint()
        #expect(try shards.apply(.digest) == .digest([]) && machine.dueDigest == nil, "one at a time")
        #expect(try due.compute { true }.map(QueryResult.digest) == expected)
        #expect(try due.compute { false } == nil)
        machine.thaw()
        #expect(try shards.query(.digest) != expected)
    }

    @Test("a copy has no deleted name in the unused parts of its pages, and has everything else", .longComputation)
    func copy() throws {
        let shards = try Shards(folder: folder)
        let names = try fill(shards, users: 20_000)
        for user in names { try shards.apply(.deleteUser(name(user))) }
        try shards.add(["kept"])
        let machine = shards.machine(shards.ids[0])
        try machine.freeze().copy(into: folder + "/copy")
        let words = try Data(contentsOf: URL(filePath: folder + "/copy")).split(separator: UInt8(ascii: "u"))
        let deleted = Set(names.map { Data($0.utf8.dropFirst().prefix(9)) })
        #expect(words.count { deleted.contains(Data($0.prefix(9))) } == 0)
        let copy = try ShardMachine(path: folder + "/copy", shard: shards.ids[0], keys: Shards.keys, creating: false)
        try copy.checkFile()
        #expect(try copy.query(.digest) == machine.query(.digest))
    }

    @Test("a shard says that it holds deleted data until no list and no event has the name")
    func deletedData() throws {
        let crawl = try Crawl(shards: 2, stateVersion: StateVersion.sharedDeliveries) { $0.maxDepth = 1 }
        let shards = crawl.shards
        func holders() throws -> [Bool] { try shards.ids.map { try shards.machine($0).holdsDeletedData() } }
        try crawl.list("owner", ["famous"])
        let home = shards.shard(of: name("owner"))
        try shards.apply(.jobStep, to: home)
        try #require(try holders() == [false, false])
        guard case .nameDeleted(let state) = try crawl.apply(.graph(.remove(name("famous"))), at: "famous") else {
            Issue.record("the name is not deleted")
            return
        }
        for id in shards.ids { try shards.apply(.graph(.adopt(state)), to: id) }
        #expect(try shards.machine(home).holdsDeletedData(), "discovery has the name in the outbox")
        try crawl.settle()
        #expect(try holders() == [false, false])
        for id in shards.ids { #expect(try !shards.machine(id).snapshot().contains(Array("famous".utf8))) }
    }
}
