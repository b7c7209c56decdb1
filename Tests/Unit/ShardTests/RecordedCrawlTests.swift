import Coding
import Foundation
import HashRing
import Shard
import ShardMessages
import Testing
import Values

/// `PreviousVersionTests` has one shard, so it misses what depends on the shard that an event came from.
/// `Tests/Fixtures/PreviousVersion/README.md` describes the recording.
@Suite("The logs of an earlier version's crawls replay with the same results")
struct RecordedCrawlTests {
    /// A file has it as one line: both parts in base64, with a space between them.
    private struct Entry: Decodable {
        var command: Data
        var outcome: Data
    }

    /// The log of each shard, by the name of the ``CrawlScenario``.
    private typealias Recording = [String: [[Entry]]]

    private static let file = "crawl.json"
    private static let versions = RecordedVersion.all.filter {
        FileManager.default.fileExists(atPath: $0.file(file).path)
    }

    @Test("the logs give the recorded digests, and a served version's outcomes", arguments: versions)
    func I8_replays(version: RecordedVersion) throws {
        let recording = try Self.load(version)
        try #require(!recording.isEmpty)
        for (scenario, logs) in recording.sorted(by: { $0.key < $1.key }) {
            try #require(logs.count > 1)
            for (place, log) in logs.enumerated() {
                try replay(log, of: scenario, in: ShardID(index: place), onlyDigests: !version.isServed)
            }
        }
    }

    @Test("the first releases with shared deliveries, passes, reasons for tasks and safe defaults are recorded")
    func found() {
        #expect(Set(Self.versions.map(\.commit)).isSuperset(of: ["25915c2", "a1fddce", "c7d22c1", "a7cf783"]))
    }

    @Test("the crawls that the next release will record meet their subjects", arguments: CrawlScenario.allCases)
    func workload(scenario: CrawlScenario) throws { _ = try scenario.run() }

    @Test("record this version", .enabled(if: RecordedVersion.new != nil))
    func record() throws {
        var recording: [String: [[String]]] = [:]
        for scenario in CrawlScenario.allCases {
            let shards = try scenario.run()
            recording[scenario.rawValue] = shards.ids.map { id in
                zip(shards.logs[id, default: []], shards.outcomes[id, default: []]).map {
                    Data($0).base64EncodedString() + " " + Data($1.encoded()).base64EncodedString()
                }
            }
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try encoder.encode(recording).write(to: #require(RecordedVersion.new).file(Self.file))
    }

    private static func load(_ version: RecordedVersion) throws -> Recording {
        let data = try Data(contentsOf: version.file(file))
        // This one has a single crawl, and an object for each entry.
        if version.commit == "25915c2" { return ["deliveries": try JSONDecoder().decode([[Entry]].self, from: data)] }
        return try JSONDecoder().decode([String: [[String]]].self, from: data).mapValues { logs in
            try logs.map { try $0.map(entry) }
        }
    }

    private static func entry(from line: String) throws -> Entry {
        let parts = line.utf8.split(separator: UInt8(ascii: " ")).compactMap { Data(base64Encoded: Data($0)) }
        try #require(parts.count == 2)
        return Entry(command: parts[0], outcome: parts[1])
    }

    /// Stops at the first difference. For a digest, its cause is among the entries since the one before.
    private func replay(_ log: [Entry], of scenario: String, in shard: ShardID, onlyDigests: Bool) throws {
        let machine = try ShardMachine(path: nil, shard: shard, keys: Shards.keys)
        var lastDigest = 0
        for (index, entry) in zip(1..., log) {
            let outcome = try machine.apply([(UInt64(index), 1, Array(entry.command))]).outcomes[0].outcome
            if onlyDigests, try CommandEnvelope(encoded: Array(entry.command)).command != .digest { continue }
            guard Data(outcome.encoded()) == entry.outcome else {
                let commands = try log[lastDigest..<index].map { try CommandEnvelope(encoded: Array($0.command)) }
                let names = commands.map { "\($0.command)".prefix(40) }.joined(separator: "\n")
                Issue.record("\(scenario), shard \(shard), entry \(index) gave \(outcome) after:\n\(names)")
                return
            }
            if case .digest = outcome { lastDigest = index }
        }
        #expect(lastDigest > 0, "\(scenario), shard \(shard) has no digest")
    }
}
