import Foundation
import TestConditions
import TestSupport
import Testing

@Suite("The commands of the README and the manual give the right answers, as they are written", .needsRealNodes)
struct ManualCommandTests {
    @Test("one person's answers, and then a cluster whose nodes change")
    func readme() async throws {
        try await ManualReader.follow("README.md") { reader in
            try await reader.next("Scripts/check")
            try reader.expect("followers.csv", has: ["yes", "yes", "no"].map { ["canWrite": $0] })

            // The comments of this block quote its output.
            let output: String = try await reader.next("cluster-up 3")
            let block: String = reader.page.blocks("sh").filter { $0.contains("cluster-up 3") }.joined()
            for comment in block.components(separatedBy: "# ").dropFirst() {
                let quotation: String = comment.components(separatedBy: "\n")[0]
                #expect(output.contains(quotation))
            }

            try await reader.nextUntilDone("start --open") {
                _ = try await reader.succeeds("dmcheck dataset add cluster/sample-list.csv --name people")
                guard try await reader.isAnswered() else { return false }
                #expect(try await reader.json("settings show")["enrollment"] == "invite")
                return try await reader.succeeds("dmcheck dataset export people -o alone.csv")
            }
            try reader.expect("alone.csv", has: reader.world.rows())

            try await reader.next("--depth 1")
            #expect(try reader.edges("crawl.graphml") == reader.world.follows(of: ["bsky.app", "near.example"]))
        }
    }

