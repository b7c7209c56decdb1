import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("--except leaves out every account that it is given, or refuses")
    struct ExceptTests {
        private static let list = "https://bsky.app/profile/me.example/lists/members"
        private static let onX = "--checker-token-file ~/token --limit 20"

        /// In `text`, " / " separates the lines.
        private static func write(_ text: String, to name: String = "asked.csv", in world: RandomWorld) throws {
            try (text.replacing(" / ", with: "\n") + "\n").write(
                toFile: world.path(name), atomically: true, encoding: .utf8)
        }

        @Test("a file with an account that would be missed is refused before any request")
        func refused() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                for (text, row) in [
                    ("Name,Twitter,Himmel / A,@ann,@p1.example", 2), ("Twitter,Other / @ann,p1.example", 2),
                    ("Bluesky,Refused / p2.example,p1.example", 2),
                    ("Twitter,Bluesky,Bluesky 2 / @ann,p1.example,p2.example", 2),
                    ("Name,Bluesky,Note / A,p1.example, / p2.example,,", 3), ("Twitter / bo / ann (asked)", 3),
                    ("Bluesky / p1.example / p2.example/p3.example", 3),
                    ("Bluesky / p1.example / \(Self.list)", 3), ("Bluesky / p1.example / p2 / p3.example", 3),
                ] {
                    try Self.write(text, in: world)
                    let said = try await world.run("check @p1.example --except ~/asked.csv", status: 1).said
                    #expect(said.contains("asked.csv: row \(row) "), "\(text)")
                }
                #expect(try await world.requests() == [])
            }
        }

        @Test("rows without headings, rows of another table and accounts in remarks are left out")
        func looseRows() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                let headings =
                    "account,displayName,bio,accountID,currentName,verdict,via,checkedAt,flags / "
                    + "bo.example,Bo,,did:plc:bo,bo.example,dm,friend.example,2026-01-01T00:00:00.000Z, / "
                let answers = "did:plc:me,old.example,dm,friend.example,2026-01-01T00:00:00.000Z,"
                for text in [
                    "old.example,Me,,\(answers)", headings + "My Name,Post,old.example,\(answers)",
                    headings + "post.example,old.example,\(answers)",
                    "Bluesky,Webinar / bo.example, / none yet,asked as me.example.",
                ] {
                    try Self.write(text, in: world)
                    let rows = try await world.run("check @me.example @friend.example --except ~/asked.csv --json").rows
                    #expect(rows.map { $0["account"] } == ["friend.example"], "\(text)")
                }
                try Self.write(headings + "old.example,\(answers)", in: world)
                let shifted: String = try await world.run("check @me.example --except ~/asked.csv").said
                #expect(shifted.contains("1 of its 2 accounts. 1 matched nobody"))
                try Self.write("old.example,Me,,\(answers) / ann", in: world)
                let said = try await world.run("check @me.example --except ~/asked.csv", status: 1).said
                #expect(said.contains("row of headings"))
            }
        }

        @Test("the summary tells of names that match nobody, and of an empty result")
        func summary() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try Self.write("Bluesky / friend.example / typo.example / typo.example", in: world)
                let said = try await world.run("check --from me.example --except ~/asked.csv").said
                #expect(said.contains("left out 1 of its 2 accounts. 1 matched nobody"))
                #expect(said.contains(#"the first is "typo.example""#))
                #expect(said.contains("Nobody remains"))
            }
        }

        @Test("titles, totals, notes and web sites are harmless")
        func harmless() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                for text in [
                    "Asked in May /  / Name,Bluesky / A,me.example / B,none / C,none yet / Total,3",
                    "Bluesky,Website,Email / me.example,friend.example,a@friend.example / ,friend.example,",
                    "account,bio,groups,via,note / me.example" + String(repeating: ",@friend.example", count: 4),
                    "Twitter,Bluesky / ,me.example", "Bluesky,Note / me.example,@friend.example",
                ] {
                    try Self.write(text, in: world)
                    let rows = try await world.run("check @me.example @friend.example --except ~/asked.csv --json").rows
                    #expect(rows.map { $0["account"] } == ["friend.example"], "\(text)")
                }
            }
        }

        @Test("an exclusion that can leave nobody out is refused")
        func nobody() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try Self.write("account / friend", in: world)
                try Self.write("Name,Bluesky", to: "empty.csv", in: world)
                for (value, cause) in [
                    ("~/empty.csv", "no account on Bluesky"),
                    ("~/asked.csv", "no account on Bluesky"), ("@friend", "is an account on X"),
                    ("@freind.example", "no such account"),
                ] {
                    #expect(
                        try await world.run("check @friend.example --except \(value)", status: 1).said.contains(cause))
                }
            }
        }

        @Test(
            "on X a word that may be an account is left out", arguments: ["Twitter / @p1 / me / @p2", "me / @p1 / @p2"])
        func words(text: String) async throws {
            try await RandomWorld.with(seed: 1, accounts: 2, onX: true) { world in
                try Self.write(text, in: world)
                let rows = try await world.run("check @me @friend @p1 --except ~/asked.csv \(Self.onX) --json").rows
                #expect(rows.map { $0["currentName"] } == ["friend"])
            }
        }

        @Test("a rounded id is refused unless a name settles whom it means")
        func roundedIDs() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                let answers = "ann,1134030472427835393,ann,dm,2020-01-01T00:00:00Z,"
                try Self.write(
                    "Twitter,accountID,currentName,verdict,checkedAt,flags / \(answers)", to: "people.csv", in: world)
                let line = "check ~/people.csv --max-age 9999d --except ~/asked.csv --json"
                for text in ["Twitter,user_id / former,1.13403E+18", "Twitter,user_id / bo,1.2E+18 / ,1.5E+18"] {
                    try Self.write(text, in: world)
                    #expect(try await world.run(line, status: 1).said.contains("has the rounded id"), "\(text)")
                }
                try Self.write("Twitter,user_id / ann,1.13403E+18 / bo,1.2E+18", in: world)
                #expect(try await world.run(line).rows == [])
                // A whole number may be no id of X at all.
                try Self.write("Twitter,user_id / ann,70012 / bo,70013", in: world)
                #expect(try await world.run(line).rows == [])
            }
        }

        @Test("an account that only its look-up shows to be excluded is not in the graph")
        func graph() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try "did:plc:friend\n".write(toFile: world.path("x.csv"), atomically: true, encoding: .utf8)
                try await world.run(
                    "check @me.example @friend.example --except ~/x.csv --ask followings --graph ~/g.graphml --within")
                let graph = Files.lines(world.path("g.graphml")).joined()
                #expect(graph.contains("me.example"))
                #expect(!graph.contains("friend.example"))
            }
        }

        @Test("a list on X is not read for a file that cannot be checked, or that has no account there")
        func fileFirst() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try Self.write("Bluesky / me.example", to: "people.csv", in: world)
                let except = "--except x.com/i/lists/1 \(Self.onX)"
                #expect(try await world.run("check ~/no.csv \(except)", status: 1).said.contains("no.csv"))
                #expect(
                    try await world.run("check ~/people.csv --column No \(except)", status: 1).said.contains("column"))
                #expect(try await world.run("check ~/people.csv \(except)").said.contains("is not read"))
            }
        }

        @Test("of a group, a small gap is noted and a large one refused, and an opted-out member is left out")
        func group() async throws {
            try await RandomWorld.with(seed: 1, accounts: 24) { world in
                for number in 1...24 { try await world.steer("/set?actor=did:plc:p\(number)&status=active") }
                let members = try await world.members(of: nil)
                let id = try #require(members.first?.string)
                try await world.steer("/set?actor=\(id)&is_hidden=true")
                try Self.write("Bluesky / \(id)", to: "people.csv", in: world)
                let line = "check ~/people.csv --except \(Self.list)"
                #expect(try await world.run(line + " --json").rows == [])
                try await world.steer("/end?after=\(members.count - 1)")
                #expect(try await world.run(line).said.contains("1 more are counted but not listed"))
                for listed in [0, 2] {
                    try await world.steer("/end?after=\(listed)")
                    #expect(try await world.run(line, status: 1).said.contains("gave only \(listed) of"))
                }
            }
        }
    }
}
