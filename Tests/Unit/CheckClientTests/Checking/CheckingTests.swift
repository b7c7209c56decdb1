import CheckClient
import Foundation
import TestConditions
import Testing

@Suite("Checkers and identities", .needsRealNodes)
struct CheckingTests {
    @Test("the demo's verdict depends on the folded name alone, and the hash is the documented one")
    func demoVerdict() {
        #expect(DemoChecker.hash("") == 0xCBF2_9CE4_8422_2325)
        #expect(DemoChecker.hash("a") == 0xAF63_DC4C_8601_EC8C)
        #expect(DemoChecker.verdict(of: "Alice") == DemoChecker.verdict(of: "aLICE"))
    }

    @Test("the demo's verdicts are mixed as documented")
    func demoMix() {
        var counts: [Verdict: Int] = [:]
        for number in 0..<20_000 { counts[DemoChecker.verdict(of: "user\(number)"), default: 0] += 1 }
        let expected: [Verdict: Double] = [
            .dm: 0.31, .nonDM: 0.44, .protected: 0.13, .nonexistent: 0.06, .suspended: 0.04, .unknown: 0.02,
        ]
        for (verdict, share) in expected {
            #expect(abs(Double(counts[verdict] ?? 0) / 20_000 - share) < 0.02, "\(verdict)")
        }
    }

