import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// A client's right to one bucket, from the reservation until the lease ends. A slot asks one shard at a time, and only
/// its latest ask counts.
struct Slot: Hashable {
    /// The raw values are stored: add cases, never renumber them.
    enum State: Int64, Hashable, ColumnProxy {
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

/// State transitions of slots. Each command checks the slot's state and current lease id, so reordered and repeated
/// commands are harmless and a slot is closed only once.
extension ClientStore {
    func ask(_ id: SlotID, after lease: LeaseID, shard: ShardID) throws -> Outcome {
        guard var slot = try slots.find(id), slot.state == .asking, slot.lease == lease,
            let client = try clients.find(slot.client), client.isRegistered
        else { return .refused(.notFinished) }
        slot.asks += 1
        slot.lease = LeaseNaming.lease(context.seed, slot: id, ask: slot.asks, at: shard)
        slots.save(slot)
        return .asked(slot.ask)
    }

    func granted(_ id: SlotID, lease: LeaseID, users: Int) throws -> Outcome {
        guard var slot = try slots.find(id), slot.state == .asking, slot.lease == lease else { return .done }
        try count(&slot, users: users)
        slot.state = .granted
        slots.save(slot)
        return .done
    }

    func exhausted(_ id: SlotID, lease: LeaseID) throws -> Outcome {
        guard var slot = try slots.find(id), slot.state == .asking, slot.lease == lease else { return .done }
        slot.state = .exhausted
        slot.endedAt = context.now
        slots.save(slot)
        return .done
    }

    /// Counts a slot's lease as assigned, at the first sign that it was granted.
    func count(_ slot: inout Slot, users: Int) throws {
        guard !slot.isCounted else { return }
        slot.isCounted = true
        let requested = slot.requestedAt
        try update(slot.client) { client in
            client.counters.assigned += 1
            client.window.add(users, windowSeconds: client.capability.windowSeconds, at: requested)
            client.lastAccessAt = context.now
        }
        try activity.add(
            "leaseGranted", of: slot.client, at: context.now, service: slot.service, lease: slot.lease,
            details: [.init(name: "users", value: .number(users)), .init(name: "lane", value: .text(slot.lane.name))])
    }
}
