import Coding
import HashRing
import Values

/// What decides whether a live lease is late. The reader gives the time, because that of an idle shard stands still.
package struct LeaseTiming: Hashable, Sendable, PackedRecord {
    package var grantedAt: Timestamp
    package var deadline: Timestamp
    /// Whether a result was accepted under the lease.
    package var reported: Bool

    package init(grantedAt: Timestamp, deadline: Timestamp, reported: Bool) {
        self.grantedAt = grantedAt
        self.deadline = deadline
        self.reported = reported
    }

    /// `open`, or `dead` after the deadline.
    package func state(at now: Timestamp) -> String { now > deadline ? "dead" : "open" }

    /// Whether half of its time has passed without a report.
    package func isSlow(at now: Timestamp) -> Bool {
        !reported && now.milliseconds > (grantedAt.milliseconds &+ deadline.milliseconds) / 2
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(grantedAt: coder.next(\.grantedAt), deadline: coder.next(\.deadline), reported: coder.next(\.reported))
    }
}

extension LeaseRecord {
    package var timing: LeaseTiming { LeaseTiming(grantedAt: grantedAt, deadline: deadline, reported: reported) }
}

/// A live lease as an operator sees it: without its id and its users.
package struct LiveLeaseRecord: Hashable, Sendable, PackedRecord {
    package var client: ClientID
    package var service: ServiceName
    package var shard: ShardID
    package var timing: LeaseTiming
    /// The number of users still to be reported.
    package var remaining: Int

    package init(client: ClientID, service: ServiceName, shard: ShardID, timing: LeaseTiming, remaining: Int) {
        self.client = client
        self.service = service
        self.shard = shard
        self.timing = timing
        self.remaining = remaining
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            client: coder.next(\.client), service: coder.next(\.service), shard: coder.next(\.shard),
            timing: coder.next(\.timing), remaining: coder.next(\.remaining))
    }
}

/// Which live leases to list; `nil` means any.
package struct LiveLeaseFilter: Hashable, Sendable, PackedRecord {
    package var client: ClientID?
    package var service: ServiceName?
    package var isSlow: Bool?
    /// The time that decides which are slow.
    package var now: Timestamp

    package init(client: ClientID? = nil, service: ServiceName? = nil, isSlow: Bool? = nil, at now: Timestamp) {
        self.client = client
        self.service = service
        self.isSlow = isSlow
        self.now = now
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            client: coder.next(\.client), service: coder.next(\.service), isSlow: coder.next(\.isSlow),
            at: coder.next(\.now))
    }
}

/// The leases of one shard that deserve a look.
package struct LateLeases: Hashable, Sendable, PackedRecord {
    /// The number of slow leases.
    package var slow: Int
    /// The oldest first, whether they are slow or not.
    package var oldest: [LiveLeaseRecord]

    package init(slow: Int, oldest: [LiveLeaseRecord]) {
        self.slow = slow
        self.oldest = oldest
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(slow: coder.next(\.slow), oldest: coder.next(\.oldest))
    }
}
