import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("check loses nothing that a person has typed, and offers nobody twice")
    struct SecondCampaignTests {
        @Test("-o keeps the old table only if it has typed cells that would be lost")
        func replaced() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                let (line, path): (String, String) = ("check --from me.example -o ~/mine.csv", world.path("mine.csv"))
                for _ in 1...2 { #expect(try await !world.run(line).said.contains("--update")) }
                for (heading, copy) in [("flags", "mine-before.csv"), ("reply", "mine-before-2.csv")] {
                    var table = try OwnersTable(path)
                    if heading == "flags" {
                        table[0, heading] = "doNotContact"
                    } else {
                        table.add(heading) { _ in "no" }
                    }
                    try table.save(to: path)
                    let old: [String] = Files.lines(path)
                    let said: String = try await world.run(line).said
                    #expect(Files.lines(world.path(copy)) == old)
                    #expect(said.contains("--update \(world.path(copy))"))
                    #expect(said.contains("offered again") == (heading == "flags"))
                }
                for _ in 1...2 { try await world.run("check ~/mine-before-2.csv -o ~/today.xlsx") }
                #expect(!FileManager.default.fileExists(atPath: world.path("today-before.xlsx")))
                #expect(try await world.run("check @me.example -o ~/today.xlsx").said.contains("today-before.xlsx"))
                try "who,accountID,verdict,checkedAt,reply\n@friend.example,did:plc:friend,dm,,later\n"
                    .write(toFile: path, atomically: true, encoding: .utf8)
                #expect(try await world.run(line).said.contains("mine-before-3.csv"))
                for word in ["refused", "doNotContact"] {
                    var table = try OwnersTable(path)
                    table[0, "flags"] = word
                    try table.save(to: path)
                    let said: String = try await world.run("check ~/mine.csv --not-contacted -o ~/next.csv").said
                    #expect(said.contains(#"such as "refused", have no effect (1 row)"#) == (word == "refused"))
                    #expect(said.contains(word == "refused" ? "next.csv, with 1 row" : "next.csv, with 0 rows"))
                    #expect(said.contains("If you never typed into it") == (word == "doNotContact"))
                }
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
                #expect(said.contains("1 row with the accountID of an earlier row") == !isMark)
                #expect(said.contains("search the table for did:plc:friend") == !isMark)
                #expect(said.contains(isMark ? "  1 row\n" : "  3 rows\n"))
            }
        }

        @Test("--not-contacted refuses to lose rows of its input, and to guess a formula's value")
        func refused() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                try "handle,contactedAt\nme.example,'=C2\n".write(
                    toFile: world.path("a.csv"), atomically: true, encoding: .utf8)
                for rest in ["~/a.csv -o ~/a.csv", "~/a.csv --like-input", "--from me.example --update ~/a.csv"] {
                    #expect(try await world.run("check \(rest) --not-contacted", status: 2).said.contains("rows"))
                }
                #expect(
                    try await world.run("check ~/a.csv --not-contacted", status: 1).said.contains("row 2 has a formula")
                )
                #expect(try await world.requests() == [])
            }
        }
    }
}
