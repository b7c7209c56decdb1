import Values

/// A volunteer's state machine, without I/O. Its inputs are the time, call outcomes and checker results. Its outputs
/// are calls to make, users to check and wake-up times.
///
/// Each part in the folder `Parts` owns its state. A step that involves several parts is a method of this type, here or in
/// the folder `Steps`.
///
/// Times are monotonic seconds since 1970. Deadlines are corrected by the offset of the node's clock, which every
/// answer shows.
package struct Volunteer: Sendable {
    enum Phase: Sendable {
        case registering
        /// Listing the leases that the client already holds.
        case listingLeases
        case working
        /// Sending the remaining results, at most until `until`.
        case stopping(until: Double, VolunteerOutcome)
        case finished
    }

    let configuration: VolunteerConfiguration
    var phase: Phase = .registering
    var registration: Retry = Retry()
    /// Whether it is recovering from a `401`. Another `401` right after registering is fatal.
    var isRegisteringAgain: Bool = false
    /// Since when something other than a node has answered each registration.
    var proxyAnswersSince: Double?

    var agenda: Agenda
    var services: ServiceRotation
    var requests: LeaseRequests
    var leases: HeldLeases
    var runs: RunSchedule
    var spending: Spending
    var waits: WaitNotices
    var listRefusal: ListRefusal = ListRefusal()
    /// Without `checked`, which `spending` counts.
    var counters: VolunteerTotals = VolunteerTotals()

    package init(_ configuration: VolunteerConfiguration) {
        precondition((1...Limits.workers).contains(configuration.workers), "the number of workers is out of range")
        self.configuration = configuration
        agenda = Agenda(seed: configuration.seed)
        services = ServiceRotation(configuration)
        requests = LeaseRequests(keyPrefix: configuration.keyPrefix)
        leases = HeldLeases(configuration)
        runs = RunSchedule(configuration)
        spending = Spending(configuration)
        waits = WaitNotices(configuration)
    }

    package var totals: VolunteerTotals {
        var totals = counters
        totals.checked = spending.lookUps
        return totals
    }

    /// Whether the runs for lists must wait, because the cluster has not confirmed enough of their results.
    package var pausesLists: Bool {
        leases.all.reduce(0) { $1.isCutOff && !$1.isInRun ? $0 : $0 + $1.backlog } >= Limits.unreportedListedUsers
    }

    var isWorking: Bool { if case .working = phase { true } else { false } }
    var isStopping: Bool { if case .stopping = phase { true } else { false } }
    private var isFinished: Bool { if case .finished = phase { true } else { false } }

    /// Handles one input and returns its effects in order.
    package mutating func handle(_ input: VolunteerInput, now: Double) -> [VolunteerEffect] {
        guard !isFinished else { return [] }
        if agenda.advance(to: now) { leases.noteWaking(at: now) }
        take(input)
        leases.announceLosses(in: &agenda)

        // One step can make an earlier one possible.
        var effectsBefore: Int
        repeat {
            effectsBefore = agenda.effectCount
            agenda.beginRound()
            takeDueSteps()
        } while agenda.effectCount > effectsBefore && !isFinished
        if !isFinished { agenda.setTimer() }

        // The work is saved before any look-up starts.
        guard let work = changedWork() else { return agenda.takeEffects() }
        return [.save(work)] + agenda.takeEffects()
    }

    private mutating func take(_ input: VolunteerInput) {
        switch input {
        case .start:
            runs.restore(now: agenda.now)
            spending.restore(now: agenda.now)
        case .wake: agenda.noteEndOfTimer()
        case .answer(let id, let answer, let nodeTime):
            if let nodeTime { leases.follow(nodeTime, now: agenda.now) }
            if let call = agenda.takeCall(id) { take(answer, to: call) }
        case .found(let run, let result): take(result, for: runs.takeLease(of: result.screenName, from: run))
        case .step(let run, let step, let name): take(step, of: name, in: run)
        case .runEnded(let run, let failure): endRun(run, failure: failure)
        case .remark(let run, let text): remark(.checkerRemark(text), on: runs[run]?.leases.first ?? run)
        case .skipped(let run, let name): skip(name, of: runs.takeLease(of: name, from: run))
        case .rateLimited(let seconds): pauseForRateLimit(seconds: seconds)
        case .platformFailed(let run, let failure): endPlatformRun(run, failure: failure)
        case .platformUnreachable(let reason): stop(.failed(reason))
        case .stop: stop(.stopped)
        }
    }

    private mutating func takeDueSteps() {
        spending.watch(in: &agenda)
        leases.watchContact(in: &agenda)
        watchRuns()
        counters.outlook.survey(leases.all, usersPerPage: configuration.platform?.usersPerPage ?? 1)
        // The listing fails for as long as one lease is in a lost shard.
        if case .listingLeases = phase, leases.isListingStuck(in: &agenda) { phase = .working }

        switch phase {
        case .registering:
            registration.sendIfDue(.register, in: &agenda)
            startRuns()
        case .listingLeases:
            services.listIfDue(in: &agenda)
            if !services.names.isEmpty { leases.list(in: &agenda) }
            startRuns()
        case .working:
            startRuns()
            enforceLimits()
            guard !isFinished else { return }
            leases.report(in: &agenda)
            services.listIfDue(in: &agenda)
            leases.renew(in: &agenda)
            leases.askForSaved(in: &agenda)
            askForLeases()
            leases.listAgainIfDue(in: &agenda)
            if let reason = requests.finalRefusal, leases.isEmpty { finish(.failed(reason)) }
        case .stopping(let until, let outcome):
            leases.report(stoppingAt: until, in: &agenda)
            let isDelivered = leases.isEmpty && !requests.mayBringLease
            if isDelivered || agenda.isDue(until) { finish(outcome) }
        case .finished: break
        }
    }

    /// What the next start needs, if that has changed.
    private mutating func changedWork() -> SavedWork? {
        let (ofLeases, ofSpending, ofRuns) = (leases.takeChanges(), spending.takeChanges(), runs.takeChanges())
        // Free pages are saved only before they are reported, since saving takes more time than all else that a page needs.
        let savesEachRun = spending.savesLookUps || !runs.kind.isConcurrent
        guard ofLeases || ofSpending || (ofRuns && savesEachRun) else { return nil }

        var work = configuration.saved
        leases.save(into: &work)
        spending.save(into: &work)
        runs.save(into: &work, now: agenda.now)
        return work
    }

    // MARK: The end

    /// Cancels unpaid checks, reports the results and gives back the remaining users.
    mutating func stop(_ outcome: VolunteerOutcome) {
        switch phase {
        case .stopping(let until, let first):
            // A second signal stops at once, unless it is a duplicate, as when a process group is signalled.
            if agenda.now >= until - Limits.stopSeconds + Limits.secondStopSeconds { finish(first) }
        case .finished: break
        case .registering, .listingLeases, .working:
            phase = .stopping(until: agenda.now + Limits.stopSeconds, outcome)
            for lease in leases.all { cancelRuns(of: lease.id) }
        }
    }

    mutating func finish(_ outcome: VolunteerOutcome) {
        leases.announceLosses(atOnce: true, in: &agenda)
        if outcome != listRefusal.reason.map(VolunteerOutcome.failed) { listRefusal.announce(in: &agenda) }
        phase = .finished
        agenda.emit(.finished(outcome))
    }
}
