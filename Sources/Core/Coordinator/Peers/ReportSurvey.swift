import HashRing
import ShardMessages

/// Collects a ``NodeReport`` from every reachable node. Nodes that do not answer in time are left out.
struct ReportSurvey: Sendable {
    typealias Leader = (node: NodeID, term: UInt64, leadership: NodeReport.Leadership)

    private(set) var reports: [NodeID: NodeReport] = [:]
    /// When the nodes were asked, on the monotonic clock. No report is older.
    private(set) var began: Duration = .zero
    private var outstanding: Int = 0
    private var leaders: [GroupKey: Leader] = [:]
    /// The leaders in the surveys that this one repeats.
    private var earlierLeaders: [GroupKey: Leader] = [:]

    var isFinished: Bool { outstanding == 0 && !reports.isEmpty }

    mutating func begin(in node: inout NodeContext, _ next: Continuation) {
        self = ReportSurvey()
        add(node.report, of: node.identity.node)
        began = node.now.monotonic
        outstanding = node.connectedPeers.count
        for peer in node.connectedPeers { node.askForReport(of: peer, next) }
    }

    /// Asks again for the sake of the groups that showed no leader. The others keep theirs if they show none this time,
    /// because while hundreds of shards move, one of them is between two leaders at every moment.
    mutating func beginAgain(in node: inout NodeContext, _ next: Continuation) {
        let known = earlierLeaders.merging(leaders) { $1 }
        begin(in: &node, next)
        earlierLeaders = known
    }

    private mutating func add(_ report: NodeReport, of node: NodeID) {
        reports[node] = report
        for replica in report.replicas {
            guard let leadership = replica.leadership, replica.term >= leaders[replica.group]?.term ?? 0 else {
                continue
            }
            leaders[replica.group] = (node, replica.term, leadership)
        }
    }

    /// Takes one node's report, or its loss.
    mutating func handleReply(_ reply: Reply) {
        if case .report(let report, let node) = reply { add(report, of: node) }
        outstanding -= 1
    }

    func isDiskStalled(at node: NodeID) -> Bool { reports[node]?.condition.isDiskStalled == true }

    func isDamaged(_ group: GroupKey, at node: NodeID) -> Bool {
        reports[node]?.condition.findings.contains { $0.group == group && !$0.isReplaced } == true
    }

    /// Whether neither node reports that it lacks a link to the other.
    func areLinked(_ one: NodeID, _ other: NodeID) -> Bool {
        reports[one]?.condition.unlinked.contains(other) != true
            && reports[other]?.condition.unlinked.contains(one) != true
    }

    func isDigesting(_ group: GroupKey, at node: NodeID) -> Bool {
        // Only a node with a `DigestRound` names the registry. That round is for the replicas of all nodes.
        reports.values.contains { $0.condition.digesting.first == .registry }
            || reports[node]?.condition.digesting.contains(group) == true
    }

    var isAnyDigesting: Bool { reports.values.contains { !$0.condition.digesting.isEmpty } }

    /// The leader's view of the group. If several nodes claim to lead, the highest term wins.
    func leadership(of group: GroupKey) -> NodeReport.Leadership? { leader(of: group)?.leadership }

    func leader(of group: GroupKey) -> Leader? {
        leaders[group] ?? earlierLeaders[group].flatMap { reports[$0.node] == nil ? nil : $0 }
    }

    func replica(of group: GroupKey, on node: NodeID) -> NodeReport.Replica? {
        reports[node]?.replica(of: group)
    }
}

// Every release lists these in the order of their groups.
extension NodeReport {
    func replica(of group: GroupKey) -> Replica? {
        let first = replicas.dropFirst(replicas.partitioningIndex { $0.group >= group }).first
        return first?.group == group ? first : nil
    }

    func followers(in group: GroupKey) -> ArraySlice<Follower> {
        let start = condition.followers.partitioningIndex { $0.group >= group }
        return condition.followers[start...].prefix { $0.group == group }
    }
}

/// Collects the reports of all nodes for the periodic work: compaction, comparisons and replacements.
struct UpkeepSurvey: Duty {
    private var survey: ReportSurvey = ReportSurvey()

    mutating func begin(in node: inout NodeContext) {
        survey.begin(in: &node, thenResume)
        if survey.isFinished { node.end(with: .surveyed(survey)) }
    }

    mutating func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        survey.handleReply(reply)
        if survey.isFinished { node.end(with: .surveyed(survey)) }
    }
}
