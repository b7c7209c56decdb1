import Coding
import HashRing
import Values

/// A lease request as its home shard commits it.
package struct Reservation: Hashable, Sendable, NumberedRecord {
    /// An `Idempotency-Key` with the digest of the body it came with.
    package struct Key: Hashable, Sendable {
        /// 1 to 64 visible ASCII characters.
        package var key: String
        /// SHA-256 of the parsed body in canonical form.
        package var body: [UInt8]
        package init(key: String, body: [UInt8]) {
            self.key = key
            self.body = body
        }
    }

    package var client: ClientID
    package var secret: SecretHash
    package var service: ServiceName
    /// Buckets asked for, 1 or more; clamped by apply.
    package var count: Int
    /// Identifies a repeated request.
    package var key: Key?
    /// Shards whose hints show urgent work, in the proposer's random order; not filtered by anything the client sent.
    package var urgentShards: [ShardID]
    /// The same for normal work.
    package var normalShards: [ShardID]
    /// Whether pending events for the home shard were delivered, so its slot count is current. Only then is a refusal
    /// because of the cap final.
    package var slotsConfirmed: Bool
    /// Whether this is a later round of a request that the usage window limited. New slots are added to the same key.
    package var continues = false
    /// Users that the client's network may still be shown; `nil`: any number.
    package var room: Int?

    package init(
        client: ClientID, secret: SecretHash, service: ServiceName, count: Int, key: Key?, urgentShards: [ShardID],
        normalShards: [ShardID], slotsConfirmed: Bool
    ) {
        self.client = client
        self.secret = secret
        self.service = service
        self.count = count
        self.key = key
        self.urgentShards = urgentShards
        self.normalShards = normalShards
        self.slotsConfirmed = slotsConfirmed
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var reservation = try Self(
            client: coder.field(1, \.client), secret: coder.field(2, \.secret), service: coder.field(3, \.service),
            count: coder.field(4, \.count), key: key(&coder), urgentShards: coder.rows(7, \.urgentShards),
            normalShards: coder.rows(8, \.normalShards), slotsConfirmed: coder.field(9, \.slotsConfirmed))
        reservation.continues = try coder.field(10, \.continues)
        reservation.room = try coder.field(11, \.room)
        return reservation
    }

    private static func key(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Key? {
        let text: String? = try coder.field(5, \.key?.key)
        guard let text else { return nil }
        return try Key(key: text, body: coder.field(6) { $0.key?.body ?? [] })
    }
}

/// The result of a reservation.
package struct ReserveAnswer: Hashable, Sendable, PackedRecord {
    /// min(the service's `maxOutstanding`, the capability's `maxBuckets`).
    package var cap: Int
    /// Slots of this service that were open before.
    package var outstanding: Int
    /// The new slots; fewer than asked for when clamped.
    package var slots: [SlotAsk]
    /// Seconds until the usage window has room. Set only if the window, not the cap, prevented all slots.
    package var retryAfterSeconds: Int?
    /// Whether the usage window limited the number of slots, assuming full buckets. Once the real sizes are committed,
    /// another round may open more.
    package var more = false
    /// The client has finished a bucket before.
    package var isProven = false
    /// The client looks accounts up by their ids.
    package var isByID: Bool = false
    /// For ``Query/mayLease(_:)``: the maximum number of users that would be reserved; 0 if no slot would be opened.
    package var users = 0
    /// For a known idempotency key: the slots that it opened, in order, including closed ones. `slots` is then empty.
    package var replay: [ReplayedSlot]?
    package var isVouched: Bool = false
    /// Whether the client is a node's own vouched volunteer, which uses no network's budget.
    package var isOfNode: Bool = false

    package init(
        cap: Int, outstanding: Int, slots: [SlotAsk], retryAfterSeconds: Int? = nil, replay: [ReplayedSlot]? = nil
    ) {
        self.cap = cap
        self.outstanding = outstanding
        self.slots = slots
        self.retryAfterSeconds = retryAfterSeconds
        self.replay = replay
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var answer = try Self(
            cap: coder.next(\.cap), outstanding: coder.next(\.outstanding), slots: coder.next(\.slots))
        answer.retryAfterSeconds = try coder.next(\.retryAfterSeconds)
        answer.more = try coder.next(\.more)
        (answer.isProven, answer.isByID) = try coder.flags { ($0.isProven, $0.isByID) }
        answer.users = try coder.next(\.users)
        answer.replay = try coder.next(\.replay)
        answer.isVouched = try coder.trailing { $0.isVouched ? true : nil } ?? false
        answer.isOfNode = try coder.trailing { $0.isOfNode ? true : nil } ?? false
        return answer
    }
}

/// A slot that an earlier request with the same key opened.
package struct ReplayedSlot: Hashable, Sendable, PackedRecord {
    /// The slot's last ask.
    package var ask: SlotAsk
    /// Whether the home shard has committed the grant. The user shard can then return the lease as it was granted.
    package var granted: Bool
    /// Whether the ask has no known outcome. The request then resumes it.
    package var undecided: Bool

    package init(ask: SlotAsk, granted: Bool, undecided: Bool) {
        self.ask = ask
        self.granted = granted
        self.undecided = undecided
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(ask: coder.next(\.ask), granted: coder.next(\.granted), undecided: coder.next(\.undecided))
    }
}

/// Identifies a slot within its home shard. A slot is a client's right to one bucket. It counts against the client's
/// cap from the time it is reserved.
package struct SlotID: Hashable, Comparable, Sendable, CodedByProxy {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: SlotID, rhs: SlotID) -> Bool { lhs.rawValue < rhs.rawValue }

    package var proxy: UInt64 { rawValue }
    package init?(proxy: UInt64) { self.init(rawValue: proxy) }
}

/// An *ask*: a slot's current request to one shard for a bucket.
package struct SlotAsk: Hashable, Sendable, PackedRecord {
    package var slot: SlotID
    /// The id to grant under. It also names the shard.
    package var lease: LeaseID
    package var lane: Lane
    /// The maximum number of users, as limited by the client's usage window.
    package var allowance: Int

    package init(slot: SlotID, lease: LeaseID, lane: Lane, allowance: Int) {
        self.slot = slot
        self.lease = lease
        self.lane = lane
        self.allowance = allowance
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            slot: coder.next(\.slot), lease: coder.next(\.lease), lane: coder.next(\.lane),
            allowance: coder.next(\.allowance))
    }
}
