import ShardMessages
import Values

/// Carries out what an operator does to a crawl: it adds and forgets seeds, and begins each new run.
struct CrawlSteering: UsesUsers, UsesTasks, UsesQueues, UsesGraph {
    /// What the review of an owner costs, in rows of an entry.
    private static let rowsPerReview: Int = 3

    let stores: Stores

    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var reasons: TaskReasons { TaskReasons(stores: stores) }

    // MARK: Runs

    /// Begins a job for each service that has a new run in the new configuration. Two orders need only one.
    func takeOrders(since earlier: [Service]) throws {
        try CrawlWalk(stores: stores).takeChange(since: earlier)
        for service in context.configuration.services {
            let before = earlier.first { $0.name == service.name }?.runs ?? CrawlRuns()
            guard service.runs.present > before.present else { continue }
            if let time = service.runs.freshSince, time != before.freshSince {
                // The order's time may be ahead of this shard's. A list that is read from now on must be fresh.
                try graph.ledger.setFreshSince(min(time, context.now), in: service.name)
            }
            try graph.ledger.set(.reachedAgain, to: 0, of: service.name)
            let number = queues.services.firstIndex(of: service.name).map(Int64.init)
            try graph.jobs.save(GraphJob(kind: .beginRun, subject: number ?? GraphJob.serviceWithoutTasks))
        }
    }

    /// Takes the next owner into the new run. Returns the next cursor, or `nil` at the end.
    ///
    /// Only the entrances are still reached, so the review withdraws the tasks of all others, unless a ``CrawlWalk`` keeps
    /// them. After `service discover`, the lists of the entrances reach those again that are within the limits.
    func reviewNextOwner(_ job: GraphJob, _ rows: inout Int) throws -> Int64? {
        guard let owner = try graph.lists.firstOwner(from: OwnerID(rawValue: job.cursor)) else { return nil }
        guard owner.depth != ListOwner.outsideCrawl, let service = graph.service(of: owner.id) else {
            return owner.id.next.rawValue
        }

        let isOwn = owner.id.service == job.subject
        if isOwn { try discovery.forgetLists(of: owner.id, in: service.name) }
        if try isOwn || paths.paths(of: owner).contains(where: { !paths.isPresent($0, in: service) }) {
            rows += Self.rowsPerReview
            graph.review(isOwn && context.version.includes(.separateJobs) ? .path : .result, of: owner.id)
        }
        return owner.id.next.rawValue
    }

    // MARK: Seeds

    /// Notes that an operator adds seeds. Returns whether the service reads lists, so that new users need a seed's path.
    func beginSeeds(in name: ServiceName) throws -> Bool {
        guard context.schema(of: name) == .users else { return false }
        try graph.ledger.set(.lastSeedRun, to: context.latestRun, of: name)
        return true
    }

    func saveSeed(_ uid: Int64, in name: ServiceName, keeping entrances: [CrawlPath] = []) throws {
        let run = context.service(name)?.runs.isStopped == true ? context.latestRun : 0
        try paths.save([CrawlPath(source: nil, run: run, depth: 0)] + entrances, of: graph.ownerID(uid, name), in: name)
    }

    /// For a user that is there already. Returns whether a crawl goes on from its stored result.
    func makeSeed(_ user: UserRow, in name: ServiceName) throws -> Bool {
        guard let service = context.service(name), graph.isInUse || service.schema == .users else { return false }
        let earlier = try paths.paths(of: user, in: service)
        guard paths.lead(among: earlier, in: service)?.isSeed != true else { return false }
        let entrances = service.schema == .users ? earlier.filter { !$0.isSeed && $0.source != name } : []
        try saveSeed(user.uid, in: name, keeping: entrances)
        for source in [name] + earlier.compactMap(\.source) { try graph.crawl.unpark(user.uid, by: source) }
        guard service.schema == .users, try tasks.latest(of: user, service: name) != nil else { return false }

        let id = graph.ownerID(user.uid, name)
        graph.review(.path, of: id)
        return try graph.lists.owner(id)?.lists ?? 0 > 0
            || reasons.lacksTask(reasons.latestCheck(of: user, in: service))
    }

    func isSeed(_ user: UserRow, in name: ServiceName) throws -> Bool {
        guard let service = context.service(name), service.schema == .users else { return false }
        return try paths.paths(of: user, in: service).contains(where: \.isSeed)
    }

    /// Takes away the seed's path and the order for its list. Nothing about the account is erased.
    func forgetSeed(_ key: ScreenName, in name: ServiceName) throws {
        guard let user = try users.find(key), let service = context.service(name), try isSeed(user, in: name) else {
            return
        }
        let id = graph.ownerID(user.uid, name)
        try paths.save(paths.paths(of: user, in: service).filter { !$0.isSeed }, of: id, in: name)
        try cancelOrders(for: user, in: name)
        try graph.crawl.unpark(user.uid, by: name)
        graph.review(.result, of: id)
    }

    /// Earlier orders go too, because a revert would open them again.
    private func cancelOrders(for user: UserRow, in name: ServiceName) throws {
        guard context.version.includes(.openRequests) else {
            if let task = try tasks.latest(of: user, service: name) { try tasks.setOrigin(.need, of: task) }
            return
        }
        for task in try tasks.all(of: user, service: name) {
            try tasks.setOrigin(tasks.origin(of: task.key)?.intersection(.doubt) ?? .need, of: task.key)
        }
    }
}
