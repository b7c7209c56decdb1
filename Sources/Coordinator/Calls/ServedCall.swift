import Checks
import HashRing

/// Executes another node's call on this node.
struct ServedCall: Operation {
    let peer: NodeID
    let call: CallID
    let body: CallBody

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin: return begin(in: &node)
        case .outcome(_, .success(let outcome)): answer(.outcome(outcome), in: &node)
        case .answer(_, .success(let result)): answer(.found(result), in: &node)
        case .registry(_, .success(let outcome)):
            answer(.registry(outcome, version: node.replicated.version), in: &node)
        case .drained: answer(.drained, in: &node)
        case .outcome(_, .failure(let loss)), .answer(_, .failure(let loss)), .registry(_, .failure(let loss)):
            if loss == .noLeader { elsewhere(in: &node) } else { answer(.lost(loss), in: &node) }
        default: return .running
        }
        return .finished
    }

    private func begin(in node: inout NodeState) -> Progress {
        let ticket = Ticket(operation: node.current, step: 0, isForwarded: true)
        switch body {
        case .command(let shard, let command, let admits):
            guard isLedHere(in: &node) else { return .finished }
            if admits {
                node.admit(command, to: shard, ticket: ticket)
            } else {
                node.propose(command, to: shard, ticket: ticket)
            }
        case .query(let shard, let query):
            guard isLedHere(in: &node) else { return .finished }
            node.ask(query, of: shard, ticket: ticket)
        case .registry(let entry):
            guard isLedHere(in: &node) else { return .finished }
            guard let entry else {
                node.refreshRegistry(ticket: ticket)
                break
            }
            guard let command = try? RegistryEntry(encoded: entry).command, command.mayCome(from: peer) else {
                answer(.lost(.fault), in: &node)
                return .finished
            }
            node.propose(command, ticket: ticket)
        case .sources(let shard, let tallies):
            if let room = node.count(tallies, at: shard) {
                answer(.room(room), in: &node)
            } else {
                elsewhere(in: &node)
            }
            return .finished
        case .drain(let home): node.drainHere(toward: home)
        case .report:
            answer(.report(node.report), in: &node)
            return .finished
        }
        return .running
    }

    /// Whether this node is the leader, including a newly elected one for which the call will wait. Otherwise answers
    /// with a leader hint.
    private func isLedHere(in node: inout NodeState) -> Bool {
        guard let position = position(in: node),
            node.groups[position].isEstablishedLeader || node.groups[position].leads
        else {
            elsewhere(in: &node)
            return false
        }
        return true
    }

    /// Answers with a leader hint. A call is never forwarded twice.
    private func elsewhere(in node: inout NodeState) {
        let leader = position(in: node).flatMap { node.routes.leader(of: $0) }
        answer(.elsewhere(leader == node.identity.node ? nil : leader), in: &node)
    }

    private func position(in node: NodeState) -> Int? {
        switch body {
        case .command(let shard, _, _), .query(let shard, _), .sources(let shard, _): node.position(of: shard)
        case .registry: 0
        case .drain, .report: nil
        }
    }

    private func answer(_ answer: CallAnswer, in node: inout NodeState) {
        node.post(.answer(call, answer), to: peer)
    }
}
