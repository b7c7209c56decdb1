import Values

/// The checker's recent results and failures. They decide how many users it gets, and when it rests.
struct CheckerHealth: Sendable {
    /// Failures in a row that no account explains: a platform's errors, hangs, and failed controls.
    private(set) var failures: Int = 0
    /// Those among them that may have cost money.
    private(set) var chargedFailures: Int = 0
    /// A program's failures that its accounts may explain.
    private(set) var failedRuns: FailedRuns = FailedRuns(isTrial: true, control: nil)
    /// The start of the latest run that has given a result. A late result of an older run says nothing about the present.
    private(set) var workedAt: Double = -.infinity
    /// No run starts and no lease is taken before this time.
    private(set) var restUntil: Double = -.infinity
    /// Results since its last failure.
    private var results: Int = 0

    /// Whether it has answered a leased account since the program started. Until then it is on trial.
    var hasWorked: Bool { !failedRuns.isTrial }

    /// Whether a program on trial has failed or hung too often.
    var hasFailedTrial: Bool {
        !hasWorked && (failedRuns.count >= failedRuns.limitOfTrial || failures >= Limits.checkerFailures)
    }

    /// Whether it has failed for so long that the leases go back.
    var seemsDown: Bool { failures >= Limits.failuresBeforeRelease }

    /// The most users that one run gets. All users of a failed run count toward the platform's limit, so runs stay
    /// small until the checker has answered for a whole window of users.
    var largestRun: Int {
        switch results {
        case 0: seemsDown || failedRuns.count > 1 ? 1 : Limits.usersOfFirstRun
        case ..<CommonLimits.lookupsPerWindow: Limits.usersOfEarlyRun
        default: .max
        }
    }

    /// - Parameter control: the look-up that repeats this result, if there is one.
    mutating func succeeded(inRunOf start: Double, control: ControlLookUp?) {
        (failures, chargedFailures) = (0, 0)
        failedRuns = FailedRuns(isTrial: false, control: control ?? failedRuns.control)
        workedAt = max(workedAt, start)
        results += 1
    }

    mutating func noteRun(isControl: Bool, now: Double) { failedRuns.noteRun(isControl: isControl, now: now) }

    /// - Parameter user: one that the run has left without a result. Without one, the failure only keeps the runs small.
    mutating func noteFailedRun(_ reason: String, on user: UserReference?, isForLists: Bool, now: Double) {
        results = 0
        guard let user else { return }
        // The lists of a platform's own account are long.
        failedRuns.add(reason, fallback: isForLists ? nil : ControlLookUp(onPlatformOf: user), now: now)
    }

    /// After a trial, a control that fails brings a rest, and one that passes ends the rests.
    mutating func endControl(hasPassed: Bool, now: Double) {
        failedRuns.endControl(hasPassed: hasPassed)
        guard hasWorked else { return }
        if hasPassed { failures = 0 } else { backOff(now: now) }
    }

    mutating func postponeControl() { failedRuns.postponeControl() }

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
