import Foundation
import ShardStore
import Testing

@Suite("The node's log returns exactly what was written")
struct NodeLogTests {
    private let group = GroupID(rawValue: 3)

    private func folder() throws -> String {
        let path = NSTemporaryDirectory() + "nodelog-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        return path
    }

    private func founded(_ path: String?) throws -> NodeLog {
        let log = try NodeLog(path: path)
        try log.found(
            values: [("cluster", "c1"), ("node", "n1")],
            groups: (0...3).map {
                StoredGroup(
                    group: GroupID(rawValue: $0), replica: UInt64($0) + 1,
                    hardState: LogWrite.HardState(term: 1, vote: 0, commit: 0), baseIndex: 0, baseTerm: 0,
                    configuration: [9])
            })
        return log
    }

    private func records(_ range: ClosedRange<UInt64>, term: UInt64 = 1) -> [LogRecord] {
        range.map { LogRecord(index: $0, term: term, kind: 1, payload: [UInt8(truncatingIfNeeded: $0)]) }
    }

    @Test("a record with a damaged key is reported as damage", arguments: [0, 2, 7] as [UInt8])
    func damagedKey(index: UInt8) throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let path = folder + "/node.db"
        do {
            let log = try founded(path)
            try log.write([LogWrite(group: group, records: records(1...5))])
            try log.checkpoint()
        }
        var bytes = try Data(contentsOf: URL(filePath: path))
        // The key of record 5 in log 3, as SQLite writes it.
        let key = try #require(bytes.range(of: Data([0xE0, 0x80, 0x80, 0x80, 0x80, 0x80, 5])))
        bytes[key.upperBound - 1] = index
        try bytes.write(to: URL(filePath: path))
        #expect(throws: StoreError.corrupt(file: path, detail: "group 3 lacks record 5")) {
            try NodeLog(path: path).records(of: group, from: 1)
        }
    }

    @Test("identity, hard state, records and the registry's state survive a restart")
    func survivesRestart() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let path = folder + "/node.db"
        do {
            let log = try founded(path)
            try log.write([
                LogWrite(
                    group: group, hardState: LogWrite.HardState(term: 4, vote: 2, commit: 7), records: records(1...10),
                    configuration: [1, 2]),
                LogWrite(
                    group: GroupID(rawValue: 0), records: records(1...2),
                    registryState: LogWrite.RegistryState(applied: 2, bytes: [5])),
            ])
            #expect(log.figures.transactions == 2 && log.figures.records == 12)
        }
        let log = try NodeLog(path: path)
        #expect(try log.value(for: "cluster") == "c1")
        #expect(try log.value(for: "nothing") == nil)
        let found = try log.groups()[3]
        #expect(found.hardState == LogWrite.HardState(term: 4, vote: 2, commit: 7) && found.configuration == [1, 2])
        #expect(try log.records(of: group, from: 1) == records(1...10))
        #expect(try log.registryState() == LogWrite.RegistryState(applied: 2, bytes: [5]))
    }

    /// The largest write exceeds the page cache, so SQLite reads and rewrites frames before its commit.
    @Test("a write is in the files when it returns, whatever its size", arguments: [1, 3, 20, 3000] as [UInt64])
    func durableOnReturn(count: UInt64) throws {
        let folder = try ScratchFolder("durable")
        let log = try foundedLog(folder.file("node.db"))
        let written = ShardStoreTests.records(1...count, bytes: 1000)
        try log.write(
            [1, 2, 1].enumerated().map { turn, number in
                LogWrite(group: GroupID(rawValue: number), truncateFrom: turn == 2 ? 1 : nil, records: written)
            })
        for suffix in ["", "-wal"] {
            try FileManager.default.copyItem(
                atPath: folder.file("node.db" + suffix), toPath: folder.file("copy.db" + suffix))
        }
        for log in [try NodeLog(path: folder.file("copy.db")), log] {
            #expect(try log.records(of: GroupID(rawValue: 1), from: 1) == written)
            #expect(try log.records(of: GroupID(rawValue: 2), from: 1) == written)
        }
    }

    @Test("deleted data is erased from the file, regardless of SQLite's build options")
    func deletesSecurely() throws {
        let folder = try ScratchFolder("secure")
        let path = folder.file("node.db")
        let secret = Array("a key that nobody may find".utf8)
        let log = try founded(path)
        try log.write([
            LogWrite(
                group: group, records: (1...3).map { LogRecord(index: $0, term: 1, kind: 1, payload: secret) })
        ])
        try log.checkpoint()
        #expect(try Data(contentsOf: URL(fileURLWithPath: path)).range(of: Data(secret)) != nil)
        while try log.compact(group, through: 3) {}
        try log.checkpoint()
        #expect(try Data(contentsOf: URL(fileURLWithPath: path)).range(of: Data(secret)) == nil)
    }

    @Test("a truncation replaces the tail of its own group only")
    func truncates() throws {
        let log = try founded(nil)
        try log.write([
            LogWrite(group: group, records: records(1...10)),
            LogWrite(group: GroupID(rawValue: 2), records: records(1...10)),
        ])
        try log.write([LogWrite(group: group, truncateFrom: 6, records: records(6...7, term: 2))])
        #expect(try log.records(of: group, from: 1).map(\.term) == [1, 1, 1, 1, 1, 2, 2])
        #expect(try log.records(of: GroupID(rawValue: 2), from: 1).count == 10)
    }

    @Test("compaction deletes a thousand records per call and moves the base with them")
    func compacts() throws {
        let log = try founded(nil)
        try log.write([LogWrite(group: group, records: records(1...2500, term: 3))])
        #expect(try log.compact(group, through: 2200))
        #expect(try log.groups()[3].baseIndex == 1000)
        #expect(try log.compact(group, through: 2200))
        #expect(try !log.compact(group, through: 2200))
        #expect(try !log.compact(group, through: 2200))
        let base = try log.groups()[3]
        #expect(base.baseIndex == 2200 && base.baseTerm == 3)
        #expect(try log.records(of: group, from: 1).first?.index == 2201)
    }

    @Test("records are read in pieces of bounded size")
    func readsInPieces() throws {
        let log = try founded(nil)
        try log.write([LogWrite(group: group, records: records(1...10))])
        #expect(try log.records(of: group, from: 3, limit: 4).map(\.index) == [3, 4, 5, 6])
        #expect(try log.records(of: group, from: 3, limit: 0).map(\.index) == [3])
    }

    @Test("an identity is written once")
    func foundsOnce() throws {
        let log = try founded(nil)
        #expect(throws: StoreError.self) { try log.found(values: [("cluster", "c2")], groups: []) }
        #expect(try log.value(for: "cluster") == "c1")
    }

    @Test("a fact is replaced, and outlives the process")
    func replacesFact() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        do {
            let log = try founded(folder + "/node.db")
            for start in 1...3 { try log.setStarts(String(start)) }
        }
        let log = try NodeLog(path: folder + "/node.db")
        #expect(try log.value(for: "starts") == "3")
        #expect(try log.value(for: "cluster") == "c1")
    }

    @Test("a hard state for a group that was never founded is refused, and the transaction with it")
    func refusesUnknownGroup() throws {
        let log = try founded(nil)
        #expect(throws: StoreError.self) {
            try log.write([
                LogWrite(group: GroupID(rawValue: 9), hardState: LogWrite.HardState(term: 1, vote: 0, commit: 0))
            ])
        }
    }

    @Test("constant writes reuse the write-ahead file")
    func reusesWriteAheadFile() throws {
        let folder = try folder()
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let path = folder + "/node.db"
        let log = try founded(path)
        let payload = [UInt8](repeating: 7, count: 256 << 10)
        for index in UInt64(1)...64 {
            let record = LogRecord(index: index, term: 1, kind: 1, payload: payload)
            try log.write([LogWrite(group: group, records: [record])])
            #expect((1..<5 << 20).contains(WriteAheadFile.bytes(of: path)))
        }
        #expect(try log.records(of: group, from: 1, limit: .max).count == 64)
    }
}
