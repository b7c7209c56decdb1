import ShardMessages
import Values

/// Carries out what an operator does to a crawl: it adds seeds, and begins the jobs of a stop or of `service discover`.
struct CrawlSteering: UsesUsers, UsesQueues, UsesObservations, UsesDatasets, UsesGraph {
    /// Stands for a service that has no number in this shard. It can still have asked for the tasks of others.
    private static let serviceWithoutTasks: Int64 = -1

    let stores: Stores

    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var marker: TaskMarker { TaskMarker(stores: stores) }

    /// Begins a job for each order that the new configuration brings. Two orders of one kind need only one.
    func takeOrders(since earlier: [Service]) throws {
        for service in context.configuration.services where service.runs.present > 0 {
            let before = earlier.first { $0.name == service.name }?.runs ?? CrawlRuns()
            let number = queues.services.firstIndex(of: service.name).map(Int64.init)
            if service.runs.afterStop > before.afterStop {
                try graph.jobs.save(GraphJob(kind: .withdrawStopped, subject: number ?? Self.serviceWithoutTasks))
            }
            if service.runs.afterDiscover > before.afterDiscover, let number {
                try graph.jobs.save(GraphJob(kind: .followEntrances, subject: number))
            }
        }
    }

    // MARK: Seeds

    /// Notes that an operator adds seeds. Returns whether even a new user needs ``makeSeed(_:in:)``.
    func beginSeeds(in name: ServiceName) throws -> Bool {
        guard context.version.includes(.discoveryPasses), let service = context.service(name), service.schema == .users
        else { return false }
        try graph.ledger.noteSeed(inRun: context.latestRun, of: name)
        return service.runs.isStopped
    }

    /// Returns `false` if the user is a seed of the present run already.
    @discardableResult
    func makeSeed(_ uid: Int64, in name: ServiceName) throws -> Bool {
        guard let service = context.service(name), graph.isInUse || service.schema == .users else { return false }
        let id = graph.ownerID(uid, name)
        guard try paths.lead(among: paths.paths(of: id), in: service)?.depth != 0 else { return false }

        let run = service.runs.isStopped ? context.latestRun : 0
        try paths.save([CrawlPath(source: nil, run: run, depth: 0)], of: id, in: name)
        try graph.crawl.unpark(uid, by: name)
        return true
    }

    // MARK: Going on

    /// Takes up the next owner if it is an entrance. Returns the next cursor, or `nil` at the end.
    func followNextEntrance(_ job: GraphJob, _ rows: inout Int) throws -> Int64? {
        let start = OwnerID(rawValue: job.cursor)
        // A seed whose list was skipped has no row among the owners.
        let next = try [graph.lists.firstOwner(from: start)?.id, graph.skipped.first(from: start)]
        guard let id = next.compactMap(\.self).min() else { return nil }
        guard id.service == job.subject, let service = graph.service(of: id) else { return id.next.rawValue }

        let owner = try graph.lists.owner(id) ?? ListOwner(id: id)
        try discovery.liftOutdatedBudgetStops(of: owner)
        if try paths.paths(of: owner).contains(where: { $0.source != service.name }) {
            rows += Limits.rowsPerListHistory
            try takeUp(id)
        }
        return id.next.rawValue
    }

    /// Goes on from an owner that has got a better path: follows its list again, or asks for the one that was skipped.
    ///
    /// - Returns: whether it has either.
    @discardableResult
    func takeUp(_ id: OwnerID) throws -> Bool {
        let owner = try graph.lists.owner(id) ?? ListOwner(id: id)
        try discovery.followCurrentList(of: owner, again: true)
        return try askAgainIfSkipped(id) || owner.lists > 0
    }

    /// Asks again for a list that was skipped under a lower `maxConnections`, if the crawl wants it. Returns whether it has.
    @discardableResult
    func askAgainIfSkipped(_ id: OwnerID) throws -> Bool {
        guard context.version.includes(.discoveryPasses), try graph.skipped.size(of: id) != nil,
            let service = graph.service(of: id), service.state != .revoked,
            try paths.lead(among: paths.paths(of: id), in: service) != nil, let user = try users.find(uid: id.uid)
        else { return false }
        let result = try Findings(of: user, for: service.name, in: observations).decision?.row
        guard result?.isSkipped(butFits: service.settings.maxConnections) == true else { return false }

        let marking = Marking(service: service.name, lane: .normal)
        try datasets.noteOrder(for: user, in: service.name)
        return try marker.recheck(user, marking, queues.queue(marking))
    }
}
