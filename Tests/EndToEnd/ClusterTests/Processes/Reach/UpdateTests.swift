import Foundation
import LocalCluster
import Packing
import TestSupport
import Testing

extension RealNodes {
    @Suite("check --update keeps a table of a group current")
    struct UpdateTests {
        private static func ids(_ rows: [JSON], flagged flag: String) -> Set<JSON> {
            Set(rows.filter { $0.flags.contains(flag) }.map { $0["accountID"] })
        }

        private static func followers(in world: RandomWorld) async throws -> Set<JSON> {
            Set(try await world.truth(from: "did:plc:me").filter { $0.value["isFollower"] == true }.keys)
        }

        @Test("over three months, the rows stay, and new, left and every answer are true", arguments: 1...2)
        func months(seed: Int) async throws {
            try await RandomWorld.with(seed: seed, accounts: 300) { world in
                try await world.run("check --from me.example -o ~/mine.ndjson")
                var before = world.rows(of: "mine.ndjson")
                for _ in 1...3 {
                    try await world.steer("/month")
                    _ = try await world.requests()
                    try await world.run("check --from me.example --update ~/mine.ndjson")
                    let asked = try await world.requests().filter { $0.contains("getProfiles") }
                    let rows = world.rows(of: "mine.ndjson")
                    let (truth, group) = (
                        try await world.truth(from: "did:plc:me"), try await Self.followers(in: world)
                    )
                    let had = Set(before.map { $0["accountID"] })
                    #expect(rows.prefix(before.count).map { $0["account"] } == before.map { $0["account"] })
                    #expect(rows.count == had.union(group).count)
                    #expect(Self.ids(rows, flagged: "new") == group.subtracting(had))
                    let left = had.subtracting(group).filter { truth[$0]?["isShown"] == true }
                    #expect(Self.ids(rows, flagged: "left") == left)
                    #expect(!left.isEmpty)
                    #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
                    // The sender is looked up too.
                    #expect(asked.joined().ranges(of: "actors=").count == had.subtracting(group).count + 1)
                    for (old, new) in zip(before, rows) where old["verdict"] != new["verdict"] {
                        #expect(new["previousVerdict"] == old["verdict"])
                    }
                    before = rows
                }
            }
        }

        @Test(
            "a workbook and a CSV are updated too, and under --max-age an account that is gone has not left",
            arguments: ["xlsx", "csv"])
        func formats(ending: String) async throws {
            try await RandomWorld.with(seed: 3, accounts: 80) { world in
                try await world.run("check --from me.example -o ~/mine.\(ending)")
                let had = try await Self.followers(in: world)
                try await world.steer("/month")
                try await world.run("check --from me.example --update ~/mine.\(ending) --max-age 1d")
                let rows = try await world.run("check ~/mine.\(ending) --from me.example --max-age 1d --json").rows
                let group = try await Self.followers(in: world)
                #expect(rows.count == had.union(group).count)
                #expect(Self.ids(rows, flagged: "new") == group.subtracting(had))
                let shown = try await world.truth(from: "did:plc:me").filter { $0.value["isShown"] == true }.keys
                #expect(Self.ids(rows, flagged: "left") == had.subtracting(group).intersection(shown))
                #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
            }
        }

