import Foundation
import LocalCluster
import TestSupport
import Testing

extension RealNodes {
    @Suite("check reads a group and its ties with the fewest requests")
    struct FewestRequestsTests {
        private static let me = "did:plc:me", friend = "did:plc:friend"
        private static let own = "check --from me.example --json"
        private static let ownAndFriend =
            "check https://bsky.app/profile/me.example/followers --from friend.example,me.example --json"
        private static let list = "check https://bsky.app/profile/me.example/lists/members --from me.example --json"

        /// The addresses that the stand-in was asked for.
        private struct Requests {
            var all: [String] = []

            /// Those since the last such call.
            static func new(in world: RandomWorld) async throws -> Requests {
                Requests(all: try await world.requests())
            }

            func of(_ method: String) -> [String] { all.filter { $0.contains(".\(method)?") } }

            /// The requests for pages of members, and not for facts about a list.
            func pages(_ method: String) -> [String] { of(method).filter { $0.contains("limit=100") } }

            /// The accounts whose ties with the sender were asked for, sorted, each as often as it was asked for.
            func ties(with sender: String) -> [String] {
                of("getRelationships").filter { $0.contains("actor=\(sender)&") }
                    .flatMap { $0.components(separatedBy: "&others=").dropFirst() }.sorted()
            }
        }

        private static func ids(of rows: [JSON]) -> [String] { rows.compactMap { $0["accountID"].string }.sorted() }

        private static func batches(of count: Int, by size: Int) -> Int { (count + size - 1) / size }

        @Test("one's own followers take their pages and those of one's follows, and no ties")
        func ownFollowers() async throws {
            try await RandomWorld.with(seed: 4, accounts: 400) { world in
                let rows = try await world.run(Self.own).rows
                let asked = try await Requests.new(in: world)
                let pages = Self.batches(of: try await world.members(of: "me.example").count, by: 100)
                #expect(asked.of("getFollowers").count == pages)
                #expect(asked.of("getFollows").count == 1)
                // The sender is looked up as a sender, and as the group's owner.
                #expect(asked.all.count == pages + 3)
                #expect(Set(rows.map { $0["youFollow"] }) == ["yes", "no"])
                #expect(try await world.wrongRows(rows, from: Self.me) == [])
            }
        }

        @Test("follows that give 97 % of their count stand for the ties, and what they miss leaves canWrite true")
        func nearlyWholeFollows() async throws {
            try await RandomWorld.with(seed: 4, accounts: 700) { world in
                try await world.steer("/set?actor=me.example&follows_count=100")
                try await world.steer("/end?after=97&only=follows")
                let rows = try await world.run(Self.own).rows
                #expect(try await Requests.new(in: world).of("getRelationships") == [])
                let truth = try await world.truth(from: Self.me)
                let wrong = RandomWorld.columns.filter { column in
                    rows.contains { $0[column] != truth[$0["accountID"]]?[column] }
                }
                #expect(wrong == ["youFollow"])
            }
        }

        @Test(
            "the ties are read if the follows give 96 %, fail, or would take more requests",
            arguments: [
                (["/set?actor=me.example&follows_count=100", "/end?after=96&only=follows"], 1),
                (["/fail?text=getFollows"], 1), (["/set?actor=me.example&follows_count=2000"], 0),
            ])
        func tiesInstead(calls: [String], requestsForFollows: Int) async throws {
            try await RandomWorld.with(seed: 4, accounts: 700) { world in
                for call in calls { try await world.steer(call) }
                let rows = try await world.run(Self.own).rows
                let asked = try await Requests.new(in: world)
                #expect(asked.of("getFollows").count == requestsForFollows)
                #expect(asked.ties(with: Self.me) == Self.ids(of: rows))
                #expect(asked.of("getRelationships").count == Self.batches(of: rows.count, by: 30))
                #expect(try await world.wrongRows(rows, from: Self.me) == [])
            }
        }

        @Test("a further sender gets its ties, and the owner of the followers needs none")
        func furtherSender() async throws {
            try await RandomWorld.with(seed: 5, accounts: 200) { world in
                let rows = try await world.run(Self.ownAndFriend).rows
                let asked = try await Requests.new(in: world)
                #expect(asked.ties(with: Self.friend) == Self.ids(of: rows))
                #expect(asked.of("getRelationships").count == Self.batches(of: rows.count, by: 30))
                #expect(try await world.wrongRows(rows, from: "\(Self.friend),\(Self.me)") == [])
            }
        }

