import DequeModule
import HashRing
import Invariants
import ShardMessages
import Values

/// The source and target of a channel. Events are ordered within a pair.
struct OutboxPair: Hashable, Sendable {
    let source: ShardID
    let target: ShardID
}

/// The unacknowledged events of the shards that this node leads.
///
/// Each pair of shards has its own channel, but the channels share log entries: the batches for one target that are due in
/// the same turn, and the acknowledgements for one source. Events that may wait become due in rounds.
struct Outboxes: Sendable {
    /// The delivery state of one pair. Its numbers keep this order, which the simulation checks after every change:
    ///
    ///     acknowledged < next <= last + 1      the source may delete | the target has | the target lacks
    ///     lastUrgent <= lastDue <= last        sent at once | sent when a slot is free | waits for `timer`
    ///     kept.count <= last + 1 - next        the cache has only events that the target lacks
    ///
    /// `isDelivering` is set from the moment that the pair is queued until its delivery or read ends. `acknowledgementDue`
    /// is set while the pair is listed in `unacknowledged`.
    private struct Channel: Sendable {
        /// The first event that the target has not confirmed.
        var next: UInt64
        /// The last emitted event.
        var last: UInt64
        /// The last event acknowledged to the source shard.
        var acknowledged: UInt64
        /// A cache of the events from `next` on. Missing events are read from the outbox table.
        var kept = Deque<OutboxEvent>()
        /// The events after this one wait for `timer`.
        var lastDue: UInt64 = 0
        /// The events up to this one wait for no slot, also when their delivery is repeated.
        var lastUrgent: UInt64 = 0
        var timer: EarliestTimer = EarliestTimer()
        /// A delivery is under way.
        var isDelivering = false
        var acknowledgementDue = false
        /// The operations that wait for delivery up to a number.
        var drains: [(through: UInt64, operation: OperationID)] = []

        var isIdle: Bool { next > last && acknowledged >= last && drains.isEmpty && !isDelivering }

        func checkOrder() {
            Invariant.check(acknowledged < next && next <= last + 1, "a channel acknowledges only what was delivered")
            Invariant.check(
                lastUrgent <= lastDue && lastDue <= last, "only emitted events are due, and only due ones urgent")
            Invariant.check(next + UInt64(kept.count) <= last + 1, "a channel keeps only undelivered events")
        }

        /// Ends a delivery that has made progress. Returns the operations that have waited for it.
        mutating func advance(through: UInt64) -> [OperationID] {
            isDelivering = false
            kept.removeFirst(Int(min(UInt64(kept.count), through - next + 1)))
            next = through + 1
            last = max(last, through)
            defer { drains.removeAll { $0.through <= through } }
            return drains.filter { $0.through <= through }.map(\.operation)
        }
    }

    private var channels: [OutboxPair: Channel] = [:]
    /// The sources that have undelivered events for a target.
    private var sources: [ShardID: Set<ShardID>] = [:]
    private var queue: DeliveryQueue = DeliveryQueue()
    private var waitingReads: Deque<OutboxRead> = []
    /// Those, and the ones under way.
    private var unfinishedReads: Int = 0
    /// By source: the targets whose deliveries wait for their acknowledgement.
    private var unacknowledged: [ShardID: [ShardID]] = [:]
    /// The number of channels, calls and barriers that each draining operation still waits for.
    private var draining: [OperationID: (open: Int, target: ShardID, ticket: Ticket)] = [:]
    private let shards: Int

    init(shards: Int) { self.shards = shards }

    /// The pairs of one source, in order of their targets.
    private func pairs(of source: ShardID) -> [OutboxPair] {
        sources.filter { $0.value.contains(source) }.keys.sorted().map { OutboxPair(source: source, target: $0) }
    }

    /// Changes a channel; one that has nothing left to do is dropped.
    private mutating func update(_ pair: OutboxPair, _ change: (inout Channel) -> Void) {
        guard let index = channels.index(forKey: pair) else { return }
        change(&channels.values[index])
        channels.values[index].checkOrder()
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
        sources[pair.target, default: []].insert(pair.source)
    }

