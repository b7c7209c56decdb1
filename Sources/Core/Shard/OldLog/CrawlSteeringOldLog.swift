import ShardMessages
import Values

/// Seeds, stops and `service discover` in state version 14. Old logs replay by these rules. Never change what they do.
struct OldLogCrawlSteering: UsesUsers, UsesTasks, UsesQueues, UsesObservations, UsesGraph {
    let stores: Stores

    private var paths: OldLogCrawlPaths { OldLogCrawlPaths(stores: stores) }
    private var following: OldLogListFollowing { OldLogListFollowing(stores: stores) }
    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var unwanted: OldLogUnwantedTasks { OldLogUnwantedTasks(stores: stores) }

    /// Begins a job for each order that the new configuration brings. Two orders of one kind need only one.
    func takeOrders(since earlier: [Service]) throws {
        for service in context.configuration.services where service.runs.present > 0 {
            let before = earlier.first { $0.name == service.name }?.runs ?? CrawlRuns()
            let number = queues.services.firstIndex(of: service.name).map(Int64.init)
            if service.runs.afterStop > before.afterStop {
                try graph.jobs.save(GraphJob(kind: .beginRun, subject: number ?? GraphJob.serviceWithoutTasks))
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
        try graph.ledger.set(.lastSeedRun, to: context.latestRun, of: name)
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

    /// An operator wants the task, so it stays when no dataset needs it any more. A user without one becomes a seed.
    func taskOrdered(for user: UserRow, in service: ServiceName) throws {
        let mayCrawl = graph.isInUse || context.schema(of: service) == .users
        if context.version.includes(.discoveryPasses), mayCrawl, try !tasks.isMarked(user, for: service) {
            _ = try beginSeeds(in: service)
            try makeSeed(user.uid, in: service)
        }
        try unwanted.noteOrder(for: user, in: service)
    }

    /// Returns whether a crawl goes on from the user's stored result.
    func markOrdered(for user: UserRow, in service: ServiceName) throws -> Bool {
        var goesOn = false
        if context.version.includes(.discoveryPasses) {
            goesOn =
                try makeSeed(user.uid, in: service) && tasks.isMarked(user, for: service)
                && takeUp(graph.ownerID(user.uid, service))
        } else {
            try OldLogDiscovery(stores: stores).lowerDepth(of: user.uid, in: service, to: 0)
        }
        try unwanted.noteOrder(for: user, in: service)
        return goesOn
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
        try following.liftOutdatedBudgetStops(of: owner)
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
        try following.followCurrentList(of: owner, again: true)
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
        try unwanted.noteOrder(for: user, in: service.name)
        return try marker.recheck(user, marking, queues.queue(marking), origin: .need)
    }
}

/// Withdraws the waiting tasks that only stopped crawls have asked for.
///
/// A job goes over the owners once for each stop. A leased task cannot be taken back, so a task is looked at again whenever it
/// begins to wait: after a lease, a revert or a late addition.
struct OldLogCrawlStops: UsesUsers, UsesTasks, UsesObservations, UsesDatasets, UsesGraph {
    /// What a withdrawal costs, in rows of an entry.
    private static let rowsPerTask: Int = 3

    let stores: Stores

    private var paths: OldLogCrawlPaths { OldLogCrawlPaths(stores: stores) }
    private var following: OldLogListFollowing { OldLogListFollowing(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    /// Stops the next owner. Returns the next cursor, or `nil` at the end.
    func stopNextOwner(_ job: GraphJob, _ rows: inout Int) throws -> Int64? {
        guard let owner = try graph.lists.firstOwner(from: OwnerID(rawValue: job.cursor)) else { return nil }
        if owner.id.service == job.subject { try following.liftOutdatedBudgetStops(of: owner) }
        rows += Self.rowsPerTask
        try withdrawIfStopped(owner.id)
        return owner.id.next.rawValue
    }

    func withdrawIfStopped(_ id: OwnerID) throws {
        guard let service = graph.service(of: id), try paths.isStopped(id), let user = try users.find(uid: id.uid),
            user.name != nil, let last = try tasks.latest(of: user, service: service.name)
        else { return }
        let task = try tasks.status(of: last)
        guard task.outcome.isWaiting, task.state != .leased, !user.marks.contains(.rechecked) else { return }

        // Of the lists that have a result, discovery asks only for skipped ones again.
        let findings = try Findings(of: user, for: service.name, in: observations)
        guard (findings.decision?.row.verdict ?? .skipped) == .skipped else { return }
        if let question = Question(answeredBy: service), try leaveToDatasets(question, about: user, findings) { return }

        try withdrawAndRecount([(task, user)])
        for source in try paths.paths(of: id).compactMap(\.source) {
            try graph.crawl.park(user.uid, by: source, isStopped: true)
        }
    }

    /// Returns whether a dataset needs the task. It then ends with that dataset.
    private func leaveToDatasets(_ question: Question, about user: UserRow, _ findings: Findings) throws -> Bool {
        guard datasets.isInUse else { return false }
        if user.marks.contains(.ordered(question)) {
            try users.mark(user.uid, .ordered(question), false)
            datasets.noteChange(ofUser: user.uid)
        }
        return try needs.parts(asking: question, about: user).contains {
            try needs.reasonToAsk(question, about: user, with: findings, in: $0) != nil
        }
    }
}
