import Checks
import Consensus
import HashRing

// Remote calls. A call makes one hop to the group's leader. A receiver that is not the leader returns a leader hint.

extension NodeState {
    /// Calls the leader of a group. The answer goes to the ticket's operation.
    mutating func call(_ body: CallBody, position: Int, ticket: Ticket?) {
        let call = RemoteCalls.Call(
            id: calls.nextID(), ticket: ticket, position: position, body: body,
            deadline: now.monotonic + Limits.callTimeout)
        dispatch(call)
    }

    /// Calls a specific node. The answer goes to the ticket's operation.
    mutating func call(_ body: CallBody, at node: NodeID, ticket: Ticket, within patience: Duration) {
        var call = RemoteCalls.Call(
            id: calls.nextID(), ticket: ticket, position: nil, body: body, deadline: now.monotonic + patience)
        guard peers.isConnected(node) else { return lose(call, .noLeader) }
        call.node = node
        call.attempts = 1
        calls.add(call)
        timers.add(.call(call.id), due: call.deadline)
        post(.call(call.id, body), to: node)
    }

    /// Sends a call to the group's current leader, or parks it until there is one.
    mutating func dispatch(_ call: RemoteCalls.Call) {
        guard let position = call.position else { return lose(call, .noLeader) }
        guard calls.open.count < Limits.callsUnderWay, call.attempts < Limits.callAttempts else {
            return lose(call, call.attempts == 0 ? .overloaded : .noLeader)
        }
        var call = call
        switch route(to: position) {
        case .here:
            serveHere(call, at: position)
        case .elsewhere where call.ticket?.isForwarded == true: lose(call, .noLeader)
        case .elsewhere(let node):
            if call.attempts == 0 { timers.add(.call(call.id), due: call.deadline) }
            call.node = node
            call.attempts += 1
            calls.add(call)
            post(.call(call.id, call.body), to: node)
            watchLeader(of: position)
        case .soon, .unknown:
            call.node = nil
            calls.add(call)
            timers.add(.parkedCall(call.id), due: now.monotonic + Limits.leaderWait)
        }
    }

    /// Executes a call locally because this node has become the leader.
    private mutating func serveHere(_ call: RemoteCalls.Call, at position: Int) {
        switch call.body {
        case .command(let shard, let command, let admits):
            if admits, let ticket = call.ticket {
                admit(command, to: shard, ticket: ticket)
            } else {
                propose(command, to: shard, ticket: call.ticket)
            }
        case .query(let shard, let query):
            if let ticket = call.ticket { ask(query, of: shard, ticket: ticket) }
        case .registry(let entry):
            guard let ticket = call.ticket else { return }
            if let command = entry.flatMap({ try? RegistryEntry(encoded: $0).command }) {
                propose(command, ticket: ticket)
            } else {
                refreshRegistry(ticket: ticket)
            }
        case .sources(let shard, let tallies):
            guard let room = count(tallies, at: shard) else { return lose(call, .noLeader) }
            if let ticket = call.ticket { events.append((ticket.operation, .room(room))) }
        case .drain, .report: lose(call, .noLeader)
        }
    }

    // MARK: Answers

    mutating func handleAnswer(_ answer: CallAnswer, to id: CallID, from node: NodeID) {
        guard let call = calls.open[id], call.node == node else { return }
        _ = calls.remove(id)
        switch answer {
        case .elsewhere(let hint):
            guard let position = call.position else { return lose(call, .noLeader) }
            routes.forget(node, of: position)
            if let hint, hint != node, peers.isConnected(hint) || hint == identity.node {
                // The hint has no term, so any other hint replaces it.
                _ = routes.note(hint, term: 0, of: position)
            }
            dispatch(call)
        case .lost(let loss): lose(call, loss)
        case .outcome(let outcome): tell(call.ticket) { .outcome($0, .success(outcome)) }
        case .found(let result): tell(call.ticket) { .answer($0, .success(result)) }
        case .registry(let outcome, let version): tellRegistry(call.ticket, outcome, version: version)
        case .room(let users): tell(call.ticket) { _ in .room(users) }
        case .drained:
            if let ticket = call.ticket { finishDrain(of: ticket.operation) }
        case .report(let report): tell(call.ticket) { .report($0, report, from: node) }
        }
    }

