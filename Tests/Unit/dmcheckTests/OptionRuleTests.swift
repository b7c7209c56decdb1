import Testing
import dmcheck

@Suite("Rules for the options of every command")
struct OptionRuleTests {
    private func ending(_ line: String) async -> CommandExit? {
        await CommandLineParsing.ending(of: line.split(separator: " ").map(String.init))
    }

    @Test(
        "an option with one value is refused if it is given twice",
        arguments: [
            ("check a.csv --limit 5 --limit 5", "--limit"), ("check a.csv -o b.csv --output=c.csv", "--output"),
            ("client revert 7 --from 1h --from 2h", "--from"), ("start --data a --data b", "--data"),
            ("users list --service a --service b", "--service"), ("settings set a=1 a=2", "a"),
            ("service set a maxDepth=1 maxDepth=2", "maxDepth"),
        ])
    func repeated(line: String, option: String) async throws {
        let ending: CommandExit = try #require(await ending(line))
        #expect(ending.code == 2 && ending.standardError.contains("\(option) is given twice"))
    }

    @Test(
        "each value of a repeated list counts",
        arguments: [
            "check a.csv --only maybe --only dm", "check a.csv --ask maybe --ask dm",
            "dataset set a --ask maybe --ask dm", "users add --user a --ask maybe --ask dm",
        ])
    func joined(line: String) async throws {
        #expect(try #require(await ending(line)).standardError.contains(/--(only|ask) takes/))
    }

    @Test(arguments: [
        "check a.csv --max-age", "dataset set a --every", "invite create --expires", "node wait n1 --timeout",
    ])
    func missingUnit(line: String) async throws {
        let ending: CommandExit = try #require(await ending("\(line) 30"))
        let option: Substring = try #require(line.split(separator: " ").last)
        #expect(ending.code == 2 && ending.standardError.contains("has no unit. Write \(option) 30d for days"))
    }

    @Test(arguments: [
        "check a.csv --from a.example --from b.example", "check a.csv --except a --except b", "stats --json --json",
        "dataset set a --from a.example --from b.example", "dataset set a --every 0", "check a.csv --max-age 30s",
        "users mark --service a -- --service b",
    ])
    func valid(line: String) async { #expect(await ending(line) == nil) }
}
