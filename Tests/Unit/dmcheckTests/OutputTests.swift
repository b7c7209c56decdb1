import CheckClient
import CommandIO
import Foundation
import Node
import Testing
import Values
import dmcheck

@Suite("Text output")
struct OutputTests {
    @Test("columns are as wide as their widest cell, and lines end without blanks")
    func table() {
        var table = TextTable("NAME", "STATE")
        #expect(
            table.lines([["alice", "done"], ["b", ""]]) == ["NAME   STATE", "alice  done", "b"])
        #expect(table.lines([["c", "x"]]) == ["c      x"], "a later part has no header")
        #expect(table.lines([["e\u{301}日", "x"]]) == ["e\u{301}日     x"], "characters count, and not bytes")
    }

    @Test("a user's line of JSON is the one that Foundation writes")
    func quickLine() throws {
        let user: JSONValue = .object([
            "screenName": .string("a/\"é\\\n\u{8}\u{1B}\u{7F}"), "state": .string("done"), "accountID": .string("5"),
            "attempt": .integer(2), "later": .array([.null, .number(0.5)]), "reason": .null,
        ])
        let (quick, usual): (String, String) = try (user.quickLine, user.line)
        #expect(quick.shown() == usual.shown())
    }

    @Test("facts have their values in one column")
    func facts() {
        #expect(TextTable.facts([("a", "1"), ("long", "2")]) == "a     1\nlong  2")
    }

    @Test("a volunteer's text cannot control the terminal or imitate another row")
    func hostileCells() {
        var table = TextTable("NAME", "NOTE")
        let lines = table.lines([
            ["a", "\u{1B}]0;owned\u{7}\u{1B}[2K"], ["b", "\nc  fine"], ["\u{202E}d", "\u{9B}2K"],
        ])
        #expect(
            lines == [
                "NAME     NOTE", #"a        \u001b]0;owned\u0007\u001b[2K"#, #"b        \u000ac  fine"#,
                #"\u202ed  \u009b2K"#,
            ])
        #expect(TextTable.facts([("a", "1\r2")]) == #"a  1\u000d2"#)
    }

    @Test("invisible characters are escaped, all others stay", arguments: ["é", "日本", "مرحبا", "a b", "😀", "“x”"])
    func shown(text: String) {
        #expect(text.shown() == text)
        for hidden in ["\u{200B}", "\u{2066}", "\u{FEFF}", "\u{AD}", "\u{2028}", "\u{7F}", "\u{3164}", "\u{E0041}"] {
            #expect(
                (text + hidden).shown().unicodeScalars.allSatisfy { $0.isASCII || text.unicodeScalars.contains($0) })
        }
    }

    @Test("a JSON text stays the same JSON")
    func json() throws {
        let text = "{\n\t\"note\": \"a\u{202E}b\u{9B}c\u{E0041}\"}"
        let shown = text.shown(keepingLines: true)
        #expect(shown == "{\n\t\"note\": \"a\\u202eb\\u009bc\\udb40\\udc41\"}")
        let decoder = JSONDecoder()
        #expect(
            try decoder.decode([String: String].self, from: Data(shown.utf8))
                == decoder.decode([String: String].self, from: Data(text.utf8)))
    }

    @Test(
        "durations are shown in their two largest units",
        arguments: [(0.0, "0 s"), (0.2, "1 s"), (59.4, "59 s"), (61, "1 min 1 s"), (3600, "1 h"), (90_061, "1 d 1 h")])
    func duration(seconds: Double, text: String) {
        #expect(Wording.duration(seconds: seconds) == text)
    }

    @Test(
        "numbers have a fraction only where there is one", arguments: [(3.0, "3"), (0.126, "0.13"), (1e6, "1000000")])
    func number(value: Double, text: String) {
        #expect(Wording.number(value) == text)
    }

    @Test("a tally begins with the largest")
    func tally() {
        #expect(Wording.tally(["b": 1, "a": 1, "c": 9]) == "c 9, a 1, b 1")
    }

    @Test("a line of progress fits the terminal, so that the next one can be written over it")
    func progress() {
        #expect(Terminal.fitted("3 leases, 400 users checked", columns: 10) == "3 leases,")
        #expect(Terminal.fitted("short", columns: 80) == "short")
        #expect(Terminal.fitted("short", columns: 0).isEmpty)
    }

    @Test("output to a full disk exits with 1 and says why")
    func fullDisk() async throws {
        let result = await #expect(processExitsWith: .exitCode(1), observing: [\.standardErrorContent]) {
            let disk = open("/dev/full", O_WRONLY)
            dup2(disk, STDOUT_FILENO)
            Terminal.output("a line")
        }
        let said = String(decoding: try #require(result).standardErrorContent, as: UTF8.self)
        #expect(said.contains("cannot write to standard output: no space left"))
    }

    @Test("a closed pipe ends the program silently")
    func closedPipe() async throws {
        let result = await #expect(processExitsWith: .signal(SIGPIPE), observing: [\.standardErrorContent]) {
            signal(SIGPIPE, SIG_IGN)
            var ends: [Int32] = [0, 0]
            pipe(&ends)
            dup2(ends[1], STDOUT_FILENO)
            close(ends[0])
            Terminal.output("a line")
        }
        let said = String(decoding: try #require(result).standardErrorContent, as: UTF8.self)
        #expect(!said.contains("dmcheck: "))
    }

    @Test("a closed terminal stops the program, unless it was started to outlive it")
    func hangUp() async {
        await #expect(processExitsWith: .success) {
            signal(SIGHUP, SIG_DFL)
            guard StopSignal.numbers.contains(SIGHUP) else { exit(1) }
            signal(SIGHUP, SIG_IGN)
            exit(StopSignal.numbers == [SIGTERM, SIGINT] ? 0 : 2)
        }
    }
}
