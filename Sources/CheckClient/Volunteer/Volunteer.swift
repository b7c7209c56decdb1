import Foundation

/// What a volunteer is told before it begins.
package struct VolunteerConfiguration: Sendable {
    /// Leases that are worked on at once.
    package var workers: Int
    /// How many times as fast as the platform allows.
    package var speed: Double
    /// The service to work for; `nil`: those of ``platform``, or else the node's default.
    package var service: String?
    /// Makes this run's idempotency keys differ from every other run's.
    package var keyPrefix: String
    /// Seeds the spread of retries.
    package var seed: UInt64
    /// What an earlier run left.
    package var saved: SavedWork
    /// The platform that the checker asks, if it is a built-in one. Its rate limit replaces ``speed``.
    package var platform: PlatformTerms?
    /// The most users to look up in this run.
    package var limit: Int?
    /// The most users to look up in any 24 hours, earlier runs included.
    package var limitPerDay: Int?

    package init(
        workers: Int = 1, speed: Double = 1, service: String? = nil, keyPrefix: String, seed: UInt64,
        saved: SavedWork = SavedWork(), platform: PlatformTerms? = nil, limit: Int? = nil, limitPerDay: Int? = nil
    ) {
        self.workers = workers
        self.speed = speed
        self.service = service
        self.keyPrefix = keyPrefix
        self.seed = seed
        self.saved = saved
        self.platform = platform
        self.limit = limit
        self.limitPerDay = limitPerDay
    }
}

