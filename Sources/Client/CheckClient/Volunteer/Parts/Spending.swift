import Values

/// What a volunteer may still look up, and the results that it has paid for.
struct Spending: Sendable {
    private let configuration: VolunteerConfiguration
    /// A look-up is counted before it begins, and refunded only if the platform has certainly not done it.
    private var budget: LookupBudget
    /// Empty unless look-ups cost money.
    private var paid: PaidResults = PaidResults()
    /// What `budget` has counted in this process.
    private(set) var lookUps: Int = 0
    /// Whether the saved work has results that the cluster has confirmed since.
    private var hasChanged: Bool = false

    init(_ configuration: VolunteerConfiguration) {
        self.configuration = configuration
        budget = LookupBudget(perRun: configuration.limit, perDay: configuration.limitPerDay)
    }

    // MARK: Limits

    /// Whether `--limit` allows no further lease.
    var isUsedUp: Bool { budget.isRunOver }

    /// The look-ups that may begin now.
    func available(now: Double) -> Int { budget.available(now: now) }

    /// When the daily limit allows look-ups again; `nil` if it does now.
    func reopening(now: Double) -> Double? { budget.reopening(now: now) }

    /// Wakes the volunteer whenever time alone changes what is available.
    func watch(in agenda: inout Agenda) { agenda.wake(at: budget.nextIncrease(now: agenda.now)) }

    /// The look-ups that the limits allow beyond those that the leases still need.
    func affordableUsers(beside leases: [HeldLease], now: Double) -> Int {
        available(now: now) - priceOfLists(in: leases) - leases.reduce(0) { $0 + $1.waiting.count }
    }

    /// Decides whether the limits can pay for a whole list, besides those that have begun.
    mutating func admitList(of size: Int, beside leases: [HeldLease], now: Double) -> Bool {
        !configuration.isPaying || budget.admit(priceOfLists(in: leases) + size, now: now)
    }

    private func priceOfLists(in leases: [HeldLease]) -> Int {
        configuration.isPaying ? leases.flatMap(\.lists.values).reduce(0) { $0 + $1.remaining } : 0
    }

    /// Asks for no more users than the limits can pay for. Any others would be given back, and the cool-down would keep
    /// them from this volunteer's next run. The volunteer of `check` has a new identity in each run, so it needs no such care.
    func fit(_ request: inout LeaseRequest, isForLists: Bool, beside leases: [HeldLease], now: Double) {
        let hasLimit = configuration.limit != nil || configuration.limitPerDay != nil
        guard hasLimit, !configuration.isAlone else { return }

        // The price of a list is known only after its account is looked up, so paid lists are leased one at a time.
        let isPaidList = configuration.isPaying && isForLists
        let users = isPaidList ? 1 : min(affordableUsers(beside: leases, now: now), Int(Int32.max))
        // Several small leases would waste requests to the platform.
        let count = min(request.count ?? 1, max(1, users / (configuration.platform?.usersPerRequest ?? 1)))
        request.count = count
        request.maxUsers = min(request.maxUsers ?? .max, users / count)
    }

    mutating func charge(_ count: Int, now: Double) {
        budget.take(count, now: now)
        lookUps += count
    }

    mutating func refund(_ count: Int) {
        budget.refund(count)
        lookUps -= count
    }

    // MARK: Paid results

    mutating func keep(_ result: CheckResult, now: Double) {
        if configuration.isPaying, result.list == nil { paid.add(result, at: now) }
    }

    mutating func noteConfirmed(_ results: [CheckResult]) {
        guard configuration.isPaying else { return }
        paid.remove(results)
        hasChanged = true
    }

    /// Fills a new lease with the results that were paid for before.
    func reusePaidResults(in lease: inout HeldLease, now: Double) {
        guard configuration.isPaying, !lease.hasLists else { return }
        lease.fill(now: now) { paid.result(for: $0, now: now) }
    }

    // MARK: Saved work

    /// Free look-ups without a daily limit are not saved, so they do not count against the daily limit of a later run.
    var savesLookUps: Bool { configuration.isPaying || configuration.limitPerDay != nil }

    mutating func takeChanges() -> Bool { exchange(&hasChanged, with: false) }

    func save(into work: inout SavedWork) {
        if savesLookUps { work.dailyLookups = budget.recent }
        if configuration.isPaying { work.paidResults = paid.all }
    }

    mutating func restore(now: Double) {
        budget.restore(configuration.saved.dailyLookups ?? [], now: now)
        for entry in configuration.saved.paidResults ?? [] where now < entry.at + Limits.paidResultSeconds {
            paid.add(entry.result, at: entry.at)
        }
    }
}

/// Results that were paid for and that the cluster has not confirmed.
///
/// They outlive their lease and the process. If one of these users is leased again, no second look-up is needed.
private struct PaidResults: Sendable {
    private var byName: [String: SavedWork.PaidResult] = [:]

    var all: [SavedWork.PaidResult] { byName.sorted { $0.key < $1.key }.map(\.value) }

    mutating func add(_ result: CheckResult, at moment: Double) {
        byName[result.screenName.lowercased()] = SavedWork.PaidResult(at: moment, result: result)
        if byName.count > Limits.paidResults, let oldest = byName.min(by: { $0.value.at < $1.value.at }) {
            byName[oldest.key] = nil
        }
    }

    mutating func remove(_ results: [CheckResult]) {
        for result in results where result.list == nil { byName[result.screenName.lowercased()] = nil }
    }

    func result(for user: UserReference, now: Double) -> CheckResult? {
        guard let paid = byName[user.screenName.lowercased()], now < paid.at + Limits.paidResultSeconds else {
            return nil
        }
        return paid.result
    }
}
