import Coding
import ShardStore

/// The users of a shard with their tasks, buckets, leases and observations.
///
/// The in-memory state (queues, ready buckets, live leases, exclusions, cached names) can be rebuilt from the tables
/// and always leads to the same decisions as they do.
final class TaskStore {
    let context: ShardContext
    let channels: Channels
    let users: UsersTable
    let tombstones: Tombstones
    let mismatches: AccountMismatches
    let queues: TaskQueues
    let tasks: TasksTable
    let graph: Graph
    let datasets: Datasets
    let buckets: BucketsTable
    let leases: LeasesTable
    let refusals: Refusals
    let observations: ObservationsTable
    let revertMarks: RevertMarks
    let exclusions: Exclusions
    let jobs: JobsTable
    let jobReports: JobReports
    let streaks: Streaks
    let trust: TrustStatuses
    let confirmations: Confirmations
    let known: KnownAnswers
    /// The grantable buckets of each queue.
    var ready: [Int: ReadyBuckets] = [:]
    /// The buckets of each queue that were set apart. Their users are granted one by one.
    var isolated: [Int: ReadyBuckets] = [:]
    var cache = BucketCache()
    var observationCache = ObservationCache()
    var totals: UserTotals
    private var savedTotals: UserTotals

    init(_ context: ShardContext, channels: Channels) throws {
        let sql: StatementCache = context.sql
        self.context = context
        self.channels = channels
        queues = try TaskQueues(context)
        users = try UsersTable(sql, queues: queues)
        tombstones = try Tombstones(sql, key: context.keys.tombstone)
        mismatches = AccountMismatches(sql: sql)

        tasks = TasksTable(sql: sql, queues: queues)
        graph = try Graph(context, channels: channels, queues: queues, tombstones: tombstones)
        datasets = try Datasets(context, channels: channels)
        buckets = BucketsTable(sql: sql, queues: queues)
        leases = try LeasesTable(sql, shard: context.shard, queues: queues)
        refusals = Refusals(sql)
        observations = ObservationsTable(sql)
        revertMarks = try RevertMarks(sql)
        exclusions = try Exclusions(sql)
        jobs = try JobsTable(sql)
        jobReports = JobReports(sql: sql)
        streaks = Streaks(sql: sql, queues: queues)
        trust = try TrustStatuses(sql)
        confirmations = try Confirmations(sql)
        known = try KnownAnswers(context, queues: queues)
        totals = try context.load("totals") ?? UserTotals()
        savedTotals = totals
        for bucket in try buckets.ready() { offer(bucket) }
    }

    var now: Timestamp { context.now }

    /// Writes pending in-memory changes to the tables.
    func flush() throws {
        try graph.ledger.flush()
        try queues.flush()
        if totals != savedTotals {
            try context.store("totals", totals)
            savedTotals = totals
        }
    }

    /// The settings of a service, or the defaults if it is unknown.
    func settings(_ service: ServiceName) -> ServiceSettings { context.service(service)?.settings ?? ServiceSettings() }

    func schema(of service: ServiceName) -> Service.Schema { context.service(service)?.schema ?? .verdict }

    /// Whether the service uses sampling or known answers.
    func measuresClients(_ service: Service) -> Bool {
        service.settings.trust == .sampled || known.areUsed(in: service.name)
    }

    func largestBucket(of service: ServiceName) -> Int {
        platform(of: service) == .bluesky ? Limits.handlesPerBucket : Limits.bucketPositions
    }

    func platform(of service: ServiceName) -> Platform { context.service(service)?.platform ?? .x }

    func service(of key: TaskKey) -> ServiceName { queues[key.queue].service }
    func lane(of key: TaskKey) -> Lane { queues[key.queue].lane }
}

/// Counters of a shard as a whole. Kept in memory, written back before a commit.
struct UserTotals: Equatable, PackedRecord {
    /// Users that are not deleted.
    private(set) var users = 0
    /// Of `users`, those of Bluesky.
    private var handles = 0
    /// Users that were deleted and not added again.
    var deleted = 0
    /// Users that no service has marked.
    var unmarked = 0
    /// Users with an account mismatch.
    var possiblyRenamed = 0
    var leasesGranted = 0
    var resultsAccepted = 0
    var history = ResultHistory()

    init() {}

    func userCount(of platform: Platform) -> Int {
        switch platform {
        case .x: users - handles
        case .bluesky: handles
        }
    }

    mutating func addUsers(_ change: Int, of platform: Platform) {
        users += change
        if platform == .bluesky { handles += change }
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var totals = Self()
        totals.users = try coder.next(\.users)
        totals.deleted = try coder.next(\.deleted)
        totals.unmarked = try coder.next(\.unmarked)
        totals.possiblyRenamed = try coder.next(\.possiblyRenamed)
        totals.leasesGranted = try coder.next(\.leasesGranted)
        totals.resultsAccepted = try coder.next(\.resultsAccepted)
        // Left out while empty: replicas must have equal bytes during an upgrade from state version 1.
        totals.handles = try coder.trailing { $0.handles > 0 || !$0.history.isEmpty ? $0.handles : nil } ?? 0
        totals.history = try coder.trailing { $0.history.isEmpty ? nil : $0.history } ?? ResultHistory()
        return totals
    }
}
