import Foundation
import Values

/// The settings of a volunteer.
package struct VolunteerConfiguration: Sendable {
    /// Leases that are worked on at once.
    package var workers: Int
    /// The multiplier for the platform's rate limit.
    package var speed: Double
    /// The service to work for; `nil`: those of ``platform``, or else the node's default.
    package var service: String?
    /// Makes this run's idempotency keys differ from every other run's.
    package var keyPrefix: String
    /// The seed for retry jitter.
    package var seed: UInt64
    /// The state saved by an earlier run.
    package var saved: SavedWork
    /// The platform that the checker asks, if it is a built-in one. Its rate limit replaces ``speed``.
    package var platform: PlatformTerms?
    /// The most users to look up in this run.
    package var limit: Int?
    /// The most users to look up in any 24 hours, earlier runs included.
    package var limitPerDay: Int?
    /// Which list ``service`` asks for; `nil`: the cluster or its name tells.
    package var direction: ListDirection?
    /// The capability that the volunteer registers with; `nil`: the rate limit of its platform.
    package var capability: Capability?
    /// Whether the checker looks accounts up by id. The built-in checkers do.
    package var isByID: Bool
    /// How long its leases are to last between renewals; `nil`: as long as the service says.
    package var leaseSeconds: Int?
    /// The request rate for a platform that allows concurrent requests; `nil`: unlimited.
    package var requestsPerSecond: Double?
    /// Whether the job has no other volunteer. It then leases as many lists as possible and starts with the longest.
    /// A crash loses at most one bucket of look-ups.
    package var isAlone: Bool = false
    /// Whether it leases only the users of one small run until its checker has given a result. Users that are leased
    /// and not reported count against the budget of its whole network.
    package var triesCheckerFirst: Bool = false
    /// The client's id, for messages that name an operator's command.
    var clientID: String = "ID"

    package init(
        workers: Int = 1, speed: Double = 1, service: String? = nil, keyPrefix: String, seed: UInt64,
        saved: SavedWork = SavedWork(), platform: PlatformTerms? = nil, limit: Int? = nil, limitPerDay: Int? = nil,
        direction: ListDirection? = nil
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
        self.direction = direction
        isByID = platform != nil
    }

    var declaredCapability: Capability { capability ?? platform?.capability ?? .volunteer(speed: speed) }

    /// - Parameter stated: The direction that the cluster reports. An older node reports none.
    func direction(of service: String, stated: String?) -> ListDirection? {
        direction ?? stated.flatMap { ListDirection(rawValue: $0) } ?? ListDirection(service: service)
    }
}

