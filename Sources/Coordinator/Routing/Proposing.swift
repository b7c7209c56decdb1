import Checks
import Coding
import Consensus
import HashRing

// Commands and queries from operations to shards and the registry. Each result or failure arrives as an event.

extension NodeState {
    /// Proposes `command` without waiting for its outcome.
    mutating func propose(_ command: Command, to shard: ShardID) { propose(command, to: shard, ticket: nil) }

    mutating func propose(_ command: Command, to shard: ShardID, ticket: Ticket?, admits: Bool = false) {
        if let ticket, let outcome = rules.outcome(beforeCommitOf: command) {
            agenda.complete(ticket, outcome: .success(outcome))
            return propose(command, to: shard, ticket: nil, admits: admits)
        }
        guard let position = position(of: shard) else {
            if let ticket { agenda.complete(ticket, outcome: .failure(.noLeader)) }
            return
        }
        guard groups[position].isEstablishedLeader else {
            return call(.command(shard, command, admits: admits), position: position, ticket: ticket)
        }
        groups[position].propose(.shard(command), ticket: ticket, in: &agenda)
    }

    mutating func ask(_ query: Query, of shard: ShardID, ticket: Ticket) {
        guard let position = position(of: shard) else {
            agenda.complete(ticket, answer: .failure(.noLeader))
            return
        }
        if requests.readsStale(ticket.operation), let age = staleness(of: position) {
            requests.noteStaleness(age, of: ticket.operation)
            return agenda.query(query, to: shard, ticket: ticket)
        }
        guard groups[position].isEstablishedLeader else {
            return call(.query(shard, query), position: position, ticket: ticket)
        }
        groups[position].ask(.shard(query), ticket: ticket, in: &agenda)
    }

    mutating func propose(_ command: RegistryCommand, ticket: Ticket?) {
        guard groups[0].isEstablishedLeader else { return call(command, ticket: ticket) }
        groups[0].propose(.registry(command), ticket: ticket, in: &agenda)
    }

    mutating func refreshRegistry(ticket: Ticket) {
        guard groups[0].isEstablishedLeader else { return call(.registry(entry: nil), position: 0, ticket: ticket) }
        groups[0].ask(.registry, ticket: ticket, in: &agenda)
    }

    /// Forwards an unproposed command to the current leader. A command without a ticket is dropped, because a new
    /// leader does the background work itself.
    mutating func forward(_ proposal: HostedGroup.Proposal, at position: Int) {
        guard let ticket = proposal.ticket else { return }
        guard !ticket.isForwarded else { return groups[position].fail(proposal.ticket, .noLeader, in: &agenda) }
        switch (proposal.body, groups[position].key) {
        case (.shard(let command), .shard(let shard)):
            call(.command(shard, command, admits: false), position: position, ticket: ticket)
        case (.registry(let command), _): call(command, ticket: ticket)
        case (.shard, .registry): preconditionFailure("a shard's command is not proposed to the registry")
        }
    }

    /// Forwards an unanswered query to the current leader.
    mutating func forward(_ question: HostedGroup.Question, at position: Int) {
        guard !question.ticket.isForwarded else { return question.fail(.noLeader, in: &agenda) }
        switch (question.body, groups[position].key) {
        case (.shard(let query), .shard(let shard)):
            call(.query(shard, query), position: position, ticket: question.ticket)
        case (.admission(let command), .shard(let shard)):
            call(.command(shard, command, admits: true), position: position, ticket: question.ticket)
        case (.registry, _), (_, .registry): call(.registry(entry: nil), position: position, ticket: question.ticket)
        }
    }

    private mutating func call(_ command: RegistryCommand, ticket: Ticket?) {
        let entry = RegistryEntry(stamp: now.wall, command: command).encoded()
        call(.registry(entry: entry), position: 0, ticket: ticket)
    }
}

/// Executes another node's call on this node.
struct ServedCall: Duty {
    let peer: NodeID
    let call: CallID
    let body: CallBody

    func perform(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin: return begin(in: &node)
        case .outcome(_, .success(let outcome)): answer(.outcome(outcome), in: &node)
        case .answer(_, .success(let result)): answer(.found(result), in: &node)
        case .registry(_, .success(let outcome)):
            answer(.registry(outcome, version: node.registryReplica.state.version), in: &node)
        case .drained: answer(.drained, in: &node)
        case .outcome(_, .failure(let loss)), .answer(_, .failure(let loss)), .registry(_, .failure(let loss)):
            if loss == .noLeader { elsewhere(in: &node) } else { answer(.lost(loss), in: &node) }
        case .room, .report, .silent, .ready, .ending, .due, .shuttingDown, .abandoned: return .running
        }
        return .finished
    }

    private func begin(in node: inout NodeState) -> Progress {
        let ticket = Ticket(operation: node.agenda.current, step: 0, isForwarded: true)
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
        let leader = position(in: node).flatMap { node.router.leader(of: $0) }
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
        node.peers.post(.answer(call, answer), to: peer)
    }
}
