import enum Values.CommonLimits
import struct Values.PlatformTerms

/// How a volunteer runs the checker of a platform.
///
/// One run is one batch of users, and only one runs at a time. So the rate limit in the last answer is exact, and a
/// failure costs one request at most. Every wait happens between runs, while leases are renewed as usual.
extension Volunteer {
    /// Starts the next run, if the platform and the volunteer's limits allow it.
    mutating func startPlatformRun(_ platform: PlatformTerms, now: Double) {
        guard runs.isEmpty, now >= checker.restUntil, backlog < Limits.unreportedResults else { return }
        for (place, lease) in leases.enumerated() where runs.isEmpty && !lease.waiting.isEmpty && now < lease.deadline {
            if let service = lease.listService {
                startListRun(at: place, of: service, platform, now: now)
            } else {
                let count = min(lease.waiting.count, platform.usersPerRequest, budget.available(now: now))
                if count > 0 { startRun(at: place, users: count, now: now) }
            }
        }
    }

    /// Starts no run and takes no lease until the platform's rate limit has room again.
    mutating func pauseForRateLimit(seconds: Double, now: Double) {
        checker.rest(seconds, now: now)
        guard seconds >= Limits.shownWaitSeconds else { return }
        say(
            waitingFor: .window,
            "the platform's rate limit is used up; continuing in \(VolunteerNotice.duration(seconds))")
    }

    /// The checker cannot judge this user, and asking again would not help.
    mutating func skip(_ screenName: String, of lease: String) {
        if let place = leases.firstIndex(where: { $0.id == lease && $0.hasLists }) {
            leases[place].giveUpList(of: screenName)
            return say(.listGivenBack(screenName: screenName, "the platform refuses to show it"))
        }
        change(lease) { lease, _ in
            if lease.beingChecked.removeValue(forKey: screenName.lowercased()) != nil { lease.unanswered += 1 }
        }
        remark(.checkerRemark("the platform does not tell who may write to \(screenName); given back"), on: lease)
    }

    mutating func endPlatformRun(of lease: String, failure: PlatformFailure?, now: Double) {
        guard runs.removeValue(forKey: lease) != nil else { return }
        isWorkSaved = false
        var left: [UserReference] = []
        change(lease) { lease, _ in
            left = lease.beingChecked.values.sorted { $0.screenName < $1.screenName }
            lease.beingChecked = [:]
            lease.run = .none(notBefore: now)
        }
        if let charge = pageCharge.take() {
            if failure?.mayBeCharged != true { refund(charge) }
        } else if !isPaying || failure?.mayBeCharged == false {
            refund(left.count)
        }
        if case .stopping = phase { return }
        switch failure {
        case nil: askAgain(about: left, of: lease, now: now)
        case .wait(let seconds):
            change(lease) { lease, _ in lease.waiting = (left + Array(lease.waiting))[...] }
            pauseForRateLimit(seconds: seconds, now: now)
        case .temporary(let reason, let mayBeCharged):
            // Retry these users last, because one of them may have caused the failure.
            change(lease) { lease, _ in lease.waiting += left }
            if mayBeCharged, isPaying { checker.chargedFailures += 1 }
            handleOutage(reason, now: now)
        case .permanent(let reason, _): stop(.failed(reason), now: now)
        case .listsRefused(let reason):
            change(lease) { lease, _ in lease.waiting += left }
            stopLists(because: reason, now: now)
        }
    }

    /// Users that a good answer did not explain get a few more attempts, and are then given back.
    private mutating func askAgain(about users: [UserReference], of lease: String, now: Double) {
        guard !users.isEmpty, let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        for user in users { leases[place].omissions[user, default: 0] += 1 }
        let again = users.filter { leases[place].omissions[$0, default: 0] < Limits.checkerFailures }
        for user in users where !again.contains(user) { leases[place].forgetList(of: user.screenName) }
        leases[place].waiting += again
        leases[place].unanswered += users.count - again.count
        if again.count < users.count { say(.unanswered(users: users.count - again.count)) }
        checker.backOff(now: now)
    }

    private mutating func handleOutage(_ reason: String, now: Double) {
        totals.crashes += 1
        checker.backOff(now: now)
        guard (checker.hasWorked ? checker.chargedFailures : checker.failures) < Limits.platformFailuresBeforeExit
        else {
            let advice = "check the connection to the platform and start again"
            stop(.failed("\(checker.failures) requests in a row failed: \(reason); \(advice)"), now: now)
            return
        }
        say(.checkerFailed("\(reason); trying again in \(VolunteerNotice.duration(checker.restUntil - now))"))
        if checker.failures >= Limits.platformFailuresBeforeRelease {
            for place in leases.indices { giveUp(at: place) }
        }
    }
}

