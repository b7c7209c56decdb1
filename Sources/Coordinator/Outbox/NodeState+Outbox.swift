import Checks
import HashRing

extension NodeState {
    /// Starts delivering the events that a batch emitted.
    ///
    /// A recovering leader records them for later. Its `openWork` result may predate this batch, so they would
    /// otherwise be missed.
    mutating func noteEmitted(_ emitted: [AppliedBatch.EmittedEvent], by source: ShardID) {
        guard let position = position(of: source) else { return }
        for event in emitted {
            guard groups[position].isEstablishedLeader else { continue }
            let pair = OutboxPair(source: source, target: event.target)
            outboxes.emit(event.event, number: event.number, on: pair)
            guard servesHere(source) else { continue }
            if case .compared(_, let evidence) = event.event, evidence.isRoutine {
                timers.add(.delivery(pair), due: now.monotonic + Limits.routineDelay)
            } else {
                deliver(pair)
            }
        }
    }

    /// Resumes the delivery of a shard's stored events and of those emitted since.
    mutating func resumeOutbox(of source: ShardID, heads: [OutboxHead]) {
        for head in heads { outboxes.resume(head, of: source) }
        for pair in outboxes.pairs(of: source) { deliver(pair) }
    }

    /// Begins a delivery unless one is under way: at most one batch of a pair is in flight.
    mutating func deliver(_ pair: OutboxPair) {
        guard let channel = outboxes.channel(pair), !channel.isDelivering, channel.next <= channel.last else { return }
        _ = outboxes.update(pair) { $0.isDelivering = true }
        start(Delivery(pair: pair))
    }

    /// Records that the target has applied all events up to `through`.
    mutating func noteDelivered(_ pair: OutboxPair, through: UInt64) {
        var drained: [OperationID] = []
        var needsTimer = false
        var isFull = false
        _ = outboxes.update(pair) { channel in
            guard through >= channel.next else { return }
            channel.kept.removeFirst(Int(min(UInt64(channel.kept.count), through - channel.next + 1)))
            channel.next = through + 1
            channel.last = max(channel.last, through)
            drained = channel.drains.filter { $0.through <= through }.map(\.operation)
            channel.drains.removeAll { $0.through <= through }
            isFull = through - channel.acknowledged >= UInt64(Limits.acknowledgedEvents)
            if !isFull, !channel.acknowledgementDue {
                channel.acknowledgementDue = true
                needsTimer = true
            }
        }
        for operation in drained { finishDrain(of: operation) }
        if isFull { acknowledge(pair) }
        if needsTimer { timers.add(.acknowledgement(pair), due: now.monotonic + Limits.acknowledgementDelay) }
    }

    /// Tells the source shard which events were delivered, so that it can delete them.
    mutating func acknowledge(_ pair: OutboxPair) {
        var through: UInt64?
        _ = outboxes.update(pair) { channel in
            channel.acknowledgementDue = false
            guard channel.next - 1 > channel.acknowledged else { return }
            channel.acknowledged = channel.next - 1
            through = channel.acknowledged
        }
        if let through { propose(.outboxDelivered(target: pair.target, through: through), to: pair.source) }
    }

    /// Sends ``Event/drained`` to the current operation when all shards have delivered their pending events to
    /// `target`. Unresponsive nodes are skipped after a short timeout and deliver when they return. A stale read does
    /// not wait.
    mutating func drain(toward target: ShardID) {
        guard !readsStale else { return events.append((current, .drained)) }
        let open = drainLocal(toward: target) + drainRemote(toward: target)
        if open == 0 { events.append((current, .drained)) } else { outboxes.draining[current] = open }
    }

    /// The same for the shards that are led here.
    mutating func drainHere(toward target: ShardID) {
        let open = drainLocal(toward: target)
        if open == 0 { events.append((current, .drained)) } else { outboxes.draining[current] = open }
    }

    private mutating func drainRemote(toward target: ShardID) -> Int {
        let leaders = Set(
            shards.compactMap { shard -> NodeID? in
                guard let position = position(of: shard), case .elsewhere(let node) = route(to: position) else {
                    return nil
                }
                return node
            })
        for node in leaders.sorted() {
            let ticket = Ticket(operation: current, step: 0)
            call(.drain(toward: target), at: node, ticket: ticket, within: Limits.drainTimeout)
        }
        return leaders.count
    }

    private mutating func drainLocal(toward target: ShardID) -> Int {
        var open = 0
        for source in outboxes.sources[target] ?? [] {
            let pair = OutboxPair(source: source, target: target)
            guard let channel = outboxes.channel(pair), channel.next <= channel.last else { continue }
            let operation = current
            _ = outboxes.update(pair) { $0.drains.append((channel.last, operation)) }
            deliver(pair)
            open += 1
        }
        sendSettlements(of: target)
        if let position = position(of: target), groups[position].inFlight > 0 {
            // Also wait for the home shard's own proposals, especially `granted` commands.
            start(HomeBarrier(home: target, waiter: current))
            open += 1
        }
        return open
    }

    mutating func finishDrain(of operation: OperationID) {
        guard let open = outboxes.draining[operation] else { return }
        if open == 1 {
            outboxes.draining[operation] = nil
            events.append((operation, .drained))
        } else {
            outboxes.draining[operation] = open - 1
        }
    }
}
