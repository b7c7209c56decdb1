import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("Groups and names in place of a file, against a stand-in for the platforms")
    struct GroupCommandTests {
        private struct Desk {
            let folder = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID().uuidString)"
            let port: Int
            var cluster: [String: String] = [:]

            static func with(_ body: (Desk) async throws -> Void) async throws {
                let desk = Desk(port: try Ports.freeBase(for: 1) + 10)
                try FileManager.default.createDirectory(atPath: desk.folder, withIntermediateDirectories: true)
                defer { try? FileManager.default.removeItem(atPath: desk.folder) }
                let script = URL(filePath: #filePath).appending(path: "../../../../../Tools/StandIns/groups.py")
                let standIn = try ChildProcess(
                    ["python3", script.standardized.path, "\(desk.port)", desk.path("pause")],
                    output: .file(desk.path("asked")))
                defer { standIn.kill() }
                for token in ["new", "old", "poor", "broke", "blind"] {
                    #expect(
                        FileManager.default.createFile(
                            atPath: desk.path(token), contents: Data(token.utf8), attributes: [.posixPermissions: 0o600]
                        ))
                }
                try await eventually("the stand-in listens") { Ports.inUse.contains(desk.port) }
                try await body(desk)
            }

            func path(_ name: String) -> String { "\(folder)/\(name)" }

            /// `~/` is the folder.
            func start(_ line: String, onTerminal: Bool = false) throws -> CommandRun.Started {
                let base = "http://127.0.0.1:\(port)"
                let environment = [
                    "DMCHECK_BLUESKY_URL": base, "DMCHECK_X_URL": base, "DMCHECK_BLUESKY_LINK_URL": base + "/go",
                    "DMCHECK_BLUESKY_RATE": "1000", "XDG_STATE_HOME": path("state"),
                ]
                let words = line.split(separator: " ").map { String($0).replacing("~/", with: folder + "/") }
                let terminal = [
                    "-c",
                    "import pty, sys; keys = [b'', b'n\\n']; pty.spawn(sys.argv[1:], stdin_read=lambda _: keys.pop())",
                    NodeProcess.program,
                ]
                return try CommandRun.Started(
                    onTerminal ? terminal + words : words, of: onTerminal ? "python3" : NodeProcess.program,
                    scratch: folder, environment: environment.merging(cluster) { $1 })
            }

            /// The rows on standard output, and what else the command has said.
            @discardableResult
            func run(_ line: String, status: Int32 = 0) async throws -> (rows: [JSON], said: String) {
                let run = try await start(line).ended()
                #expect(run.status == status, "\(line): \(run.errorOutput)")
                return (try run.output.split(separator: "\n").map { try JSON(text: String($0)) }, run.errorOutput)
            }

            var asked: [String] { Files.lines(path("asked")) }
            var charged: Int { asked.compactMap { Int($0.trimmingPrefix("charged ")) }.reduce(0, +) }
            var keptWork: [String] {
                (try? FileManager.default.contentsOfDirectory(atPath: path("state/dmcheck"))) ?? []
            }
        }

        /// The members that a table must have.
        private static func members(_ size: Int, onX: Bool = false) -> [Int] {
            (0..<size).filter { $0 % 10 != 9 && (onX || $0 % 7 != 6) }
        }

        private static func isTrue(_ rows: [JSON], size: Int, onX: Bool = false) -> Bool {
            rows.map { [$0["accountID"].string, $0["verdict"].string, $0["displayName"].string] }
                == members(size, onX: onX).map {
                    [onX ? "\(1000 + $0)" : "did:plc:m\($0)", $0 % 3 == 0 ? "dm" : "non_dm", "Member \($0)"]
                }
        }

        @Test("every kind of group on Bluesky is the truth, without a look-up of a member")
        func bluesky() async throws {
            try await Desk.with { desk in
                for address in [
                    "https://bsky.app/profile/size250.example/followers", "bsky.app/profile/did:plc:size250/follows/",
                    "https://bsky.app/profile/size250.example/lists/key?x=1",
                    "https://bsky.app/starter-pack/size250.example/key", "https://go.bsky.app/Pack250",
                ] {
                    let (rows, said) = try await desk.run("check \(address) --json")
                    #expect(Self.isTrue(rows, size: 250), "\(address)")
                    #expect(rows.prefix(6).map { $0["account"].string }.suffix(2) == ["m4.example", "did:plc:m5"])
                    #expect(rows.first?["bio"].string?.hasPrefix("=1+0\n\"<b>\u{1B}[31m") == true)
                    let summary = try JSON(text: said)
                    #expect(summary["group"]["hidden"] == 32 && summary["byQuestion"]["dm"]["done"] == 193)
                }
                #expect(!desk.asked.contains { $0.contains("getProfiles") } && desk.keptWork.isEmpty)
            }
        }

        @Test("only the missing members of a pack may have opted out of it")
        func missingMembers() async throws {
            try await Desk.with { desk in
                for (path, isPack) in [("starter-pack/size20.example", true), ("profile/size20.example/lists", false)] {
                    let said = try await desk.run("check bsky.app/\(path)/key -o ~/\(isPack).csv").said
                    #expect(said.contains("2 more are counted but not listed"), "\(said)")
                    #expect(said.contains("opted out of this pack") == isPack, "\(said)")
                }
            }
        }

        @Test("a group that is missing, private, empty or cut short is told as that")
        func refused() async throws {
            try await Desk.with { desk in
                for (address, reason) in [
                    ("bsky.app/profile/nobody.example/followers", "was not found"),
                    ("bsky.app/profile/hidden.example/follows", "has opted out"),
                    ("bsky.app/profile/size9.example/lists/gone", "List not found"),
                    ("bsky.app/profile/size0.example/followers", "has no members"),
                    ("go.bsky.app/pack250", "was not found"),
                    ("x.com/locked/followers --checker-token-file ~/new --limit 9", "is private"),
                    ("x.com/i/lists/9 --checker-token-file ~/old --limit 9", "list.read"),
                    ("x.com/i/lists/9", "need a token"),
                ] {
                    let (rows, said) = try await desk.run("check \(address) --json", status: 1)
                    #expect(rows.isEmpty && said.contains(reason), "\(address): \(said)")
                }
                let (rows, said) = try await desk.run(
                    "check bsky.app/profile/short.example/followers --json", status: 1)
                #expect(Self.isTrue(rows, size: 30) && said.contains("cut short") && desk.keptWork.isEmpty)
            }
        }

        @Test("after an interruption it reads only the pages that are left", arguments: [SIGINT, SIGKILL])
        func resuming(signal: Int32) async throws {
            try await Desk.with { desk in
                let line = "check https://bsky.app/profile/size500.example/followers --json"
                #expect(FileManager.default.createFile(atPath: desk.path("pause"), contents: nil))
                let first = try desk.start(line)
                try await eventually("the fourth page is asked for") { desk.asked.contains { $0.contains("cursor=3") } }
                first.signal(signal)
                let ended = await first.ended()
                #expect(ended.status != 0 && ended.output.isEmpty)
                try FileManager.default.removeItem(atPath: desk.path("pause"))
                #expect(try await Self.isTrue(desk.run(line).rows, size: 500))
                #expect(desk.asked.count { $0.contains("cursor=2") } == 1 && desk.keptWork.isEmpty)
            }
        }

        @Test("on X the cost comes first, the limit holds, and the next run goes on")
        func paying() async throws {
            try await Desk.with { desk in
                let line = "check https://x.com/i/lists/250 --checker-token-file ~/new --details --json"
                #expect(try await desk.run(line, status: 2).said.contains("2.51 USD") && desk.charged == 0)
                let first = try await desk.run(line + " --limit 120", status: 1)
                #expect(desk.charged == 120 && first.rows.count >= 118 && first.said.contains("--limit is reached"))
                let rows = try await desk.run(line + " --limit 120").rows
                #expect(Self.isTrue(rows, size: 250, onX: true))
                // Each run also reads the token's own account.
                #expect(desk.charged == rows.count + 2)
                #expect(rows.map { $0["followersCount"].int } == Self.members(250, onX: true).map { 10 * $0 })
                let fans = try await desk.run(
                    "check x.com/size30/following --checker-token-file ~/new --limit 32 --json")
                #expect(Self.isTrue(fans.rows, size: 30, onX: true) && !desk.asked.contains { $0.contains("ids=") })
            }
        }

        @Test("on X the cost of all groups comes first, and they share the limit")
        func payingForSeveral() async throws {
            try await Desk.with { desk in
                let line =
                    "check x.com/i/lists/20 x.com/i/lists/50 --except x.com/i/lists/10 --checker-token-file ~/new --json"
                #expect(try await desk.run(line, status: 2).said.contains("0.81 USD"))
                #expect(desk.charged == 0)
                #expect(try await desk.run(line + " --limit 40", status: 1).said.contains("--limit is reached"))
                #expect(desk.charged <= 40)
                let rows = try await desk.run(line + " --limit 50").rows
                #expect(rows.map { $0["accountID"].string } == Self.members(50, onX: true)[9...].map { "\(1000 + $0)" })
                #expect(Set(rows.map { $0["groups"] }) == ["Writers (20); Writers (50)", "Writers (50)"])
                // Each entry is paid for once, and each run reads the token's own account. One page repeats a member.
                #expect(desk.charged == 9 + 18 + 45 + 2 + 1)
            }
        }

        @Test("on X a row that is left out is not looked up")
        func exceptOnX() async throws {
            try await Desk.with { desk in
                try Data("user_id\n1001\n1020\n".utf8).write(to: URL(filePath: desk.path("people.csv")))
                let rows = try await desk.run(
                    "check ~/people.csv --except x.com/i/lists/10 --checker-token-file ~/new --limit 20 --json"
                ).rows
                #expect(rows.map { $0["accountID"] } == ["1020"])
                #expect(!desk.asked.contains { $0.contains("1001") })
            }
        }

        @Test("a group's pages are kept in the folder that released programs use")
        func keptByRelease() async throws {
            try await Desk.with { desk in
                try await desk.run("check x.com/i/lists/250 --limit 5 --checker-token-file ~/new --json", status: 1)
                #expect(desk.keptWork == ["check-c9bcd86127f2f72e9cef06fe"])
                #expect(
                    FileManager.default.fileExists(
                        atPath: desk.path("state/dmcheck/check-c9bcd86127f2f72e9cef06fe/rows.ndjson.mark")))
            }
        }

        @Test("when the credit ends, what was paid for is written, and is not paid for again")
        func creditEnds() async throws {
            try await Desk.with { desk in
                let line = "check x.com/i/lists/250 --limit 300 --json"
                for token in ["poor", "broke"] {
                    let (rows, said) = try await desk.run("\(line) --checker-token-file ~/\(token)", status: 1)
                    #expect(Self.isTrue(rows, size: 100, onX: true))
                    #expect(said.contains("credit"))
                }
                try await desk.run(line, status: 1)
                let rows = try await desk.run("\(line) --checker-token-file ~/new").rows
                #expect(Self.isTrue(rows, size: 250, onX: true))
                #expect(desk.charged <= rows.count + 2)
            }
        }

        @Test("a token that sees no verdicts pays for one page only")
        func noVerdicts() async throws {
            try await Desk.with { desk in
                let said = try await desk.run(
                    "check x.com/i/lists/250 --limit 300 --checker-token-file ~/blind", status: 1
                ).said
                #expect(said.contains("receives_your_dm"))
                #expect(desk.asked.count { $0.contains("/members") } == 1)
            }
        }

        @Test("damaged pages are read again", arguments: [["", "Member 3", "Member 4"], [".mark", "1+100", "1+200"]])
        func damagedPages(change: [String]) async throws {
            try await Desk.with { desk in
                let line = "check x.com/i/lists/250 --limit 300 --json --checker-token-file"
                try await desk.run("\(line) ~/poor", status: 1)
                let folder = try #require(desk.keptWork.first)
                let path = desk.path("state/dmcheck/\(folder)/rows.ndjson\(change[0])")
                let saved = try String(contentsOfFile: path, encoding: .utf8)
                try #require(saved.contains(change[1]))
                try saved.replacing(change[1], with: change[2]).write(toFile: path, atomically: true, encoding: .utf8)
                #expect(try await Self.isTrue(desk.run("\(line) ~/new").rows, size: 250, onX: true))
            }
        }

        @Test("details come with the look-up, for any question, and reach the table and the graph")
        func details() async throws {
            try await Desk.with { desk in
                let names = "check @m1.example @m6.example https://bsky.app/profile/m3.example @nobody.example --json"
                let rows = try await desk.run(names + " --details").rows
                #expect(rows.map { $0["followersCount"].int } == [10, nil, 30, nil])
                #expect(rows.map { $0["createdAt"].string } == ["", "", "2024-01-01T00:00:00.000Z", ""])
                #expect(rows[1]["bio"] == "" && desk.asked.count == 2)

                try await desk.run("check bsky.app/profile/size4.example/follows --details -o ~/first.csv --json")
                let before = desk.asked.count
                let kept = try await desk.run("check ~/first.csv --details --max-age 1d --json").rows
                #expect(Self.isTrue(kept, size: 4) && kept[2]["postsCount"] == 2 && desk.asked.count == before)

                try await desk.run("check @m2.example --ask followings --details --graph ~/g.graphml --json")
                let graph = try String(contentsOfFile: desk.path("g.graphml"), encoding: .utf8)
                #expect(graph.contains(#""followersCount" attr.type="long""#) && graph.contains(">Member 2<"))
                #expect(graph.contains("&lt;b") && !graph.contains("\u{1B}"))
            }
        }

        @Test("a group is asked for lists as a file is, and keeps its verdicts where the limit leaves no look-up")
        func lists() async throws {
            try await Desk.with { desk in
                let line = "check bsky.app/profile/size30.example/followers --ask dm,followings --only dm --json"
                let rows = try await desk.run(line + " --graph ~/g.graphml --within").rows
                #expect(rows.map { $0["followings"].int } == Self.members(30).filter { $0 % 3 == 0 }.map { _ in 0 })
                let graph = try String(contentsOfFile: desk.path("g.graphml"), encoding: .utf8)
                #expect(graph.matches(of: /<node id/).count == Self.members(30).count)

                let paid =
                    "check x.com/size30/followers --ask dm,followers --checker-token-file ~/new --limit 29 --json"
                let unread = try await desk.run(paid, status: 1).rows
                #expect(Self.isTrue(unread, size: 28, onX: true) && unread.allSatisfy { $0["flags"] == "notChecked" })
            }
        }

        @Test("a member that opts out between its page and its look-up has no name and no bio in the table")
        func optingOutMeanwhile() async throws {
            try await Desk.with { desk in
                try Data().write(to: URL(filePath: desk.path("hiding")))
                let rows = try await desk.run("check bsky.app/profile/size2.example/follows --ask dm,followings --json")
                    .rows
                #expect(rows.map { $0["verdict"].string } == ["protected", "protected"])
                #expect(rows.map { $0["displayName"].string } == ["", ""])
                #expect(rows.map { $0["bio"].string } == ["", ""])
            }
        }

        @Test("typed names are accounts, however short, and a terminal gets a table with bios as text")
        func names() async throws {
            try await Desk.with { desk in
                let rows = try await desk.run("check @m1.example @m2.example @bbc --json", status: 1).rows
                #expect(rows.map { $0["flags"].string } == ["", "", "notChecked"])
                let shown = try await desk.start("check @m3.example @m1.example --details", onTerminal: true).ended()
                    .output
                #expect(shown.contains(/m3\.example +dm +from anybody +30 +Member 3 +=1\+3 "<b>\\u001b\[31m/))
                #expect(shown.contains(/m1\.example +non_dm +not from strangers/) && !shown.contains("\u{1B}[31m"))
            }
        }

        @Test("a terminal gets the beginning of a long table, and the name of a file with all of it")
        func longTable() async throws {
            try await Desk.with { desk in
                let line = "check bsky.app/profile/size100.example/followers"
                let shown = try await desk.start(line, onTerminal: true).ended().output
                #expect(shown.matches(of: /m\d+\.example\s/).count == 19)
                let path = try #require(shown.firstMatch(of: /answers +(\S+\.csv)/)?.1)
                #expect(Files.lines(String(path)).contains { $0.hasPrefix("m98.example,") })
                #expect(try await desk.start(line).ended().output.contains("m98.example,"))
            }
        }

        @Test("a name without its @ is told so, and a missing file is not")
        func missingAtSign() async throws {
            try await Desk.with { desk in
                let (name, file) = (
                    try await desk.run("check m1.example", status: 1), try await desk.run("check m1.csv", status: 1)
                )
                #expect(name.said.contains("write @m1.example"))
                #expect(!file.said.contains("@"))
            }
        }

        @Test("a code page is refused before any look-up, and the advised command works, also for a second time")
        func namedCodePage() async throws {
            try await Desk.with { desk in
                let file: Data = Data(Array("Name,handle\nM".utf8) + [0xFC] + "ller,m1.example\n".utf8)
                try file.write(to: URL(filePath: desk.path("in.csv")))
                let line: String = "check ~/in.csv --like-input -o ~/out.csv"
                let said: String = try await desk.run(line, status: 1).said
                #expect(said.contains("line 2 is not valid UTF-8") && said.contains("out.csv --encoding Windows-1252"))
                let exclusion: String = try await desk.run("check @m2.example --except ~/in.csv", status: 1).said
                #expect(exclusion.contains("line 2") && exclusion.contains("CSV UTF-8"))
                #expect(!exclusion.contains("--encoding") && desk.asked.isEmpty)
                for _ in 0..<2 {
                    #expect(try await desk.start(line + " --encoding Windows-1252").ended().status == 0)
                }
                let written: String = try String(contentsOfFile: desk.path("out.csv"), encoding: .isoLatin1)
                #expect(written.contains("Müller,m1.example,"))
            }
        }

        @Test("bios are not written into a code page, and that is told before any look-up")
        func codePage() async throws {
            try await Desk.with { desk in
                try Data(Array("Name,handle\nM".utf8) + [0xFC] + "ller,m1.example\n".utf8).write(
                    to: URL(filePath: desk.path("in.csv")))
                let said = try await desk.run("check ~/in.csv --encoding Windows-1252 --details -o ~/in.csv", status: 2)
                    .said
                #expect(said.contains("save it as UTF-8") && desk.asked.isEmpty)
            }
        }

        @Test("a dataset is made of a group, and a volunteer brings its details")
        func dataset() async throws {
            try await TestCluster.run(nodes: 1, shards: 2) { cluster in
                try await Desk.with { desk in
                    var desk = desk
                    desk.cluster = ["DMCHECK_DATA": try cluster.process("n1").data]
                    let added = try await desk.run("dataset add go.bsky.app/Pack250 --name pack --details --json").rows
                    #expect(added.first?["columns"] == ["account"] && added.first?["title"] == "Writers")
                    let volunteer = try desk.start("work")
                    do {
                        defer { volunteer.signal(SIGTERM) }
                        try await eventually(within: .seconds(60), "all are checked") {
                            try await cluster.api("n1").operate(.GET, "/v1/datasets/pack").json["waiting"] == 0
                        }
                    }
                    #expect(await volunteer.ended().status == 0)
                    let declined = try await desk.start("work --checker x --checker-token-file ~/new", onTerminal: true)
                        .ended()
                    #expect(
                        declined.output.contains("Go on without a limit?")
                            && declined.output.contains("nothing was checked"))
                    let unattended = try await desk.run("work --checker x --checker-token-file ~/new", status: 2).said
                    #expect(unattended.contains("set a limit") && !desk.asked.contains { $0.contains("/users/me") })
                    try await desk.run(
                        "dataset add bsky.app/profile/short.example/follows --name pack --replace", status: 1)
                    #expect(try await Self.isTrue(desk.run("dataset export pack --json").rows, size: 250))
                }
            }
        }
    }
}
