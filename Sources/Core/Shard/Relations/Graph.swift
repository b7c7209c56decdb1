import HashRing
import ShardMessages
import ShardStore
import Values

/// The lists of a shard's users: their tables, and what tasks and leases need of them.
///
/// An *owner* is a user in one service. Each reading of its follows is a *list*, numbered from 1. An account is stored once for
/// the owner, as an *entry*, however many lists contain it. This owner was read three times:
///
///     owner          lists        chunks of up to 32 entries
///     ann, depth 1   1, 2, 3      chunk 0   entry   bob.example    did:plc:b   in lists 1-3
///                                           entry   cy.example     did:plc:c   in list 1
///                                                   cy.org         did:plc:c   in lists 2-3
///                                 chunk 1   entry   dee.example                in list 3
///
/// Each line of an entry is a *form*: a name, an id or both, with the lists that gave it so. Here Cy has changed her handle.
/// Nothing stores which list is valid. ``ListHistory`` derives that from the verdicts, so a revert changes no entry. The
/// *witnesses* of a list are the clients that agreed on its verdict. An id counts only if as many lists gave it.
///
/// ``ListKind`` writes lists, ``RelationReader`` reads them, ``Discovery`` follows them and ``Erasure`` takes names
/// out of them. ``GraphWork`` runs their commands and jobs.
final class Graph {
    static let tables =
        ListsTable.tables + NamedRelations.tables + GraphJobs.table + DeletedNames.table + OldLogCandidates.table
        + DiscoveryLedger.tables

    let lists: ListsTable
    let relations: RelationsTable
    let jobs: GraphJobs
    let deleted: DeletedNames
    let ledger: DiscoveryLedger
    let passes: PassTables
    let crawl: CrawlTables
    let candidates: OldLogCandidates
    let skipped: SkippedLists
    let limits: ListLimits
    let tombstones: Tombstones
    /// Whether any shard may have lists. Until then, reading or deleting a user involves only the user's shard.
    private(set) var isInUse: Bool

    private let context: ShardContext
    private let channels: Channels
    private let queues: TaskQueues

    /// The leases up to this number may hold a task that has lost its reason. Those are reviewed when they end.
    private(set) var lastLeaseToReview: Int64

    /// What ``TaskReview`` must look at when this log entry ends.
    private var reviews: [OwnerID: TaskReview.Scope] = [:]
    /// Before state version 15: the owners whose current list may have changed in this log entry.
    private var changed: [OwnerID] = []
    /// The owners whose list may have become skipped, or stopped being skipped, in this log entry.
    private(set) var skipping: [OwnerID] = []
    /// Before state version 15: the owners whose task may have begun to wait in this log entry, although its crawl is stopped.
    private var waiting: [OwnerID] = []
    /// The leases that have ended in this log entry.
    private var ended: [Lease] = []

    init(_ context: ShardContext, channels: Channels, queues: TaskQueues, tombstones: Tombstones) throws {
        self.context = context
        self.channels = channels
        self.queues = queues
        self.tombstones = tombstones
        let sql: StatementCache = context.sql
        lists = ListsTable(sql: sql)
        relations = try RelationsTable(context, tombstones: tombstones)
        jobs = try GraphJobs(sql)
        deleted = try DeletedNames(context)
        limits = ListLimits(sql: sql)
        ledger = try DiscoveryLedger(context, sql)
        passes = try PassTables(context, ledger: ledger)
        crawl = try CrawlTables(sql, ledger: ledger)
        candidates = OldLogCandidates(sql)
        skipped = SkippedLists(sql: sql, ledger: ledger)
        isInUse = try context.load("lists") ?? false
        lastLeaseToReview = try context.load("leasesToReview") ?? 0
    }

    func key(_ name: ScreenName) -> NameKey { tombstones.key(name) }
    func key(_ account: AccountID) -> NameKey { tombstones.key(ScreenName(id: account)) }

    /// Whether an entry of a list must be neither stored nor shown.
    func hides(_ name: ScreenName?, _ account: AccountID?) throws -> Bool {
        guard !deleted.isEmpty else { return false }
        if let account, try deleted.hides(key(account)) { return true }
        guard let key = name.map(key), try deleted.hides(key) else { return false }
        return try account == nil || !deleted.sparesIDs(key)
    }

    /// Whether imports refuse the name or the id.
    func isBlocked(_ user: UserReference) throws -> Bool {
        try !deleted.isEmpty
            && [key(user.screenName), user.accountID.map(key)].contains { try $0.map(deleted.entry)?.isBlocked == true }
    }

    /// Whether a user that a list names must not be added, because it was deleted or blocked.
    func refusesToDiscover(_ user: UserReference) throws -> Bool {
        try hides(user.screenName, user.accountID) || isBlocked(user) || tombstones.generation(of: user.screenName) > 0
    }

    /// The service must have a queue.
    func ownerID(_ uid: Int64, _ service: ServiceName) -> OwnerID {
        OwnerID(uid: uid, service: queues.number(of: service))
    }

    func service(of owner: OwnerID) -> Service? {
        // After a restore, an event can name a service that this shard's copy does not have.
        queues.services.indices.contains(owner.service) ? context.service(queues.services[owner.service]) : nil
    }

    /// The services of schema `users` that have had tasks in this shard.
    var listServices: [ServiceName] { queues.services.filter { context.schema(of: $0) == .users } }

