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
        let isControl = name == ControlLookUp.run
        if let service = isControl
            ? runs.checker.control.underWay?.listService : leases[plan.users[0].lease]?.listService
        {
            agenda.emit(.list(run: name, ListJob(service: service, users: users, page: plan.page)))
        } else {
            agenda.emit(.check(run: name, users))
        }
    }

    mutating func take(_ found: CheckResult, for lease: String) {
        guard lease != ControlLookUp.run else { return runs.takeControlResult(found, now: agenda.now) }

        let asked = leases[lease]?.beingChecked[found.screenName.lowercased()].map { account(of: $0, in: lease) }
        var result = found
        if let profile = found.profile { result.profile = leases[lease]?.wanted(profile, of: found.screenName) }
        spending.keep(result, now: agenda.now)
        guard !isStopping || configuration.isPaying else { return }

        switch leases.change(lease, { $0.take(result, in: &agenda) }) {
        case .ignored, nil: break
        case .refused(let notice): remark(notice, on: lease)
        case .taken(let isPaged):
            // A checker that always crashes in the middle of a list does not work.
            if result.isFinal { runs.noteSuccess(of: lease, on: asked, now: agenda.now) }
            // A list that is never begun costs no page.
            if result.list != nil, !isPaged { counters.outlook.lists += 1 }
            if leases[lease]?.beingChecked.isEmpty == true { runs.noteLastResult(for: lease, now: agenda.now) }
        }
    }

    private func account(of user: UserReference, in lease: String) -> ControlLookUp.Account {
        ControlLookUp.Account(user: user, listService: leases[lease]?.listService)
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
        let hasDoneNothing = !lease.isProductive && !left.isEmpty
        if let failure = failure ?? (hasDoneNothing ? "it ended without a single result" : nil) {
            retry(left, of: run, in: id, after: failure)
        } else if !left.isEmpty {
            for user in left { leases.change(id) { $0.setAside(user.screenName) } }
            agenda.say(.unanswered(users: left.count))
        }
    }

    private mutating func endControl(failure: String) {
        guard let unanswered = runs.checker.control.underWay else { return }
        counters.crashes += 1
        runs.failControl()
        agenda.say(.checkerFailed("\(failure), also on the control account \(unanswered.user.screenName)"))
        if runs.isCheckerBroken(now: agenda.now) { stop(Self.brokenChecker(failure)) }
    }

    /// Returns the users that a program has not answered, in their order.
    private mutating func takeBackUsers(of run: RunSchedule.Run, in id: String) -> [UserReference] {
        leases.change(id) { lease in
            lease.restartLists()
            lease.endRun(nextAt: agenda.now)
            return lease.takeBack(run.names(in: id))
        } ?? []
    }

    /// They are tried last, because one of them may be the cause.
    private mutating func retry(_ users: [UserReference], of run: RunSchedule.Run, in id: String, after failure: String)
    {
        counters.crashes += 1
        let record = leases.change(id) { $0.noteFailure(leaving: users, of: run, now: agenda.now) } ?? nil
        let isRepeated = record.map { $0.count > 1 } ?? false
        // Another failure on the same user says nothing new about the checker.
        let newlyFailed = isRepeated ? nil : users.first.map { account(of: $0, in: id) }
        runs.note(failure, on: newlyFailed)
        if let record, isLastAttempt(record) {
            return blame(users[0], in: id, for: failure, isInDoubt: record.isInDoubt(runs.checker))
        }

        let pause = runs.checker.retrySeconds
        leases.change(id) { lease in
            lease.retry(users)
            lease.endRun(nextAt: agenda.now + pause)
        }
        agenda.say(.checkerFailed(isRepeated ? "\(failure), again on \(users[0].screenName)" : failure))

        if runs.checker.isAtFault, !isRepeated, runs.isFirstToFail(run) { runs.countFailure(in: &agenda) }
        if runs.isCheckerBroken(now: agenda.now) { stop(Self.brokenChecker(failure)) }
        if runs.checker.seemsDown { giveUp(id) }
    }

    /// At the cap, further attempts would keep the volunteer from the other users, which alone can end a doubt.
    private func isLastAttempt(_ record: Suspects.Record) -> Bool {
        if leases.all.count >= requests.cap, record.count >= Limits.checkerFailures { return true }
        return record.nextAttempt(runs.checker) == nil
    }

    private mutating func blame(_ user: UserReference, in lease: String, for failure: String, isInDoubt: Bool = false) {
        leases.change(lease) { $0.giveUp(on: user.screenName, isInDoubt: isInDoubt) }
        agenda.say(.failsOn(screenName: user.screenName, failure))
    }

    /// How the volunteer ends if it can get no further user, and its checker has failed on all so far.
    var failedTrial: VolunteerOutcome? {
        leases.all.allSatisfy(\.hasOnlySuspects) ? runs.checker.failureOfTrial.map(Self.brokenChecker) : nil
    }

    private static func brokenChecker(_ failure: String) -> VolunteerOutcome {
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
            runs.countFailure(in: &agenda)
            if runs.isCheckerBroken(now: agenda.now) { stop(Self.brokenChecker(silence)) }
        }
    }

    private mutating func skipCause(ofHanging run: RunSchedule.Run, in id: String, _ failure: String) {
        let left = takeBackUsers(of: run, in: id)
        let cause = Suspects.unreached(left, of: run.users.map(\.user)).first ?? left.first
        leases.change(id) { lease in
            lease.noteHang()
            lease.retry(left.filter { $0 != cause })
        }
        if let cause { blame(cause, in: id, for: failure) }
        cancelRuns(of: id)
    }
}
