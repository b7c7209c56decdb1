import Consensus
import HashRing

/// Asks the preferred leaders of groups whether they have applied enough to take over.
///
/// A node's report covers all its groups, so the groups that wait for one node share a single request.
struct SuccessorChecks: Sendable {
    private var waiting: [NodeID: [(group: GroupKey, index: LogIndex)]] = [:]

    mutating func ask(_ node: NodeID, whetherItHas index: LogIndex, of group: GroupKey, in agenda: inout Agenda) {
        if waiting[node] == nil { agenda.start(SuccessorReport(successor: node)) }
        waiting[node, default: []].append((group, index))
    }

    /// Returns the groups that the node can take over. The others ask again later.
    mutating func takeReady(at node: NodeID, by report: NodeReport?) -> [GroupKey] {
        let asked = waiting.removeValue(forKey: node) ?? []
        return asked.filter { group, index in
            report?.replica(of: group).map { $0.applied >= index.rawValue } ?? false
        }.map(\.group)
    }
}

private struct SuccessorReport: Duty {
    let successor: NodeID

    func begin(in node: inout NodeContext) { node.askForReport(of: successor, thenResume) }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        guard case .report(let report, _) = reply else { return node.end(with: .successorAsked(successor, nil)) }
        node.end(with: .successorAsked(successor, report))
    }
}
