import Coding
import Values

/// Which service and lane users are marked for.
package struct Marking: Hashable, Sendable, NumberedRecord {
    package var service: ServiceName
    package var lane: Lane

    package init(service: ServiceName, lane: Lane) {
        self.service = service
        self.lane = lane
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(service: coder.field(1, \.service), lane: coder.field(2, \.lane))
    }
}

/// The result of adding users.
package struct UserTally: Hashable, Sendable, PackedRecord {
    /// New users.
    package var added = 0
    /// Users that were there before.
    package var existing = 0
    /// New tasks.
    package var marked = 0
    /// Rows that were stored but not marked, because they are of another platform than the service's.
    package var unsuitable = 0
    /// Positions (in the command) of rows whose account id differs from the stored one; nothing of them was taken.
    package var accountMismatches: [Int] = []
    /// Positions of rows whose name is blocked.
    package var blocked: [Int] = []
    /// Users whose task had ended already, so that marking them does nothing. Counted from state version 14 on.
    package var checkedBefore: Int = 0
    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var tally = Self()
        tally.added = try coder.next(\.added)
        tally.existing = try coder.next(\.existing)
        tally.marked = try coder.next(\.marked)
        tally.accountMismatches = try coder.next(\.accountMismatches)
        // These fields are omitted while they are empty.
        tally.unsuitable = try coder.trailing { $0.unsuitable > 0 || $0.encodesBlocked ? $0.unsuitable : nil } ?? 0
        tally.blocked = try coder.trailing { $0.encodesBlocked ? $0.blocked : nil } ?? []
        tally.checkedBefore = try coder.trailing { $0.checkedBefore > 0 ? $0.checkedBefore : nil } ?? 0
        return tally
    }

    private var encodesBlocked: Bool { !blocked.isEmpty || checkedBefore > 0 }
}

/// The result of marking users.
package struct MarkTally: Hashable, Sendable, PackedRecord {
    /// New tasks.
    package var marked = 0
    /// Users that already had a task, including tasks raised to urgent.
    package var already = 0
    /// Names that no user has.
    package var unknown: [ScreenName] = []
    /// Users of another platform than the service's.
    package var unsuitable: [ScreenName] = []

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var tally = Self()
        tally.marked = try coder.next(\.marked)
        tally.already = try coder.next(\.already)
        tally.unknown = try coder.next(\.unknown)
        tally.unsuitable = try coder.trailing { $0.unsuitable.isEmpty ? nil : $0.unsuitable } ?? []
        return tally
    }
}

/// The result of a recheck.
package struct RecheckTally: Hashable, Sendable, PackedRecord {
    /// New tasks.
    package var requeued = 0
    /// Users whose task still waits or runs.
    package var running = 0
    /// Names that no user has.
    package var unknown: [ScreenName] = []
    /// Users of another platform than the service's.
    package var unsuitable: [ScreenName] = []

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var tally = Self()
        tally.requeued = try coder.next(\.requeued)
        tally.running = try coder.next(\.running)
        tally.unknown = try coder.next(\.unknown)
        tally.unsuitable = try coder.trailing { $0.unsuitable.isEmpty ? nil : $0.unsuitable } ?? []
        return tally
    }
}
