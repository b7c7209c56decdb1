import Values

extension Volunteer {
    /// Starts checker runs as far as the workers and the platform's limit allow. A lease past its deadline is skipped
    /// until it is renewed, because its users may belong to another client by now.
    mutating func checkLeases(now: Double) {
        if let platform = concurrentPlatform { return startConcurrentRuns(platform, now: now) }
        if let platform = configuration.platform { return startSingleRun(platform, now: now) }
        for place in leases.indices {
            let lease = leases[place]
            guard case .none(let notBefore) = lease.run, now < lease.deadline,
                !lease.waiting.isEmpty, !lease.releasing, runs[lease.id] == nil, runs.count < configuration.workers,
                isDue(max(notBefore, checker.restUntil), now: now)
            else { continue }
            let wanted = min(
                lease.suspects.sizeOfNextRun(from: lease.waiting), checker.largestRun, budget.available(now: now))
            guard wanted > 0 else { break }
            let count = min(wanted, window.available(now: now))
            // Later leases wait too. Otherwise small leases could starve a large one.
            guard count == wanted || (count > 0 && !window.opensSoon(now: now)) else {
                wake(at: window.nextOpening(now: now), now: now)
                break
            }
            window.take(count, now: now)
            startRun(of: lease.waiting.prefix(count).map { (place, $0) }, now: now)
        }
        if runs.isEmpty, window.available(now: now) == 0, leases.contains(where: { !$0.waiting.isEmpty }) {
            announceWindowWait(now: now)
        }
    }

    /// Hands waiting users of one service to the checker.
    ///
    /// - Parameters:
    ///   - users: each with the position of its lease.
    ///   - pageCharge: for a page, the look-ups that are counted for it in advance.
    mutating func startRun(
        of users: [(place: Int, user: UserReference)], page: ListJob.Page? = nil, pageCharge: Int? = nil, now: Double
    ) {
        guard let first = users.first.map({ leases[$0.place] }) else { return }
        budget.take(pageCharge ?? users.count, now: now)
        totals.checked += pageCharge ?? users.count
        for (place, user) in users {
            if leases[place].waiting.first == user {
                leases[place].waiting.removeFirst()
            } else {
                leases[place].waiting.removeAll { $0 == user }
            }
            leases[place].beingChecked[user.screenName.lowercased()] = user
            leases[place].run = .underWay(silentSince: now, isProductive: false)
        }
        var (name, number): (String, Int) = (first.id, 1)
        while runs[name] != nil { (name, number) = ("\(first.id) \(number + 1)", number + 1) }
        runs[name] = .infinity
        if configuration.platform != nil {
            platformRuns[name] = PlatformRun(
                users.map { (leases[$0.place].id, $0.user) }, pageCharge: pageCharge, at: now, after: checker.failures)
        } else {
            programRuns[name] = (users.map(\.user), checker.failures)
        }
        announcedWaits.subtract([.window, .dailyLimit])
        noteRequest()
        if let service = first.listService {
            effects.append(.list(run: name, ListJob(service: service, users: users.map(\.user), page: page)))
        } else {
            effects.append(.check(run: name, users.map(\.user)))
        }
    }

