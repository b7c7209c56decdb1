import Foundation

/// The leases that a volunteer holds, and what it remembers of those that have ended.
struct HeldLeases: Sendable {
    private let configuration: VolunteerConfiguration
    /// Oldest first, and each id once.
    private(set) var all: [HeldLease] = []
    /// The ids of `all` and, until the first listing, of the saved leases. Other processes with the same profile keep
    /// their leases while they renew them.
    private var own: Set<String> { didSet { hasChanged = true } }
    /// Lost leases that are not announced yet.
    private var lost: LostLeases = LostLeases()
    private var setAside: SetAsideUsers
    private var listing: Retry = Retry()
    /// The questions about single saved leases, while the listing fails.
    private var inquiries: [String: Retry] = [:]
    /// When to check whether other processes have abandoned their leases; `nil` if they hold none.
    private var checkOthersAt: Double?
    /// The node's clock minus the local clock, in seconds.
    private(set) var clockOffset: Double = 0
    /// Whether the saved work must be written before the next effect.
    private var hasChanged: Bool = false

    init(_ configuration: VolunteerConfiguration) {
        self.configuration = configuration
        own = Set(configuration.saved.leases)
        setAside = SetAsideUsers(configuration)
    }

    var isEmpty: Bool { all.isEmpty }
    /// Whether it holds a lease that is not cut off.
    var hasReachable: Bool { all.contains { !$0.isCutOff } }

    /// The leases that still count as work in hand.
    func withoutStranded(now: Double) -> [HeldLease] { all.filter { !$0.isStranded(now: now) } }

    subscript(id: String) -> HeldLease? { all.first { $0.id == id } }

    /// Changes a lease, if it is still held.
    @discardableResult
    mutating func change<Result>(_ id: String, _ body: (inout HeldLease) -> Result) -> Result? {
        guard let place = all.firstIndex(where: { $0.id == id }) else { return nil }
        return body(&all[place])
    }

    // MARK: Time

    /// Follows a step of the node's clock. A smaller difference comes from the header, which has only whole seconds.
    mutating func follow(_ nodeTime: Date, now: Double) {
        let measured = nodeTime.timeIntervalSince1970 - now
        if abs(measured - clockOffset) > 1 { clockOffset = measured }
    }

    func localTime(of nodeTime: Date) -> Double { nodeTime.timeIntervalSince1970 - clockOffset }

    mutating func noteWaking(at now: Double) {
        for place in all.indices { all[place].noteWaking(at: now) }
    }

    // MARK: Beginning and end

    /// - Parameter prepare: answers or leaves out users before they are first looked at.
    mutating func add(_ lease: Lease, direction: ListDirection?, now: Double, prepare: (inout HeldLease) -> Void) {
        var held = HeldLease(
            lease, for: configuration, direction: direction, isResumed: isOwn(lease),
            deadline: localTime(of: lease.deadline), now: now)
        prepare(&held)
        setAside.apply(to: &held, now: now)
        if let platform = configuration.platform, let saved = configuration.saved.lists?[lease.id] {
            held.restore(saved, latestReading: now + platform.secondsBeforeSecondReading, now: now)
        }
        all.append(held)
        own.insert(lease.id)
    }

    /// The seconds to wait after a grant of so many leases.
    mutating func pause(afterGrantOf count: Int) -> Double { setAside.pause(after: all.suffix(count)) }

    /// Removes a lease that has ended normally.
    mutating func end(_ id: String, now: Double) -> HeldLease? {
        guard let ended = remove(id) else { return nil }
        setAside.addUsers(of: ended, now: now)
        return ended
    }

    /// Removes a lease that the cluster no longer accepts. Returns whether it was held.
    mutating func lose(_ id: String, after error: ClientError?, wokeAt: Double) -> Bool {
        guard let ended = remove(id) else { return false }
        lost.leases += 1
        if configuration.isPaying, !ended.hasLists {
            lost.keptResults += ended.unreported
        } else {
            lost.droppedResults += ended.unreported
        }
        if ended.deadline <= wokeAt { lost.wasAsleep = true }
        if let error, error.kind != .leaseGone { lost.refusal = error.cause }
        return true
    }

    private mutating func remove(_ id: String) -> HeldLease? {
        guard let place = all.firstIndex(where: { $0.id == id }) else { return nil }
        own.remove(id)
        return all.remove(at: place)
    }

    /// It waits for the cluster's answers about other overdue leases, so that those lost together take one line.
    mutating func announceLosses(atOnce: Bool = false, in agenda: inout Agenda) {
        guard lost.leases > 0 else { return }
        let mayLoseMore = all.contains { !$0.isCutOff && ($0.deadline <= agenda.now || $0.term.isBeingRenewed) }
        guard atOnce || !mayLoseMore else { return }
        agenda.say(.leasesLost(exchange(&lost, with: LostLeases())))
    }

