import ShardMessages
import Values

/// Adds the accounts in follower and following lists as users, and creates tasks for them, once a list has become a
/// verdict.
///
/// This part decides which lists wait to be followed, and keeps the record of what was left out. The coordinator's
/// `DiscoveryRound` takes them from there, and is the place to begin reading. It calls ``DiscoveryBatches`` in the list's
/// shard, ``DiscoveredUsers`` in the name's shard, and ``PassTables`` for the budget. ``CrawlPaths`` says which lists lead on.
struct Discovery: UsesUsers, UsesTasks, UsesQueues, UsesObservations, UsesGraph {
    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var ledger: DiscoveryLedger { graph.ledger }
    private var paths: CrawlPaths { CrawlPaths(stores: stores) }

    // MARK: In the list's shard

    /// Follows the lists that the owner's present relations come from. That is the current one, unless it is short. With
    /// `again`, also those that were followed before.
    func followCurrentList(of owner: ListOwner, again: Bool = false) throws {
        if obeysPresentLimits, try graph.skipped.size(of: owner.id) != nil { try countIfSkipped(owner.id) }
        guard owner.lists > 0, let lead = try paths.lead(of: owner), let history = try ListHistory(owner, in: lists)
        else { return }
        for number in try obeysPresentLimits ? history.presentLists() : history.currentList().map({ [$0] }) ?? [] {
            guard let list = try graph.lists.list(ListID(owner: owner.id, number: number)), list.size > 0,
                again || list.state == .complete || list.state == .interrupted
            else { continue }
            try follow(list, by: lead, in: history.service)
        }
    }

    private var obeysPresentLimits: Bool { context.version.includes(.discoveryPasses) }

    /// Queues the list, or records that it is beyond `maxDepth` or `maxConnections`.
    private func follow(_ stored: StoredList, by lead: CrawlPath, in service: Service) throws {
        var list: StoredList = stored
        if obeysPresentLimits, list.size > service.settings.maxConnections {
            try liftStop(.dailyBudget, of: list.id, service.name)
            return try countIfSkipped(list.id.owner)
        }
        var isRepeated = list.state == .followed
        list.state = .followed
        try graph.lists.save(list)
        guard lead.depth < service.settings.maxDepth else {
            if isRepeated {
                guard obeysPresentLimits else { return }
                // The limit may have been lowered since the list was followed.
                for reason in [DiscoveryStop.maxDepth, .dailyBudget] { try liftStop(reason, of: list.id, service.name) }
            }
            return try leaveOut(list.size, of: list.id, .maxDepth, service.name)
        }
        if isRepeated {
            try liftStop(.dailyBudget, of: list.id, service.name)
            // If `maxDepth` had stopped this list, none of its names has been counted yet, so this is not a repetition.
            isRepeated = try !liftStop(.maxDepth, of: list.id, service.name)
        }
        try graph.jobs.add(isRepeated ? .followListAgain : .followList, list)
        // While clients have other work, delay following the list for a moment. Many lists then share one call to each
        // shard.
        let waiting = queues.counts[service.name].map { $0.pending + $0.bucketed } ?? 0
        let due = context.now.adding(seconds: waiting < Limits.amplePendingTasks ? 0 : 1)
        ledger.flow.due = min(due, ledger.flow.due ?? due)
    }

    /// Queues the next owner's list if a limit has stopped it. Returns the next cursor, or `nil` at the end.
    func findStoppedList(_ job: GraphJob, _ rows: inout Int) throws -> Int64? {
        guard let owner = try graph.lists.firstOwner(from: OwnerID(rawValue: job.cursor)) else { return nil }
        if owner.id.service == job.subject,
            try ledger.stops(of: owner.id).contains(where: { $0.reason == .maxDepth || $0.reason == .dailyBudget })
        {
            rows += owner.lists * Limits.rowsPerListHistory
            try followCurrentList(of: owner, again: true)
        }
        return owner.id.next.rawValue
    }

    func leaveOut(_ count: Int, of list: ListID, _ reason: DiscoveryStop, _ service: ServiceName) throws {
        try ledger.addToTotal(reason, count: count, of: service)
        if try graph.lists.owner(list.owner) != nil { try ledger.addStop(reason, count: count, to: list) }
    }

    /// Removes the record that this limit stopped the list. Returns whether there was such a record.
    @discardableResult
    func liftStop(_ reason: DiscoveryStop, of list: ListID, _ service: ServiceName) throws -> Bool {
        let count = try ledger.removeStop(reason, from: list)
        if count > 0 { try ledger.addToTotal(reason, count: -count, of: service) }
        return count > 0
    }

    /// For an owner that is being deleted: nothing of it is left that a higher limit could continue.
    func liftLimits(of owner: ListOwner) throws {
        guard context.version.includes(.discoveryPasses), let service = graph.service(of: owner.id) else { return }
        for stop in try ledger.stops(of: owner.id) where stop.reason == .maxDepth || stop.reason == .dailyBudget {
            try liftStop(stop.reason, of: stop.list, service.name)
        }
    }

    /// Forgets that lists of the owner wait for budget, if they are replaced or reverted, or lead nowhere. Otherwise the crawl
    /// would seem for ever to be ended by `dailyBudget`.
    func liftOutdatedBudgetStops(of owner: ListOwner) throws {
        guard context.version.includes(.discoveryPasses), owner.lists > 0 else { return }
        let waiting = try ledger.stops(of: owner.id).filter { $0.reason == .dailyBudget }.map(\.list)
        guard !waiting.isEmpty, let history = try ListHistory(owner, in: lists) else { return }

        let (present, leadsOn) = try (history.presentLists(), paths.lead(of: owner) != nil)
        for id in waiting where !present.contains(id.number) || !leadsOn {
            try liftStop(.dailyBudget, of: id, history.service.name)
            // If a revert or its undoing makes it the current list again, it is followed again.
            guard !present.contains(id.number), var list = try graph.lists.list(id) else { continue }
            list.state = .interrupted
            try graph.lists.save(list)
        }
    }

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
            try followCurrentList(of: owner, again: true)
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

    /// Updates whether the owner's list counts as skipped. If its length was not reported, it counts as
    /// `maxConnections` + 1.
    func countIfSkipped(_ id: OwnerID) throws {
        guard let service = graph.service(of: id), let user = try users.find(uid: id.uid), user.name != nil else {
            return
        }
        let row: ObservationRow? = try Findings(of: user, for: service.name, in: observations).decision?.row
        let size: Int = max(row?.details.listSize ?? 0, service.settings.maxConnections + 1)
        let skipped: Int? = try row?.verdict == .skipped ? size : sizeOfOverlongList(of: id, in: service)
        try graph.skipped.set(skipped, of: id, in: service.name)
    }

    /// The size of a crawl's list that was read under a higher limit than the present one, and so leads nowhere.
    private func sizeOfOverlongList(of id: OwnerID, in service: Service) throws -> Int? {
        guard context.version.includes(.discoveryPasses), let owner = try graph.lists.owner(id), owner.lists > 0,
            try paths.lead(of: owner) != nil, let number = try ListHistory(owner, in: lists)?.currentList(),
            let size = try graph.lists.list(ListID(owner: id, number: number))?.size
        else { return nil }
        return size > service.settings.maxConnections ? size : nil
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
