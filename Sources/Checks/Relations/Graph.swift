import HashRing
import ShardStore

/// The lists of a shard's users: their tables, and the entry points for the rest of the shard.
///
/// ``ListKind`` writes lists, ``RelationReader`` reads them, ``Discovery`` follows them and ``Erasure`` takes names
/// out of them. See the Architecture page.
final class Graph {
    static let tables =
        ListsTable.tables + RelationsTable.tables + GraphJobs.table + DeletedNames.table + DiscoveryLedger.tables

    let lists: ListsTable
    let relations: RelationsTable
    let jobs: GraphJobs
    let deleted: DeletedNames
    let ledger: DiscoveryLedger
    /// Whether any shard may have lists. Until then, reading or deleting a user involves only the user's shard.
    private(set) var isInUse: Bool

    private let context: ShardContext
    private let channels: Channels
    private let queues: TaskQueues
    private let tombstones: Tombstones
    /// The owners whose current list may have changed in this log entry.
    private var changed: [OwnerID] = []

    init(_ context: ShardContext, channels: Channels, queues: TaskQueues, tombstones: Tombstones) throws {
        self.context = context
        self.channels = channels
        self.queues = queues
        self.tombstones = tombstones
        let sql: StatementCache = context.sql
        lists = ListsTable(sql: sql)
        relations = RelationsTable(sql: sql)
        jobs = try GraphJobs(sql)
        deleted = try DeletedNames(sql)
        ledger = try DiscoveryLedger(context, sql)
        isInUse = try context.load("lists") ?? false
    }

    func key(_ name: ScreenName) -> NameKey { tombstones.shortHash(Array(name.folded.utf8)) }

    /// The service must have a queue.
    func ownerID(_ uid: Int64, _ service: ServiceName) -> OwnerID {
        OwnerID(uid: uid, service: queues.number(of: service))
    }

    func service(of owner: OwnerID) -> Service? {
        // After a restore, an event can name a service that this shard's copy does not have.
        queues.services.indices.contains(owner.service) ? context.service(queues.services[owner.service]) : nil
    }

    func send(_ event: GraphEvent, to shard: ShardID) throws { channels.emit(.graph(event), to: shard) }

    func sendToOthers(_ event: GraphEvent) throws {
        for shard in context.shards where shard != context.shard { try send(event, to: shard) }
    }

    // MARK: Tasks and leases

    func noteFirstTask(of service: ServiceName) throws {
        guard !isInUse, context.service(service)?.schema == .users else { return }
        try beginUse()
        try sendToOthers(.listsInUse)
    }

    private func beginUse() throws {
        guard !isInUse else { return }
        isInUse = true
        try context.store("lists", true)
        if !tombstones.isEmpty { try jobs.save(GraphJob(kind: .findReturnedUsers)) }
    }

    /// What a new lease tells its holder about lists; `nil` for other schemas.
    func terms(of name: ServiceName, users: Int) -> ListTerms? {
        guard let service = context.service(name), service.schema == .users else { return nil }
        return ListTerms(maxConnections: service.settings.maxConnections, nextParts: Array(repeating: 0, count: users))
    }

    func nextParts(of uids: [Int64], under lease: Lease) throws -> [Int] {
        var parts: [Int64: Int] = [:]
        for list in try lists.open(under: lease.number) { parts[list.id.owner.uid] = list.parts.count }
        return uids.map { parts[$0] ?? 0 }
    }

    /// Drops the lists that a lease leaves incomplete.
    func leaseEnded(_ lease: Lease) throws {
        guard isInUse else { return }
        for var list in try lists.open(under: lease.number) {
            list.state = .dropped
            list.overlaps = []
            try lists.save(list)
            try jobs.add(.dropList, list)
        }
    }

    func noteChange(of owner: OwnerID) { changed.append(owner) }

    /// Hands the lists that this log entry has decided to discovery.
    func finishEntry(in store: TaskStore) throws {
        guard !changed.isEmpty else { return }
        defer { changed = [] }
        for id in changed {
            if let owner = try lists.owner(id) { try Discovery(store).followCurrentList(of: owner) }
        }
    }

    // MARK: Commands, events and jobs

