import Coding
import Foundation
import HashRing
import Shard
import ShardMessages
import Testing
import Values

/// A list of fields serves both directions, so a round trip cannot show that two fields have changed places. These tests
/// can. `Tests/Fixtures/PreviousVersion/README.md` describes the recording.
@Suite("Every message and every stored record keeps its bytes")
struct RecordedBytesTests {
    private typealias Checksums = [String: [String]]

    private static func recorded(by version: RecordedVersion) throws -> Checksums {
        try JSONDecoder().decode(Checksums.self, from: Data(contentsOf: version.file("checksums.json")))
    }

    @Test("the samples of each message have the recorded bytes", arguments: RecordedVersion.served)
    func messages(version: RecordedVersion) throws {
        let samples = Self.samples
        for (name, checksums) in try Self.recorded(by: version) where Workload(rawValue: name) == nil {
            #expect(Set(checksums).subtracting(samples[name] ?? []) == [], "\(name)")
        }
    }

    @Test("a workload gives the recorded entries and tables", arguments: Workload.allCases)
    func I8_tables(workload: Workload) throws {
        let checksums = try workload.checksums()
        for version in RecordedVersion.served {
            #expect(try checksums == Self.recorded(by: version)[workload.rawValue], "\(version)")
        }
    }

    @Test("record this version", .enabled(if: RecordedVersion.new != nil))
    func record() throws {
        var all = Self.samples
        for workload in Workload.allCases { all[workload.rawValue] = try workload.checksums() }
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        try encoder.encode(all).write(to: #require(RecordedVersion.new).file("checksums.json"))
    }

    private static var samples: Checksums {
        var all = ["readiness": [checksum(Sample.readiness.encoded())]]
        func add<Case: CallCase>(_ cases: Case.Type) where Case.Value: Coded {
            for kind in Case.allCases {
                all["\(Case.Value.self).\(kind)"] = kind.samples.map { checksum($0.encoded()) }
            }
        }
        add(CommandCase.self)
        add(OutcomeCase.self)
        add(QueryCase.self)
        add(QueryResultCase.self)
        return all
    }

    /// Together they write every kind of stored record.
    enum Workload: String, CaseIterable {
        case verdicts, trust, lists

        /// Replays the log with a digest after each entry. Restarts make the machine read its records too.
        func checksums() throws -> [String] {
            let shards = try run()
            let log = Array(shards.logs.values.joined())
            var machine = try ShardMachine(path: nil, shard: shards.ids[0], keys: Shards.keys)
            var tables: [UInt8] = []
            for (index, entry) in zip(UInt64(1)..., log) {
                _ = try machine.apply([(index, 1, entry)])
                tables += try machine.query(.digest).encoded()
                guard index.isMultiple(of: 10) else { continue }
                machine = try ShardMachine(snapshot: machine.snapshot(), shard: machine.shard, keys: Shards.keys)
                for query in Self.queries {
                    let result = try machine.query(query)
                    #expect(try QueryResult(encoded: result.encoded()) == result)
                }
            }
            return [Array(log.joined()), tables].map(checksum)
        }

        private static var queries: [Query] {
            let (page, client, user) = (Page(limit: 3), Volunteer(1).id, name("u1"))
            return [
                .statistics, .openWork, .clients(page), .counts(.followings), .export(.dmcheck, page),
                .users(UserFilter(service: .dmcheck), page), .activity(client, from: nil, to: nil, page),
                .user(user, asOf: nil), .events(user, page), .events(user, Page(limit: 99)),
                .relations(RelationQuery(.all, RelationFilter(), page)), .audit(.reverts(client, page)),
                .audit(.observations(ClientWork(client: client), page)), .audit(.origin(user, .dmcheck, asOf: nil)),
            ]
        }

        private func run() throws -> Shards {
            switch self {
            case .verdicts: try Self.reportVerdicts()
            case .trust: try Self.catchLiar()
            case .lists: try Self.crawl()
            }
        }

        private static func reportVerdicts() throws -> Shards {
            let (shards, ann) = (try Shards(stateVersion: 3), Volunteer(1))
            try shards.register(ann, Capability(usersPerWindow: 3, maxBuckets: 1, services: [.dmcheck]))
            try shards.add(["u1", "u2", "u3", "u4", "ada.example.org"], mark: nil)
            try shards.apply(.markUnmarked(Sample.marking))
            try shards.finishJobs()
            let lease = try #require(try shards.lease(ann, key: "key").first)
            let rows = ["u1", "u3", "stranger"].map {
                ReportedResult(
                    screenName: name($0), verdict: .dm, followsChecker: $0 == "u3", checkedAt: Sample.moment,
                    details: ResultDetails(note: $0))
            }
            try shards.apply(.report(lease.id, ann.id, ann.secret, rows: rows, release: true))
            try shards.apply(.keepSources(Sample.sources))
            try shards.apply(.recheckOlder(than: Sample.moment, Sample.marking))
            try shards.finishJobs()
            // Asking with a full window ends in a throttle.
            for _ in 0..<6 {
                shards.advance(seconds: 1)
                _ = try shards.lease(ann)
            }
            try shards.undo(shards.revert(ann))
            return shards
        }

        private static func catchLiar() throws -> Shards {
            let campaign = try Campaign(shards: 1, stateVersion: 3) { $0.trustAfter = 10 }
            let volunteers = try campaign.volunteers(1...4)
            try campaign.addKnown((0..<12).map { name("known\($0)") })
            try campaign.add(60)
            try campaign.work(volunteers[3])
            try campaign.order(.quarantine(volunteers[3].id, reason: "why"), about: volunteers[3])
            try campaign.finish([volunteers[1], volunteers[2]], liars: [volunteers[0]])
            return campaign.shards
        }

        private static func crawl() throws -> Shards {
            let crawl = try Crawl(shards: 1, stateVersion: 3) {
                ($0.maxDepth, $0.dailyBudget, $0.maxConnections) = (2, 4, 5)
            }
            try crawl.walk(from: ["u"]) { user in (1...(user == "u2" ? 9 : 3)).map { "\(user)\($0)" } }
            let lease = try crawl.lease("u")
            try crawl.report([Crawl.part("u", ["u1", "u2"], isLast: false)], lease)
            try crawl.report([Crawl.part("u", ["u3"], 1)], lease)
            try crawl.apply(.deleteUser(name("u3")), at: "u3")
            try crawl.settle()
            return crawl.shards
        }
    }
}

/// FNV-1a.
private func checksum(_ bytes: [UInt8]) -> String {
    String(bytes.reduce(UInt64(0xCBF2_9CE4_8422_2325)) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }, radix: 16)
}
