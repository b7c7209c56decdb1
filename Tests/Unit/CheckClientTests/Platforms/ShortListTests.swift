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

    @Test("the list of an account that has opted out is not read")
    func hiddenOwner() async throws {
        let followers = Followers(count: 300, readings: [Array(0..<300)], hidden: [-1])
        let list = try await read(followers)
        #expect(list.names.isEmpty && list.end == "protected optedOut")
        #expect(await followers.pages == 0)
    }
}
