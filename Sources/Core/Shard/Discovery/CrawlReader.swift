import Coding
import ShardMessages
import Values

/// Says how far a crawl is, and which lists it has left out.
struct CrawlReader: UsesUsers, UsesTasks, UsesQueues, UsesLeases, UsesObservations, UsesGraph {
    let stores: Stores

    private var currentName: CurrentName { CurrentName(stores: stores) }

    /// `nil` while the cluster has no lists.
    func counts(of service: ServiceName) throws -> DiscoveryCounts? {
        guard graph.isInUse else { return nil }
        var counts = try graph.ledger.totals(of: service)
        let unattributed = graph.jobs.runCount + graph.ledger.flow.inFlight
        counts.underWay = unattributed + graph.jobs.discoveryCount + graph.passes.listsInBatch
        // A shard that has not logged the rise yet may lack the table of skipped lists.
        guard context.version.includes(.discoveryPasses) else { return counts }

        var crawl = counts.crawl ?? CrawlCounts()
        let feeders = context.feeders[service] ?? []
        let busy = graph.listServices.filter { $0 == service || feeders.contains($0) }
        crawl.underWay = busy.reduce(unattributed) { $0 + underWay(in: $1) }
        if crawl.reasons != nil { try noteReasons(of: service, fedBy: feeders, in: &crawl) }
        if context.schema(of: service) == .users { try notePace(of: service, in: &crawl) }
        crawl.hasSkippedLists =
            try counts.skippedRelations > 0 && graph.skipped.includeCrawl(ofService: queues.number(of: service))
        counts.crawl = crawl
        return counts
    }

    private func underWay(in service: ServiceName) -> Int {
        let inBatch = graph.passes.progress.batch?.service == service ? graph.passes.listsInBatch : 0
        return inBatch + graph.jobs.discoveryCount(ofService: queues.number(of: service))
    }

    private func noteReasons(of service: ServiceName, fedBy feeders: [ServiceName], in counts: inout CrawlCounts) throws
    {
        counts.reasons?.onlyForDatasets = queues.counts[service]?.onlyForDatasets ?? 0
        counts.reasons?.isRunBeginning = graph.jobs.runCount > 0
        for feeder in feeders {
            let totals = try graph.ledger.totals(of: feeder)
            if totals.crawl?.lastSeedRun != nil || totals.discovered > 0 { counts.reasons?.isFed = true }
            guard let tasks = queues.counts[feeder] else { continue }
            counts.reasons?.waitingInFeeders += tasks.pending + tasks.bucketed + tasks.leased - tasks.onlyForDatasets
        }
    }

    private func notePace(of service: ServiceName, in counts: inout CrawlCounts) throws {
        let start = context.now.adding(seconds: -Limits.paceSample.seconds)
        for lease in try leases.newest(Limits.paceSample.leases)
        where lease.state == .done && lease.granted >= start && tasks.service(of: lease.first) == service {
            counts.recentLists += lease.userCount
            counts.recentSince = min(lease.granted, counts.recentSince ?? lease.granted)
        }
    }

    // MARK: The states of lists

    /// - Parameter name: `nil` for all services that have a direction.
    func askedLists(of name: ServiceName?, asOf: Timestamp?, _ page: Page) throws -> Listing<AskedList> {
        let services = graph.listServices.filter { $0 == name ?? $0 }.compactMap(context.service)
        guard !services.isEmpty else { return Listing(items: [], next: nil) }
        let after = min(max(0, page.cursor(Int64.self) ?? 0), users.nextUID)
        let limit = max(1, min(page.limit, Limits.rowsPerEntry) / services.count)
        let rows = try users.users(after + 1...Int64.max, limit: limit)

        var lists: [AskedList] = []
        for user in rows where user.name != nil && user.added <= asOf ?? user.added {
            lists += try services.compactMap { try list(of: user, in: $0, asOf: asOf) }
        }
        return Listing(items: lists, next: rows.count == limit ? rows.last?.uid.encoded() : nil)
    }

    private func list(of user: UserRow, in service: Service, asOf: Timestamp?) throws -> AskedList? {
        guard let direction = service.direction, try tasks.latest(of: user, service: service.name) != nil else {
            return nil
        }
        let findings = try Findings(of: user, for: service.name, asOf: asOf, in: observations)
        // An account that is no node of the graph must not give a node its name.
        guard findings.state != .unmarked || findings.decision != nil else { return nil }
        let owner = try graph.lists.owner(graph.ownerID(user.uid, service.name))
        let origin: AskedList.Origin =
            switch owner?.depth ?? 0 {
            case 0: .seed
            case ListOwner.outsideCrawl: .dataset
            default: .discovery
            }
        var list = try AskedList(
            owner: currentName.mention(of: user, asOf: asOf, orSeenAt: .never), direction: direction,
            state: ListState(findings, isOfPast: asOf != nil), origin: origin)
        if origin == .discovery, let owner { list.entranceDepth = try entranceDepth(of: owner, in: service) }
        return list
    }

    /// The least depth at which the list of another service has named the owner. A stop of that service leaves it as it is.
    private func entranceDepth(of owner: ListOwner, in service: Service) throws -> Int? {
        try CrawlPaths(stores: stores).paths(of: owner).filter { path in
            guard let source = path.source.flatMap(context.service), source.name != service.name else { return false }
            return !path.isReverted && path.run >= source.runs.lastWalk
        }.map(\.depth).min()
    }
}

extension ListState {
    /// A list that is read again meanwhile keeps its state, because the graph has its edges.
    init(_ findings: Findings, isOfPast: Bool) {
        let waits = !isOfPast && findings.state.isWaiting
        guard let result = findings.decision?.row else {
            switch findings.state {
            case .failed: self = .unavailable
            case .pending, .bucketed, .leased: self = .waiting
            case .done: self = isOfPast ? .waiting : .notRead
            case .unmarked: self = .notRead
            }
            return
        }
        if result.verdict == .listed {
            self = result.details.isListShort ? .short : .read
        } else if waits {
            self = .waiting
        } else {
            self = result.verdict == .skipped ? .skipped : .unavailable
        }
    }
}
