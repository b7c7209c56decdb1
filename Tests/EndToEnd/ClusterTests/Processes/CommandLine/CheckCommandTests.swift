import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("dmcheck check, against a stand-in for the platforms")
    struct CheckCommandTests {
        /// A folder, and the stand-in with these accounts.
        private struct Desk {
            let folder = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID().uuidString)"
            let port: Int

            static func with(
                _ settings: [String: String], follows: [String: [String]] = [:], _ body: (Desk) async throws -> Void
            )
                async throws
            {
                let desk = Desk(port: try Ports.freeBase(for: 1) + 10)
                try FileManager.default.createDirectory(atPath: desk.folder, withIntermediateDirectories: true)
                defer { try? FileManager.default.removeItem(atPath: desk.folder) }
                try desk.set(settings, follows: follows)
                let script = URL(filePath: #filePath).appending(path: "../../../../../Tools/StandIns/bluesky.py")
                    .standardized
                    .path
                let standIn = try ChildProcess(
                    ["python3", script, desk.path("accounts.json"), "\(desk.port)"], output: .file(desk.path("asked")))
                defer { standIn.kill() }
                try await eventually("the stand-in listens") { Ports.inUse.contains(desk.port) }
                try await body(desk)
            }

            func path(_ name: String) -> String { "\(folder)/\(name)" }
            func write(_ text: String, to name: String) throws {
                try text.write(toFile: path(name), atomically: true, encoding: .utf8)
            }

            func set(_ settings: [String: String], follows: [String: [String]] = [:]) throws {
                let accounts = settings.map { handle, setting -> JSON in
                    [
                        "handle": .string(handle), "did": .string("did:plc:\(handle)"), "setting": .string(setting),
                        "follows": .array((follows[handle] ?? []).map(JSON.string)),
                    ]
                }
                try JSONEncoder().encode(accounts).write(to: URL(filePath: path("accounts.json")), options: .atomic)
            }

            /// Words with a dot are files in the folder.
            func start(_ line: String, environment: [String: String] = [:]) throws -> CommandRun.Started {
                let words = line.split(separator: " ").map { $0.contains(".") ? path(String($0)) : String($0) }
                let base = "http://127.0.0.1:\(port)"
                return try CommandRun.Started(
                    ["check"] + words, scratch: folder,
                    environment: [
                        "DMCHECK_BLUESKY_URL": base, "DMCHECK_X_URL": base, "DMCHECK_BLUESKY_RATE": "1000",
                        "XDG_STATE_HOME": path("state"),
                    ].merging(environment) { $1 })
            }

            @discardableResult
            func check(_ line: String, status: Int32 = 0) async throws -> CommandRun {
                let run = try await start(line).ended()
                #expect(run.status == status, "\(line): \(run.errorOutput)")
                return run
            }

            /// Some columns of a table whose cells have no commas, joined by blanks.
            func table(_ name: String, _ headings: String...) throws -> [String] {
                let rows = try String(contentsOfFile: path(name), encoding: .utf8).split(whereSeparator: \.isNewline)
                    .map { $0.split(separator: ",", omittingEmptySubsequences: false).map(String.init) }
                let columns = try headings.map { try #require(rows[0].firstIndex(of: $0)) }
                return rows.dropFirst().map { row in
                    columns.map { row[$0] }.filter { !$0.isEmpty }.joined(separator: " ")
                }
            }

            /// The accounts of all requests so far, in order.
            var asked: [String] {
                Files.lines(path("asked")).flatMap { $0.matches(of: /(?:actors?=|usernames=|,)([a-z0-9.]+)/) }
                    .map { String($0.1) }.filter { $0.hasPrefix("user") || $0.hasSuffix(".example") }
            }

            /// The accounts that X has charged for so far, the token's own among them.
            var paidLookUps: Int {
                asked.count { $0.hasPrefix("user") } + Files.lines(path("asked")).count { $0.contains("/users/me") }
            }

            var keptWork: [String] {
                (try? FileManager.default.contentsOfDirectory(atPath: path("state/dmcheck"))) ?? []
            }
        }

        @Test("an account that makes the platform fail costs no other its answer, and only it is asked about again")
        func failing() async throws {
            let settings = ["a.example": "all", "b.example": "broken", "c.example": "none"]
            try await Desk.with(settings) { desk in
                try desk.write(
                    "Name,Bluesky\nAnn,@A.example\nBob,b.example\nCy,c.example\nDi,gone.example\nTotal,Total\n",
                    to: "in.csv")
                let first = try await desk.check("in.csv -o in.csv", status: 1)
                #expect(
                    first.errorOutput.contains("\"Bluesky\"") && first.errorOutput.contains("1 row is flagged failed"))
                #expect(
                    try desk.table("in.csv", "Name", "accountID", "verdict", "flags") == [
                        "Ann did:plc:a.example dm", "Bob failed", "Cy did:plc:c.example non_dm", "Di nonexistent",
                        "Total",
                    ])

                let before = desk.asked.count
                try desk.set(settings.merging(["b.example": "following"]) { $1 })
                try await desk.check("in.csv -o in.csv")
                #expect(desk.asked.dropFirst(before) == ["b.example"] && desk.keptWork.isEmpty)
                #expect(try desk.table("in.csv", "verdict", "flags").prefix(2) == ["dm", "non_dm followingOnly"])
            }
        }

        @Test(
            "after an interruption it goes on, repeats at most one batch, and has written nothing",
            arguments: [SIGINT, SIGKILL])
        func resuming(signal: Int32) async throws {
            let handles = (0..<700).map { "user\($0).example" }
            var settings = Dictionary(uniqueKeysWithValues: handles.map { ($0, "all") })
            settings[handles[690]] = "silent"
            try await Desk.with(settings) { desk in
                try desk.write(handles.joined(separator: "\n"), to: "in.txt")
                let first = try desk.start("in.txt -o out.csv")
                try await eventually("the check has come to the silent account") { desk.asked.contains(handles[690]) }
                try await desk.check("in.txt", status: 1)
                first.signal(signal)
                #expect(await first.ended().status != 0)
                #expect(!FileManager.default.fileExists(atPath: desk.path("out.csv")) && desk.keptWork.count == 1)
                // Files that can be derived cost no answers.
                let node = desk.path("state/dmcheck/\(desk.keptWork[0])/node")
                for name in ["node.json", "certs/node.pem", "certs/node.key"] {
                    try Data().write(to: URL(filePath: "\(node)/\(name)"))
                }
                try Data(count: 32).write(to: URL(filePath: "\(node)/shards/0001-1.db-sums"))

                try desk.set(settings.mapValues { _ in "all" })
                try await desk.check("in.txt -o out.csv")
                #expect(try desk.table("out.csv", "account", "verdict") == handles.map { "\($0) dm" })
                #expect(desk.asked.count <= handles.count + 180 && desk.keptWork.isEmpty)
            }
        }

        @Test("accounts on X need a token and a limit, and never get an invented verdict")
        func onX() async throws {
            try await Desk.with(["user1": "all", "user2": "friend", "user3": "none", "a.example": "all"]) { desk in
                try desk.write("handle\n@user1\n@user2\na.example\n@user3\n", to: "in.csv")
                try desk.write("token", to: "x.token")
                #expect(try await desk.check("in.csv -o out.csv", status: 1).errorOutput.contains("dmcheck login x"))
                #expect(
                    try desk.table("out.csv", "verdict", "flags") == ["notChecked", "notChecked", "dm", "notChecked"])
                let paying = "in.csv -o out.csv --checker-token-file x.token"
                #expect(try await desk.check(paying, status: 2).errorOutput.contains("0.04 USD"))
                try await desk.check(paying + " --limit 3", status: 1)
                #expect(desk.paidLookUps == 3)
                #expect(try desk.table("out.csv", "flags").count { $0 == "notChecked" } == 1)
                try await desk.check(paying + " --limit 2")
                #expect(try desk.table("out.csv", "verdict", "flags") == ["dm", "dm conditional", "dm", "non_dm"])
                #expect(desk.asked.sorted() == ["a.example", "user1", "user2", "user3"])
            }
        }

        @Test("a limit of one pays for a row, and not for the token's own account")
        func limitOfOne() async throws {
            try await Desk.with(["user1": "all"]) { desk in
                try desk.write("handle\n@user1\n", to: "in.csv")
                try desk.write("token", to: "x.token")
                try await desk.check("in.csv -o out.csv --checker-token-file x.token --limit 1")
                #expect(try desk.table("out.csv", "verdict", "flags") == ["dm conditional"])
                #expect(desk.paidLookUps == 1)
            }
        }

        @Test("each platform's column has its own answers, and no check replaces the other's")
        func twoPlatforms() async throws {
            try await Desk.with(["user1": "all", "user2": "none", "user3": "none", "a.example": "all"]) { desk in
                try desk.write("Twitter,Bluesky,Twitter_flags\nuser1,,a b\nuser2,a.example,\nuser3,,\n", to: "in.csv")
                try desk.write("token", to: "x.token")
                try await desk.check("in.csv -o in.csv --column Twitter --checker-token-file x.token --limit 4")
                let paid = try desk.table("in.csv", "accountID", "verdict", "checkedAt")
                try await desk.check("in.csv -o in.csv --column Bluesky")
                #expect(try desk.table("in.csv", "accountID", "verdict", "checkedAt") == paid)
                #expect(try desk.table("in.csv", "Bluesky_verdict") == ["", "dm", ""])

                let both = "in.csv --column Bluesky --column Twitter"
                let asked = desk.asked
                try await desk.check("\(both) -o out.csv --max-age 1d --only dm")
                #expect(desk.asked == asked)
                #expect(try desk.table("out.csv", "Twitter_verdict", "Bluesky_verdict") == ["dm", "non_dm dm"])
                try await desk.check("\(both) -o in.csv", status: 1)
                #expect(try desk.table("in.csv", "Twitter_accountID", "Twitter_verdict", "Twitter_checkedAt") == paid)
                #expect(try desk.table("in.csv", "Twitter_flags", "Twitter_dmcheck_flags").first == "a b notChecked")
                try await desk.check("in.csv -o in.csv --column Twitter --ask followers", status: 1)
                #expect(try desk.table("in.csv", "Twitter_verdict") == ["dm", "non_dm", "non_dm"])
                let text = try String(contentsOfFile: desk.path("in.csv"), encoding: .utf8)
                try desk.write(text.replacing("Twitter,", with: "X,"), to: "renamed.csv")
                try await desk.check("renamed.csv --column X --max-age 1d -o x.csv", status: 1)
                #expect(try !String(contentsOfFile: desk.path("x.csv"), encoding: .utf8).contains("X_verdict"))
                for options in ["--id-column none", "--ask followers --graph g.csv", "--column 1"] {
                    try await desk.check("\(both) \(options)", status: 2)
                }
            }
        }

        @Test("a second column on the same platform does not overwrite the answers of the first")
        func samePlatform() async throws {
            try await Desk.with(["a.example": "all", "b.example": "none"]) { desk in
                try desk.write("handle,Office\na.example,b.example\n", to: "in.csv")
                try await desk.check("in.csv -o in.csv --column 1")
                try await desk.check("in.csv -o in.csv --column 2", status: 1)
                #expect(try desk.table("in.csv", "verdict") == ["dm"])
            }
        }

        @Test("an account that stands under two names with one id is looked up once")
        func twoNames() async throws {
            try await Desk.with(["a.example": "all"]) { desk in
                try desk.write("handle,did\nold.example,did:plc:a.example\na.example,did:plc:a.example\n", to: "in.csv")
                try await desk.check("in.csv -o out.csv")
                #expect(try desk.table("out.csv", "verdict", "flags") == ["dm renamed", "dm"])
                #expect(Files.lines(desk.path("asked")).joined().ranges(of: "a.example").count == 1)
            }
        }

        @Test("a list is worked off in parts, whatever is typed between them, and nobody is paid for twice")
        func parts() async throws {
            let names = (1...9).map { "user\($0)" }
            try await Desk.with(Dictionary(uniqueKeysWithValues: names.map { ($0, "all") })) { desk in
                try desk.write("Twitter,Note\n" + names.map { "\($0),\n" }.joined(), to: "in.csv")
                try desk.write("token", to: "x.token")
                let line = "in.csv -o in.csv --checker-token-file x.token --limit "
                try await desk.check(line + "7", status: 1)
                let dates = try desk.table("in.csv", "checkedAt")
                let text = try String(contentsOfFile: desk.path("in.csv"), encoding: .utf8)
                try desk.write(text.replacing("user1,,", with: "user1,wrote on Monday,"), to: "in.csv")
                #expect(try await desk.check(line + "4").errorOutput.contains("6 rows have the answers"))
                #expect(desk.asked.sorted() == names)
                #expect(try zip(dates, desk.table("in.csv", "checkedAt")).allSatisfy { $0.isEmpty || $0 == $1 })
                #expect(try desk.table("in.csv", "verdict") == names.map { _ in "dm" })

                try await desk.check(line + "7")
                #expect(try Set(dates).isDisjoint(with: desk.table("in.csv", "checkedAt")))
            }
        }

        @Test("--max-age keeps the young answers, but not that of a corrected name")
        func young() async throws {
            try await Desk.with(["a.example": "all", "b.example": "all", "c.example": "none"]) { desk in
                try desk.write(
                    "Our list\r\n\r\nName;Bluesky\r\nAnn;a.example\r\nBob;b.example\r\nCy;c example", to: "in.csv")
                let said = try await desk.check("in.csv -o out.csv").errorOutput
                #expect(said.contains("--like-input") && said.contains(/row 6 +"c example"/))
                try await desk.check("in.csv -o in.csv")
                let text = try String(contentsOfFile: desk.path("in.csv"), encoding: .utf8)
                #expect(text.hasPrefix("Our list\r\n\r\nName;Bluesky;accountID;"))
                let before = desk.asked.count
                try await desk.check("in.csv -o in.csv --max-age 1d")
                #expect(try String(contentsOfFile: desk.path("in.csv"), encoding: .utf8) == text)

                try desk.write(text.replacing("Bob;b.", with: "Bob;c."), to: "in.csv")
                try await desk.check("in.csv -o out.csv --max-age 1d")
                #expect(desk.asked.dropFirst(before) == ["c.example"])
                #expect(try desk.table("out.csv", "verdict", "previousVerdict") == ["dm", "non_dm", ""])
            }
        }

        @Test("the summary of a clean run begins with the answer, and says each thing once")
        func summary() async throws {
            let settings = ["a.example": "all", "b.example": "following", "c.example": "none"]
            try await Desk.with(settings, follows: ["a.example": ["b.example"]]) { desk in
                try desk.write("Name,Bluesky\nAnn,a.example\nBob,b.example\nCy,c.example\nDi,\n", to: "in.csv")
                let said = try await desk.check("in.csv -o out.csv --ask dm,followings --graph g.csv").errorOutput
                #expect(
                    said.replacing(desk.folder + "/", with: "") == """
                        1 of 3 accounts accepts direct messages; followings of 3 accounts: 1 of 1 entries read
                        1 more accepts them from accounts that they follow; --from YOUR-HANDLE shows whom you can write to
                        others   2 non_dm; flags: 1 invalid (empty), 1 followingOnly
                        read     column 2 "Bluesky", UTF-8
                        answers  out.csv; graph: g.csv, with 1 follow

                        """)
            }
        }

        @Test("a row that fails or is not checked keeps its verdict and date, and is asked about again")
        func keepsEarlier() async throws {
            let settings = ["a.example": "all", "b.example": "following", "user1": "all"]
            try await Desk.with(settings) { desk in
                try desk.write("handle\na.example\nb.example\n@user1\n", to: "in.csv")
                try desk.write("token", to: "x.token")
                try await desk.check("in.csv -o in.csv --details --checker-token-file x.token --limit 2")
                let columns = { try desk.table("in.csv", "accountID", "verdict", "checkedAt", "followersCount") }
                let before = try columns()

                try desk.set(settings.merging(["a.example": "none", "b.example": "broken"]) { $1 })
                // The second run reads the flags that the first has written.
                for options in ["--limit 1", "--fresh --max-age 1d"] {
                    try await desk.check("in.csv -o in.csv --details \(options)", status: 1)
                    #expect(try columns().dropFirst() == before.dropFirst())
                    #expect(
                        try desk.table("in.csv", "verdict", "previousVerdict", "flags") == [
                            "non_dm dm", "non_dm failed followingOnly", "dm notChecked",
                        ])
                }
            }
        }

        @Test("without a network it names the cause, and leaves an answer table as it is")
        func noNetwork() async throws {
            try await Desk.with(["a.example": "all"]) { desk in
                try desk.write("handle\na.example\n", to: "in.csv")
                try await desk.check("in.csv -o in.csv")
                let before = try desk.table("in.csv", "verdict", "checkedAt", "flags")
                let nobody = ["DMCHECK_BLUESKY_URL": "http://127.0.0.1:\(desk.port + 1)"]
                let run = try await desk.start("in.csv -o in.csv", environment: nobody).ended()
                #expect(run.status == 1)
                #expect(run.errorOutput.contains("connection refused; check the network"))
                #expect(try desk.table("in.csv", "verdict", "checkedAt", "flags") == before)
            }
        }

        @Test("a name look-up that takes five seconds still connects")
        func slowLookUp() async throws {
            try await Desk.with(["a.example": "all"]) { desk in
                try desk.write("handle\na.example\n", to: "in.csv")
                try desk.write(
                    """
                    #define _GNU_SOURCE
                    #include <dlfcn.h>
                    #include <unistd.h>
                    typedef int LookUp(const char *, const char *, const void *, void *);
                    int getaddrinfo(const char *host, const char *port, const void *hints, void *result) {
                        if (host && host[0] == 'l') usleep(5200000);
                        return ((LookUp *)dlsym(RTLD_NEXT, "getaddrinfo"))(host, port, hints, result);
                    }
                    """, to: "slow.c")
                let compiler = try CommandRun.Started(
                    ["-shared", "-fPIC", "-o", desk.path("slow.so"), desk.path("slow.c")], of: "clang",
                    scratch: desk.folder, environment: [:])
                try #require(await compiler.ended().status == 0)
                let inherited = ProcessInfo.processInfo.environment
                let environment = [
                    "DMCHECK_BLUESKY_URL": "http://localhost:\(desk.port)",
                    "LD_PRELOAD": "\(desk.path("slow.so")) \(inherited["LD_PRELOAD"] ?? "")",
                    "ASAN_OPTIONS": "\(inherited["ASAN_OPTIONS"] ?? ""):verify_asan_link_order=0",
                ]
                let run = try await desk.start("in.csv -o out.csv", environment: environment).ended()
                try #require(run.status == 0, "\(run.errorOutput)")
                #expect(try desk.table("out.csv", "verdict") == ["dm"])
            }
        }

        @Test("the graph goes as far as --depth, and a list over the limit is skipped")
        func graph() async throws {
            let names = ["a", "b", "c", "d", "big"].map { "\($0).example" }
            let follows = [
                names[0]: [names[1]], names[1]: [names[2]], names[2]: [names[3]], names[4]: Array(names[..<4]),
            ]
            try await Desk.with(Dictionary(uniqueKeysWithValues: names.map { ($0, "all") }), follows: follows) { desk in
                try desk.write("handle\na.example\nbig.example\ngone.example\n", to: "in.csv")
                let line = "in.csv --ask followings --max-connections 3 -o out.csv --graph edges.csv"
                try await desk.check(line)
                #expect(try desk.table("out.csv", "followings", "flags") == ["1", "listSkipped", "nonexistent"])
                #expect(try desk.table("edges.csv", "Source", "Target") == ["a.example b.example"])
                try await desk.check(line + " --depth 1")
                #expect(
                    try desk.table("edges.csv", "Source", "Target") == ["a.example b.example", "b.example c.example"])
            }
        }

        @Test("wrong usage is exit 2 and a bad file exit 1, before any look-up and with nothing written")
        func refusals() async throws {
            try await Desk.with([:]) { desk in
                try desk.write("handle\na.example\n", to: "in.csv")
                try desk.write("Twitter,Bluesky\nuser1,a.example\n", to: "two.csv")
                try desk.write("handle\nno name\n", to: "none.csv")
                for options in [
                    "--ask likes", "--only open", "-o out.xls", "--graph g.graphml", "-o in.csv --only dm",
                    "--ask followings --graph in.csv", "--ask followings --graph g.png", "--limit 0", "--depth 1",
                    "--like-input -o out.xlsx", "--like-input --only dm", "--ask followings --graph g.csv --max-age 1d",
                ] {
                    try await desk.check("in.csv \(options)", status: 2)
                }
                for line in ["two.csv -o out.csv", "none.csv -o out.csv", "missing.csv", "in.csv -o no/out.csv"] {
                    try await desk.check(line, status: 1)
                }
                #expect(desk.asked.isEmpty && desk.keptWork.isEmpty)
                #expect(!FileManager.default.fileExists(atPath: desk.path("out.csv")))
            }
        }
    }
}
