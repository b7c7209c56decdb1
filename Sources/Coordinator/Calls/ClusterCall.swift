import Consensus
import HashRing
import ShardMessages
import Values

/// Builds the cluster view from the members' reports.
///
/// If digests are requested, a log command makes all replicas of a shard compute one at the same index. Reports are
/// polled until all digests are present. Digests from other indexes are not shown.
///
/// Large shards take longer than a call. While any is being read, a call begins no other digest and waits for those. A
/// stale read shows the latest digests and never begins one.
package struct ClusterCall: OperatorCall {
    package typealias Answer = ClusterView
    enum Step { case digested(ShardID), reported, rested }

    let wantsDigest: Bool
    var outstanding = 0
    var survey = ReportSurvey()
    /// The shards whose digests are shown; `nil` until it is known whether the digests of an earlier call are still
    /// being computed.
    var taken: Set<ShardID>?
    var patience = Duration.zero

    package init(digest: Bool = false) { wantsDigest = digest }

    var delivery: DeliveryOutcome { .notApplied }

    mutating func begin(in node: inout NodeContext) {
        patience = node.now.monotonic + Limits.digestTimeout
        // Use the local registry, so that the view is available even if the registry has no leader.
        node.noteStaleness(of: [.registry])
        if !wantsDigest { taken = [] }
        startSurvey(in: &node)
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .digested(let shard):
            if case .outcome(.digest) = reply { taken?.insert(shard) }
            outstanding -= 1
            if outstanding == 0 { startSurvey(in: &node) }
        case .reported:
            survey.handleReply(reply)
            if survey.isFinished { conclude(in: &node) }
        case .rested: startSurvey(in: &node)
        }
    }

    private mutating func startSurvey(in node: inout NodeContext) {
        survey.begin(in: &node, then(.reported))
        if survey.isFinished { conclude(in: &node) }
    }

    private mutating func conclude(in node: inout NodeContext) {
        if node.readsStale, wantsDigest {
            return finish(node.view(from: survey, digested: Set(node.shards)), in: &node)
        }
        if taken == nil, survey.reports.values.contains(where: { !$0.condition.digesting.isEmpty }) {
            taken = Set(node.shards)
        }
        guard let taken else {
            self.taken = []
            outstanding = node.shards.count
            for shard in node.shards { node.admit(.digest, to: shard, then(.digested(shard))) }
            return
        }
        if !taken.allSatisfy(hasAllDigests), node.now.monotonic < patience {
            return node.wake(after: Limits.digestRetry, then(.rested))
        }
        finish(node.view(from: survey, digested: taken), in: &node)
    }

    /// Whether every replica of the shard has its digest, at the same index as the others.
    private func hasAllDigests(of shard: ShardID) -> Bool {
        let indices = survey.reports.values.flatMap(\.replicas).filter { $0.group == .shard(shard) }
            .map { $0.digest?.index }
        return Set(indices).count <= 1 && indices.allSatisfy { $0 != nil }
    }
}

/// The reasons why the node cannot serve, one sentence each. Empty if it is ready. Anyone may ask.
package struct ReadinessCall: CoordinatorCall {
    package init() {}

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<[String]> {
        Plan(.success(cluster.obstacles), as: nil)
    }
}

/// Only checks that the caller is an operator and that the shard exists.
package struct ShardAccessCall: CoordinatorCall {
    let shard: ShardID

    package init(shard: ShardID) { self.shard = shard }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Void> {
        Plan(cluster.unknownShardRefusal(of: .shard(shard)).map { .failure($0) } ?? .success(()))
    }
}

/// Collects a ``NodeReport`` from every reachable node. Nodes that do not answer in time are left out.
struct ReportSurvey: Sendable {
    private(set) var reports: [NodeID: NodeReport] = [:]
    private var outstanding = 0

    var isFinished: Bool { outstanding == 0 && !reports.isEmpty }

    mutating func begin(in node: inout NodeContext, _ next: Continuation) {
        reports = [node.identity.node: node.report]
        outstanding = node.connectedPeers.count
        for peer in node.connectedPeers { node.askForReport(of: peer, next) }
    }

    /// Takes one node's report, or its loss.
    mutating func handleReply(_ reply: Reply) {
        if case .report(let report, let node) = reply { reports[node] = report }
        outstanding -= 1
    }

    func isDiskStalled(at node: NodeID) -> Bool { reports[node]?.condition.isDiskStalled == true }

    func isDamaged(_ group: GroupKey, at node: NodeID) -> Bool {
        reports[node]?.condition.findings.contains { $0.group == group && !$0.isReplaced } == true
    }

    func isDigesting(_ group: GroupKey, at node: NodeID) -> Bool {
        reports[node]?.condition.digesting.contains(group) == true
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
