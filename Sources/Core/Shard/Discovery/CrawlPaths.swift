import ShardMessages
import Values

/// How a crawl has reached an owner. An owner has at most one path for each source.
struct CrawlPath: Equatable {
    /// The `run` of a path that a revert has taken back. No real run has this number.
    static let reverted: Int = Int(Int32.max)

    /// The service whose list has named the owner; `nil` for a seed, which an operator has named.
    let source: ServiceName?
    /// See ``CrawlRuns``.
    var run: Int
    /// The steps from a seed.
    var depth: Int

    var isSeed: Bool { source == nil }
    var isReverted: Bool { run == Self.reverted }
}

/// Keeps the paths to each owner, and answers two questions from them.
///
/// - Whether a crawl *reaches* the owner now. That takes a seed that is not stopped, or a path of its source's present run.
/// - Whether its list *leads on*, and at which depth. The owner's own service must not have been stopped since either.
///
/// The path of a seed, and one from another service, is an *entrance*. `service discover` takes the entrances into its new
/// run. Their lists then replace the paths of the accounts in them, and so on. So the run ends where a new crawl would.
struct CrawlPaths: UsesTasks, UsesQueues, UsesGraph {
    let stores: Stores

    func paths(of user: UserRow, in service: Service) throws -> [CrawlPath] {
        guard let number = queues.services.firstIndex(of: service.name) else { return [] }
        if let owner = try graph.lists.owner(OwnerID(uid: user.uid, service: number)) { return try paths(of: owner) }

        // A user that an operator has added has no row, if it is a seed of an earlier release or its service reads no lists.
        guard let task = try tasks.latest(of: user, service: service.name),
            try service.schema == .users
                || OldLogTasks(stores: stores).origin(of: task, user, in: service).contains(.order)
        else { return [] }
        return [CrawlPath(source: nil, run: 0, depth: 0)]
    }

    func paths(of owner: ListOwner) throws -> [CrawlPath] {
        guard owner.depth != ListOwner.outsideCrawl else { return [] }
        let stored = try graph.crawl.paths(of: owner.id)
        guard stored.isEmpty else { return stored }
        let source = owner.depth == 0 ? nil : graph.service(of: owner.id).map(usualSource)
        return [CrawlPath(source: source, run: 0, depth: owner.depth)]
    }

    /// The usual path is not stored, and none was before state version 14.
    private func usualSource(of service: Service) -> ServiceName {
        guard service.schema != .users else { return service.name }
        let feeder = context.configuration.services.first {
            $0.discoversFor.contains(service.name) && $0.schema == .users
        }
        return feeder?.name ?? service.name
    }

    /// Replaces the owner's paths, and adds the owner if it is new.
    func save(_ paths: [CrawlPath], of id: OwnerID, in service: ServiceName) throws {
        try graph.lists.add(id, depth: depth(by: paths, in: service))
        let isUsual = paths.count == 1 && paths[0].run == 0 && (paths[0].source ?? service) == service
        try graph.crawl.setPaths(isUsual ? [] : paths, of: id)
    }

    /// A path of an earlier run gives the depth only until the owner has a present one. A seed stays at depth 0.
    private func depth(by paths: [CrawlPath], in name: ServiceName) -> Int {
        if paths.count > 1, context.version.includes(.taskReasons), let service = context.service(name),
            let depth = paths.filter({ $0.isSeed || isPresent($0, in: service) }).map(\.depth).min()
        {
            return depth
        }
        return paths.reduce(ListOwner.outsideCrawl) { min($0, $1.depth) }
    }

    // MARK: What follows from them

    /// Whether a crawl reaches the owner by this path now.
    func isPresent(_ path: CrawlPath, in service: Service) -> Bool {
        guard let source = path.source else { return service.runs.admitsEntrance(of: path.run) }
        return !path.isReverted && path.run >= context.service(source)?.runs.present ?? 0
    }

    /// The shortest path by which the owner's list leads on, in the latest run of any such path; `nil` if it leads nowhere.
    func lead(among paths: [CrawlPath], in service: Service) -> CrawlPath? {
        var lead: CrawlPath?
        for path in paths where isPresent(path, in: service) && service.runs.admitsEntrance(of: path.run) {
            let run = max(path.run, service.runs.present, lead?.run ?? 0)
            if path.depth < lead?.depth ?? .max { lead = path }
            lead?.run = run
        }
        return lead
    }

    /// The service whose stop has ended this path; `nil` if it is present, or has ended in another way.
    func stopper(of path: CrawlPath, in service: Service) -> ServiceName? {
        guard !path.isReverted, !isPresent(path, in: service) else { return nil }
        guard let source = path.source.flatMap(context.service) else { return service.name }
        return source.runs.afterStop > source.runs.lastWalk ? source.name : nil
    }

    // MARK: A new path

    /// The owner's paths with one more that a list has given; `nil` if that changes nothing.
    func improving(_ paths: [CrawlPath], by new: CrawlPath, in service: Service) -> [CrawlPath]? {
        // A seed is as near as can be. But another service's path is an entrance, which stays if the seed is forgotten.
        let isEntrance = new.source != service.name && service.schema == .users
        if !isEntrance, lead(among: paths, in: service)?.isSeed == true { return nil }
        guard let place = paths.firstIndex(where: { $0.source == new.source }) else { return paths + [new] }
        guard isPresent(new, in: service) else { return nil }

        let old = paths[place]
        var improved = paths
        improved[place] = new
        guard isPresent(old, in: service) else { return improved }

        let outlivesStop = !service.runs.admitsEntrance(of: old.run) && service.runs.admitsEntrance(of: new.run)
        guard new.depth < old.depth || outlivesStop else { return nil }
        (improved[place].run, improved[place].depth) = (max(old.run, new.run), min(old.depth, new.depth))
        return improved
    }
}
