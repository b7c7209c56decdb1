import Coding
import Values

/// A period in which a client was silent while its leases expired, as when a laptop sleeps.
///
/// The malfunction rules count one absence as one dead lease, however many leases the client held. That holds only
/// for the first few absences of a series. Otherwise a client could choose its lists: it would take many leases again and
/// again, finish the one that it likes, and let the others expire.
struct Absence: Hashable, PackedRecord {
    /// When its first lease expired.
    var start: Timestamp
    /// Dead leases that were not counted and have not ended yet. Their ends are not counted either, because that would
    /// lower the client's share of dead leases.
    var excusedLeases: Int
    /// Its position in a series of absences, from 1.
    var numberInSeries: Int

    private static let excusedPerSeries: Int = 3
    /// A series ends after this time without a new absence. It equals the default cool-down for giving leases back.
    private static let seriesGapSeconds: Int = 3600
    /// The time that all shards need to report leases which expired together.
    private static let deliverySeconds: Int = 3
    /// The shortest lease that a client can ask for.
    private static let shortestLeaseSeconds: Int = 30

    /// Whether a lease that expires `now` is excused as a part of this absence.
    func excuses(_ slot: Slot, lastAccessAt: Timestamp, now: Timestamp) -> Bool {
        guard numberInSeries <= Self.excusedPerSeries else { return false }
        if lastAccessAt < start { return true }
        // If the node slept on the same computer, the client is back before every shard has reported its expired leases.
        return now <= start.adding(seconds: Self.deliverySeconds)
            && slot.requestedAt.adding(seconds: Self.shortestLeaseSeconds) <= start
    }

    /// The absence that begins `now`, after this one.
    func next(at now: Timestamp) -> Absence {
        let isSameSeries: Bool = now < start.adding(seconds: Self.seriesGapSeconds)
        return Absence(start: now, excusedLeases: excusedLeases, numberInSeries: isSameSeries ? numberInSeries + 1 : 1)
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            start: coder.next(\.start), excusedLeases: coder.next(\.excusedLeases),
            numberInSeries: coder.next(\.numberInSeries))
    }
}

extension HomeClient {
    /// Records a lease that has passed its deadline. Returns whether it counts against the client.
    mutating func recordDeath(of slot: Slot, in context: ShardContext) -> Bool {
        counters.dead += 1
        if conduct.absence?.excuses(slot, lastAccessAt: lastAccessAt, now: context.now) == true {
            conduct.absence?.excusedLeases += 1
            return false
        }
        if context.version.includes(.reach) {
            conduct.absence =
                conduct.absence?.next(at: context.now)
                ?? Absence(start: context.now, excusedLeases: 0, numberInSeries: 1)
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
