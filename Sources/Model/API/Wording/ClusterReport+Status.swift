/// Why the cluster has its status, and how it becomes healthy again.
extension ClusterReport {
    package var status: ClusterStatus { ClusterStatus(of: cluster) }

    /// The sentences that follow the status and a colon.
    package var explanation: String {
        switch status {
        case .healthy:
            if let absence { return "every shard is served, but \(absence)." }
            let spare: String = cluster.survivesFailures.map { " The cluster \(tolerance(of: $0))." } ?? ""
            return "every shard has a leader and all its replicas.\(spare)"
        case .degraded:
            let loss = leftOut.isEmpty ? "Nothing is lost" : "Every shard is served"
            return "\(absence ?? shortage). \(loss)\(margin)."
        case .unavailable:
            return absence.map { "\($0), and \(outage)." } ?? "\(outage)."
        }
    }

    /// What to do about missing nodes, leaders and replicas. A finding of damage names its own remedy.
    package var advice: String? {
        if mayLackMajority, leftOut.isEmpty, !absent.contains(where: { $0.blocked == true }) {
            return "start or reconnect the missing nodes; if they cannot return, stop a remaining node and run "
                + "dmcheck shard recover on it: see \"A majority is lost\" in Runbooks.md"
        }
        let steps = [adviceOnLeftOut, adviceOnDead, adviceOnNetwork, adviceOnDisk].compactMap(\.self)
        guard steps.isEmpty else { return steps.joined(separator: "; ") }
        guard !isDamaged else { return nil }
        switch status {
        case .healthy: return nil
        // A note names the members that the upgrade waits for.
        case .unavailable where cluster.healthy: return nil
        case .unavailable: return "an election takes a few seconds; if this lasts longer, read the nodes' logs"
        case .degraded where !absent.isEmpty:
            return "stop no other node, and check that \(absent.map(\.name).joinedWithAnd) \(Self.verb(absent)) running"
        case .degraded where !lagging.isEmpty:
            return "stop no node until \(lagging.joinedWithAnd) \(lagging.count == 1 ? "has" : "have") caught up; if "
                + "dmcheck shard list shows no progress, check the disk, the firewall and the MTU: "
                + "see \"A replica makes no progress\" in Runbooks.md"
        case .degraded: return "stop no node until the replicas are copied; dmcheck shard list shows the progress"
        }
    }

    /// One line for each node that answers, and each reason for which some of its voters do not work.
    var voterNotes: [String] {
        members.filter { !$0.isAbsent }.flatMap { member in
            VoterFault.allCases.compactMap { fault in
                guard let words = fault.words, let groups = groups(on: member.name, with: fault) else { return nil }
                return "\(member.name) \(words) \(groups)"
            }
        }
    }

    /// Names the shards, and the registry, in which the node's voter has this fault; `nil` if there are none.
    private func groups(on node: String, with fault: VoterFault) -> String? {
        func isAffected(_ replica: Cluster.Replica) -> Bool { replica.node == node && replica.fault == fault.rawValue }
        let shards = cluster.shards.filter { $0.replicas.contains(where: isAffected) }.map(\.id)
        let registry = cluster.registryReplicas?.contains(where: isAffected) == true ? ["the registry"] : []
        let all = (shards.isEmpty ? [] : [Self.briefly(shards)]) + registry
        return all.isEmpty ? nil : all.joinedWithAnd
    }

    // MARK: Advice

    private var mayLackMajority: Bool {
        cluster.minority == true || !leaderless.isEmpty && (absent.count > 1 || absent.count * 2 == members.count)
    }

    private var adviceOnLeftOut: String? {
        guard !leftOut.isEmpty else { return nil }
        // After a recovery of single shards, the other shards wait for these same nodes.
        let exception = cluster.healthy ? "" : ", unless it was a recovery with --shard"
        return "a recovery has gone on without \(leftOut.joinedWithAnd), so never use "
            + "\(leftOut.count == 1 ? "its old folder" : "their old folders") again\(exception): "
            + "see step 5 of \"A majority is lost\" in Runbooks.md"
    }

    private var adviceOnDead: String? {
        let dead = members.filter { $0.isGone && $0.leftOut != true && $0.blocked != true }.map(\.name)
        guard !dead.isEmpty else { return nil }
        return "start \(dead.joinedWithAnd) again; to replace a node that cannot return, "
            + "see \"One node is lost\" in Runbooks.md"
    }

    private var adviceOnNetwork: String? {
        guard members.contains(where: { $0.blocked == true || $0.noTCPTo != nil }) else { return nil }
        return "if this lasts, check that each node's firewall lets TCP in at the peer port, and check the MTU: "
            + "see \"Nodes do not find each other\" in Runbooks.md"
    }

    private var adviceOnDisk: String? {
        members.first { $0.diskStalled == true }.map {
            "check the disk of \($0.name): see \"A node is slow or fails calls\" in Runbooks.md"
        }
    }

    // MARK: Facts

    private var absent: [Cluster.Member] { members.filter(\.isAbsent) }
    private var leftOut: [String] { members.filter { $0.leftOut == true }.map(\.name) }
    private var leaderless: [String] { cluster.shards.filter { $0.leader == nil }.map(\.id) }
    private var isDamaged: Bool { !damage(includingReplaced: false).isEmpty }

    /// The nodes that have a voter that does not work.
    private var lagging: [String] {
        let replicas = cluster.shards.flatMap(\.replicas) + (cluster.registryReplicas ?? [])
        return members.map(\.name).filter { name in replicas.contains { $0.node == name && $0.fault != nil } }
    }

    private static func verb(_ subjects: some Collection) -> String { subjects.count == 1 ? "is" : "are" }

    /// Names the nodes that do not answer; `nil` if all do.
    private var absence: String? {
        guard !absent.isEmpty else { return nil }
        let state: String = absent.allSatisfy { $0.health == "dead" } ? "down" : "not answering"
        return "\(absent.map(\.name).joinedWithAnd) \(Self.verb(absent)) \(state)"
    }

    /// What a degraded cluster lacks if all its nodes answer.
    private var shortage: String {
        if !lagging.isEmpty { return "\(lagging.joinedWithAnd) \(Self.verb(lagging)) not keeping up" }
        let count = cluster.underReplicated
        return "replicas are missing for \(count > 0 ? Wording.count(count, "shard") : "the registry")"
    }

    /// How many more failures a degraded cluster survives, as the end of a sentence.
    private var margin: String {
        guard let failures = cluster.survivesFailures else { return "" }
        if failures > 0 { return ", and \(Wording.count(failures, "more node")) may fail" }
        return absent.isEmpty && lagging.isEmpty ? ", but no node may fail" : ", but no other node may fail"
    }

    private var outage: String {
        if cluster.healthy { return "nothing is served until the upgrade is finished" }
        if !leaderless.isEmpty { return "there is no leader for \(Self.briefly(leaderless))" }
        return isDamaged ? "a damaged replica is not replaced yet" : "the registry has no leader"
    }
}

extension VoterFault {
    /// What stands between a node and its shards in a note; `nil` if another note explains the fault.
    fileprivate var words: String? {
        switch self {
        case .silent, .damaged, .diskStalled: nil
        case .missing: "lacks its replica of"
        case .cutOff: "is cut off from another voter of"
        case .copying: "waits for a copy of"
        case .behind: "is behind in"
        }
    }
}
