import Invariants
import Values

/// A sliding-window limiter for the platform's rate limit.
///
/// It stores the start times of the last `capacity` look-ups, so no window ever contains more. Time and memory are
/// O(capacity).
package struct LookupWindow: Sendable {
    /// Maximum look-ups per window.
    package let capacity: Int
    /// The window's length in seconds.
    package let seconds: Double
    /// A ring buffer of look-up times. Once it is full, `oldest` is the index of the oldest.
    private var moments: [Double] = []
    private var oldest = 0

    /// The platform's window, `speed` times as fast: 180 look-ups in 900 s divided by `speed`.
    package init(speed: Double, capacity: Int = CommonLimits.lookupsPerWindow) {
        precondition(speed > 0 && capacity > 0, "speed and capacity must be positive")
        self.capacity = capacity
        seconds = Limits.windowSeconds / speed
        moments.reserveCapacity(capacity)
    }

    /// Look-ups that may begin now.
    package func available(now: Double) -> Int {
        capacity - moments.count { $0 + seconds > now }
    }

    /// When the next look-up may begin: now, or later.
    package func nextMoment(now: Double) -> Double {
        guard moments.count == capacity else { return now }
        return max(now, moments[oldest] + seconds)
    }

    /// When the next look-up leaves the window; `nil` if the window is empty.
    package func nextOpening(now: Double) -> Double? {
        moments.lazy.map { $0 + seconds }.filter { $0 > now }.min()
    }

    /// Whether a short wait frees more look-ups. Waiting merges small batches; otherwise they would stay small in every
    /// later window, and each needs a start of the checker.
    package func opensSoon(now: Double) -> Bool {
        nextOpening(now: now).map { $0 <= now + seconds / Limits.shortWaitsPerWindow } ?? false
    }

    /// Records `count` look-ups that start now. The count must not exceed ``available(now:)``.
    package mutating func take(_ count: Int, now: Double) {
        Invariant.check(count <= available(now: now), "the platform's limit holds")
        add(count, at: now)
    }

    /// Undoes a part of an earlier ``take(_:now:)``: these look-ups were not made.
    mutating func refund(_ count: Int, takenAt moment: Double) {
        moments = Array(moments[oldest...] + moments[..<oldest])
        oldest = 0
        for index in moments.indices.filter({ moments[$0] == moment }).reversed().prefix(count) {
            moments.remove(at: index)
        }
    }

    private mutating func add(_ count: Int, at moment: Double) {
        for _ in 0..<count {
            if moments.count < capacity {
                moments.append(moment)
            } else {
                moments[oldest] = moment
                oldest = (oldest + 1) % capacity
            }
        }
    }

    /// Look-ups that still count, oldest first.
    func recent(now: Double) -> [SavedWork.Lookups] {
        var recent: [SavedWork.Lookups] = []
        for moment in moments[oldest...] + moments[..<oldest] where moment + seconds > now {
            if let last = recent.last, last.at == moment {
                recent[recent.count - 1].count += 1
            } else {
                recent.append(SavedWork.Lookups(at: moment, count: 1))
            }
        }
        return recent
    }

    /// Restores the look-ups of an earlier run. Future times, after the clock was set back, count as now.
    package mutating func restore(_ lookups: [SavedWork.Lookups], now: Double) {
        for lookups in lookups.sorted(by: { $0.at < $1.at }) where lookups.at + seconds > now {
            add(min(max(0, lookups.count), capacity), at: min(lookups.at, now))
        }
    }
}