    mutating func handle(_ result: CheckResult, of lease: String, now: Double) {
        var result: CheckResult = result
        if let profile = result.profile {
            result.profile = leases.first { $0.id == lease }?.wanted(profile, of: result.screenName)
        }
        if isPaying, result.list == nil { paid.add(result, at: now) }
        if case .stopping = phase, !isPaying { return }
        guard let place = leases.firstIndex(where: { $0.id == lease }), leases[place].isInRun else { return }
        let folded = result.screenName.lowercased()
        guard let user = leases[place].beingChecked[folded] else {
            if !leases[place].endedLists.contains(folded) {
                remark(.notAsked(screenName: result.screenName), on: lease)
            }
            return
        }
        guard leases[place].hasLists == (result.list != nil) else {
            let fields =
                leases[place].hasLists ? "related or outcome, not verdict" : "a verdict; for lists give --service"
            return remark(.checkerRemark("a result for \(leases[place].service) needs \(fields)"), on: lease)
        }
        // A checker that always crashes in the middle of a list does not work.
        if result.isFinal { checker.succeeded() }
        // A list that is never begun costs no page.
        if leases[place].hasLists, leases[place].lists[user.screenName]?.position == nil { totals.outlook.lists += 1 }
        result.screenName = user.screenName
        if let service = leases[place].listService {
            if !leases[place].addList(result, maxConnections: service.maxConnections, now: now) {
                say(.listGivenBack(screenName: user.screenName, "the checker's parts are not numbered 0, 1, 2, ..."))
            }
        } else {
            leases[place].beingChecked[folded] = nil
            leases[place].rows.append(HeldLease.Row(result: result, since: now))
        }
        if leases[place].beingChecked.isEmpty, configuration.platform == nil {
            runs[lease] = now + Limits.checkerExitSeconds
        }
        leases[place].run = .underWay(silentSince: now, isProductive: true)
    }

    /// Shows only the first remarks per lease. A checker that logs to standard output would cause one per user.
    mutating func remark(_ notice: VolunteerNotice, on lease: String) {
        change(lease) { lease, _ in lease.remarks += 1 }
        guard let remarks = leases.first(where: { $0.id == lease })?.remarks else { return }
        if remarks <= Limits.shownRemarks { say(notice) }
        if remarks == Limits.shownRemarks + 1 { say(.moreRemarks) }
    }

    /// Handles the end of a run. After a failure its unanswered users are retried last, because one of them may be the
    /// cause.
    mutating func endRun(of lease: String, failure: String?, now: Double) {
        guard configuration.platform == nil else {
            return endPlatformRun(lease, failure: failure.map { .temporary($0, mayBeCharged: true) }, now: now)
        }
        guard runs.removeValue(forKey: lease) != nil, let run = programRuns.removeValue(forKey: lease) else { return }
        if case .stopping = phase { return }
        guard let place = leases.firstIndex(where: { $0.id == lease }),
            case .underWay(_, let isProductive) = leases[place].run
        else {
            if let failure { say(.checkerFailed(failure)) }
            return
        }
        let left = run.users.filter { leases[place].beingChecked[$0.screenName.lowercased()] != nil }
        leases[place].lists = leases[place].lists.mapValues { ListProgress(nextPart: $0.nextPart) }
        leases[place].beingChecked = [:]
        leases[place].run = .none(notBefore: now)
        if let failure = failure ?? (isProductive || left.isEmpty ? nil : "it ended without a single result") {
            totals.crashes += 1
            let failuresAlone = leases[place].suspects.noteFailure(leaving: left, of: run.users.count)
            if failuresAlone >= Limits.checkerFailures { return blame(left[0], at: place, for: failure) }

            leases[place].waiting += left
            say(.checkerFailed(failure))
            // Runs that fail together, or on the same user, say no more about the checker than one of them.
            if failuresAlone <= 1, checker.failures <= run.earlierFailures {
                let isSearching = leases[place].waiting.first.map(leases[place].suspects.awaitsOwnRun) == true
                checkerFailed(failure, isSearching: isSearching, now: now)
            }
            let isRepeated = failuresAlone > 1
            leases[place].run = .none(
                notBefore: now + (isRepeated ? Limits.retrySeconds.later : Limits.retrySeconds.first))
            if checker.failures >= Limits.checkerFailuresBeforeRelease { giveUp(at: place) }
        } else if !left.isEmpty {
            leases[place].unanswered += left.count
            leases[place].unanswerable += left.map(\.screenName)
            say(.unanswered(users: left.count))
        }
    }

