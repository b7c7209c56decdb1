import HashRing
import ShardMessages
import Values

/// Proposes the due events for one target in one log entry. They may come from all the shards that this node leads.
struct Delivery: Duty {
    /// The sources of the entry's batches.
    typealias Step = [ShardID]

    let target: ShardID
    /// See ``DeliveryQueue``.
    let holdsSlot: Bool

    func begin(in node: inout NodeContext) {
        let batches = node.takeBatches(toward: target)
        guard !batches.isEmpty else { return end(in: &node) }
        node.propose(.delivering(batches), to: target, then(batches.map(\.source)))
    }

    func resume(at sources: [ShardID], with reply: Reply, in node: inout NodeContext) {
        var watermarks = reply.watermarks[...]
        for source in sources {
            let pair = OutboxPair(source: source, target: target)
            node.note(.deliveryEnded(pair, through: watermarks.popFirst()?.through))
        }
        end(in: &node)
    }

    private func end(in node: inout NodeContext) {
        if holdsSlot { node.note(.deliverySlotFreed) }
        node.end()
    }
}

/// Reads events that this node has not cached, as after a change of leader. If their numbers have a gap, it moves the
/// target's watermark instead.
struct OutboxRead: Duty {
    enum Step { case read, skipped }

    let pair: OutboxPair
    /// The events that the target has not confirmed.
    let numbers: ClosedRange<UInt64>

    func begin(in node: inout NodeContext) {
        let query = Query.outbox(target: pair.target, after: numbers.lowerBound - 1, limit: Limits.eventsPerDelivery)
        node.ask(query, of: pair.source, then(.read))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .read:
            guard case .answer(.outbox(let first, let events)) = reply else { return end(through: nil, in: &node) }
            // If the outbox is empty, all events were already acknowledged.
            guard !events.isEmpty else { return end(through: numbers.upperBound, in: &node) }
            let batch = EventBatch(source: pair.source, first: first, events: events)
            guard first > numbers.lowerBound else { return node.end(with: .outboxRead(pair, batch)) }

            // The target has lost events that it had acknowledged, or the source has skipped numbers.
            let maySkip = node.registry.stateVersion >= StateVersion.recoveryEvents
            let command: Command = maySkip ? .skipEvents(source: pair.source, through: first - 1) : .delivering([batch])
            node.propose(command, to: pair.target, then(.skipped))
        case .skipped: end(through: reply.watermarks.first?.through, in: &node)
        }
    }

    private func end(through: UInt64?, in node: inout NodeContext) {
        node.note(.outboxRead(pair, nil))
        node.end(with: .deliveryEnded(pair, through: through))
    }
}

extension Reply {
    fileprivate var watermarks: [Watermark] {
        if case .outcome(let outcome) = self { outcome.watermarks } else { [] }
    }
}

extension OutboxEvent {
    /// The event is delivered at the next multiple of this time, or at once if that is zero.
    func round(amongShards shards: Int) -> Duration {
        guard case .graph(let event) = self else { return isRoutine ? Limits.routineDelay : .zero }
        return switch event {
        case .found, .budgetGranted, .settled: Limits.discoveryRound(shards: shards)
        // It goes to every shard at once, so it needs a slot. But a shard's deletions search the lists only after it.
        case .listsInUse: min(Limits.discoveryRound(shards: shards), .milliseconds(1))
        // All claims go to one shard, so they share entries without waiting.
        case .budgetAsked, .names: .zero
        }
    }
}
