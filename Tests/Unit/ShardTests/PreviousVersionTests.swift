import Coding
import Foundation
import HashRing
import Shard
import ShardStore
import Testing

/// During a rolling upgrade, replicas of two versions apply one log and answer each other's queries.
/// `Tests/Fixtures/PreviousVersion/README.md` describes the recording and how to renew it.
@Suite("This program reads and writes the same bytes as the previous version")
struct PreviousVersionTests {
    @Test("the recorded log gives the recorded outcomes, digests and query results", arguments: RecordedVersion.all)
    func I8_replaysTheLog(version: RecordedVersion) throws {
        try replay(version, on: Recording.machine(path: nil))
    }

    @Test("the recorded shard file opens and continues with the rest of the log", arguments: RecordedVersion.all)
    func I8_opensTheFile(version: RecordedVersion) throws {
        let folder = URL.temporaryDirectory.appending(path: "previous-\(UUID())")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let copy = folder.appending(path: "shard.db")
        try Data(contentsOf: version.file("shard.db")).write(to: copy)
        let machine = try Recording.machine(path: copy.path)
        try #require(machine.appliedIndex > 0)
        try replay(version, on: machine)
    }

    @Test(
        "a snapshot keeps the previous layout until the state version rises, so the previous version can open it",
        arguments: RecordedVersion.all)
    func layoutWaitsForTheStateVersion(version: RecordedVersion) throws {
        func layout(_ image: [UInt8]) throws -> (version: Int64, tables: Int64) {
            let file = try Connection(image: image)
            return try (
                file.number("PRAGMA user_version"),
                file.number("SELECT count(*) FROM sqlite_schema WHERE type = 'table'")
            )
        }
        let recorded = try layout(Array(Data(contentsOf: version.file("shard.db"))))
        let machine = try Recording.machine(path: nil)
        try replay(version, on: machine)
        #expect(try layout(machine.snapshot()) == recorded)
    }

    @Test(
        "a sample of every message between nodes is read, and written again unchanged", arguments: RecordedVersion.all)
    func messages(version: RecordedVersion) throws {
        let recording = try Recording.load(version)
        func check<Message: Coded>(_ samples: [Data], _ type: Message.Type) throws {
            #expect(!samples.isEmpty)
            for sample in samples {
                let message = try Message(encoded: Array(sample))
                #expect(Data(message.encoded()) == sample, "\(message)")
            }
        }
        try check(recording.commands, Command.self)
        try check(recording.outcomes, Outcome.self)
        try check(recording.queries, Query.self)
        try check(recording.results, QueryResult.self)
    }

    @Test("all versions are recorded")
    func found() { #expect(Set(RecordedVersion.all.map(\.commit)).isSuperset(of: ["1d2dc0b", "2122aee"])) }

    @Test("record this version", .enabled(if: RecordedVersion.new != nil))
    func record() throws {
        try Recording.write(#require(RecordedVersion.new))
    }

    private func replay(_ version: RecordedVersion, on machine: ShardMachine) throws {
        let recording = try Recording.load(version)
        try #require(recording.log.count > machine.appliedIndex && !recording.reads.isEmpty)
        for (index, entry) in zip(UInt64(1)..., recording.log) where index > machine.appliedIndex {
            let command = try CommandEnvelope(encoded: Array(entry.request)).command
            let outcome = try machine.apply([(index, 1, Array(entry.request))]).outcomes[0].outcome
            try #require(Data(outcome.encoded()) == entry.answer, "entry \(index): \(command) gave \(outcome)")
        }
        for read in recording.reads {
            let query = try Query(encoded: Array(read.request))
            let result = try machine.query(query)
            #expect(Data(result.encoded()) == read.answer, "\(query) gave \(result)")
        }
    }
}

/// A folder of `Tests/Fixtures/PreviousVersion`.
struct RecordedVersion {
    let commit: String

    private static let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appending(path: "../Fixtures/PreviousVersion")
    static let all = ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? [])
        .filter { !$0.contains(".") }.sorted().map(Self.init)
    /// The one that this run is to record.
    static let new = ProcessInfo.processInfo.environment["DMCHECK_RECORD"].map(Self.init)

    func file(_ name: String) -> URL { Self.folder.appending(path: "\(commit)/\(name)") }
}

/// The bytes that one version of the program produced for one shard.
private struct Recording: Codable {
    struct Exchange: Codable {
        var request: Data
        var answer: Data
    }

