import Checks
import Consensus
import HashRing

/// Collects a ``NodeReport`` from every reachable node. Nodes that do not answer in time are left out.
struct ReportSurvey: Sendable {
    private(set) var reports: [NodeID: NodeReport] = [:]
    private var outstanding = 0

    /// The step number of the answers.
    static let step = 1000

    var isFinished: Bool { outstanding == 0 && !reports.isEmpty }

    mutating func begin(in node: inout NodeState) {
        reports = [node.identity.node: node.report]
        let ticket = Ticket(operation: node.current, step: Self.step)
        outstanding = node.peers.nodes.count
        for peer in node.peers.nodes {
            node.call(.report, at: peer, ticket: ticket, within: Limits.reportTimeout)
        }
    }

    mutating func take(_ event: Event) {
        switch event {
        case .report(_, let report, let node):
            reports[node] = report
            outstanding -= 1
        case .silent: outstanding -= 1
        default: break
        }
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

extension NodeState {
    /// This node's replicas and leaderships.
    var report: NodeReport {
        let replicas = groups.indices.compactMap { position -> NodeReport.Replica? in
            guard let raft = groups[position].raft else { return nil }
            let status = raft.status
            var leadership: NodeReport.Leadership?
            if groups[position].isEstablishedLeader {
                let catchingUp = status.followers.filter { $0.isLearner && !$0.isCaughtUp }
                leadership = NodeReport.Leadership(
                    configuration: status.configuration,
                    catchingUp: catchingUp.map { ($0.id, $0.match.rawValue) }, lastIndex: status.lastIndex.rawValue)
            }
            let applied = position == 0 ? status.applied.rawValue : summaries[position - 1]?.applied ?? 0
            return NodeReport.Replica(
                group: groups[position].key, id: raft.id, term: status.term.rawValue, applied: applied,
                digest: groups[position].digest, leadership: leadership)
        }
        return NodeReport(replicas: replicas, clockOffsetMilliseconds: Int(clocks.ownOffset))
    }
}
