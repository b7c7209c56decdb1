import Values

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

/// Results that were paid for and that the cluster has not confirmed.
///
/// They outlive their lease and the process. If one of these users is leased again, no second look-up is needed.
struct PaidResults: Sendable {
    private var byName: [String: SavedWork.PaidResult] = [:]

    var all: [SavedWork.PaidResult] { byName.sorted { $0.key < $1.key }.map(\.value) }

    mutating func add(_ result: CheckResult, at moment: Double) {
        byName[result.screenName.lowercased()] = SavedWork.PaidResult(at: moment, result: result)
        if byName.count > Limits.paidResults, let oldest = byName.min(by: { $0.value.at < $1.value.at }) {
            byName[oldest.key] = nil
        }
    }

    mutating func remove(_ results: [CheckResult]) {
        for result in results where result.list == nil { byName[result.screenName.lowercased()] = nil }
    }

    func result(for user: UserReference, now: Double) -> CheckResult? {
        guard let paid = byName[user.screenName.lowercased()], now < paid.at + Limits.paidResultSeconds else {
            return nil
        }
        return paid.result
    }
}

extension Volunteer {
    /// Whether look-ups cost money.
    var isPaying: Bool { (configuration.platform?.centsPerUser ?? 0) > 0 }

    /// Whether the limits allow more look-ups than the held leases need.
    func canAffordLease(now: Double) -> Bool { !budget.isRunOver && affordableUsers(now: now) > 0 }

    /// The look-ups that the limits allow beyond those that the held leases still need.
    func affordableUsers(now: Double) -> Int {
        let listed: Int = isPaying ? leases.flatMap(\.lists.values).reduce(0) { $0 + $1.remaining } : 0
        return budget.available(now: now) - listed - leases.reduce(0) { $0 + $1.waiting.count }
    }

    /// Asks for no more users than the limits can pay for. Any others would be given back, and the cool-down would keep
    /// them from this volunteer's next run. The volunteer of `check` has a new identity in each run, so it needs no such care.
    func fitToLimits(_ request: inout LeaseRequest, now: Double) {
        guard configuration.limit ?? configuration.limitPerDay != nil, !configuration.isAlone else { return }
        // The price of a list is known only after its account is looked up, so paid lists are leased one at a time.
        let isPaidList: Bool = isPaying && services.listServices.contains(request.service ?? "")
        let users: Int = isPaidList ? 1 : min(affordableUsers(now: now), Int(Int32.max))
        // Several small leases would waste requests to the platform.
        let count: Int = min(request.count ?? 1, max(1, users / (configuration.platform?.usersPerRequest ?? 1)))
        request.count = count
        request.maxUsers = min(request.maxUsers ?? .max, users / count)
    }

    /// Refunds look-ups that were counted in advance and did not happen.
    mutating func refund(_ count: Int) {
        budget.refund(count)
        totals.checked -= count
    }

    /// Once a limit is reached and the checker is idle, gives back what is left. The limit of the run also ends the
    /// volunteer, after its last report has arrived.
    mutating func enforceLimits(now: Double) {
        guard runs.isEmpty else { return }
        if budget.available(now: now) == 0 {
            // A list that has begun is finished if its pages are free.
            for place in leases.indices where !leases[place].isChecked && (isPaying || !leases[place].isPaging) {
                giveUp(at: place)
            }
        }
        if budget.isRunOver {
            guard leases.isEmpty, !leasing.inFlight else { return }
            say(.limitReached(users: configuration.limit ?? totals.checked))
            finish(.stopped)
        } else if let reopening = budget.reopening(now: now) {
            say(
                waitingFor: .dailyLimit,
                "the limit per day is reached; continuing in \(VolunteerNotice.duration(reopening - now))")
        }
    }

    /// Fills a new lease with the results that were paid for before.
    func reusePaidResults(in lease: inout HeldLease, now: Double) {
        guard isPaying, !lease.hasLists else { return }
        lease.rows = lease.waiting.compactMap { paid.result(for: $0, now: now) }
            .map { HeldLease.Row(result: $0, since: now) }
        lease.waiting.removeAll { paid.result(for: $0, now: now) != nil }
    }
}
