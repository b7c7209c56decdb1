import Coding
import Foundation
import HashRing
import Shard
import ShardMessages
import Testing
import Values

/// `PreviousVersionTests` has one shard, so it misses what depends on the shard that an event came from.
/// `Tests/Fixtures/PreviousVersion/README.md` describes the recording.
@Suite("The logs of an earlier version's crawl replay with the same results")
struct RecordedCrawlTests {
    private struct Entry: Codable {
        var command: Data
        var outcome: Data
    }

    private static let file = "crawl.json"
    private static let versions = RecordedVersion.all.filter {
        FileManager.default.fileExists(atPath: $0.file(file).path)
    }

    @Test("every entry gives the recorded outcome, and so the recorded digests", arguments: versions)
    func I8_replays(version: RecordedVersion) throws {
        let logs = try JSONDecoder().decode([[Entry]].self, from: Data(contentsOf: version.file(Self.file)))
        try #require(logs.count > 1)
        for (place, log) in logs.enumerated() {
            let machine = try ShardMachine(path: nil, shard: ShardID(index: place), keys: Shards.keys)
            for (index, entry) in zip(UInt64(1)..., log) {
                let outcome = try machine.apply([(index, 1, Array(entry.command))]).outcomes[0].outcome
                try #require(Data(outcome.encoded()) == entry.outcome, "shard \(place + 1), entry \(index): \(outcome)")
            }
        }
    }

    @Test("the first release with shared deliveries is recorded")
    func found() { #expect(Self.versions.map(\.commit).contains("25915c2")) }

    @Test("the crawl that the next release will record meets the budget and a deletion")
    func workload() throws { _ = try crawl() }

    @Test("record this version", .enabled(if: RecordedVersion.new != nil))
    func record() throws {
        let shards = try crawl()
        let logs = shards.ids.map { id in
            zip(shards.logs[id, default: []], shards.outcomes[id, default: []]).map {
                Entry(command: Data($0), outcome: Data($1.encoded()))
            }
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        try encoder.encode(logs).write(to: #require(RecordedVersion.new).file(Self.file))
    }

    /// Overlapping lists, mostly with ids, that exceed the budget, a user that is deleted after its look-up, and a continuation.
    private func crawl() throws -> Shards {
        let crawl = try Crawl { ($0.maxDepth, $0.dailyBudget, $0.discoverFor) = (1, 30, [.followings, .dmcheck]) }
        let (shards, owners) = (crawl.shards, (0..<6).map { "owner\($0)" })
        let leases = try owners.map { try crawl.lease($0) }
        for (place, lease) in leases.enumerated() {
            let related = (7 * place..<7 * place + 12).map { number in
                UserReference(
                    screenName: name("user\(number)"), accountID: number % 3 == 0 ? nil : AccountID("\(1000 + number)"))
            }
            let row = ReportedResult(
                screenName: name(owners[place]), verdict: .listed, list: ListPart(related: related))
            try crawl.report([row], lease)
        }
        let leaders = shards.ids.map { PassRunner(in: shards, source: $0) }
        for leader in leaders { try leader.run(steps: 3) }
        try crawl.apply(.graph(.remove(name("user8"))), at: "user8")
        for leader in leaders { try leader.run() }
        while shards.hasPendingWork { try deliverTogether(in: shards) }
        let stopped = try crawl.discovery()
        #expect(stopped[.dailyBudget] > 0)
        #expect(stopped[.deleted] > 0)

        shards.advance(seconds: 86_400)
        for id in shards.ids { try shards.apply(.graph(.discover(.followings)), to: id) }
        while shards.hasPendingWork { try deliverTogether(in: shards) }
        let ended = try crawl.discovery()
        #expect(ended.discovered == 46)
        return shards
    }

    /// One step of the jobs, one entry with the events of all sources, one with the acknowledgements, and a digest.
    private func deliverTogether(in shards: Shards) throws {
        try shards.stepJobs()

        var deliveries: [ShardID: [EventBatch]] = [:]
        for source in shards.ids {
            for head in shards.machine(source).channels.heads {
                let query = Query.outbox(target: head.target, after: head.first - 1, limit: 1000)
                guard case .outbox(let first, let events) = try shards.query(query, of: source) else { continue }
                deliveries[head.target, default: []].append(EventBatch(source: source, first: first, events: events))
            }
        }

        var acknowledgements: [ShardID: [Watermark]] = [:]
        for (target, batches) in deliveries.sorted(by: { $0.key < $1.key }) {
            for taken in try shards.apply(.delivering(batches), to: target).watermarks {
                acknowledgements[taken.peer, default: []].append(Watermark(peer: target, through: taken.through))
            }
        }
        for id in shards.ids {
            if let watermarks = acknowledgements[id] { try shards.apply(.acknowledging(watermarks), to: id) }
            try shards.apply(.digest, to: id)
        }
    }
}
