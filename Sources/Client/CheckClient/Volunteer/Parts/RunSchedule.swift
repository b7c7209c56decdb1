import struct Values.PlatformTerms

/// The runs of a volunteer's checker, and when the next one may begin.
struct RunSchedule: Sendable {
    struct Run: Sendable {
        /// In their order. Those that a platform has answered are removed.
        fileprivate(set) var users: [(lease: String, user: UserReference)]
        let leases: [String]
        /// For a page: the look-ups that were counted for it in advance, and are not settled yet.
        fileprivate(set) var pageCharge: Int?
        let startedAt: Double
        /// The checker's failures when it began.
        fileprivate let earlierFailures: Int
        /// ``CheckerHealth/workedAt`` when it began.
        let workedAt: Double
        /// When a program that has answered everything is stopped.
        fileprivate var cancelAt: Double?

        func names(in lease: String) -> [String] { users.filter { $0.lease == lease }.map { $0.user.screenName } }

        /// The users after the last one that a program has answered.
        func unreached(among unanswered: [UserReference]) -> ArraySlice<UserReference> {
            unanswered.suffix(zip(unanswered.reversed(), users.reversed()).prefix { $0 == $1.user }.count)
        }
    }

    let kind: CheckerKind
    private let configuration: VolunteerConfiguration
    /// By name. A run stays until the runner says that it has ended, even if it was cancelled or its lease is gone. A
    /// program has at most one for each lease, with the lease's id as its name.
    private var runs: [String: Run] = [:]
    /// The limit of `--speed`. It stays empty for a platform's checker.
    private(set) var window: LookupWindow
    /// The earliest start of the next concurrent run that keeps the pace.
    private var nextTurn: Double = 0
    private(set) var checker: CheckerHealth = CheckerHealth()
    /// Whether look-ups were counted or settled since the work was last saved.
    private var hasChanged: Bool = false

    init(_ configuration: VolunteerConfiguration) {
        self.configuration = configuration
        kind = configuration.checkerKind
        window = LookupWindow(speed: configuration.speed)
    }

    var isIdle: Bool { runs.isEmpty }

    subscript(name: String) -> Run? { runs[name] }

    func hasRun(for lease: String) -> Bool { runs.values.contains { $0.leases.contains(lease) } }

    // MARK: The next run

    /// The run that may begin now. If one must wait, the volunteer wakes for it.
    ///
    /// - Parameters:
    ///   - longestList: the most pages that any list has left.
    ///   - expectsLease: whether a lease is on its way, which may fill a request.
    func next(from choice: RunChoice, longestList: Int, expectsLease: Bool, in agenda: inout Agenda) -> RunPlan? {
        switch kind {
        case .program: nextOfProgram(from: choice, in: &agenda)
        case .sequential(let platform):
            isIdle && agenda.isDue(checker.restUntil) ? choice.firstRequest(to: platform) : nil
        case .concurrent(let platform):
            nextAtPace(of: platform, from: choice, longestList: longestList, expectsLease: expectsLease, in: &agenda)
        }
    }

    private func nextOfProgram(from choice: RunChoice, in agenda: inout Agenda) -> RunPlan? {
        let failed = checker.failedRuns
        // A trial has few tries, so each waits for the outcome of the one before.
        guard runs.count < (failed.failureOfTrial == nil ? configuration.workers : 1) else { return nil }
        let now = agenda.now
        if let control = failed.dueControl, runs[ControlLookUp.run] == nil {
            guard choice.available > 0, agenda.isDue(max(checker.restUntil, window.nextMoment(now: now))) else {
                return nil
            }
            return RunPlan([(ControlLookUp.run, control.user)])
        }

        let pauseEnd = failed.nextRunAt(secondsPerLookUp: window.seconds / Double(window.capacity))
        for lease in order(of: choice.leases) where now < lease.deadline && runs[lease.id] == nil {
            // Lists that cannot be reported would soon pause all runs.
            guard !lease.isCutOff || !lease.hasLists else { continue }
            guard let start = lease.nextRun(of: checker), agenda.isDue(max(start, pauseEnd, checker.restUntil)) else {
                continue
            }
            let wanted = min(lease.sizeOfNextRun, checker.largestRun, choice.available)
            let count = min(wanted, window.available(now: now))
            let isWorthStarting = count > 0 && !window.opensSoon(now: now)
            if count == wanted || isWorthStarting { return RunPlan(first: count, of: lease) }

            // Later leases wait too. Otherwise small leases could starve a large one.
            agenda.wake(at: window.nextOpening(now: now))
            break
        }
        return nil
    }

