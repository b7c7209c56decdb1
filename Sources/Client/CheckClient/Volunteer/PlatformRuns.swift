import enum Values.CommonLimits
import struct Values.PlatformTerms

/// One request's worth of work for the checker of a platform: a batch of users, or a page of a list.
struct PlatformRun: Sendable {
    /// The users that have no answer yet.
    var users: [(lease: String, user: UserReference)]
    let leases: [String]
    /// For a page: the look-ups that were counted for it in advance.
    var pageCharge: Int?
    let startedAt: Double
    /// The checker's failure count when this run began. Concurrent runs that fail together count as one failure.
    let earlierFailures: Int

    init(_ users: [(lease: String, user: UserReference)], pageCharge: Int?, at now: Double, after failures: Int) {
        self.users = users
        self.pageCharge = pageCharge
        leases = users.reduce(into: []) { if $0.last != $1.lease { $0.append($1.lease) } }
        startedAt = now
        earlierFailures = failures
    }
}

/// How a volunteer runs the checker of a platform. Every wait happens between runs, while leases are renewed as usual.
extension Volunteer {
    /// Starts the next run on a platform that allows one request at a time, if the platform's and the volunteer's
    /// limits allow it.
    mutating func startSingleRun(_ platform: PlatformTerms, now: Double) {
        guard runs.isEmpty, isDue(checker.restUntil, now: now), backlog < Limits.unreportedResults else { return }
        for (place, lease) in leases.enumerated() where runs.isEmpty && !lease.waiting.isEmpty && now < lease.deadline {
            if let service = lease.listService {
                startListRun(at: place, of: service, platform, now: now)
            } else {
                let count: Int = min(platform.usersPerRequest, budget.available(now: now))
                startRun(of: lease.waiting.prefix(count).map { (place, $0) }, now: now)
            }
        }
    }

