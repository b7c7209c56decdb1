import API
import Testing

@Suite("What the status advises")
struct StatusAdviceTests {
    /// Three nodes that answer, and two shards.
    private func threeNodes() -> Cluster {
        var cluster = Cluster.madeUp(nodes: 3, shards: 2)
        for index in cluster.members.indices { cluster.members[index].version = "0.6.0" }
        cluster.registryReplicas = cluster.shards[0].replicas
        cluster.survivesFailures = 1
        return cluster
    }

    private func silence(_ index: Int, as health: String, in cluster: inout Cluster) {
        cluster.members[index].health = health
        cluster.members[index].version = nil
        cluster.members[index].silent = true
        (cluster.underReplicated, cluster.survivesFailures) = (2, 0)
    }

    @Test("a node that waits for copies is named, and no other may be stopped")
    func copies() {
        var cluster = threeNodes()
        cluster.shards[0].replicas[2].fault = "copying"
        cluster.shards[1].replicas[1].fault = "copying"
        cluster.registryReplicas?[2].fault = "behind"
        (cluster.underReplicated, cluster.survivesFailures) = (2, 0)
        let report = ClusterReport(cluster)
        #expect(report.notes.prefix(2) == ["n3 waits for a copy of shards 1-2", "n3 is behind in the registry"])
        #expect(report.advice?.hasPrefix("stop no node until n3 has caught up") == true)
        #expect(report.advice?.contains("the firewall and the MTU") == true)
        #expect(report.summary.last == "degraded: n3 is not keeping up. Nothing is lost, but no other node may fail.")
    }

    @Test("a lost node counts as replaced only when others have its replicas")
    func lost() {
        var cluster = threeNodes()
        silence(2, as: "dead", in: &cluster)
        cluster.members[2].state = "lost"
        for index in cluster.shards.indices { cluster.shards[index].target = ["n1", "n2"] }
        #expect(
            ClusterReport(cluster).notes[0] == "n3 is dead, and its shards wait, because no other node can take over")
        for index in cluster.shards.indices { cluster.shards[index].target.append("n4") }
        #expect(ClusterReport(cluster).notes[0] == "n3 is dead, and is being replaced")
        for index in cluster.shards.indices { cluster.shards[index].replicas.removeAll { $0.node == "n3" } }
        #expect(ClusterReport(cluster).notes[0] == "n3 is dead, and replaced")
    }

    @Test("a voter of the registry alone makes the cluster degraded")
    func registry() {
        var cluster = threeNodes()
        cluster.registryUnderReplicated = true
        #expect(
            ClusterReport(cluster).summary.last?.hasPrefix("degraded: replicas are missing for the registry") == true)
    }

    @Test("a node that answers is no fault while gossip suspects it, and neither is a silent one that is joining")
    func noFault() {
        var cluster = threeNodes()
        cluster.members[1].health = "suspect"
        cluster.members.append(.with { ($0.name, $0.state, $0.health, $0.silent) = ("n4", "joining", "suspect", true) })
        #expect(ClusterReport(cluster).summary.suffix(2) == ["survives the failure of 1 node", "healthy, balanced"])
    }

    @Test("a node that has just been killed makes the cluster degraded")
    func justKilled() {
        var cluster = threeNodes()
        silence(2, as: "suspect", in: &cluster)
        #expect(
            ClusterReport(cluster).summary.suffix(2) == [
                "stop no other node, and check that n3 is running",
                "degraded: n3 is not answering. Nothing is lost, but no other node may fail.",
            ])
    }

    @Test(
        "while gossip hears the missing nodes, the advice is the firewall and never a recovery",
        arguments: [[2], [1, 2]])
    func firewall(blocked: [Int]) throws {
        var cluster = threeNodes()
        for index in blocked {
            silence(index, as: "suspect", in: &cluster)
            cluster.members[index].blocked = true
        }
        if blocked.count == 2 { (cluster.healthy, cluster.minority, cluster.shards[0].leader) = (false, true, nil) }
        let report = ClusterReport(cluster)
        let advice = try #require(report.advice)
        #expect(report.notes.contains("n3 does not answer over TCP, although it was just heard"))
        for word in ["firewall", "MTU"] { #expect(advice.contains(word)) }
        #expect(!advice.contains("recover"))
    }

    @Test("two nodes that are apart are named by the third")
    func apart() {
        var cluster = threeNodes()
        cluster.members[0].noTCPTo = ["n2"]
        let report = ClusterReport(cluster)
        #expect(report.notes == ["n1 has no TCP connection to n2"])
        #expect(report.advice?.contains("firewall") == true)
    }

    @Test("nodes that a recovery has left out are not to be started, and no loss is denied")
    func afterRecovery() {
        var cluster = threeNodes()
        for index in [1, 2] {
            silence(index, as: "dead", in: &cluster)
            cluster.members[index].leftOut = true
        }
        #expect(
            ClusterReport(cluster).summary.suffix(2) == [
                "a recovery has gone on without n2 and n3, so never use their old folders again: "
                    + "see step 5 of \"A majority is lost\" in Runbooks.md",
                "degraded: n2 and n3 are down. Every shard is served, but no other node may fail.",
            ])
        // Between the recoveries of a larger cluster, some shards have no leader yet.
        (cluster.healthy, cluster.shards[1].leader) = (false, nil)
        let advice = ClusterReport(cluster).advice ?? ""
        #expect(advice.contains("never use their old folders again, unless it was a recovery with --shard"))
        #expect(!advice.contains("start"))
    }
}
