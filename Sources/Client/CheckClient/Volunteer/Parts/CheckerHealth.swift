import Values

/// The checker's recent results and failures. They decide how many users it gets, and when.
struct CheckerHealth: Sendable {
    /// Failures since its last result that count against it, and not against an account.
    private(set) var failures = 0
    /// Those among them that may have cost money.
    private(set) var chargedFailures = 0
    /// The start of the latest run that has given a result. A late result of an older run says nothing about the present.
    private(set) var workedAt: Double = -.infinity
    /// The accounts on which a program has failed since its last result, as far as they matter.
    private var failedOn: Set<UserReference> = []
    private var lastFailure: String?
    /// No run starts before this time.
    private(set) var restUntil = -Double.infinity
    /// Results since its last failure.
    private var results = 0
    private(set) var control: ControlLookUp = ControlLookUp()

    /// Whether it has given any result since the program started.
    var hasWorked: Bool { workedAt.isFinite }

    /// Whether a program has failed since its last result.
    var hasJustFailed: Bool { !failedOn.isEmpty }

    /// Whether a program fails for a cause of its own, and not because of the accounts.
    var isAtFault: Bool { control.hasFailed && failedOn.count >= Limits.accountsBeforeBlame }

    /// The pause before a lease's next run after a failure of a program.
    var retrySeconds: Double { hasWorked && !control.hasPassed ? Limits.retrySeconds.usual : Limits.retrySeconds.short }

    /// The last failure of a program that has never worked, once it has failed on several accounts.
    var failureOfTrial: String? { hasWorked || failedOn.count < 2 ? nil : lastFailure }

    /// Whether a program has failed so often that each lease gets one try, and is then given back.
    var seemsDown: Bool { failures >= Limits.checkerFailuresBeforeRelease }

    /// The most users that one run gets. All users of a failed run count toward the platform's limit, so runs stay
    /// small until the checker has answered for a whole window of users.
    var largestRun: Int {
        switch results {
        case 0: seemsDown || failedOn.count > 1 ? 1 : Limits.usersOfFirstRun
        case ..<CommonLimits.lookupsPerWindow: Limits.usersOfEarlyRun
        default: .max
        }
    }

    /// - Parameter account: what a program has answered.
    mutating func succeeded(inRunOf start: Double, on account: ControlLookUp.Account?) {
        noteWorking(at: start)
        control.noteResult(for: account)
        results += 1
    }

    private mutating func noteWorking(at time: Double) {
        (failures, chargedFailures, failedOn) = (0, 0, [])
        workedAt = max(workedAt, time)
    }

    mutating func note(_ failure: String, on account: ControlLookUp.Account?) {
        lastFailure = failure
        results = 0
        guard let account else { return }

        // A program that is at fault may recover while only failing accounts are left, so each failure needs a control.
        guard failedOn.count < Limits.accountsBeforeBlame else { return control.request(after: account) }
        let suspicious = hasWorked ? Limits.accountsBeforeControl.usual : Limits.accountsBeforeControl.onTrial
        if failedOn.insert(account.user).inserted, failedOn.count == suspicious { control.request(after: account) }
    }

    mutating func beginControl() { control.begin() }

    /// The runs stay small, because more accounts that make it fail may follow.
    mutating func passControl(inRunOf start: Double) {
        noteWorking(at: start)
        control.end(hasPassed: true)
    }

    mutating func failControl() { control.end(hasPassed: false) }

    mutating func failed() {
        failures += 1
        results = 0
    }

    mutating func noteChargedFailure() { chargedFailures += 1 }

    mutating func rest(_ seconds: Double, now: Double) { restUntil = max(restUntil, now + seconds) }

    /// Starts a pause that doubles with each failure beyond ``Limits/checkerFailures``. Returns its length.
    mutating func restAfterFailures(now: Double) -> Double {
        let doublings = min(failures - Limits.checkerFailures, 10)
        let seconds = min(Limits.longestRestSeconds, Limits.firstRestSeconds * Double(1 << doublings))
        restUntil = now + seconds
        return seconds
    }

    /// Counts a failed request to a platform, and pauses for 1, 2, 4, ... seconds.
    mutating func backOff(now: Double) {
        rest(min(Limits.longestRestSeconds, Double(1 << min(failures, 10))), now: now)
        failures += 1
    }
}