    /// After a failure, the leases that are most likely to give a result come first. Those in which every user has failed
    /// take turns, because one of them may have failed only in an outage.
    private func order(of leases: [HeldLease]) -> [HeldLease] {
        guard checker.failedRuns.count > 0 else { return leases }
        func rank(_ lease: HeldLease) -> (failedUsers: Int, dueAt: Double) {
            (lease.hasOnlySuspects ? .max : lease.suspects.failuresAlone.count, lease.nextRun(of: checker) ?? .infinity)
        }
        return leases.sorted { rank($0) < rank($1) }
    }

    private var spacing: Double { configuration.requestsPerSecond.map { 1 / $0 } ?? 0 }

    /// A run starts only when its turn has come, so the most pressing one gets it. A list that has begun goes first,
    /// because its pages follow each other. Then come batches of profiles, and last a new list, the longest first.
    private func nextAtPace(
        of platform: PlatformTerms, from choice: RunChoice, longestList: Int, expectsLease: Bool,
        in agenda: inout Agenda
    ) -> RunPlan? {
        // After a failure, one request finds out whether the platform is back.
        let most = checker.failures > 0 ? 1 : platform.requestsInFlight
        guard runs.count < most, agenda.isDue(max(checker.restUntil, nextTurn - spacing)) else { return nil }

        // The longest list may be one turn early: a wait before each of its pages would add up.
        let lists = choice.longestLists(on: platform, in: &agenda)
        let isLongest = lists.begun.map { $0.remaining / platform.usersPerPage + 2 >= longestList } ?? false
        guard isLongest || agenda.isDue(nextTurn) else { return nil }

        return lists.begun?.plan ?? choice.profiles(
            on: platform, isAlone: configuration.isAlone, mustBeFull: expectsLease)
            ?? (awaitsSizes(of: choice.leases) ? nil : lists.new?.plan)
    }

    /// Alone, it learns the sizes before it chooses a list, since the longest may decide the time of the whole job.
    private func awaitsSizes(of leases: [HeldLease]) -> Bool {
        configuration.isAlone
            && runs.values.contains { run in
                run.pageCharge == nil && leases.contains { $0.hasLists && run.leases.contains($0.id) }
            }
    }

    // MARK: A run's life

    /// Returns the run's name.
    mutating func begin(_ plan: RunPlan, now: Double) -> String {
        let leases: [String] = plan.users.reduce(into: []) { if $0.last != $1.lease { $0.append($1.lease) } }
        var (name, number) = (leases[0], 1)
        while runs[name] != nil {
            number += 1
            name = "\(leases[0]) \(number)"
        }
        runs[name] = Run(
            users: plan.users, leases: leases, pageCharge: plan.page == nil ? nil : plan.charge, startedAt: now,
            earlierFailures: checker.failures, workedAt: checker.workedAt)
        checker.noteRun(isControl: name == ControlLookUp.run, now: now)
        if name == ControlLookUp.run { runs[name]?.cancelAt = now + Limits.controlSeconds }

        switch kind {
        case .program: window.take(plan.charge, now: now)
        case .sequential: break
        case .concurrent: nextTurn = max(nextTurn, now - Limits.caughtUpRequests * spacing) + spacing
        }
        hasChanged = true
        return name
    }

    /// The lease of a user that a run has answered.
    mutating func takeLease(of screenName: String, from name: String) -> String {
        if case .program = kind { return name }
        let folded = screenName.lowercased()
        let place = runs[name]?.users.firstIndex { $0.user.screenName.lowercased() == folded }
        return place.flatMap { runs[name]?.users.remove(at: $0).lease } ?? runs[name]?.leases.first ?? name
    }

