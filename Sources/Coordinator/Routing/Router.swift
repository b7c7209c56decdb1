import Checks
import Coding
import Consensus
import HashRing

/// The last known leader of each group, and this node's pending calls to other nodes. Leaders are hints: a node that
/// does not lead rejects the call.
struct Router: Sendable {
    /// A presumed leader and its term.
    private struct Hint: Hashable, Sendable {
        var node: NodeID
        var term: UInt64
    }

    private var hints: [Hint?]

    init(groups: Int) { hints = Array(repeating: nil, count: groups) }

    /// The last known leader of the group at this position.
    func leader(of position: Int) -> NodeID? { hints[position]?.node }

    /// Stores a hint unless a newer one is known. Returns whether the route changed.
    fileprivate mutating func note(_ node: NodeID, term: UInt64, of position: Int) -> Bool {
        if let known = hints[position], known.term > term || known == Hint(node: node, term: term) { return false }
        hints[position] = Hint(node: node, term: term)
        return true
    }

    /// Drops the group's hint if it names `node`.
    fileprivate mutating func forget(_ node: NodeID, of position: Int) {
        if hints[position]?.node == node { hints[position] = nil }
    }

    /// Drops all hints that name `node`.
    fileprivate mutating func forget(_ node: NodeID) {
        for position in hints.indices { forget(node, of: position) }
    }

    // MARK: Calls

    fileprivate struct Call: Sendable {
        let id: CallID
        /// The recipient of the answer, if any.
        let ticket: Ticket?
        let body: CallBody
        let deadline: Duration
        /// How often the call was sent.
        var attempts = 0
        /// The node that it was sent to; `nil` while it waits for a leader.
        var node: NodeID?

        var position: Int? { body.group?.position }
        /// The failure to report if no answer arrives.
        var loss: Loss { body.isRead ? .noLeader : .deposed }
    }

    fileprivate private(set) var open: [CallID: Call] = [:]
    private var lastID: UInt64 = 0

    fileprivate mutating func nextID() -> CallID {
        lastID += 1
        return CallID(rawValue: lastID)
    }

    fileprivate mutating func add(_ call: Call) { open[call.id] = call }
    fileprivate mutating func remove(_ id: CallID) -> Call? { open.removeValue(forKey: id) }

    /// Removes and returns the calls that wait for a leader of the group, in order.
    fileprivate mutating func takeParked(at position: Int) -> [Call] {
        take { $0.node == nil && $0.position == position }
    }

    /// Removes and returns the calls sent to `node`, in order.
    fileprivate mutating func take(at node: NodeID) -> [Call] { take { $0.node == node } }

    /// Removes and returns the calls sent to `node` as a group's leader, in order.
    fileprivate mutating func takeForGroups(at node: NodeID) -> [Call] {
        take { $0.node == node && $0.position != nil }
    }

    /// Removes and returns the group's calls that were sent to other nodes than `node`, in order.
    fileprivate mutating func take(for position: Int, butNotAt node: NodeID) -> [Call] {
        take { $0.position == position && $0.node != nil && $0.node != node }
    }

    private mutating func take(where belongs: (Call) -> Bool) -> [Call] {
        guard !open.isEmpty else { return [] }
        let taken = open.values.filter(belongs).sorted { $0.id < $1.id }
        for call in taken { open[call.id] = nil }
        return taken
    }
}

extension NodeState {
    /// The current destination of a group's commands and queries.
    func route(to position: Int) -> LeaderTable.Leader {
        if groups[position].isEstablishedLeader { return .here }
        return groups[position].leads ? .soon : remoteRoute(to: position)
    }

    /// The route to a group that this node does not lead.
    func remoteRoute(to position: Int) -> LeaderTable.Leader {
        if let node = router.leader(of: position), node != identity.node, peers.isConnected(node) {
            return .elsewhere(node)
        }
        return .unknown
    }

    /// Whether the group's leader is this node or a connected peer.
    func reaches(_ position: Int) -> Bool {
        switch route(to: position) {
        case .here, .elsewhere: true
        case .soon, .unknown: false
        }
    }

    /// Whether the shard has a reachable leader that is not known to be recovering.
    func serves(_ shard: ShardID) -> Bool {
        guard let position = position(of: shard) else { return false }
        if case .recovering = groups[position].leaderState { return false }
        return reaches(position)
    }

