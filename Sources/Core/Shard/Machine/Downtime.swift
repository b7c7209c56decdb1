import Coding
import Values

/// The periods in which a shard was off while users waited. They do not count towards `maxWaitSeconds`, because no
/// volunteer could have helped then.
///
/// A shard cannot see that it is off. So while users wait, it asks for a log entry every ``pulseSeconds``, and takes a
/// much longer silence for downtime. That covers a stopped node, a sleeping laptop and a restored backup alike.
struct Downtime: NumberedRecord {
    struct Period: NumberedRecord {
        var start: Timestamp
        var end: Timestamp

        static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(start: coder.field(1, \.start), end: coder.field(2, \.end))
        }
    }

    static let pulseSeconds: Int = 300
    /// Two pulses, so that an election does not count.
    static let silenceSeconds: Int = 2 * pulseSeconds
    /// Two months of nights.
    private static let mostPeriods: Int = 64

    /// Oldest first. They do not overlap.
    private(set) var periods: [Period] = []

    /// Adds a period that begins after all others. Beyond the limit, the two oldest become one of their total length.
    mutating func add(from start: Timestamp, to end: Timestamp) {
        periods.append(Period(start: start, end: end))
        guard periods.count > Self.mostPeriods else { return }
        let oldest: Period = periods.removeFirst()
        let length: Int64 = oldest.end.milliseconds - oldest.start.milliseconds
        periods[0].start = Timestamp(milliseconds: periods[0].start.milliseconds - length)
    }

    /// When the shard will have been on for `seconds` since `start`.
    func end(ofWait seconds: Int, since start: Timestamp) -> Timestamp {
        var end: Timestamp = start.adding(seconds: seconds)
        for period in periods where period.end > start && period.start < end {
            let lost: Int64 = period.end.milliseconds - max(period.start, start).milliseconds
            end = Timestamp(milliseconds: end.milliseconds + lost)
        }
        return end
    }

    static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(periods: coder.repeated(1, \.periods))
    }
}
