/// The volunteer's own limits on look-ups: `--limit` and `--limit-per-day`.
///
/// Look-ups are counted before they begin, so a crash cannot exceed a limit. A day is any 24 hours.
struct LookupBudget: Sendable {
    private static let daySeconds = 86400.0
    /// Look-ups of the same ten minutes are one entry, with the time of the last: a day has at most 145 entries.
    private static let binSeconds = 600.0

    private var leftInRun: Int
    private let perDay: Int
    /// Whether a list did not fit into the rest of the run's limit.
    private var isRunEnding = false
    /// No account is looked up before this time, at which the daily limit has room for the list that was given back.
    private var closedUntil: Double = -.infinity
    /// The number of consecutive lists that were longer than the whole daily limit.
    private var unaffordable: Int = 0
    /// Oldest first.
    private(set) var recent: [SavedWork.Lookups] = []

    init(perRun: Int?, perDay: Int?) {
        leftInRun = perRun ?? .max
        self.perDay = perDay ?? .max
    }

    var isRunOver: Bool { leftInRun <= 0 || isRunEnding }

    /// Decides whether the limits allow reading a list of `count` users to its end, because half a list is worthless.
    /// If the run's limit is too low, the run ends after the leases that it holds. If the daily limit is too low,
    /// look-ups pause until it has room. Otherwise the volunteer would pay to look up accounts whose lists it must give
    /// back.
    mutating func admit(_ count: Int, now: Double) -> Bool {
        guard count > available(now: now) else {
            unaffordable = 0
            return true
        }
        if count > leftInRun { isRunEnding = true }
        unaffordable = count < perDay ? 0 : unaffordable + 1
        if !isRunEnding, count < perDay || unaffordable >= Limits.unaffordableLists {
            // Add one for the look-up of the list's owner.
            closedUntil = firstMoment(withRoomFor: min(count + 1, perDay), now: now) ?? closedUntil
        }
        return false
    }

    /// Look-ups that may begin now.
    func available(now: Double) -> Int {
        let used = recent.reduce(0) { $1.at + Self.daySeconds > now ? $0 + $1.count : $0 }
        return now < closedUntil ? 0 : max(0, min(leftInRun, perDay - used))
    }

    /// When the daily limit allows look-ups again; `nil` if it does now.
    func reopening(now: Double) -> Double? { now < closedUntil ? closedUntil : firstMoment(withRoomFor: 1, now: now) }

    /// When the daily limit next allows more than it does now.
    func nextIncrease(now: Double) -> Double? {
        guard perDay < .max else { return nil }
        return now < closedUntil ? closedUntil : recent.lazy.map { $0.at + Self.daySeconds }.first { $0 > now }
    }

    private func firstMoment(withRoomFor count: Int, now: Double) -> Double? {
        var used = 0
        for entry in recent.reversed() where entry.at + Self.daySeconds > now {
            used += entry.count
            if used > perDay - count { return entry.at + Self.daySeconds }
        }
        return nil
    }

    mutating func take(_ count: Int, now: Double) {
        leftInRun -= count
        recent.removeAll { $0.at + Self.daySeconds <= now }
        var entry = SavedWork.Lookups(at: now, count: count)
        if let last = recent.last, Int(last.at / Self.binSeconds) == Int(now / Self.binSeconds) {
            entry.count += recent.removeLast().count
        }
        recent.append(entry)
    }

    /// Undoes a part of the last ``take(_:now:)``: the platform did not do these look-ups.
    mutating func refund(_ count: Int) {
        leftInRun += count
        if let last = recent.indices.last { recent[last].count -= count }
    }

    /// Counts the look-ups of earlier runs. If the clock was set back since, they count from now.
    mutating func restore(_ lookups: [SavedWork.Lookups], now: Double) {
        recent = lookups.filter { $0.at + Self.daySeconds > now }.sorted { $0.at < $1.at }
            .map { SavedWork.Lookups(at: min($0.at, now), count: Int(UInt32(clamping: $0.count))) }
    }
}
