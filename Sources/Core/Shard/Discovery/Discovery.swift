import ShardMessages
import Values

/// Adds the accounts in follower and following lists as users, and creates tasks for them, once a list has become a
/// verdict.
///
/// This part decides which lists wait to be followed, and keeps the record of what was left out. The coordinator's
/// `DiscoveryRound` takes them from there, and is the place to begin reading. It calls ``DiscoveryBatches`` in the list's
/// shard, ``DiscoveredUsers`` in the name's shard, and ``PassTables`` for the budget. ``CrawlPaths`` says which lists lead on.
struct Discovery: UsesUsers, UsesTasks, UsesQueues, UsesGraph {
    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var ledger: DiscoveryLedger { graph.ledger }
    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var oldLog: OldLogListFollowing { OldLogListFollowing(stores: stores) }

    // MARK: Which lists are followed

    /// Follows the owner's lists that lead on, and forgets the others. So the counts of what was left out are always about
    /// the lists that lead on now, each counted once.
    ///
    /// - Parameter again: also follows those that were followed before, and one that only a dataset has asked for.
    func follow(_ check: LatestCheck, again: Bool) throws {
        let service = check.service
        guard service.schema == .users, let owner = try graph.lists.owner(check.owner) else { return }
        let lead = paths.lead(among: check.paths, in: service)
        if lead != nil, !again, try keepsEarlierList(of: owner, check) { return }

        let present = try lead == nil ? [] : presentLists(of: owner, check)
        try countIfSkipped(check, isLeading: lead != nil, size: present.first?.size)

        var leading = present.filter { 0 < $0.size && $0.size <= service.settings.maxConnections }
        let isAtLimit = lead?.depth ?? 0 >= service.settings.maxDepth
        // A short list repeats the names of the one that it continues.
        if isAtLimit, let longest = leading.max(by: { $0.size < $1.size }) { leading = [longest] }
        if owner.lists > leading.count { try forgetLists(of: owner.id, in: service.name, except: leading.map(\.id)) }

        guard let lead else { return }
        for list in leading where again || list.state != .followed { try follow(list, by: lead, in: service) }
    }

    /// A dataset's lists discover nobody. So the crawl stays with the list that it has, unless that one was reverted.
    private func keepsEarlierList(of owner: ListOwner, _ check: LatestCheck) throws -> Bool {
        guard context.version.includes(.separateJobs), check.findings.decision?.row.verdict == .listed,
            try TaskReasons(stores: stores).isResultOnlyForDataset(check),
            let history = try ListHistory(owner, in: lists)
        else { return false }
        return try graph.lists.followed(of: owner.id).allSatisfy { try history.counts($0.id.number) }
    }

    /// For a caller that has only the owner, and may be replaying an old log.
    func followAgain(_ owner: ListOwner) throws {
        guard context.version.includes(.taskReasons) else {
            return try oldLog.followCurrentList(of: owner, again: true)
        }
        guard owner.lists > 0, let check = try TaskReasons(stores: stores).latestCheck(of: owner.id) else { return }
        try follow(check, again: true)
    }

    /// The lists that the owner's present relations come from, newest first. That is one, unless it is short. There are none
    /// while the crawl waits for a newer one, or if a new reading would give none.
    private func presentLists(of owner: ListOwner, _ check: LatestCheck) throws -> [StoredList] {
        guard owner.lists > 0, let decision = check.findings.decision,
            try decision.at >= ledger.freshSince(in: check.service.name),
            try check.findings.lastDecision(where: { $0.row.verdict != .unknown })?.row.verdict == .listed,
            try !wasFoundAbsent(check.user, since: decision.at),
            let history = try ListHistory(owner, in: lists)
        else { return [] }
        return try history.presentLists().compactMap { try graph.lists.list(ListID(owner: owner.id, number: $0)) }
    }

