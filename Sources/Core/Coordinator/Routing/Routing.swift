import Consensus
import HashRing
import ShardMessages

// Where a group's commands and queries go, and what happens to calls when that changes.

extension NodeState {
    /// The current destination of a group's commands and queries.
    func route(to key: GroupKey) -> LeaderTable.Leader {
        if groups[key].isEstablishedLeader { return .here }
        return groups[key].leads ? .soon : remoteRoute(to: key)
    }

    /// The route to a group that this node does not lead.
    func remoteRoute(to key: GroupKey) -> LeaderTable.Leader {
        if let node = router.leader(of: key), node != identity.node, peers.isConnected(node) {
            return .remote(node)
        }
        return .unknown
    }

    /// Whether the group's leader is this node or a connected peer.
    func reaches(_ key: GroupKey) -> Bool {
        switch route(to: key) {
        case .here, .remote: true
        case .soon, .unknown: false
        }
    }

    /// Whether the shard has a reachable leader that is not known to be recovering.
    func serves(_ shard: ShardID) -> Bool {
        guard has(shard) else { return false }
        if case .recovering = groups[shard].leaderState { return false }
        return reaches(.shard(shard))
    }

    /// Whether this node leads the shard and has finished recovery.
    func servesHere(_ shard: ShardID) -> Bool {
        guard has(shard), case .serving = groups[shard].leaderState else { return false }
        return true
    }

    /// Updates the route from the leader that the local replica follows.
    mutating func followLeader(of key: GroupKey) {
        guard case let leader?? = groups[key].withReplica({ $0.activeLeader(at: agenda.now.monotonic) }),
            let node = registry.node(of: leader.id, in: key), node != identity.node
        else { return }
        noteLeader(node, term: leader.term.rawValue, of: key)
    }

    /// Records a leader hint. If it is new, handles the calls to the old leader and resumes parked work.
    mutating func noteLeader(_ node: NodeID, term: UInt64, of key: GroupKey) {
        guard router.note(node, term: term, of: key) else { return }
        abandonCalls(to: key, butNotAt: node)
        releaseParked(at: key)
    }

    /// Resumes the group's waiting requests and parked calls if its leader is reachable.
    mutating func releaseParked(at key: GroupKey) {
        guard reaches(key) else { return }
        for waiting in requests.awaitingLeader[key].sorted() { agenda.send(.ready, to: waiting) }
        for call in router.takeParked(at: key) { dispatch(call) }
    }

    /// Updates the routes after this node has become the group's leader.
    mutating func didBecomeLeader(at key: GroupKey, term: Term) {
        _ = router.note(identity.node, term: term.rawValue, of: key)
        abandonCalls(to: key, butNotAt: identity.node)
        groups[key].rebalancing.commitAtTransfer = nil
        groups[key].scheduleRebalancing(in: &agenda)
    }

    /// Checks the monitored leader. If it is silent, the calls sent to it fail, long before its link times out.
    mutating func checkLeader(of key: GroupKey) {
        guard case let asked?? = groups[key].withReplica({ $0.leaderAskedAt.take() }) else { return }
        guard let node = router.leader(of: key), node != identity.node, !groups[key].leads else { return }
        if groups[key].replica?.isSilent(at: now.monotonic) == true {
            router.forget(node, of: key)
            for call in router.takeForGroups(at: node) { lose(call, call.loss) }
            agenda.emit(.silent(node))
        } else if now.monotonic - asked < Limits.callTimeout {
            groups[key].withReplica { $0.leaderAskedAt = asked }
            agenda.schedule(.watch(key), after: Limits.silenceGrain)
        }
    }

    // Remote calls. A call makes one hop to the group's leader. Any other receiver returns a leader hint.

    /// Calls the leader of a group. The answer goes to the ticket's operation.
    mutating func call(_ body: CallBody, ticket: Ticket?) {
        dispatch(router.makeCall(body, ticket: ticket, deadline: now.monotonic + Limits.callTimeout))
    }

    /// Calls a specific node. The answer goes to the ticket's operation.
    mutating func call(_ body: CallBody, at node: NodeID, ticket: Ticket, within patience: Duration) {
        let call = router.makeCall(body, ticket: ticket, deadline: now.monotonic + patience)
        guard peers.isConnected(node) else { return lose(call, .noLeader) }
        router.send(call, to: node, over: &peers, in: &agenda)
    }

    /// Sends a call to the group's current leader, or parks it until there is one.
    private mutating func dispatch(_ call: Router.Call) {
        guard let key = call.body.group else { return lose(call, .noLeader) }
        guard router.hasRoom, call.attempts < Limits.callAttempts else {
            return lose(call, call.attempts == 0 ? .overloaded : .noLeader)
        }
        switch route(to: key) {
        case .here: serveHere(call.body, ticket: call.ticket)
        case .remote where call.ticket?.isForwarded == true: lose(call, .noLeader)
        case .remote(let node):
            router.send(call, to: node, over: &peers, in: &agenda)
            groups[key].withReplica { $0.watchLeader(in: &agenda) }
        case .soon, .unknown: router.park(call, in: &agenda)
        }
    }

    // MARK: Answers

    mutating func handleAnswer(_ answer: CallAnswer, to id: CallID, from node: NodeID) {
        guard let call = router.take(id, at: node) else { return }
        switch answer {
        case .notLeader(let hint):
            guard let key = call.body.group else { return lose(call, .noLeader) }
            router.forget(node, of: key)
            if let hint, hint != node, peers.isConnected(hint) || hint == identity.node {
                // The hint has no term, so any other hint replaces it.
                _ = router.note(hint, term: 0, of: key)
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

    /// Fails a call that has waited too long, if it is still open.
    mutating func giveUp(_ call: Router.Call?) {
        if let call { lose(call, call.loss) }
    }

    /// Handles a broken link. Its routes are dropped, reads are retried, and writes fail with an unknown outcome.
    mutating func abandonCalls(at node: NodeID) {
        router.forget(node)
        for call in router.take(at: node) { retryOrLose(call) }
    }

    /// Handles a change of leader. Reads are retried at the new leader. Commands keep waiting briefly, because the old
    /// leader can still report their outcome or that they were not proposed.
    private mutating func abandonCalls(to key: GroupKey, butNotAt node: NodeID) {
        for call in router.take(for: key, butNotAt: node) {
            if call.body.isRead { retryOrLose(call) } else { router.keep(call, in: &agenda) }
        }
    }

    private mutating func retryOrLose(_ call: Router.Call) {
        if call.body.isRead, call.body.group != nil { dispatch(call) } else { lose(call, call.loss) }
    }

    private mutating func lose(_ call: Router.Call, _ loss: Loss) {
        // A drain does not wait for a node that does not answer.
        if case .drain = call.body, let ticket = call.ticket {
            outboxes.finishDrain(of: ticket.operation, in: &agenda)
        } else {
            agenda.fail(call.ticket, loss.at(call.body.group))
        }
    }
}
