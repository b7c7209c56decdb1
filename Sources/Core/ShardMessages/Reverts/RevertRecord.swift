import Coding
import HashRing
import Values

/// Selects observations of one client; `nil` means any.
package struct ClientWork: Hashable, Sendable, PackedRecord {
    package var client: ClientID
    /// Inclusive. Times are those at which the shard accepted a report.
    package var from: Timestamp?
    /// Exclusive.
    package var to: Timestamp?
    package var lease: LeaseID?

    package init(client: ClientID, from: Timestamp? = nil, to: Timestamp? = nil, lease: LeaseID? = nil) {
        self.client = client
        self.from = from
        self.to = to
        self.lease = lease
    }

    package func includes(_ moment: Timestamp) -> Bool { overlaps(moment, moment) }

    /// Whether a time from `first` to `last`, both inclusive, is selected.
    package func overlaps(_ first: Timestamp, _ last: Timestamp) -> Bool {
        (from.map { $0 <= last } ?? true) && (to.map { first < $0 } ?? true)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            client: coder.next(\.client), from: coder.next(\.from), to: coder.next(\.to), lease: coder.next(\.lease))
    }
}

/// The size of a client's work. Observations that were already reverted are left out.
package struct WorkCounts: Hashable, Sendable, PackedRecord {
    package var observations = 0
    /// The distinct users of those observations.
    package var users = 0
    /// The current verdicts that rest on them.
    package var verdicts = 0
    /// Of `verdicts`, those that rest on no other client.
    package var unconfirmed = 0

    package init() {}

    package mutating func add(_ other: WorkCounts) {
        observations += other.observations
        users += other.users
        verdicts += other.verdicts
        unconfirmed += other.unconfirmed
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var counts = Self()
        counts.observations = try coder.next(\.observations)
        counts.users = try coder.next(\.users)
        counts.verdicts = try coder.next(\.verdicts)
        counts.unconfirmed = try coder.next(\.unconfirmed)
        return counts
    }
}

/// An operator's order to take a client's work back.
package struct RevertOrder: Hashable, Sendable, PackedRecord {
    package var id: RevertID
    package var work: ClientWork
    package var startedAt: Timestamp
    /// When an operator ordered the undo.
    package var undoneAt: Timestamp?

    package init(id: RevertID, work: ClientWork, startedAt: Timestamp, undoneAt: Timestamp? = nil) {
        self.id = id
        self.work = work
        self.startedAt = startedAt
        self.undoneAt = undoneAt
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            id: coder.next(\.id), work: coder.next(\.work), startedAt: coder.next(\.startedAt),
            undoneAt: coder.next(\.undoneAt))
    }
}

/// A revert with its progress.
package struct RevertRecord: Hashable, Sendable, PackedRecord {
    package var order: RevertOrder
    /// What was reverted so far. An undo does not change it.
    package var counts: WorkCounts
    package var shards: Int
    /// The shards that have finished the revert, or its undo once that is ordered.
    package var shardsDone: Int

    package var isDone: Bool { shardsDone == shards }

    package init(order: RevertOrder, counts: WorkCounts, shards: Int, shardsDone: Int) {
        self.order = order
        self.counts = counts
        self.shards = shards
        self.shardsDone = shardsDone
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            order: coder.next(\.order), counts: coder.next(\.counts), shards: coder.next(\.shards),
            shardsDone: coder.next(\.shardsDone))
    }
}

/// Events about a client's work, between its home shard and the users' shards.
package enum RevertEvent: Hashable, Sendable, Coded {
    /// To every shard: carry out the revert or its undo.
    case order(RevertOrder)
    /// To the home shard: the sender's progress.
    case progress(RevertOrder, WorkCounts, isDone: Bool)
    /// To every shard: check the users again whose verdict rests only on distrusted work, such as this.
    case distrust(ClientWork)

    private enum Tag: UInt8, CaseTag { case order = 1, progress = 2, distrust = 3 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .order(let order): writer.put(Tag.order, order)
        case .progress(let order, let counts, let isDone): writer.put(Tag.progress, order, counts, isDone)
        case .distrust(let work): writer.put(Tag.distrust, work)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .order: self = try .order(reader.take())
        case .progress: self = try .progress(reader.take(), reader.take(), isDone: reader.take())
        case .distrust: self = try .distrust(reader.take())
        }
    }
}