    private mutating func remove(_ pair: OutboxPair) {
        channels[pair] = nil
        sources[pair.target]?.remove(pair.source)
        if sources[pair.target]?.isEmpty == true { sources[pair.target] = nil }
        // A crawl can open a channel for every pair of shards, and a dictionary never shrinks by itself.
        if channels.isEmpty { channels = [:] }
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
            deliver(pair, inNextRoundOf: event.event.round(amongShards: shards), in: &agenda)
        }
    }

    // MARK: Delivering

    private mutating func deliver(_ pair: OutboxPair, inNextRoundOf round: Duration, in agenda: inout Agenda) {
        guard round > .zero else { return deliver(pair, in: &agenda) }
        let shift = round * (pair.target.index / Limits.targetsInStep) / Limits.stepsInRound
        let due = (agenda.now.monotonic + shift + .nanoseconds(1)).rounded(upTo: round) - shift
        channels[pair]?.timer.set(.delivery(pair), at: due, in: &agenda)
    }

    mutating func handleTimer(of pair: OutboxPair, in agenda: inout Agenda) {
        guard channels[pair]?.timer.fire(at: agenda.now.monotonic) == true else { return }
        deliver(pair, urgently: false, in: &agenda)
    }

    mutating func freeDeliverySlot(in agenda: inout Agenda) { queue.freeSlot(in: &agenda) }

    /// Makes all events of the pair due. A pair has at most one delivery at a time.
    private mutating func deliver(_ pair: OutboxPair, urgently: Bool = true, in agenda: inout Agenda) {
        var (begins, hasUrgentEvents) = (false, false)
        update(pair) { channel in
            channel.lastDue = channel.last
            if urgently { channel.lastUrgent = channel.last }
            hasUrgentEvents = channel.next <= channel.lastUrgent
            begins = !channel.isDelivering && channel.next <= channel.last
            if begins { channel.isDelivering = true }
        }
        switch (begins, hasUrgentEvents) {
        case (true, true): queue.deliverNow(from: CollectionOfOne(pair.source), to: pair.target, in: &agenda)
        case (true, false): queue.add(pair, in: &agenda)
        // The pair may be waiting for a slot.
        case (false, true): queue.deliverNow(to: pair.target, in: &agenda)
        case (false, false): break
        }
    }

    /// The numbers of the events that the target has not confirmed; `nil` if there are none.
    private func undelivered(on pair: OutboxPair) -> ClosedRange<UInt64>? {
        channels[pair].flatMap { $0.next <= $0.last ? $0.next...$0.last : nil }
    }

    /// Takes the due batches that fit one log entry, and starts other deliveries for the rest. Those take no
    /// slot, because they may have urgent events.
    mutating func takeBatches(toward target: ShardID, atMost limit: Int, in agenda: inout Agenda) -> [EventBatch] {
        var waiting = queue.takeSources(of: target)
        var batches: [EventBatch] = []
        var rows = 0
        while batches.count < limit, let source = waiting.first {
            if let batch = nextBatch(on: OutboxPair(source: source, target: target), in: &agenda) {
                rows += batch.rows
                guard rows <= CommonLimits.rowsPerEntry || batches.isEmpty else { break }
                batches.append(batch)
            }
            waiting.removeFirst()
        }

        queue.deliverNow(from: waiting, to: target, in: &agenda)
        return batches
    }

    /// Returns `nil` if no event is cached. Those in the outbox table are then read.
    private mutating func nextBatch(on pair: OutboxPair, in agenda: inout Agenda) -> EventBatch? {
        if let channel = channels[pair], !channel.kept.isEmpty {
            let events = channel.kept.prefix(Limits.eventsPerDelivery).fittingOneEntry
            return EventBatch(source: pair.source, first: channel.next, events: events)
        }
        if let numbers = undelivered(on: pair) {
            let read = OutboxRead(pair: pair, numbers: numbers)
            unfinishedReads += 1
            if unfinishedReads <= Limits.outboxReads { agenda.start(read) } else { waitingReads.append(read) }
        } else {
            update(pair) { $0.isDelivering = false }
        }
        return nil
    }

    /// Caches the events. The last ones of an outbox wait for a round, in which those of other sources arrive.
    mutating func endRead(of pair: OutboxPair, with batch: EventBatch?, in agenda: inout Agenda) {
        unfinishedReads -= 1
        if let next = waitingReads.popFirst() { agenda.start(next) }
        guard let batch else { return }

        var mayWait = false
        update(pair) { channel in
            channel.isDelivering = false
            guard channel.next == batch.first, channel.next <= channel.last else { return }
            channel.kept = Deque(batch.events.prefix(Int(channel.last - channel.next + 1)))
            mayWait = channel.drains.isEmpty && channel.next + UInt64(channel.kept.count) > channel.last
            if mayWait { channel.lastUrgent = 0 }
        }
        deliver(pair, inNextRoundOf: mayWait ? Limits.discoveryRound(shards: shards) : .zero, in: &agenda)
    }

    /// Records that the target has applied all events up to `through`, and no others. It is `nil` if the delivery failed.
    ///
    /// - Returns: whether so many events wait for their acknowledgement that it is due at once.
    mutating func endDelivery(_ pair: OutboxPair, through: UInt64?, in agenda: inout Agenda) -> Bool {
        guard let through, let next = channels[pair]?.next, through >= next else {
            if let through { rewind(pair, to: through + 1) }
            update(pair) { $0.isDelivering = false }
            deliver(pair, inNextRoundOf: Limits.deliveryRetry, in: &agenda)
            return false
        }

        var drained: [OperationID] = []
        var (isFull, hasDueEvents, wasAcknowledgementDue) = (false, false, false)
        update(pair) { channel in
            drained = channel.advance(through: through)
            isFull = through - channel.acknowledged >= UInt64(Limits.acknowledgedEvents)
            hasDueEvents = through < channel.lastDue
            wasAcknowledgementDue = exchange(&channel.acknowledgementDue, with: true)
        }
        for operation in drained { finishDrain(of: operation, in: &agenda) }
        if hasDueEvents { deliver(pair, urgently: false, in: &agenda) }
        if !wasAcknowledgementDue { planAcknowledgement(of: pair, in: &agenda) }
        return isFull
    }

    // MARK: Acknowledging

    private mutating func planAcknowledgement(of pair: OutboxPair, in agenda: inout Agenda) {
        if unacknowledged[pair.source] == nil {
            agenda.schedule(.acknowledgements(pair.source), after: Limits.acknowledgementDelay)
        }
        unacknowledged[pair.source, default: []].append(pair.target)
    }

    /// Which of the source's events were delivered since its last acknowledgement, so that it can delete them.
    mutating func takeAcknowledgements(of source: ShardID) -> [Watermark] {
        var watermarks: [Watermark] = []
        for target in unacknowledged.removeValue(forKey: source) ?? [] {
            update(OutboxPair(source: source, target: target)) { channel in
                channel.acknowledgementDue = false
                guard channel.next - 1 > channel.acknowledged else { return }
                channel.acknowledged = channel.next - 1
                watermarks.append(Watermark(peer: target, through: channel.acknowledged))
            }
        }
        return watermarks
    }

    // MARK: Draining

    /// Delivers the pending events for `target`. Returns the number of channels that the operation must wait for.
    mutating func drain(toward target: ShardID, for operation: OperationID, in agenda: inout Agenda) -> Int {
        var open = 0
        for source in sources[target]?.sorted() ?? [] {
            let pair = OutboxPair(source: source, target: target)
            guard let last = undelivered(on: pair)?.upperBound else { continue }
            update(pair) { $0.drains.append((last, operation)) }
            deliver(pair, in: &agenda)
            open += 1
        }
        return open
    }

    /// Whether an operation waits for the target's events, from whichever node.
    func isDraining(toward target: ShardID) -> Bool { draining.values.contains { $0.target == target } }

    /// Completes the ticket after `open` calls of ``finishDrain(of:in:)``.
    mutating func awaitDrains(_ open: Int, toward target: ShardID, ticket: Ticket, in agenda: inout Agenda) {
        guard open > 0 else { return agenda.complete(ticket, with: .done) }
        draining[ticket.operation] = (open, target, ticket)
    }

    mutating func finishDrain(of operation: OperationID, in agenda: inout Agenda) {
        guard let (open, target, ticket) = draining.removeValue(forKey: operation) else { return }
        awaitDrains(open - 1, toward: target, ticket: ticket, in: &agenda)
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