        @Test("a row that the owner has typed is checked, and is added and never left unless it is a member")
        func typed() async throws {
            try await RandomWorld.with(seed: 4, accounts: 60) { world in
                let shown = try await world.truth(from: "did:plc:me").values.filter {
                    $0["isShown"] == true && $0["accountID"].string?.hasPrefix("did:plc:p") == true
                }
                let others = shown.filter { $0["isFollower"] == false && $0["why"] != "blocked" }
                let (stranger, joiner) = (try #require(others.first), try #require(others.dropFirst().first))
                try await world.run("check --from me.example -o ~/mine.ndjson")
                let typed = [stranger, joiner].map { #"{"account":"\#($0["handle"].string ?? "")"}"# }
                let lines = Files.lines(world.path("mine.ndjson")) + typed
                try lines.joined(separator: "\n").write(
                    toFile: world.path("mine.ndjson"), atomically: true, encoding: .utf8)
                try await world.steer("/set?actor=\(joiner["handle"].string ?? "")&follows=me.example")
                let isMember = try await Self.followers(in: world).contains(joiner["accountID"])
                for _ in 1...2 {
                    try await world.run("check --from me.example --update ~/mine.ndjson")
                    let rows = world.rows(of: "mine.ndjson")
                    #expect(rows.count == lines.count)
                    #expect(rows.suffix(2).map { $0.flags.contains("added") } == [true, !isMember])
                    #expect(Self.ids(rows, flagged: "left").isEmpty)
                    #expect(Self.ids(rows, flagged: "new").isEmpty)
                    #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
                }
            }
        }

        @Test("a typed row that a plain check has answered is added, and not left")
        func typedAndChecked() async throws {
            try await RandomWorld.with(seed: 6, accounts: 10) { world in
                try await world.steer("/set?actor=friend.example&unfollows=me.example")
                try await world.run("check --from me.example -o ~/mine.ndjson")
                try (Files.lines(world.path("mine.ndjson")) + [#"{"account":"friend.example"}"#])
                    .joined(separator: "\n").write(toFile: world.path("mine.ndjson"), atomically: true, encoding: .utf8)
                try await world.run("check ~/mine.ndjson --from me.example -o ~/mine.ndjson")
                try await world.run("check --from me.example --update ~/mine.ndjson")
                let rows = world.rows(of: "mine.ndjson")
                #expect(Self.ids(rows, flagged: "added") == ["did:plc:friend"])
                #expect(Self.ids(rows, flagged: "left").isEmpty)
            }
        }

        @Test(
            "when a list of followers ends a little early, only those who do not follow have left",
            arguments: ["--from me.example", "https://bsky.app/profile/me.example/followers"])
        func silentEnd(group: String) async throws {
            try await RandomWorld.with(seed: 6, accounts: 100) { world in
                try await world.run("check \(group) -o ~/mine.ndjson")
                try await world.steer("/set?actor=friend.example&unfollows=me.example")
                try await world.steer("/end?after=\(Self.followers(in: world).count - 1)")
                try await world.run("check \(group) --update ~/mine.ndjson")
                #expect(Self.ids(world.rows(of: "mine.ndjson"), flagged: "left") == ["did:plc:friend"])
            }
        }

        @Test("an update that is cut short adds its new members, and warns that the next one clears their flag")
        func cutShort() async throws {
            try await RandomWorld.with(seed: 6, accounts: 100) { world in
                try await world.steer("/set?actor=friend.example&unfollows=me.example")
                try await world.run("check --from me.example -o ~/mine.ndjson")
                try await world.steer("/set?actor=friend.example&follows=me.example")
                try await world.steer("/end?after=30")
                let said = try await world.run("check --from me.example --update ~/mine.ndjson", status: 1).said
                #expect(said.contains("another --update would clear the flag new, so copy"))
                let rows = world.rows(of: "mine.ndjson")
                #expect(Self.ids(rows, flagged: "new") == ["did:plc:friend"])
                #expect(Self.ids(rows, flagged: "left").isEmpty)
            }
        }

        @Test(
            "a follower whose follow has ended has left, even if the reading is cut short",
            arguments: ["", " --max-age 30d"])
        func leftUnseen(option: String) async throws {
            try await RandomWorld.with(seed: 6, accounts: 60) { world in
                try await world.run("check --from me.example -o ~/mine.ndjson")
                try await world.steer("/set?actor=friend.example&unfollows=me.example")
                try await world.steer("/end?after=10")
                try await world.run("check --from me.example --update ~/mine.ndjson" + option, status: 1)
                #expect(Self.ids(world.rows(of: "mine.ndjson"), flagged: "left") == ["did:plc:friend"])
            }
        }

        @Test("with --force, everybody has left a group that is whole and empty")
        func empty() async throws {
            try await RandomWorld.with(seed: 6, accounts: 0) { world in
                try await world.run("check --from me.example -o ~/mine.ndjson")
                try await world.steer("/set?actor=friend.example&unfollows=me.example")
                #expect(try await world.run("check --from me.example", status: 1).said.contains("has no members"))
                let update = "check --from me.example --update ~/mine.ndjson"
                #expect(try await world.run(update, status: 1).said.contains("--force"))
                try await world.run("\(update) --force")
                #expect(Self.ids(world.rows(of: "mine.ndjson"), flagged: "left") == ["did:plc:friend"])
            }
        }

        @Test("an Excel table with a spilled formula far below it is refused before any request")
        func spillBelowTable() async throws {
            func row(_ texts: [String]) -> String {
                "<row>" + texts.map { #"<c t="str"><v>\#($0)</v></c>"# }.joined() + "</row>"
            }
            let rows =
                row(["handle", "accountID", "currentName", "verdict", "checkedAt", "flags"]) + row(["friend.example"])
                + #"<row r="400"><c r="D400" t="str"><f t="array" ref="D400:D402">UNIQUE(D2:D9)</f><v>dm</v></c></row>"#
            let tables = #"<tableParts><tablePart r:id="t"/></tableParts>"#
            let workbook = Packing.zip([
                "xl/workbook.xml": #"<workbook><sheet name="P" r:id="a"/></workbook>"#,
                "xl/_rels/workbook.xml.rels": #"<R><Relationship Id="a" Type="/worksheet" Target="a.xml"/></R>"#,
                "xl/a.xml": "<worksheet><sheetData>\(rows)</sheetData>\(tables)</worksheet>",
                "xl/_rels/a.xml.rels": #"<R><Relationship Id="t" Type="/table" Target="t.xml"/></R>"#,
                "xl/t.xml": #"<table ref="A1:F2"><tableColumns><tableColumn id="6"/></tableColumns></table>"#,
            ])
            try await RandomWorld.with(seed: 5, accounts: 20) { world in
                try Data(workbook).write(to: URL(filePath: world.path("mine.xlsx")))
                let said = try await world.run("check --from me.example --update ~/mine.xlsx", status: 2).said
                #expect(said.contains("D400:D402"))
                #expect(try await world.requests().isEmpty)
            }
        }

        @Test("what would lose or mix answers is refused, and the table stays")
        func refused() async throws {
            try await RandomWorld.with(seed: 5, accounts: 100) { world in
                try await world.writePeople()
                try await world.run("check @friend.example --from me.example --ask followings -o ~/one.csv")
                let saved = Files.lines(world.path("one.csv"))
                let usual = "--from me.example --ask followings --update ~/one.csv"
                _ = try await world.requests()
                for (line, words) in [
                    ("--from me.example --update ~/one.csv", "--ask dm,followings"),
                    ("https://bsky.app/profile/me.example/followers --update ~/one.csv", "--from"),
                    ("--from me.example --update ~/people.csv", "no such columns"),
                    ("\(usual) --only dm", "--only"), ("\(usual) -o ~/other.csv", "-o"),
                    ("~/people.csv \(usual)", "address of a group"),
                ] {
                    #expect(try await world.run("check \(line)", status: 2).said.contains(words), "\(line)")
                }
                #expect(try await world.requests().isEmpty)
                #expect(Files.lines(world.path("one.csv")) == saved)
                // A group that has only grown needs no --force.
                try await world.run("check \(usual)")
                #expect(try await Files.lines(world.path("one.csv")).count == Self.followers(in: world).count + 1)
            }
        }
    }
}
