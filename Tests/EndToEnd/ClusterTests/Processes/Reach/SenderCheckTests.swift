import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("check tells whom the senders can write to")
    struct SenderCheckTests {
        @Test("a file equals the truth, for one sender and for two, and again a month later", arguments: 1...3)
        func file(seed: Int) async throws {
            try await RandomWorld.with(seed: seed, accounts: 150) { world in
                try await world.writePeople()
                let one = try await world.run("check ~/people.csv --from @Me.example --json").rows
                #expect(one.count == 154)
                #expect(try await world.wrongRows(one, from: "did:plc:me") == [])
                #expect(Set(one.map { $0["why"] }).count == 8)
                let both = "did:plc:friend,bsky.app/profile/me.example"
                try await world.run("check ~/people.csv --from \(both) -o ~/answers.csv")
                try await world.steer("/month")
                try await world.steer("/set?actor=did:plc:me&handle=renamed.example")
                let later = try await world.run("check ~/answers.csv --from did:plc:friend,renamed.example --json").rows
                #expect(later.count == 154)
                #expect(try await world.wrongRows(later, from: "did:plc:friend,did:plc:me") == [])
            }
        }

        @Test("2,000 followers take at most 30 requests, and the summary leads with the count")
        func ownFollowers() async throws {
            try await RandomWorld.with(seed: 4, accounts: 3100) { world in
                let followers = try await world.truth(from: "did:plc:me").values.filter { $0["isFollower"] == true }
                let (rows, _) = try await world.run("check --from me.example --json")
                #expect(Set(rows.map { $0["accountID"] }) == Set(followers.map { $0["accountID"] }))
                #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
                #expect(followers.count > 1700)
                #expect(try await world.requests().count <= 30)
                let open = followers.count { $0["canWrite"] == "yes" }
                let said = try await world.run("check --from me.example --only canWrite -o ~/open.ndjson").said
                #expect(said.contains("You can write to \(open) of \(followers.count) accounts"))
                #expect(Files.lines(world.path("open.ndjson")).count == open)
            }
        }

        @Test("under --max-age the verdicts stay, and the ties are read anew")
        func maxAge() async throws {
            try await RandomWorld.with(seed: 5, accounts: 40) { world in
                let first = try await world.run("check --from me.example -o ~/mine.csv --json").rows
                #expect(first.first?["byCanWrite"]["yes"].int ?? 0 > 0)
                let follower = try #require(
                    try await world.truth(from: "did:plc:me").values.first { $0["why"] == "followsYou" })
                try await world.steer("/set?actor=\(follower["accountID"].string ?? "")&unfollows=me.example")
                _ = try await world.requests()
                let rows = try await world.run("check ~/mine.csv --from me.example --max-age 1d --json").rows
                #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
                #expect(try await world.requests().count { $0.contains("getProfiles") } == 1)
            }
        }

        @Test("a sender that cannot write is an error before any other look-up")
        func badSender() async throws {
            try await RandomWorld.with(seed: 6, accounts: 5) { world in
                try await world.writePeople()
                try await world.steer("/set?actor=friend.example&is_hidden=true")
                for (sender, reason) in [("nobody.example", "does not exist"), ("friend.example", "has opted out")] {
                    let said = try await world.run("check ~/people.csv --from me.example,\(sender)", status: 1).said
                    #expect(said.contains("\(sender) \(reason)"))
                }
                #expect(try await !world.requests().contains { $0.contains("p1") || $0.contains("p2") })
                for line in [
                    "--from me.example,friend.example", "~/people.csv --only canWrite", "~/people.csv --from me",
                ] {
                    try await world.run("check \(line)", status: 2)
                }
            }
        }

        @Test("a tie that cannot be read is never a no, and the next run reads all ties anew")
        func failure() async throws {
            try await RandomWorld.with(seed: 7, accounts: 60) { world in
                // With so many follows, the ties take fewer requests.
                try await world.steer("/set?actor=me.example&follows_count=2000")
                try await world.steer("/fail?text=others=did:plc:friend%26")
                let rows = try await world.run("check --from me.example --json", status: 1).rows
                let failed = rows.filter { $0.flags.contains("failed") }
                #expect(failed.map { $0["accountID"] } == ["did:plc:friend"])
                #expect(RandomWorld.columns.allSatisfy { failed.first?[$0].string ?? "" == "" })
                #expect(try await world.wrongRows(rows, from: "did:plc:me").count == 1)
                try await world.steer("/fail")
                let open = try #require(rows.first { $0["why"] == "followsYou" })
                try await world.steer("/set?actor=\(open["accountID"].string ?? "")&unfollows=me.example")
                let again = try await world.run("check --from me.example --json").rows
                #expect(try await world.wrongRows(again, from: "did:plc:me") == [])
            }
        }

        @Test("a check of a file that was killed goes on with the ties that are missing")
        func interrupted() async throws {
            try await RandomWorld.with(seed: 8, accounts: 1300) { world in
                try await world.writePeople()
                try await world.steer("/hang?after=27")
                let first = try world.start("check ~/people.csv --from me.example --json")
                var asked = 0
                // Two leases of up to ten requests are under way at a time, so eight requests of 30 ties are reported.
                try await eventually(within: .seconds(120), "some ties are read") {
                    asked += try await world.requests().count { $0.contains("getRelationships") }
                    return asked > 27
                }
                first.signal(SIGKILL)
                _ = await first.ended()
                try await world.steer("/hang")
                _ = try await world.requests()
                let rows = try await world.run("check ~/people.csv --from me.example --json").rows
                #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
                let needed = rows.count { $0["followsYou"] != "" }
                let repeated = try await world.requests().joined().ranges(of: "others=").count
                #expect(repeated <= needed - 200)
            }
        }

        @Test("on X the sender is the owner of the token, and a row that is not looked up keeps its answer")
        func onX() async throws {
            try await RandomWorld.with(seed: 1, accounts: 1) { world in
                let settings = ["ann": "all", "bob": "friend", "cy": "none"]
                let accounts = settings.map { #"{"handle":"\#($0)","did":"","setting":"\#($1)","follows":[]}"# }
                let files = [
                    "x.json": "[\(accounts.joined(separator: ","))]", "x.csv": "Twitter\n@ann\n@bob\n@cy\n",
                    "token": "secret",
                ]
                for (name, text) in files {
                    #expect(
                        FileManager.default.createFile(
                            atPath: world.path(name), contents: Data(text.utf8), attributes: [.posixPermissions: 0o600])
                    )
                }
                let port = try Ports.freeBase(for: 1) + 10
                let script = URL(filePath: #filePath).appending(path: "../../../../../Tools/StandIns/bluesky.py")
                    .standardized.path
                let standIn = try ChildProcess(
                    ["python3", script, world.path("x.json"), "\(port)"], output: .file(world.path("asked")))
                defer { standIn.kill() }
                try await eventually("the stand-in listens") { Ports.inUse.contains(port) }
                var world = world
                world.cluster = ["DMCHECK_X_URL": "http://127.0.0.1:\(port)"]
                let options = "--checker-token-file ~/token --limit 9"
                #expect(try await world.run("check ~/x.csv --from @you \(options)", status: 2).said.contains("@me"))
                try await world.run("check ~/x.csv --from @Me \(options) -o ~/answers.csv")
                let rows = try await world.run("check ~/answers.csv --from me \(options) --max-age 1d --json").rows
                #expect(
                    rows.map { row in RandomWorld.columns.map { row[$0].string ?? "" }.joined(separator: ",") }
                        == ["yes,open,me,no,no", "yes,followsYou,me,yes,no", "no,closed,,no,no"])
                #expect(Files.lines(world.path("asked")).count { !$0.contains("/users/me") } == 1)
            }
        }
    }
}