/// A volunteer, sans I/O: it is given the time, how calls ended and what the checker found; it returns the calls to make,
/// the users to hand to the checker and when to wake it.
///
/// Times are seconds since 1970 of a clock that never goes back. The node's clock may differ: deadlines are moved by the
/// difference, as registering shows it.
package struct Volunteer: Sendable {
    /// What it is at.
    enum Phase: Sendable {
        /// Telling the cluster who it is.
        case registering
        /// Asking which leases it holds already.
        case recollecting
        case working
        /// Delivering what is there, until then at most.
        case stopping(until: Double, VolunteerOutcome)
        case finished
    }

    let configuration: VolunteerConfiguration
    var phase = Phase.registering
    /// In the order in which they came.
    var leases: [HeldLease] = []
    var window: LookupWindow
    var budget: LookupBudget
    var paid = PaidResults()
    var services: ServiceRotation
    /// Leases on which the checker has not ended its run, those of ended leases included, and when it is ended by force.
    var runs: [String: Double] = [:]
    /// Ids of the leases that are this process's own: what others with the same profile hold is theirs as long as they report.
    var ownLeases: Set<String>
    /// When to look whether other processes still report on theirs.
    var lookAtOthersAt: Double?
    /// Leases and look-ups are saved as they are now.
    var isWorkSaved = true

    var registration = Retry()
    var serviceListing = Retry()
    var recollection = Retry()
    var leasing = Retry()
    /// Refused as unknown since it last registered.
    var isUnknown = false
    /// The lease request that has no answer yet: repeated as it is, by its key.
    var leaseRequest: (request: LeaseRequest, key: String)?
    var leaseRequests = 0
    /// Leases that the cluster lets it hold.
    var cap = Int.max
    /// Why no more leases are asked for, if so.
    var noMoreLeases: String?
    /// Failures of the checker since its last result.
    var checkerFailures = 0
    /// Those among them that may have cost money.
    var chargedFailures = 0
    /// Its results since it last failed.
    var answers = 0
    /// It gave a result in this run of the program.
    var hasCheckerWorked = false
    /// After several failures it is given nothing before this moment.
    var restUntil = -Double.infinity

    /// The node's clock less this one's, in seconds.
    var clockOffset = 0.0
    var jitter: SplitMix64
    var calls: [CallID: VolunteerCall] = [:]
    var nextCall = 0
    var effects: [VolunteerEffect] = []
    var wakeAt: Double?
    /// What a person was told that it waits for, since it last went on.
    var toldWaits: Set<VolunteerNotice.Wait> = []

    /// What was done so far.
    package internal(set) var totals = VolunteerTotals()

    /// A volunteer that has not begun.
    package init(_ configuration: VolunteerConfiguration) {
        precondition((1...Limits.workers).contains(configuration.workers), "the command line checks the workers")
        self.configuration = configuration
        window = LookupWindow(speed: configuration.speed)
        budget = LookupBudget(perRun: configuration.limit, perDay: configuration.limitPerDay)
        services = ServiceRotation(
            names: configuration.platform == nil ? [configuration.service ?? PlatformTerms.x.builtInService] : [])
        ownLeases = Set(configuration.saved.leases)
        jitter = SplitMix64(seed: configuration.seed)
    }

    /// Takes one input and returns what it leads to, in order.
    package mutating func handle(_ input: VolunteerInput, now: Double) -> [VolunteerEffect] {
        if case .finished = phase { return [] }
        switch input {
        case .start: restore(configuration.saved, now: now)
        // It may come a moment early; then it is planned again.
        case .wake: wakeAt = nil
        case .answer(let id, let answer, let nodeTime):
            if let nodeTime { clockOffset = nodeTime.timeIntervalSince1970 - now }
            if let call = calls.removeValue(forKey: id) { absorb(answer, to: call, now: now) }
        case .found(let lease, let result): absorb(result, of: lease, now: now)
        case .runEnded(let lease, let failure): endRun(of: lease, failure: failure, now: now)
        case .remark(let lease, let text): remark(.checkerRemark(text), on: lease)
        case .skipped(let lease, let screenName): skip(screenName, of: lease)
        case .rateLimited(let seconds): pauseForRateLimit(seconds: seconds, now: now)
        case .platformFailed(let lease, let failure): endPlatformRun(of: lease, failure: failure, now: now)
        case .stop: stop(.stopped, now: now)
        }
        watchLeases(now: now)
        advance(now: now)
        defer { effects = [] }
        guard !isWorkSaved else { return effects }
        isWorkSaved = true
        // Before anything is looked up.
        return [.save(savedWork(now: now))] + effects
    }

    private mutating func restore(_ saved: SavedWork, now: Double) {
        if configuration.platform == nil { window.restore(saved.lookups, now: now) }
        budget.restore(saved.dailyLookups ?? [], now: now)
        for entry in saved.paidResults ?? [] where now < entry.at + Limits.paidResultSeconds {
            paid.add(entry.result, at: entry.at)
        }
    }

    private func savedWork(now: Double) -> SavedWork {
        var work = configuration.saved
        work.leases = ownLeases.sorted()
        if configuration.platform == nil { work.lookups = window.recent(now: now) }
        // Free look-ups without a limit do not count against a later run's.
        if isPaying || configuration.limitPerDay != nil { work.dailyLookups = budget.recent }
        if isPaying { work.paidResults = paid.all }
        return work
    }

    /// Does what can be done now.
    private mutating func advance(now: Double) {
        switch phase {
        case .registering:
            if registration.isReady(now) {
                registration.begin()
                call(.register)
            }
            checkLeases(now: now)
        case .recollecting:
            listServices(now: now)
            if !services.names.isEmpty, recollection.isReady(now) {
                recollection.begin()
                call(.listLeases)
            }
            checkLeases(now: now)
        case .working:
            checkLeases(now: now)
            enforceLimits(now: now)
            if case .finished = phase { return }
            reportLeases(now: now, stopping: false)
            listServices(now: now)
            renewLeases(now: now)
            askForLeases(now: now)
            lookAtOthers(now: now)
            if let noMoreLeases, leases.isEmpty { finish(.failed(noMoreLeases)) }
        case .stopping(let until, let outcome):
            reportLeases(now: now, stopping: true)
            if (leases.isEmpty && !leasing.inFlight) || now >= until { finish(outcome) }
        case .finished: break
        }
        planWake(now: now)
    }

    mutating func call(_ call: VolunteerCall) {
        let id = CallID(rawValue: nextCall)
        nextCall += 1
        calls[id] = call
        effects.append(.call(id, call))
    }

    /// Tells a person.
    mutating func say(_ notice: VolunteerNotice) { effects.append(.say(notice)) }

    /// Tells a person what it waits for, once: nobody wants to read at every attempt that nothing has changed.
    mutating func say(waitingFor wait: VolunteerNotice.Wait, _ text: String) {
        if toldWaits.insert(wait).inserted { say(.waiting(wait, text)) }
    }

    mutating func finish(_ outcome: VolunteerOutcome) {
        phase = .finished
        effects.append(.finished(outcome))
    }
}

/// What a volunteer did.
package struct VolunteerTotals: Hashable, Sendable {
    /// Users handed to the checker, less those that the platform certainly did not look up.
    package var checked = 0
    /// Rows that the cluster took.
    package var accepted = 0
    /// Rows that it refused.
    package var refused = 0
    /// Leases taken, the recollected ones included.
    package var leases = 0
    /// Failures of the checker.
    package var crashes = 0
}
