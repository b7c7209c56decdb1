import Foundation
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes.ReleaseTests {
    private static let withCrawl = releases.filter {
        FileManager.default.fileExists(atPath: "\(recordings)/\($0)/crawl.tar.gz")
    }

    /// The rule of `Tests/Fixtures/Releases/record`.
    private func follows(of name: String) -> [String] {
        let number = Int(name.dropFirst()) ?? 0
        return (1...6).map { "c\((7 * number + $0 * $0) % 997)" }
    }

    @Test(
        "its crawl under way ends with the true accounts, depths and follows", arguments: withCrawl,
        ["crawl.tar.gz", "crawl.backup.gz"])
    func crawl(release: String, file: String) async throws {
        var depths = ["c0": 0]
        for depth in 1...3 { depths.merge(depths.keys.flatMap(follows).map { ($0, depth) }, uniquingKeysWith: min) }

        try await unpack(file, of: release)
        try await serve(options: ["--zone", "east"]) { api in
            let counts = try await finishCrawl(at: api)
            #expect(counts["done"].int == depths.count)
            // A restore follows the lists again, and counts nothing twice or for the first time.
            if file == "crawl.tar.gz" { #expect(counts["discovery"]["discovered"].int == depths.count - 1) }
            for (name, depth) in depths {
                let user = try await api.operate(.GET, "/v1/users/\(name)").json
                #expect(user["depth"].int == depth, "\(name)")
            }

            let table = try await api.operate(.GET, "/v1/export?what=follows&format=csv").text
            let edges = table.split(whereSeparator: \.isNewline).dropFirst().map {
                $0.split(separator: ",").prefix(2).joined(separator: ",")
            }
            // A node drops an account from its own list.
            let truth = depths.keys.flatMap { name in follows(of: name).filter { $0 != name }.map { "\(name),\($0)" } }
            #expect(edges.sorted() == truth.sorted())
            if file == "crawl.tar.gz" {
                let cluster = try await api.operate(.GET, "/v1/cluster").json
                #expect(cluster["zones"].array.map { $0["name"] } == ["east"])
            }
        }
    }

    /// Reads lists until nothing waits. Returns the counts.
    private func finishCrawl(at api: API) async throws -> JSON {
        let volunteer = Self.client(1, at: api)
        var counts = JSON.null
        try await eventually("the crawl has ended") {
            while let lease = try await volunteer.lease(service: "followings").json["leases"].array.first {
                let rows: [JSON] = lease.names.map { name in
                    [
                        "screenName": .string(name),
                        "related": .array(follows(of: name).map { ["screenName": .string($0)] }),
                    ]
                }
                _ = try await volunteer.report(lease.id, rows)
            }
            counts = try await api.operate(.GET, "/v1/counts?service=followings").json
            let waiting = [counts["pending"], counts["bucketed"], counts["leased"], counts["discovery"]["underWay"]]
            return waiting.allSatisfy { $0 == 0 }
        }
        return counts
    }
}
