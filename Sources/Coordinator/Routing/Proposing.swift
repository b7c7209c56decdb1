import Checks
import Coding
import Consensus
import HashRing

// Commands and queries from operations to shards and the registry. Each result or failure arrives as a reply.

extension NodeState {
    /// Without a ticket, nobody waits for the outcome.
    mutating func propose(_ command: Command, to shard: ShardID, ticket: Ticket? = nil, admits: Bool = false) {
        if let ticket, let outcome = rules.outcome(beforeCommitOf: command) {
            agenda.complete(ticket, with: .outcome(outcome))
            return propose(command, to: shard, ticket: nil, admits: admits)
        }
        guard let position = position(of: shard) else {
            return agenda.fail(ticket, .noLeader)
        }
        guard groups[position].isEstablishedLeader else {
            return call(.command(shard, command, admits: admits), ticket: ticket)
        }
        groups[position].propose(.shard(command), ticket: ticket, in: &agenda)
    }

    mutating func ask(_ query: Query, of shard: ShardID, ticket: Ticket) {
        guard let position = position(of: shard) else {
            return agenda.fail(ticket, .noLeader)
        }
        if requests.readsStale(ticket.operation), let age = staleness(of: position) {
            requests.noteStaleness(age, of: ticket.operation)
            return agenda.query(query, to: shard, ticket: ticket)
        }
        guard groups[position].isEstablishedLeader else {
            return call(.query(shard, query), ticket: ticket)
        }
        groups[position].ask(.shard(query), ticket: ticket, in: &agenda)
    }

    mutating func propose(_ command: RegistryCommand, ticket: Ticket?) {
        guard groups[0].isEstablishedLeader else { return call(command, ticket: ticket) }
        groups[0].propose(.registry(command), ticket: ticket, in: &agenda)
    }

    mutating func refreshRegistry(ticket: Ticket) {
        guard groups[0].isEstablishedLeader else { return call(.registry(entry: nil), ticket: ticket) }
        groups[0].ask(.registry, ticket: ticket, in: &agenda)
    }

    /// Forwards an unproposed command to the current leader. A command without a ticket is dropped, because a new
    /// leader does the background work itself.
    mutating func forward(_ proposal: HostedGroup.Proposal, at position: Int) {
        guard let ticket = proposal.ticket else { return }
        guard !ticket.isForwarded else { return agenda.fail(proposal.ticket, .noLeader) }
        switch (proposal.body, groups[position].key) {
        case (.shard(let command), .shard(let shard)):
            call(.command(shard, command, admits: false), ticket: ticket)
        case (.registry(let command), _): call(command, ticket: ticket)
        case (.shard, .registry): preconditionFailure("a shard's command is not proposed to the registry")
        }
    }

    /// Forwards an unanswered query to the current leader.
    mutating func forward(_ question: HostedGroup.Question, at position: Int) {
        guard !question.ticket.isForwarded else { return agenda.fail(question.ticket, .noLeader) }
        switch (question.body, groups[position].key) {
        case (.shard(let query), .shard(let shard)):
            call(.query(shard, query), ticket: question.ticket)
        case (.admission(let command), .shard(let shard)):
            call(.command(shard, command, admits: true), ticket: question.ticket)
        case (.registry, _), (_, .registry): call(.registry(entry: nil), ticket: question.ticket)
        }
    }

    private mutating func call(_ command: RegistryCommand, ticket: Ticket?) {
        let entry = RegistryEntry(stamp: now.wall, command: command).encoded()
        call(.registry(entry: entry), ticket: ticket)
    }
}

/// Executes another node's call on this node.
struct ServedCall: Duty {
    let peer: NodeID
    let call: CallID
    let body: CallBody

    func begin(in node: inout NodeContext) {
        if let answer = node.begin(body, from: peer, thenResume) { node.answer(call, of: peer, with: answer) }
    }

    func resume(at _: Void, with reply: Reply, in node: inout NodeContext) {
        let answer: CallAnswer =
            switch reply {
            case .outcome(let outcome): .outcome(outcome)
            case .answer(let result): .found(result)
            case .registry(let outcome): .registry(outcome, version: node.replicatedVersion)
            case .room(let users): .room(users)
            case .report(let report, _): .report(report)
            case .done: .drained
            case .lost(let loss): loss == .noLeader ? node.redirection(of: body) : .lost(loss)
            }
        node.answer(call, of: peer, with: answer)
    }
}

extension NodeState {
    /// Starts a peer's call. Returns the answer if it is known at once.
    mutating func begin(_ call: CallBody, from peer: NodeID, ticket: Ticket) -> CallAnswer? {
        switch call {
        case .command, .query, .registry:
            // At a newly elected leader, the call waits.
            guard let position = call.group.flatMap(position(of:)),
                groups[position].isEstablishedLeader || groups[position].leads
            else { return redirection(of: call) }
            if case .registry(let entry?) = call,
                (try? RegistryEntry(encoded: entry))?.command.mayCome(from: peer) != true
            {
                return .lost(.fault)
            }
            serveHere(call, ticket: ticket)
        case .sources(let shard, let tallies):
            return count(tallies, at: shard).map { .room($0) } ?? redirection(of: call)
        case .drain(let home): drainHere(toward: home, ticket: ticket)
        case .report: return .report(report)
        }
        return nil
    }

    /// The answer of a node that does not lead: a leader hint. A call is never forwarded twice.
    func redirection(of call: CallBody) -> CallAnswer {
        let leader = call.group.flatMap(position(of:)).flatMap(router.leader)
        return .elsewhere(leader == identity.node ? nil : leader)
    }

    /// Executes a call to a group that this node leads.
    mutating func serveHere(_ call: CallBody, ticket: Ticket?) {
        switch (call, ticket) {
        case (.command(let shard, let command, admits: true), let ticket?): admit(command, to: shard, ticket: ticket)
        case (.command(let shard, let command, _), _): propose(command, to: shard, ticket: ticket)
        case (.query(let shard, let query), let ticket?): ask(query, of: shard, ticket: ticket)
        case (.registry(let entry), let ticket?):
            guard let command = entry.flatMap({ try? RegistryEntry(encoded: $0).command }) else {
                return refreshRegistry(ticket: ticket)
            }
            propose(command, ticket: ticket)
        case (.sources(let shard, let tallies), let ticket?):
            agenda.complete(ticket, with: count(tallies, at: shard).map(Reply.room) ?? .lost(.noLeader))
        case (.drain, _), (.report, _), (_, nil): break
        }
    }
}
