import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

extension RealNodes {
    @Suite("A dataset on three nodes tells whom the senders can write to, month after month")
    struct SenderDatasetTests {
        /// An organiser's cluster beside a random world.
        private struct Desk {
            var world: RandomWorld
            let cluster: TestCluster

            static func with(seed: Int, _ body: (Desk) async throws -> Void) async throws {
                try await RandomWorld.with(seed: seed, accounts: 150) { world in
                    try await TestCluster.run(nodes: 3, shards: 4) { cluster in
                        var desk = Desk(world: world, cluster: cluster)
                        let token = try cluster.api("n1").operatorToken
                        #expect(
                            FileManager.default.createFile(
                                atPath: world.path("token"), contents: Data(token.utf8),
                                attributes: [.posixPermissions: 0o600]))
                        desk.world.cluster = [
                            "DMCHECK_URL": cluster.processes.map(\.base).joined(separator: ","),
                            "DMCHECK_CA": try cluster.process("n1").authority,
                            "DMCHECK_TOKEN_FILE": world.path("token"),
                        ]
                        try await body(desk)
                    }
                }
            }

            /// With the operator's token, a volunteer vouches for itself.
            func startVolunteer(_ name: String, isVouched: Bool) throws -> CommandRun.Started {
                var world = world
                if !isVouched { world.cluster["DMCHECK_TOKEN_FILE"] = nil }
                return try world.start("work --checker bluesky --profile ~/\(name).json")
            }

            func dataset() async throws -> JSON {
                try await cluster.api("n2").operate(.GET, "/v1/datasets/people").json
            }

            func finishedTable() async throws -> [JSON] {
                try await eventually(within: .seconds(120), "the dataset is done") {
                    let dataset = try await dataset()
                    return dataset["waiting"] == 0 && dataset["waitingFor"] == []
                }
                return try await world.run("dataset export people --json").rows
            }

            /// The changes of this kind.
            func changes(_ kind: JSON) async throws -> [JSON] {
                try await world.run("dataset changes people --json").rows.filter { $0["change"] == kind }
            }
        }

        @Test("only a vouched volunteer learns the senders, and the table, the graph and the changes equal the truth")
        func senders() async throws {
            try await Desk.with(seed: 11) { desk in
                let world = desk.world
                // As rows, the senders would be in ordinary leases.
                let people = (1...150).map { "p\($0).example,did:plc:p\($0)\n" }.joined()
                try ("handle,did\n" + people).write(toFile: world.path("people.csv"), atomically: true, encoding: .utf8)
                try await world.run("dataset add ~/people.csv --from me.example,friend.example")
                let stranger = try desk.startVolunteer("stranger", isVouched: false)
                defer { stranger.signal(SIGKILL) }
                try await eventually(within: .seconds(60), "all verdicts are there") {
                    try await desk.dataset()["byQuestion"]["dm"]["waiting"] == 0
                }
                #expect(try await desk.dataset()["waitingFor"].description.contains("client vouch"))
                var seen = try await world.requests()
                seen +=
                    [try await desk.cluster.api("n1").operate(.GET, "/metrics").text]
                    + desk.cluster.processes.map(\.logTail)
                #expect(!seen.contains { $0.contains("me.example") || $0.contains("plc:me") })

                let trusted = try desk.startVolunteer("trusted", isVouched: true)
                defer { trusted.signal(SIGKILL) }
                let senders = "did:plc:me,did:plc:friend"
                let before = try await world.truth(from: senders)
                #expect(try await world.wrongRows(desk.finishedTable(), from: senders) == [])

                try await world.steer("/month")
                try await world.steer("/set?actor=me.example&handle=renamed.example")
                try await world.steer("/set?actor=p1.example&handle=me.example")
                try await world.run("dataset recheck people")
                let rows = try await desk.finishedTable()
                #expect(rows.count == 150)
                #expect(try await world.wrongRows(rows, from: senders) == [])
                let open = rows.count { $0["canWrite"] == "yes" }
                #expect(try await desk.dataset()["byCanWrite"]["yes"].int == open)
                #expect(try await desk.dataset()["from"] == ["renamed.example", "friend.example"])
                #expect(try await world.run("dataset export people --only canWrite --json").rows.count == open)
                let flips = rows.count {
                    Set([$0["canWrite"], before[$0["accountID"]]?["canWrite"]]) == ["yes", "no"]
                }
                #expect(flips > 0)
                #expect(try await desk.changes("canWrite").count == flips)
                let graph = try await desk.cluster.api("n3").operate(.GET, "/v1/datasets/people/graph").text
                #expect(RandomWorld.columns.allSatisfy { graph.contains("attr.name=\"\($0)\"") })
                let viaFriend = rows.count { $0["via"].string?.contains("friend.example") == true }
                let view = try await desk.cluster.api("n3").operate(.GET, "/v1/datasets/people/view?via=friend.example")
                #expect(view.json["matching"].int == viaFriend)

                // A mark changes the table and the counts alike, whatever the answer was.
                for answer in ["yes", "no", ""] as [JSON] {
                    let id = try #require(rows.first { $0["canWrite"] == answer }?["accountID"].string)
                    try await world.run("dataset note people \(id) --do-not-contact")
                }
                let marked = try await desk.finishedTable()
                #expect(marked.count { $0["why"] == "doNotContact" } == 3)
                #expect(try await desk.dataset()["byCanWrite"]["yes"].int == open - 1)
                #expect(try await desk.dataset()["byCanWrite"]["no"].int == marked.count { $0["canWrite"] == "no" })
                #expect(try await desk.changes("canWrite").count == flips)
                let export = try await world.run("dataset export people --only canWrite --json")
                #expect(export.said.contains("1 row flagged doNotContact"))
                try await desk.cluster.checkReplicas()

                try await world.run("users delete renamed.example")
                #expect(try await desk.dataset()["from"] == ["a deleted account", "friend.example"])
                #expect(try await world.run("dataset export people --only canWrite --json").rows == [])
            }
        }