    @Test("the tutorial replaces a node and loses no answer, and its cluster can be monitored")
    func tutorial() async throws {
        try await ManualReader.follow("Tutorial.md") { reader in
            try await reader.next("cluster-up 3", prints: "survives the failure of 1 node")
            try await reader.next("dataset add", prints: "(leader)")
            try await reader.next("--limit 400", prints: "400 users checked, 400 reported")
            try await reader.next("kill-node n2", prints: "600 users checked")
            try await eventually("gossip has declared n2 dead") {
                try await reader.succeeds("dmcheck node list | grep 'degraded: n2 is down'")
            }
            try await reader.next("add-node n4", prints: "n4 is a member, but some shards must wait")
            try await reader.next("remove-node n2", prints: "survives the failure of 1 node")
            try await reader.next("dataset export", prints: "user1.example,,,dm,")
            let rows: [[String: String]] = (1...1000).map { ["handle": "user\($0).example", "flags": "demo"] }
            try reader.expect("answers.csv", has: rows)
            try await reader.next("--name eve", prints: "dm, since")
            try await reader.next("client revert eve", prints: "protected, since")

            try reader.turn(to: "Monitoring.md")
            try await reader.next("dmcheck stats", prints: "statements per user")
            try await reader.next("lease list", prints: "DEADLINE")
            try await reader.next("client list", prints: "ASSIGNED  DONE  DEAD  RELEASED  HELD  RELIABILITY")
            let client = try #require(try await reader.json("client list")["items"].array.first?["id"].string)
            try await reader.run("export ID=\(client)")
            try await reader.next("client show", prints: "users in window")
            try await reader.next("client quarantine")
            #expect(try await reader.run("dmcheck client activity $ID").contains("reinstated"))

            let operating = try ManualPage("Operating.md").blocks("sh")
            try await reader.run(try #require(operating.first { $0.contains("--priority urgent") }))
            #expect(try await reader.run("dmcheck users show bo.example").contains("urgent"))
        }
    }

    @Test("whom you can write to")
    func writing() async throws {
        try await ManualReader.follow("Writing.md") { reader in
            try await reader.next("-o followers.csv")
            try reader.expect("followers.csv", has: ["yes", "yes", "no"].map { ["canWrite": $0] })
            // The reader types a date for Ann into a new column, and a refusal for Cy into the flags.
            let lines: [Substring] = try reader.text("followers.csv").split(whereSeparator: \.isNewline)
            let additions: [String] = [",contactedAt", ",2025-01-15", ",", "doNotContact,"]
            let typed: [String] = zip(lines, additions).map { "\($0)\($1)\n" }
            try #require(typed.count == 4)
            try reader.write(typed.joined(), to: "followers.csv")
            let remaining = try await reader.next("--not-contacted")
            #expect(remaining.contains(reader.page.blocks("text")[0]))
            try reader.expect("next.csv", has: [["account": "bo.example"]])
            try await reader.next("--update")
            try reader.expect("followers.csv", has: ["followsYou", "open", "doNotContact"].map { ["why": $0] })
            try reader.write("handle\nann.example\nbo.example\ncy.example\nreuters.com\n", to: "guests.csv")
            try await reader.next("--except")
            try reader.expect("second.csv", has: [["handle": "reuters.com"]])

            try await reader.keepRunning("dmcheck start --work") { try await reader.succeeds("dmcheck counts") }
            try await reader.next("dataset add")
            try await eventually("the followers are checked") {
                try await reader.json("dataset show followers")["waiting"] == 0
            }
            try await reader.next("dataset note")
            try reader.expect(
                "open.csv",
                has: [["account": "ann.example", "note": ""], ["account": "bo.example", "note": "asked about May"]])
            try await reader.next("dataset add guests.csv")
            try await eventually("the guests are checked") {
                try await reader.json("dataset show guests")["waiting"] == 0
            }
            try await reader.next("--not-contacted")
            // Only the imported file says that Ann was contacted, and that Cy has refused.
            try reader.expect("next.csv", has: [["handle": "reuters.com"]])
            try reader.expect("refused.csv", has: [["account": "cy.example"]])
        }
    }

    @Test("checking a list")
    func checking() async throws {
        try await ManualReader.follow("Checking.md") { reader in
            try await reader.next("-o answers.csv")
            try reader.expect("answers.csv", has: reader.world.rows())
            try await reader.next("--only dm")
            try reader.expect("open.csv", has: reader.world.rows().filter { $0["verdict"] == "dm" })
            try await reader.next("--details")
            try reader.expect(
                "two.csv",
                has: [
                    ["account": "eff.org", "followersCount": "1"], ["account": "nature.com", "followingsCount": "0"],
                ])
            try await reader.next("/follows")
            try reader.expect(
                "follows.csv",
                has: [("reuters.com", "dm"), ("esa.int", "non_dm"), ("fan.example", "dm")].map {
                    ["account": $0, "verdict": $1]
                })
            try await reader.next("--like-input")
            try reader.expect("same.csv", has: reader.world.rows())
            try await reader.next("--graph")
            #expect(try reader.edges("follows.graphml") == reader.world.follows())

            try reader.change("nature.com", to: "all")
            try await reader.next("check answers.xlsx")
            let rows = try reader.world.rows().map { row in
                row.merging(["previousVerdict": row["Name"] == "Nature" ? "non_dm" : ""]) { $1 }
            }
            try reader.expect("later.csv", has: rows)

            // The list has no account of X, so the token is never sent.
            try reader.write("unused", to: "x.token")
            try await reader.next("x.token")
            try reader.expect("answers.csv", has: reader.world.rows())
        }
    }

    @Test("organising with volunteers")
    func organising() async throws {
        try await ManualReader.follow("Organising.md") { reader in
            try await reader.nextInBackground("dmcheck start") { try await reader.succeeds("dmcheck counts") }
            try await reader.next("dataset add")
            try await reader.nextInBackground("dmcheck work") { try await reader.isAnswered() }
            try await reader.next("dataset show")
            let rows = try reader.world.rows(withFollowings: true)
            try reader.expect("answers.csv", has: rows)
            #expect(try reader.edges("follows.graphml") == reader.world.follows())
            let sheet = try await reader.run("python3 -m zipfile -e open.xlsx open && cat $(find open -name '*.xml')")
            for row in rows { #expect(sheet.contains(">\(row["Name"] ?? "")<") == (row["verdict"] == "dm")) }

            try reader.change("nature.com", to: "all")
            try await reader.next("dataset recheck")
            try await eventually("the recheck has ended") { try await reader.isAnswered() }
            try await reader.next("--changed-since")
            try reader.expect("changed.csv", has: [["Name": "Nature", "verdict": "dm", "previousVerdict": "non_dm"]])
            try reader.expect(
                "changes.csv", has: [["account": "nature.com", "change": "verdict", "from": "non_dm", "to": "dm"]])

            let held = try await reader.next("users delete")
            #expect(held.contains("row in the dataset"))
            let remaining = try reader.world.rows().filter { $0["Bluesky"] != "@esa.int" }
            try reader.expect("remaining.csv", has: remaining)
            #expect(try await !reader.run("dmcheck dataset graph people").contains("esa.int"))

            // The test `ending` runs the remaining blocks.
            reader.skipShellBlocks()
            try reader.turn(to: "Trust.md")
            try await reader.next("--known dm")
            let clients = try await reader.json("client list")["items"].array
            let client = try #require(clients.first { $0["screenName"] != "dmcheck_node" }?["id"].string)
            #expect(try await reader.next("users origin").contains(client))
            try await reader.run("export ID=\(client)")
            try await reader.next("client revert")
            try reader.expect("reverted.csv", has: remaining.map { ["Name": $0["Name"] ?? "", "verdict": ""] })
        }
    }

    @Test("a campaign ends: its results stay, and all else is erased")
    func ending() async throws {
        try await ManualReader.follow("Organising.md") { reader in
            try await reader.nextInBackground("dmcheck start") { try await reader.succeeds("dmcheck counts") }
            try await reader.next("dataset add")
            try await reader.nextUntilDone("dmcheck work") { try await reader.isAnswered() }
            reader.skipShellBlocks()
            let blocks = Array(reader.page.blocks("sh").drop { !$0.contains("service pause") })
            try #require(blocks.count == 3)

            try await reader.run(blocks[0] + blocks[1])
            let settings = try await reader.json("settings show")
            #expect(settings["publicPage"] == false)
            #expect(try reader.text("volunteers.txt").split(separator: "\n").count >= 2)
            try await reader.run("dmcheck dataset delete people && dmcheck service revoke followings-bluesky")
            try await reader.run("dmcheck export --format graphml > kept.graphml")
            #expect(try reader.edges("kept.graphml") == reader.world.follows())

            try await reader.run(
                "node=$(cat dmcheck-data/dmcheck.pid); kill $node; tail --pid $node -s 0.1 -f /dev/null")
            try await reader.run(blocks[2])
            #expect(try await !reader.succeeds("test -e dmcheck-data"))
            try reader.expect("results.csv", has: reader.world.rows(withFollowings: true))
            #expect(try reader.edges("results.graphml") == reader.world.follows())
        }
    }

    @Test("a crawl is started, watched, stopped, continued and exported")
    func I25_crawling() async throws {
        try await ManualReader.follow("Crawling.md") { reader in
            try await reader.keepRunning("dmcheck start") { try await reader.succeeds("dmcheck counts") }
            try await reader.next("--limit 1")
            try await reader.next("dmcheck counts", prints: "crawl         runs; 1 list waits, about")
            try await reader.next("service stop", prints: "withdrawn  1 account")
            try await reader.nextInBackground("service discover") {
                try await reader.json("counts --service followings-bluesky")["done"] == 3
            }
            let counts = try await reader.run("dmcheck counts --service followings-bluesky")
            #expect(counts.contains(try #require(reader.page.blocks("text").last)))

            try await reader.next("--what accounts")
            let crawled = ["bsky.app", "near.example", "far.example"]
            #expect(try reader.edges("crawl.graphml") == reader.world.follows(of: crawled))
            let accounts = try CSVTable(reader.file("accounts.csv")).rows.map {
                [$0["screenName"], $0["depth"], $0["list"]]
            }
            #expect(Set(accounts) == Set(crawled.enumerated().map { [$1, "\($0)", "read"] }))
            try reader.write(reader.page.blocks("sql").joined(), to: "query.sql")
            try reader.write(Self.runQuery, to: "query.py")
            #expect(try await reader.run("python3 query.py") == "bsky.app 0 1\nfar.example 2 1\nnear.example 1 1\n")
            try await reader.next("check accounts.csv")
            try reader.expect("answers.csv", has: crawled.map { _ in ["verdict": "dm", "followingsCount": "1"] })

            try await reader.next("--service space")
            try await eventually("the second crawl has ended") { try await reader.isIdle("space") }
            try await reader.run("dmcheck export --service space --format graphml > space.graphml")
            #expect(try reader.edges("space.graphml") == ["esa.int nature.com"])
            #expect(try await reader.next("--older-than 20d").contains("nothing is left"))
        }
    }

    /// SQLite understands the query for DuckDB, once the files are tables of their names.
    private static let runQuery = """
        from csv import reader
        from sqlite3 import connect
        database = connect(":memory:")
        for name in "follows.csv", "accounts.csv":
            headings, *rows = reader(open(name))
            database.execute(f"CREATE TABLE '{name}'({','.join(headings)})")
            database.executemany(f"INSERT INTO '{name}' VALUES({','.join('?' * len(headings))})", rows)
        for row in database.execute(open("query.sql").read()):
            print(*row)
        """

    @Test("volunteering")
    func volunteering() async throws {
        try await ManualReader.follow("Volunteering.md") { reader in
            try await reader.keepRunning("dmcheck start") { try await reader.succeeds("dmcheck counts") }
            try await reader.run(
                """
                dmcheck dataset add cluster/sample-list.csv --name people
                dmcheck users add --user ann --user zoe --mark
                export LINK="$(dmcheck invite create)"
                """)
            try await reader.nextUntilDone("--name ann") { try await reader.isAnswered() }
            try await reader.run("dmcheck dataset export people -o answers.csv")
            try reader.expect("answers.csv", has: reader.world.rows())

            try reader.write(reader.page.blocks("python").joined(), to: "check.py")
            try await reader.nextUntilDone("check.py") { try await reader.isIdle("dmcheck") }
            for (name, verdict) in ["ann": "dm", "zoe": "non_dm"] {
                #expect(
                    try await reader.json("users show \(name)")["verdicts"].array.map { $0["verdict"].string } == [
                        verdict
                    ])
            }
        }
    }

    @Test("a service of one's own lists its unmarked users, and its checker answers them (F7, N1)")
    func ownService() async throws {
        try await ManualReader.follow("Services.md") { reader in
            try await reader.keepRunning("dmcheck start") { try await reader.succeeds("dmcheck counts") }
            let listed = try await reader.next("--state unmarked")
            for line in reader.page.blocks("text").joined().split(separator: "\n") { #expect(listed.contains(line)) }
            try reader.write(reader.page.blocks("python").joined(), to: "groups.py")
            try await reader.next("groups.py")
            let rows = try CSVTable(reader.file("groups.csv")).rows.map { [$0["screenName"], $0["verdict"]] }
            #expect(Set(rows) == [["ann.example", "dm"], ["zoe.example", "non_dm"]])
        }
    }

    /// `test_client.py` runs the page's calls with `curl`, and compares their answers with those that it shows.
    @Test("the example client answers a whole dataset")
    func exampleClient() async throws {
        try await ManualReader.follow("FirstClient.md") { reader in
            reader.skipShellBlocks()
            try await reader.keepRunning("dmcheck start --playground --shards 1") {
                try await reader.succeeds("dmcheck counts")
            }
            try await reader.run(
                """
                dmcheck dataset add cluster/sample-list.csv --name people
                export URL="https://$DMCHECK_HTTP" CA=dmcheck-data/certs/ca.pem ID=7 SECRET="$(printf %043d 7)"
                """)
            try reader.write(reader.page.blocks("python").joined(), to: "client.py")
            try await reader.keepRunning("python3 client.py") { try await reader.isAnswered() }
            try await reader.run("dmcheck dataset export people -o answers.csv")
            let flags: [String] = SampleWorld.handles.map { $0 == nil ? "invalid" : "demo" }
            try reader.expect("answers.csv", has: flags.map { ["flags": $0] })
        }
    }
}

extension ManualReader {
    /// Runs the next block. Both its output and the output that the page shows must contain `excerpt`.
    fileprivate func next(_ words: String, prints excerpt: String) async throws {
        let output: String = try await next(words)
        let shown: String = page.blocks("text").joined()
        #expect(output.contains(excerpt))
        #expect(shown.contains(excerpt))
    }

    fileprivate func json(_ command: String) async throws -> JSON {
        try JSON(text: await run("dmcheck \(command) --json"))
    }

    /// Whether the dataset `people` exists, and none of its accounts waits.
    fileprivate func isAnswered() async throws -> Bool {
        let (status, output) = try await attempt("dmcheck dataset show people --json 2>/dev/null")
        return try status == 0 && JSON(text: output)["waiting"] == 0
    }

    fileprivate func isIdle(_ service: String) async throws -> Bool {
        let counts = try await json("counts --service \(service)")
        return [counts["pending"], counts["bucketed"], counts["leased"], counts["discovery"]["underWay"]]
            .allSatisfy { $0.isNull || $0 == 0 }
    }
}
