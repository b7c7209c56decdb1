import Checks
import Consensus
import HashRing

// Commands and queries from operations to shards and the registry. Each result or failure arrives as an event.

extension NodeState {
    /// The index of the shard's group in `groups`; `nil` if there is no such shard.
    func position(of shard: ShardID) -> Int? {
        shard.index < shards.count ? shard.index + 1 : nil
    }

    func position(of key: GroupKey) -> Int? {
        switch key {
        case .registry: 0
        case .shard(let shard): position(of: shard)
        }
    }

    func home(of client: ClientID) -> ShardID { identity.placement(.client(client)) }
    func shard(of user: ScreenName) -> ShardID { identity.placement(.user(user)) }

    /// Whether this node leads the shard, even if it is still recovering.
    func leads(_ shard: ShardID) -> Bool {
        guard let position = position(of: shard) else { return false }
        return groups[position].leaderState.leadership != nil
    }

    /// Proposes `command` to `shard`. The current operation receives the outcome under `step`.
    mutating func propose(_ command: Command, to shard: ShardID, step: Int) {
        propose(command, to: shard, ticket: Ticket(operation: current, step: step))
    }

    /// Proposes `command` without waiting for its outcome.
    mutating func propose(_ command: Command, to shard: ShardID) { propose(command, to: shard, ticket: nil) }

    mutating func propose(_ command: Command, to shard: ShardID, ticket: Ticket?, admits: Bool = false) {
        guard let position = position(of: shard) else {
            if let ticket { events.append((ticket.operation, .outcome(ticket.step, .failure(.noLeader)))) }
            return
        }
        guard groups[position].isEstablishedLeader else {
            return call(.command(shard, command, admits: admits), position: position, ticket: ticket)
        }
        groups[position].unproposed.append(HostedGroup.Proposal(body: .shard(command), ticket: ticket))
        touch(position)
    }

    /// Queries `shard`, linearizably unless the request allows stale reads. The current operation receives the result
    /// under `step`.
    mutating func ask(_ query: Query, of shard: ShardID, step: Int) {
        ask(query, of: shard, ticket: Ticket(operation: current, step: step))
    }

    mutating func ask(_ query: Query, of shard: ShardID, ticket: Ticket) {
        guard let position = position(of: shard) else {
            events.append((ticket.operation, .answer(ticket.step, .failure(.noLeader))))
            return
        }
        if askReplica(query, of: shard, at: position, ticket: ticket) { return }
        guard groups[position].isEstablishedLeader else {
            return call(.query(shard, query), position: position, ticket: ticket)
        }
        groups[position].unread.append(HostedGroup.Question(body: .shard(query), ticket: ticket))
        touch(position)
    }

    /// Proposes `command` to the registry.
    mutating func propose(_ command: RegistryCommand, step: Int) {
        propose(command, ticket: Ticket(operation: current, step: step))
    }

    mutating func propose(_ command: RegistryCommand, ticket: Ticket?) {
        guard groups[0].isEstablishedLeader else { return call(command, ticket: ticket) }
        groups[0].unproposed.append(HostedGroup.Proposal(body: .registry(command), ticket: ticket))
        touch(0)
    }

    /// Waits until `registry` includes everything committed so far. A stale read uses the local copy without waiting.
    mutating func refreshRegistry(step: Int) {
        if readsStale, staleness(of: 0) != nil {
            noteRegistryRead()
            events.append((current, .registry(step, .success(.current))))
        } else {
            refreshRegistry(ticket: Ticket(operation: current, step: step))
        }
    }

    mutating func refreshRegistry(ticket: Ticket) {
        guard groups[0].isEstablishedLeader else { return call(.registry(entry: nil), position: 0, ticket: ticket) }
        groups[0].unread.append(HostedGroup.Question(body: .registry, ticket: ticket))
        touch(0)
    }

    mutating func touch(_ position: Int) {
        guard !groups[position].isTouched else { return }
        groups[position].isTouched = true
        touched.append(position)
    }

    /// Forwards an unproposed command to the current leader. A command without a ticket is dropped, because a new
    /// leader does the background work itself.
    mutating func forward(_ proposal: HostedGroup.Proposal, at position: Int) {
        guard let ticket = proposal.ticket else { return }
        guard !ticket.isForwarded else { return lose(proposal, .noLeader) }
        switch (proposal.body, groups[position].key) {
        case (.shard(let command), .shard(let shard)):
            call(.command(shard, command, admits: false), position: position, ticket: ticket)
        case (.registry(let command), _): call(command, ticket: ticket)
        case (.shard, .registry): preconditionFailure("a shard's command is not proposed to the registry")
        }
    }

    /// Forwards an unanswered query to the current leader.
    mutating func forward(_ question: HostedGroup.Question, at position: Int) {
        guard !question.ticket.isForwarded else { return lose(question, .noLeader) }
        switch (question.body, groups[position].key) {
        case (.shard(let query), .shard(let shard)):
            call(.query(shard, query), position: position, ticket: question.ticket)
        case (.admission(let command), .shard(let shard)):
            call(.command(shard, command, admits: true), position: position, ticket: question.ticket)
        default: call(.registry(entry: nil), position: position, ticket: question.ticket)
        }
    }

    private mutating func call(_ command: RegistryCommand, ticket: Ticket?) {
        guard let entry = try? RegistryEntry(stamp: now.wall, command: command).encoded() else {
            preconditionFailure("a registry command always has a form")
        }
        call(.registry(entry: entry), position: 0, ticket: ticket)
    }

    /// Reports a failed proposal to its operation.
    mutating func lose(_ proposal: HostedGroup.Proposal, _ loss: Loss) {
        guard let ticket = proposal.ticket else { return }
        lose(ticket, in: proposal.body, loss)
    }

    private mutating func lose(_ ticket: Ticket, in body: HostedGroup.Proposal.Body, _ loss: Loss) {
        switch body {
        case .shard: events.append((ticket.operation, .outcome(ticket.step, .failure(loss))))
        case .registry: events.append((ticket.operation, .registry(ticket.step, .failure(loss))))
        }
    }

    mutating func lose(_ awaited: HostedGroup.Awaited, of key: GroupKey, _ loss: Loss) {
        guard let ticket = awaited.ticket else { return }
        let isRegistry = key == .registry
        events.append(
            (
                ticket.operation,
                isRegistry ? .registry(ticket.step, .failure(loss)) : .outcome(ticket.step, .failure(loss))
            ))
    }

    mutating func lose(_ question: HostedGroup.Question, _ loss: Loss) {
        switch question.body {
        case .shard: events.append((question.ticket.operation, .answer(question.ticket.step, .failure(loss))))
        case .admission: events.append((question.ticket.operation, .outcome(question.ticket.step, .failure(loss))))
        case .registry: events.append((question.ticket.operation, .registry(question.ticket.step, .failure(loss))))
        }
    }
}
