import Foundation
import LocalCluster
import NIOHTTP1
import ShardMessages
import TestSupport
import Testing
import Values

private let oldProgram = ProcessInfo.processInfo.environment["DMCHECK_PREVIOUS_BIN"]
private let folder = ProcessInfo.processInfo.environment["DMCHECK_UPGRADE_DIR"]

@Suite(
    "A rolling upgrade", .serialized,
    .enabled(if: oldProgram != nil, "Scripts/dev/test-upgrade builds the previous version for it"))
final class UpgradeTests {
    private typealias Member = MixedCluster.Member

    private var oldStateVersion = 0
    private var lastClient = 100
    /// Rows of `/v1/export` with a verdict, from the time when all nodes were old.
    private var oldResults: [JSON] = []
    /// The accounts that were marked while the cluster had old nodes, newest first.
    private var marked: [JSON] = []

    @Test("nodes of both versions serve together, and the new features work on the old data afterwards")
    func rollingUpgrade() async throws {
        try await MixedCluster.run(in: #require(folder), oldProgram: #require(oldProgram)) { cluster in
            let heldLease = try await fill(cluster)
            let followers = try await MixedFollowers(in: cluster)
            let crawl = try await MixedCrawl(in: cluster)
            let stopped = try await MixedStoppedCrawl(in: cluster)
            try await crawl.advance(at: 1)
            try await cluster.replace(1, with: .new)
            // This comes before the other datasets on Bluesky, which must stay unchecked.
            try await followers.nextMonth(by: .new, at: 2)
            try await checkMixed(cluster)
            let steps: [(Int, MixedCluster.Version)] = [
                (1, .old), (4, .new), (1, .new), (2, .new), (5, .old), (3, .new),
            ]
            for (number, version) in steps {
                try await crawl.advance(at: min(number, cluster.nodes.count))
                try await stopped.advance(at: min(number, cluster.nodes.count))
                if number > cluster.nodes.count {
                    try await cluster.join(number, with: version)
                } else {
                    try await cluster.replace(number, with: version)
                }
                try await checkMixed(cluster)
            }
            try await crawl.advance(at: 5)
            try await cluster.replace(5, with: .new)
            try await checkUpgraded(cluster, heldLease: heldLease)
            try await crawl.finish(at: 5)
            try await stopped.finish(at: 5)
            try await checkNewFeatures(cluster)
            try await checkDatasets(cluster)
            try await followers.nextMonth(by: .old, at: 3)
            try await checkDigests(at: cluster.node(3))
            print(
                "the upgrade from state version \(oldStateVersion) works: \(cluster.imported) users were checked "
                    + "meanwhile, and all digests are equal")
        }
    }

    @Test("a job on Bluesky ends by itself, in a cluster with invites and spot checks")
    func I28_jobDuringUpgrade() async throws {
        let job = try await MixedJob()
        try await MixedCluster.run(
            in: "\(#require(folder))/job", oldProgram: #require(oldProgram), bluesky: job.bluesky, isPlayground: false
        ) {
            try await job.run(in: $0)
        }
    }

    /// Gives the old cluster data and volunteers. Client 1 is reverted after the upgrade. Client 2 holds the returned
    /// lease throughout.
    private func fill(_ cluster: MixedCluster) async throws -> String {
        let node = cluster.node(1)
        oldStateVersion = try #require(try await node.call(.GET, "/v1/cluster").json["stateVersion"].int)
        try #require(oldStateVersion >= StateVersion.oldestServed, "only the preceding release serves beside this one")
        try await node.call(
            .PATCH, "/v1/settings", ["unreportedUsersPerSource": 1_000_000, "malfunction": ["enabled": false]])
        try await node.call(.PUT, "/v1/services/dmcheck", ["redundancy": 2, "bucketSize": 20])
        try await node.call(.PUT, "/v1/services/manual", ["coolDownSeconds": 0, "leaseSeconds": 3600], status: [201])
        try await node.register(1)
        let lease = try await node.lease("early", of: "manual", as: 1)
        try await node.report(["screenName": "early", "verdict": "protected"], under: lease, as: 1)
        try await node.register(2)
        let held = try await node.lease("held", of: "manual", as: 2)
        for version in [MixedCluster.Version.old, .old, .new] { try cluster.startVolunteer(version) }
        try await cluster.importUsers()
        try await node.eventually("/v1/counts?service=dmcheck") { $0["done"].int ?? 0 > 0 }
        oldResults = try await rows(of: "/v1/export?service=dmcheck&format=ndjson", at: node).filter {
            $0["verdict"].string != nil
        }
        try #require(!oldResults.isEmpty)
        return held
    }

