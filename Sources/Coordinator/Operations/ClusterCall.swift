import Checks
import Consensus
import HashRing

/// Builds the cluster view from the members' reports.
///
/// If digests are requested, a log command makes all replicas of a shard compute one at the same index. Reports are
/// polled until all digests are present. Digests from other indexes or calls are not shown. A stale read shows the
/// latest existing digests.
struct ClusterCall: Operation {
    let wantsDigest: Bool
    var outstanding = 0
    var survey = ReportSurvey()
    /// The shards whose `digest` command succeeded.
    var taken: Set<ShardID> = []
    var patience = Duration.zero

    var delivery: DeliveryOutcome { .notApplied }

    mutating func advance(_ event: Event, in node: inout NodeContext) throws(Refusal) -> Progress {
        switch event {
        case .begin:
            patience = node.now.monotonic + Limits.digestTimeout
            // Use the local registry, so that the view is available even if the registry has no leader.
            node.noteStaleness(of: [.registry])
            if wantsDigest, !node.readsStale { takeDigests(in: &node) } else { return look(in: &node) }
        case .outcome(let shard, let result):
            if case .success(.digest) = result { taken.insert(node.shards[shard]) }
            outstanding -= 1
            if outstanding == 0 { return look(in: &node) }
        case .report, .silent:
            survey.take(event)
            if survey.isFinished { return conclude(in: &node) }
        case .due: return look(in: &node)
        default: try event.refuseIfReply()
        }
        return .running
    }

    private mutating func takeDigests(in node: inout NodeContext) {
        outstanding = node.shards.count
        for shard in node.shards { node.admit(.digest, to: shard, step: shard.index) }
    }

    private mutating func look(in node: inout NodeContext) -> Progress {
        survey.begin(in: &node)
        return survey.isFinished ? conclude(in: &node) : .running
    }

    private func conclude(in node: inout NodeContext) -> Progress {
        if wantsDigest, !isEveryDigestThere(in: node), node.now.monotonic < patience {
            node.wake(after: Limits.digestRetry)
            return .running
        }
        let digested = !wantsDigest ? [] : node.readsStale ? Set(node.shards) : taken
        return node.finish(.cluster(node.view(from: survey, digested: digested)))
    }

    /// Whether every replica has taken its digest at the same index as the others of its shard.
    private func isEveryDigestThere(in node: NodeContext) -> Bool {
        node.shards.allSatisfy { shard in
            let indices = survey.reports.values.flatMap(\.replicas)
                .filter { $0.group == .shard(shard) }.map { $0.digest?.index }
            return !taken.contains(shard) || (Set(indices).count <= 1 && indices.allSatisfy { $0 != nil })
        }
    }
}

/// Collects a ``NodeReport`` from every reachable node. Nodes that do not answer in time are left out.
struct ReportSurvey: Sendable {
    private(set) var reports: [NodeID: NodeReport] = [:]
    private var outstanding = 0

    var isFinished: Bool { outstanding == 0 && !reports.isEmpty }

    mutating func begin(in node: inout NodeContext) {
        reports = [node.identity.node: node.report]
        outstanding = node.connectedPeers.count
        for peer in node.connectedPeers { node.askForReport(of: peer) }
    }

    /// Takes one node's ``Event/report(_:from:)`` or ``Event/silent``.
    mutating func take(_ event: Event) {
        if case .report(let report, let node) = event { reports[node] = report }
        outstanding -= 1
    }

    /// The leader's view of the group. If several nodes claim to lead, the highest term wins.
    func leadership(of group: GroupKey) -> NodeReport.Leadership? { leader(of: group)?.leadership }

    func leader(of group: GroupKey) -> (node: NodeID, term: UInt64, leadership: NodeReport.Leadership)? {
        var found: (node: NodeID, term: UInt64, leadership: NodeReport.Leadership)?
        for node in reports.keys.sorted() {
            for replica in reports[node]?.replicas ?? [] where replica.group == group {
                guard let leadership = replica.leadership, replica.term >= found?.term ?? 0 else { continue }
                found = (node, replica.term, leadership)
            }
        }
        return found
    }

    func replica(of group: GroupKey, on node: NodeID) -> NodeReport.Replica? {
        reports[node]?.replicas.first { $0.group == group }
    }
}
