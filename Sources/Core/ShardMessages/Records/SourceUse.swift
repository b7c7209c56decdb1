import Coding
import Values

/// A network's use of its budget: the users shown to it and reported by it within the last hour.
///
/// Each bin covers five minutes and counts until its end is an hour old. So there are at most 13 bins, and the count of
/// shown users is never too low.
package struct SourceUse: Hashable, Sendable, PackedRecord {
    package struct Bin: Hashable, Sendable, PackedRecord {
        /// The start of the bin, in bin lengths since 1970.
        package var number: Int64
        /// Users that were shown then and are not reported yet.
        var unreported: Int
        package var reported: Int

        package init(number: Int64, unreported: Int, reported: Int) {
            self.number = number
            self.unreported = unreported
            self.reported = reported
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                number: coder.next(\.number), unreported: coder.next(\.unreported), reported: coder.next(\.reported))
        }
    }

    private static let binMilliseconds: Int64 = 300_000
    /// Beyond the last era, and small enough for arithmetic in milliseconds.
    private static let lastBin: Int64 = 1 << 44
    private static let binsPerHour: Int64 = 12
    /// The extra budget that each result earns. A network that reports its users never runs out.
    private static let creditPerResult = 2

    package private(set) var bins: [Bin] = []

    package init() {}
    init(bins: [Bin]) { self.bins = bins }

    /// When the last bin expires.
    package var end: Timestamp {
        let last = bins.last?.number ?? 0
        return Timestamp(milliseconds: (last + 1 + Self.binsPerHour) * Self.binMilliseconds)
    }

    /// Users that were shown and not reported.
    package var unreported: Int { bins.reduce(0) { $0 + $1.unreported } }

    /// Users that may still be shown.
    package func room(in budget: Int, at now: Timestamp) -> Int {
        let counting = bins.filter { $0.number + 1 + Self.binsPerHour > now.milliseconds / Self.binMilliseconds }
        return counting.reduce(budget) { $0 + Self.creditPerResult * $1.reported - $1.unreported }
    }

    /// Counts users that are shown now.
    package mutating func show(_ users: Int, at now: Timestamp) {
        guard users > 0 else { return }
        let bin = current(at: now)
        bins[bin].unreported += users
    }

    /// Counts results. Each removes one unreported user, oldest first, so the remaining ones count for as long as
    /// possible.
    package mutating func report(_ users: Int, at now: Timestamp) {
        guard users > 0 else { return }
        let bin = current(at: now)
        bins[bin].reported += users
        settle(users, in: bins.indices)
    }

    /// Removes users that were counted in advance but not shown.
    package mutating func takeBack(_ users: Int) { settle(users, in: bins.indices.reversed()) }

    private mutating func settle(_ users: Int, in order: some Sequence<Int>) {
        var left = users
        for position in order where left > 0 {
            let settled = min(left, bins[position].unreported)
            bins[position].unreported -= settled
            left -= settled
        }
    }

    /// The index of the current bin. Drops expired bins.
    private mutating func current(at now: Timestamp) -> Int {
        let number = max(bins.last?.number ?? 0, now.milliseconds / Self.binMilliseconds)
        bins.removeAll { $0.number + 1 + Self.binsPerHour <= number }
        if bins.last?.number != number { bins.append(Bin(number: number, unreported: 0, reported: 0)) }
        return bins.count - 1
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        // Each number is stored as the distance from the previous one.
        var bins = try coder.next { use in
            var steps = use.bins
            for index in steps.indices.dropFirst() { steps[index].number &-= use.bins[index - 1].number }
            return steps
        }
        for index in bins.indices.dropFirst() { bins[index].number &+= bins[index - 1].number }
        try coder.require(
            bins.count <= binsPerHour + 1 && bins.allSatisfy { (0...lastBin).contains($0.number) }, "usage of a network"
        )
        return Self(bins: bins)
    }
}

/// The stored usage of one network.
package struct SourceRecord: Hashable, Sendable, PackedRecord {
    package var source: Source
    /// Empty usage deletes the record.
    package var use: SourceUse

    package init(source: Source, use: SourceUse) {
        self.source = source
        self.use = use
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(source: coder.next(\.source), use: coder.next(\.use))
    }
}
