import CheckClient
import Testing

@Suite("The checker for Bluesky")
struct BlueskyCheckerTests {
    @Test("only `all` is dm, and each account that is left out is asked about")
    func verdicts() async throws {
        let bluesky = BlueskyStandIn()
        let run = try await PlatformRun(
            BlueskyChecker(api: bluesky), "All.example", "none.example", "following.example", "plain.example",
            "banned.example", "left.example", "gone.example")
        #expect(run.verdicts == [.dm, .nonDM, .nonDM, .nonDM, .suspended, .nonexistent, .nonexistent])
        var expected = CheckResult(screenName: "All.example", accountID: "did:plc:all", verdict: .dm)
        (expected.currentName, expected.profile) = (
            "all.example", .with { ($0.followersCount, $0.followingsCount) = (260, 2) }
        )
        #expect(run.results.first == expected)
        #expect(run.results.map(\.flags) == [[], [], ["followingOnly"], ["followingOnly"], [], [], []])
        #expect(await bluesky.requests == 4)
    }

    @Test("a known DID counts, whoever has the handle now")
    func changedHandle() async throws {
        let users = [
            UserReference(screenName: "none.example", accountID: "did:plc:all"),
            UserReference(screenName: "all.example", accountID: "did:plc:banned"),
        ]
        let run = try await PlatformRun(BlueskyChecker(api: BlueskyStandIn()), users: users)
        #expect(run.verdicts == [.dm, .suspended])
        #expect(run.results.map(\.screenName) == ["none.example", "all.example"])
    }

    @Test("handle.invalid is never a name")
    func brokenHandle() async throws {
        let run = try await PlatformRun(BlueskyChecker(api: BlueskyStandIn()), "handle.invalid", "broken.example")
        #expect(
            run.results.map { $0.described(by: nil) } == [
                CheckResult(screenName: "broken.example", accountID: "did:plc:broken", verdict: .dm)
            ])
    }

    @Test("a malformed handle does not block the others")
    func malformedHandle() async throws {
        let run = try await PlatformRun(BlueskyChecker(api: BlueskyStandIn()), "10.0.0.1", "all.example")
        #expect(run.verdicts == [.nonexistent, .dm])
    }

    @Test("a broken list is a temporary failure", arguments: [(502, ""), (200, "{}"), (200, #"{"profiles":[{"#)])
    func brokenList(status: Int, body: String) async throws {
        let bluesky = BlueskyStandIn(faults: [1: PlatformResponse(status: status, body: body)])
        let run = try await PlatformRun(BlueskyChecker(api: bluesky), "all.example")
        #expect(run.lines.isEmpty && run.isTemporaryFailure)
    }

    @Test(
        "a failure for one account is no verdict, and the others get theirs",
        arguments: [(500, ""), (404, ""), (200, "{}"), (400, "<html>"), (400, #"{"error":"InvalidRequest"}"#)])
    func brokenExplanation(status: Int, body: String) async throws {
        let bluesky = BlueskyStandIn(faults: [2: PlatformResponse(status: status, body: body)])
        let run = try await PlatformRun(BlueskyChecker(api: bluesky), "gone.example", "all.example", "banned.example")
        #expect(run.verdicts == [.dm, .suspended])
    }

    @Test("at the rate limit it keeps its results, sends nothing more, and later goes on where it was")
    func rateLimit() async throws {
        let headers = ["date": PlatformTime.header, "ratelimit-reset": "\(PlatformTime.seconds + 120)"]
        let bluesky = BlueskyStandIn(faults: [2: PlatformResponse(status: 429, headers: headers, body: "")])
        let checker = BlueskyChecker(api: bluesky)
        let first = try await PlatformRun(checker, "all.example", "gone.example", "banned.example")
        #expect(first.verdicts == [.dm] && first.failure == .wait(seconds: 121))
        let second = try await PlatformRun(checker, "gone.example", "banned.example")
        #expect(second.verdicts == [.nonexistent, .suspended])
        #expect(await bluesky.requests == 4)
    }
}
