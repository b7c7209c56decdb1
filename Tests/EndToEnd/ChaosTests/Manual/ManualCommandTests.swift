import Foundation
import TestConditions
import TestSupport
import Testing

@Suite("The commands of the README and the manual give the right answers, as they are written", .needsRealNodes)
struct ManualCommandTests {
    @Test("from a spreadsheet to its answers, and then to three nodes")
    func readme() async throws {
        try await ManualReader.follow("README.md") { reader in
            try await reader.next("Scripts/check")
            try reader.expect("answers.csv", has: reader.world.rows())

            let picture = reader.page.prose.drop { !$0.hasPrefix("| account") }.prefix { !$0.isEmpty }.map {
                $0.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) }
            }
            let answers = try CSVTable(reader.file("followers.csv")).rows.map { row in picture[0].map { row[$0] ?? "?" }
            }
            #expect(picture.count > 2)
            #expect(Array(picture.dropFirst(2)) == answers)

            try await reader.nextUntilDone("start --open") {
                _ = try await reader.succeeds("dmcheck dataset add cluster/sample-list.csv --name people")
                guard try await reader.isAnswered() else { return false }
                #expect(try await reader.json("settings show")["enrollment"] == "invite")
                return try await reader.succeeds("dmcheck dataset export people -o alone.csv")
            }
            try reader.expect("alone.csv", has: reader.world.rows())

            try await reader.nextUntilDone("cluster-up 3") { try await reader.isAnswered() }
            try await reader.next("kill-node")
            try reader.expect("people.csv", has: reader.world.rows())
        }
    }

    @Test("whom you can write to")
    func writing() async throws {
        try await ManualReader.follow("Writing.md") { reader in
            try await reader.next("--only canWrite")
            try reader.expect("followers.csv", has: ["yes", "yes", "no"].map { ["canWrite": $0] })
            try reader.expect("today.csv", has: reader.world.rows().filter { $0["verdict"] == "dm" })
            try await reader.next("--update")
            try reader.expect("followers.csv", has: ["yes", "yes", "no"].map { ["canWrite": $0] })
            try await reader.keepRunning("dmcheck start --work") { try await reader.succeeds("dmcheck counts") }
            try await reader.next("dataset add")
            try await eventually("the followers are checked") {
                try await reader.json("dataset show followers")["waiting"] == 0
            }
            try await reader.next("dataset note")
            try reader.expect(
                "open.csv",
                has: [["account": "ann.example", "note": "asked about May"], ["account": "bo.example", "note": ""]])
            try await reader.next("--do-not-contact")
            try reader.expect("next.csv", has: [["account": "bo.example"]])
            try reader.expect("marked.csv", has: [["account": "cy.example"]])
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

            try await reader.next("users delete")
            let remaining = try reader.world.rows().filter { $0["Bluesky"] != "@esa.int" }
            try reader.expect("remaining.csv", has: remaining)
            #expect(try await !reader.run("dmcheck dataset graph people").contains("esa.int"))

            try reader.turn(to: "Crawling.md")
            try await reader.next("maxDepth=1")
            try await eventually("the crawl has ended") { try await reader.isIdle("followings-bluesky") }
            try await reader.next("--what follows")
            let crawled = SampleWorld.handles + ["bsky.app", "near.example"]
            let follows = reader.world.follows(of: crawled).filter { !$0.contains("esa.int") }
            #expect(try reader.edges("crawl.graphml") == follows)

            try reader.turn(to: "Trust.md")
            try await reader.next("trust=sampled")
            let client = try #require(try await reader.json("client list")["items"].array.first?["id"].string)
            #expect(try await reader.next("users origin").contains(client))
            try await reader.run("export ID=\(client)")
            try await reader.next("client revert")
            try reader.expect("reverted.csv", has: remaining.map { ["Name": $0["Name"] ?? "", "verdict": ""] })
        }
    }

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
}

extension ManualReader {
    fileprivate func json(_ command: String) async throws -> JSON {
        try JSON(text: await run("dmcheck \(command) --json"))
    }

    /// Whether the dataset `people` exists, and none of its accounts waits.
    fileprivate func isAnswered() async throws -> Bool {
        try await succeeds("dmcheck dataset show people --json | grep -E '\"waiting\":0[,}]'")
    }

    fileprivate func isIdle(_ service: String) async throws -> Bool {
        let counts = try await json("counts --service \(service)")
        return [counts["pending"], counts["bucketed"], counts["leased"], counts["discovery"]["underWay"]]
            .allSatisfy { $0.isNull || $0 == 0 }
    }
}
