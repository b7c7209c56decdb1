import Coding
import Values

/// How often a client has disagreed beyond what `minimumAgreement` allows.
///
/// It is a cumulative sum (CUSUM): the largest such number over all periods that end now. So a long honest past does
/// not hide recent lies. The Performance page has the error rates.
package struct Excess: Hashable, Sendable {
    /// The excess at which trust ends.
    static let suspicion: Int = 3 * ServiceSettings.wholeShare
    /// The excess at which a client is unreliable, and the same for one that was wrong more often than right.
    private static let proof: Int = 6 * ServiceSettings.wholeShare
    private static let earlyProof: Int = 4 * ServiceSettings.wholeShare

    /// In millionths of a result.
    package let amount: Int
    /// The index of the period in which it begins.
    package let start: Int

    package init(amount: Int, start: Int) { (self.amount, self.start) = (amount, start) }

    /// Whether it is too large for an honest client's errors.
    package func isProof(isMostlyWrong: Bool) -> Bool { amount >= (isMostlyWrong ? Self.earlyProof : Self.proof) }
}

/// A client's comparisons in one service, by the lease that they belong to.
///
/// A disagreement is settled later than the agreements of its lease, and must be weighed with them.
package struct ComparedLeases: Sendable, PackedRecord {
    /// The comparisons of one lease. The first period also holds all older leases.
    private struct Period: PackedRecord {
        var start: Timestamp
        var agreement = Agreement()

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(start: coder.next(\.start), agreement: coder.next(\.agreement))
        }
    }

    /// Oldest first, and never empty.
    private var periods: [Period] = [Period(start: Timestamp(milliseconds: 0))]

    package init() {}

    package var isMostlyWrong: Bool { periods.reduce(0) { $0 + $1.agreement.disagreed - $1.agreement.agreed } > 0 }

    /// The index of the newest period.
    var newest: Int { periods.count - 1 }

    /// Adds comparisons to the lease that was granted at `start`.
    package mutating func add(_ agreement: Agreement, grantedAt start: Timestamp) {
        guard agreement.compared > 0 else { return }
        let index: Int = periods.lastIndex { $0.start <= start } ?? 0
        guard periods[index].start != start else { return periods[index].agreement += agreement }
        periods.insert(Period(start: start, agreement: agreement), at: index + 1)
        guard periods.count > TrustLimits.periodsPerClient else { return }
        let oldest: Period = periods.remove(at: 1)
        periods[0].agreement += oldest.agreement
    }

    /// - Parameter minimumAgreement: in millionths.
    package func excess(over minimumAgreement: Int) -> Excess {
        var (amount, start): (Int, Int) = (0, 0)
        for (index, period) in periods.enumerated() {
            if amount == 0 { start = index }
            let required: Int = period.agreement.compared * minimumAgreement
            amount = max(0, amount + required - period.agreement.agreed * ServiceSettings.wholeShare)
        }
        return Excess(amount: amount, start: start)
    }

    func beginning(of excess: Excess) -> Timestamp { periods[excess.start].start }

    func disagreements(behind excess: Excess) -> Int {
        periods[excess.start...].reduce(0) { $0 + $1.agreement.disagreed }
    }

    /// Forgets `count` of the disagreements behind the excess, oldest first.
    mutating func excuse(_ count: Int, behind excess: Excess) {
        var left: Int = count
        for index in excess.start..<periods.count {
            let share: Int = min(left, periods[index].agreement.disagreed)
            periods[index].agreement.compared -= share
            left -= share
        }
    }

    /// Lies can begin before the first one is seen. So a time counts as confirmed only if `trustAfter` results agreed
    /// between it and the period `end`.
    package func lastConfirmed(before end: Int, trustAfter: Int) -> Timestamp {
        var agreed: Int = 0
        for period in periods[..<end].reversed() {
            agreed += period.agreement.agreed
            if agreed >= trustAfter { return period.start }
        }
        return periods[0].start
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var leases = Self()
        leases.periods = try coder.next(\.periods)
        try coder.require(!leases.periods.isEmpty, "track record")
        return leases
    }
}