    private mutating func tell(_ ticket: Ticket?, _ event: (Int) -> Event) {
        if let ticket { events.append((ticket.operation, event(ticket.step))) }
    }

    /// Delivers a registry outcome once this node's copy has reached `version`.
    private mutating func tellRegistry(_ ticket: Ticket?, _ outcome: RegistryOutcome, version: UInt64) {
        guard let ticket else { return }
        if registry.version >= version {
            events.append((ticket.operation, .registry(ticket.step, .success(outcome))))
        } else {
            let due = now.monotonic + Limits.callTimeout
            awaitingVersion.append(AwaitedVersion(version: version, ticket: ticket, outcome: outcome, due: due))
            timers.add(.awaitedVersion, due: due)
        }
    }

    /// Fails a call that has waited too long for a leader.
    mutating func giveUpParked(_ id: CallID) {
        guard let call = calls.open[id], call.node == nil else { return }
        _ = calls.remove(id)
        lose(call, call.attempts == 0 ? .noLeader : call.loss)
    }

    /// Fails a call that has timed out.
    mutating func giveUp(_ id: CallID) {
        guard let call = calls.remove(id) else { return }
        lose(call, call.loss)
    }

    /// Handles a broken link. Reads are retried, and writes fail with an unknown outcome.
    mutating func abandonCalls(at node: NodeID) {
        for call in calls.take(at: node) { retryOrLose(call) }
    }

    /// Handles a change of leader. Reads are retried at the new leader. Commands keep waiting briefly, because the old
    /// leader can still report their outcome or that they were not proposed.
    mutating func abandonCalls(to position: Int, butNotAt node: NodeID) {
        for call in calls.take(for: position, butNotAt: node) {
            if call.body.isRead { retryOrLose(call) } else { keep(call) }
        }
    }

    private mutating func keep(_ call: RemoteCalls.Call) {
        calls.add(call)
        guard let node = call.node else { return }
        timers.add(.abandonedCall(call.id, at: node), due: now.monotonic + Limits.proposalOutcomeTimeout)
    }

    /// Fails a command whose outcome the old leader did not report in time.
    mutating func giveUp(_ id: CallID, at node: NodeID) {
        if calls.open[id]?.node == node { giveUp(id) }
    }

    private mutating func retryOrLose(_ call: RemoteCalls.Call) {
        if call.body.isRead, call.position != nil { dispatch(call) } else { lose(call, call.loss) }
    }

    mutating func lose(_ call: RemoteCalls.Call) { lose(call, call.loss) }

    private mutating func lose(_ call: RemoteCalls.Call, _ loss: Loss) {
        guard let ticket = call.ticket else { return }
        switch call.body {
        case .command: events.append((ticket.operation, .outcome(ticket.step, .failure(loss))))
        case .query: events.append((ticket.operation, .answer(ticket.step, .failure(loss))))
        case .registry: events.append((ticket.operation, .registry(ticket.step, .failure(loss))))
        case .sources: events.append((ticket.operation, .room(nil)))
        case .drain: finishDrain(of: ticket.operation)
        case .report: events.append((ticket.operation, .silent(ticket.step)))
        }
    }
}

extension RemoteCalls.Call {
    /// The failure to report if no answer arrives.
    fileprivate var loss: Loss { body.isRead ? .noLeader : .deposed }
}

/// An outcome from the registry's leader that waits until this node's copy reaches `version`.
struct AwaitedVersion: Sendable {
    let version: UInt64
    let ticket: Ticket
    let outcome: RegistryOutcome
    /// When the wait is given up, on the monotonic clock.
    let due: Duration
}
