import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("check refuses before any look-up what would lose her work")
    struct ReplacedFileTests {
        @Test("a repeated command replaces its own output, but not her records")
        func repeated() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                let (line, path): (String, String) = ("check --from me.example -o ~/mine.csv", world.path("mine.csv"))
                for _ in 1...2 { try await world.run(line) }
                var table = try OwnersTable(path)
                table.add("reply") { _ in "" }
                for reply in ["later", "in May"] {
                    table[0, "reply"] = reply
                    try table.save(to: path)
                    try await world.run("check ~/mine.csv --only dm,non_dm -o ~/next.xlsx")
                }
                let old: [String] = Files.lines(path)
                _ = try await world.requests()
                for (refused, cause) in [
                    (line, "--update \(path)"), ("check @me.example -o ~/mine.csv", #"the column "reply""#),
                    ("check @me.example --ask followings --graph ~/mine.csv", "it is no graph"),
                    ("check ~/mine.csv --ask followings --graph ~/g.graphml --columns rely", "some of"),
                    ("check --from me.example --except ~/mine.csv ~/next.xlsx", "--except takes one value"),
                    ("check --from me.example,p1.example --except ~/mine.csv ~/next.xlsx", "--except takes one value"),
                    ("check --from me.example --not-contacted", "have no records"),
                ] {
                    let said: String = try await world.run(refused, status: 2).said
                    #expect(said.contains(cause), "\(said)")
                }
                #expect(try await world.requests() == [])
                #expect(Files.lines(path) == old)
                try await world.run("check @me.example -o ~/next.xlsx")
                try await world.run(line + " --force")
                #expect(!Files.lines(path).joined().contains("in May"))
            }
        }
    }
}
