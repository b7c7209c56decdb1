import CheckClient
import Foundation
import TestConditions
import Testing

@Suite("The checker for X", .needsRealNodes)
final class XCheckerTests: Sendable {
    private static let login =
        #"{"access_token":"access-0","refresh_token":"refresh-0","client_id":"my:app","expires_at":100}"#
    private let folder = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString)"
    private var file: XTokenFile { XTokenFile(path: folder + "/x.token") }

    init() throws { try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true) }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func checker(_ api: any PlatformAPI, token: String = "access-0\n", now: Double = 0) throws -> XChecker {
        try token.write(toFile: file.path, atomically: false, encoding: .utf8)
        return XChecker(api: api, tokens: file, now: { Date(timeIntervalSince1970: now) })
    }

    @Test("one request gives every kind of verdict, under the leased spelling")
    func verdicts() async throws {
        let x = XStandIn()
        let run = try await PlatformRun(
            checker(x), "open_Idol", "open_idol2", "open_locked_fan", "locked", "shut_fan", "gone_suspended", "banned")
        #expect(run.verdicts == [.dm, .dm, .dm, .protected, .nonDM, .nonexistent, .suspended])
        #expect(run.results.filter { $0.followsChecker == true }.map(\.screenName) == ["open_locked_fan"])
        var expected = CheckResult(screenName: "open_Idol", accountID: "9007199254740993", verdict: .dm)
        (expected.currentName, expected.profile) = ("OPEN_IDOL", .with { $0.displayName = "N" })
        #expect(run.results.first == expected)
        #expect(await x.lookups == 1)
    }

    @Test("a known id counts, whoever has the name now")
    func changedName() async throws {
        let x = XStandIn()
        let users = [
            UserReference(screenName: "gone_name", accountID: "5"), UserReference(screenName: "id:6", accountID: "6"),
            UserReference(screenName: "open_stranger", accountID: "404"), UserReference(screenName: "open"),
        ]
        let run = try await PlatformRun(checker(x), users: users)
        #expect(run.results.map(\.screenName) == users.map(\.screenName))
        #expect(run.verdicts == [.nonDM, .nonDM, .nonexistent, .dm])
        #expect(run.results.map(\.currentName) == ["LIST5", "LIST6", nil, "OPEN"])
        #expect(await x.lookups == 2)
    }

    @Test(
        "unless X says that the volunteer is not verified, dm is conditional; X is asked once",
        arguments: [
            #"{"data":{"id":"1","username":"me","verified":true}}"#, "{}",
            #"{"data":{"verified":false,"verified_type":"blue","subscription_type":"None"}}"#,
            #"{"data":{"verified":false,"verified_type":"none","subscription_type":"Premium"}}"#,
        ])
    func verified(viewer: String) async throws {
        let x = XStandIn(viewer: viewer)
        let checker = try checker(x)
        for _ in 0..<2 {
            let run = try await PlatformRun(checker, "open", "shut", "locked")
            #expect(run.verdicts == [.dm, .nonDM, .protected])
            #expect(run.results.map(\.followsChecker) == [true, nil, nil])
        }
        #expect(await x.viewerRequests == 1)
    }

    @Test("an app's token ends the work before a look-up is paid for")
    func appToken() async throws {
        let x = XStandIn()
        let run = try await PlatformRun(checker(x, token: "app"), "open")
        #expect(run.finalReason.contains("dmcheck login x"))
        #expect(run.failure?.mayBeCharged == false)
        #expect(await x.lookups == 0)
    }

    @Test("a few accounts without receives_your_dm are skipped, and many in a row end the work")
    func missingField() async throws {
        let checker = try checker(XStandIn())
        for number in 1...48 {
            let few = try await PlatformRun(checker, "blank0", "blank\(number)")
            #expect(few.failure == nil)
        }
        let run = try await PlatformRun(checker, "blank49", "blank50")
        #expect(run.finalReason.contains("receives_your_dm"))
        #expect(run.failure?.mayBeCharged == true)
    }

    @Test(
        "a plan or a scope that lacks lists refuses only lists",
        arguments: [(#"{"reason":"client-not-enrolled"}"#, "project"), (#"{"title":"Forbidden"}"#, "follows.read")])
    func refusedLists(body: String, remedy: String) async throws {
        let checker = PersistentChecker(
            try checker(XStandIn(faults: [PlatformResponse(status: 403, body: body)])), terms: .x
        ) { true }
        let job = ListJob(
            service: ListService(name: "followers", direction: .followers, maxConnections: 9),
            users: [UserReference(screenName: "list5")], page: ListJob.Page(accountID: "5", cursor: nil, size: 9))
        let failure = await #expect(throws: PlatformFailure.self) { try await checker.list(job) { _ in } }
        let reason: String = failure?.description ?? ""
        #expect(failure == .listsRefused(reason))
        #expect(reason.contains(remedy))
        #expect(try await PlatformRun(checker, "open").verdicts == [.dm])
    }

    @Test("an app without a plan, and one of the wrong type, each get their remedy")
    func remedies() async throws {
        let unpaid = PlatformResponse(
            status: 403, body: #"{"title":"Client Forbidden","reason":"client-not-enrolled"}"#)
        let first = try await PlatformRun(checker(XStandIn(faults: [unpaid])), "open")
        #expect(first.finalReason.contains("project"))
        #expect(!first.finalReason.contains("dmcheck login"))
        let secretive = PlatformResponse(status: 401, body: #"{"error":"unauthorized_client"}"#)
        let second = try await PlatformRun(checker(XStandIn(faults: [secretive]), token: Self.login, now: 100), "open")
        #expect(second.finalReason.contains("Native App"))
    }

    @Test("a 403 that is not in X's form is not blamed on the token")
    func gateway() async throws {
        let x = XStandIn(faults: [PlatformResponse(status: 403, body: #"{"message":"Forbidden"}"#)])
        #expect(try await PlatformRun(checker(x), "open").failure == .temporary("X answers 403"))
    }

    @Test("each 429 without headers doubles the pause")
    func unstatedLimit() async throws {
        let checker = try checker(XStandIn(faults: Array(repeating: PlatformResponse(status: 429, body: ""), count: 3)))
        for seconds in [10.0, 20, 40] {
            #expect(try await PlatformRun(checker, "open").failure == .wait(seconds: seconds))
        }
    }

    @Test("an error or a missing field inside a good answer is no verdict")
    func partialErrors() async throws {
        let checker = try checker(XStandIn())
        let run = try await PlatformRun(checker, "failing", "blank_locked", "open")
        #expect(run.verdicts == [.dm])
        #expect(run.lines.count == 2)
        #expect(run.failure == nil)
        let alone = try await PlatformRun(checker, "blank", "gone")
        #expect(alone.lines.first == .skipped(screenName: "blank"))
        #expect(alone.verdicts == [.nonexistent])
    }

    @Test(
        "a broken answer is a temporary failure",
        arguments: [(503, "<html>"), (404, "{}"), (200, #"{"data":[{"id":"#), (200, #"{"data":7}"#), (200, "")])
    func broken(status: Int, body: String) async throws {
        let run = try await PlatformRun(
            checker(XStandIn(faults: [PlatformResponse(status: status, body: body)])), "open")
        #expect(run.lines.isEmpty)
        #expect(run.isTemporaryFailure)
        #expect(run.failure?.mayBeCharged == (status == 200))
    }

    @Test("the rate limit is read from the headers, by X's clock")
    func rateLimit() async throws {
        let checker = try checker(XStandIn(remaining: 1))
        let last = try await PlatformRun(checker, "open")
        #expect(last.lines.first == .pause(seconds: 601))
        #expect(last.verdicts == [.dm])
        let refused = try await PlatformRun(checker, "open")
        #expect(refused.failure == .wait(seconds: 601))
        #expect(refused.lines.isEmpty)
    }

    @Test("a used-up credit ends the work", arguments: [(402, "CreditsDepleted"), (429, "UsageCapExceeded")])
    func credit(status: Int, title: String) async throws {
        let x = XStandIn(faults: [PlatformResponse(status: status, body: #"{"title":"\#(title)"}"#)])
        let run = try await PlatformRun(checker(x), "open")
        #expect(run.finalReason.contains("credit"))
    }

    @Test(
        "a token that cannot be used ends the work, with the remedy",
        arguments: [
            ("app", "receives_your_dm"), ("old", "expired"), ("", "neither"), ("a\nb", "neither"), ("{}", "neither"),
            (#"{"access_token":"old","refresh_token":"used","client_id":"my:app"}"#, "refuses to issue"),
        ])
    func badToken(token: String, reason: String) async throws {
        let run = try await PlatformRun(checker(XStandIn(), token: token), "open", "locked", "gone")
        #expect(run.finalReason.contains(reason))
        #expect(run.finalReason.contains("dmcheck login x"))
        #expect(run.lines.isEmpty)
    }

    @Test("processes that share the file refresh in turn, each with the latest refresh token")
    func rotation() async throws {
        let x = XStandIn()
        let checkers = [try checker(x, token: Self.login), try checker(x, token: Self.login)]
        for order in [checkers, Array(checkers.reversed())] {
            await x.expireToken()
            for checker in order {
                let run = try await PlatformRun(checker, "open")
                #expect(run.verdicts == [.dm])
            }
        }
        let token = try file.read()
        let mode = try FileManager.default.attributesOfItem(atPath: file.path)[.posixPermissions] as? Int
        #expect(token.refreshToken == "refresh-2")
        #expect(mode == 0o600)
    }

    @Test("an expired token is refreshed first, and an outage of the token endpoint does not lose it")
    func refreshOutage() async throws {
        let x = XStandIn(faults: [PlatformResponse(status: 503, body: "")])
        let checker = try checker(x, token: Self.login, now: 100)
        let (first, second) = (try await PlatformRun(checker, "open"), try await PlatformRun(checker, "open"))
        let token = try file.read()
        #expect(first.isTemporaryFailure)
        #expect(second.verdicts == [.dm])
        #expect(token.expiresAt == 7300)
    }

    @Test("over HTTP the token is sent, and a lost answer counts as charged")
    func connection() async throws {
        try await StubNode.with([.lost]) { stub in
            let checker = try checker(PlatformConnection(base: stub.address.description, seconds: 3600))
            let run = try await PlatformRun(checker, "open")
            await checker.close()
            #expect(run.isTemporaryFailure)
            #expect(run.failure?.mayBeCharged == true)
            #expect(stub.requests.map { $0.headers["authorization"] } == ["Bearer access-0"])
        }
    }

    @Test("a refused connection costs nothing")
    func refusedConnection() async throws {
        // With the real clock, a busy machine would use up the time for the first contact.
        let stopped = PersistentChecker.Stopwatch(now: { .zero }, sleep: { _ in })
        let checker = try checker(
            PlatformConnection(base: StubNode.nobody().description, seconds: 3600, clock: stopped))
        let run = try await PlatformRun(checker, "open")
        await checker.close()
        #expect(run.isTemporaryFailure)
        #expect(run.failure?.mayBeCharged == false)
    }

    @Test("an answer that never ends is a temporary failure")
    func endlessAnswer() async throws {
        try await StubNode.with([.headOnly]) { stub in
            let checker = try checker(PlatformConnection(base: stub.address.description, seconds: 0.3))
            let run = try await PlatformRun(checker, "open")
            await checker.close()
            #expect(run.isTemporaryFailure)
            #expect(run.lines.isEmpty)
        }
    }
}

@Suite("Logging in at X", .needsRealNodes)
struct XLoginTests {
    /// Logs in with a browser that first sends a forged redirect, and then X's with `outcome`.
    private func logIn(outcome: String) async throws -> XToken {
        let x = XStandIn()
        return try await XLogin(clientID: "my:app", site: "https://x.example").run(port: 0, api: x) { address in
            let query = await x.authorize(address)
            #expect(
                query["scope"] == "users.read tweet.read follows.read list.read offline.access"
                    && query["code_challenge_method"] == "S256")
            let browser = try PlatformConnection(base: query["redirect_uri"] ?? "", seconds: 3600)
            let forged = try? await browser.send(PlatformRequest(target: "?state=guess&code=other"))
            let real = try? await browser.send(PlatformRequest(target: "?state=\(query["state"] ?? "")&\(outcome)"))
            await browser.close()
            try #require(forged?.status == 400 && real?.status == 200)
        }
    }

    @Test("the code is exchanged for a token that can be refreshed")
    func granted() async throws {
        let token = try await logIn(outcome: "code=the%20code")
        #expect(token.accessToken == "access-1")
        #expect(token.refreshToken == "refresh-1")
        #expect(token.clientID == "my:app")
    }

    @Test("a refusal is reported")
    func denied() async {
        let failure = await #expect(throws: PlatformFailure.self) { try await logIn(outcome: "error=access_denied") }
        #expect(failure?.description.contains("access_denied") == true)
    }

    @Test("the challenge is that of RFC 7636, appendix B")
    func challenge() {
        let challenge = XLogin.challenge(for: "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk")
        #expect(challenge == "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM")
    }
}
