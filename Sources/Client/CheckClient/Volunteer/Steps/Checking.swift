/// How a volunteer starts its checker, takes the results, and deals with a program that fails.
extension Volunteer {
    /// Starts runs as far as the workers and the limits allow.
    mutating func startRuns() {
        while let plan = nextRun() { start(plan) }
        if runs.isIdle, leases.all.contains(where: { !$0.waiting.isEmpty }) {
            waits.announceWait(for: runs.window, in: &agenda)
        }
    }

    private mutating func nextRun() -> RunPlan? {
        let expectsLease = runs.kind.isConcurrent && isWorking && (requests.awaitsPromptAnswer || wantsLeases())
        let choice = RunChoice(leases: leases.all, available: spending.available(now: agenda.now), now: agenda.now)
        return runs.next(from: choice, longestList: counters.outlook.longest, expectsLease: expectsLease, in: &agenda)
    }

    private mutating func start(_ plan: RunPlan) {
        spending.charge(plan.charge, now: agenda.now)
        for (lease, user) in plan.users { leases.change(lease) { $0.begin(user, now: agenda.now) } }
        let name = runs.begin(plan, now: agenda.now)
        waits.end(.window, .dailyLimit)

        let users = plan.users.map { $0.user }
        let control = name == ControlLookUp.run ? runs.checker.failedRuns.control : nil
        if let service = control?.listService ?? leases[plan.users[0].lease]?.listService {
            agenda.emit(.list(run: name, ListJob(service: service, users: users, page: plan.page)))
        } else {
            agenda.emit(.check(run: name, users))
        }
    }

    mutating func take(_ found: CheckResult, for lease: String) {
        guard lease != ControlLookUp.run else { return runs.takeControlResult(found, now: agenda.now) }

        let control = leases[lease].flatMap { ControlLookUp(repeating: found, in: $0) }
        var result = found
        if let profile = found.profile { result.profile = leases[lease]?.wanted(profile, of: found.screenName) }
        spending.keep(result, now: agenda.now)
        guard !isStopping || configuration.isPaying else { return }

        switch leases.change(lease, { $0.take(result, in: &agenda) }) {
        case .ignored, nil: break
        case .refused(let notice): remark(notice, on: lease)
        case .taken(let isPaged):
            // A checker that always crashes in the middle of a list does not work.
            if result.isFinal { runs.noteSuccess(of: lease, control: control, now: agenda.now) }
            // A list that is never begun costs no page.
            if result.list != nil, !isPaged { counters.outlook.lists += 1 }
            if leases[lease]?.beingChecked.isEmpty == true { runs.noteLastResult(for: lease, now: agenda.now) }
        }
    }

    mutating func remark(_ notice: VolunteerNotice, on lease: String) {
        leases.change(lease) { $0.remark(notice, in: &agenda) }
    }

    /// Cancels the runs of a lease, except those that another lease still waits for.
    mutating func cancelRuns(of lease: String) { runs.cancelRuns(of: lease, evenIfShared: isStopping, in: &agenda) }

    /// Ends a program's run for a stranded lease, if another lease or a limit waits for that. The run may be paused or
    /// hang, and such a lease never reaches its time limit. Its users are tried again if the cluster answers.
    mutating func freeWorker(from id: String) {
        guard case .program = runs.kind, let run = runs[id], let lease = leases[id] else { return }
        let isAwaited =
            leases.all.contains { !$0.isCutOff && !$0.isChecked } || spending.available(now: agenda.now) == 0
        guard lease.isInRun, lease.isStranded(now: agenda.now), isAwaited else { return }

        let left = takeBackUsers(of: run, in: id)
        leases.change(id) { $0.retry(left, first: true) }
        cancelRuns(of: id)
    }

    // MARK: The end of a run

    mutating func endRun(_ name: String, failure: String?) {
        switch runs.kind {
        case .program: endProgramRun(of: name, failure: failure)
        case .sequential, .concurrent: endPlatformRun(name, failure: failure.map { .temporary($0, mayBeCharged: true) })
        }
    }

    private mutating func endProgramRun(of id: String, failure: String?) {
        guard let run = runs.end(id), !isStopping else { return }
        guard id != ControlLookUp.run else { return endControl(failure: failure ?? "it gave no result") }
        guard let lease = leases[id], lease.isInRun else {
            if let failure { agenda.say(.checkerFailed(failure)) }
            return
        }

        let left = takeBackUsers(of: run, in: id)
        // The beginning of a list does not end a trial.
        let hasDoneNothing = !left.isEmpty && !(lease.isProductive && runs.checker.hasWorked)
        if let failure = failure ?? (hasDoneNothing ? "it ended without a single result" : nil) {
            retry(left, of: run, in: id, after: failure)
        } else if !left.isEmpty {
            for user in left { leases.change(id) { $0.setAside(user.screenName) } }
            agenda.say(.unanswered(users: left.count))
        }
    }

    /// Ends a run that a server has told to wait. It is no failure, and its remaining users count toward no limit.
    mutating func postponeRun(of id: String, by seconds: Double) {
        guard let run = runs.end(id), !isStopping else { return }
        let left: [UserReference] = takeBackUsers(of: run, in: id)
        leases.change(id) { $0.retry(left, first: true) }
        let unused: Int = id == ControlLookUp.run ? 1 : left.count
        spending.refund(unused)
        runs.postpone(run, unused: unused)
        pauseForRateLimit(seconds: seconds)
    }