    /// Whether another service has found that the account is gone or has opted out, after its list was read.
    private func wasFoundAbsent(_ user: UserRow, since time: Timestamp) throws -> Bool {
        guard time < context.now, let last = try AnswerReader(stores: stores).lastCheckForGraph(of: user) else {
            return false
        }
        return last.isAbsent && last.checkedAt.map { $0 >= time } == true
    }

    /// Queues the list, or records that its names are beyond `maxDepth`.
    private func follow(_ stored: StoredList, by lead: CrawlPath, in service: Service) throws {
        let isAtLimit = lead.depth >= service.settings.maxDepth
        // The names of a list that `maxDepth` has stopped are not counted yet.
        let isRepeated = try stored.state == .followed && !isAtLimit && !ledger.hasStop(.maxDepth, on: stored.id)
        if isRepeated {
            try ledger.liftStop(.dailyBudget, of: stored.id, service.name)
        } else {
            if stored.state != .complete { try forget(stored.id, in: service.name) }
            var list = stored
            list.state = .followed
            try graph.lists.save(list)
        }
        guard !isAtLimit else { return try leaveOut(stored.size, of: stored.id, .maxDepth, service.name) }
        try queue(stored, isRepeated: isRepeated, in: service.name)
    }

    /// Hands the list to ``DiscoveryBatches``.
    func queue(_ list: StoredList, isRepeated: Bool, in service: ServiceName) throws {
        try graph.jobs.add(isRepeated ? .followListAgain : .followList, list)
        // While clients have other work, delay following the list for a moment. Many lists then share one call to each
        // shard.
        let waiting = queues.counts[service].map { $0.pending + $0.bucketed } ?? 0
        let due = context.now.adding(seconds: waiting < Limits.amplePendingTasks ? 0 : 1)
        ledger.flow.due = min(due, ledger.flow.due ?? due)
    }

    /// Makes the owner's lists count as if they had not been followed.
    func forgetLists(of owner: OwnerID, in service: ServiceName, except kept: [ListID] = []) throws {
        for var list in try graph.lists.followed(of: owner) where !kept.contains(list.id) {
            list.state = .interrupted
            try graph.lists.save(list)
            try endJobs(of: list.id)
        }
        for stop in try ledger.stops(of: owner) where !kept.contains(stop.list) {
            try ledger.liftStop(stop.reason, of: stop.list, service)
        }
    }

    private func forget(_ list: ListID, in service: ServiceName) throws {
        for stop in try ledger.stops(of: list.owner) where stop.list == list {
            try ledger.liftStop(stop.reason, of: list, service)
        }
        try endJobs(of: list)
    }

    private func endJobs(of list: ListID) throws {
        for kind in [GraphJob.Kind.followList, .followListAgain] where graph.jobs.waitingLists > 0 {
            try graph.jobs.finish(GraphJob(kind: kind, subject: list.owner.rawValue, listNumber: list.number))
        }
    }

    func ownerWillBeDeleted(_ owner: ListOwner) throws {
        guard context.version.includes(.taskReasons) else { return try oldLog.liftLimits(of: owner) }
        if let service = graph.service(of: owner.id) { try forgetLists(of: owner.id, in: service.name) }
    }

    // MARK: What was left out

    func leaveOut(_ count: Int, of list: ListID, _ reason: DiscoveryStop, _ service: ServiceName) throws {
        try ledger.add(count, leftOutFor: reason, of: service)
        if try graph.lists.owner(list.owner) != nil { try ledger.addStop(reason, count: count, to: list) }
    }

    /// Updates whether `maxConnections` leaves the owner's list out. A length that was not reported counts as one above the
    /// limit.
    ///
    /// - Parameter size: that of a stored list, which may have been read under a higher limit.
    private func countIfSkipped(_ check: LatestCheck, isLeading: Bool, size: Int?) throws {
        let limit = check.service.settings.maxConnections
        var skipped = size.flatMap { $0 > limit ? $0 : nil }
        if let result = check.findings.decision?.row, result.verdict == .skipped, isLeading || check.paths.isEmpty {
            skipped = max(result.details.listSize ?? 0, limit + 1)
        }
        try graph.skipped.set(skipped, of: check.owner, in: check.service.name)
    }

