import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("check takes several groups as one list, and leaves accounts out")
    struct SeveralGroupsCheckTests {
        private static let me = "https://bsky.app/profile/me.example"
        private static let followers = "\(me)/followers", list = "\(me)/lists/members", post = "\(me)/post/news"
        private static let likes = "\(post)/liked-by"

        /// The members of a group that may be shown, in its order.
        private static func shown(_ query: String, in world: RandomWorld) async throws -> [JSON] {
            let truth = try await world.truth(from: "did:plc:me")
            return try await world.steer("/members?\(query)").filter { truth[$0]?["isShown"] == true }
        }

        private static func write(_ lines: [String], to name: String, in world: RandomWorld) throws {
            try (lines.joined(separator: "\n") + "\n").write(
                toFile: world.path(name), atomically: true, encoding: .utf8)
        }

        @Test("each account has one row, in the order of the groups, also after a kill")
        func oneList() async throws {
            try await RandomWorld.with(seed: 1, accounts: 300) { world in
                try await world.steer("/group?name=members&title=%3D1%2B1%3B%20b")
                let groups = [
                    ("reposts of me.example/news", try await Self.shown("group=reposts", in: world)),
                    ("=1+1, b", try await Self.shown("", in: world)),
                    ("followers of me.example", try await Self.shown("of=me.example", in: world)),
                ]
                let again = "https://bsky.app/profile/did:plc:me/lists/members"
                let line = "check \(Self.post)/reposted-by \(Self.list) \(again) \(Self.followers) --from me.example"
                try await world.steer("/hang?after=0&text=cursor=100")
                let killed = try world.start(line)
                var asked: [String] = []
                try await eventually("both long groups have saved a page") {
                    asked += try await world.requests()
                    return asked.count { $0.contains("cursor=100") } == 2
                }
                killed.signal(SIGKILL)
                _ = await killed.ended()
                try await world.steer("/hang")

                let rows = try await world.run(line + " --json").rows
                var seen: Set<JSON> = []
                let ids = groups.flatMap(\.1).filter { seen.insert($0).inserted }
                #expect(rows.map { $0["accountID"] } == ids)
                let cells = ids.map { id in groups.filter { $0.1.contains(id) }.map(\.0).joined(separator: "; ") }
                #expect(rows.map { $0["groups"].string } == cells)
                #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
                let pages = try await world.requests().filter { $0.contains("getFollowers") }
                #expect(pages.allSatisfy { $0.contains("cursor=") })
            }
        }

        @Test("the column follows bio, and is in the graph", arguments: ["", " --details"])
        func column(details: String) async throws {
            try await RandomWorld.with(seed: 1, accounts: 18) { world in
                try await world.run(
                    "check \(Self.list) \(Self.likes)\(details) --ask dm,followings --graph ~/g.graphml -o ~/a.csv")
                #expect(Files.lines(world.path("a.csv")).first?.contains(",bio,groups,") == true)
                let graph = Files.lines(world.path("g.graphml")).joined()
                #expect(graph.contains(#"attr.name="groups""#))
                #expect(graph.contains(">members; likes of me.example/news<"))
            }
        }

        @Test("a title that looks like an account is no second column of accounts")
        func titleLikeAccount() async throws {
            try await RandomWorld.with(seed: 1, accounts: 12) { world in
                try await world.steer("/group?name=members&title=@other.bsky.social")
                try await world.run("check \(Self.list) \(Self.post)/reposted-by -o ~/a.csv")
                let rows = try await world.run("check ~/a.csv --json").rows
                #expect(rows.first?["groups"].string?.hasPrefix("@other.bsky.social") == true)
                #expect(rows.map { $0["currentName"] } == rows.map { $0["account"] })
            }
        }

        @Test("a missing group is named, and nothing is written")
        func missing() async throws {
            try await RandomWorld.with(seed: 1, accounts: 12) { world in
                try await world.steer("/group?name=news&exists=false")
                for line in ["\(Self.list) \(Self.likes)", "\(Self.list) --except \(Self.likes)"] {
                    let said = try await world.run("check \(line) -o ~/a.csv", status: 1).said
                    #expect(said.contains("likes of me.example/news: the post was not found"))
                }
                #expect(!FileManager.default.fileExists(atPath: world.path("a.csv")))
            }
        }

        @Test("an update needs --force to drop a group, and keeps a column of the owner's")
        func updating() async throws {
            try await RandomWorld.with(seed: 1, accounts: 30) { world in
                try await world.steer("/group?name=members&title=%3DA")
                try await world.run("check \(Self.list) \(Self.likes) -o ~/a.csv")
                try await world.run("check ~/a.csv -o ~/a.csv")
                try await world.run("check \(Self.likes) \(Self.list) --update ~/a.csv")
                let before = Files.lines(world.path("a.csv"))
                #expect(try await world.run("check \(Self.likes) --update ~/a.csv", status: 1).said.contains("=A"))
                #expect(Files.lines(world.path("a.csv")) == before)
                try await world.run("check \(Self.likes) --update ~/a.csv --force")
                let likers = try await Self.shown("group=likes", in: world)
                for row in try await world.run("check ~/a.csv --json").rows {
                    let isLiker = likers.contains(row["accountID"])
                    #expect(row["groups"].string == (isLiker ? "likes of me.example/news" : ""))
                    #expect(row.flags.contains("left") == !isLiker)
                }

                try await world.run("check \(Self.list) -o ~/own.csv")
                let lines = Files.lines(world.path("own.csv")).map { $0.trimmingCharacters(in: .newlines) }
                try Self.write(
                    [lines[0] + ",groups"] + lines.dropFirst().map { $0 + ",choir" }, to: "own.csv", in: world)
                try await world.run("check \(Self.list) \(Self.likes) --update ~/own.csv")
                let first = try #require(try await world.run("check ~/own.csv --json").rows.first)
                #expect(first["groups"] == "choir")
                #expect(first["dmcheck_groups"].string?.hasPrefix("=A") == true)
            }
        }

        @Test("the column is known with another heading before it, and the owner's is not taken for it")
        func editedColumn() async throws {
            try await RandomWorld.with(seed: 1, accounts: 30) { world in
                func lines(_ name: String) -> [String] {
                    Files.lines(world.path(name)).map { $0.trimmingCharacters(in: .newlines) }
                }
                try await world.run("check \(Self.list) \(Self.likes) -o ~/a.csv")
                try Self.write(lines("a.csv").map { $0.replacing(",bio,", with: ",about,") }, to: "a.csv", in: world)
                let said = try await world.run("check \(Self.followers) --update ~/a.csv", status: 1).said
                #expect(said.contains("names groups that were not given"))

                try await world.run("check \(Self.list) -o ~/own.csv")
                let own = ["Groups", "members"] + lines("own.csv").dropFirst(2).map { _ in "" }
                try Self.write(zip(lines("own.csv"), own).map { "\($0),\($1)" }, to: "own.csv", in: world)
                try await world.run("check \(Self.list) --update ~/own.csv")
                let cells = try await world.run("check ~/own.csv --json").rows.map { $0["Groups"].string }
                #expect(cells == Array(own.dropFirst()))
            }
        }

        @Test("--except matches by id where both sides have one, and else by name")
        func except() async throws {
            try await RandomWorld.with(seed: 1, accounts: 60) { world in
                let members = try await Self.shown("", in: world)
                let likers = try await Self.shown("group=likes", in: world)
                let others = members.filter { !likers.contains($0) }
                let ids = others.prefix(3).map { $0.string ?? "" }
                let names = ids.map { $0.replacing("did:plc:", with: "") + ".example" }
                // A name alone, an id with a former name, and a name that was another account's.
                try Self.write(
                    ["handle,did", "\(names[0]),", "former.example,\(ids[1])", "\(names[2]),did:plc:other"],
                    to: "asked.csv", in: world)
                let except = "--except ~/asked.csv --except \(Self.likes) --json"
                let (rows, said) = try await world.run("check \(Self.list) \(except)")
                #expect(rows.map { $0["accountID"] } == Array(others.dropFirst(2)))
                #expect(try JSON(text: said)["exceptLeftOut"].int == members.count - rows.count)

                // Only its look-up shows who the second row is.
                try Self.write(["handle", names[0], names[1], "me.example"], to: "people.csv", in: world)
                let file = try await world.run("check ~/people.csv \(except)")
                #expect(file.rows.map { $0["handle"] } == ["me.example"])
                #expect(try JSON(text: file.said)["exceptLeftOut"] == 2)
                #expect(try await world.run("check ~/people.csv --except ~/people.csv --json").rows == [])

                try Self.write(["Twitter,Bluesky", "@a,\(names[0])", "@b,none yet"], to: "two.csv", in: world)
                #expect(try await world.run("check ~/people.csv --except ~/two.csv --json").rows.count == 2)
                try Self.write(["handle", names[0], "\(names[1]) (twice)", names[2]], to: "odd.csv", in: world)
                #expect(try await world.run("check ~/people.csv --except ~/odd.csv", status: 1).said.contains("row 3"))

                try await world.steer("/end?after=1&only=likes")
                #expect(try await world.run("check \(Self.list) \(except)", status: 1).rows == [])
            }
        }

        @Test("wrong usage is told before any request")
        func usage() async throws {
            try await RandomWorld.with(seed: 1, accounts: 0) { world in
                for (line, cause) in [
                    ("~/a.csv ~/b.csv", "only addresses"), (Self.post, "/reposted-by"),
                    ("\(Self.list) x.com/i/lists/1", "one platform"),
                    ("\(Self.list) --update ~/a.csv --except ~/b.csv", "--except leaves rows out"),
                    ("~/a.csv --like-input --except ~/b.csv", "--except leaves rows out"),
                    ("\(Self.list) --except ~/b.csv -o ~/b.csv", "would be overwritten"),
                ] {
                    let said = try await world.run("check \(line)", status: 2).said
                    #expect(said.contains(cause))
                }
                #expect(try await world.requests() == [])
            }
        }
    }
}
