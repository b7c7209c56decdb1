import HashRing
import ShardMessages

/// Carries out the commands, events and jobs about lists.
struct GraphWork: UsesUsers, UsesQueues, UsesGraph {
    let stores: Stores

    private var erasure: Erasure { Erasure(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var batches: DiscoveryBatches { DiscoveryBatches(stores: stores) }
    private var discovered: DiscoveredUsers { DiscoveredUsers(stores: stores) }
    private var steering: CrawlSteering { CrawlSteering(stores: stores) }
    private var oldLog: OldLogDiscovery { OldLogDiscovery(stores: stores) }
    private var deleting: DeletingUsers { DeletingUsers(stores: stores) }

    func apply(_ command: GraphCommand) throws -> Outcome {
        guard context.version.includes(.relationsAndTrust) else { return .refused(.notConfigured) }
        switch command {
        case .block(let name, let isBlocked): try erasure.setBlocked(isBlocked, for: name)
        case .remove(let name):
            // Discovery may have added the user since the caller looked.
            return try users.find(name) == nil ? try erasure.remove(name) : try deleting.delete(name)
        case .adopt(let state):
            try erasure.adopt([state])
            // Most names are then erased before the deletion is answered.
            try step()
        case .discover(let service):
            guard graph.isInUse, let number = queues.services.firstIndex(of: service) else { break }
            try graph.jobs.save(GraphJob(kind: .findStoppedLists, subject: Int64(number)))
        case .forgetSeed(let name, let service):
            guard context.version.includes(.taskReasons) else { return .refused(.notConfigured) }
            try steering.forgetSeed(name, in: service)
        case .endWalk: try CrawlWalk(stores: stores).end()
        }
        return .done
    }

    func take(_ event: GraphEvent, from source: ShardID) throws {
        switch event {
        case .listsInUse: try graph.beginUse()
        case .names(let states): try erasure.adopt(states)
        case .found, .settled, .budgetAsked, .budgetGranted: try oldLog.take(event, from: source)
        }
    }

    func apply(_ command: DiscoveryCommand) throws -> Outcome {
        guard context.version.includes(.discoveryPasses) else { return .refused(.notConfigured) }
        switch command {
        case .beginBatch(let chunks): try batches.begin(chunks: chunks)
        case .takeBudget(let requests): return .budgetGrants(try requests.map(graph.passes.grant))
        case .add(let additions): return .additionReceipts(try additions.map(discovered.apply))
        case .returnBudget(let returns): try returns.forEach(graph.passes.close)
        case .endPass(let end): try batches.apply(end)
        }
        return .done
    }

    /// Whether ``step()`` has work to do now.
    var hasWork: Bool { firstRunnableKind != nil }

    /// The next step takes the first job of this kind or a later one. Waiting lists are no work for a step: the leader takes them.
    private var firstRunnableKind: GraphJob.Kind? {
        if graph.jobs.erasureCount > 0 { return .findReturnedUsers }
        guard context.version.includes(.discoveryPasses) else { return oldLog.hasWork ? .followList : nil }
        if graph.jobs.isRecordingSeeds { return .recordSeeds }
        if graph.jobs.runCount > 0 { return .beginRun }
        let maySearch = !graph.ledger.isPaused && graph.jobs.waitingLists < Limits.listsQueuedAhead
        return graph.jobs.searchCount > 0 && maySearch ? .findStoppedLists : nil
    }

    /// Advances jobs by about ``Limits/rowsPerEntry`` rows.
    func step() throws {
        var rows = 0
        var findings: [ShardID: [GraphEvent.Finding]] = [:]
        while rows < Limits.rowsPerEntry, let kind = firstRunnableKind, var job = try graph.jobs.first(from: kind) {
            rows += 1
            let cursor: Int64? =
                switch job.kind {
                case .findReturnedUsers: try erasure.findReturnedUsers(after: job.cursor, &rows)
                case .announceDeletions: try erasure.announceDeletions(after: job.cursor, &rows)
                case .eraseName: try erasure.erase(name: job.subject, &rows) ? nil : 0
                case .eraseOwner: try graph.visitChunks(of: job, &rows, erasure.erase)
                case .dropList: try graph.visitChunks(of: job, &rows) { try erasure.drop(job.listNumber, from: $0) }
                case .followList, .followListAgain: try oldLog.collect(job, into: &findings, &rows)
                case .findStoppedLists: try discovery.findStoppedList(job, &rows)
                case .followEntrances where !context.version.includes(.taskReasons):
                    try OldLogCrawlSteering(stores: stores).followNextEntrance(job, &rows)
                case .beginRun where !context.version.includes(.taskReasons):
                    try OldLogCrawlStops(stores: stores).stopNextOwner(job, &rows)
                case .followEntrances, .beginRun: try steering.reviewNextOwner(job, &rows)
                case .recordSeeds: try OldLogTasks(stores: stores).recordSeeds(after: job.cursor, &rows)
                }
            job.cursor = cursor ?? 0
            if cursor == nil { try graph.jobs.finish(job) } else { try graph.jobs.save(job) }
        }
        try oldLog.send(findings)
        if graph.jobs.discoveryCount == 0 { graph.ledger.flow.due = nil }
    }

    /// Repeats the effects of the events and additions that a backup lost. Every shard learns of every deletion, and
    /// discovery goes over the current lists again. O(deleted names × shards + owners).
    static func reconcile(_ shards: [GraphWork], losesEvents: Bool) throws {
        let losesAdditions = try PassTables.reconcile(shards.map(\.graph.passes))
        guard losesEvents || losesAdditions, shards.contains(where: \.graph.isInUse) else { return }

        let states = try shards.reduce(into: Set<NameState>()) { $0.formUnion(try $1.graph.deleted.all()) }
            .sorted { ($0.key, $0.version) < ($1.key, $1.version) }
        for work in shards {
            try work.graph.beginUse()
            try work.erasure.adopt(states)
            try work.discovery.restart()
        }
    }
}