        @Test("an update reads ties only for the rows that are not on the pages")
        func update() async throws {
            try await RandomWorld.with(seed: 6, accounts: 200) { world in
                try await world.run("check --from me.example -o ~/mine.ndjson")
                try await world.steer("/month")
                _ = try await world.requests()
                try await world.run("check --from me.example --update ~/mine.ndjson")
                let rows = world.rows(of: "mine.ndjson")
                let truth = try await world.truth(from: Self.me)
                let missing = rows.compactMap { truth[$0["accountID"]] }.filter {
                    $0["isShown"] == true && $0["isFollower"] == false
                }
                #expect(!missing.isEmpty)
                #expect(try await Requests.new(in: world).ties(with: Self.me) == Self.ids(of: missing))
                #expect(try await world.wrongRows(rows, from: Self.me) == [])
            }
        }

        @Test("the ties of a list's members are asked for while its last page is still awaited")
        func tiesBesidePages() async throws {
            try await RandomWorld.with(seed: 7, accounts: 400) { world in
                try await world.steer("/hang?after=0&text=cursor=100")
                let run = try world.start(Self.list)
                defer { run.signal(SIGKILL) }
                var asked = Requests()
                try await eventually("the first page's ties are asked for") {
                    asked.all += try await world.requests()
                    return asked.ties(with: Self.me).count >= 60 && asked.pages("getList").count == 2
                }
            }
        }

        @Test(
            "a run that is killed repeats only the requests that were under way",
            arguments: [
                (own, "getFollowers", 3), (own, "getFollows", 1), (list, "cursor=", 2), (list, "getRelationships", 14),
            ])
        func interrupted(line: String, amid text: String, answered: Int) async throws {
            try await RandomWorld.with(seed: 8, accounts: line == Self.own ? 800 : 1500) { world in
                try await world.steer("/hang?after=\(answered)&text=\(text)")
                let run = try world.start(line)
                defer { run.signal(SIGKILL) }
                var first = Requests()
                try await eventually(within: .seconds(120), "a request gets no answer") {
                    first.all += try await world.requests()
                    return first.all.count { $0.contains(text) } > answered
                }
                run.signal(SIGKILL)
                _ = await run.ended()
                try await world.steer("/hang")
                first.all += try await world.requests()

                let rows = try await world.run(line).rows
                let second = try await Requests.new(in: world)
                for method in ["getFollowers", "getFollows", "getList"] {
                    #expect(Set(first.pages(method)).intersection(second.pages(method)).count <= 1, "\(method)")
                }
                // Ten requests for ties are under way at a time.
                #expect(Set(first.ties(with: Self.me)).intersection(second.ties(with: Self.me)).count <= 10 * 30)
                #expect(second.of("getRelationships").isEmpty == (line == Self.own))
                let truth = try await world.truth(from: Self.me)
                let members = try await world.members(of: line == Self.own ? "me.example" : nil)
                #expect(rows.map { $0["accountID"] } == members.filter { truth[$0]?["isShown"] == true })
                #expect(try await world.wrongRows(rows, from: Self.me) == [])
            }
        }