    private func checkMixed(_ cluster: MixedCluster) async throws {
        for node in cluster.nodes {
            try await checkOldCalls(at: node)
            try await checkOldDatasets(at: node)
            try await checkOldNotes(at: node)
            try await checkOldContacts(at: node)
        }
        let node = try #require(cluster.nodes.last)
        try await node.call(.GET, "/v1/cluster") { $0["stateVersion"].int == oldStateVersion }
        try await checkDigests(at: node)
    }

    private func checkOldCalls(at node: Member) async throws {
        lastClient += 1
        let (id, name) = (lastClient, "manual\(lastClient)")
        let (client, user) = ("/v1/clients/\(id)", "/v1/users/\(name)")
        try await node.register(id)
        var lease = try await node.lease(name, of: "manual", as: id)
        for path in ["/v1/leases", lease, client, "\(client)/services"] { try await node.call(.GET, path, as: id) }
        try await node.call(.POST, "\(lease)/renew", as: id)
        try await node.call(.DELETE, lease, as: id, status: [204])
        lease = try await node.lease(name, of: "manual", as: id)
        try await node.report(["screenName": .string(name), "verdict": "dm", "note": "by hand"], under: lease, as: id)
        try await node.call(.GET, user) { $0["verdicts"][0]["clients"] == [.string("\(id)")] }
        let listings = [
            "users", "clients", "counts", "stats", "limits", "export", "services", "settings", "operators", "backup",
            "users/early?consistency=stale",
        ]
        for path in listings.map({ "/v1/\($0)" }) + ["\(user)/events", client, "\(client)/activity", "/", "/metrics"] {
            try await node.call(.GET, path)
        }
        try await node.call(.POST, "/v1/rechecks", ["service": "manual", "users": [.string(name)]])
        try await node.call(.POST, "/v1/marks", ["service": "manual", "priority": "urgent", "users": [.string(name)]])
        try await node.call(.DELETE, user, status: [204])
        try await node.call(.GET, user, status: [404])
        try await node.call(.PUT, "/v1/services/manual", ["maxWaitSeconds": .number(Double(86400 + id))])
        try await node.call(.PATCH, "/v1/settings", ["replaceAfterSeconds": .number(Double(300 + id))])
        try await node.call(.POST, "\(client)/quarantine", ["reason": "a test"])
        for path in [
            "/v1/services/manual/pause", "/v1/services/manual/resume", "\(client)/reinstate", "\(client)/reset",
        ] {
            try await node.call(.POST, path, status: [200, 204])
        }
        let invitation = try await node.call(.POST, "/v1/invites", ["uses": 1, "expiresInSeconds": 600], status: [201])
        try await node.register(id, name: "invited", invite: invitation.json["invite"])
        try await node.call(.DELETE, client, as: id, status: [204])
    }

    /// Nodes of both versions add, recheck and replace a dataset alike.
    private func checkOldDatasets(at node: Member) async throws {
        // The volunteers' counts stay as they are, because these accounts are on Bluesky.
        let file = "handle,did\nsame.example,\nmixed\(lastClient).example,did:plc:mixed\(lastClient)\n"
        try await node.call(.PUT, "/v1/datasets/mixed?replace=true&ask=dm,followers", csv: file, status: [200, 201]) {
            $0["rows"] == 2
        }
        try await node.call(.POST, "/v1/datasets/mixed/rechecks", [:])
        for path in ["", "/export", "/graph"] { try await node.call(.GET, "/v1/datasets/mixed\(path)") }
    }

