import Checks
import DequeModule
import HashRing

/// The source and target of a channel. Events are ordered within a pair.
struct OutboxPair: Hashable, Sendable {
    let source: ShardID
    let target: ShardID
}

/// The unacknowledged events of the shards that this node leads.
struct Outboxes: Sendable {
    /// The delivery state of one pair. Event numbers have no gaps.
    struct Channel: Sendable {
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

    private(set) var channels: [OutboxPair: Channel] = [:]
    /// The sources that have undelivered events for a target, in order.
    private(set) var sources: [ShardID: [ShardID]] = [:]
    /// The number of channels, calls and barriers that each draining operation still waits for.
    var draining: [OperationID: Int] = [:]

    func channel(_ pair: OutboxPair) -> Channel? { channels[pair] }

    /// The pairs of one source, in order of their targets.
    func pairs(of source: ShardID) -> [OutboxPair] {
        sources.filter { $0.value.contains(source) }.keys.sorted().map { OutboxPair(source: source, target: $0) }
    }

    /// Changes a channel; one that has nothing left to do is dropped.
    mutating func update<Value>(_ pair: OutboxPair, _ change: (inout Channel) -> Value) -> Value? {
        guard channels[pair] != nil else { return nil }
        let value = change(&channels[pair, default: Channel(next: 1, last: 0, acknowledged: 0)])
        if channels[pair]?.isIdle == true { remove(pair) }
        return value
    }

    /// Merges a shard's stored undelivered range with the events already recorded here.
    mutating func resume(_ head: OutboxHead, of source: ShardID) {
        let pair = OutboxPair(source: source, target: head.target)
        guard head.first <= head.last else { return }
        if channels[pair] == nil {
            insert(pair, Channel(next: head.first, last: head.last, acknowledged: head.first - 1))
        } else {
            _ = update(pair) { $0.last = max($0.last, head.last) }
            rewind(pair, to: head.first)
        }
    }

    /// Restarts delivery at `first`, because the target lacks events. They are read from the outbox table again.
    mutating func rewind(_ pair: OutboxPair, to first: UInt64) {
        _ = update(pair) { channel in
            guard first < channel.next else { return }
            channel.next = first
            channel.acknowledged = min(channel.acknowledged, first - 1)
            channel.kept = []
        }
    }

    /// Adds an event that was just emitted.
    mutating func emit(_ event: OutboxEvent, number: UInt64, on pair: OutboxPair) {
        if channels[pair] == nil {
            insert(pair, Channel(next: number, last: number - 1, acknowledged: number - 1))
        }
        _ = update(pair) { channel in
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

    /// Drops the channels of a shard that this node no longer leads. Returns the waiters, once for each channel.
    mutating func forget(source: ShardID) -> [OperationID] {
        let dropped = pairs(of: source)
        let waiters = dropped.flatMap { channels[$0]?.drains.map(\.operation) ?? [] }
        for pair in dropped { remove(pair) }
        return waiters
    }
}
