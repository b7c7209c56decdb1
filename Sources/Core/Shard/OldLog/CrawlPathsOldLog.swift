import ShardMessages
import Values

/// What follows from an owner's paths in state version 14. Old logs replay by these rules. Never change what they do.
///
/// A path then stayed a reason for a task until its source was stopped, also after `service discover`.
struct OldLogCrawlPaths: UsesGraph {
    let stores: Stores

    private var stored: CrawlPaths { CrawlPaths(stores: stores) }

    /// For an owner whose user has or had a task of the service.
    func paths(of id: OwnerID) throws -> [CrawlPath] { try paths(of: graph.lists.owner(id) ?? ListOwner(id: id)) }

    func paths(of owner: ListOwner) throws -> [CrawlPath] { try stored.paths(of: owner) }

    func save(_ paths: [CrawlPath], of id: OwnerID, in service: ServiceName) throws {
        try stored.save(paths, of: id, in: service)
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