    /// Nodes of both versions change notes alike.
    private func checkOldNotes(at node: Member) async throws {
        let file = "handle,did,member\nnoted.example,did:plc:noted,yes\n"
        let note = "/v1/datasets/noted/notes/did:plc:noted"
        try await node.call(.PUT, "/v1/datasets/noted?replace=true", csv: file, status: [200, 201])
        try await node.call(.PUT, note, ["contacted": true, "note": "kept"]) { $0["note"] == "kept" }
        try await node.call(.GET, "/v1/datasets/noted/view") { $0["rows"][0]["cells"].array.last == "kept" }
    }

    /// Nodes of both versions take ticks from a file, revisions, marks and several groups alike. Only the mark stays.
    private func checkOldContacts(at node: Member) async throws {
        let id = "did:plc:marked\(marked.count)"
        let row = "marked\(marked.count).example,\(id)"
        let (file, members) = ("handle,did,sent\n\(row),yes\n", "handle,did\n\(row)\n")
        let profile = "https://bsky.app/profile/did:plc:me"
        let sources = ["\(profile)/lists/members", "\(profile)/post/news/liked-by"]
        let note = "/v1/datasets/groups/notes/\(id)"
        try await node.call(.PUT, "/v1/datasets/ticked?contactedColumn=sent", csv: file, status: [201]) {
            $0["contacted"] == 1
        }
        try await node.call(
            .PUT, "/v1/datasets/groups?source=\(sources.joined(separator: "+"))", csv: members, status: [201]
        ) { $0["sources"] == .array(sources.map(JSON.string)) }
        try await node.call(.PUT, note, ["note": "first", "revision": 0, "doNotContact": true]) {
            $0["revision"] == 1 && $0["elsewhere"][0]["dataset"] == "ticked"
        }
        try await node.call(.PUT, note, ["note": "unseen", "revision": 0], status: [409])
        try await node.call(.GET, "/v1/datasets/groups/rows") {
            $0["items"][0]["flags"] == "notChecked contactedElsewhere doNotContact"
        }
        for name in ["ticked", "groups"] {
            try await node.call(.DELETE, "/v1/datasets/\(name)?force=true", status: [204])
        }
        marked.insert(.string(id), at: 0)
        try await checkMarks(at: node)
    }

    private func checkMarks(at node: Member) async throws {
        try await node.call(.GET, "/v1/do-not-contact?limit=1000") { page in
            page["items"].array.map { $0["accountID"] } == marked
        }
    }

    /// The old nodes' marks are there. Their note has its revision, is counted, and shows in a later dataset.
    private func checkContacts(at node: Member) async throws {
        try await checkMarks(at: node)
        try await node.call(.GET, "/v1/datasets/noted") { $0["contacted"] == 1 }
        try await node.call(.PUT, "/v1/datasets/noted/notes/did:plc:noted", ["doNotContact": true]) {
            $0["revision"] == 1 && $0["note"] == "kept"
        }
        try await node.call(.PUT, "/v1/datasets/later", csv: "handle,did\nnoted.example,did:plc:noted\n", status: [201])
        try await node.call(.GET, "/v1/datasets/later/rows") {
            $0["items"][0]["flags"] == "notChecked contactedElsewhere doNotContact"
        }
    }

