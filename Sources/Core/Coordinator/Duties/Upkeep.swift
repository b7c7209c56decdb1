import HashRing
import ShardMessages
import Values

// The commands and calls that the duties cause. A part says what is due, and these steps send it to its shard.

extension NodeState {
    mutating func scheduleUpkeep(_ shard: ShardID) {
        duties[shard.index].schedule(groups[shard].summary, turns: &jobTurns, in: &agenda)
        if let summary = groups[shard].summary, leads(shard) { discovery.note(summary, in: &agenda) }
    }

    mutating func endJobStep(of shard: ShardID, hasFailed: Bool) {
        jobTurns.leave(shard, in: &agenda)
        if hasFailed { return agenda.schedule(.job(shard), after: Limits.recoveryRetry) }
        if leads(shard) { duties[shard.index].schedule(groups[shard].summary, turns: &jobTurns, in: &agenda) }
    }

    /// Timers run on the monotonic clock. So after the wall clock was set forward, an idle shard would start its purges
    /// and scheduled rechecks late.
    mutating func catchUpWithClock() {
        let overdue: Timestamp = now.wall.adding(seconds: -Limits.clockSetBackSeconds)
        for shard in shards where servesHere(shard) {
            if let due = groups[shard].summary?.nextPurge, due < overdue { scheduleUpkeep(shard) }
        }
    }

    /// Also writes the networks' counts, so that both share a disk write.
    mutating func sendSettlements(of home: ShardID) {
        for command in batches.takeSettlements(of: home) { propose(command, to: home) }
        writeSources()
    }

    // MARK: Discovery

    private var shardsWithWaitingLists: [ShardID] {
        shards.filter { leads($0) && groups[$0].summary?.discoveryDue != nil }
    }

    mutating func beginDiscoveryRound() {
        discovery.handleTimer(waiting: shardsWithWaitingLists, shards: shards.count, in: &agenda)
    }

    mutating func endDiscoveryRound(hasProgressed: Bool) {
        discovery.endRound(hasProgressed: hasProgressed, at: now.monotonic)
        for shard in shardsWithWaitingLists { scheduleUpkeep(shard) }
    }

    // MARK: The budgets of networks

    var sourceBudget: Int { registry.settings.unreportedUsersPerSource }

    /// Has the shard's leader count the tallies. The reply is ``Reply/room(_:)``.
    mutating func send(_ tallies: [SourceTally], to shard: ShardID, ticket: Ticket) {
        guard let room = sources.count(tallies, at: shard, budget: sourceBudget, in: &agenda) else {
            return call(.sources(shard, tallies), ticket: ticket)
        }
        agenda.complete(ticket, with: .room(room))
    }

    mutating func sendSources() {
        guard sources.isDue(at: now.monotonic) else { return }
        writeSources()
        sources.returnExpiredCredit(budget: sourceBudget, in: &agenda)
        sources.sendQueued(in: &agenda)
    }

    private mutating func writeSources() {
        for (shard, command) in sources.takeWrites(in: &agenda) { propose(command, to: shard) }
    }

    // MARK: Outboxes

    /// How many channels may share a log entry.
    private var channelsPerEntry: Int {
        registry.stateVersion >= StateVersion.sharedDeliveries ? CommonLimits.rowsPerEntry : 1
    }

    mutating func takeBatches(toward target: ShardID) -> [EventBatch] {
        outboxes.takeBatches(toward: target, atMost: channelsPerEntry, in: &agenda)
    }

    mutating func acknowledgeEvents(of source: ShardID) {
        var watermarks = outboxes.takeAcknowledgements(of: source)[...]
        while !watermarks.isEmpty {
            propose(.acknowledging(Array(watermarks.prefix(channelsPerEntry))), to: source)
            watermarks = watermarks.dropFirst(channelsPerEntry)
        }
    }

    /// Completes the ticket when all shards have delivered their pending events to `target`. Unresponsive nodes are
    /// skipped after a short timeout and deliver when they return. A stale read does not wait.
    mutating func drain(toward target: ShardID, ticket: Ticket) {
        guard !requests.readsStale(ticket.operation) else { return agenda.complete(ticket, with: .done) }
        let open = drainLocal(toward: target, for: ticket.operation)
        var leaders: Set<NodeID> = []
        for shard in shards {
            if case .remote(let node) = route(to: .shard(shard)) { leaders.insert(node) }
        }
        for node in leaders.sorted() {
            call(.drain(toward: target), at: node, ticket: ticket, within: Limits.drainTimeout)
        }
        outboxes.awaitDrains(open + leaders.count, toward: target, ticket: ticket, in: &agenda)
    }

    /// The same for the shards that are led here.
    mutating func drainHere(toward target: ShardID, ticket: Ticket) {
        let open = drainLocal(toward: target, for: ticket.operation)
        outboxes.awaitDrains(open, toward: target, ticket: ticket, in: &agenda)
    }

    private mutating func drainLocal(toward target: ShardID, for operation: OperationID) -> Int {
        let open = outboxes.drain(toward: target, for: operation, in: &agenda)
        sendSettlements(of: target)
        guard has(target), let count = groups[target].replica?.proposals.count, count > 0 else { return open }
        // Also wait for the home shard's own proposals, especially `granted` commands. The barrier ends their wait.
        agenda.start(HomeBarrier(home: target, waiter: operation))
        return open + 1
    }
}
