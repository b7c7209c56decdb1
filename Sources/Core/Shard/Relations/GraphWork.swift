import HashRing
import ShardMessages

/// Carries out the commands, events and jobs about lists.
struct GraphWork: UsesUsers, UsesQueues, UsesGraph {
    let stores: Stores

    private var erasure: Erasure { Erasure(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var discovered: DiscoveredUsers { DiscoveredUsers(stores: stores) }
    private var deleting: DeletingUsers { DeletingUsers(stores: stores) }

    /// Hands the lists that this log entry has decided to discovery, and asks for the budget of the names that it has found.
    func finishEntry() throws {
        try discovered.sendClaims()
        let changed: (lists: [OwnerID], skipping: [OwnerID]) = graph.takeChanged()
        for id in changed.lists {
            if let owner = try graph.lists.owner(id) { try discovery.followCurrentList(of: owner) }
        }
        for id in changed.skipping { try discovery.countIfSkipped(id) }
    }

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
        }
        return .done
    }

    func take(_ event: GraphEvent, from source: ShardID) throws {
        switch event {
        case .listsInUse: try graph.beginUse()
        case .names(let states): try erasure.adopt(states)
        case .found(let findings):
            try graph.beginUse()
            try discovered.receive(findings, from: source)
        case .settled(let settlements): try discovery.record(settlements)
        case .budgetAsked(let claim):
            try graph.send(.budgetGranted(claim, allowed: graph.ledger.spend(claim)), to: source)
        case .budgetGranted(let claim, let allowed): try discovered.admit(claim, allowed: allowed)
        }
    }

    /// Advances jobs by about ``Limits/rowsPerEntry`` rows.
    func step() throws {
        var rows = 0
        var findings: [ShardID: [GraphEvent.Finding]] = [:]
        while rows < Limits.rowsPerEntry, graph.hasWork, var job = try graph.jobs.first() {
            rows += 1
            let cursor: Int64? =
                switch job.kind {
                case .findReturnedUsers: try erasure.findReturnedUsers(after: job.cursor, &rows)
                case .announceDeletions: try erasure.announceDeletions(after: job.cursor, &rows)
                case .eraseName: try erasure.erase(name: job.subject, &rows) ? nil : 0
                case .eraseOwner: try graph.visitChunks(of: job, &rows, erasure.erase)
                case .dropList: try graph.visitChunks(of: job, &rows) { try erasure.drop(job.listNumber, from: $0) }
                case .followList, .followListAgain: try discovery.collect(job, into: &findings, &rows)
                case .findStoppedLists: try discovery.findStoppedList(job, &rows)
                }
            job.cursor = cursor ?? 0
            if cursor == nil { try graph.jobs.finish(job) } else { try graph.jobs.save(job) }
        }
        for (shard, found) in findings.sorted(by: { $0.key < $1.key }) { try graph.send(.found(found), to: shard) }
        if graph.jobs.discoveryCount == 0 { graph.ledger.flow.due = nil }
    }

    /// Repeats the effects of events that a backup lost. Every shard learns of every deletion, and discovery goes over
    /// the current lists again. O(deleted names × shards + owners).
    static func reconcile(_ shards: [GraphWork]) throws {
        guard shards.contains(where: \.graph.isInUse) else { return }
        let states = try shards.reduce(into: Set<NameState>()) { $0.formUnion(try $1.graph.deleted.all()) }
            .sorted { ($0.key, $0.version) < ($1.key, $1.version) }
        for work in shards {
            try work.graph.beginUse()
            try work.erasure.adopt(states)
            try work.discovery.restart()
        }
    }
}
