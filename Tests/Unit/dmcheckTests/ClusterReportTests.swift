import CheckClient
import Testing
import dmcheck

@Suite("The text report about a cluster")
struct ClusterReportTests {
    private func member(
        _ name: String, state: String = "active", health: String = "alive", shards: Int = 2, clock: Double = 0.001
    ) -> String {
        """
        {"name":"\(name)","id":"\(name)","http":"127.0.0.1:1","peer":"127.0.0.1:2","state":"\(state)",\
        "health":"\(health)","zone":"","weight":1,"shards":\(shards),"leaders":1,"clockOffsetSeconds":\(clock)}
        """
    }

    private func shard(
        _ id: Int, leader: String?, on nodes: [String], target: [String]? = nil, move: String? = nil
    ) -> String {
        let replicas = nodes.map { #"{"node":"\#($0)","role":"voter","applied":7}"# }.joined(separator: ",")
        let target = (target ?? nodes).map { "\"\($0)\"" }.joined(separator: ",")
        return """
            {"id":"\(id)","leader":\(leader.map { "\"\($0)\"" } ?? "null"),"term":3,"replicas":[\(replicas)],\
            "target":[\(target)]\(move.map { ",\"move\":\($0)" } ?? "")}
            """
    }

    private func cluster(
        _ members: [String], _ shards: [String], balanced: Bool = true, healthy: Bool = true, under: Int = 0
    ) throws -> Cluster {
        let text = """
            {"id":"c","version":4,"stateVersion":1,"members":[\(members.joined(separator: ","))],\
            "shards":[\(shards.joined(separator: ","))],"ring":{"version":3},"balanced":\(balanced),\
            "healthy":\(healthy),"underReplicated":\(under)}
            """
        return try JSONCoding.decode(Cluster.self, from: Array(text.utf8))
    }

    @Test(
        "damage is shown with the way back that loses least",
        arguments: [
            ("damaged alive alive", "the other nodes replace it"),
            ("damaged alive dead", "start n3, so that it can be replaced"),
            ("damaged alive damaged", "stop n2, run dmcheck shard recover --accept-data-loss --shard 1 --data DIR"),
            ("damaged alive damaged", "may be behind the damaged ones, and the writes that it lacks are lost"),
            ("damaged sums alive", "delete that file and start the node again; the database then counts as right"),
            ("damaged damaged damaged", "restore a backup"), ("damaged", "restore a backup"),
        ])
    func remedy(states: String, advice: String) throws {
        let damage = #","damage":[{"shard":"1","detail":"0001-1.db: it is cut short","replaced":false}]}"#
        let members = states.split(separator: " ").enumerated().map { place, state in
            let text = member("n\(place + 1)", health: state == "dead" ? "dead" : "alive")
            if state == "sums" { return String(text.dropLast()) + damage.replacing(".db:", with: ".db-sums:") }
            return state == "damaged" ? String(text.dropLast()) + damage : text
        }
        let shard = shard(1, leader: nil, on: members.indices.map { "n\($0 + 1)" })
        let lines = ClusterReport(try cluster(members, [shard], healthy: false)).damage(includingReplaced: false)
        #expect(lines.first?.contains(advice) == true, "\(lines)")
        #expect(lines.last?.contains("first follow the advice for n2") == states.contains("sums"))
    }

    @Test("without a majority the recovery is named, also before the missing nodes count as dead")
    func noMajority() throws {
        let members = [member("n1"), member("n2", health: "suspect"), member("n3", health: "suspect")]
        let cluster = try cluster(members, [shard(1, leader: nil, on: ["n1", "n2", "n3"])], healthy: false)
        #expect(ClusterReport(cluster).summary.contains { $0.contains("run dmcheck shard recover") })
    }

    @Test("a healthy cluster is summarised in one line")
    func well() throws {
        let cluster = try cluster([member("n1"), member("n2")], [shard(1, leader: "n1", on: ["n1", "n2"])])
        let report = ClusterReport(cluster)
        #expect(report.summary == ["healthy, balanced"])
        let lines = report.nodes.split(separator: "\n", omittingEmptySubsequences: false)
        #expect(lines[0].hasPrefix("NAME  STATE   HEALTH  LEADERS  SHARDS  ARRIVING  LEAVING"))
        #expect(lines[1].hasPrefix("n1    active  alive   1        2       0         0"))
        #expect(lines.last == "healthy, balanced")
        #expect(report.shards.contains("n1:voter@7 n2:voter@7  -"))
    }

    @Test(
        "the last line begins with the status, also if the answering node is too old to send one",
        arguments: [
            ("dead", 1, 0, "degraded: n2 is down. Nothing is lost, but no other node may fail."),
            ("dead", 0, 1, "degraded: n2 is down. Nothing is lost, and 1 more node may fail."),
            ("alive", 1, 0, "degraded: replicas are missing for 1 shard. Nothing is lost, but no node may fail."),
            ("suspect", 0, 0, "degraded: n2 is not answering. Nothing is lost, but no other node may fail."),
        ])
    func status(health: String, underReplicated: Int, spare: Int, line: String) throws {
        let members = [member("n1"), member("n2", health: health), member("n3")]
        var cluster = try cluster(members, [shard(1, leader: "n1", on: ["n1", "n3"])], under: underReplicated)
        cluster.survivesFailures = spare
        #expect(ClusterReport(cluster).summary.last == line)
    }

    @Test("two nodes are healthy, and survive no failure")
    func noSpareNode() throws {
        var cluster = try cluster([member("n1"), member("n2")], [shard(1, leader: "n1", on: ["n1"])])
        cluster.survivesFailures = 0
        #expect(ClusterReport(cluster).summary == ["cannot survive the failure of a node", "healthy, balanced"])
    }

    @Test("a digest is missed on a live node, and not on a dead one")
    func digests() throws {
        let shards = [
            shard(1, leader: "n1", on: ["n1", "n2"]).replacing(#""n1","role""#, with: #""n1","digest":"ab","role""#),
            shard(2, leader: "n1", on: ["n1"]).replacing(#""role""#, with: #""digestPending":true,"role""#),
        ]
        let report = ClusterReport(try cluster([member("n1"), member("n2", health: "dead")], shards))
        #expect(report.pendingDigests == "reading shard 2" && report.missingDigests == "shard 2")
    }

    @Test("a moving shard shows its target, stage and progress")
    func moves() throws {
        let copying = #"{"to":"n3","stage":"copying","percent":37}"#
        let cluster = try cluster(
            [member("n1", state: "draining"), member("n2"), member("n3", shards: 0)],
            [shard(5, leader: "n1", on: ["n1", "n2"], target: ["n2", "n3"], move: copying)], balanced: false)
        let report = ClusterReport(cluster)
        #expect(report.summary == ["moving: shard 5 to n3: copying 37 %", "healthy, not balanced"])
        let rows = report.nodes.split(separator: "\n").map { $0.split(separator: " ") }
        #expect(rows[1][6] == "1", "n1 must give up one shard")
        #expect(rows[3][5] == "1", "n3 receives one shard")
        #expect(report.shards.contains("to n3: copying 37 %"))
    }

    @Test("a stalled move says for how long, and whose log has the cause")
    func stalled() throws {
        let copying = #"{"to":"n2","stage":"copying","percent":0,"stalledSeconds":75}"#
        var cluster = try cluster(
            [member("n1"), member("n2")], [shard(5, leader: "n1", on: ["n1", "n2"], move: copying)], balanced: false)
        cluster.shards[0].replicas[1].stalledSeconds = 75
        #expect(
            ClusterReport(cluster).summary == [
                "stalled: shard 5 on n2 has made no progress for 1 min 15 s; see the log of n1",
                "moving: shard 5 to n2: copying 0 %, stalled", "healthy, not balanced",
            ])
    }

    @Test("a waiting shard shows the node that it waits for")
    func waits() throws {
        let cluster = try cluster(
            [member("n1"), member("n2", health: "dead"), member("n3")],
            [shard(1, leader: nil, on: ["n1", "n2"], move: #"{"stage":"waiting"}"#)], balanced: false, healthy: false,
            under: 1)
        let report = ClusterReport(cluster)
        #expect(
            report.summary == [
                "n2 is dead", "under-replicated: 1 of 1 shards", "rebalancing waits for n2 (dead): shard 1",
                "start n2 again; to replace a node that cannot return, see \"One node is lost\" in Runbooks.md",
                "unavailable: n2 is down, and there is no leader for shard 1.",
            ])
        #expect(report.shards.contains("n2(dead):voter@7"))
        #expect(report.holdings(of: "n1")?.hasSuffix("; shard 1 waits for n2 (dead)") == true)
    }

    @Test("a node has its share when all possible moves are done, even if another node is dead")
    func share() throws {
        let members = [member("n1"), member("n2", health: "dead"), member("n3"), member("n4")]
        let adding = #"{"to":"n4","stage":"adding"}"#
        let waiting = #"{"to":"n2","stage":"waiting"}"#
        let elsewhere = #"{"to":"n3","stage":"copying","percent":5}"#
        let all = ["n1", "n3", "n4"]
        let arriving = ClusterReport(
            try cluster(members, [shard(1, leader: "n1", on: ["n1", "n3"], target: all, move: adding)]))
        #expect(arriving.arrivals(at: "n4") == "n4 is waiting for shard 1; shard 1 to n4: adding")
        let settled = ClusterReport(
            try cluster(
                members,
                [
                    shard(1, leader: "n1", on: all),
                    shard(2, leader: "n1", on: all, target: ["n2", "n1", "n4"], move: waiting),
                    shard(3, leader: "n1", on: ["n1"], target: ["n1", "n3"], move: elsewhere),
                    shard(4, leader: nil, on: ["n2", "n4"]),
                ], balanced: false))
        #expect(settled.arrivals(at: "n4") == nil)
        #expect(settled.waiting == ["shard 2 waits for n2 (dead)", "shard 4 has no leader: it waits for n2 (dead)"])
        #expect(settled.arrivals(at: "n9") == "n9 is not a member")
    }

    @Test("clock skew is reported")
    func clock() throws {
        let cluster = try cluster([member("n1"), member("n2", clock: -0.8)], [])
        #expect(ClusterReport(cluster).summary.first == "n2's clock is -0.8 s off: it leads only if no other can")
    }

    @Test("the status and the statistics say if any node is at its capacity", arguments: [true, false])
    func capacity(isReached: Bool) throws {
        var cluster = try cluster([member("n1"), member("n2")], [])
        cluster.members[1].atCapacity = isReached ? true : nil
        for text in [ClusterReport(cluster).notes.joined(), StatisticsText(Stats(), members: cluster.members).text] {
            #expect(text.contains("the cluster is at its capacity") == isReached)
        }
    }

    @Test(
        "a node that holds all leases back is named, with the cause",
        arguments: [
            ("disk", "the disk of n2 is slow"), ("copy", "a shard to n2 is slow"), ("work", "only n2 cannot keep up"),
        ])
    func bottleneck(cause: String, words: String) throws {
        var cluster = try cluster([member("n1"), member("n2")], [])
        cluster.members[0].atCapacity = true
        cluster.members[1].bottleneck = cause
        #expect(ClusterReport(cluster).notes.joined().contains(words))
    }

    @Test("a member that holds the state version back is named", arguments: [false, true])
    func heldBack(isBelowFloor: Bool) throws {
        var cluster = try cluster([member("n1"), member("n2")], [])
        cluster.members[1].holdsVersionBack = true
        cluster.waitsForUpgrade = isBelowFloor ? true : nil
        #expect(
            ClusterReport(cluster).summary == [
                "the state version stays at 1 until you upgrade or remove n2",
                isBelowFloor ? "unavailable: nothing is served until the upgrade is finished." : "healthy, balanced",
            ])
    }

    @Test("the summary says for each zone whether its loss is survived")
    func zones() throws {
        var cluster = try cluster([member("n1")], [])
        #expect(ClusterReport(cluster).zoneTolerance == nil)
        cluster.zones = ["", "a", "b"].map { name in .with { ($0.name, $0.survivesLoss) = (name, !name.isEmpty) } }
        let line = "survives the loss of zone a or zone b, but cannot survive the loss of the nodes without a zone"
        #expect(ClusterReport(cluster).summary.contains(line))
    }

    @Test("a node without shards or leaderships has no holdings to report")
    func holdsNothing() throws {
        let empty = member("n2", shards: 0).replacing("\"leaders\":1", with: "\"leaders\":0")
        let report = ClusterReport(try cluster([member("n1"), empty], []))
        #expect(report.holdings(of: "n2") == nil)
        #expect(report.holdings(of: "n1") == "n1 still has 2 shards and leads 1")
        #expect(report.holdings(of: "n9") == nil)
    }

    @Test(
        "consecutive shards are shown as a range",
        arguments: [(["3"], "shard 3"), (["1", "2", "3", "7"], "shards 1-3, 7")])
    func runs(ids: [String], text: String) {
        #expect(Wording.shards(ids) == text)
    }
}
