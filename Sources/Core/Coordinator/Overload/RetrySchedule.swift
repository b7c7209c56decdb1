import ShardMessages
import Values

/// Decides when the clients that got no work should ask again (I24).
///
/// A few are due in each of the next seconds, so new work is begun at once, and a small crew never waits longer than a second.
/// All others come later, at random. They cost little, however many they are, and do not return together.
package struct RetrySchedule: Sendable {
    /// The clients that can stand in for each other. Some work is only for vouched ones, so those do not wait behind the rest.
    /// Neither do proven ones, because clients that have only ever asked may not come for the work that they are booked for.
    package struct Crowd: Hashable, Sendable {
        let service: ServiceName
        let isVouched: Bool
        let isProven: Bool

        package init(service: ServiceName, isVouched: Bool = false, isProven: Bool = false) {
            self.service = service
            self.isVouched = isVouched
            self.isProven = isProven
        }
    }

    private struct Booking: Sendable {
        let client: ClientID
        /// When it is due, on the monotonic clock.
        let second: Int64
    }

    /// At most ``Limits/retriesPerSecond`` for each second up to the first of ``Limits/crowdRetrySeconds``.
    private var bookings: [Crowd: [Booking]] = [:]

    package init() {}

    /// Returns the client's delay in seconds. Its earlier booking ends, so one that asks too soon takes nobody's place.
    package mutating func book(_ client: ClientID, in crowd: Crowd, at now: Duration, random: UInt64) -> Int {
        let present: Int64 = now.components.seconds
        let earliest: Int64 = present - Limits.retryLatenessSeconds
        let late: ClosedRange<Int> = Limits.crowdRetrySeconds
        var kept: [Booking] = bookings.removeValue(forKey: crowd) ?? []
        kept.removeAll { $0.second < earliest || $0.client == client }

        var due = [Int](repeating: 0, count: late.lowerBound + 1)
        for booking in kept where booking.second > present { due[Int(booking.second - present)] += 1 }
        let free: Int? = due.indices.dropFirst().first { due[$0] < Limits.retriesPerSecond }
        if let free { kept.append(Booking(client: client, second: present + Int64(free))) }
        bookings[crowd] = kept
        return free ?? late.lowerBound + Int(random % UInt64(late.count))
    }
}
