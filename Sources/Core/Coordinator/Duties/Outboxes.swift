import DequeModule
import HashRing
import ShardMessages
import Values

/// The source and target of a channel. Events are ordered within a pair.
struct OutboxPair: Hashable, Sendable {
    let source: ShardID
    let target: ShardID
}

/// The unacknowledged events of the shards that this node leads.
struct Outboxes: Sendable {
    /// The delivery state of one pair.
    private struct Channel: Sendable {
        /// The first event that the target has not confirmed.
        var next: UInt64
        /// The last emitted event.
        var last: UInt64
        /// The last event acknowledged to the source shard.
        var acknowledged: UInt64
        /// A cache of the events from `next` on. Missing events are read from the outbox table.
        var kept = Deque<OutboxEvent>()
        /// A delivery is under way.
        var isDelivering = false
        var acknowledgementDue = false
        /// The operations that wait for delivery up to a number.
        var drains: [(through: UInt64, operation: OperationID)] = []

        var isIdle: Bool { next > last && acknowledged >= last && drains.isEmpty && !isDelivering }
    }

    private var channels: [OutboxPair: Channel] = [:]
    /// The sources that have undelivered events for a target, in order.
    private var sources: [ShardID: [ShardID]] = [:]
    /// The number of channels, calls and barriers that each draining operation still waits for.
    private var draining: [OperationID: (open: Int, ticket: Ticket)] = [:]

    /// The pairs of one source, in order of their targets.
    private func pairs(of source: ShardID) -> [OutboxPair] {
        sources.filter { $0.value.contains(source) }.keys.sorted().map { OutboxPair(source: source, target: $0) }
    }

    /// Changes a channel; one that has nothing left to do is dropped.
    private mutating func update(_ pair: OutboxPair, _ change: (inout Channel) -> Void) {
        guard let index = channels.index(forKey: pair) else { return }
        change(&channels.values[index])
        if channels.values[index].isIdle { remove(pair) }
    }

    /// Merges a shard's stored undelivered range with the events already recorded here.
    private mutating func resume(_ head: OutboxHead, of source: ShardID) {
        let pair = OutboxPair(source: source, target: head.target)
        guard head.first <= head.last else { return }
        if channels[pair] == nil {
            insert(pair, Channel(next: head.first, last: head.last, acknowledged: head.first - 1))
        } else {
            update(pair) { $0.last = max($0.last, head.last) }
            rewind(pair, to: head.first)
        }
    }

    /// Goes back to `first` if the target lacks events. They are read from the outbox table again.
    private mutating func rewind(_ pair: OutboxPair, to first: UInt64) {
        update(pair) { channel in
            guard first < channel.next else { return }
            channel.next = first
            channel.acknowledged = min(channel.acknowledged, first - 1)
            channel.kept = []
        }
    }

    /// Adds an event that was just emitted.
    private mutating func emit(_ event: OutboxEvent, number: UInt64, on pair: OutboxPair) {
        if channels[pair] == nil {
            insert(pair, Channel(next: number, last: number - 1, acknowledged: number - 1))
        }
        update(pair) { channel in
            guard number > channel.last else { return }
            // Any skipped events are in the outbox table.
            channel.last = number
            let isContiguous = channel.next + UInt64(channel.kept.count) == number
            if isContiguous, channel.kept.count < Limits.eventsKept { channel.kept.append(event) }
        }
    }

    private mutating func insert(_ pair: OutboxPair, _ channel: Channel) {
        channels[pair] = channel
        var list = sources[pair.target] ?? []
        list.insert(pair.source, at: list.firstIndex { $0 > pair.source } ?? list.endIndex)
        sources[pair.target] = list
    }

    private mutating func remove(_ pair: OutboxPair) {
        channels[pair] = nil
        sources[pair.target]?.removeAll { $0 == pair.source }
        if sources[pair.target]?.isEmpty == true { sources[pair.target] = nil }
    }

    /// Drops the channels of a shard that this node no longer leads.
    mutating func forget(source: ShardID, in agenda: inout Agenda) {
        let dropped = pairs(of: source)
        let waiters = dropped.flatMap { channels[$0]?.drains.map(\.operation) ?? [] }
        for pair in dropped { remove(pair) }
        for waiter in waiters { finishDrain(of: waiter, in: &agenda) }
    }

