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
    func found() { #expect(Set(RecordedVersion.all.map(\.commit)).isSuperset(of: ["1d2dc0b", "2122aee", "655db8a"])) }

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
        let world = try ReachWorld(["amy": .init(), "ben": .init(setting: "all"), "cleo": .init()], shards: 1)
        try checkUsers(in: world)
        try checkFollowers(in: world)
        let snapshotIndex = log(of: world.shards).count
        try checkFollowersAgain(in: world)
        let entries = log(of: world.shards)
        for (index, entry) in zip(UInt64(1)..., entries) {
            let outcome = try machine.apply([(index, 1, entry)]).outcomes[0].outcome
            recording.log.append(Exchange(request: Data(entry), answer: Data(outcome.encoded())))
            if index == snapshotIndex { try Data(machine.snapshot()).write(to: version.file("shard.db")) }
        }
        recording.reads = try (userQueries + datasetQueries(in: world)).map {
            Exchange(request: Data($0.encoded()), answer: Data(try machine.query($0).encoded()))
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try encoder.encode(recording).write(to: version.file("recording.json"))
    }

    /// Random work without and with redundancy, and both platforms.
    private static func checkUsers(in world: ReachWorld) throws {
        let shards = world.shards
        for volunteer in [world.trusted, world.colleague] { try world.vouch(volunteer, .withdrawn) }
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
    }

    /// Two vouched volunteers that have no part in the random work.
    private static let readers = [Volunteer(8), Volunteer(9)]

    /// Two months of a dataset with senders, a group and notes.
    private static func checkFollowers(in world: ReachWorld) throws {
        var capability = Capability(usersPerWindow: 1_000_000)
        capability.byID = true
        for reader in readers {
            try world.shards.register(reader, capability)
            try world.vouch(reader, .given)
        }
        world.accounts["dan"] = .init(followsSender: false, isFollowedBySender: true)
        try world.add(from: ["me", "you"], group: .followers(of: "did:plc:me"), typed: ["dan"])
        try world.checkVerdicts(as: readers[0])
        try world.readTies(as: readers[0], failing: "dan")
        try world.perform(.note(world.record.name, ReachWorld.id("amy"), contacted: true, text: "hello"))
        try world.perform(.note(world.record.name, ReachWorld.id("ben"), contacted: nil, text: "later"))
        world.accounts["cleo"]?.followsSender = false
        world.accounts["eve"] = .init()
        try readMonth(["eve", "amy", "ben"], in: world, as: readers[0])
    }

    /// Goes on with that dataset: a reading that is reverted, a deletion and another reading.
    private static func checkFollowersAgain(in world: ReachWorld) throws {
        world.accounts["fay"] = .init()
        try readMonth(["fay", "amy"], in: world, as: readers[1])
        try world.revert(readers[1])
        try world.delete("ben")
        try world.perform(.note(world.record.name, ReachWorld.id("amy"), contacted: nil, text: "again"))
        world.accounts["amy"]?.followsSender = false
        try readMonth(["fay", "eve"], in: world, as: readers[0])
    }

    private static func readMonth(_ members: [String], in world: ReachWorld, as reader: Volunteer) throws {
        try world.recheck()
        try world.readGroup(members, as: reader)
        try world.checkVerdicts(as: reader)
        try world.readTies(as: reader)
    }

    /// The log so far, with a digest after every tenth entry.
    private static func log(of shards: Shards) -> [[UInt8]] {
        let digest = CommandEnvelope(stamp: Timestamp(milliseconds: 0), seed: RandomSeed(rawValue: 1), command: .digest)
        return shards.logs.values.joined().enumerated().flatMap {
            $0.isMultiple(of: 10) ? [$1, digest.encoded()] : [$1]
        }
    }

    private static func datasetQueries(in world: ReachWorld) throws -> [Query] {
        let (id, name) = (world.id, try world.record.name)
        let queries: [DatasetQuery] = try [
            .named(name), .progress([id]), .figures([id]), .rows(id, from: 0, count: 10, asOf: nil),
            .rows(id, from: 1 << 31, count: 10, asOf: nil), .reach(.offer(readers[0].id)),
            .reach(.offer(world.stranger.id)), .reach(.activity([id])), .reach(.members(id, uids: Array(1...999))),
            .reach(.notes(name, ["amy", "ben"].map(ReachWorld.id))),
        ]
        return queries.map { .dataset($0) } + [.appliedIndex]
    }

    private static var userQueries: [Query] {
        let page = Page(limit: 300)
        let users = (["ada.example.org"] + stride(from: 0, to: 240, by: 8).map { "user\($0)" }).map(name)
        let whole: [Query] = [
            .digest, .statistics, .openWork, .clients(page), .counts(.dmcheck), .export(.dmcheck, page),
            .users(UserFilter(service: .dmcheck), page), .activity(Volunteer(1).id, from: nil, to: nil, page),
        ]
        return whole + users.flatMap { [Query.user($0, asOf: nil), .events($0, page)] }
    }
}
