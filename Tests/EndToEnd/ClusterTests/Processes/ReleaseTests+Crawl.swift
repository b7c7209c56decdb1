import Foundation
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes.ReleaseTests {
    private static let withCrawl = releases(with: "crawl.tar.gz")
    private static let withStoppedCrawl = releases(with: "stopped.tar.gz")
    /// The recorded `maxDepth`.
    private static let deepest = 3

    static func releases(with file: String) -> [String] {
        releases.filter { FileManager.default.fileExists(atPath: "\(recordings)/\($0)/\(file)") }
    }

    @Test(
        "its crawl under way ends with the true accounts, depths and follows", arguments: withCrawl,
        ["crawl.tar.gz", "crawl.backup.gz"])
    func crawl(release: String, file: String) async throws {
        let depths = depths(from: ["c0"], upTo: Self.deepest)
        try await unpack(file, of: release)
        try await serve(options: ["--zone", "east"]) { api in
            let counts = try await finishCrawl(at: api).counts
            #expect(counts["done"].int == depths.count)
            // A restore follows the lists again, and counts nothing twice or for the first time.
            if file == "crawl.tar.gz" { #expect(counts["discovery"]["discovered"].int == depths.count - 1) }
            for (name, depth) in depths {
                let user = try await api.operate(.GET, "/v1/users/\(name)").json
                #expect(user["depth"].int == depth, "\(name)")
            }

            try await expectFollows(of: depths.keys, at: api)
            if file == "crawl.tar.gz" {
                let cluster = try await api.operate(.GET, "/v1/cluster").json
                #expect(cluster["zones"].array.map { $0["name"] } == ["east"])
            }
        }
    }

    /// The crawl from `c0` was stopped, and the one from the later seed `c143` is under way.
    @Test(
        "I25: its stopped crawl stays stopped, and then goes on exactly, without reading a list twice",
        arguments: withStoppedCrawl, ["stopped.tar.gz", "stopped.backup.gz"])
    func I25_stoppedCrawl(release: String, file: String) async throws {
        let row = try #require(try Self.table("stopped.tsv", of: release).first { $0[0] == file })
        let recorded = row[1].components(separatedBy: " ")
        let ofLaterSeed = Set(depths(from: ["c143"], upTo: Self.deepest).keys)
        let all = Set(depths(from: ["c0", "c143"], upTo: Self.deepest).keys)

        try await unpack(file, of: release)
        try await serve { api in
            let stopped = try await finishCrawl(at: api)
            #expect(stopped.read.sorted() == ofLaterSeed.subtracting(recorded).sorted())
            #expect(stopped.counts["discovery"]["stopped"].int ?? 0 > 0)

            #expect(try await api.operate(.POST, "/v1/services/followings/discover").status == 204)
            let continued = try await finishCrawl(at: api)
            #expect((recorded + stopped.read + continued.read).sorted() == all.sorted())
            #expect(continued.counts["done"].int == all.count)
            #expect(continued.counts["discovery"]["stopped"] == 0)
            #expect(continued.counts["discovery"]["running"] == false)

            try await expectFollows(of: all, at: api)
            let truth = depths(from: ["c0", "c143"], upTo: Self.deepest + 1).map { name, depth in
                "\(name),,\(depth),\(all.contains(name) ? "read" : "notRead")"
            }
            #expect(try await export("accounts", of: "followings", at: api) == truth.sorted())
        }
    }

    /// The seed `c143` is forgotten, and next month's crawl from `c0` is under way. The dataset `kept` waits for `c900` and
    /// `c901`, and `doomed` for `c901` to `c903`. An operator has ordered `c143` and `c903`.
    @Test(
        "its tasks keep their reasons, and next month's crawl reads the rest of what its seed leads to",
        arguments: releases(with: "month.tar.gz"), [("month.tar.gz", true), ("month.backup.gz", false)])
    func reasons(release: String, opened: (file: String, isStopped: Bool)) async throws {
        let recorded = try Self.table("month.tsv", of: release)[0]
        let ofCrawl = Set(depths(from: ["c0"], upTo: 2).keys).subtracting(recorded)
        let others = ["c143", "c900", "c901", "c903"]

        try await unpack(opened.file, of: release)
        try await serve { api in
            #expect(try await api.operate(.DELETE, "/v1/datasets/doomed").status == 204)
            try await eventually("the list that only this dataset needed is withdrawn") {
                try await api.operate(.GET, "/v1/users/c902").json["tasks"].array.allSatisfy {
                    $0["state"] == "unmarked"
                }
            }
            var read: [String] = []
            if opened.isStopped {
                #expect(try await api.operate(.POST, "/v1/services/followings/stop").status == 200)
                read = try await finishCrawl(at: api).read
                #expect(read.sorted() == others)
                #expect(try await api.operate(.POST, "/v1/services/followings/discover").status == 204)
            }
            read += try await finishCrawl(at: api).read
            #expect(read.sorted() == (ofCrawl + others).sorted())
            let accounts = try await export("accounts", of: "followings", at: api)
            #expect(accounts.filter { $0.contains(",,0,") } == ["c0,,0,read"])
        }
    }

    /// The service `pruned` in the main recording had the seeds `c50` and `c60`. The second is forgotten, and keeps its list.
    func expectForgottenSeed(at api: API) async throws {
        let truth =
            ["c50,,0,read", "c60,,,read"] + follows(of: "c50").map { "\($0),,1,notRead" }
            + follows(of: "c60").map { "\($0),,,notRead" }
        #expect(try await export("accounts", of: "pruned", at: api) == truth.sorted())
    }

    /// The service `halted` in the main recording was stopped after its seed's list.
    func expectStoppedService(of release: String, at api: API) async throws {
        guard Self.withStoppedCrawl.contains(release) else { return }
        let discovery = try await api.operate(.GET, "/v1/counts?service=halted").json["discovery"]
        #expect([discovery["running"], discovery["stopped"]] == [false, 6])
        let truth = ["c0,,0,read"] + follows(of: "c0").map { "\($0),,1,notRead" }
        #expect(try await export("accounts", of: "halted", at: api) == truth.sorted())
    }

    /// The rule of `Tests/Fixtures/Releases/recorded_crawls.py`.
    private func follows(of name: String) -> [String] {
        let number = Int(name.dropFirst()) ?? 0
        return (1...6).map { "c\((7 * number + $0 * $0) % 997)" }
    }

    private func depths(from seeds: [String], upTo deepest: Int) -> [String: Int] {
        var depths = Dictionary(uniqueKeysWithValues: seeds.map { ($0, 0) })
        for depth in 1...deepest {
            depths.merge(depths.keys.flatMap(follows).map { ($0, depth) }, uniquingKeysWith: min)
        }
        return depths
    }

    private func expectFollows(of owners: some Sequence<String>, at api: API) async throws {
        // A node drops an account from its own list.
        let truth = owners.flatMap { name in follows(of: name).filter { $0 != name }.map { "\(name),\($0)" } }
        let edges = try await export("follows", of: "followings", at: api).map {
            $0.split(separator: ",").prefix(2).joined(separator: ",")
        }
        #expect(edges.sorted() == truth.sorted())
    }

    /// The sorted rows of a table, without its head.
    private func export(_ subject: String, of service: String, at api: API) async throws -> [String] {
        let table = try await api.operate(.GET, "/v1/export?service=\(service)&what=\(subject)&format=csv").text
        return table.split(whereSeparator: \.isNewline).dropFirst().map(String.init).sorted()
    }

    /// Reads lists until nothing waits. Returns their owners, and the counts.
    private func finishCrawl(at api: API) async throws -> (read: [String], counts: JSON) {
        let volunteer = Self.client(1, at: api)
        var (read, counts) = ([String](), JSON.null)
        try await eventually("the crawl has ended") {
            while let lease = try await volunteer.lease(service: "followings").json["leases"].array.first {
                let rows: [JSON] = lease.names.map { name in
                    [
                        "screenName": .string(name),
                        "related": .array(follows(of: name).map { ["screenName": .string($0)] }),
                    ]
                }
                _ = try await volunteer.report(lease.id, rows)
                read += lease.names
            }
            counts = try await api.operate(.GET, "/v1/counts?service=followings").json
            let waiting = [counts["pending"], counts["bucketed"], counts["leased"], counts["discovery"]["underWay"]]
            return waiting.allSatisfy { $0 == 0 }
        }
        return (read, counts)
    }
}
