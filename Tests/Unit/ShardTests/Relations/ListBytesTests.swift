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

    /// Most have the usual ending, and an id that is packed as bits.
    private func blueskyUser(_ number: Int) -> UserReference {
        var random = SplitMix64(seed: UInt64(number))
        let base32 = Array("abcdefghijklmnopqrstuvwxyz234567")
        let digits = String((0..<24).map { _ in base32[Int(random.next() % 32)] })
        let unusualIDs = ["did:web:host\(number).example", "did:plc:\(digits.dropLast())8", "did:plc:\(digits)a"]
        let id = number % 13 < unusualIDs.count ? unusualIDs[number % 13] : "did:plc:\(digits)"
        let handle = number % 5 == 0 ? "Own-\(number).Example" : "user\(number).bsky.social"
        return UserReference(screenName: name(handle), accountID: AccountID(id))
    }

    @Test("so do lists on Bluesky, with mixed handles and ids, unfollows and a deletion")
    func bluesky() throws {
        let crawl = try Crawl(shards: 1, stateVersion: 11)
        crawl.service = try #require(ServiceName("followings-bluesky"))
        var settings = ServiceSettings()
        (settings.maxDepth, settings.coolDownSeconds) = (0, 0)
        try crawl.shards.configure(crawl.service) {
            $0 = Service(name: crawl.service, schema: .users, platform: .bluesky, state: .active, settings: settings)
        }
        var random = SplitMix64(seed: 3)
        let deleted = "user7.bsky.social"
        try crawl.shards.add([deleted], mark: nil)
        for round in 0..<40 {
            if round == 25 { try crawl.apply(.deleteUser(name(deleted)), at: deleted) }
            let owner = "owner\(random.next() % 8).example"
            let lease = try crawl.lease(owner)
            for page in 0..<2 {
                let users = (100 * page..<100 * page + 100).filter { _ in random.next() % 400 != 0 }.map(blueskyUser)
                let part = ListPart(related: users, number: page, isLast: page == 1)
                let row = ReportedResult(screenName: name(owner), verdict: .listed, list: part)
                #expect(try crawl.report([row], lease)?.accepted == 1)
            }
            try crawl.settle()
            let listed = try crawl.listed(by: owner)
            #expect(listed.count > 190 && listed.contains(deleted) == (round < 25))
        }

        let digest = try #require(try crawl.shards.query(.digest).digestBytes)
        #expect(Array(digest.prefix(8)) == [42, 75, 134, 44, 45, 121, 90, 44])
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
