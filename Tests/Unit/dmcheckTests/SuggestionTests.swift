import Testing
import dmcheck

@Suite("What a wrong command line is told")
struct SuggestionTests {
    @Test(
        "it gets the command that was meant, or the kinds of address that work",
        arguments: [
            ("chek a.csv", "dmcheck check a.csv"), ("people.csv -o b.csv", "dmcheck check people.csv -o b.csv"),
            ("@eff.org", "dmcheck check @eff.org"), ("datasets list", "dmcheck dataset list"),
            ("dataset exprot a", "dmcheck dataset export a"),
            ("check a.csv b.xlsx", "only addresses of groups can be combined"),
            ("check @eff.org nature.com", "names with @"),
            ("check https://bsky.app/profile/eff.org/post/3k", "post/3k/reposted-by"),
            ("check https://bsky.app/profile/eff.org/post/3k/quotes", "starter-pack/NAME/KEY"),
            ("check bsky.app/search?q=a", "starter-pack/NAME/KEY"),
            ("check https://x.com/eff/status/1/retweets", "starter-pack/NAME/KEY"),
            ("dataset add https://bsky.app.example/profile/eff.org/followers", "starter-pack/NAME/KEY"),
            ("check @eff.org --like-input", "for files"), ("dataset add a.csv --limit 3", "for reading a group"),
        ])
    func suggestion(line: String, advice: String) async throws {
        let ending = try #require(await CommandLineParsing.ending(of: line.split(separator: " ").map(String.init)))
        #expect(ending.code == 2 && ending.standardError.contains(advice), "\(ending.standardError)")
    }

    @Test("no help breaks a line inside a command")
    func wholeCommands() async throws {
        var commands: [[String]] = [[]]
        var examples = 0
        while let words = commands.popLast() {
            let help = try #require(await CommandLineParsing.ending(of: words + ["--help"])).standardOutput
            let listed = help.split(separator: "SUBCOMMANDS:").dropFirst().joined()
            let names = listed.matches(of: /\n  ([a-z][a-z-]*)/).map(\.1)
            try #require(names.isEmpty || words.count < 3, "\(words) is no command")
            commands += names.map { words + [String($0)] }
            #expect(!help.contains(/"dmcheck[^"]*\n/), "\(words)")
            #expect(!help.contains("\u{A0}"), "\(words)")
            for block in help.split(separator: "\n\n") where block.hasPrefix("dmcheck ") {
                examples += 1
                #expect(block.split(separator: "\n").allSatisfy { $0.hasPrefix("dmcheck ") }, "\(block)")
            }
        }
        #expect(examples >= 3)
    }

    @Test("the main help says what the system is, gives examples that parse, and then explains each operator's command")
    func mainHelp() async throws {
        let help = try #require(await CommandLineParsing.ending(of: ["--help"])).standardOutput
        #expect(help.hasPrefix("OVERVIEW: A fault-tolerant cluster"))
        let examples = help.replacing("\\\n", with: "").split(separator: "\n").filter { $0.hasPrefix("  dmcheck ") }
            .map { $0.split(separator: " ").dropFirst().map(String.init) }
        #expect(examples.map { $0[1] } == ["create", "--expect", "--from", "--open"])
        for words in examples { #expect(await CommandLineParsing.ending(of: words) == nil, "\(words)") }
        let operators = try #require(help.firstMatch(of: /OPERATORS' SUBCOMMANDS:\n((?:.+\n)+)/)?.1)
        for command in ["client", "node", "shard", "backup", "restore"] {
            #expect(operators.contains(try Regex("  \(command)  +[A-Z]")), "\(command)")
        }
    }
}
