import Coding
import Consensus
import HashRing
import ShardMessages

// Commands and queries from operations to shards and the registry. Each result or failure arrives as a reply.

extension NodeState {
    /// Without a ticket, nobody waits for the outcome.
    mutating func propose(
        _ command: Command, to shard: ShardID, ticket: Ticket? = nil, admits: Bool = false
    ) {
        if let ticket, let outcome = rules.outcome(beforeCommitOf: command) {
            agenda.complete(ticket, with: .outcome(outcome))
            return propose(command, to: shard, ticket: nil, admits: admits)
        }
        guard has(shard) else { return agenda.fail(ticket, .noLeader) }
        guard groups[shard].isEstablishedLeader else {
            return call(.command(shard, command, admits: admits), ticket: ticket)
        }
        let mayWait: Bool = command.mayWait && !outboxes.isDraining(toward: shard)
        groups[shard].withReplica { $0.propose(.shard(command), ticket: ticket, mayWait: mayWait, in: &agenda) }
    }

    mutating func ask(_ query: Query, of shard: ShardID, ticket: Ticket) {
        guard has(shard) else { return agenda.fail(ticket, .noLeader) }
        if requests.readsStale(ticket.operation), let age = staleness(of: .shard(shard)) {
            requests.noteStaleness(age, of: ticket.operation)
            return agenda.query(query, to: shard, ticket: ticket)
        }
        guard groups[shard].isEstablishedLeader else {
            return call(.query(shard, query), ticket: ticket)
        }
        // The commit decides a grant, so its preview need not confirm the leadership. It is as new as the hints.
        if case .mayGrant = query { return agenda.query(query, to: shard, ticket: ticket) }
        groups[shard].withReplica { $0.ask(.shard(query), ticket: ticket, in: &agenda) }
    }

    mutating func propose(_ command: RegistryCommand, ticket: Ticket?) {
        guard groups[.registry].isEstablishedLeader else { return call(command, ticket: ticket) }
        groups[.registry].withReplica { $0.propose(.registry(command), ticket: ticket, in: &agenda) }
    }

    mutating func refreshRegistry(ticket: Ticket) {
        guard groups[.registry].isEstablishedLeader else { return call(.registry(entry: nil), ticket: ticket) }
        groups[.registry].withReplica { $0.ask(.registry, ticket: ticket, in: &agenda) }
    }

    /// Forwards an unproposed command to the current leader. A command without a ticket is dropped, because a new
    /// leader does the background work itself.
    mutating func forward(_ proposal: Replica.Proposal, at key: GroupKey) {
        guard let ticket = proposal.ticket else { return }
        guard !ticket.isForwarded else { return agenda.fail(ticket, .noLeader) }
        switch (proposal.body, key) {
        case (.shard(let command), .shard(let shard)):
            call(.command(shard, command, admits: false), ticket: ticket)
        case (.registry(let command), _): call(command, ticket: ticket)
        case (.shard, .registry): preconditionFailure("a shard's command is not proposed to the registry")
        }
    }

    /// Forwards an unanswered query to the current leader.
    mutating func forward(_ question: Replica.PendingQuery, at key: GroupKey) {
        guard !question.ticket.isForwarded else { return agenda.fail(question.ticket, .noLeader) }
        switch (question.body, key) {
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

    // MARK: Admission

    mutating func admit(_ command: Command, to shard: ShardID, ticket: Ticket) {
        guard has(shard), groups[shard].isEstablishedLeader else {
            return propose(command, to: shard, ticket: ticket, admits: true)
        }
        if let check = command.admissionQuery, !duties[shard.index].callers.covers(check) {
            groups[shard].withReplica { $0.ask(.admission(of: command), ticket: ticket, in: &agenda) }
        } else {
            duties[shard.index].callers.noteWritten(command)
            propose(command, to: shard, ticket: ticket)
        }
    }

    /// Runs the admission query of a command.
    mutating func check(_ command: Command, at shard: ShardID, ticket: Ticket) {
        guard let check = command.admissionQuery else { return propose(command, to: shard, ticket: ticket) }
        agenda.query(check, to: shard, ticket: ticket, admitting: command)
    }

    /// Handles the result of an admission query; `nil` if the store failed.
    mutating func handleAdmission(_ result: QueryResult?, admitting command: Command, of asked: Agenda.AskedQuery) {
        let (shard, ticket) = (asked.shard, asked.ticket)
        guard let result else { return agenda.fail(ticket, .fault) }
        if case .refused(let refusal) = result {
            return agenda.complete(ticket, with: .outcome(.refused(refusal)))
        }
        // Update the cache here and not in the operation, so that changes from later batches override this result.
        if case .mayReport(let preview) = result {
            let mayBeWritten = !leads(shard) || duties[shard.index].callers.admits(preview, of: command)
            return agenda.complete(ticket, with: mayBeWritten ? .answer(result) : .lost(.overloaded))
        }
        if leads(shard), case .reserve(let reservation) = command {
            duties[shard.index].callers.noteAdmitted(reservation)
        }
        propose(command, to: shard, ticket: ticket)
    }

    // MARK: Calls of other nodes

    /// Starts a peer's call. Returns the answer if it is known at once.
    mutating func begin(_ call: CallBody, from peer: NodeID, ticket: Ticket) -> CallAnswer? {
        switch call {
        case .command, .query, .registry:
            // At a newly elected leader, the call waits.
            guard let key = call.group, groups.has(key),
                groups[key].isEstablishedLeader || groups[key].leads
            else { return notLeaderAnswer(of: call) }
            if case .registry(let entry?) = call,
                (try? RegistryEntry(encoded: entry))?.command.isAllowed(from: peer) != true
            {
                return .lost(.fault)
            }
            serveHere(call, ticket: ticket)
        case .sources(let shard, let tallies):
            let room = sources.countForPeer(tallies, at: shard, budget: sourceBudget, in: &agenda)
            return room.map { .room($0) } ?? notLeaderAnswer(of: call)
        case .drain(let home): drainHere(toward: home, ticket: ticket)
        case .report: return .report(report)
        }
        return nil
    }

    /// The answer of a node that does not lead: a leader hint. A call is never forwarded twice.
    func notLeaderAnswer(of call: CallBody) -> CallAnswer {
        let leader = call.group.flatMap { groups.has($0) ? router.leader(of: $0) : nil }
        return .notLeader(leader == identity.node ? nil : leader)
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
            let room = sources.count(tallies, at: shard, budget: sourceBudget, in: &agenda)
            agenda.complete(ticket, with: room.map(Reply.room) ?? .lost(.noLeader.at(.shard(shard))))
        case (.drain, _), (.report, _), (_, nil): break
        }
    }
}
