import SeededRandom

/// A run has exercised less than its floor.
package struct TooLittleActivity: Error, CustomStringConvertible {
    private let counted: String

    package init(counted: String) { self.counted = counted }

    package var description: String { "the run has exercised too little: \(counted)" }
}

/// The order of one simulation's seeds: those that once failed, and then successive ones until enough runs count.
package struct SeedSeries {
    /// So many runs in a row below the floor are no accident. If a third of all seeds missed it, chance would give
    /// such a row once in 500,000 times.
    package static let shortfallsInARow: Int = 12

    private var failedOnce: ArraySlice<UInt64>
    private let first: UInt64
    private let deadline: ContinuousClock.Instant?
    private let areFixed: Bool
    private var nextSeed: UInt64
    /// The successive seeds that are still to run.
    private var remaining: Int
    /// The latest row of seeds that missed the floor.
    private var shortfalls: Range<UInt64>

    /// - Parameters:
    ///   - deadline: after it, the series ends with the first run that counts.
    ///   - areFixed: whether the seeds are the test's own, which are known to reach the floor.
    package init(failedOnce: [UInt64], first: UInt64, count: Int, deadline: ContinuousClock.Instant?, areFixed: Bool) {
        self.failedOnce = failedOnce[...]
        self.first = first
        self.deadline = deadline
        self.areFixed = areFixed
        nextSeed = first
        remaining = max(count, 1)
        shortfalls = first..<first
    }

    package mutating func next(at now: ContinuousClock.Instant) -> UInt64? {
        if let seed = failedOnce.popFirst() { return seed }

        let hasLastRunCounted = shortfalls.upperBound < nextSeed
        if let deadline, now >= deadline, hasLastRunCounted { return nil }
        guard remaining > 0 else { return nil }

        remaining -= 1
        nextSeed += 1
        return nextSeed - 1
    }

    /// Does not count the last run. Throws the shortfall if chance does not explain it.
    package mutating func discount(for shortfall: TooLittleActivity) throws(TooLittleActivity) {
        // A seed that once failed is kept for that failure, whatever else it exercises.
        guard nextSeed > first else { return }
        guard !areFixed else { throw shortfall }

        let seed = nextSeed - 1
        shortfalls = (shortfalls.upperBound == seed ? shortfalls.lowerBound : seed)..<nextSeed
        guard shortfalls.count < Self.shortfallsInARow else { throw shortfall }
        remaining += 1
    }
}

extension SeedSeries {
    /// The kept cases and `count` others, in their given order.
    package static func sample<Case: Equatable>(_ cases: [Case], drawing count: Int, keeping kept: [Case], seed: UInt64)
        -> [Case]
    {
        var random = SplitMix64(seed: seed)
        let drawn = cases.filter { !kept.contains($0) }.shuffled(using: &random).prefix(count)
        return cases.filter { kept.contains($0) || drawn.contains($0) }
    }
}
