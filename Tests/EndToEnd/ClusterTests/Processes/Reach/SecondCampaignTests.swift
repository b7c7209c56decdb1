import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("check offers nobody twice, and nobody who has refused")
    struct SecondCampaignTests {
        private static func write(_ text: String, in world: RandomWorld) throws {
            try text.write(toFile: world.path("a.csv"), atomically: true, encoding: .utf8)
        }

        @Test("a work list has each account once, and no answer that is unsure")
        func workList() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                let flags = ["", "unconfirmed", "disputed", "demo", "conditional", ""]
                let rows = flags.enumerated().map { number, flag in
                    "p\(number % 5),\(1_000_100 + 100 * (number % 5)),p\(number % 5),dm,2020-01-01T00:00:00Z,\(flag),\n"
                }
                try Self.write(
                    "Twitter,accountID,currentName,verdict,checkedAt,flags,contacted\n" + rows.joined(), in: world)
                // Without a token, the rows keep their answers. A made-up one counts as missing.
                let run = try await world.run(
                    "check ~/a.csv --max-age 9999d --only dm --not-contacted --json", status: 1)
                #expect(run.rows.map { $0["Twitter"] } == ["p0"])
                for flag in flags.filter({ !$0.isEmpty }) {
                    #expect(run.said.contains(try Regex(#""flaggedLeftOut":\{[^}]*"\#(flag)":1"#)), "\(flag)")
                }
                #expect(run.said.contains(#""repeatedLeftOut":1"#))
            }
        }

        @Test("ids that mostly belong to other names are doubtful, unless --id-column names their column")
        func idsOfOthers() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try Self.write("handle,did\nann.example,did:plc:friend\nbo.example,did:plc:me\n", in: world)
                let run = try await world.run("check ~/a.csv --only dm,non_dm --json")
                #expect(run.rows == [])
                #expect(run.said.contains(#""doubtfulLeftOut":2"#))
                let said: String = try await world.run("check ~/a.csv --from friend.example --only canWrite").said
                #expect(said.contains("You can write to 0 of") && said.contains("the file has none"))
                #expect(try await world.run("check ~/a.csv --only dm,non_dm --id-column did --json").rows.count == 2)
            }
        }

        @Test(
            "--not-contacted leaves out every row of a contacted account",
            arguments: ["2026-05-01,", ",contactedElsewhere", ",doNotContact"])
        func notContacted(cells: String) async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try "handle,contactedAt,flags\ndid:plc:friend,,\nfriend.example,\(cells)\nme.example,NA,\n"
                    .write(toFile: world.path("a.csv"), atomically: true, encoding: .utf8)
                let isMark: Bool = cells.hasSuffix("doNotContact")
                let run = try await world.run("check ~/a.csv --not-contacted --json")
                #expect(run.rows.map { $0["handle"] } == ["me.example"])
                #expect(run.said.contains(isMark ? #""doNotContactLeftOut":2"# : #""contactedLeftOut":2"#))
                let said: String = try await world.run("check ~/a.csv --only dm,non_dm").said
                #expect(said.contains("2 rows of the table were already contacted") == !isMark)
                #expect(said.contains("1 row of the table was about the account of an earlier row") == !isMark)
                #expect(said.contains(isMark ? "  1 row\n" : "  3 rows\n"))
            }
        }

        @Test("a work list refuses to lose rows of its input, and to guess what a cell means")
        func refused() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try "handle,contactedAt\nme.example,'=C2\n".write(
                    toFile: world.path("a.csv"), atomically: true, encoding: .utf8)
                for rest in ["~/a.csv -o ~/a.csv", "~/a.csv --like-input", "--from me.example --update ~/a.csv"] {
                    #expect(try await world.run("check \(rest) --not-contacted", status: 2).said.contains("rows"))
                }
                for (text, option, cause) in [
                    ("handle,contactedAt\nme.example,'=C2\n", "--not-contacted", "row 2 has a formula"),
                    ("handle,doNotContact\nme.example,'=C2\n", "--only dm", "row 2 has a formula"),
                    ("handle,doNotContact\nme.example,not yet\n", "--ask dm", "is not yes, no or a date"),
                    ("handle,Don't DM\nme.example,t\n", "--only dm", #" --only dm --refused 'Don'\''t DM'"#),
                    ("handle,Messaged\nme.example,yes\n", "--not-contacted", "a.csv --contacted-column none"),
                    ("handle,Asked,doNotContact\nme.example,ja,x\n", "--not-contacted", "has no column contactedAt"),
                    ("handle,flags\nme.example,\nme.example (old),doNotContact\n", "--only dm", "nobody in row 3"),
                ] {
                    try Self.write(text, in: world)
                    #expect(try await world.run("check ~/a.csv \(option)", status: 1).said.contains(cause))
                }
                #expect(try await world.requests() == [])
            }
        }
    }
}