        @Test("a node with --work does not ask for a volunteer, and shows no count before the first answer")
        func ownVolunteer() async throws {
            try await RandomWorld.with(seed: 13, accounts: 20) { world in
                let port = try Ports.freeBase(for: 1) + 10
                let node = try world.start(
                    "start --work --data ~/node --http 127.0.0.1:\(port) --peer 127.0.0.1:\(port + 1)")
                defer { node.signal(SIGKILL) }
                try await eventually(within: .seconds(60), "the node serves") {
                    try await world.start("dataset list --data ~/node").ended().status == 0
                }
                try await world.steer("/fail?text=getProfiles")
                let added = try await world.start("dataset add @friend.example --from me.example --data ~/node").ended()
                #expect(added.output.hasPrefix("dataset"), "\(added.errorOutput)")
                #expect(!added.output.contains("dmcheck work"))
            }
        }

        @Test("where invites are needed, the operator's own volunteer makes its own, and is vouched for")
        func ownInvite() async throws {
            try await RandomWorld.with(seed: 13, accounts: 20) { world in
                let port = try Ports.freeBase(for: 1) + 10
                let node = try world.start(
                    "start --shards 1 --data ~/node --http 127.0.0.1:\(port) --peer 127.0.0.1:\(port + 1)")
                defer { node.signal(SIGKILL) }
                try await eventually(within: .seconds(60), "the node serves") {
                    try await world.start("settings set enrollment=invite --data ~/node").ended().status == 0
                }
                try await world.run("dataset add @friend.example --data ~/node")
                try await world.run("work --data ~/node --checker bluesky --limit 1 --profile ~/own.json")
                let clients = try await world.start("client list --json --data ~/node").ended().output
                #expect(try JSON(text: clients)["items"][0]["vouched"] == true)
            }
        }

        @Test("several groups are one list, and a missing one is named while the other is read")
        func severalGroups() async throws {
            try await Desk.with(seed: 14) { desk in
                let world = desk.world
                let api = try desk.cluster.api("n3")
                let sources = ["lists/members", "post/news/liked-by"].map {
                    "https://bsky.app/profile/did:plc:me/\($0)"
                }
                let titles = ["Zürich, Bern", "likes of me.example/news"]
                /// Each shown member once and in order, with its cell.
                func truth() async throws -> [[JSON]] {
                    let accounts = try await world.truth(from: "did:plc:me")
                    let groups = try await [world.members(of: nil), world.steer("/members?group=likes")]
                    var seen: Set<JSON> = []
                    return groups.joined().filter { accounts[$0]?["isShown"] == true && seen.insert($0).inserted }.map {
                        id in
                        [id, .string(zip(titles, groups).filter { $1.contains(id) }.map(\.0).joined(separator: "; "))]
                    }
                }
                func cells(_ rows: [JSON]) -> [[JSON]] { rows.map { [$0["accountID"], $0["groups"]] } }

                try await world.steer("/group?name=members&title=Z%C3%BCrich%3B%20Bern")
                try await world.run("dataset add \(sources.joined(separator: " ")) --name people")
                let first = try await truth()
                #expect(try await cells(world.run("dataset export people --json").rows) == first)
                #expect(try await desk.dataset()["source"].string == sources[0])
                #expect(try await desk.dataset()["sources"].array.map(\.string) == sources)
                let sizes = titles.map { title in first.count { $0[1].string?.contains(title) == true } }
                let counted = try await api.operate(.GET, "/v1/datasets/people/view?by=groups").json
                #expect(counted["groupTitles"].array.map(\.string) == titles)
                #expect(counted["groups"].array.map { $0["rows"].int } == sizes)
                let filtered = try await api.operate(.GET, "/v1/datasets/people/view?group=Z%C3%BCrich,+Bern").json
                #expect(filtered["matching"].int == sizes[0])
                let graph = try await api.operate(.GET, "/v1/datasets/people/graph?within=true").text
                #expect(graph.contains(titles.joined(separator: "; ")))

                try await world.run("dataset export people -o ~/corrected.csv")
                try await world.run("dataset add ~/corrected.csv --name people --replace")
                #expect(try await cells(world.run("dataset export people --json").rows) == first)

                let volunteer = try desk.startVolunteer("trusted", isVouched: true)
                defer { volunteer.signal(SIGKILL) }
                try await world.steer("/month")
                try await world.steer("/group?name=news&exists=false")
                try await world.run("dataset recheck people")
                try await eventually(within: .seconds(120), "the missing group is named") {
                    let dataset = try await desk.dataset()
                    return dataset["waiting"] == 0
                        && dataset["waitingFor"].array.contains { $0.string?.contains(titles[1]) == true }
                }
                var rows = try await world.run("dataset export people --json").rows
                #expect(rows.count { $0.flags.contains("left") } == 0)
                #expect(rows.count { $0["groups"].string?.contains(titles[1]) == true } == sizes[1])

                try await world.steer("/group?name=news&exists=true")
                try await world.run("dataset recheck people")
                rows = try await desk.finishedTable()
                #expect(try await Set(cells(rows.filter { $0["groups"].string ?? "" != "" })) == Set(truth()))
                #expect(rows.contains { $0.flags.contains("left") })
                try await desk.cluster.checkReplicas()
            }
        }

