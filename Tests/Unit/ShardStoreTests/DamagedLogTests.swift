import Foundation
import ShardStore
import Testing

@Suite("Damage in a log's write-ahead file")
struct DamagedLogTests {
    private static let group = GroupID(rawValue: 1)
    private static let writes: UInt64 = 40
    private static let frameBytes = 24 + 4096

    /// Copies a log's files to another name, as a kill after the given number of writes would leave them.
    private func killed(in folder: ScratchFolder) throws -> (path: String, frames: Int) {
        let log = try NodeLog(path: folder.file("node.db"))
        try log.found(values: [("cluster", "c1")], groups: [storedGroup(1)])
        for index in 1...Self.writes {
            try log.write([LogWrite(group: Self.group, records: records(index...index, bytes: 300))])
        }
        for suffix in ["", "-wal"] {
            try FileManager.default.copyItem(
                atPath: folder.file("node.db" + suffix), toPath: folder.file("copy.db" + suffix))
        }
        return (folder.file("copy.db"), (try folder.size("copy.db-wal") - 32) / Self.frameBytes)
    }

    private func change(_ path: String, _ change: (inout Data) -> Void) throws {
        let url = URL(fileURLWithPath: path + "-wal")
        var data = try Data(contentsOf: url)
        change(&data)
        try data.write(to: url)
    }

    private func entries(_ path: String) throws -> Int {
        try NodeLog(path: path).records(of: Self.group, from: 1).count
    }

    @Test("an intact file is read completely")
    func whole() throws {
        let folder = try ScratchFolder("whole-log")
        #expect(try entries(try killed(in: folder).path) == Int(Self.writes))
    }

    /// SQLite alone would treat the damaged frame as the end, and silently lose the acknowledged writes after it.
    @Test("a file with damage in the middle is refused and left unchanged", arguments: [0.0, 0.3, 0.6, 0.9])
    func damagedInTheMiddle(place: Double) throws {
        let folder = try ScratchFolder("damaged-log")
        let (path, frames) = try killed(in: folder)
        try #require(frames > 50)
        let frame = Int(Double(frames) * place)
        try change(path) { $0[32 + frame * Self.frameBytes + 2000] ^= 0x10 }
        let before = try Data(contentsOf: URL(fileURLWithPath: path + "-wal"))
        guard case .corrupt(let file, let detail)? = storeError({ _ = try NodeLog(path: path) }) else {
            Issue.record("damage in frame \(frame) of \(frames) was not reported")
            return
        }
        #expect(file.hasSuffix("-wal") && detail.contains("frame \(frame + 1) "))
        #expect(try Data(contentsOf: URL(fileURLWithPath: path + "-wal")) == before)
    }

    @Test("without a record of its sync, a damaged last transaction counts as torn by a power cut")
    func cutShort() throws {
        let folder = try ScratchFolder("torn-log")
        let (path, frames) = try killed(in: folder)
        try change(path) { $0[32 + (frames - 1) * Self.frameBytes + 50] ^= 1 }
        #expect(try entries(path) == Int(Self.writes) - 1)
    }

    @Test("leftover frames from before a checkpoint are ignored")
    func earlierRound() throws {
        let folder = try ScratchFolder("old-round")
        let path = folder.file("node.db")
        let log = try NodeLog(path: path)
        try log.found(values: [("cluster", "c1")], groups: [storedGroup(1)])
        for index in 1...Self.writes - 5 {
            try log.write([LogWrite(group: Self.group, records: records(index...index, bytes: 300))])
        }
        // After a full checkpoint, the next write overwrites the file from its start.
        let second = try Connection(path: path)
        #expect(try second.text("PRAGMA journal_mode") == "wal")
        #expect(try second.checkpoint(truncating: false))
        for index in Self.writes - 4...Self.writes {
            try log.write([LogWrite(group: Self.group, records: records(index...index, bytes: 300))])
        }
        for suffix in ["", "-wal"] {
            try FileManager.default.copyItem(atPath: path + suffix, toPath: folder.file("copy.db" + suffix))
        }
        try #require(try folder.size("copy.db-wal") > 32 + 30 * Self.frameBytes)
        #expect(try entries(folder.file("copy.db")) == Int(Self.writes))
    }
}
