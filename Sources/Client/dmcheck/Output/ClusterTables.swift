import CheckClient
import CommandIO

/// What `node list` and `shard list` print.
extension ClusterReport {
    /// A table of nodes, followed by the summary.
    package var nodes: String {
        var table = TextTable(
            "NAME", "STATE", "HEALTH", "LEADERS", "SHARDS", "ARRIVING", "LEAVING", "ZONE", "WEIGHT", "CLOCK", "HTTP",
            "PEER", "VERSION")
        let rows = members.map { member in
            [
                member.name, member.state, member.health, "\(member.leaders)", "\(member.shards)",
                "\(arriving(at: member.name))", "\(leaving(member.name))", member.zone.isEmpty ? "-" : member.zone,
                "\(member.weight)", member.clockOffsetSeconds.map { Wording.number($0) + " s" } ?? "-", member.http,
                member.peer, member.version ?? "unknown",
            ]
        }
        return (table.lines(rows) + [""] + summary).joined(separator: "\n")
    }

    /// A table of shards with their leaders, replicas and moves, followed by the summary.
    package var shards: String {
        var table = TextTable("SHARD", "LEADER", "TERM", "REPLICAS", "MOVE")
        let rows = cluster.shards.map { shard in
            [
                shard.id, shard.leader ?? "none", "\(shard.term)", replicas(of: shard), move(of: shard) ?? "-",
            ]
        }
        return (table.lines(rows) + [""] + summary).joined(separator: "\n")
    }

    private func replicas(of shard: Cluster.Shard) -> String {
        shard.replicas.sorted { Self.precedes($0.node, $1.node) }.map(text).joined(separator: " ")
    }

    private func text(_ replica: Cluster.Replica) -> String {
        let absent = health[replica.node].map { $0 == "alive" ? "" : "(\($0))" } ?? "(unknown)"
        return "\(replica.node)\(absent):\(replica.role)@\(replica.applied)" + (replica.digest.map { "=\($0)" } ?? "")
    }
}
