import enum Values.CommonLimits
import struct Values.PlatformTerms

/// How a volunteer keeps the pace of a platform that takes many requests at a time.
///
/// A run starts only when its turn has come, so the most pressing one gets it. A list that has begun goes first, because
/// its pages follow each other. Then come batches of profiles, and last a new list, the longest first.
extension Volunteer {
    private struct WaitingPage {
        let place: Int
        let user: UserReference
        let position: ListProgress.Position
        let remaining: Int
    }

    var concurrentPlatform: PlatformTerms? { configuration.platform.flatMap { $0.requestsInFlight > 1 ? $0 : nil } }

    mutating func startConcurrentRuns(_ platform: PlatformTerms, now: Double) {
        let spacing: Double = configuration.requestsPerSecond.map { 1 / $0 } ?? 0
        // After a failure, one request finds out whether the platform is back.
        while runs.count < (checker.failures > 0 ? 1 : platform.requestsInFlight),
            isDue(max(checker.restUntil, nextTurn - spacing), now: now)
        {
            let pages: (begun: WaitingPage?, new: WaitingPage?) = nextPages(now: now)
            // The longest list may be one turn early: a wait before each of its pages would add up.
            let pagesLeft: Int = pages.begun.map { $0.remaining / platform.usersPerPage + 1 } ?? 0
            guard pagesLeft > 0 && pagesLeft + 1 >= totals.outlook.longest || isDue(nextTurn, now: now) else { return }
            let batch: [(place: Int, user: UserReference)] = pages.begun == nil ? nextBatch(platform, now: now) : []
            if !batch.isEmpty {
                startRun(of: batch, now: now)
            } else if let next = pages.begun ?? (awaitsSizes ? nil : pages.new) {
                let page = ListJob.Page(
                    accountID: next.position.accountID, cursor: next.position.cursor, size: platform.usersPerPage)
                // Free pages do not count toward the limits.
                startRun(of: [(next.place, next.user)], page: page, pageCharge: 0, now: now)
            } else {
                return
            }
            nextTurn = max(nextTurn, now - Limits.caughtUpRequests * spacing) + spacing
        }
    }

    /// Alone, it learns the sizes before it chooses a list, since the longest may decide the time of the whole job.
    private var awaitsSizes: Bool {
        configuration.isAlone
            && platformRuns.values.contains { run in
                run.pageCharge == nil && leases.contains { $0.hasLists && run.leases.contains($0.id) }
            }
    }

    /// The longest of the lists that have begun, and of those that have not.
    private mutating func nextPages(now: Double) -> (begun: WaitingPage?, new: WaitingPage?) {
        var (begun, new): (WaitingPage?, WaitingPage?)
        guard leases.reduce(0, { $1.hasLists ? $0 + $1.backlog : $0 }) < Limits.unreportedEntries else {
            return (nil, nil)
        }
        for (place, lease) in leases.enumerated() where lease.hasLists && now < lease.deadline {
            for user in lease.waiting {
                guard let list = lease.lists[user.screenName], let position = list.position,
                    isDue(position.notBefore ?? now, now: now)
                else { continue }
                let page = WaitingPage(place: place, user: user, position: position, remaining: list.remaining)
                if position.cursor == nil {
                    if page.remaining > new?.remaining ?? -1 { new = page }
                } else if page.remaining > begun?.remaining ?? -1 {
                    begun = page
                }
            }
        }
        return (begun, new)
    }

    /// Users of one service whose profiles are needed, from as many leases as it takes to fill a request.
    private mutating func nextBatch(_ platform: PlatformTerms, now: Double) -> [(place: Int, user: UserReference)] {
        let size: Int = min(platform.usersPerRequest, budget.available(now: now))
        let underWay: Int = leases.reduce(0) { $1.hasLists ? $0 : $0 + $1.beingChecked.count + $1.backlog }
        let hasRoom: Bool =
            underWay + size <= (configuration.isAlone ? CommonLimits.lookupsPerWindow : Limits.verdictsUnderWay)
        var batches: [(service: String, users: [(place: Int, user: UserReference)])] = []
        for (place, lease) in leases.enumerated() where now < lease.deadline && (hasRoom || lease.hasLists) {
            let index: Int = batches.firstIndex { $0.service == lease.service } ?? batches.count
            for user in lease.waiting where lease.lists[user.screenName]?.position == nil && size > 0 {
                if index == batches.count { batches.append((lease.service, [])) }
                guard !batches[index].users.contains(where: { $0.user.screenName == user.screenName }) else { continue }
                batches[index].users.append((place, user))
                if batches[index].users.count == size { return batches[index].users }
            }
        }
        // A lease that is on its way may fill the request.
        guard case .working = phase,
            leasing.inFlight && leaseRequest?.request.waitSeconds == 0 || mayAskForLeases(now: now)
        else { return batches.first?.users ?? [] }
        return []
    }

    // MARK: Leases

    /// Brings the outlook up to date with the lists that are held.
    mutating func surveyLists() {
        let size: Int = configuration.platform?.usersPerPage ?? 1
        let left: [Int] = leases.flatMap {
            $0.lists.values.compactMap { $0.position == nil ? nil : $0.remaining / size + 1 }
        }
        (totals.outlook.open, totals.outlook.pagesLeft) = (left.count, left.reduce(0, +))
        totals.outlook.longest = left.max() ?? 0
    }

    /// The leases to ask the next service for, and the most users in each; none while the work in hand keeps the pace.
    func demand(_ platform: PlatformTerms, now: Double) -> (leases: Int, users: Int?) {
        // Requests still to be sent, and how many of them could be under way at the same time.
        var (verdicts, requests, streams): (Int, Double, Int) = (0, 0, 0)
        for lease in leases where !lease.hasLists { verdicts += lease.waiting.count }
        let service: String? = services.names.first
        let room: Int = cap - leases.count { $0.service == service }
        guard verdicts < CommonLimits.lookupsPerWindow else { return (0, nil) }
        // A service at its cap is asked all the same, since the answer turns to the next one.
        guard !configuration.isAlone else { return (1, nil) }
        for lease in leases where lease.hasLists {
            for user in lease.waiting + lease.beingChecked.values {
                let list: ListProgress? = lease.lists[user.screenName]
                guard list?.position?.notBefore ?? now <= now else { continue }
                streams += 1
                requests +=
                    list?.position == nil
                    ? totals.outlook.pagesPerList : Double((list?.remaining ?? 0) / platform.usersPerPage + 1)
            }
        }
        let rate: Double = min(configuration.requestsPerSecond ?? .infinity, Limits.plannedRate)
        let needed: Int = min(Int(rate * totals.outlook.roundTrip) + 1, platform.requestsInFlight)
        let ahead: Double = rate * Limits.secondsAhead - requests
        guard ahead > 0 || streams + verdicts / platform.usersPerRequest < needed else { return (0, nil) }
        guard let service, services.listServices.contains(service) else { return (1, nil) }
        // The first lease shows how long the lists are.
        guard totals.outlook.lists > 0 || !leases.contains(where: { $0.hasLists && !$0.isChecked }) else {
            return (0, nil)
        }
        let perList: Double = max(1, totals.outlook.pagesPerList)
        let users: Int = max(1, Int((rate * Limits.secondsPerLease - requests) / perList))
        // One request for profiles serves several leases, which have four lists by default.
        return (totals.outlook.lists == 0 ? 1 : max(1, min(room, Int(ahead / perList / 4))), users)
    }
}