    /// Whether this node leads the shard and has finished recovery.
    func servesHere(_ shard: ShardID) -> Bool {
        guard let position = position(of: shard), case .serving = groups[position].leaderState else { return false }
        return true
    }

    /// Updates the route from the leader that the local replica follows.
    mutating func followLeader(of position: Int, _ status: Status) {
        guard let leader = status.leader, let node = registry.node(of: leader, in: groups[position].key),
            node != identity.node, !groups[position].isSilent(at: now.monotonic)
        else { return }
        noteLeader(node, term: status.term.rawValue, of: position)
    }

    /// Records a leader hint. If it is new, handles the calls to the old leader and resumes parked work.
    mutating func noteLeader(_ node: NodeID, term: UInt64, of position: Int) {
        guard router.note(node, term: term, of: position) else { return }
        abandonCalls(to: position, butNotAt: node)
        releaseParked(at: position)
    }

    /// Resumes the group's waiting requests and parked calls if its leader is reachable.
    mutating func releaseParked(at position: Int) {
        guard reaches(position) else { return }
        for waiting in requests.awaitingLeader[position].sorted() { agenda.send(.ready, to: waiting) }
        for call in router.takeParked(at: position) { dispatch(call) }
    }

    /// Updates the routes after this node has become the group's leader.
    mutating func didBecomeLeader(at position: Int, term: Term) {
        _ = router.note(identity.node, term: term.rawValue, of: position)
        abandonCalls(to: position, butNotAt: identity.node)
        groups[position].rebalancing.commitAtTransfer = nil
        groups[position].scheduleRebalancing(in: &agenda)
    }

    /// Checks the monitored leader. If it is silent, the calls sent to it fail, long before its link times out.
    mutating func checkLeader(of key: GroupKey) {
        guard let position = position(of: key) else { return }
        groups[position].isWatched = false
        guard let node = router.leader(of: position), node != identity.node, !groups[position].leads else { return }
        if groups[position].isSilent(at: now.monotonic) {
            router.forget(node, of: position)
            for call in router.takeForGroups(at: node) { lose(call, call.loss) }
            agenda.emit(.silent(node))
        } else if now.monotonic - groups[position].asked < Limits.callTimeout {
            groups[position].isWatched = true
            agenda.schedule(.watch(key), after: Limits.silenceGrain)
        }
    }

    // Remote calls. A call makes one hop to the group's leader. A receiver that is not the leader returns a leader hint.

    /// Calls the leader of a group. The answer goes to the ticket's operation.
    mutating func call(_ body: CallBody, ticket: Ticket?) {
        dispatch(
            Router.Call(id: router.nextID(), ticket: ticket, body: body, deadline: now.monotonic + Limits.callTimeout))
    }

    /// Calls a specific node. The answer goes to the ticket's operation.
    mutating func call(_ body: CallBody, at node: NodeID, ticket: Ticket, within patience: Duration) {
        var call = Router.Call(id: router.nextID(), ticket: ticket, body: body, deadline: now.monotonic + patience)
        guard peers.isConnected(node) else { return lose(call, .noLeader) }
        call.node = node
        call.attempts = 1
        router.add(call)
        agenda.schedule(.call(call.id), at: call.deadline)
        peers.post(.call(call.id, body), to: node)
    }

    /// Sends a call to the group's current leader, or parks it until there is one.
    private mutating func dispatch(_ call: Router.Call) {
        guard let position = call.position else { return lose(call, .noLeader) }
        guard router.open.count < Limits.callsUnderWay, call.attempts < Limits.callAttempts else {
            return lose(call, call.attempts == 0 ? .overloaded : .noLeader)
        }
        var call = call
        switch route(to: position) {
        case .here: serveHere(call.body, ticket: call.ticket)
        case .elsewhere where call.ticket?.isForwarded == true: lose(call, .noLeader)
        case .elsewhere(let node):
            if call.attempts == 0 { agenda.schedule(.call(call.id), at: call.deadline) }
            call.node = node
            call.attempts += 1
            router.add(call)
            peers.post(.call(call.id, call.body), to: node)
            groups[position].watchLeader(in: &agenda)
        case .soon, .unknown:
            call.node = nil
            router.add(call)
            agenda.schedule(.parkedCall(call.id), after: Limits.leaderWait)
        }
    }

