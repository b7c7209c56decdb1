import CheckClient
import Foundation
import Testing

@Suite("Lists that Bluesky does not give whole")
struct ShortListTests {
    /// One account with `count` followers. Each reading gives the next of `readings`, a hundred entries on a page.
    private actor Followers: PlatformAPI {
        private(set) var pages = 0
        private let count: Int
        private var readings: [[Int]]
        private var current: [Int] = []
        private let hidden: Set<Int>

        /// - Parameter hidden: the accounts that have opted out. The owner is -1.
        init(count: Int, readings: [[Int]], hidden: Set<Int> = []) {
            (self.count, self.readings, self.hidden) = (count, readings, hidden)
        }

        func close() {}

        func send(_ request: PlatformRequest) -> PlatformResponse {
            if request.target.contains("getProfiles") {
                let owner = actor(-1).replacing("u-1.example", with: "owner.example")
                return PlatformResponse(status: 200, body: #"{"profiles":[\#(owner)]}"#)
            }
            guard request.target.contains("getFollowers") else { return PlatformResponse(status: 200, body: actor(-1)) }
            let cursor = URLComponents(string: request.target)?.queryItems?.first { $0.name == "cursor" }?.value
            if cursor == nil { current = readings.isEmpty ? [] : readings.removeFirst() }
            let start = cursor.flatMap { Int($0) } ?? 0
            let entries = current.dropFirst(start).prefix(100).map(actor).joined(separator: ",")
            let next = start + 100 < current.count ? #","cursor":"\#(start + 100)""# : ""
            pages += 1
            return PlatformResponse(status: 200, body: #"{"followers":[\#(entries)]\#(next)}"#)
        }

        private func actor(_ number: Int) -> String {
            let labels = hidden.contains(number) ? #"{"val":"!no-unauthenticated"}"# : ""
            return #"{"did":"did:plc:u\#(number)","handle":"u\#(number).example","followersCount":\#(count),"#
                + #""labels":[\#(labels)]}"#
        }
    }

    private func read(_ followers: Followers) async throws -> (names: Set<String>, end: String) {
        var lists = ListWorld("owner.example", on: .bluesky)
        try await lists.work(BlueskyChecker(api: followers))
        #expect(lists.parts == Array(lists.parts.indices) && lists.outcomes.count == 1)
        let last = try #require(lists.rows.last)
        return (Set(lists.related), ([last.verdict.rawValue] + last.flags).joined(separator: " "))
    }

    private func names(_ range: Range<Int>) -> Set<String> { Set(range.map { "u\($0).example" }) }

    @Test("a list that was cut short once is read again, and is whole", arguments: [0, 100, 200])
    func once(first: Int) async throws {
        let list = try await read(Followers(count: 300, readings: [Array(0..<first), Array(0..<300)]))
        #expect(list.names == names(0..<300) && list.end == "listed")
    }

    @Test("a list that stays short has what both readings gave, and the flag")
    func twice() async throws {
        let followers = Followers(count: 3000, readings: [Array(0..<700), Array(600..<800), Array(0..<3000)])
        let list = try await read(followers)
        #expect(list.names == names(0..<800) && list.end == "listed listShort")
        #expect(await followers.pages == 9)
    }

    @Test(
        "short is under three quarters of the count, and at least ten fewer",
        arguments: [(400, 300, false), (400, 299, true), (9, 0, false), (10, 0, true), (20, 11, false), (0, 5, false)])
    func threshold(count: Int, entries: Int, isShort: Bool) async throws {
        let list = try await read(Followers(count: count, readings: [Array(0..<entries), Array(0..<entries)]))
        #expect(list.names == names(0..<entries) && list.end == (isShort ? "listed listShort" : "listed"))
    }

    @Test("pages that repeat under new cursors end the reading", arguments: [200, 1000])
    func circle(count: Int) async throws {
        let endless = (0..<100_000).map { $0 % 200 }
        let followers = Followers(count: count, readings: [endless, endless])
        let list = try await read(followers)
        #expect(list.names == names(0..<200) && list.end == (count == 200 ? "listed" : "listed listShort"))
        #expect(await followers.pages == (count == 200 ? 3 : 6))
    }

    @Test("accounts that have opted out are left out, which does not make a list short")
    func hiddenEntries() async throws {
        let list = try await read(Followers(count: 300, readings: [Array(0..<300)], hidden: Set(0..<250)))
        #expect(list.names == names(250..<300) && list.end == "listed")
    }

    @Test(
        "the last part counts each opted-out account once, whatever is read twice",
        arguments: [
            ([Array(0..<300)], "300/30"), ([Array(0..<100), Array(0..<300)], "300/30"),
            ([Array(0..<150), Array(100..<200)], "300/20"), ([Array(0..<300) + [0, 10]], "300/30"),
            ([(0..<2000).map { $0 % 300 }], "300/30"), ([Array(1000..<1300)], "300/-"),
        ] as [([[Int]], String)])
    func counts(readings: [[Int]], expected: String) async throws {
        let followers = Followers(count: 300, readings: readings, hidden: Set(stride(from: 0, to: 300, by: 10)))
        var lists = ListWorld("owner.example", on: .bluesky)
        try await lists.work(BlueskyChecker(api: followers))
        #expect(lists.counts.last == expected && lists.counts.dropLast().allSatisfy { $0 == "-/-" })
    }

    @Test("the counts survive a restart in either reading", arguments: 1...5)
    func countsAfterRestart(runs: Int) async throws {
        let readings: [[Int]] = [Array(0..<200), Array(100..<400)]
        let checker = BlueskyChecker(
            api: Followers(count: 400, readings: readings, hidden: Set(stride(from: 0, to: 400, by: 10))))
        var before = ListWorld("owner.example", on: .bluesky)
        try await before.work(checker, runs: runs)
        let saved: SavedWork = try JSONCoding.decode(SavedWork.self, from: JSONCoding.encode(before.world.saved))
        var after = ListWorld("owner.example", on: .bluesky, saved: saved)
        try await after.work(checker)
        #expect(after.counts.last == "400/40")
    }

    @Test("pages that wait to be reported are saved once, and a restart repeats them unchanged")
    func backlog() async throws {
        let checker = BlueskyChecker(api: Followers(count: 1500, readings: [Array(0..<1500)]))
        var before = ListWorld("owner.example", on: .bluesky)
        try await before.work(checker, runs: 11, delivering: false)
        let saves = before.world.saves
        before.deliver()
        #expect(before.parts == Array(0..<10) && before.world.saves == saves + 1)

        var after = ListWorld("owner.example", on: .bluesky, saved: before.world.saved)
        try await after.work(checker)
        #expect(Array(after.rows.prefix(9)) == Array(before.rows.dropFirst()))
        #expect(after.parts == Array(1..<15) && after.outcomes == [.listed])
    }

    @Test("a list that an older program has begun is finished, with the counts that are known")
    func olderSavedWork() async throws {
        let text: String = """
            {"leases":["a"],"lookups":[],"lists":{"a":{"rows":[],"progress":{"owner.example":{"count":0,"partsRead":0,
            "nextPart":0,"position":{"accountID":"did:plc:u-1","size":50,"emptyPages":0}}}}}}
            """
        var lists = ListWorld(
            "owner.example", on: .bluesky, saved: try JSONCoding.decode(SavedWork.self, from: text.utf8))
        try await lists.work(BlueskyChecker(api: Followers(count: 60, readings: [Array(0..<60)], hidden: [7])))
        #expect(lists.counts == ["50/1"])
    }

    @Test("opted-out accounts beyond those that are told apart are not counted again by a second reading")
    func manyHidden() throws {
        var lists = ListWorld("owner.example", on: .bluesky)
        let hidden: [String] = (0..<20_500).map { "did:plc:u\($0)" }
        let page: ListStep = .page([], read: hidden.count, next: nil, hidden: hidden)
        for step in [.account(id: "did:plc:owner", size: 90_000), page, page] {
            lists.world.pass(31)
            lists.world.grantNothing()
            let run = try #require(lists.world.listJobs.keys.min())
            lists.world.listJobs[run] = nil
            lists.world.give(.step(run: run, step))
            lists.world.give(.runEnded(run: run, failure: nil))
            lists.deliver()
        }
        #expect(lists.counts.last == "90000/20500")
    }

    @Test("the list of an account that has opted out is not read")
    func hiddenOwner() async throws {
        let followers = Followers(count: 300, readings: [Array(0..<300)], hidden: [-1])
        let list = try await read(followers)
        #expect(list.names.isEmpty && list.end == "protected optedOut")
        #expect(await followers.pages == 0)
    }
}