    /// Queues the next owner's list if a limit has stopped it. Returns the next cursor, or `nil` at the end.
    func findStoppedList(_ job: GraphJob, _ rows: inout Int) throws -> Int64? {
        guard let owner = try graph.lists.firstOwner(from: OwnerID(rawValue: job.cursor)) else { return nil }
        if owner.id.service == job.subject,
            try ledger.stops(of: owner.id).contains(where: { $0.reason == .maxDepth || $0.reason == .dailyBudget })
        {
            rows += owner.lists * Limits.rowsPerListHistory
            try followAgain(owner)
        }
        return owner.id.next.rawValue
    }

    // MARK: After a loss of data

    /// Follows all current lists again, after events or additions were lost. O(owners).
    func restart() throws {
        try graph.candidates.forgetAll()
        try followAllLists()
    }

    /// Like ``restart()``, while the other shards go on.
    func restartWhileRunning() throws {
        try OldLogDiscovery(stores: stores).claimAgain()
        try graph.passes.closeAllGrants()
        try followAllLists()
    }

    private func followAllLists() throws {
        ledger.flow.inFlight = 0
        var next = OwnerID(rawValue: 0)
        while let owner = try graph.lists.firstOwner(from: next) {
            try followAgain(owner)
            next = owner.id.next
        }
    }

    // MARK: From day to day

    /// The services whose discovery resumes each day with the users that exceeded the previous day's budget.
    private var resumingServices: [ServiceName] {
        guard graph.isInUse, context.version.includes(.accounts) else { return [] }
        return graph.listServices.filter { context.settings($0).resumeDaily }
    }

    /// When ``resumeIfDue()`` next has work to do.
    var nextResumption: Timestamp? {
        guard !resumingServices.isEmpty else { return nil }
        let seconds: Int = ((ledger.flow.resumedDay ?? 0) + 1) * DiscoveryLedger.secondsPerDay + Limits.resumingSeconds
        return Timestamp(milliseconds: 0).adding(seconds: seconds)
    }

    func resumeIfDue() throws {
        guard let due = nextResumption, due <= context.now else { return }
        let seconds: Int = Int(context.now.milliseconds / 1000) - Limits.resumingSeconds
        ledger.flow.resumedDay = seconds / DiscoveryLedger.secondsPerDay
        for service in resumingServices where try ledger.totals(of: service)[.dailyBudget] > 0 {
            try graph.jobs.save(GraphJob(kind: .findStoppedLists, subject: Int64(queues.number(of: service))))
        }
    }

    // MARK: Reading

    /// The least depth of a user over all services; `nil` if it was not discovered and has no list.
    func depth(of user: UserRow) throws -> Int? { try owners(of: user).map(\.depth).min() }

    func events(of user: UserRow) throws -> [EventRecord] {
        var events: [EventRecord] = []
        for owner in try owners(of: user) {
            let service = graph.service(of: owner.id)?.name
            if owner.depth > 0,
                let task = try tasks.chain(from: user.last).last(where: { tasks.service(of: $0.key) == service })
            {
                events.append(
                    EventRecord(
                        at: try tasks.table.arrival(of: task.key), kind: "discovered", service: service,
                        details: [.init(name: "depth", value: .number(owner.depth))]))
            }
            for (_, reason, at, count) in try ledger.stops(of: owner.id) {
                let details: [EventRecord.Detail] = [
                    .init(name: "reason", value: .text(reason.name)), .init(name: "count", value: .number(count)),
                ]
                events.append(EventRecord(at: at, kind: "discoveryStopped", service: service, details: details))
            }
        }
        return events
    }

    private func owners(of user: UserRow) throws -> [ListOwner] {
        graph.isInUse ? try graph.lists.owners(of: user.uid).filter { $0.depth != ListOwner.outsideCrawl } : []
    }
}
