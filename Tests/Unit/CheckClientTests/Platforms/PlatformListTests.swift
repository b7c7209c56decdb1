import CheckClient
import Foundation
import Testing

@Suite("Lists from X and Bluesky")
final class PlatformListTests: Sendable {
    private let tokenFile = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString).token"
    private let x = XStandIn()
    private var checker: XChecker { XChecker(api: x, tokens: XTokenFile(path: tokenFile)) }

    init() throws { try "access-0".write(toFile: tokenFile, atomically: false, encoding: .utf8) }

    deinit { try? FileManager.default.removeItem(atPath: tokenFile) }

    @Test("a list is read across windows of the rate limit, and each user is paid for once")
    func windows() async throws {
        var lists = ListWorld("list3200", on: .x, service: "followings")
        for requests in [2, 0, 2] {
            await x.openWindow(requests: requests)
            try await lists.work(checker)
            lists.pass(minutes: 11)
        }
        await x.openWindow(requests: 5)
        try await lists.work(checker)
        #expect(lists.related == ListWorld.names(0..<3201) && lists.parts == Array(0..<7))
        #expect(lists.outcomes == [.listed] && lists.world.volunteer.totals.checked == 3202)
        #expect(await x.listed == 3201)
    }

    @Test("no page is paid for if the account is protected, gone or too large")
    func noPages() async throws {
        var lists = ListWorld("locked", "gone", "banned", "list11", "list0", on: .x, maxConnections: 10)
        try await lists.work(checker)
        #expect(lists.outcomes == [.protected, .nonexistent, .suspended, .skipped, .listed])
        #expect(await x.listed == 0)
    }

    @Test("the last part has the profile's count, if the profile has one")
    func counts() async throws {
        var lists = ListWorld("list700", "list0", "uncounted", on: .x, maxConnections: 1000)
        try await lists.work(checker, runs: 5)
        await x.fail(with: PlatformResponse(status: 200, body: #"{"meta":{"result_count":0}}"#))
        try await lists.work(checker)
        #expect(lists.counts == ["-/-", "700/-", "0/-", "-/-"] && lists.outcomes == [.listed, .listed, .listed])
    }

    @Test("the list of a known id is read, whoever has the name now")
    func renamed() async throws {
        var lists = ListWorld("list5", on: .x, accountID: "6")
        try await lists.work(checker)
        #expect(lists.rows.map(\.accountID) == ["6"] && lists.rows.map(\.currentName) == ["LIST6"])
        #expect(lists.related == ListWorld.names(0..<6))
    }

    @Test("without a count in the profile, reading stops one user beyond maxConnections")
    func unknownSize() async throws {
        var lists = ListWorld("endless", on: .x, maxConnections: 1000)
        try await lists.work(checker)
        #expect(lists.outcomes == [.skipped])
        #expect(await x.listed == 1001)
    }

    @Test("without the cluster it reads one page, and a restart goes on from there", arguments: [900, 2100])
    func restart(size: Int) async throws {
        var before = ListWorld("list\(size)", on: .x)
        try await before.work(checker, delivering: false)
        #expect(await x.listed == min(size, 1000))
        let saved = try JSONCoding.decode(SavedWork.self, from: JSONCoding.encode(before.world.saved))
        var after = ListWorld("list\(size)", on: .x, nextParts: ["list\(size)": 1], saved: saved)
        try await after.work(checker)
        #expect(after.reports.first == before.world.reports.first?.report)
        #expect(after.related == ListWorld.names(0..<size) && after.parts == Array(0...size / 500))
        #expect(await x.listed == size)
    }

    @Test("a list that exceeds the rest of --limit is not begun, and the run ends")
    func limit() async throws {
        var lists = ListWorld("list60", "list50", "list10", on: .x, limit: 100)
        try await lists.work(checker)
        #expect(lists.rows.map(\.screenName) == ["list60", "list10"] && lists.isReleased)
        #expect(lists.world.outcome == .stopped && lists.world.volunteer.totals.checked == 73)
    }

    @Test("a daily limit is not spent on look-ups for lists that it cannot afford", arguments: [(50, 2), (500, 4)])
    func dailyLimit(size: Int, lookups: Int) async throws {
        let names = (1...4).map { "list\(size + $0)" }
        var lists = ListWorld("list60", names[0], names[1], names[2], names[3], on: .x, perDay: 100)
        try await lists.work(checker)
        #expect(lists.rows.map(\.screenName) == ["list60"] && lists.isReleased)
        #expect(await x.lookups == lookups)
        lists.world.pass(86399)
        #expect(lists.world.leaseRequests.isEmpty)
        lists.world.pass(1)
        #expect(lists.world.leaseRequests.count == 1)
    }

    @Test(
        "a broken page is read again, and never ends the list",
        arguments: [
            (503, ""), (200, "{}"), (200, #"{"data":["#), (200, #"{"meta":{"result_count":5}}"#),
            (200, #"{"errors":[{"title":"Internal Error"}],"meta":{"result_count":0}}"#),
        ])
    func brokenPage(status: Int, body: String) async throws {
        var lists = try await failSecondPage(status, body)
        #expect(lists.outcomes.isEmpty)
        lists.pass(minutes: 1)
        try await lists.work(checker)
        #expect(lists.related == ListWorld.names(0..<1001) && lists.outcomes == [.listed])
    }

    @Test("a suspended entry on the last page does not make the owner suspended", arguments: ["7", "1001"])
    func suspendedEntry(id: String) async throws {
        let body = #"{"errors":[{"value":"\#(id)","detail":"User has been suspended"}],"meta":{"result_count":0}}"#
        #expect(try await failSecondPage(200, body).outcomes == [id == "7" ? .listed : .suspended])
    }

    @Test("an account may become protected while its list is read", arguments: [200, 403])
    func becomesProtected(status: Int) async throws {
        let body =
            #"{"errors":[{"resource_id":"1001","type":"https://api.x.com/2/problems/not-authorized-for-resource"}]}"#
        #expect(try await failSecondPage(status, body).outcomes == [.protected])
    }

    @Test("an address that X does not allow makes no list protected, and needs no login")
    func addressNotAllowed() async throws {
        let body =
            #"{"detail":"client IP not allowed","type":"https://api.x.com/2/problems/not-authorized-for-resource"}"#
        var lists = try await failSecondPage(403, body)
        lists.world.answer(.givenBack)
        let ending = String(describing: lists.world.outcome)
        #expect(lists.outcomes.isEmpty)
        #expect(ending.contains("client IP not allowed") && !ending.contains("dmcheck login"))
    }

    @Test(
        "a cursor that has expired or does not advance gives the user back",
        arguments: [(400, "{}"), (200, #"{"meta":{"next_token":"ABCDEFGHIJKLMNOP1000"}}"#)])
    func badCursor(status: Int, body: String) async throws {
        let lists = try await failSecondPage(status, body)
        #expect(lists.outcomes.isEmpty && lists.isReleased)
    }

    @Test(
        "a token without the scope ends the volunteer and names the scope",
        arguments: [#"{"title":"Forbidden"}"#, #"{"type":"https://api.x.com/2/problems/missing-scopes"}"#])
    func scope(body: String) async throws {
        var lists = try await failSecondPage(403, body)
        lists.world.answer(.givenBack)
        #expect(String(describing: lists.world.outcome).contains("follows.read"))
    }

    private func failSecondPage(_ status: Int, _ body: String) async throws -> ListWorld {
        var lists = ListWorld("list1001", on: .x)
        try await lists.work(checker, runs: 2)
        await x.fail(with: PlatformResponse(status: status, body: body))
        try await lists.work(checker)
        return lists
    }

    @Test("Bluesky: empty pages and a 429 do not end a list, a broken handle leaves its id, and pages are free")
    func bluesky() async throws {
        let checker = BlueskyChecker(api: BlueskyStandIn(faults: [4: PlatformResponse(status: 429, body: "")]))
        var lists = ListWorld("old.example", on: .bluesky, accountID: "did:plc:all", limit: 1)
        try await lists.work(checker)
        lists.pass(minutes: 1)
        try await lists.work(checker)
        let handles = (ListWorld.names(1..<100) + ListWorld.names(200..<350)).map { $0 + ".example" }
        #expect(lists.related == ["id:did:plc:u0"] + handles)
        #expect(lists.outcomes == [.listed] && lists.rows.last?.screenName == "old.example")
        #expect(lists.world.outcome == .stopped)
    }

    @Test("Bluesky: --direction chooses the list and the count", arguments: ListDirection.allCases)
    func blueskyOutcomes(direction: ListDirection) async throws {
        let bluesky = BlueskyStandIn()
        var lists = ListWorld(
            "banned.example", "left.example", "all.example", on: .bluesky, service: "graph", direction: direction,
            maxConnections: 10)
        try await lists.work(BlueskyChecker(api: bluesky))
        #expect(
            lists.outcomes
                == (direction == .followers
                    ? [.skipped, .suspended, .nonexistent] : [.suspended, .nonexistent, .listed]))
        #expect(await bluesky.requests == (direction == .followers ? 3 : 5))
    }
}
