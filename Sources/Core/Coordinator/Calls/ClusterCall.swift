import Consensus
import HashRing
import ShardMessages
import Values

/// Builds the cluster view from the members' reports.
///
/// If digests are requested, a log command makes all replicas of a shard compute one at the same index. Reports are
/// polled until all digests are present. Digests from other indexes are not shown.
///
/// Large shards, and many small ones, take longer than a call. While any is being read, a call begins no other digest and waits for those. A
/// stale read shows the latest digests and never begins one.
package struct ClusterCall: OperatorCall {
    package typealias Answer = ClusterView
    enum Step { case digested(ShardID), reported, rested, awaitedLeaders }

    let wantsDigest: Bool
    var outstanding = 0
    var survey = ReportSurvey()
    /// The shards whose digests are shown; `nil` until it is known whether the digests of an earlier call are still
    /// being computed.
    var taken: Set<ShardID>?
    var patience = Duration.zero
    /// Until then, a missing leader is waited for if every member answers.
    var leaderPatience: Duration = .zero

    package init(digest: Bool = false) { wantsDigest = digest }

    var needs: Needs { .belowFloor() }
    var delivery: DeliveryOutcome { .notApplied }

    mutating func begin(in node: inout NodeContext) {
        patience = node.now.monotonic + Limits.digestTimeout
        leaderPatience = node.now.monotonic + Limits.leaderWait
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
        case .awaitedLeaders:
            survey.beginAgain(in: &node, then(.reported))
            if survey.isFinished { conclude(in: &node) }
        }
    }

    private mutating func startSurvey(in node: inout NodeContext) {
        survey.begin(in: &node, then(.reported))
        if survey.isFinished { conclude(in: &node) }
    }

    /// A planned change of leader leaves a moment without one, which requests wait out too.
    private func showsTransfer(in node: inout NodeContext) -> Bool {
        node.registry.members.count > 1 && node.registry.members.allSatisfy { survey.reports[$0.node] != nil }
            && node.registry.groups.contains { survey.leader(of: $0) == nil }
    }

    private mutating func conclude(in node: inout NodeContext) {
        if node.now.monotonic < leaderPatience, showsTransfer(in: &node) {
            return node.wake(after: Limits.surveyRetry, then(.awaitedLeaders))
        }
        if node.readsStale, wantsDigest {
            return finish(node.view(from: survey, digested: Set(node.shards)), in: &node)
        }
        if taken == nil, survey.isAnyDigesting {
            taken = Set(node.shards)
        }
        if taken == nil, node.shards.count > Limits.digestsAtOnce {
            taken = Set(node.shards)
            node.start(DigestRound(waiting: node.shards[...]))
            return node.wake(after: Limits.digestRetry, then(.rested))
        }
        guard let taken else {
            self.taken = []
            outstanding = node.shards.count
            for shard in node.shards { node.admit(.digest, to: shard, then(.digested(shard))) }
            return
        }
        let isPending = wantsDigest && survey.isAnyDigesting
        if isPending || !taken.allSatisfy(hasAllDigests), node.now.monotonic < patience {
            return node.wake(after: Limits.digestRetry, then(.rested))
        }
        finish(node.view(from: survey, digested: taken), in: &node)
    }

    /// Whether every replica of the shard has its digest, at the same index as the others.
    private func hasAllDigests(of shard: ShardID) -> Bool {
        let indices = survey.reports.values.compactMap { $0.replica(of: .shard(shard)) }.map { $0.digest?.index }
        return Set(indices).count <= 1 && indices.allSatisfy { $0 != nil }
    }
}

/// The reasons why the node cannot serve, one sentence each. Empty if it is ready. Anyone may ask.
package struct ReadinessCall: CoordinatorCall {
    private let isAboutStartup: Bool
    private let isPartial: Bool

    /// - Parameters:
    ///   - isAboutStartup: asks instead why its own replicas have not caught up since its start.
    ///   - isPartial: whether the leaders of more than half of the shards are enough (I23).
    package init(isAboutStartup: Bool = false, isPartial: Bool = false) {
        self.isAboutStartup = isAboutStartup
        self.isPartial = isPartial
    }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<[String]> {
        Plan(.success(isAboutStartup ? cluster.startupObstacles : cluster.obstacles(isPartial: isPartial)), as: nil)
    }
}

/// Only checks, for a backup, that the caller is an operator and that the shard exists.
package struct ShardAccessCall: CoordinatorCall {
    let shard: ShardID

    package init(shard: ShardID) { self.shard = shard }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Void> {
        Plan(cluster.unknownShardRefusal(of: .shard(shard)).map { .failure($0) } ?? .success(()), needs: .belowFloor())
    }
}