    /// Resumes the delivery of a shard's stored events and of those emitted since.
    mutating func resume(_ heads: [OutboxHead], of source: ShardID, in agenda: inout Agenda) {
        for head in heads { resume(head, of: source) }
        for pair in pairs(of: source) { deliver(pair, in: &agenda) }
    }

    /// Starts delivering the events that a batch emitted.
    ///
    /// A leader that does not serve yet records them for later. Its `openWork` result may predate this batch, so they
    /// would otherwise be missed.
    mutating func noteEmitted(
        _ emitted: [AppliedBatch.EmittedEvent], by source: ShardID, isServing: Bool, in agenda: inout Agenda
    ) {
        for event in emitted {
            let pair = OutboxPair(source: source, target: event.target)
            emit(event.event, number: event.number, on: pair)
            guard isServing else { continue }
            if event.event.isRoutine {
                agenda.schedule(.delivery(pair), after: Limits.routineDelay)
            } else {
                deliver(pair, in: &agenda)
            }
        }
    }

    /// Begins a delivery unless one is under way: at most one batch of a pair is in flight.
    mutating func deliver(_ pair: OutboxPair, in agenda: inout Agenda) {
        guard channels[pair]?.isDelivering == false, undelivered(on: pair) != nil else { return }
        update(pair) { $0.isDelivering = true }
        agenda.start(Delivery(pair: pair))
    }

    /// The numbers of the events that the target has not confirmed; `nil` if there are none.
    func undelivered(on pair: OutboxPair) -> ClosedRange<UInt64>? {
        channels[pair].flatMap { $0.next <= $0.last ? $0.next...$0.last : nil }
    }

    /// The events of the next delivery; empty if they must be read from the outbox table.
    func cachedEvents(on pair: OutboxPair) -> [OutboxEvent] {
        channels[pair]?.kept.prefix(Limits.eventsPerDelivery).fittingOneEntry ?? []
    }

    mutating func endDelivery(_ pair: OutboxPair, hasFailed: Bool, in agenda: inout Agenda) {
        update(pair) { $0.isDelivering = false }
        if hasFailed { agenda.schedule(.delivery(pair), after: Limits.deliveryRetry) }
    }

    /// Records that the target has applied all events up to `through`, and no others. Returns whether so many wait for
    /// their acknowledgement that it is due at once.
    mutating func noteDelivered(_ pair: OutboxPair, through: UInt64, in agenda: inout Agenda) -> Bool {
        rewind(pair, to: through + 1)
        var drained: [OperationID] = []
        var isFull = false
        update(pair) { channel in
            guard through >= channel.next else { return }
            channel.kept.removeFirst(Int(min(UInt64(channel.kept.count), through - channel.next + 1)))
            channel.next = through + 1
            channel.last = max(channel.last, through)
            drained = channel.drains.filter { $0.through <= through }.map(\.operation)
            channel.drains.removeAll { $0.through <= through }
            isFull = through - channel.acknowledged >= UInt64(Limits.acknowledgedEvents)
            if !isFull, !channel.acknowledgementDue {
                channel.acknowledgementDue = true
                agenda.schedule(.acknowledgement(pair), after: Limits.acknowledgementDelay)
            }
        }
        for operation in drained { finishDrain(of: operation, in: &agenda) }
        return isFull
    }

    /// The command that tells the source shard which events were delivered, so that it can delete them.
    mutating func takeAcknowledgement(_ pair: OutboxPair) -> Command? {
        var command: Command?
        update(pair) { channel in
            channel.acknowledgementDue = false
            guard channel.next - 1 > channel.acknowledged else { return }
            channel.acknowledged = channel.next - 1
            command = .outboxDelivered(target: pair.target, through: channel.acknowledged)
        }
        return command
    }

    // MARK: Draining

