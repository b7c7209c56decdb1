import Coding
import Foundation
import HashRing
import Node
import ShardMessages
import ShardStore
import TestConditions
import Testing
import Values

@Suite("A replica continues alone after a majority is permanently lost", .needsRealNodes, .timeLimit(.minutes(2)))
struct RecoveryTests {
    private static let moment = "2026-01-31T00:00:00.000Z"

    @Test("it serves all its data again, including the end of its log, and the recovery is recorded")
    func goesOn() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            let before = try await FolderNode.run(in: folder) { node in
                try await node.add(500, prefix: "user")
                #expect(throws: StartError.self) { try Recovery.run(folder, gone: nil, at: Self.moment) }
                return try await node.export()
            }
            try Self.loseMajority(of: folder)
            let report = try Recovery.run(folder, gone: nil, at: Self.moment)
            #expect(report.recovered == 3 && report.groups.map(\.name) == ["registry", "shard 1", "shard 2"])
            #expect(report.groups[1].lastEntry > report.groups[1].committedEntry)
            for round in 0..<2 {
                try await FolderNode.run(in: folder) { node in
                    let export = try await node.export()
                    #expect(export.count == 501 + round)
                    #expect(Set(export).isSuperset(of: before))
                    #expect(export.contains { $0.contains("lastentry") })
                    try await node.add(1, prefix: "later\(round)x")
                }
            }
            try await FolderNode.run(in: folder) { try await $0.expectNewWorkSucceeds() }
            let noted = try String(contentsOfFile: folder + "/recoveries.log", encoding: .utf8)
            #expect(noted.split(separator: "\n").count == 1 && noted.contains(Self.moment))
        }
    }

    @Test("groups with a majority are unchanged, and an unknown node cannot be declared lost")
    func leftAlone() async throws {
        try await withScratchFolder { scratch in
            let before = try await FolderNode.run(in: scratch + "/n1") { node in
                try await node.add(100, prefix: "user")
                return try await node.export()
            }
            #expect(throws: RecoveryError.unknownNode(name: "n9")) {
                try Recovery.run(scratch + "/n1", gone: ["n9"], at: Self.moment)
            }
            let report = try Recovery.run(scratch + "/n1", gone: nil, at: Self.moment)
            #expect(report.recovered == 0)
            #expect(throws: RecoveryError.noNode(folder: scratch)) {
                try Recovery.run(scratch, gone: nil, at: Self.moment)
            }
            let after = try await FolderNode.run(in: scratch + "/n1") { try await $0.export() }
            #expect(after == before)
        }
    }

    @Test("a damaged shard stops the recovery before another shard is changed")
    func damagedShard() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { try await $0.add(100, prefix: "user") }
            try Self.loseMajority(of: folder)
            let first = URL(fileURLWithPath: "\(folder)/shards/\(ShardFolder.name(shard: 1, generation: 1))")
            let second = URL(fileURLWithPath: "\(folder)/shards/\(ShardFolder.name(shard: 2, generation: 1))")
            try Data(repeating: 7, count: 8192).write(to: second)
            #expect(throws: StoreError.self) { try Recovery.run(folder, gone: nil, at: Self.moment) }
            #expect(try Data(contentsOf: first).range(of: Data("lastentry".utf8)) == nil)
        }
    }

    @Test("with a named shard, the other groups and the members stay as they are")
    func oneShard() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { try await $0.add(10, prefix: "user") }
            try Self.loseMajority(of: folder)
            #expect(throws: RecoveryError.noReplica(shard: "3")) {
                try Recovery.run(folder, gone: nil, shards: ["3"], at: Self.moment)
            }
            let ids: [ShardID] = ShardID.all(count: 2)
            for shards in [[], ["2"]] {
                #expect(throws: RecoveryError.healthyMajority(shards: [2])) {
                    try Recovery.run(folder, gone: nil, shards: shards, healthy: [ids[1]], at: Self.moment)
                }
            }
            let report = try Recovery.run(folder, gone: nil, shards: ["2"], healthy: [ids[0]], at: Self.moment)
            #expect(report.groups.map(\.outcome) == [.leftAlone, .leftAlone, .recovered])

            #expect(try Recovery.run(folder, gone: nil, at: Self.moment).recovered == 2)
            try await FolderNode.run(in: folder) { node in
                // A shard gives no snapshot before it has heard from the others.
                try await node.backup(to: scratch + "/b")
                try await node.expectNewWorkSucceeds()
            }
        }
    }

    @Test("a single node whose log is behind its shards is told to recover, and keeps what the shards hold")
    func logBehind() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { try await $0.add(10, prefix: "user") }
            let files = ["node.db", "node.db-sums"].map { URL(filePath: "\(folder)/\($0)") }
            let earlier = try files.map { try Data(contentsOf: $0) }
            let before = try await FolderNode.run(in: folder) { node in
                try await node.add(10, prefix: "later")
                return try await node.export()
            }
            for (file, bytes) in zip(files, earlier) { try bytes.write(to: file) }
            let error = await #expect(throws: StoreError.self) { try await FolderNode.run(in: folder) { _ in } }
            #expect(error?.description.contains("shard recover --accept-data-loss --data \(folder)") == true)
            _ = try Recovery.run(folder, gone: nil, at: Self.moment)
            #expect(try await FolderNode.run(in: folder) { try await $0.export() } == before)
            try await FolderNode.run(in: folder) { try await $0.expectNewWorkSucceeds() }
        }
    }

    @Test("a log that has lost its end is not used until a recovery is complete")
    func refusedRecovery() async throws {
        try await withScratchFolder { scratch in
            let folder = scratch + "/n1"
            try await FolderNode.run(in: folder) { try await $0.add(10, prefix: "user") }
            // The checksums remember a commit, and its write-ahead file is gone.
            let sums = URL(filePath: folder + "/node.db-sums")
            var mark = try Data(contentsOf: sums)
            mark.resetBytes(in: 16..<24)
            try mark.write(to: sums)
            let shardSums = URL(filePath: "\(folder)/shards/\(ShardFolder.name(shard: 1, generation: 1))-sums")
            try Data().write(to: shardSums)
            #expect(throws: StoreError.self) { try Recovery.run(folder, gone: nil, at: Self.moment) }
            try FileManager.default.removeItem(at: shardSums)

            let error = await #expect(throws: StoreError.self) { try await FolderNode.run(in: folder) { _ in } }
            #expect(error?.description.contains(#/recovery is not complete.*shard recover/#) == true)
            #expect(throws: StoreError.self) { try Recovery.run(folder, gone: nil, shards: ["1"], at: Self.moment) }
            #expect(try Recovery.run(folder, gone: nil, at: Self.moment).recovered == 3)
            #expect(try await FolderNode.run(in: folder) { try await $0.export() }.count == 10)
            try await FolderNode.run(in: folder) { try await $0.expectNewWorkSucceeds() }
        }
    }

    /// Simulates two more voters, with which this node has acknowledged one more entry of shard 1.
    static func loseMajority(of folder: String) throws {
        let log = try NodeLog(path: folder + "/node.db")
        // Three voters 1, 2, 3, and three empty lists.
        let voters: [UInt8] = [3] + (1...3).flatMap { [0, 0, 0, 0, 0, 0, 0, $0] } + [0, 0, 0]
        for group in try log.groups() {
            var write = LogWrite(group: group.group, configuration: voters)
            if group.group.rawValue == 1 {
                let name = try #require(ScreenName("lastEntry"))
                let entry = CommandEnvelope(
                    stamp: Timestamp(milliseconds: 1), seed: RandomSeed(rawValue: 1),
                    command: .addUsers([UserReference(screenName: name)], mark: nil))
                let last = try log.records(of: group.group, from: group.baseIndex + 1).last
                write.records = [
                    LogRecord(
                        index: (last?.index ?? group.baseIndex) + 1, term: last?.term ?? group.baseTerm, kind: 1,
                        payload: entry.encoded())
                ]
            }
            try log.write([write])
        }
        try log.checkpoint()
    }
}
