import HashRing
import ShardMessages
import ShardStore
import Values

/// A lease's row. It is kept after its end: for the trace of a user, and because every observation names it.
struct Lease {
    /// The raw values are stored: add cases, never renumber them.
    enum State: Int64, ColumnProxy {
        case live = 1
        /// Completed by its holder's results.
        case done = 2
        /// Ended by a report with `release`.
        case releasedByReport = 3
        case givenBack = 4
        /// Its client unregistered, or its request was given up.
        case cancelled = 5
        /// Past its deadline and grace.
        case expired = 6
    }

    var number: Int64
    var id: LeaseID
    var first: TaskKey
    var count: Int
    var client: ClientID
    var secret: SecretHash
    var home: ShardID
    var slot: SlotID
    var granted: Timestamp
    var deadline: Timestamp
    var ended: Timestamp?
    /// When the lease last passed its deadline. A renewed lease can pass it again, but is counted as dead only once.
    var dead: Timestamp?
    var state: State
    var attempt: Int
    /// The number of users that were granted.
    var userCount: Int
    var reported: Bool
    /// The positions that were granted, a byte each; `nil`: all.
    var positions: [UInt8]?
    /// Its client was proven when it was granted.
    var isProven: Bool
    /// Its client looks accounts up by their ids.
    var isByID: Bool = false
    /// The length that its client has asked for.
    var seconds: Int?

    /// The time from a renewal to the deadline, and from there to the end of the grace.
    func terms(under settings: ServiceSettings) -> (seconds: Int, grace: Int) {
        (min(settings.leaseSeconds, seconds ?? .max), min(settings.graceSeconds, (seconds ?? .max) / 2))
    }

    /// Whether the lease was marked dead at its current deadline.
    var isDead: Bool { dead.map { $0 >= deadline } ?? false }

    /// Whether the lease was granted with that position.
    func holds(_ position: Int) -> Bool {
        positions.map { position < $0.count && $0[position] != 0 } ?? (position < count)
    }

    /// Whether the lease ended more than 24 hours ago. It is then treated as unknown.
    func isForgotten(at now: Timestamp) -> Bool {
        ended.map { $0.adding(seconds: Limits.memorySeconds) <= now } ?? false
    }
}
