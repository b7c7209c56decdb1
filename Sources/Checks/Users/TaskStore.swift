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
    let buckets: BucketsTable
    let leases: LeasesTable
    let refusals: Refusals
    let observations: ObservationsTable
    let revertMarks: RevertMarks
    let exclusions: Exclusions
    let jobs: JobsTable
    let trust: TrustStatuses
    let confirmations: Confirmations
    let known: KnownAnswers
    /// The grantable buckets of each queue.
    var ready: [Int: ReadyBuckets] = [:]
    /// The buckets of each queue that were set apart. Their users are granted one by one.
    var apart: [Int: ReadyBuckets] = [:]
    var remembered = BucketCache()
    var observationCache = ObservationCache()
    var totals: UserTotals
    private var savedTotals: UserTotals

    init(_ context: ShardContext, channels: Channels) throws {
        let connection = context.connection
        self.context = context
        self.channels = channels
        users = try UsersTable(connection)
        tombstones = try Tombstones(connection, key: context.keys.tombstone)
        mismatches = try AccountMismatches(connection)
        queues = try TaskQueues(context)
        tasks = try TasksTable(connection)
        graph = try Graph(context, channels: channels, queues: queues, tombstones: tombstones)
        buckets = try BucketsTable(connection)
        leases = try LeasesTable(connection, shard: context.shard)
        refusals = try Refusals(connection)
        observations = try ObservationsTable(connection)
        revertMarks = try RevertMarks(connection)
        exclusions = try Exclusions(connection)
        jobs = try JobsTable(connection)
        trust = try TrustStatuses(connection)
        confirmations = try Confirmations(connection)
        known = try KnownAnswers(context)
        totals = try UserTotals(packed: context.load("totals") ?? UserTotals().packed())
        savedTotals = totals
        for (queue, entry) in try buckets.ready() {
            if entry.apart == nil {
                ready[queues.index(of: queue), default: ReadyBuckets()].put(entry)
            } else {
                apart[queues.index(of: queue), default: ReadyBuckets()].put(entry)
            }
        }
    }

    var now: Timestamp { context.now }

    /// Writes pending in-memory changes to the tables.
    func flush() throws {
        try graph.ledger.flush()
        try queues.flush()
        if totals != savedTotals {
            try context.store("totals", totals.packed())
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