    // MARK: Renewals and reports

    mutating func watchContact(in agenda: inout Agenda) {
        for place in all.indices { all[place].watchContact(in: &agenda) }
    }

    mutating func renew(in agenda: inout Agenda) {
        for place in all.indices { all[place].renewIfDue(in: &agenda) }
    }

    /// - Parameter end: when a volunteer that stops gives up. A paid request may finish until shortly before.
    mutating func report(stoppingAt end: Double? = nil, in agenda: inout Agenda) {
        for place in all.indices {
            let awaitsPaidRun = configuration.isPaying && all[place].isInRun
            let lastAt = end.map { awaitsPaidRun ? $0 - Limits.lastReportSeconds : agenda.now }
            all[place].reportIfDue(lastAt: lastAt, in: &agenda)
            // One save serves all waiting rows. A save for each report would slow a volunteer more, the more it is behind.
            if savesLists, all[place].hasLists, all[place].reportsUnsavedRows { hasChanged = true }
        }
    }

    // MARK: The listing

    func isOwn(_ lease: Lease) -> Bool { own.contains(lease.id) }

    mutating func list(in agenda: inout Agenda) { listing.sendIfDue(.listLeases, in: &agenda) }

    /// Lists the leases again after a failure, and when other processes with this profile may have ended.
    mutating func listAgainIfDue(in agenda: inout Agenda) {
        if listing.hasFailed || agenda.isDue(checkOthersAt) { list(in: &agenda) }
    }

    func isListingStuck(in agenda: inout Agenda) -> Bool { listing.hasFailed && agenda.isDue(listing.overdueAt) }

    /// Asks for each saved lease that no listing has shown yet. That needs only the lease's own shard.
    mutating func askForSaved(in agenda: inout Agenda) {
        guard own.count > all.count else { return }
        for id in own.subtracting(all.map(\.id)).sorted() {
            inquiries[id, default: Retry()].sendIfDue(.showLease(id), in: &agenda)
        }
    }

    mutating func retryInquiry(about id: String, after error: ClientError, in agenda: inout Agenda) {
        inquiries[id]?.retry(after: error, in: &agenda)
    }

    /// Forgets a saved lease, unless it has been resumed.
    mutating func endInquiry(about id: String) {
        inquiries[id] = nil
        if self[id] == nil { own.remove(id) }
    }

    mutating func noteListing() { listing.succeeded() }

    mutating func retryListing(after error: ClientError, in agenda: inout Agenda) {
        listing.retry(after: error, in: &agenda)
    }

    /// Forgets the saved leases that were not resumed.
    mutating func forgetEnded() { own = Set(all.map(\.id)) }

    /// Plans to look at the leases of other processes again at their deadlines.
    mutating func watch(_ others: [Lease], in agenda: inout Agenda) {
        let now = agenda.now
        let next = others.map { lease in
            let deadline = localTime(of: lease.deadline)
            // A dead lease is waiting for a free worker, so check again soon.
            return deadline > now ? deadline : now + max(1, lease.deadline.timeIntervalSince(lease.grantedAt) / 20)
        }.min()
        // Add jitter, so that one process renews the lease first and the others see that.
        checkOthersAt = next.map { now + ($0 - now) * agenda.random(in: 1...1.01) }
    }

    // MARK: Second readings

    /// Keeps half of a service's cap for other work: the oldest leases beyond that stop waiting for their second readings.
    /// Giving those lists back would not do, because the cool-down keeps them from this volunteer for an hour.
    mutating func makeRoom(in service: String, cap: Int, now: Double) {
        let resting = all.indices.filter { all[$0].service == service && all[$0].awaitsSecondReadings(now: now) }
        for place in resting.dropLast(cap / 2) { all[place].beginSecondReadingsEarly(now: now) }
    }

    // MARK: Saved work

    /// Only a platform's checker can go on in the middle of a list.
    private var savesLists: Bool { configuration.platform != nil }

    /// It is saved at once, because no report may follow for a while.
    mutating func beginSecondReading(_ progress: ListProgress, of name: String, in id: String) {
        change(id) { $0.setProgress(progress, of: name) }
        hasChanged = true
    }

    mutating func takeChanges() -> Bool { exchange(&hasChanged, with: false) }

    mutating func save(into work: inout SavedWork) {
        work.leases = own.sorted()
        var lists = (work.lists ?? [:]).filter { own.contains($0.key) }
        for place in all.indices where savesLists && all[place].hasLists {
            all[place].markRowsSaved()
            lists[all[place].id] = all[place].savedLists
        }
        work.lists = lists.isEmpty ? nil : lists
    }
}