/// A volunteer's state machine, without I/O. Its inputs are the time, call outcomes and checker results. Its outputs
/// are calls to make, users to check and wake-up times.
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
    var phase = Phase.registering
    /// The held leases, oldest first.
    var leases: [HeldLease] = []
    var window: LookupWindow
    var hasAnnouncedOwnLimit: Bool = false
    var budget: LookupBudget
    /// The runs of a platform's checker, by their names.
    var platformRuns: [String: PlatformRun] = [:]
    /// The users of each run of another checker, and the checker's failures before it.
    var programRuns: [String: (users: [UserReference], earlierFailures: Int)] = [:]
    /// The earliest start of the next run that keeps the request rate.
    var nextTurn: Double = 0
    var setAside = SetAsideUsers()
    /// Until this time, lease requests omit the fields that an older node has refused.
    var omitsNewFieldsUntil: Double = 0
    /// Whether the client holds its maximum of leases, so that the next request is due as soon as one of them ends.
    var waitsAtCap: Bool = false
    /// Lost leases that are not announced yet.
    var lost = LostLeases()
    /// When the process last continued after a sleep.
    var wokeAt: Double = -.infinity
    /// The end of the cool-down that each service has named in its latest answer.
    var coolDowns: [String: Date] = [:]
    var paid = PaidResults()
    var services: ServiceRotation
    /// The unfinished checker runs by name, also those of ended leases, with the time at which each is cancelled.
    var runs: [String: Double] = [:]
    /// Ids of this process's leases. Other processes with the same profile keep theirs while they renew them.
    var ownLeases: Set<String>
    /// When to check whether other processes have abandoned their leases.
    var checkOtherLeasesAt: Double?
    /// Whether the saved leases and look-ups are up to date.
    var isWorkSaved = true

    var registration = Retry()
    var serviceListing = Retry()
    var leaseListing = Retry()
    var leasing = Retry()
    /// Whether it is recovering from a `401`. Another `401` right after registering is fatal.
    var isRegisteringAgain = false
    /// The unanswered lease request. It is retried unchanged, with the same idempotency key.
    var leaseRequest: (request: LeaseRequest, key: String)?
    var leaseRequests = 0
    /// The maximum number of leases that the cluster lets this client hold.
    var cap = Int.max
    /// The permanent error that stopped lease requests, if any.
    var noMoreLeases: String?
    var checker = CheckerHealth()
    var listRefusal: ListRefusal?
    /// Whether this run has held a lease for verdicts.
    var hasHeldVerdicts: Bool = false

    /// The node's clock minus the local clock, in seconds.
    var clockOffset = 0.0
    var jitter: SplitMix64
    private var calls: [CallID: VolunteerCall] = [:]
    private var nextCall = 0
    var effects: [VolunteerEffect] = []
    private var wakeAt: Double?
    /// The earliest time for which a step waits.
    private var nextDue: Double = .infinity
    /// The waits that were already announced. Progress clears them.
    var announcedWaits: Set<VolunteerNotice.Wait> = []

    package internal(set) var totals = VolunteerTotals()

    /// The size of the results that the cluster has not confirmed, counted in users.
    var backlog: Int { leases.reduce(0) { $0 + $1.backlog } }

    package init(_ configuration: VolunteerConfiguration) {
        precondition((1...Limits.workers).contains(configuration.workers), "the number of workers is out of range")
        self.configuration = configuration
        window = LookupWindow(speed: configuration.speed)
        budget = LookupBudget(perRun: configuration.limit, perDay: configuration.limitPerDay)
        services = ServiceRotation(
            names: configuration.platform == nil ? [configuration.service ?? ServiceName.dmcheck.text] : [])
        ownLeases = Set(configuration.saved.leases)
        jitter = SplitMix64(seed: configuration.seed)
    }

    /// Handles one input and returns its effects in order.
    package mutating func handle(_ input: VolunteerInput, now: Double) -> [VolunteerEffect] {
        if case .finished = phase { return [] }
        if let wakeAt, now > max(wakeAt, wokeAt) + Limits.sleepSeconds { wakeFromSleep(now: now) }
        switch input {
        case .start: restore(configuration.saved, now: now)
        // An early wake-up is scheduled again.
        case .wake: wakeAt = nil
        case .answer(let id, let answer, let nodeTime):
            if let nodeTime { follow(nodeTime, now: now) }
            if let call = calls.removeValue(forKey: id) { handle(answer, to: call, now: now) }
        case .found(let run, let result):
            handle(result, of: takeLease(of: result.screenName, from: run), now: now)
        case .step(let run, let step, let name): handle(step, of: name, in: run, now: now)
        case .runEnded(let run, let failure): endRun(of: run, failure: failure, now: now)
        case .remark(let run, let text): remark(.checkerRemark(text), on: platformRuns[run]?.leases.first ?? run)
        case .skipped(let run, let screenName): skip(screenName, of: takeLease(of: screenName, from: run))
        case .rateLimited(let seconds): pauseForRateLimit(seconds: seconds, now: now)
        case .platformFailed(let run, let failure): endPlatformRun(run, failure: failure, now: now)
        case .platformUnreachable(let reason): stop(.failed(reason), now: now)
        case .stop: stop(.stopped, now: now)
        }
        // Wait for the cluster's answers about the other overdue leases, so that all leases lost together are reported
        // in one log line.
        if lost.leases > 0, !leases.contains(where: { $0.deadline <= now || $0.renewal.inFlight }) {
            announceLostLeases()
        }
        // One step can make an earlier one possible.
        var started: Int
        repeat {
            started = effects.count
            nextDue = .infinity
            watchLeases(now: now)
            surveyLists()
            advance(now: now)
        } while effects.count > started && !isFinished
        if nextDue.isFinite, nextDue != wakeAt, !isFinished {
            wakeAt = nextDue
            effects.append(.wake(at: nextDue))
        }
        defer { effects = [] }
        guard !isWorkSaved else { return effects }
        isWorkSaved = true
        for place in leases.indices where leases[place].hasLists { leases[place].markRowsSaved() }
        // Save the state before any look-up starts.
        return [.save(savedWork(now: now))] + effects
    }

    /// Follows a step of the node's clock. A smaller difference comes from the header, which has only whole seconds.
    private mutating func follow(_ nodeTime: Date, now: Double) {
        let measured: Double = nodeTime.timeIntervalSince1970 - now
        if abs(measured - clockOffset) > 1 { clockOffset = measured }
    }

    private mutating func restore(_ saved: SavedWork, now: Double) {
        if configuration.platform == nil { window.restore(saved.lookups, now: now) }
        budget.restore(saved.dailyLookups ?? [], now: now)
        for entry in saved.paidResults ?? [] where now < entry.at + Limits.paidResultSeconds {
            paid.add(entry.result, at: entry.at)
        }
    }

    /// Marks the work for saving if a request counts toward a limit. Free pages are saved only before they are reported, since
    /// saving takes more time than anything else that a page needs.
    mutating func noteRequest() {
        if concurrentPlatform == nil || isPaying || configuration.limitPerDay != nil { isWorkSaved = false }
    }

    private func savedWork(now: Double) -> SavedWork {
        var work = configuration.saved
        work.leases = ownLeases.sorted()
        if configuration.platform == nil { work.lookups = window.recent(now: now) }
        // Free look-ups without a daily limit are not saved, so they do not count against the daily limit of a later
        // run.
        if isPaying || configuration.limitPerDay != nil { work.dailyLookups = budget.recent }
        if isPaying { work.paidResults = paid.all }
        var lists = (work.lists ?? [:]).filter { ownLeases.contains($0.key) }
        for lease in leases where lease.hasLists && configuration.platform != nil { lists[lease.id] = lease.savedLists }
        work.lists = lists.isEmpty ? nil : lists
        return work
    }

    /// Starts all actions that are due in the current phase.
    private mutating func advance(now: Double) {
        switch phase {
        case .registering:
            if isDue(registration.readyAt, now: now) {
                registration.begin()
                call(.register)
            }
            checkLeases(now: now)
        case .listingLeases:
            listServices(now: now)
            if !services.names.isEmpty, isDue(leaseListing.readyAt, now: now) {
                leaseListing.begin()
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
            checkOtherLeases(now: now)
            if let noMoreLeases, leases.isEmpty { finish(.failed(noMoreLeases)) }
        case .stopping(let until, let outcome):
            reportLeases(now: now, stopping: true)
            if (leases.isEmpty && !leasing.inFlight) || isDue(until, now: now) { finish(outcome) }
        case .finished: break
        }
    }

    private var isFinished: Bool { if case .finished = phase { true } else { false } }

    /// Whether a step's time has come. If it has not, the volunteer wakes then.
    mutating func isDue(_ time: Double?, now: Double) -> Bool {
        wake(at: time, now: now)
        return time.map { $0 <= now } ?? false
    }

    mutating func wake(at time: Double?, now: Double) {
        if let time, time > now { nextDue = min(nextDue, time) }
    }

    mutating func call(_ call: VolunteerCall) {
        let id = CallID(rawValue: nextCall)
        nextCall += 1
        calls[id] = call
        effects.append(.call(id, call))
    }

    /// Shows a notice to the user.
    mutating func say(_ notice: VolunteerNotice) { effects.append(.say(notice)) }

    /// Announces a wait once, not at every retry.
    mutating func say(waitingFor wait: VolunteerNotice.Wait, _ text: String) {
        if announcedWaits.insert(wait).inserted { say(.waiting(wait, text)) }
    }

    mutating func finish(_ outcome: VolunteerOutcome) {
        announceLostLeases()
        if let listRefusal, outcome != .failed(listRefusal.reason) { announceListRefusal() }
        phase = .finished
        effects.append(.finished(outcome))
    }
}