    @Test("a checker's line is a result, blank, or an error with a reason")
    func lines() {
        #expect(
            CheckerLine(#"{"screenName":"a","verdict":"dm","extra":1}"#)
                == .result(CheckResult(screenName: "a", verdict: .dm)))
        #expect(CheckerLine("  ") == nil)
        for (line, fault) in [
            ("oops", "not JSON"), (#"{"screenName":"a","verdict":"maybe"}"#, "verdict"),
            (#"{"screenName":"a"}"#, "verdict is missing"),
            (#"{"screenName":"a","verdict":"dm","accountID":7}"#, "accountID"),
            (#"{"screenName":"a","verdict":"dm","checkedAt":"2026-11-24T02:08:11.042"}"#, "with a time zone"),
            (#"{"screenName":"a","verdict":"dm","accountID":""}"#, "(accountID"),
            (#"{"screenName":"a.example","verdict":"dm","accountID":"7"}"#, "an id on Bluesky"),
            (#"{"screenName":"a","verdict":"dm","note":"\#(String(repeating: "ü", count: 101))"}"#, "200 bytes"),
            (#"{"screenName":"a","verdict":"listed"}"#, "verdict cannot"),
            (#"{"screenName":"a","outcome":"dm"}"#, "outcome cannot"),
            (#"{"screenName":"a","outcome":"skipped","listSize":-1}"#, "(listSize"),
            (#"{"screenName":"a","related":[],"hidden":"2"}"#, "(hidden"),
            (#"{"screenName":"a","related":[{"screenName":"b"},{"screenName":"c","accountID":""}]}"#, "related[1]"),
            (#"{"screenName":"a","related":[{"screenName":"b c"}]}"#, "no account on X"),
        ] {
            guard case .remark(let text) = CheckerLine(line) else {
                Issue.record("\(line) is not read as a remark")
                continue
            }
            #expect(text.contains(fault))
        }
    }

    @Test(
        "times are read as common programs write them",
        arguments: [
            "2026-11-24T02:08:11Z", "2026-11-24T02:08:11.042Z", "2026-11-24T02:08:11.042117+00:00",
            "2026-11-24T02:08:11+00:00", "2026-11-24T04:08:11+02:00",
        ])
    func times(text: String) throws {
        let line = #"{"screenName":"a","verdict":"dm","checkedAt":"\#(text)"}"#
        guard case .result(let result) = CheckerLine(line) else {
            Issue.record("\(line) is a result")
            return
        }
        #expect(try #require(result.checkedAt).timeIntervalSince1970.rounded(.down) == 1_795_486_091)
    }

    /// The results of an HTTP checker for the users, and its failure, if any.
    private func ask(
        _ names: String..., answers: [StubAnswer], seconds: Double = 15
    ) async throws -> (said: [CheckerLine], failure: CheckerFailure?, requests: [StubRequest]) {
        try await StubNode.with(answers) { node in
            let checker = try HTTPChecker(url: node.address.description + "/check", seconds: seconds)
            let (lines, said) = AsyncStream.makeStream(of: CheckerLine.self)
            var failure: CheckerFailure?
            do {
                try await checker.check(names.map { UserReference(screenName: $0) }) { said.yield($0) }
            } catch let error as CheckerFailure {
                failure = error
            } catch {
                await checker.close()
                throw error
            }
            said.finish()
            await checker.close()
            var results: [CheckerLine] = []
            for await line in lines { results.append(line) }
            return (results, failure, node.requests)
        }
    }

    private func result(_ name: String, _ verdict: Verdict) -> CheckerLine {
        .result(CheckResult(screenName: name, verdict: verdict))
    }

    @Test("the HTTP checker is asked for each user, and one failure does not block the others")
    func httpChecker() async throws {
        let asked = try await ask(
            "a", "b", "c",
            answers: [
                .json(200, #"{"screenName":"a","verdict":"dm"}"#), .json(500, "broken"),
                .json(200, #"{"screenName":"c","verdict":"unknown"}"#),
            ])
        #expect(asked.failure?.description.contains("answers 500 for b") == true, "so that b is tried again")
        #expect(asked.said == [result("a", .dm), result("c", .unknown)])
        #expect(asked.requests.first?.body == #"{"screenName":"a"}"#)
    }

    @Test("the HTTP checker fails after several unanswered requests in a row", arguments: [true, false])
    func httpFailure(hangs: Bool) async throws {
        let asked = try await ask(
            "a", "b", "c", "d", "e", answers: [hangs ? .headOnly : .json(500, "broken")], seconds: hangs ? 0.3 : 15)
        #expect(asked.failure != nil)
        #expect(asked.requests.count <= Limits.checkerFailures)
    }

    @Test(
        "a 429 ends the HTTP checker's run with a wait",
        arguments: [
            (["Retry-After": "60"], 60.0), ([:], 10.0),
            (["Retry-After": "Sun, 06 Nov 1994 08:50:07 GMT", "Date": "Sun, 06 Nov 1994 08:49:37 GMT"], 30.0),
        ] as [([String: String], Double)])
    func httpLimit(headers: [String: String], seconds: Double) async {
        await #expect(throws: PlatformFailure.wait(seconds: seconds)) {
            _ = try await ask("a", "b", answers: [.json(429, "", headers: headers)])
        }
    }

    @Test("a 429 hides no earlier failure of the same run", arguments: [500, 200])
    func httpLimitAfterFailure(status: Int) async throws {
        let asked = try await ask(
            "a", "b", "c", answers: [.json(status, "broken"), .json(429, "", headers: ["Retry-After": "60"])])
        #expect(asked.failure != nil && asked.said.last == .pause(seconds: 60) && asked.requests.count == 2)
    }

    @Test("a profile is created once, is private, and is read back unchanged")
    func profile() throws {
        let path = NSTemporaryDirectory() + "Jane Doe-\(UUID().uuidString).json"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let made = try Profile.open(path)
        #expect(try Profile.open(path) == made)
        #expect(made.fault == nil)
        #expect(made.secret.utf8.count == 43)
        #expect(made.screenName.hasPrefix("JaneDoe"))
        let attributes = try FileManager.default.attributesOfItem(atPath: path)
        #expect((attributes[.posixPermissions] as? NSNumber)?.intValue == 0o600)
    }

    @Test(
        "a file's name is converted to a valid screen name",
        arguments: [
            ("/a/b/v1.json", "v1"), ("jane-the_2nd-of-her-name.json", "janethe_2ndofhe"), ("…", "volunteer"),
        ])
    func screenNames(file: String, name: String) {
        #expect(Profile.screenName(forFile: file) == name)
    }

    @Test("a damaged profile is refused and stays as it is")
    func damagedProfile() throws {
        let path = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString).json"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try #"{"id":"007","screenName":"a","secret":"x"}"#.write(toFile: path, atomically: true, encoding: .utf8)
        #expect(throws: ClientError.self) { try Profile.open(path) }
        #expect(try String(contentsOfFile: path, encoding: .utf8).contains("007"))
    }
}
