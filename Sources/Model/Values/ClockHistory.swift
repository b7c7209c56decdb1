import Coding

/// When the cluster's clocks were set back.
///
/// Stored times only rise, because leases, histories and purges rely on their order. So when the clocks go back, the
/// cluster begins a new *era*, and every ``Timestamp`` of that era is later than all of the earlier ones, whatever its
/// date. To a shard, that looks like a very long time in which it was off: every deadline, cool-down and throttle is over.
/// No stored time is rewritten, because a node cannot tell a clock that was ahead from one that is now behind.
///
/// This type is for the times that must follow the calendar: ages, schedules, and the dates that callers give.
package struct ClockHistory: Hashable, Sendable {
    package struct Era: Hashable, Sendable, NumberedRecord {
        /// Its first moment, which also has its number.
        package let start: Timestamp
        /// The date that the previous era had reached. The dates from `start` to this one occur in both eras.
        package let previousEnd: Timestamp
        /// Whether the clocks were seen running through the second half of those dates. A clock that was corrected does
        /// that. One that was set back by mistake skips them when it is corrected.
        package fileprivate(set) var isConfirmed: Bool = false

        package init(start: Timestamp, previousEnd: Timestamp) {
            self.start = start
            self.previousEnd = previousEnd.onCalendar
        }

        fileprivate func hasInSecondHalf(_ date: Timestamp) -> Bool {
            let middle = Timestamp(milliseconds: (start.onCalendar.milliseconds + previousEnd.milliseconds) / 2)
            return middle <= date && date < previousEnd
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            var era = try Self(start: coder.field(1, \.start), previousEnd: coder.field(2, \.previousEnd))
            era.isConfirmed = try coder.field(3, \.isConfirmed)
            try coder.require(era.start.era > 0 && era.previousEnd == era.previousEnd.clamped, "era")
            return era
        }
    }

    /// Oldest first. Era 0, in which a cluster is founded, is not listed.
    package private(set) var eras: [Era]

    package init(_ eras: [Era] = []) { self.eras = eras }

    package var currentEra: Int { eras.last?.start.era ?? 0 }

    /// Adds a new era, or confirms a known one. Returns whether anything has changed.
    package mutating func note(_ era: Era) -> Bool {
        if era.start.era > currentEra {
            eras.append(era)
            return true
        }
        guard era.isConfirmed, let index = eras.firstIndex(where: { $0.start == era.start && !$0.isConfirmed }) else {
            return false
        }
        eras[index].isConfirmed = true
        return true
    }

    /// An era that `now` confirms, marked as confirmed.
    package func confirmation(at now: Timestamp) -> Era? {
        var era: Era? = undecided(in: currentEra).first { $0.hasInSecondHalf(now.onCalendar) }
        era?.isConfirmed = true
        return era
    }

    /// The time that a date of the calendar means, if the clock is right at `now`. A later date is never an earlier time.
    package func time(of date: Timestamp, seenAt now: Timestamp) -> Timestamp {
        var limit: Timestamp = now.onCalendar
        // An era that is not listed yet has only just begun.
        if date >= limit { return date.inEra(now.era) }
        for era in eras.reversed() where era.start.era <= now.era {
            // If the clocks have skipped the repeated dates, those belong to the time before the step back.
            let mistake: Era? = undecided(in: era.start.era).last { $0.previousEnd <= limit }
            limit = mistake?.previousEnd ?? min(era.start.onCalendar, limit)
            if date >= limit { return date.inEra(era.start.era) }
        }
        return date
    }

    /// The time that was so many seconds before `now`, also if an era has begun since.
    package func time(_ seconds: Int, before now: Timestamp) -> Timestamp {
        time(of: now.onCalendar.adding(seconds: -seconds), seenAt: now)
    }

    /// The unconfirmed eras whose repeated dates were still ahead when the era `number` began, newest first. There are
    /// several if the clocks went back again before they were corrected.
    private func undecided(in number: Int) -> [Era] {
        var reached = Timestamp(milliseconds: 0)
        var found: [Era] = []
        for era in eras.reversed() where era.start.era <= number && era.previousEnd > reached {
            reached = era.previousEnd
            if !era.isConfirmed { found.append(era) }
        }
        return found
    }
}