/// A volunteer's counters.
package struct VolunteerTotals: Hashable, Sendable {
    /// Users handed to the checker, less those that the platform certainly did not look up. Users in lists count too if
    /// they cost money.
    package var checked = 0
    /// Users whose result the cluster accepted.
    package var accepted = 0
    /// Users in the lists that were reported.
    package var relations = 0
    /// Rows that the cluster refused.
    package var refused = 0
    /// Leases taken, including resumed ones.
    package var leases = 0
    /// Failures of the checker.
    package var crashes = 0
    package var outlook = Outlook()
}

extension Volunteer {
    /// Handles the answer to a call.
    private mutating func handle(_ answer: VolunteerAnswer, to call: VolunteerCall, now: Double) {
        if case .failed(let error) = answer {
            handle(error, to: call, now: now)
            return
        }
        switch (call, answer) {
        case (.register, .registered): registered(now: now)
        case (.listServices, .services(let offered)): chooseServices(from: offered, now: now)
        case (.listLeases, .leases(let listed)): handleLeaseList(listed, now: now)
        case (.lease, .granted(let grant)): granted(grant, now: now)
        case (.renew(let lease), .renewed(let renewal)): renewed(lease, renewal, now: now)
        case (.report(let lease, let report), .received(let receipt)):
            if isPaying {
                paid.remove(report.results)
                isWorkSaved = false
            }
            reported(lease, report, receipt, now: now)
        case (.giveBack(let lease), .givenBack): remove(lease, now: now)
        case (.register, _), (.listServices, _), (.listLeases, _), (.lease, _), (.renew, _), (.report, _),
            (.giveBack, _):
            assertionFailure("an answer fits its call")
        }
    }

