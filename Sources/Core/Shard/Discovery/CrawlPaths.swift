import ShardMessages
import Values

/// How a crawl has reached an owner. An owner has at most one path for each source.
struct CrawlPath: Equatable {
    /// The service whose list has named the owner; `nil` for a seed, which an operator has named.
    let source: ServiceName?
    /// See ``CrawlRuns``.
    var run: Int
    /// The steps from a seed.
    var depth: Int
}

/// Keeps the paths to each owner, and answers two questions from them.
///
/// - Whether its list *leads on*, and at which depth. That takes a path of the service's present run.
/// - Whether its task is *stopped*. It is, if every path is from before its source's last stop.
///
/// The path of a seed, and one from another service, is an *entrance*. `service discover` takes the entrances into its new
/// run. Their lists then replace the paths of the accounts in them, and so on. So the run ends where a new crawl would.
struct CrawlPaths: UsesGraph {
    let stores: Stores

    /// For an owner whose user has or had a task of the service.
    func paths(of id: OwnerID) throws -> [CrawlPath] { try paths(of: graph.lists.owner(id) ?? ListOwner(id: id)) }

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
        try graph.lists.add(id, depth: paths.reduce(ListOwner.outsideCrawl) { min($0, $1.depth) })
        let isUsual = paths.count == 1 && paths[0].run == 0 && (paths[0].source ?? service) == service
        try graph.crawl.setPaths(isUsual ? [] : paths, of: id)
    }

    // MARK: What follows from them

    /// The shortest path by which the owner's list leads on, in the latest run of any such path; `nil` if it leads nowhere.
    func lead(of owner: ListOwner) throws -> CrawlPath? {
        try graph.service(of: owner.id).flatMap { lead(among: try paths(of: owner), in: $0) }
    }

    func lead(among paths: [CrawlPath], in service: Service) -> CrawlPath? {
        var lead: CrawlPath?
        for var path in paths where !isStopped(path) {
            if path.source != service.name { path.run = max(path.run, service.runs.afterDiscover) }
            guard path.run >= service.runs.present else { continue }
            let run = max(path.run, lead?.run ?? 0)
            if path.depth < lead?.depth ?? .max { lead = path }
            lead?.run = run
        }
        return lead
    }

    func isStopped(_ path: CrawlPath) -> Bool { path.run < runs(of: path).afterStop }

    /// Whether only stopped crawls have reached the owner.
    func isStopped(_ id: OwnerID) throws -> Bool {
        let paths = try paths(of: id)
        return !paths.isEmpty && paths.allSatisfy(isStopped)
    }

    /// Whether the path is of its source's present run.
    func isPresent(_ path: CrawlPath) -> Bool { path.run >= runs(of: path).present }

    private func runs(of path: CrawlPath) -> CrawlRuns { path.source.flatMap(context.service)?.runs ?? CrawlRuns() }

    // MARK: A new path

    /// The owner's paths with one more that a list has given; `nil` if that changes nothing.
    func improving(_ paths: [CrawlPath], by new: CrawlPath, in service: Service) -> [CrawlPath]? {
        let leadBefore = lead(among: paths, in: service)
        // A seed is as near as can be, and no stop withdraws its task.
        if leadBefore?.depth == 0 { return nil }
        guard let place = paths.firstIndex(where: { $0.source == new.source }) else { return paths + [new] }
        guard isPresent(new) else { return nil }

        let old = paths[place]
        let outlivesStop = old.run < service.runs.afterStop && new.run >= service.runs.afterStop
        guard !isPresent(old) || new.depth < old.depth || outlivesStop else { return nil }
        var improved = paths
        improved[place] = new
        if isPresent(old) {
            (improved[place].run, improved[place].depth) = (max(old.run, new.run), min(old.depth, new.depth))
        }
        return improved
    }
}
