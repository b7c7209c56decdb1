/// Why the cluster has its status, and how it becomes healthy again.
extension ClusterReport {
    package var status: ClusterStatus { ClusterStatus(of: cluster) }

    /// The sentences that follow the status and a colon.
    package var explanation: String {
        switch status {
        case .healthy:
            if let absence { return "every shard is served, but \(absence). If that lasts, the cluster is degraded." }
            let spare: String = cluster.survivesFailures.map { " The cluster \(tolerance(of: $0))." } ?? ""
            return "every shard has a leader and all its replicas.\(spare)"
        case .degraded:
            let shortage: String = "replicas are missing for \(Wording.count(cluster.underReplicated, "shard"))"
            return "\(absence ?? shortage). Nothing is lost\(margin)."
        case .unavailable:
            return absence.map { "\($0), and \(outage)." } ?? "\(outage)."
        }
    }

    /// What to do about missing nodes, leaders and replicas. A finding of damage names its own remedy.
    package var advice: String? {
        let dead: [String] = members.filter { $0.health == "dead" }.map(\.name)
        let mayLackMajority: Bool = absent.count > 1 || absent.count * 2 == members.count
        if cluster.minority == true || !leaderless.isEmpty && mayLackMajority {
            return "start or reconnect the missing nodes; if they cannot return, stop a remaining node and run "
                + "dmcheck shard recover on it: see \"A majority is lost\" in Runbooks.md"
        }
        if !dead.isEmpty {
            return "start \(dead.joinedWithAnd) again; to replace a node that cannot return, "
                + "see \"One node is lost\" in Runbooks.md"
        }
        if let stalled = members.first(where: { $0.diskStalled == true }) {
            return "check the disk of \(stalled.name): see \"A node is slow or fails calls\" in Runbooks.md"
        }
        guard !isDamaged else { return nil }
        return switch status {
        case .healthy: nil
        case .degraded: "stop no node until the replicas are copied; dmcheck shard list shows the progress"
        case .unavailable: "an election takes a few seconds; if this lasts longer, read the nodes' logs"
        }
    }

    private var absent: [Cluster.Member] { members.filter { $0.health != "alive" } }
    private var leaderless: [String] { cluster.shards.filter { $0.leader == nil }.map(\.id) }
    private var isDamaged: Bool { !damage(includingReplaced: false).isEmpty }

    /// Names the nodes that do not work; `nil` if all do.
    private var absence: String? {
        guard !absent.isEmpty else { return nil }
        let state: String = absent.allSatisfy { $0.health == "dead" } ? "down" : "not answering"
        return "\(absent.map(\.name).joinedWithAnd) \(absent.count == 1 ? "is" : "are") \(state)"
    }

    /// How many more failures a degraded cluster survives, as the end of a sentence.
    private var margin: String {
        guard let failures = cluster.survivesFailures else { return "" }
        if failures > 0 { return ", and \(Wording.count(failures, "more node")) may fail" }
        return absent.isEmpty ? ", but no node may fail" : ", but no other node may fail"
    }

    private var outage: String {
        if !leaderless.isEmpty { return "there is no leader for \(Self.briefly(leaderless))" }
        return isDamaged ? "a damaged replica is not replaced yet" : "the registry has no leader"
    }
}