        @Test("each recheck reads the group again, and notes stay with their accounts, also in a backup")
        func months() async throws {
            try await Desk.with(seed: 12) { desk in
                let world = desk.world
                let volunteer = try desk.startVolunteer("trusted", isVouched: true)
                defer { volunteer.signal(SIGKILL) }
                try await world.run("dataset add --from me.example --name people")
                #expect(try await desk.dataset()["source"] == "https://bsky.app/profile/did:plc:me/followers")
                var rows = try await desk.finishedTable()
                try await world.run("dataset note people friend.example --contacted --text =hello")
                try await world.run("dataset note people did:plc:moderator --contacted", status: 1)
                let deleted = try #require(rows.last?["accountID"].string)
                try await world.run("dataset note people \(deleted) --do-not-contact")
                #expect(try await world.run("users delete id:\(deleted)").said.contains("replaced by a block"))
                rows.removeLast()
                var left: Set<JSON> = []
                for _ in 1...2 {
                    try await world.steer("/month")
                    try await world.run("dataset recheck people")
                    let earlier = rows.map { $0["accountID"] }
                    rows = try await desk.finishedTable()
                    let truth = try await world.truth(from: "did:plc:me")
                    let members = Set(truth.filter { $1["isFollower"] == true }.keys).subtracting([.string(deleted)])
                    let leftBefore = left
                    left = left.union(earlier.filter { truth[$0]?["isShown"] == true }).subtracting(members)
                    func flagged(_ flag: String) -> Set<JSON> {
                        Set(rows.filter { $0.flags.contains(flag) }.map { $0["accountID"] })
                    }
                    #expect(rows.prefix(earlier.count).map { $0["accountID"] } == earlier)
                    #expect(rows.count == members.union(earlier).count)
                    #expect(flagged("new") == members.subtracting(earlier))
                    #expect(flagged("left") == left.filter { truth[$0]?["isShown"] == true })
                    let counts = try await desk.dataset()["members"]
                    #expect(counts["new"].int == flagged("new").count)
                    #expect(counts["left"].int == left.subtracting(leftBefore).count)
                    #expect(
                        try await world.run("dataset export people --only new --json").rows.count == counts["new"].int)
                    #expect(try await desk.changes("left").count == left.subtracting(leftBefore).count)
                    #expect(
                        try await desk.changes("joined").count == flagged("new").count
                            + leftBefore.subtracting(left).count)
                    #expect(try await world.wrongRows(rows, from: "did:plc:me") == [])
                }
                #expect(
                    rows.filter { $0["contactedAt"].string ?? "" != "" }.map { [$0["accountID"], $0["note"]] } == [
                        ["did:plc:friend", "=hello"]
                    ])
                try await desk.cluster.checkReplicas()

                try await world.run("dataset note people friend.example --do-not-contact")
                rows = try await desk.finishedTable()
                try await world.run("backup --out ~/backup")
                var restored = world
                restored.cluster = [:]
                try await restored.run("restore ~/backup --data ~/restored")
                let port = try Ports.freeBase(for: 1) + 10
                let node = try restored.start(
                    "start --data ~/restored --http 127.0.0.1:\(port) --peer 127.0.0.1:\(port + 1)")
                defer { node.signal(SIGKILL) }
                try await eventually(within: .seconds(60), "the restored node serves") {
                    try await restored.start("dataset show people --data ~/restored").ended().status == 0
                }
                #expect(try await restored.run("dataset export people --json --data ~/restored").rows == rows)
            }
        }
    }
}
