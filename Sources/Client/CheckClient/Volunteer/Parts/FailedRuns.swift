/// The runs of a program that have failed since its last result, and what follows from them.
///
/// Failures do not say whether the program or the accounts are the cause. If a control fails too, the program is probably
/// down. If it passes, that only permits further tries: the answer may come from a cache, or the leased accounts may differ
/// from it. Only a result for a leased account shows that the program works, and begins the count again. The table "When a
/// checker fails" on the Services page has these rules.
struct FailedRuns: Sendable {
    private enum ControlState: Sendable { case notAsked, due, underWay, passed, failed }

    /// Whether no result has come before them.
    let isTrial: Bool
    private(set) var count: Int = 0
    private var lastReason: String?
    /// The first failure, or the first run after a long time without one.
    private var since: Double = .infinity
    /// When the latest run began or failed.
    private var lastAt: Double = -.infinity
    private(set) var control: ControlLookUp?
    private var controlState: ControlState = .notAsked

    /// - Parameter control: the look-up that repeats the latest suitable result.
    init(isTrial: Bool, control: ControlLookUp?) { (self.isTrial, self.control) = (isTrial, control) }

    // MARK: What is observed

    /// - Parameter fallback: the control for a program that has no result to repeat.
    mutating func add(_ reason: String, fallback: ControlLookUp?, now: Double) {
        (count, lastReason, since, lastAt) = (count + 1, reason, min(since, now), now)
        control = control ?? fallback
        if needsControl, control != nil, !awaitsControl { controlState = .due }
    }

    mutating func noteRun(isControl: Bool, now: Double) {
        guard count > 0 else { return }
        // An account that failed yesterday must not shorten the wait for the end of today's outage.
        if now > lastAt + Limits.outageSecondsAtCap { since = now }
        lastAt = now
        if isControl { controlState = .underWay }
    }

    mutating func endControl(hasPassed: Bool) { controlState = hasPassed ? .passed : .failed }

    mutating func postponeControl() {
        if controlState == .underWay { controlState = .due }
    }

    // MARK: The control

    /// After an outage only failing accounts may be left, so a failed control is repeated after each failure.
    private var needsControl: Bool {
        guard !isTrial else { return controlState == .notAsked && count >= Limits.runsBeforeControl.onTrial }
        return controlState == .failed || count.isMultiple(of: Limits.runsBeforeControl.usual)
    }

    private var awaitsControl: Bool { controlState == .due || controlState == .underWay }
    var dueControl: ControlLookUp? { controlState == .due ? control : nil }
    var controlUnderWay: ControlLookUp? { controlState == .underWay ? control : nil }

    // MARK: Further tries

    /// Whether a control is awaited or has failed. Accounts are then kept, because a cool-down may keep the volunteer
    /// from those that it gives back for an hour.
    var suggestsOutage: Bool { awaitsControl || controlState == .failed }

    /// Whether a lease may be given back to make room for other accounts. After a trial, an outage is waited out first.
    func mayMakeRoom(now: Double) -> Bool {
        guard !isTrial else { return count > 0 }
        return now >= since + Limits.outageSecondsAtCap && !suggestsOutage
    }

    /// When the next run may begin. The pause grows with the failures. After a trial it also grows to the average spacing
    /// of `--speed`, so that an outage does not use up the look-ups of the time after it.
    func nextRunAt(secondsPerLookUp: Double) -> Double {
        let (shortest, perFailure, longest) = Limits.retrySeconds
        let usual = min(max(shortest, Double(count) * perFailure), longest)
        let sparing = isTrial ? 0 : min(Double(count), secondsPerLookUp)
        return lastAt + max(usual, sparing)
    }

    // MARK: The trial

    /// The reason of the latest failure, if the program is on trial.
    var failureOfTrial: String? { isTrial ? lastReason : nil }

    /// The number of failed runs that ends a trial.
    var limitOfTrial: Int {
        controlState == .failed ? Limits.runsOfTrial.afterFailedControl : Limits.runsOfTrial.most
    }

    /// Whether a trial goes on when the cluster has no further account for it.
    var mayWaitForAccounts: Bool { awaitsControl || controlState == .passed }

    /// Whether a trial tries only some accounts of each lease. Failing accounts come together, and the tries are few.
    var samplesLeases: Bool { isTrial && controlState == .passed }
}
