import SeededRandom
import Shard
import ShardMessages
import Testing
import Values

@Suite("What is stored of a list depends only on the log")
struct ListBytesTests {
    /// Names and ids are so few that they repeat within a part, across parts, and in every combination.
    private func randomPart(of owner: String, _ number: Int, isLast: Bool, _ random: inout SplitMix64) -> ReportedResult
    {
        let users = (0..<random.next() % 9).map { _ in
            let id = random.next() % 3 == 0 ? nil : AccountID("\(1 + random.next() % 6)")
            return UserReference(screenName: name("user\(random.next() % 6)"), accountID: id)
        }
        let part = ListPart(related: users, number: number, isLast: isLast)
        return ReportedResult(screenName: name(owner), verdict: .listed, list: part)
    }

    @Test("lists with confusable entries give the digest of release 0.6.0, also on a replica that restarts")
    func confusableEntries() throws {
        let crawl = try Crawl(shards: 1, stateVersion: 11)
        var random = SplitMix64(seed: 1)
        for _ in 0..<200 {
            let owner = "owner\(random.next() % 40)"
            let lease = try crawl.lease(owner)
            let parts = Int(1 + random.next() % 3)
            for number in 0..<parts {
                let part = randomPart(of: owner, number, isLast: number + 1 == parts, &random)
                #expect(try crawl.report([part], lease)?.accepted == 1)
            }
        }

        let digest = try #require(try crawl.shards.query(.digest).digestBytes)
        #expect(Array(digest.prefix(8)) == [240, 50, 240, 134, 26, 140, 231, 197])
        try crawl.shards.expectEqualReplicas { random.next() % 8 == 0 }
    }

    @Test("so do lists in which most pages are read again unchanged")
    func unchangedPages() throws {
        let crawl = try Crawl(shards: 1, stateVersion: 11) { $0.maxConnections = 130 }
        var random = SplitMix64(seed: 2)
        for _ in 0..<150 {
            let owner = "owner\(random.next() % 25)"
            let lease = try crawl.lease(owner)
            let parts = Int(2 + random.next() % 3)
            for number in 0..<parts {
                let page = random.next() % 6 == 0 ? Int(random.next() % 4) : number
                var part = randomPart(of: owner, number, isLast: number + 1 == parts, &random)
                let users = (40 * page..<40 * page + (random.next() % 8 == 0 ? 36 : 40)).map {
                    UserReference(screenName: name("user\($0)"), accountID: $0 % 7 == 5 ? nil : AccountID("\($0 + 1)"))
                }
                if random.next() % 12 != 0 {
                    part.list = ListPart(related: users, number: number, isLast: number + 1 == parts)
                }
                #expect(try crawl.report([part], lease)?.accepted == 1)
            }
            try crawl.settle()
        }

        let digest = try #require(try crawl.shards.query(.digest).digestBytes)
        #expect(Array(digest.prefix(8)) == [61, 24, 246, 116, 99, 217, 78, 184])
    }

    @Test("an account that a later part repeats is found, although other lists have filled the filter of keys")
    func repeatedAfterOtherLists() throws {
        let crawl = try Crawl(shards: 1) { $0.maxConnections = 100_000 }
        let lease = try crawl.lease("a")
        try crawl.report([Crawl.part("a", ["x", "y"], isLast: false)], lease)
        try crawl.list("b", Crawl.names(0..<66_000), by: crawl.bob)
        try crawl.list("c", ["z"], by: crawl.bob)
        try crawl.report([Crawl.part("a", ["y", "z"], 1)], lease)
        #expect(try crawl.listed(by: "a") == ["x", "y", "z"])
    }
}

extension QueryResult {
    fileprivate var digestBytes: [UInt8]? {
        if case .digest(let bytes) = self { bytes } else { nil }
    }
}