/// How a volunteer reads lists from a platform.
///
/// The first run for a user looks the account up, and each further run reads one page. Between runs the user is
/// waiting again, and its ``ListProgress`` is saved. So a list survives rate limits, failures and restarts.
extension Volunteer {
    /// Starts the next request for a lease of the schema `users`.
    mutating func startListRun(at place: Int, of service: ListService, _ platform: PlatformTerms, now: Double) {
        let lease = leases[place]
        let available = budget.available(now: now)
        // Free pages do not count toward the limits.
        let next = lease.waiting.firstIndex {
            available > 0 || (!isPaying && lease.lists[$0.screenName]?.position != nil)
        }
        guard let next else { return }
        leases[place].waiting.swapAt(lease.waiting.startIndex, next)
        guard let list = lease.lists[lease.waiting[next].screenName], let position = list.position else {
            return startRun(at: place, users: 1, now: now)
        }
        // One user more than `maxConnections` shows that the list is too long.
        let useful = max(0, service.maxConnections - list.count) + 1
        let size = isPaying ? min(platform.usersPerPage, useful, available) : platform.usersPerPage
        pageCharge = isPaying ? size : 0
        let page = ListJob.Page(accountID: position.accountID, cursor: position.cursor, size: size)
        startRun(at: place, users: 1, page: page, now: now)
    }

    mutating func handle(_ step: ListStep, of lease: String, now: Double) {
        if case .page(_, let read, _, _) = step, let charge = pageCharge, isPaying {
            refund(charge - read)
            pageCharge = 0
        }
        guard let place = leases.firstIndex(where: { $0.id == lease }),
            let user = leases[place].beingChecked.values.first
        else { return }
        checker.succeeded()
        switch step {
        case .account(let id, let size, let name):
            let position: ListProgress.Position = ListProgress.Position(
                accountID: id, size: max(0, size ?? 0), name: name, lacksSize: size == nil ? true : nil)
            beginList(of: user, position, at: place, now: now)
        case .page(let users, let read, let next, let hidden):
            addPage(users, read: read, next: next, hidden: hidden, of: user, at: place, now: now)
        }
        if leases[place].beingChecked.removeValue(forKey: user.screenName.lowercased()) != nil {
            leases[place].waiting = ([user] + Array(leases[place].waiting))[...]
        }
        isWorkSaved = false
    }

    /// Decides whether the pages are worth reading.
    private mutating func beginList(
        of user: UserReference, _ position: ListProgress.Position, at place: Int, now: Double
    ) {
        let lease = leases[place]
        let needed = leases.flatMap(\.lists.values).reduce(0) { $0 + $1.remaining }
        if let known = user.accountID, known != position.accountID {
            // The cluster rejects this row, and flags the user as possibly renamed.
            handle(position.row(for: user, .unknown), of: lease.id, now: now)
        } else if position.size > lease.listService?.maxConnections ?? 0 {
            handle(position.row(for: user, .skipped).sized(position.size), of: lease.id, now: now)
        } else if isPaying, !budget.admit(needed + position.size, now: now) {
            leases[place].giveUpList(of: user.screenName)
            say(.listGivenBack(screenName: user.screenName, "its \(position.size) users would exceed your limit"))
        } else {
            leases[place].lists[user.screenName, default: ListProgress()].position = position
        }
    }

    private mutating func addPage(
        _ users: [UserReference], read: Int, next: String?, hidden: [String], of user: UserReference, at place: Int,
        now: Double
    ) {
        guard let list = leases[place].lists[user.screenName], var position = list.position else { return }
        var reading: ListProgress.Reading = position.reading ?? ListProgress.Reading(entries: list.count)
        let isNew: Bool = reading.add(users, entries: read)
        if isNew, !hidden.isEmpty {
            position.hidden = position.hidden ?? ListProgress.HiddenEntries()
            position.hidden?.add(hidden)
        }
        position.emptyPages = users.isEmpty ? position.emptyPages + 1 : 0
        guard next == nil || (next != position.cursor && position.emptyPages < Limits.emptyPages) else {
            leases[place].giveUpList(of: user.screenName)
            return say(.listGivenBack(screenName: user.screenName, "the platform's pages do not end"))
        }
        (position.cursor, position.reading) = (next, reading)
        leases[place].lists[user.screenName]?.position = position
        let isLast: Bool = next == nil || !isNew
        let isShort: Bool = isLast && reading.isShort(of: position.size)
        let readsAgain: Bool =
            isShort && !reading.isRepeated && (!isPaying || position.size <= budget.available(now: now))
        let part: ListPart = ListPart(isNew ? users : [], isLast: isLast && !readsAgain)
        let row: CheckResult = position.row(for: user, .listed, part).counted(at: position)
        handle(isShort && !readsAgain ? row.flagged(["listShort"]) : row, of: leases[place].id, now: now)
        // The second reading adds to the first: the cluster ignores repeated names.
        guard readsAgain, let first = leases[place].lists[user.screenName] else { return }
        var second: ListProgress = ListProgress(nextPart: first.nextPart)
        second.position = ListProgress.Position(
            accountID: position.accountID, size: position.size, name: position.name,
            reading: ListProgress.Reading(isRepeated: true), hidden: position.hidden)
        second.position?.hidden?.beginSecondReading()
        leases[place].lists[user.screenName] = second
    }
}

extension ListProgress.Position {
    fileprivate func row(for user: UserReference, _ outcome: Verdict, _ list: ListPart = ListPart()) -> CheckResult {
        let id = accountID.utf8.count <= CommonLimits.accountIDBytes ? accountID : nil
        return CheckResult(screenName: user.screenName, accountID: id, outcome: outcome, list: list).named(name)
    }
}
