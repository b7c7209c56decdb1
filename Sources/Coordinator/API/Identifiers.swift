import Checks
import HashRing

/// The two clocks, read once for each input by the runtime.
package struct Moment: Hashable, Sendable {
    /// Time since an arbitrary origin. It never jumps, so it is used for timeouts and durations.
    package var monotonic: Duration
    /// The wall clock, used for stamps.
    package var wall: Timestamp

    package init(monotonic: Duration, wall: Timestamp) {
        self.monotonic = monotonic
        self.wall = wall
    }
}

/// Identifies a request on this node. Assigned by the runtime and unique within the process.
package struct RequestID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: RequestID, rhs: RequestID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// Identifies a pending query. Assigned by the coordinator.
package struct QueryID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: QueryID, rhs: QueryID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// A Raft group. Group 0 is the registry; every other group is the shard with that number.
package enum GroupKey: Hashable, Comparable, Sendable {
    case registry
    case shard(ShardID)
}

/// Identifies a persist effect. Tickets increase and become durable in order.
package struct PersistTicket: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: PersistTicket, rhs: PersistTicket) -> Bool { lhs.rawValue < rhs.rawValue }
}