    func send(_ event: GraphEvent, to shard: ShardID) throws { channels.emit(.graph(event), to: shard) }

    func sendToOthers(_ event: GraphEvent) throws {
        for shard in context.shards where shard != context.shard { try send(event, to: shard) }
    }

    // MARK: Tasks and leases

    func noteFirstTask(of service: ServiceName) throws {
        guard !isInUse, context.service(service)?.schema == .users else { return }
        try beginUse()
        for shard in context.shards.prefix(relays) where shard != context.shard { try send(.listsInUse, to: shard) }
    }

    func beginUse() throws {
        guard !isInUse else { return }
        isInUse = true
        try context.store("lists", true)
        if !tombstones.isEmpty { try jobs.save(GraphJob(kind: .findReturnedUsers)) }
        guard context.shard.index < relays else { return }
        for shard in context.shards.dropFirst(relays) { try send(.listsInUse, to: shard) }
    }

    /// Only the first shards hear of a first task, and tell the others. An import brings one to every shard at once, and
    /// would otherwise cause an event for each pair.
    private var relays: Int { context.version.includes(.sharedDeliveries) ? 16 : context.shards.count }

    /// What a new lease tells its holder about lists; `nil` for other schemas.
    func terms(of lease: Lease, in name: ServiceName, users: Int) throws -> ListTerms? {
        guard let service = context.service(name), service.schema == .users else { return nil }
        let limit: Int = try limits.highest(under: lease) ?? service.settings.maxConnections
        return ListTerms(maxConnections: limit, nextParts: Array(repeating: 0, count: users))
    }

    func nextParts(of uids: [Int64], under lease: Lease) throws -> [Int] {
        var parts: [Int64: Int] = [:]
        for list in try lists.open(under: lease.number) { parts[list.id.owner.uid] = list.parts.count }
        return uids.map { parts[$0] ?? 0 }
    }

    /// Drops the lists that a lease leaves incomplete.
    func leaseEnded(_ lease: Lease) throws {
        guard isInUse else { return }
        ended.append(lease)
        if context.version.includes(.jobs) { try limits.forget(lease) }
        for var list in try lists.open(under: lease.number) {
            list.state = .dropped
            list.overlaps = []
            try lists.save(list)
            try jobs.add(.dropList, list)
        }
    }

    /// Records that a result for the owner has arrived. It may change which lists lead on, and the count of skipped ones.
    func recordResult(for owner: OwnerID, isSkipped: Bool) throws {
        if try isSkipped || skipped.size(of: owner) != nil { noteSkipping(of: owner) }
        review(.result, of: owner)
    }

    /// Stores a list after one of its parts was reported.
    func save(_ list: StoredList, of owner: ListOwner, under lease: Lease) throws {
        try lists.save(owner)
        try lists.save(list)
        switch list.state {
        case .open: context.note(.partStored(lease.id))
        // A known answer is not a user. Its list is accepted like any other, but not kept.
        case .complete where owner.id.uid < 0: try jobs.add(.dropList, list)
        case .complete, .followed, .interrupted: noteChange(of: owner.id)
        case .dropped:
            noteSkipping(of: owner.id)
            try jobs.add(.dropList, list)
        }
    }

    // MARK: What a log entry has changed

    /// Has the owner reviewed at the end of the log entry. Old logs have no reviews.
    func review(_ scope: TaskReview.Scope, of owner: OwnerID) {
        if context.version.includes(.taskReasons) { reviews[owner] = max(scope, reviews[owner] ?? scope) }
    }

    /// The owners that were noted since the last call, in their order.
    func takeReviews() -> [(key: OwnerID, value: TaskReview.Scope)] {
        reviews.isEmpty ? [] : exchange(&reviews, with: [:]).sorted { $0.key < $1.key }
    }

    func reviewLeases(upTo number: Int64) throws {
        guard number > lastLeaseToReview else { return }
        lastLeaseToReview = number
        try context.store("leasesToReview", number)
    }

    func noteChange(of owner: OwnerID) {
        if context.version.includes(.taskReasons) { review(.result, of: owner) } else { changed.append(owner) }
    }

    func noteSkipping(of owner: OwnerID) {
        if context.version.includes(.accounts) { skipping.append(owner) }
        review(.result, of: owner)
    }

    func noteWaiting(_ owner: OwnerID) {
        if context.hasStoppedCrawl, !context.version.includes(.taskReasons) { waiting.append(owner) }
    }

    func takeWaiting() -> [OwnerID] { waiting.isEmpty ? [] : exchange(&waiting, with: []) }

    /// Returns the owners that were noted since the last call.
    func takeChanged() -> (lists: [OwnerID], skipping: [OwnerID]) {
        defer { (changed, skipping) = ([], []) }
        return (changed, skipping)
    }

    func takeEndedLeases() -> [Lease] { ended.isEmpty ? [] : exchange(&ended, with: []) }

    // MARK: Jobs

    /// Visits a job's chunks until the entry has touched enough rows. Returns the next cursor, or `nil` at the end.
    func visitChunks(of job: GraphJob, _ rows: inout Int, _ visit: (EntryChunk) throws -> Void) throws -> Int64? {
        var next = Int(job.cursor)
        while let chunk = try relations.chunk(of: job.list.owner, in: next...Int.max) {
            guard rows < Limits.rowsPerEntry else { return Int64(next) }
            try visit(chunk)
            rows += chunk.entries.count
            next = chunk.number + 1
        }
        return nil
    }
}