    /// Delivers the pending events for `target`. Returns the number of channels that the operation must wait for.
    mutating func drain(toward target: ShardID, for operation: OperationID, in agenda: inout Agenda) -> Int {
        var open = 0
        for source in sources[target] ?? [] {
            let pair = OutboxPair(source: source, target: target)
            guard let last = undelivered(on: pair)?.upperBound else { continue }
            update(pair) { $0.drains.append((last, operation)) }
            deliver(pair, in: &agenda)
            open += 1
        }
        return open
    }

    /// Whether an operation waits for the pair's events.
    func isAwaited(_ pair: OutboxPair) -> Bool { channels[pair]?.drains.isEmpty == false }

    /// Completes the ticket after `open` calls of ``finishDrain(of:in:)``.
    mutating func awaitDrains(_ open: Int, ticket: Ticket, in agenda: inout Agenda) {
        if open == 0 { agenda.complete(ticket, with: .done) } else { draining[ticket.operation] = (open, ticket) }
    }

    mutating func finishDrain(of operation: OperationID, in agenda: inout Agenda) {
        guard let (open, ticket) = draining.removeValue(forKey: operation) else { return }
        awaitDrains(open - 1, ticket: ticket, in: &agenda)
    }
}

/// Delivers one pair's events in batches until none is left.
private struct Delivery: Duty {
    enum Step { case read(from: UInt64), applied }

    let pair: OutboxPair

    func begin(in node: inout NodeContext) {
        guard let next = node.undelivered(on: pair)?.lowerBound else {
            return node.end(with: .deliveryEnded(pair, hasFailed: false))
        }
        let events = node.cachedEvents(on: pair)
        guard events.isEmpty else { return send(events, from: next, in: &node) }
        let query = Query.outbox(target: pair.target, after: next - 1, limit: Limits.eventsPerDelivery)
        node.ask(query, of: pair.source, then(.read(from: next)))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .read(let next):
            guard case .answer(.outbox(let first, let events)) = reply else { return fail(in: &node) }
            if !events.isEmpty, first > next, node.registry.stateVersion >= StateVersion.recoveryEvents {
                // The target has lost events that it had acknowledged, or the source has skipped numbers.
                return node.propose(
                    .skipEvents(source: pair.source, through: first - 1), to: pair.target, then(.applied))
            }
            guard events.isEmpty else { return send(events, from: first, in: &node) }
            // The outbox is empty, so all events were already acknowledged.
            if let open = node.undelivered(on: pair) { node.note(.delivered(pair, through: open.upperBound)) }
        case .applied:
            guard case .outcome(.inbox(_, let through)) = reply else { return fail(in: &node) }
            let hasAdvanced = node.undelivered(on: pair).map { through >= $0.lowerBound } ?? false
            node.note(.delivered(pair, through: through))
            guard hasAdvanced else { return fail(in: &node) }
        }
        begin(in: &node)
    }

    private func send(_ events: [OutboxEvent], from first: UInt64, in node: inout NodeContext) {
        // A client that has reported asks for its next lease at once. Its home then takes both commands together.
        let mayWait = !node.isAwaited(pair) && events.allSatisfy(\.followsEveryReport)
        let inbox = Command.inbox(source: pair.source, first: first, events: events)
        node.propose(inbox, to: pair.target, then(.applied), mayWait: mayWait)
    }

    private func fail(in node: inout NodeContext) { node.end(with: .deliveryEnded(pair, hasFailed: true)) }
}

extension OutboxEvent {
    /// Whether a client's home gets such an event for each finished lease.
    fileprivate var followsEveryReport: Bool {
        switch self {
        case .leaseEnded, .resultsAccepted: true
        case .graph, .revert, .leaseDead, .compared, .trustChanged, .faults, .datasetDropped, .datasetChanged, .account,
            .measured,
            .rootChanged, .review, .contactsFiled, .recovery:
            false
        }
    }
}

/// Waits until a home shard has applied all earlier proposals, by proposing a no-op after them.
struct HomeBarrier: Duty {
    let home: ShardID
    let waiter: OperationID

    func begin(in node: inout NodeContext) { node.propose(.touch([]), to: home, thenResume) }

    func resume(at _: Void, with _: Reply, in node: inout NodeContext) {
        // Continue even after a failure. The waiter's next request to the shard will report it.
        node.end(with: .barrierPassed(waiter: waiter))
    }
}