        @Test("after a finished run with a failure, all ties are read anew, also those that the pages had told")
        func afterFailure() async throws {
            try await RandomWorld.with(seed: 9, accounts: 100) { world in
                let senders = "\(Self.friend),\(Self.me)"
                let followers = try await world.steer("/truth?from=\(senders)").filter {
                    $0["isFollower"] == true && $0["via"] == "me.example" && $0["why"] == "followsYou"
                }
                // The first follower is the other sender.
                let (one, other) = (try #require(followers.dropFirst().first), try #require(followers.last))
                // Each run fails for another account.
                for failing in [other["accountID"], one["accountID"]] {
                    try await world.steer("/fail?text=others=\(failing.string ?? "")%26")
                    let rows = try await world.run(Self.ownAndFriend, status: 1).rows
                    #expect(rows.filter { $0.flags.contains("failed") }.map { $0["accountID"] } == [failing])
                    #expect(try await world.wrongRows(rows, from: senders).count == 1)
                }
                try await world.steer("/fail")
                try await world.steer("/set?actor=\(other["handle"].string ?? "")&unfollows=me.example")
                _ = try await world.requests()
                let rows = try await world.run(Self.ownAndFriend).rows
                let asked = try await Requests.new(in: world)
                #expect(asked.of("getFollowers") == [])
                #expect(asked.ties(with: Self.me) == Self.ids(of: rows))
                #expect(asked.ties(with: Self.friend) == Self.ids(of: rows))
                #expect(try await world.wrongRows(rows, from: senders) == [])
            }
        }

        /// The archive has what that release saved of this world, when it was interrupted after the first page.
        @Test("pages that release 655db8a has saved are taken up, and are no proof of a follow today")
        func pagesOfRelease() async throws {
            try await RandomWorld.with(seed: 9, accounts: 200) { world in
                try await Self.unpackPages(of: "655db8a", in: world)
                let followers = try await world.steer("/truth?from=\(Self.me)").filter { $0["isFollower"] == true }
                let leaver = try #require(followers.first { $0["why"] == "followsYou" })
                // The cursor is a position, so the sender takes the free place on the first page.
                try await world.steer("/set?actor=\(leaver["handle"].string ?? "")&unfollows=me.example")
                try await world.steer("/set?actor=me.example&follows=me.example")
                let rows = try await world.run(Self.own).rows
                #expect(
                    try await Requests.new(in: world).of("getFollowers").map { $0.contains("cursor=100") } == [true])
                #expect(rows.map { $0["accountID"] } == followers.map { $0["accountID"] })
                #expect(rows.allSatisfy { $0["bio"].string?.hasPrefix("The bio of") == true })
                #expect(try await world.wrongRows(rows, from: Self.me) == [])
            }
        }

        /// The archive has all likes, the first page of the other two groups, the owner's follows, and 150 ties with the
        /// other sender.
        @Test("pages and ties that release 3a332fa has saved of several groups are taken up")
        func groupsOfRelease() async throws {
            try await RandomWorld.with(seed: 9, accounts: 300) { world in
                try await Self.unpackPages(of: "3a332fa", in: world)
                let links = ["lists/members", "post/news/liked-by", "followers"].map {
                    "https://bsky.app/profile/me.example/\($0)"
                }
                let line = "check \(links.joined(separator: " ")) --from friend.example,me.example --json"
                let rows = try await world.run(line).rows
                let asked = try await Requests.new(in: world)
                #expect(asked.pages("getList").map { $0.contains("cursor=100") } == [true])
                #expect(asked.of("getFollowers").map { $0.contains("cursor=") } == [true, true])
                #expect(asked.of("getLikes") + asked.of("getFollows") == [])
                #expect(asked.ties(with: Self.friend).count == rows.count - 150)

                let senders = "\(Self.friend),\(Self.me)"
                let truth = try await world.truth(from: senders)
                let groups: [(title: String, members: [JSON])] = [
                    ("members", try await world.members(of: nil)),
                    ("likes of me.example/news", try await world.steer("/members?group=likes")),
                    ("followers of me.example", try await world.members(of: "me.example")),
                ]
                var seen: Set<JSON> = []
                let ids = groups.flatMap(\.members).filter { truth[$0]?["isShown"] == true && seen.insert($0).inserted }
                let cells = ids.map { id in
                    groups.filter { $0.members.contains(id) }.map(\.title).joined(separator: "; ")
                }
                #expect(rows.map { $0["accountID"] } == ids)
                #expect(rows.map { $0["groups"].string } == cells)
                #expect(rows.allSatisfy { $0["bio"].string?.hasPrefix("The bio of") == true })
                #expect(try await world.wrongRows(rows, from: senders) == [])
            }
        }

        /// The files get the present time, so that they have not expired.
        private static func unpackPages(of release: String, in world: RandomWorld) async throws {
            let archive = URL(filePath: #filePath).appending(
                path: "../../../../../Fixtures/SavedPages/\(release).tar.gz")
            let unpack = "tar -xmf '\(archive.standardized.path)' -C '\(world.folder)'"
            try #require(try await CommandRun.script(unpack, scratch: world.folder).status == 0)
        }
    }
}