    /// The lease of a user that a run has answered, or of its only user.
    mutating func takeLease(of screenName: String?, from run: String) -> String {
        let folded: String? = screenName?.lowercased()
        let place: Int? = platformRuns[run]?.users.firstIndex {
            folded == nil || $0.user.screenName.lowercased() == folded
        }
        return place.flatMap { platformRuns[run]?.users.remove(at: $0).lease } ?? platformRuns[run]?.leases.first ?? run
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
            guard let user = lease.beingChecked.removeValue(forKey: screenName.lowercased()) else { return }
            lease.unanswered += 1
            lease.unanswerable.append(user.screenName)
        }
        remark(
            .checkerRemark("the platform does not tell who may write to \(screenName), so that user is given back"),
            on: lease)
    }

    mutating func endPlatformRun(_ name: String, failure: PlatformFailure?, now: Double) {
        guard runs.removeValue(forKey: name) != nil, let run = platformRuns.removeValue(forKey: name) else { return }
        noteRequest()
        var left: [(lease: String, users: [UserReference])] = []
        for id in run.leases {
            let hasOthers: Bool = platformRuns.values.contains { $0.leases.contains(id) }
            change(id) { lease, _ in
                let names: [String] = run.users.filter { $0.lease == id }.map(\.user.screenName).sorted()
                left.append((id, names.compactMap { lease.beingChecked.removeValue(forKey: $0.lowercased()) }))
                if !hasOthers { lease.run = .none(notBefore: now) }
            }
        }
        if let charge = run.pageCharge {
            if failure?.mayBeCharged != true { refund(charge) }
        } else if !isPaying || failure?.mayBeCharged == false {
            refund(left.reduce(0) { $0 + $1.users.count })
        }
        if case .stopping = phase { return }
        guard let failure else {
            totals.outlook.note(run, at: now)
            for (lease, users) in left { askAgain(about: users, of: lease) }
            if left.contains(where: { !$0.users.isEmpty }), checker.failures <= run.earlierFailures {
                checker.backOff(now: now)
            }
            return
        }
        // After a failure these users are retried last, because one of them may have caused it.
        for (id, users) in left {
            change(id) { lease, _ in
                lease.waiting.insert(
                    contentsOf: users, at: failure.isWait ? lease.waiting.startIndex : lease.waiting.endIndex)
            }
        }
        switch failure {
        case .wait(let seconds): pauseForRateLimit(seconds: seconds, now: now)
        case .temporary(let reason, let mayBeCharged):
            if mayBeCharged, isPaying { checker.chargedFailures += 1 }
            if checker.failures <= run.earlierFailures { handleOutage(reason, now: now) }
        case .permanent(let reason, _): stop(.failed(reason), now: now)
        case .listsRefused(let reason): stopLists(because: reason, now: now)
        }
    }

    /// Users that a successful answer has left out get a few more attempts, and are then given back.
    private mutating func askAgain(about users: [UserReference], of lease: String) {
        guard !users.isEmpty, let place = leases.firstIndex(where: { $0.id == lease }) else { return }
        for user in users { leases[place].omissions[user, default: 0] += 1 }
        let again = users.filter { leases[place].omissions[$0, default: 0] < Limits.checkerFailures }
        for user in users where !again.contains(user) {
            leases[place].forgetList(of: user.screenName)
            leases[place].unanswerable.append(user.screenName)
        }
        leases[place].waiting += again
        leases[place].unanswered += users.count - again.count
        if again.count < users.count { say(.unanswered(users: users.count - again.count)) }
    }

    /// The last words of a volunteer whose platform keeps failing.
    static func adviceAfter(failures: Int, _ reason: String) -> String {
        "\(failures) requests in a row failed: \(reason); check the connection to the platform and start again"
    }

    private mutating func handleOutage(_ reason: String, now: Double) {
        totals.crashes += 1
        checker.backOff(now: now)
        guard (checker.hasWorked ? checker.chargedFailures : checker.failures) < Limits.platformFailuresBeforeExit
        else {
            stop(.failed(Self.adviceAfter(failures: checker.failures, reason)), now: now)
            return
        }
        if !hasJustWoken(now: now) {
            say(.checkerFailed("\(reason); trying again in \(VolunteerNotice.duration(checker.restUntil - now))"))
        }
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
    private mutating func startListRun(at place: Int, of service: ListService, _ platform: PlatformTerms, now: Double) {
        let available: Int = budget.available(now: now)
        guard available > 0, let user = leases[place].waiting.first else { return }
        guard let list = leases[place].lists[user.screenName], let position = list.position else {
            return startRun(of: [(place, user)], now: now)
        }
        // One user more than `maxConnections` shows that the list is too long.
        let size: Int = min(platform.usersPerPage, max(0, service.maxConnections - list.count) + 1, available)
        let page = ListJob.Page(accountID: position.accountID, cursor: position.cursor, size: size)
        startRun(of: [(place, user)], page: page, pageCharge: size, now: now)
    }

    mutating func handle(_ step: ListStep, of name: String?, in run: String, now: Double) {
        if case .page(_, let read, _, _) = step, let charge = platformRuns[run]?.pageCharge, isPaying {
            refund(charge - read)
            platformRuns[run]?.pageCharge = 0
        }
        guard let folded = (name ?? platformRuns[run]?.users.first?.user.screenName)?.lowercased() else { return }
        let lease: String = takeLease(of: folded, from: run)
        guard let place = leases.firstIndex(where: { $0.id == lease }), let user = leases[place].beingChecked[folded]
        else { return }
        checker.succeeded()
        switch step {
        case .account(let id, let size, let name, let profile):
            let position = ListProgress.Position(
                accountID: id, size: max(0, size ?? 0), name: name, lacksSize: size == nil ? true : nil,
                profile: leases[place].wanted(profile, of: folded))
            beginList(of: user, position, at: place, now: now)
        case .page(let users, let read, let next, let hidden):
            addPage(users, read: read, next: next, hidden: hidden, of: user, at: place, now: now)
        }
        if leases[place].beingChecked.removeValue(forKey: user.screenName.lowercased()) != nil {
            leases[place].waiting = ([user] + Array(leases[place].waiting))[...]
        }
        noteRequest()
    }

    /// Decides from the account's look-up whether to read the pages of its list.
    private mutating func beginList(
        of user: UserReference, _ position: ListProgress.Position, at place: Int, now: Double
    ) {
        let lease = leases[place]
        let needed: Int = isPaying ? leases.flatMap(\.lists.values).reduce(0) { $0 + $1.remaining } : 0
        if let known = user.accountID, known != position.accountID {
            // The cluster rejects this row, and flags the user as possibly renamed.
            handle(position.row(for: user, .unknown), of: lease.id, now: now)
        } else if position.size > lease.listService?.maxConnections ?? 0 {
            handle(position.row(for: user, .skipped).sized(position.size), of: lease.id, now: now)
        } else if isPaying, !budget.admit(needed + position.size, now: now) {
            leases[place].giveUpList(of: user.screenName)
            say(
                .listGivenBack(
                    screenName: user.screenName,
                    "its \(position.size) users would exceed your limit; a higher limit is needed to read it"))
        } else {
            leases[place].lists[user.screenName, default: ListProgress()].position = position
            totals.outlook.lists += 1
            totals.outlook.pages += position.size / (configuration.platform?.usersPerPage ?? 1) + 1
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
            return say(
                .listGivenBack(screenName: user.screenName, "the platform keeps sending pages, and the list never ends")
            )
        }
        position.cursor = next
        position.reading = reading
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
            reading: ListProgress.Reading(isRepeated: true), hidden: position.hidden, profile: position.profile)
        second.position?.hidden?.beginSecondReading()
        if let cache = configuration.platform?.cacheSeconds, cache > 0 {
            second.position?.notBefore = now + Double(cache + 1)
        }
        leases[place].lists[user.screenName] = second
        isWorkSaved = false
    }
}

extension ListProgress.Position {
    fileprivate func row(for user: UserReference, _ outcome: Verdict, _ list: ListPart = ListPart()) -> CheckResult {
        let id = accountID.utf8.count <= CommonLimits.accountIDBytes ? accountID : nil
        return CheckResult(screenName: user.screenName, accountID: id, outcome: outcome, list: list).named(name)
            .described(by: profile)
    }
}