    private mutating func handle(_ error: ClientError, to call: VolunteerCall, now: Double) {
        if error.kind == .unauthenticated, call != .register {
            registerAgain(after: call, now: now)
            return
        }
        let retryAfter = error.retryAfter
        switch call {
        case .register: registrationFailed(error, now: now)
        case .listServices: serviceListingFailed(error, now: now)
        case .listLeases:
            leaseListing.failed(retryAfter: retryAfter, now: now, jitter: &jitter)
            announceRetry(.listing, "cannot list this volunteer's leases yet", error, now: now)
        case .lease: leasingFailed(error, now: now)
        case .renew(let lease): renewalFailed(lease, error, now: now)
        case .report(let lease, let report): reportFailed(lease, report, error, now: now)
        case .giveBack(let lease):
            if error.isTransient {
                change(lease) { $0.report.failed(retryAfter: retryAfter, now: now, jitter: &$1) }
            } else {
                remove(lease, now: now)
            }
        }
    }

    /// Changes a lease, if it is still held.
    mutating func change(_ lease: String, _ body: (inout HeldLease, inout SplitMix64) -> Void) {
        guard let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        body(&leases[place], &jitter)
    }

    /// Removes a lease that ended normally.
    mutating func remove(_ lease: String, now: Double) {
        guard let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        let ended = leases.remove(at: place)
        forgetLease(lease)
        if waitsAtCap { leasing.pause(0, now: now) }
        setAside.add(ended.unanswerable, of: ended.service, now: now)
        // A checker that has answered everything ends by itself.
        if !ended.isChecked { abandonRun(of: lease) }
    }

    mutating func forgetLease(_ lease: String) {
        ownLeases.remove(lease)
        isWorkSaved = false
    }
}

extension ClientError {
    /// The retry delay that the node asked for.
    var retryAfter: Double? {
        if case .refused(let problem) = self { problem.retryAfterSeconds } else { nil }
    }

    /// Whether the cluster has throttled the client. The limit on requests per second has the same status.
    var isThrottle: Bool {
        guard case .refused(let problem) = self else { return false }
        return problem.kind == .rateLimited && problem.detail?.contains("throttled") == true
    }

    /// Whether the error is transient, so that a retry may succeed.
    package var isTransient: Bool {
        switch self {
        case .refused(let problem): problem.status == 429 || problem.status == 408 || problem.status >= 500
        case .unreachable, .untrusted, .malformedAnswer, .cancelled: true
        case .badInput: false
        }
    }
}
