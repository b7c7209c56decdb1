import Coding
import HashRing
import Values

/// Events from the outbox of `source`, numbered from `first` without gaps.
package struct EventBatch: Hashable, Sendable, PackedRecord {
    package var source: ShardID
    package var first: UInt64
    package var events: [OutboxEvent]

    package init(source: ShardID, first: UInt64, events: [OutboxEvent]) {
        self.source = source
        self.first = first
        self.events = events
    }

    /// How much of a shared log entry the batch takes.
    package var rows: Int { events.reduce(0) { $0 + max(1, $1.rows) } }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(source: coder.next(\.source), first: coder.next(\.first), events: coder.next(\.events))
    }
}

/// The last event that was applied on the channel to or from `peer`.
package struct Watermark: Hashable, Sendable, PackedRecord {
    package var peer: ShardID
    package var through: UInt64

    package init(peer: ShardID, through: UInt64) {
        self.peer = peer
        self.through = through
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(peer: coder.next(\.peer), through: coder.next(\.through))
    }
}

// A command for one channel has the form that every release applies.
extension Command {
    package static func delivering(_ batches: [EventBatch]) -> Command {
        guard batches.count == 1, let only = batches.first else { return .inboxes(batches) }
        return .inbox(source: only.source, first: only.first, events: only.events)
    }

    package static func acknowledging(_ watermarks: [Watermark]) -> Command {
        guard watermarks.count == 1, let only = watermarks.first else { return .outboxesDelivered(watermarks) }
        return .outboxDelivered(target: only.peer, through: only.through)
    }
}

extension Outcome {
    /// One for each batch of a delivery, in their order. Other outcomes have none.
    package var watermarks: [Watermark] {
        if case .inbox(let source, let through) = self { return [Watermark(peer: source, through: through)] }
        if case .inboxes(let watermarks) = self { return watermarks }
        return []
    }
}