    private mutating func endControl(failure: String) {
        guard let unanswered = runs.checker.failedRuns.controlUnderWay else { return }
        counters.crashes += 1
        runs.failControl(now: agenda.now)
        agenda.say(.checkerFailed("\(failure), also on the control account \(unanswered.user.screenName)"))
        guard !runs.isCheckerBroken(now: agenda.now) else { return stop(Self.brokenChecker(failure)) }

        let checker = runs.checker
        if checker.restUntil >= agenda.now + Limits.shownWaitSeconds {
            agenda.say(
                .resting(failures: checker.failedRuns.count, seconds: (checker.restUntil - agenda.now).rounded()))
        }
        for lease in leases.all where checker.seemsDown && !lease.isInRun { giveUp(lease.id) }
    }

    /// Returns the users that a program has not answered, in their order.
    private mutating func takeBackUsers(of run: RunSchedule.Run, in id: String) -> [UserReference] {
        leases.change(id) { lease in
            lease.restartLists()
            lease.endRun()
            return lease.takeBack(run.names(in: id))
        } ?? []
    }

    /// They are tried last, because one of them may be the cause.
    private mutating func retry(_ users: [UserReference], of run: RunSchedule.Run, in id: String, after failure: String)
    {
        counters.crashes += 1
        let record = leases.change(id) { $0.noteFailure(leaving: users, of: run, now: agenda.now) } ?? nil
        // A result that has come during this run does not make its failure the user's fault.
        let isLastAttempt = record.map { $0.nextAttempt(workedAt: run.workedAt) == nil } ?? false
        if let record, isLastAttempt, !runs.checker.failedRuns.suggestsOutage {
            giveBack(users[0], of: id, after: failure, isInDoubt: record.isInDoubt(workedAt: run.workedAt))
        } else {
            leases.change(id) { $0.retry(users) }
            let isRepeated = record.map { $0.count > 1 } ?? false
            agenda.say(.checkerFailed(isRepeated ? "\(failure), again on \(users[0].screenName)" : failure))
        }

        runs.noteFailedRun(failure, on: users.first, isForLists: leases[id]?.hasLists == true, now: agenda.now)
        guard !runs.isCheckerBroken(now: agenda.now) else { return stop(Self.brokenChecker(failure)) }
        makeRoom(after: failure)
    }

    /// Gives back the oldest lease if failing users fill the cap. Only other users can show whether the checker works.
    private mutating func makeRoom(after failure: String) {
        let checker = runs.checker
        let held = leases.withoutStranded(now: agenda.now)
        guard leases.all.count >= requests.cap, held.allSatisfy({ $0.isUnpromising(for: checker) }),
            checker.failedRuns.mayMakeRoom(now: agenda.now), let oldest = held.first(where: { !$0.isInRun })
        else { return }

        for user in oldest.waiting where oldest.suspects.failuresAlone[user] != nil {
            giveBack(user, of: oldest.id, after: failure, isInDoubt: true)
        }
        giveUp(oldest.id)
    }

    private mutating func giveBack(_ user: UserReference, of lease: String, after failure: String, isInDoubt: Bool) {
        let name = user.screenName
        leases.change(lease) { $0.giveUp(on: name) }
        agenda.say(isInDoubt ? .givenBackInDoubt(screenName: name, failure) : .failsOn(screenName: name, failure))
    }

    /// Ends a trial for which the cluster has no further user, unless a control permits it to wait for some. A failure on
    /// a single user is too little evidence.
    mutating func stopIfTrialIsOver() {
        let failed = runs.checker.failedRuns
        guard let failure = failed.failureOfTrial, !failed.mayWaitForAccounts,
            leases.all.allSatisfy(\.hasOnlySuspects), leases.all.reduce(0, { $0 + $1.unchecked }) > 1
        else { return }
        stop(Self.brokenChecker(failure))
    }

    static func brokenChecker(_ failure: String) -> VolunteerOutcome {
        .failed("the checker does not give a single result: \(failure); try it by hand on one user")
    }

    // MARK: Runs that do not end

    /// Cancels runs that hang, and stops the work on leases that cannot be renewed any more.
    mutating func watchRuns() {
        let silence = "it does not answer"
        runs.cancelOverdue(in: &agenda)
        for lease in leases.all where !isStopping {
            // The other leases get its turns from then on.
            agenda.wake(at: lease.deadline)
            if agenda.isDue(lease.endsAt) {
                agenda.say(.leaseOver(users: lease.unchecked))
                giveUp(lease.id)
                guard lease.isInRun else { continue }
            } else if case .program = runs.kind, let run = runs[lease.id], agenda.isDue(lease.hangsAt) {
                if lease.isProductive { skipCause(ofHanging: run, in: lease.id, silence) } else { giveUp(lease.id) }
            } else {
                continue
            }
            counters.crashes += 1
            runs.noteHang()
            if runs.isCheckerBroken(now: agenda.now) { stop(Self.brokenChecker(silence)) }
        }
    }

    private mutating func skipCause(ofHanging run: RunSchedule.Run, in id: String, _ failure: String) {
        let left = takeBackUsers(of: run, in: id)
        let cause = run.unreached(among: left).first ?? left.first
        leases.change(id) { lease in
            lease.noteHang()
            lease.retry(left.filter { $0 != cause })
        }
        if let cause { giveBack(cause, of: id, after: failure, isInDoubt: true) }
        cancelRuns(of: id)
    }
}