    /// Returns what was counted in advance for a page that has arrived.
    mutating func settlePage(of name: String) -> Int? {
        guard let charge = runs[name]?.pageCharge else { return nil }
        runs[name]?.pageCharge = 0
        hasChanged = true
        return charge
    }

    /// A program that has answered all its users has some time to end.
    mutating func noteLastResult(for lease: String, now: Double) {
        if case .program = kind { runs[lease]?.cancelAt = now + Limits.checkerExitSeconds }
    }

    mutating func cancelOverdue(in agenda: inout Agenda) {
        for name in runs.keys.filter({ agenda.isDue(runs[$0]?.cancelAt) }).sorted() { cancel(name, in: &agenda) }
    }

    /// - Parameter evenIfShared: whether to cancel also those that another lease waits for.
    mutating func cancelRuns(of lease: String, evenIfShared: Bool, in agenda: inout Agenda) {
        let cancelled = runs.filter { _, run in
            run.leases.contains(lease) && (evenIfShared || run.users.allSatisfy { $0.lease == lease })
        }
        for name in cancelled.keys.sorted() { cancel(name, in: &agenda) }
    }

    private mutating func cancel(_ name: String, in agenda: inout Agenda) {
        runs[name]?.cancelAt = nil
        // A request that is paid for may finish: it has its own deadline, and its results are kept.
        if !configuration.isPaying { agenda.emit(.abandon(run: name)) }
    }

    mutating func end(_ name: String) -> Run? {
        if configuration.platform != nil { hasChanged = true }
        return runs.removeValue(forKey: name)
    }

    /// Takes back what a program's run has not done.
    mutating func postpone(_ run: Run, unused: Int) {
        window.refund(unused, takenAt: run.startedAt)
        if run.leases == [ControlLookUp.run] { checker.postponeControl() }
        hasChanged = true
    }

    // MARK: The checker's health

    /// Runs that fail together count as one failure.
    func isFirstToFail(_ run: Run) -> Bool { checker.failures <= run.earlierFailures }

    mutating func noteSuccess(of name: String, control: ControlLookUp? = nil, now: Double) {
        checker.succeeded(inRunOf: runs[name]?.startedAt ?? now, control: control)
    }

    mutating func takeControlResult(_ result: CheckResult, now: Double) {
        guard checker.failedRuns.controlUnderWay?.isAnswered(by: result) == true else { return }
        checker.endControl(hasPassed: true, now: now)
        noteLastResult(for: ControlLookUp.run, now: now)
    }

    mutating func failControl(now: Double) { checker.endControl(hasPassed: false, now: now) }
    mutating func noteFailedRun(_ reason: String, on user: UserReference?, isForLists: Bool, now: Double) {
        checker.noteFailedRun(reason, on: user, isForLists: isForLists, now: now)
    }
    mutating func noteHang() { checker.noteHang() }
    mutating func noteChargedFailure() { checker.noteChargedFailure() }
    mutating func backOff(now: Double) { checker.backOff(now: now) }
    mutating func rest(_ seconds: Double, now: Double) { checker.rest(seconds, now: now) }

    /// Whether a checker that has just failed is broken. Only one on trial can be: if it has used up its tries, or at
    /// once if a retry would have to wait for the platform's limit.
    func isCheckerBroken(now: Double) -> Bool {
        let mustWait = isIdle && window.nextMoment(now: now) >= now + Limits.shownWaitSeconds
        return checker.hasFailedTrial || (mustWait && !checker.hasWorked)
    }

    // MARK: Saved work

    mutating func takeChanges() -> Bool { exchange(&hasChanged, with: false) }

    func save(into work: inout SavedWork, now: Double) {
        if case .program = kind { work.lookups = window.recent(now: now) }
    }

    mutating func restore(now: Double) {
        if case .program = kind { window.restore(configuration.saved.lookups, now: now) }
    }
}
