import HashRing

/// Selects observations of one client; `nil` means any.
package struct ClientWork: Hashable, Sendable {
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

    func includes(_ moment: Timestamp) -> Bool { overlaps(moment, moment) }

    func includes(_ observation: Observation) -> Bool {
        observation.client == client && includes(observation.at) && (lease == nil || lease == observation.lease)
    }

    /// Whether a time from `first` to `last`, both inclusive, is selected.
    func overlaps(_ first: Timestamp, _ last: Timestamp) -> Bool {
        (from.map { $0 <= last } ?? true) && (to.map { first < $0 } ?? true)
    }
}

/// The size of a client's work. Observations that were already reverted are left out.
package struct WorkCounts: Hashable, Sendable {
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
}

/// Identifies a revert: the client's home shard and 48 random bits. The text form is 16 hexadecimal digits.
///
/// A counter would repeat ids after a backup is restored.
package struct RevertID: Hashable, Sendable, CustomStringConvertible {
    package let home: ShardID
    let rawValue: Int64

    package init(home: ShardID, random: UInt64) {
        self.home = home
        rawValue = Int64(home.rawValue) << 48 | Int64(random & 0xFFFF_FFFF_FFFF)
    }

    init?(rawValue: Int64) {
        guard let number = UInt16(exactly: rawValue >> 48), let home = ShardID(rawValue: number) else { return nil }
        self.init(home: home, random: UInt64(rawValue))
    }

    /// `nil` for every text that is not exactly what ``description`` gives.
    package init?(_ text: String) {
        guard text.utf8.count == 16, let id = Int64(text, radix: 16).flatMap(RevertID.init(rawValue:)),
            id.description == text
        else { return nil }
        self = id
    }

    package var description: String {
        let digits = String(rawValue, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}

/// An operator's order to take a client's work back.
package struct RevertOrder: Hashable, Sendable {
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
}

/// A revert with its progress.
package struct RevertRecord: Hashable, Sendable {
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
}

/// What a client's home shard and the users' shards tell each other about its work.
package enum RevertEvent: Hashable, Sendable {
    /// To every shard: carry out the revert or its undo.
    case order(RevertOrder)
    /// To the home shard: how far the sender has come.
    case progress(RevertOrder, WorkCounts, isDone: Bool)
    /// To every shard: check the users again whose verdict rests only on distrusted work, such as this.
    case distrust(ClientWork)
}

// MARK: Packed forms, with the fields in the order of their declaration

extension ClientWork: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        client.pack(into: &writer)
        writer.optionalTime(from)
        writer.optionalTime(to)
        lease.pack(into: &writer)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            client: reader.client(), from: reader.optionalTime(), to: reader.optionalTime(),
            lease: try LeaseID?(from: &reader))
    }
}

extension WorkCounts: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        for count in [observations, users, verdicts, unconfirmed] { writer.count(count) }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        observations = try reader.tally()
        users = try reader.tally()
        verdicts = try reader.tally()
        unconfirmed = try reader.tally()
    }
}

extension RevertID: PackedRecord {
    func pack(into writer: inout PackedWriter) { writer.signed(rawValue) }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        guard let id = RevertID(rawValue: reader.signed()) else { throw .malformed("revert") }
        self = id
    }
}

extension RevertOrder: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        id.pack(into: &writer)
        work.pack(into: &writer)
        writer.time(startedAt)
        writer.optionalTime(undoneAt)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            id: try RevertID(from: &reader), work: try ClientWork(from: &reader), startedAt: reader.time(),
            undoneAt: reader.optionalTime())
    }
}

extension RevertRecord: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        order.pack(into: &writer)
        counts.pack(into: &writer)
        writer.count(shards)
        writer.count(shardsDone)
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        self.init(
            order: try RevertOrder(from: &reader), counts: try WorkCounts(from: &reader), shards: try reader.tally(),
            shardsDone: try reader.tally())
    }
}

extension RevertEvent: PackedRecord {
    func pack(into writer: inout PackedWriter) {
        switch self {
        case .order(let order):
            writer.byte(1)
            order.pack(into: &writer)
        case .progress(let order, let counts, let isDone):
            writer.byte(2)
            order.pack(into: &writer)
            counts.pack(into: &writer)
            writer.flag(isDone)
        case .distrust(let work):
            writer.byte(3)
            work.pack(into: &writer)
        }
    }

    init(from reader: inout PackedReader) throws(CommandDecodingError) {
        switch reader.byte() {
        case 1: self = .order(try RevertOrder(from: &reader))
        case 2: self = .progress(try RevertOrder(from: &reader), try WorkCounts(from: &reader), isDone: reader.flag())
        case 3: self = .distrust(try ClientWork(from: &reader))
        case let kind: throw .malformed("revert event \(kind)")
        }
    }
}
