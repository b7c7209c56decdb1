import ShardMessages
import Values

/// Which lists were followed before state version 15. Old logs replay by these rules. Never change what they do.
struct OldLogListFollowing: UsesUsers, UsesObservations, UsesGraph {
    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var ledger: DiscoveryLedger { graph.ledger }
    private var paths: OldLogCrawlPaths { OldLogCrawlPaths(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }

    /// Hands the lists that this log entry has decided to discovery.
    func finishEntry() throws {
        let changed: (lists: [OwnerID], skipping: [OwnerID]) = graph.takeChanged()
        for id in changed.lists {
            guard let owner = try graph.lists.owner(id) else { continue }
            try liftOutdatedBudgetStops(of: owner)
            try followCurrentList(of: owner)
        }
        for id in changed.skipping {
            try countIfSkipped(id)
            // The limit may have been raised while the list was leased.
            try OldLogCrawlSteering(stores: stores).askAgainIfSkipped(id)
        }
        for id in graph.takeWaiting() { try OldLogCrawlStops(stores: stores).withdrawIfStopped(id) }
    }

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

    func lead(of owner: ListOwner) throws -> CrawlPath? { try paths.lead(of: owner) }

    /// For a waiting list that was reverted, or leads nowhere any more.
    func drop(_ job: GraphJob, for stored: StoredList, of owner: ListOwner, isValid: Bool) throws {
        guard !isValid || job.kind == .followList else { return }
        var list = stored
        list.state = .interrupted
        try graph.lists.save(list)
        // If `maxDepth` was lowered meanwhile, this records that.
        if isValid, try paths.lead(of: owner) != nil { try followCurrentList(of: owner) }
    }

    private var obeysPresentLimits: Bool { context.version.includes(.discoveryPasses) }

    /// Queues the list, or records that it is beyond `maxDepth` or `maxConnections`.
    private func follow(_ stored: StoredList, by lead: CrawlPath, in service: Service) throws {
        var list: StoredList = stored
        if obeysPresentLimits, list.size > service.settings.maxConnections {
            try ledger.liftStop(.dailyBudget, of: list.id, service.name)
            return try countIfSkipped(list.id.owner)
        }
        var isRepeated = list.state == .followed
        list.state = .followed
        try graph.lists.save(list)
        guard lead.depth < service.settings.maxDepth else {
            if isRepeated {
                guard obeysPresentLimits else { return }
                // The limit may have been lowered since the list was followed.
                for reason in [DiscoveryStop.maxDepth, .dailyBudget] {
                    try ledger.liftStop(reason, of: list.id, service.name)
                }
            }
            return try discovery.leaveOut(list.size, of: list.id, .maxDepth, service.name)
        }
        if isRepeated {
            try ledger.liftStop(.dailyBudget, of: list.id, service.name)
            // If `maxDepth` had stopped this list, none of its names has been counted yet, so this is not a repetition.
            isRepeated = try !ledger.liftStop(.maxDepth, of: list.id, service.name)
        }
        try discovery.queue(list, isRepeated: isRepeated, in: service.name)
    }

    /// For an owner that is being deleted: nothing of it is left that a higher limit could continue.
    func liftLimits(of owner: ListOwner) throws {
        guard context.version.includes(.discoveryPasses), let service = graph.service(of: owner.id) else { return }
        for stop in try ledger.stops(of: owner.id) where stop.reason == .maxDepth || stop.reason == .dailyBudget {
            try ledger.liftStop(stop.reason, of: stop.list, service.name)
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
            try ledger.liftStop(.dailyBudget, of: id, history.service.name)
            // If a revert or its undoing makes it the current list again, it is followed again.
            guard !present.contains(id.number), var list = try graph.lists.list(id) else { continue }
            list.state = .interrupted
            try graph.lists.save(list)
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
}