    // MARK: Answers

    mutating func handleAnswer(_ answer: CallAnswer, to id: CallID, from node: NodeID) {
        guard let call = router.open[id], call.node == node else { return }
        _ = router.remove(id)
        switch answer {
        case .elsewhere(let hint):
            guard let position = call.position else { return lose(call, .noLeader) }
            router.forget(node, of: position)
            if let hint, hint != node, peers.isConnected(hint) || hint == identity.node {
                // The hint has no term, so any other hint replaces it.
                _ = router.note(hint, term: 0, of: position)
            }
            dispatch(call)
        case .lost(let loss): lose(call, loss)
        case .outcome(let outcome): agenda.complete(call.ticket, with: .outcome(outcome))
        case .found(let result): agenda.complete(call.ticket, with: .answer(result))
        case .registry(let outcome, let version):
            registryReplica.deliver(call.ticket, outcome, version: version, held: registry.version, in: &agenda)
        case .room(let users): agenda.complete(call.ticket, with: .room(users))
        case .drained:
            if let ticket = call.ticket { outboxes.finishDrain(of: ticket.operation, in: &agenda) }
        case .report(let report): agenda.complete(call.ticket, with: .report(report, from: node))
        }
    }

    /// Fails a call that has waited too long for a leader.
    mutating func giveUpParked(_ id: CallID) {
        guard let call = router.open[id], call.node == nil else { return }
        _ = router.remove(id)
        lose(call, call.attempts == 0 ? .noLeader : call.loss)
    }

    /// Fails a call that has timed out.
    mutating func giveUp(_ id: CallID) {
        guard let call = router.remove(id) else { return }
        lose(call, call.loss)
    }

    /// Handles a broken link. Its routes are dropped, reads are retried, and writes fail with an unknown outcome.
    mutating func abandonCalls(at node: NodeID) {
        router.forget(node)
        for call in router.take(at: node) { retryOrLose(call) }
    }

    /// Handles a change of leader. Reads are retried at the new leader. Commands keep waiting briefly, because the old
    /// leader can still report their outcome or that they were not proposed.
    private mutating func abandonCalls(to position: Int, butNotAt node: NodeID) {
        for call in router.take(for: position, butNotAt: node) {
            if call.body.isRead { retryOrLose(call) } else { keep(call) }
        }
    }

    private mutating func keep(_ call: Router.Call) {
        router.add(call)
        guard let node = call.node else { return }
        agenda.schedule(.abandonedCall(call.id, at: node), after: Limits.proposalOutcomeTimeout)
    }

    /// Fails a command whose outcome the old leader did not report in time.
    mutating func giveUp(_ id: CallID, at node: NodeID) {
        if router.open[id]?.node == node { giveUp(id) }
    }

    private mutating func retryOrLose(_ call: Router.Call) {
        if call.body.isRead, call.position != nil { dispatch(call) } else { lose(call, call.loss) }
    }

    private mutating func lose(_ call: Router.Call, _ loss: Loss) {
        // A drain does not wait for a node that does not answer.
        if case .drain = call.body, let ticket = call.ticket {
            outboxes.finishDrain(of: ticket.operation, in: &agenda)
        } else {
            agenda.fail(call.ticket, loss)
        }
    }
}

extension CallBody {
    /// The group whose leader executes the call; `nil` for a call to a specific node.
    var group: GroupKey? {
        switch self {
        case .command(let shard, _, _), .query(let shard, _), .sources(let shard, _): .shard(shard)
        case .registry: .registry
        case .drain, .report: nil
        }
    }

    /// Whether the call is safe to repeat.
    var isRead: Bool {
        switch self {
        case .query, .registry(entry: nil), .drain, .report: true
        case .command, .registry, .sources: false
        }
    }
}

extension HostedGroup {
    /// Monitors the group's remote leader for a while after a request was sent to it.
    mutating func watchLeader(in agenda: inout Agenda) {
        guard raft != nil else { return }
        asked = agenda.now.monotonic
        guard !isWatched else { return }
        isWatched = true
        agenda.schedule(.watch(key), after: Limits.silenceGrain)
    }
}
