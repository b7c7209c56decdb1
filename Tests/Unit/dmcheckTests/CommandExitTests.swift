import CheckClient
import Testing
import dmcheck

@Suite("The program's exit status")
struct CommandExitTests {
    /// The exit of a command line that is invalid or asks for help.
    private func ending(_ arguments: String...) async -> CommandExit? {
        await CommandLineParsing.ending(of: arguments)
    }

    @Test(
        "wrong usage is 2, with the usage on standard error",
        arguments: [
            ["bogus"], ["users"] + ["mark"], ["users", "list", "--limit", "0"], ["work"],
            ["work", "--profile", "p", "--processes", "0"], ["work", "--profile", "p", "--speed", "-1"],
            ["work", "--profile", "p", "--checker", "x"], ["work", "--profile", "p", "--limit-per-day", "0"],
            ["work", "--profile", "p", "--checker-token-file", "t"], ["login", "x"],
            ["work", "--profile", "p", "--checker", "magic"], ["invite", "create", "--expires", "soon"],
            ["service", "set", "dmcheck", "leaseSeconds=long"], ["start", "--shards", "0"],
            ["start", "--http", "here"], ["start", "--join", "there"], ["join-token", "create", "--uses", "0"],
            ["work", "https://host:1/volunteer#invite=a"], ["work", "--profile", "p", "--name", "two words"],
            ["work", "http://localhost:1/volunteer#invite=a", "--url", "https://host:1"],
            ["node", "drain"], ["node", "remove"], ["shard", "move", "3"],
        ])
    func wrongUsage(arguments: [String]) async throws {
        let ending = try #require(await CommandLineParsing.ending(of: arguments))
        #expect(ending.code == 2)
        #expect(ending.standardOutput.isEmpty)
        #expect(ending.standardError.contains("Usage:"))
    }

    @Test("help is 0, on standard output", arguments: [["--help"], ["work", "--help"], ["users", "add", "--help"]])
    func help(arguments: [String]) async throws {
        let ending = try #require(await CommandLineParsing.ending(of: arguments))
        #expect(ending.code == 0)
        #expect(ending.standardOutput.contains("USAGE:"))
        #expect(ending.standardError.isEmpty)
    }

    @Test("a refusal is 1, with one line on standard error: what, why, what to do")
    func refusal() {
        let problem = Problem(
            slug: "unauthenticated", status: 401, title: "Not authenticated", detail: "the token is\nunknown")
        let ending = CommandExit(of: ClientError.refused(problem))
        #expect(ending.code == 1)
        #expect(
            ending.standardError
                == "dmcheck: Not authenticated; "
                + "check the token (--token-file) or register the client again")
    }

    @Test(
        "a refusal says once what happened",
        arguments: [
            ("lease-gone", "This lease has\nended.", nil, "This lease has ended; ask for a new lease"),
            ("not-found", "no such user", nil, "no such user"),
            ("forbidden", "only a client may do this", nil, "only a client may do this"),
            ("invalid-fields", "1 to 5", "uses", "uses is not valid: 1 to 5"),
            ("quarantined", "spam", nil, "Title (spam); ask an operator to reinstate the client"),
        ] as [(String, String, String?, String)])
    func noChain(slug: String, detail: String, field: String?, line: String) {
        let problem = Problem(slug: slug, status: 400, title: "Title", detail: detail, field: field)
        #expect(CommandExit(of: ClientError.refused(problem)).standardError == "dmcheck: \(line)")
    }

    @Test("the refusal of a file does not name the field")
    func refusedFile() {
        var problem = Problem(
            slug: "invalid-fields", status: 422, detail: "The file cannot be used: it is empty.", field: "screenName")
        problem.readingOptions = ""
        #expect(
            CommandExit(of: ClientError.refused(problem)).standardError
                == "dmcheck: The file cannot be used: it is empty")
    }

    @Test("an absurd Retry-After does not crash the command", arguments: [1e300, .infinity, .nan])
    func absurdDelay(seconds: Double) {
        let problem = Problem(slug: "unavailable", status: 503, retryAfterSeconds: seconds)
        #expect(CommandExit(of: ClientError.refused(problem)).standardError == "dmcheck: unavailable; try again later")
    }

    @Test("valid command lines parse")
    func rightUsage() async {
        #expect(await ending("work", "--profile", "p", "--checker", "exec:./check.sh", "--processes", "3") == nil)
        #expect(await ending("users", "recheck", "--older-than", "30d") == nil)
        #expect(await ending("settings", "set", "malfunction.deadShare=0.4") == nil)
        #expect(await ending("start", "--join", "a:1", "--join", "b:2", "--join-token-file", "t") == nil)
        #expect(await ending("join-token", "create", "--uses", "2", "--expires", "30m") == nil)
        #expect(await ending("node", "remove", "n2", "--wait", "--timeout", "10m") == nil)
        #expect(await ending("shard", "move", "3", "--to", "n2") == nil)
    }
}