    /// Entries with their outcomes. Digest entries at regular intervals show where a difference begins.
    var log: [Exchange] = []
    /// Queries with their results after the last entry.
    var reads: [Exchange] = []
    var commands = CommandCase.allSamples.map { Data($0.encoded()) }
    var outcomes = OutcomeCase.allSamples.map { Data($0.encoded()) }
    var queries = QueryCase.allSamples.map { Data($0.encoded()) }
    var results = QueryResultCase.allSamples.map { Data($0.encoded()) }

    static func machine(path: String?) throws -> ShardMachine {
        try ShardMachine(path: path, shard: #require(ShardID(rawValue: 1)), keys: Shards.keys)
    }

    static func load(_ version: RecordedVersion) throws -> Recording {
        try JSONDecoder().decode(Recording.self, from: Data(contentsOf: version.file("recording.json")))
    }

    static func write(_ version: RecordedVersion) throws {
        var recording = Recording()
        let machine = try machine(path: nil)
        let entries = try workload()
        for (index, entry) in zip(UInt64(1)..., entries) {
            let outcome = try machine.apply([(index, 1, entry)]).outcomes[0].outcome
            recording.log.append(Exchange(request: Data(entry), answer: Data(outcome.encoded())))
            if index == entries.count * 2 / 3 { try Data(machine.snapshot()).write(to: version.file("shard.db")) }
        }
        recording.reads = try finalQueries.map {
            Exchange(request: Data($0.encoded()), answer: Data(try machine.query($0).encoded()))
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try encoder.encode(recording).write(to: version.file("recording.json"))
    }

    /// A log with both platforms, and random work without and with redundancy.
    private static func workload() throws -> [[UInt8]] {
        let shards = try Shards(seed: 5)
        try shards.configure(Question.dm.service(on: .bluesky)) {
            $0 = Service(name: $0.name, schema: .verdict, platform: .bluesky, state: .active, settings: $0.settings)
        }
        for redundancy in [1, 2] {
            try shards.configure {
                $0.settings.bucketSize = 8
                $0.settings.redundancy = redundancy
            }
            try DeterminismTests().live(shards, steps: 80 * redundancy)
        }
        try shards.add(["ada.example.org", "bob.example.org"], service: Question.dm.service(on: .bluesky))
        let volunteer = Volunteer(1)
        try shards.register(volunteer)
        for lease in try shards.lease(volunteer, service: Question.dm.service(on: .bluesky)) {
            try shards.report(volunteer, lease)
        }
        // Random work seldom completes a second opinion or a tie-break.
        for (number, verdict) in [(5, .dm), (6, .protected), (7, .dm)] as [(UInt64, Verdict)] {
            let volunteer = Volunteer(number)
            try shards.register(volunteer)
            for lease in try shards.lease(volunteer, count: 10) { try shards.report(volunteer, lease, verdict) }
            try shards.deliver()
        }
        let digest = CommandEnvelope(stamp: Timestamp(milliseconds: 0), seed: RandomSeed(rawValue: 1), command: .digest)
        return shards.logs.values.joined().enumerated().flatMap {
            $0.isMultiple(of: 10) ? [$1, digest.encoded()] : [$1]
        }
    }

    private static var finalQueries: [Query] {
        let page = Page(limit: 300)
        let users = (["ada.example.org"] + stride(from: 0, to: 240, by: 8).map { "user\($0)" }).map(name)
        let whole: [Query] = [
            .digest, .statistics, .openWork, .clients(page), .counts(.dmcheck), .export(.dmcheck, page),
            .users(UserFilter(service: .dmcheck), page), .activity(Volunteer(1).id, from: nil, to: nil, page),
        ]
        return whole + users.flatMap { [Query.user($0, asOf: nil), .events($0, page)] }
    }
}
