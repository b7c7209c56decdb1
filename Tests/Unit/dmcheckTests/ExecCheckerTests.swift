import CheckClient
import Foundation
import Testing
import dmcheck

@Suite("A command as a checker")
struct ExecCheckerTests {
    /// Runs a command for some users. Returns its output and its failure, if any.
    private func check(
        _ command: String, _ names: [String]
    ) async -> (said: [CheckerLine], failure: CheckerFailure?) {
        let (lines, feed) = AsyncStream.makeStream(of: CheckerLine.self)
        var failure: CheckerFailure?
        do {
            try await ExecChecker(command: command).check(names.map { UserReference(screenName: $0) }) {
                feed.yield($0)
            }
        } catch {
            failure = error as? CheckerFailure ?? CheckerFailure("\(error)")
        }
        feed.finish()
        var said: [CheckerLine] = []
        for await line in lines { said.append(line) }
        return (said, failure)
    }

    private func result(_ name: String, _ verdict: Verdict) -> CheckerLine {
        .result(CheckResult(screenName: name, verdict: verdict))
    }

    @Test("it reads users line by line and answers line by line")
    func lineByLine() async {
        let command = #"while read -r line; do echo "$line" | sed 's/}$/,"verdict":"dm"}/'; done"#
        let outcome = await check(command, ["a", "b", "c"])
        #expect(outcome.said == [result("a", .dm), result("b", .dm), result("c", .dm)])
        #expect(outcome.failure == nil)
    }

    @Test("it may read everything before it answers")
    func readsAll() async {
        let outcome = await check(#"sort | sed 's/}$/,"verdict":"non_dm"}/'"#, ["b", "a"])
        #expect(outcome.said == [result("a", .nonDM), result("b", .nonDM)])
        #expect(outcome.failure == nil)
    }

    @Test("results before a crash count, and the crash is reported with its status")
    func crash() async {
        let command = #"read -r line; echo "$line" | sed 's/}$/,"verdict":"dm"}/'; exit 3"#
        let outcome = await check(command, ["a", "b"])
        #expect(outcome.said == [result("a", .dm)])
        #expect(outcome.failure?.description.contains("3") == true)
    }

    @Test("a command that reads nothing and exits at once does not block the volunteer")
    func readsNothing() async {
        let names = (0..<5000).map { "user\($0)" }
        let outcome = await check("exit 0", names)
        #expect(outcome.said.isEmpty)
        #expect(outcome.failure == nil)
    }

    @Test("a command that does not exist is a failure")
    func noSuchCommand() async {
        #expect(await check("/nowhere/check 2>/dev/null", ["a"]).failure?.description.contains("127") == true)
    }

    @Test("a line that is not a result is reported")
    func unreadable() async {
        let said = await check("echo hello; cat >/dev/null", ["a"]).said
        guard case .remark(let text) = said.first, said.count == 1 else {
            Issue.record("one remark")
            return
        }
        #expect(text.hasSuffix("hello"))
    }

    @Test("a list with an invalid page is not completed, but a later page may have only invalid names")
    func invalidPage() async throws {
        let pages: [String] = [
            #"{"screenName":"a","related":[{"screenName":"x"}],"complete":false}"#,
            #"{"screenName":"a","related":[{"screenName":"y","accountID":""}],"complete":false}"#,
            #"{"screenName":"a","related":[{"screenName":"z"}]}"#,
            #"{"screenName":"b","related":[{"screenName":"x"}],"complete":false}"#,
            #"{"screenName":"b","related":[{"screenName":"no name"}]}"#,
        ]
        let job = ListJob(
            service: ListService(name: "followers", direction: .followers, maxConnections: 10),
            users: ["a", "b"].map { UserReference(screenName: $0) })
        let (lines, feed) = AsyncStream.makeStream(of: CheckerLine.self)
        try await ExecChecker(command: "echo '\(pages.joined(separator: "\n"))'").list(job) { feed.yield($0) }
        feed.finish()
        var completed: [String] = []
        for await case .result(let result) in lines where result.isFinal { completed.append(result.screenName) }
        #expect(completed == ["b"])
    }

    @Test("lines may end in any usual way or not at all, and may come in pieces")
    func lineEnds() async {
        let row = #"{"screenName":"%s",%s"verdict":"dm"}"#
        let separator = #"'"other":"\#u{2028}",'"#
        let command =
            #"printf '\#(row)\r\n\n\#(row)\r{"scr' a '' b \#(separator); sleep 0.05; printf 'eenName":"c","verdict":"dm"}'"#
        let outcome = await check(command, ["a", "b", "c"])
        #expect(outcome.said == [result("a", .dm), result("b", .dm), result("c", .dm)])
        #expect(outcome.failure == nil)
    }

    @Test("endless output is a failure, in many lines or in one", arguments: ["yes", "tr '\\0' x </dev/zero"])
    func endless(command: String) async {
        let outcome = await check(command, ["a"])
        #expect(outcome.failure != nil)
        #expect(outcome.said.count <= 2 + Limits.checkerLinesBeyond)
    }

    @Test("stopping it leaves no process behind, even if its children ignore SIGTERM")
    func stubborn() async throws {
        // The pid of a child that would live for an hour; `exec` gives the shell's own pid to sleep.
        let child = #"sh -c 'trap "" TERM; echo "{\"screenName\":\"$$\",\"verdict\":\"dm\"}"; exec sleep 3600'"#
        let (pids, feed) = AsyncStream.makeStream(of: pid_t.self)
        let run = Task {
            try await ExecChecker(command: child + "; true").check([UserReference(screenName: "a")]) { line in
                if case .result(let result) = line, let pid = pid_t(result.screenName) { feed.yield(pid) }
            }
        }
        let pid = try #require(await pids.first { _ in true })
        run.cancel()
        _ = await run.result
        #expect(kill(pid, 0) != 0 || isZombie(pid))
    }

    /// An orphan whose new parent has not asked for its status yet.
    private func isZombie(_ pid: pid_t) -> Bool {
        let status = try? String(contentsOfFile: "/proc/\(pid)/stat", encoding: .utf8)
        return status?.split(separator: ")").last?.hasPrefix(" Z") ?? true
    }

    /// The programs on the page for volunteers.
    private static let examples: [String] = {
        let page = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../../Sources/Manual/Volunteering.md").standardized
        let text = (try? String(contentsOf: page, encoding: .utf8)) ?? ""
        return text.components(separatedBy: "```python\n").dropFirst().compactMap {
            $0.components(separatedBy: "```\n").first
        }
    }()

    private static let hasPython = ["/usr/bin/python3", "/usr/local/bin/python3"].contains {
        FileManager.default.isExecutableFile(atPath: $0)
    }

    @Test("the documented examples in Python work unchanged", .enabled(if: hasPython))
    func documentedExamples() async throws {
        #expect(Self.examples.count == 1)
        for example in Self.examples {
            let path = NSTemporaryDirectory() + "dmcheck-\(UUID().uuidString).py"
            defer { try? FileManager.default.removeItem(atPath: path) }
            try example.write(toFile: path, atomically: true, encoding: .utf8)
            let names = (0..<180).map { "user\($0)" }
            let outcome = await check("python3 \(path)", names)
            #expect(outcome.failure == nil)
            let found = outcome.said.compactMap { if case .result(let result) = $0 { result.screenName } else { nil } }
            #expect(found.sorted() == names.sorted())
        }
    }
}
