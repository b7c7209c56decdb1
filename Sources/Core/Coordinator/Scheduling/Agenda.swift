import Consensus
import DequeModule
import HashRing
import SeededRandom
import ShardMessages

/// The time, and everything that is to happen next: effects, timers, events for operations and groups to flush.
///
/// The parts of a node add their work here, so they need not know each other. ``Coordinator`` takes it out.
struct Agenda: Sendable {
    /// What a pending write is for.
    enum Write: Sendable {
        /// A log write. It names the replica because a later replica restarts the persist ids.
        case log(GroupKey, ReplicaID, PersistID)
        /// The deletion of a replica's log. The shard's file is deleted afterwards.
        case removal(GroupKey)
        /// The registry's image up to this index.
        case image(LogIndex)
        /// A write that needs no follow-up.
        case other
    }

    /// A pending query to a local shard.
    struct AskedQuery: Sendable {
        let ticket: Ticket
        let shard: ShardID
        let query: Query
        /// The command to propose if this admission check passes.
        let admitting: Command?
    }

    var clocks: Clocks {
        didSet {
            isClockSkewed = clocks.isSkewed
            now = isClockSkewed ? clocks.corrected : clocks.uncorrected
        }
    }
    private(set) var now: Moment
    /// Stored, because each flush of a group asks.
    private(set) var isClockSkewed: Bool = false
    /// Refilled before each event.
    var entropy = Entropy()
    /// The operation that is running.
    private(set) var current = OperationID(rawValue: 0)

    private var effects: [Effect] = []
    private var writes = Deque<(ticket: PersistTicket, write: Write, since: Duration)>()
    private var queries: [QueryID: AskedQuery] = [:]
    private var timers = DeadlineQueue<TimedWork>()
    private var events = Deque<(OperationID, Event)>()
    private var started: [(OperationID, any Operation)] = []
    private var touched: [GroupKey] = []
    private var last: (operation: UInt64, query: UInt64, read: UInt64, write: UInt64) = (0, 0, 0, 0)

    init(_ clocks: Clocks) {
        self.clocks = clocks
        now = clocks.uncorrected
    }

    /// Whether an operation or a group can go on without new input.
    var hasWork: Bool { !events.isEmpty || !touched.isEmpty }

    // MARK: Effects

    mutating func emit(_ effect: Effect) { effects.append(effect) }
    mutating func raise(_ alarm: Alarm) { emit(.alarm(alarm)) }
    mutating func takeEffects() -> [Effect] { effects.takeAll() }

    mutating func persist(_ write: GroupWrite, as purpose: Write) {
        last.write += 1
        let ticket = PersistTicket(rawValue: last.write)
        writes.append((ticket, purpose, now.monotonic))
        emit(.persist(ticket, write))
    }

    /// Removes and returns the oldest write up to `ticket`.
    mutating func takeDurable(through ticket: PersistTicket) -> Write? {
        guard let first = writes.first, first.ticket <= ticket else { return nil }
        return writes.removeFirst().write
    }

    /// Queries the local replica, after all entries that were already passed to it.
    mutating func query(_ query: Query, to shard: ShardID, ticket: Ticket, admitting command: Command? = nil) {
        last.query += 1
        let id = QueryID(rawValue: last.query)
        queries[id] = AskedQuery(ticket: ticket, shard: shard, query: query, admitting: command)
        emit(.query(id, shard, query, at: now.wall))
    }

    mutating func takeQuery(_ id: QueryID) -> AskedQuery? { queries.removeValue(forKey: id) }

    var oldestWrite: PersistTicket? { writes.first?.ticket }
    /// How long that write has waited.
    var writeWait: Duration { writes.first.map { now.monotonic - $0.since } ?? .zero }

    /// The oldest unanswered query of each shard.
    var oldestQueries: [GroupKey: QueryID] { Dictionary(queries.map { (.shard($1.shard), $0) }, uniquingKeysWith: min) }

    // MARK: Timers

    var nextDeadline: Duration? { timers.next }
    mutating func schedule(_ work: TimedWork, at due: Duration) { timers.add(work, due: due) }
    mutating func schedule(_ work: TimedWork, after delay: Duration) { timers.add(work, due: now.monotonic + delay) }
    mutating func takeDue() -> TimedWork? { timers.takeDue(at: now.monotonic) }

    // MARK: Operations

    /// Starts an operation after the current event.
    @discardableResult
    mutating func start(_ operation: any Operation) -> OperationID {
        last.operation += 1
        let id = OperationID(rawValue: last.operation)
        started.append((id, operation))
        events.append((id, .begin))
        return id
    }

    /// The ticket with which the current operation receives a reply.
    func ticket(_ next: Continuation) -> Ticket { Ticket(operation: current, next: next) }

    mutating func send(_ notice: Notice, to operation: OperationID) { events.append((operation, .notice(notice))) }

    /// Without a ticket, nobody waits for the reply.
    mutating func complete(_ ticket: Ticket?, with reply: Reply) {
        if let ticket { events.append((ticket.operation, .reply(reply, ticket.next))) }
    }

    mutating func fail(_ ticket: Ticket?, _ loss: Loss) { complete(ticket, with: .lost(loss)) }

    /// Returns the next event and makes its operation the current one. New operations are added to `operations` first.
    mutating func takeEvent(for operations: inout [OperationID: any Operation]) -> Event? {
        while let (id, operation) = started.popLast() { operations[id] = operation }
        guard let (id, event) = events.popFirst() else { return nil }
        current = id
        return event
    }

    // MARK: Groups

    mutating func requestFlush(of key: GroupKey) { touched.append(key) }
    mutating func takeGroupsToFlush() -> [GroupKey]? { touched.isEmpty ? nil : touched.takeAll() }

    mutating func nextRead() -> ReadID {
        last.read += 1
        return ReadID(last.read)
    }
}

/// A small pool of random words, so that operations do not need a generator parameter.
///
/// One event needs only a few words: one for a permutation, two for an invite. The seeds of commands, from which lease
/// ids are derived, come directly from the caller's generator.
struct Entropy: Sendable {
    /// Words that one event may use.
    static let words = 16
    private var pool: [UInt64] = []

    mutating func fill(using random: inout some RandomNumberGenerator) {
        while pool.count < Self.words { pool.append(random.next()) }
    }

    mutating func word() -> UInt64 {
        precondition(!pool.isEmpty, "one event uses at most \(Self.words) random words")
        return pool.removeLast()
    }

    /// 32 random bytes, from four words.
    mutating func key() -> [UInt8] {
        (0..<4).flatMap { _ in withUnsafeBytes(of: word().bigEndian) { Array($0) } }
    }

    /// A random permutation of `elements`, from one word.
    mutating func permutation<Element>(of elements: [Element]) -> [Element] {
        guard elements.count > 1 else { return elements }
        var generator = SplitMix64(seed: word())
        return elements.shuffled(using: &generator)
    }
}

extension Array {
    /// Empties the array and returns its elements without copying them.
    mutating func takeAll() -> [Element] { exchange(&self, with: []) }
}