    func apply(_ command: GraphCommand, in store: TaskStore) throws -> Outcome {
        guard context.hasVersion3 else { return .refused(.notConfigured) }
        switch command {
        case .block(let name, let isBlocked): try Erasure(store).setBlocked(isBlocked, for: name)
        case .remove(let name):
            // Discovery may have added the user since the caller looked.
            return try store.users.find(name) == nil ? try Erasure(store).remove(name) : try store.delete(name)
        case .adopt(let state):
            try Erasure(store).adopt([state])
            // Most names are then erased before the deletion is answered.
            try step(in: store)
        case .discover(let service):
            guard isInUse, let number = queues.services.firstIndex(of: service) else { break }
            try jobs.save(GraphJob(kind: .findStoppedLists, subject: Int64(number)))
        }
        return .done
    }

    func take(_ event: GraphEvent, from source: ShardID, in store: TaskStore) throws {
        switch event {
        case .listsInUse: try beginUse()
        case .names(let states): try Erasure(store).adopt(states)
        case .found(let findings):
            try beginUse()
            try Discovery(store).receive(findings, from: source)
        case .settled(let settlements): try Discovery(store).record(settlements)
        case .budgetAsked(let claim): try send(.budgetGranted(claim, allowed: ledger.spend(claim)), to: source)
        case .budgetGranted(let claim, let allowed): try Discovery(store).admit(claim, allowed: allowed)
        }
    }

    /// Whether ``step(in:)`` has work to do now.
    var hasWork: Bool { jobs.erasureCount > 0 || (jobs.discoveryCount > 0 && ledger.maySend) }

    /// Advances jobs by about ``Limits/rowsPerEntry`` rows.
    func step(in store: TaskStore) throws {
        var rows = 0
        var findings: [ShardID: [GraphEvent.Finding]] = [:]
        let erasure = Erasure(store)
        while rows < Limits.rowsPerEntry, hasWork, var job = try jobs.first() {
            rows += 1
            let cursor: Int64? =
                switch job.kind {
                case .findReturnedUsers: try erasure.findReturnedUsers(after: job.cursor, &rows)
                case .announceDeletions: try erasure.announceDeletions(after: job.cursor, &rows)
                case .eraseName: try erasure.erase(name: job.subject, &rows) ? nil : 0
                case .eraseOwner: try visitChunks(of: job, &rows, erasure.erase)
                case .dropList: try visitChunks(of: job, &rows) { try erasure.drop(job.listNumber, from: $0) }
                case .followList, .followListAgain: try Discovery(store).collect(job, into: &findings, &rows)
                case .findStoppedLists: try Discovery(store).findStoppedList(job, &rows)
                }
            job.cursor = cursor ?? 0
            if cursor == nil { try jobs.finish(job) } else { try jobs.save(job) }
        }
        for (shard, found) in findings.sorted(by: { $0.key < $1.key }) { try send(.found(found), to: shard) }
        if jobs.discoveryCount == 0 { ledger.flow.due = nil }
    }

    /// Visits a job's chunks until the entry has touched enough rows. Returns the next cursor, or `nil` at the end.
    func visitChunks(of job: GraphJob, _ rows: inout Int, _ visit: (NameChunk) throws -> Void) throws -> Int64? {
        var next = Int(job.cursor)
        while let chunk = try relations.chunk(of: job.list.owner, from: next) {
            guard rows < Limits.rowsPerEntry else { return Int64(next) }
            try visit(chunk)
            rows += chunk.names.count
            next = chunk.number + 1
        }
        return nil
    }

    // MARK: Restoring

    /// Repeats the effects of events that a backup lost. Every shard learns of every deletion, and discovery goes over
    /// the current lists again. O(deleted names × shards + owners).
    static func reconcile(_ stores: [TaskStore]) throws {
        guard stores.contains(where: \.graph.isInUse) else { return }
        let states = try stores.reduce(into: Set<NameState>()) { $0.formUnion(try $1.graph.deleted.all()) }
            .sorted { ($0.key, $0.version) < ($1.key, $1.version) }
        for store in stores {
            try store.graph.beginUse()
            try Erasure(store).adopt(states)
            try Discovery(store).restart()
        }
    }
}
