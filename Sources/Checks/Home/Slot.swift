import HashRing

/// A client's right to one bucket, from the reservation until the lease ends. A slot asks one shard at a time, and only
/// its latest ask counts.
struct Slot: Hashable {
    /// The raw values are stored: add cases, never renumber them.
    enum State: Int64, Hashable {
        /// The last ask has no committed outcome.
        case asking = 1
        /// The lease is live, as far as the home shard knows.
        case granted = 2
        /// Closed by a cancellation. If the lease was granted, its `leaseEnded` event is still to come.
        case cancelled = 3
        /// No shard had a bucket.
        case exhausted = 4
        /// Its lease ended.
        case ended = 5
    }

    let id: SlotID
    let client: ClientID
    let service: ServiceName
    let lane: Lane
    var state = State.asking
    /// The lease id of the latest ask.
    var lease: LeaseID
    /// The number of asks so far. It is an input of the lease id.
    var asks: UInt64 = 1
    /// The maximum number of users, as limited by the client's usage window.
    var allowance: Int
    let requestedAt: Timestamp
    var endedAt: Timestamp?
    var isDead = false
    /// Whether its lease was counted as assigned.
    var isCounted = false
    /// Whether a request with an `Idempotency-Key` may replay this slot.
    let isKeyed: Bool

    /// Whether it counts against the cap.
    var isOpen: Bool { state == .asking || state == .granted }
    var ask: SlotAsk { SlotAsk(slot: id, lease: lease, lane: lane, allowance: allowance) }
    var wasGranted: Bool { isCounted }
}