    /// Cancels hung runs and stops work on expiring leases. Their results are reported and the other users given back.
    mutating func watchLeases(now: Double) {
        wake(at: budget.nextIncrease(now: now), now: now)
        for (lease, end) in runs.filter(\.value.isFinite).sorted(by: <) where isDue(end, now: now) {
            abandonRun(of: lease)
        }
        for place in leases.indices {
            if case .stopping = phase { return }
            let lease = leases[place]
            wake(at: lease.deadline, now: now)
            if isDue(lease.endsAt, now: now) {
                say(.leaseOver(users: lease.unchecked))
                giveUp(at: place)
                guard lease.isInRun else { continue }
            } else if let run = programRuns[lease.id], isDue(lease.hangsAt, now: now) {
                let left = run.users.filter { lease.beingChecked[$0.screenName.lowercased()] != nil }
                leases[place].beingChecked = [:]
                leases[place].waiting += left.dropFirst()
                leases[place].run = .none(notBefore: now)
                if let first = left.first { blame(first, at: place, for: "it does not answer") }
                abandonRun(of: lease.id)
            } else {
                continue
            }
            totals.crashes += 1
            checkerFailed("it does not answer", now: now)
        }
    }

    private mutating func blame(_ user: UserReference, at place: Int, for failure: String) {
        leases[place].forgetList(of: user.screenName)
        leases[place].unanswered += 1
        leases[place].unanswerable.append(user.screenName)
        say(.failsOn(screenName: user.screenName, failure))
    }

    /// Ends work on a lease: its next report gives back what has no result.
    mutating func giveUp(at place: Int) {
        leases[place].unanswered += leases[place].unchecked
        leases[place].beingChecked = [:]
        leases[place].waiting = []
        for name in leases[place].lists.keys { leases[place].forgetList(of: name) }
        leases[place].run = .none(notBefore: .infinity)
        abandonRun(of: leases[place].id)
    }

    /// Counts a failure.
    ///
    /// Repeated failures may be caused by one user or by the platform, so the volunteer backs off.
    /// If the checker has never worked, the volunteer stops instead. It stops at once if a retry would have to
    /// wait for the platform's limit.
    private mutating func checkerFailed(_ failure: String, isSearching: Bool = false, now: Double) {
        checker.failed()
        let isLastTry =
            !checker.hasWorked && runs.isEmpty && window.nextMoment(now: now) >= now + Limits.shownWaitSeconds
        guard checker.failures >= Limits.checkerFailures || isLastTry else { return }
        if checker.hasWorked {
            let rest = checker.restAfterFailures(now: now)
            say(.resting(failures: checker.failures, seconds: rest))
        } else if isLastTry || !isSearching {
            stop(.failed("the checker does not give a single result: \(failure); try it by hand on one user"), now: now)
        }
    }

    /// Cancels the runs of a lease, except those that another lease still waits for.
    mutating func abandonRun(of lease: String) {
        let isStopping: Bool = isStopping
        let shared: [String] = platformRuns.filter { _, run in
            run.leases.contains(lease) && (isStopping || run.users.allSatisfy { $0.lease == lease })
        }.keys.sorted()
        for name in configuration.platform == nil ? [lease] : shared where runs[name] != nil {
            runs[name] = .infinity
            // A request that is paid for may finish: it has its own deadline, and its results are kept.
            if !isPaying { effects.append(.abandon(run: name)) }
        }
    }
}

/// The checker's recent results and failures. They decide how many users it gets, and when.
struct CheckerHealth: Sendable {
    /// Failures since its last result.
    private(set) var failures = 0
    /// Those among them that may have cost money.
    var chargedFailures = 0
    /// Whether it has given any result since the program started.
    private(set) var hasWorked = false
    /// No run starts before this time.
    private(set) var restUntil = -Double.infinity
    /// Results since its last failure.
    private var results = 0

    /// The most users that one run gets. All users of a failed run count toward the platform's limit, so runs stay
    /// small until the checker has answered for a whole window of users.
    var largestRun: Int {
        switch results {
        case 0: Limits.usersOfFirstRun
        case ..<CommonLimits.lookupsPerWindow: Limits.usersOfEarlyRun
        default: .max
        }
    }

    mutating func succeeded() {
        (failures, chargedFailures, hasWorked) = (0, 0, true)
        results += 1
    }

    mutating func failed() {
        failures += 1
        results = 0
    }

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