    /// A dataset shows what the old nodes have stored, and has nothing checked again.
    private func checkDatasets(_ cluster: MixedCluster) async throws {
        let file = "screenName\n" + oldResults.map { "\($0["screenName"].string ?? "")\n" }.joined()
        try await cluster.node(5).call(.PUT, "/v1/datasets/people?replace=true", csv: file, status: [200, 201]) {
            $0["done"].int == oldResults.count && $0["waiting"] == 0
        }
        // A dataset of the old nodes takes senders.
        try await cluster.node(5).call(.PATCH, "/v1/datasets/mixed", ["from": "me.example"]) {
            $0["from"] == ["me.example"]
        }
        try await checkContacts(at: cluster.node(5))
        try await cluster.replace(2, with: .new)
        func answers(_ rows: [JSON]) -> [[JSON]] { rows.map { [$0["screenName"], $0["verdict"]] } }
        for node in cluster.nodes {
            let table = try await rows(of: "/v1/datasets/people/export?format=ndjson", at: node)
            try #require(answers(table) == answers(oldResults), "the export at \(node.name)")
        }
        try await cluster.node(5).eventually("/v1/counts?service=dmcheck") { $0["done"].int == cluster.imported }
        try await checkDigests(at: cluster.node(5))
    }

    private func rows(of export: String, at node: Member) async throws -> [JSON] {
        try await node.call(.GET, export).text.split(separator: "\n").map { try JSON(text: String($0)) }
    }

    private func checkDigests(at node: Member) async throws {
        func digests(_ shard: JSON) -> Set<JSON> { Set(shard["replicas"].array.map { $0["digest"] }) }
        let view = try await node.eventually("/v1/cluster?digest=true") { view in
            !view["shards"].array.isEmpty && !view["shards"].array.contains { digests($0).contains(.null) }
        }
        let unequal = view["shards"].array.filter { digests($0).count != 1 }
        try #require(unequal.isEmpty)
    }

    private func checkUpgraded(_ cluster: MixedCluster, heldLease: String) async throws {
        for node in cluster.nodes {
            try await node.eventually("/v1/cluster") { $0["stateVersion"].int == Int(StateVersion.newest) }
            try await node.eventually("/v1/services") {
                Set($0["items"].array.filter { $0["schema"] == "users" }.map { $0["name"] })
                    .isSuperset(of: ["followers", "followings"])
            }
            try await checkOldCalls(at: node)
        }
        let node = cluster.node(5)
        try await node.report(["screenName": "held", "verdict": "dm"], under: heldLease, as: 2)
        try await node.eventually("/v1/counts?service=dmcheck") {
            $0["done"].int == cluster.imported && $0["failed"] == 0
        }
        let allWork = cluster.volunteers.allSatisfy(\.isRunning)
        try #require(allWork, "a volunteer has stopped; see volunteers.log")
    }

    private func checkNewFeatures(_ cluster: MixedCluster) async throws {
        func names(_ page: JSON) -> [String] { page["items"].array.map { $0["screenName"].string ?? "" }.sorted() }
        func manual(_ list: JSON) -> [JSON] { list.array.filter { $0["service"] == "manual" } }

        let node = cluster.node(5)
        let lease = try await node.lease("early", of: "followings", as: 2)
        let related: JSON = [["screenName": "user1"], ["screenName": "found"]]
        try await node.report(["screenName": "early", "related": related], under: lease, as: 2)
        let revert = try await node.call(.POST, "/v1/clients/1/revert", [:], status: [202]).json
        try await node.eventually("/v1/reverts/\(revert.id)") { $0["state"] == "done" && $0["observations"] == 1 }
        try await node.call(.PUT, "/v1/services/manual", ["trust": "sampled"])
        // The new tables must survive a restart.
        try await cluster.replace(1, with: .new)
        for node in cluster.nodes {
            try await node.eventually("/v1/users/early/relations?direction=out") { names($0) == ["found", "user1"] }
            try await node.eventually("/v1/users/user1/relations?direction=in") { names($0) == ["early"] }
            try await node.eventually("/v1/users?service=followings&prefix=found") { names($0).count == 1 }
            try await node.call(.GET, "/v1/users/early") { user in
                manual(user["verdicts"]).map { !$0["validTo"].isNull } == [true]
                    && manual(user["tasks"]).map { $0["state"] != "done" } == [true]
            }
        }
        try await node.eventually("/v1/counts?service=dmcheck") { $0["done"].int == cluster.imported }
        try await checkDigests(at: node)
    }
}
