import Values

/// The checker's recent results and failures. They decide how many users it gets, and when.
///
/// A program's failures do not say whether the program or the accounts are the cause. Only a result for a leased account
/// shows that it works. The table "When a checker fails" on the Services page has what follows from each observation.
struct CheckerHealth: Sendable {
    /// The runs of a program that have failed since its last result.
    struct FailedRuns: Sendable {
        fileprivate(set) var count: Int = 0
        /// The first failure, or the first run after a long time without one.
        fileprivate var since: Double
        /// When the latest run began or failed.
        fileprivate var lastAt: Double
        fileprivate var reason: String
    }

    /// The spacing of look-ups that `--speed` allows for ever.
    private let secondsPerLookUp: Double
    /// Failures since its last result that no account explains: a platform's errors, hangs, and failed controls.
    private(set) var failures: Int = 0
    /// Those among them that may have cost money.
    private(set) var chargedFailures: Int = 0
    /// The start of the latest run that has given a result. A late result of an older run says nothing about the present.
    private(set) var workedAt: Double = -.infinity
    /// No run starts and no lease is taken before this time.
    private(set) var restUntil: Double = -.infinity
    /// Results since its last failure.
    private var results: Int = 0
    private(set) var failedRuns: FailedRuns?
    private(set) var control: ControlLookUp = ControlLookUp()

    init(secondsPerLookUp: Double) { self.secondsPerLookUp = secondsPerLookUp }

    // MARK: What follows

    /// Whether it has answered a leased account since the program started. Until then it is on trial.
    var hasWorked: Bool { workedAt.isFinite }

    /// Whether it has failed for so long that the leases go back.
    var seemsDown: Bool { failures >= Limits.failuresBeforeRelease }

    /// The last failure of a program on trial.
    var failureOfTrial: String? { hasWorked ? nil : failedRuns?.reason }

    /// Whether a program on trial has used up its tries.
    var hasFailedTrial: Bool {
        let allowed = control.hasFailed ? Limits.runsOfTrial.afterFailedControl : Limits.runsOfTrial.most
        return !hasWorked && (failedRuns?.count ?? 0 >= allowed || failures >= Limits.checkerFailures)
    }

    /// Whether a trial tries only some accounts of each lease. Failing accounts come together, and the tries are few.
    var samplesLeases: Bool { !hasWorked && control.hasPassed }

    /// Whether a lease may be given back to make room for other accounts. An outage is waited out first, because a
    /// cool-down may keep the volunteer from those accounts for an hour.
    func mayMakeRoom(now: Double) -> Bool {
        guard let failedRuns else { return false }
        let hasWaited = now >= failedRuns.since + Limits.outageSecondsAtCap
        return !hasWorked || (hasWaited && !control.suggestsOutage)
    }

    /// The most users that one run gets. All users of a failed run count toward the platform's limit, so runs stay
    /// small until the checker has answered for a whole window of users.
    var largestRun: Int {
        switch results {
        case 0: seemsDown || failedRuns?.count ?? 0 > 1 ? 1 : Limits.usersOfFirstRun
        case ..<CommonLimits.lookupsPerWindow: Limits.usersOfEarlyRun
        default: .max
        }
    }

    /// When a program's next run may begin. The pause grows with the failures in a row. After a trial it also grows to the
    /// spacing of `--speed`, so that an outage does not use up the look-ups of the time after it.
    var nextRunAt: Double {
        guard let failedRuns else { return restUntil }
        let count = Double(failedRuns.count)
        let (shortest, perFailure, longest) = Limits.retrySeconds
        let usual = min(max(shortest, count * perFailure), longest)
        let sparing = hasWorked ? min(count, secondsPerLookUp) : 0
        return max(restUntil, failedRuns.lastAt + max(usual, sparing))
    }

    // MARK: What is observed

    /// - Parameter account: what a program has answered, if that can serve as a control.
    mutating func succeeded(inRunOf start: Double, on account: ControlLookUp.Account?) {
        (failures, chargedFailures, failedRuns) = (0, 0, nil)
        workedAt = max(workedAt, start)
        control.noteResult(for: account)
        results += 1
    }

    mutating func noteRun(isControl: Bool, now: Double) {
        // An account that failed yesterday must not shorten the wait for the end of today's outage.
        if let last = failedRuns?.lastAt, now > last + Limits.outageSecondsAtCap { failedRuns?.since = now }
        failedRuns?.lastAt = now
        if isControl { control.begin() }
    }

    /// - Parameter account: one that the run has left without a result.
    mutating func noteFailedRun(_ reason: String, on account: ControlLookUp.Account?, now: Double) {
        results = 0
        guard let account else { return }
        var runs = failedRuns ?? FailedRuns(since: now, lastAt: now, reason: reason)
        (runs.count, runs.lastAt, runs.reason) = (runs.count + 1, now, reason)
        failedRuns = runs

        // After an outage only failing accounts may be left, so a failed control is repeated after each failure.
        let needsControl =
            hasWorked
            ? control.hasFailed || runs.count.isMultiple(of: Limits.runsBeforeControl.usual)
            : runs.count == Limits.runsBeforeControl.onTrial
        if needsControl { control.request(after: account) }
    }

    /// A control that passes ends the rests. It changes nothing else, because its answer may come from a cache.
    mutating func endControl(hasPassed: Bool, now: Double) {
        control.end(hasPassed: hasPassed)
        guard hasWorked else { return }
        if hasPassed { failures = 0 } else { backOff(now: now) }
    }

    mutating func noteHang() {
        failures += 1
        results = 0
    }

    mutating func noteChargedFailure() { chargedFailures += 1 }

    mutating func rest(_ seconds: Double, now: Double) { restUntil = max(restUntil, now + seconds) }

    /// Counts a failure that no account explains, and pauses for 1, 2, 4, ... seconds.
    mutating func backOff(now: Double) {
        rest(min(Limits.longestRestSeconds, Double(1 << min(failures, 10))), now: now)
        failures += 1
    }
}
