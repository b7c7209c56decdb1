import Coding

/// A period in which a client was silent while its leases expired, as when a laptop sleeps.
///
/// The malfunction rules count one absence as one dead lease, however many leases the client held. A client that keeps
/// taking leases or reporting while older leases expire is not absent, so each of those counts.
struct Absence: Hashable, PackedRecord {
    /// When its first lease expired.
    var start: Timestamp
    /// Dead leases that were not counted and have not ended yet. Their ends are not counted either, because that would
    /// lower the client's share of dead leases.
    var excusedLeases: Int

    /// The time that all shards need to report leases which expired together.
    private static let deliverySeconds: Int = 3
    /// The shortest lease that a client can ask for.
    private static let shortestLeaseSeconds: Int = 30

    /// Whether a lease that expires `now` belongs to this absence.
    func includes(_ slot: Slot, lastAccessAt: Timestamp, now: Timestamp) -> Bool {
        if lastAccessAt < start { return true }
        // If the node slept on the same computer, the client is back before every shard has reported its expired leases.
        return now <= start.adding(seconds: Self.deliverySeconds)
            && slot.requestedAt.adding(seconds: Self.shortestLeaseSeconds) <= start
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(start: coder.next(\.start), excusedLeases: coder.next(\.excusedLeases))
    }
}

extension HomeClient {
    /// Records a lease that has passed its deadline. Returns whether it counts against the client.
    mutating func recordDeath(of slot: Slot, in context: ShardContext) -> Bool {
        counters.dead += 1
        if conduct.absence?.includes(slot, lastAccessAt: lastAccessAt, now: context.now) == true {
            conduct.absence?.excusedLeases += 1
            return false
        }
        if context.hasReach {
            conduct.absence = Absence(start: context.now, excusedLeases: conduct.absence?.excusedLeases ?? 0)
        }
        conduct.dead += 1
        return true
    }

    /// Records the end of a lease. Returns whether the malfunction rules count it.
    mutating func recordEnd(of slot: Slot) -> Bool {
        if slot.isDead, conduct.absence?.excusedLeases ?? 0 > 0 {
            conduct.absence?.excusedLeases -= 1
            return false
        }
        conduct.ended += 1
        return true
    }
}
