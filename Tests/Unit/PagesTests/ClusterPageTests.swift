import API
import Foundation
import Testing

@Suite("The Cluster page and its ring")
struct ClusterPageTests {
    /// What is drawn for a shard: its rim, and then its replicas from the outside in.
    private func shapes(ofShard id: Int, in page: String) throws -> [String] {
        let start: String.Index = try #require(page.firstRange(of: "<g id=\"shard-\(id)\">")).upperBound
        let end: String.Index = try #require(page[start...].firstRange(of: "</g>")).lowerBound
        return page[start..<end].matches(of: /class="(?:rim )?([a-z]+)/).map { String($0.1) }.filter { $0 != "area" }
    }

    @Test("a dead node's replicas are missing, nothing moves to it, and the page says what to do")
    func deadNode() async throws {
        var cluster: Cluster = .madeUp(nodes: 4, shards: 3)
        cluster.members[1].health = "dead"
        cluster.members[1].downSince = Date(timeIntervalSince1970: 86_400 + 3723)
        cluster.members[0].bytesOnDisk = 5_432_000_000
        (cluster.underReplicated, cluster.survivesFailures) = (2, 0)
        for index in [0, 1] { cluster.shards[index].underReplicated = true }
        cluster.shards[1].leader = "n4"
        cluster.shards[1].move = .with { ($0.to, $0.stage) = ("n2", "waiting") }
        let page: String = try await MadeUpNode(cluster: cluster).clusterPage()
        #expect(try shapes(ofShard: 1, in: page) == ["short", "leader", "missing", "follower"])
        #expect(try shapes(ofShard: 2, in: page) == ["short", "missing", "follower", "leader"])
        #expect(try shapes(ofShard: 3, in: page) == ["complete", "follower", "leader", "follower"])
        #expect(page.contains("<b>degraded:</b> n2 is down. Nothing is lost, but no other node may fail."))
        #expect(page.contains("What to do:</strong> start n2 again"))
        #expect(page.contains("n4 (leader), n2 (dead), n3"))
        #expect(page.contains("<td>5.4 GB</td>"))
        #expect(page.contains("dead</span> <small>since 1970-01-02 01:02:03</small>"))
        #expect(!page.contains("healthy"))
        #expect(ClusterReport(cluster).arriving(at: "n2") == 0)
    }

    @Test("a suspect node is marked before it counts as dead")
    func suspect() async throws {
        var cluster: Cluster = .madeUp(nodes: 3, shards: 1)
        cluster.members[1].health = "suspect"
        let page: String = try await MadeUpNode(cluster: cluster).clusterPage()
        #expect(page.contains("degraded:</b> n2 is not answering."))
        #expect(page.contains(">n2?</text>"))
        #expect(page.contains("class=\"follower suspect\""))
    }

    @Test("a voter that does not work is missing from the ring, although its node lives")
    func voterBehind() async throws {
        var cluster: Cluster = .madeUp(nodes: 3, shards: 1)
        (cluster.underReplicated, cluster.shards[0].underReplicated) = (1, true)
        cluster.shards[0].replicas[2].fault = "copying"
        let page: String = try await MadeUpNode(cluster: cluster).clusterPage()
        #expect(try shapes(ofShard: 1, in: page) == ["short", "leader", "follower", "missing"])
        #expect(page.contains("n1 (leader), n2, n3 (not working)"))
    }

    @Test("a learner is arriving only while its shard is copied")
    func move() async throws {
        var cluster: Cluster = .madeUp(nodes: 4, shards: 2)
        cluster.shards[0].target = ["n1", "n2", "n4"]
        cluster.shards[0].replicas.append(.with { ($0.node, $0.role) = ("n4", "learner") })
        cluster.shards[0].move = .with { ($0.to, $0.stage) = ("n4", "copying") }
        cluster.shards[1].replicas[2].role = "learner"
        let page: String = try await MadeUpNode(cluster: cluster).clusterPage()
        #expect(try shapes(ofShard: 1, in: page) == ["moving", "leader", "follower", "leaving", "arriving"])
        #expect(try shapes(ofShard: 2, in: page) == ["complete", "leader", "follower", "follower"])
    }

    @Test("a node in a minority draws the ring without waiting for leaders, and calls nobody dead")
    func minority() async throws {
        var cluster: Cluster = .madeUp(nodes: 3, shards: 1)
        (cluster.healthy, cluster.minority) = (false, true)
        cluster.shards[0].leader = nil
        for index in [1, 2] { cluster.members[index].health = "dead" }
        let page: String = try await MadeUpNode(cluster: cluster).clusterPage()
        #expect(try shapes(ofShard: 1, in: page) == ["leaderless", "follower", "missing", "missing"])
        #expect(page.contains("unavailable:</b> n2 and n3 are not answering, and there is no leader for shard 1."))
        #expect(!page.contains("dead"))
    }

    @Test("many shards without a leader are counted, not listed")
    func manyShards() {
        var cluster: Cluster = .madeUp(nodes: 4, shards: 256)
        cluster.healthy = false
        for index in stride(from: 0, to: 256, by: 4) { cluster.shards[index].leader = nil }
        #expect(ClusterReport(cluster).explanation == "there is no leader for 64 shards.")
    }

    @Test("every shard is drawn, with no more numbers than fit", arguments: [(1, 1, 1), (3, 16, 16), (12, 256, 33)])
    func sizes(nodes: Int, shards: Int, numbers: Int) async throws {
        let page: String = try await MadeUpNode(cluster: .madeUp(nodes: nodes, shards: shards)).clusterPage()
        #expect(page.ranges(of: "class=\"leader hue").count == shards)
        #expect(page.ranges(of: "class=\"track ").count == nodes)
        #expect(page.ranges(of: "<text x=").count == numbers)
    }
}
