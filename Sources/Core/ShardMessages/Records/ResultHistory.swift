import Coding
import Values

/// The number of accepted results over time, in a few hundred bytes.
///
/// Results are counted in bins whose width is a power of two seconds. The newest bins are one second wide. Older bins are
/// merged, up to about an eighth of their age. A year of steady work needs fewer than 200 bins.
///
/// The bins depend only on the results, not on the order in which they were added. So every node computes the same sum over
/// the shards.
package struct ResultHistory: Hashable, Sendable, PackedRecord {
    private struct Bin: Hashable, PackedRecord {
        /// Seconds since 1970.
        var start: Int
        var results: Int

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(start: coder.next(\.start), results: coder.next(\.results))
        }
    }

    /// A bin doubles its width when it is this many widths old.
    private static let widthsUntilMerge = 16
    /// A longer time without results is a break, and not a wait for X's rate limit.
    private static let breakSeconds: Double = 1200
    /// Far in the future, and small enough for arithmetic in milliseconds.
    private static let lastSecond = 1 << 40
    /// More than the time until ``lastSecond`` can fill.
    private static let maximumBins = 512
    /// The sum over all shards must not overflow.
    private static let maximumResults = 1 << 48

    /// Oldest first.
    private var bins: [Bin] = []

    package init() {}

    package var isEmpty: Bool { bins.isEmpty }

    /// The time that the bins cover; `nil` without results.
    package var period: Range<Timestamp>? {
        guard let first = bins.first, let last = bins.last else { return nil }
        return Self.time(first.start)..<Self.time(last.start + 1)
    }

    package mutating func record(_ results: Int, at time: Timestamp) {
        let second = Self.second(of: time)
        if bins.last?.start == second {
            bins[bins.count - 1].results += results
        } else {
            merge([Bin(start: second, results: results)])
        }
    }

    /// Counts the results of later dates as accepted at `time`. The clocks were set back to it.
    package mutating func end(at time: Timestamp) {
        let second = Self.second(of: time)
        let moved: [Bin] = bins.filter { $0.start > second }.map { Bin(start: second, results: $0.results) }
        bins.removeLast(moved.count)
        merge(moved)
    }

    /// Adds the history of another shard.
    package mutating func add(_ other: ResultHistory) { merge(other.bins) }

    /// The results accepted before `time`. The results of a bin count as evenly spread over it.
    package func total(before time: Timestamp) -> Int {
        guard let newest = bins.last?.start else { return 0 }
        let second = Double(time.onCalendar.milliseconds) / 1000
        return bins.reduce(0) { total, bin in
            let share = (second - Double(bin.start)) / Double(Self.width(at: bin.start, newest: newest))
            return total + Int(Double(bin.results) * min(max(0, share), 1))
        }
    }

    /// The latest stretch of work: at most `limit` results, none before `start` or before a break.
    ///
    /// - Returns: about how many they are, and the seconds since the first of them.
    package func latest(_ limit: Double, from start: Timestamp, now: Timestamp) -> (results: Double, seconds: Double) {
        let end = Double(now.onCalendar.milliseconds) / 1000
        // A start under a clock that was ahead is no bound.
        let start: Timestamp = start < now && start.onCalendar > now.onCalendar ? .never : start.onCalendar
        var (results, first): (Double, Double) = (0, end)
        for bin in bins.reversed() where results < limit && bin.results > 0 {
            let width = Double(Self.width(at: bin.start, newest: bins[bins.count - 1].start))
            let binEnd: Double = Double(bin.start) + width
            let share: Double = min(
                1, (binEnd - Double(start.milliseconds) / 1000) / width, (limit - results) / Double(bin.results))
            guard share > 0, first - binEnd < Self.breakSeconds else { break }
            (results, first) = (results + share * Double(bin.results), binEnd - share * width)
        }
        return (results, max(1, end - first))
    }

    /// The mean rate of the latest stretch of work within the `window` seconds before `now`.
    package func resultsPerSecond(window: Int, now: Timestamp) -> Double {
        let (results, seconds): (Double, Double) = latest(.infinity, from: now.adding(seconds: -window), now: now)
        return results / seconds
    }

    private mutating func merge(_ others: [Bin]) {
        let all = (bins + others).sorted { $0.start < $1.start }
        guard let newest = all.last?.start else { return }
        bins.removeAll(keepingCapacity: true)
        for bin in all {
            let start = bin.start - bin.start % Self.width(at: bin.start, newest: newest)
            if bins.last?.start == start {
                bins[bins.count - 1].results += bin.results
            } else {
                bins.append(Bin(start: start, results: bin.results))
            }
        }
    }

    /// The width of the bin that contains `second`.
    private static func width(at second: Int, newest: Int) -> Int {
        var shift = 0
        // Bins merge in pairs, so the age of a bin is that of its pair.
        while (newest >> shift) - ((second >> shift) & ~1) > widthsUntilMerge { shift += 1 }
        return 1 << shift
    }

    private static func second(of time: Timestamp) -> Int {
        min(max(0, Int(time.onCalendar.milliseconds / 1000)), lastSecond)
    }

    private static func time(_ second: Int) -> Timestamp { Timestamp(milliseconds: Int64(second) * 1000) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        // Each start is stored as the distance from the previous one.
        let steps = try coder.next { history in
            zip(history.bins, [0] + history.bins.map(\.start)).map { Bin(start: $0.start - $1, results: $0.results) }
        }
        try coder.require(steps.count <= maximumBins, "history")
        var (history, start, total) = (Self(), 0, 0)
        for step in steps {
            start += step.start
            total += step.results
            history.bins.append(Bin(start: start, results: step.results))
        }
        try coder.require(start <= lastSecond && total <= maximumResults, "history")
        return history
    }
}
