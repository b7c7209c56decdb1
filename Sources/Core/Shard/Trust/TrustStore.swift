import Coding
import Values

/// What the shard of the users knows about trust. The evidence about a client is in its home shard: ``Reputations``.
final class TrustStore {
    let statuses: TrustStatuses
    let confirmations: Confirmations
    let known: KnownAnswers
    /// For each held queue that ``Acceptance`` has to go through: the next task.
    private(set) var reviews: [TaskKey]
    /// The held buckets whose only voter has earned trust since, and which ``Acceptance`` has yet to go through.
    private(set) var cleared: [TaskKey]
    private let context: ShardContext
    private let queues: TaskQueues

    init(context: ShardContext, queues: TaskQueues, cache: BucketCache) throws {
        statuses = try TrustStatuses(context)
        confirmations = try Confirmations(context.sql)
        known = try KnownAnswers(context, queues: queues, cache: cache)
        (self.context, self.queues) = (context, queues)
        func keys(_ name: String) throws -> [TaskKey] {
            try (context.load(name) as [Int64]? ?? []).map { try TaskKey(columnValue: $0).orMalformed() }
        }
        (reviews, cleared) = try (keys("reviews"), keys("cleared"))
    }

    /// Has the held users of these services looked at again, because their results may count now.
    func review(_ services: [ServiceName]) throws {
        let held: [Int] = queues.all.filter { $0.role == .held && services.contains($0.service) }.map(\.id)
        guard context.version.includes(.roots), !held.isEmpty else { return }
        try setReviews(reviews.filter { !held.contains($0.queue) } + held.map { TaskKey(queue: $0, number: 0) })
    }

    func setReviews(_ keys: [TaskKey]) throws {
        reviews = keys
        try context.store("reviews", keys.map(\.rawValue))
    }

    func setCleared(_ keys: [TaskKey]) throws {
        cleared = keys
        try context.store("cleared", keys.map(\.rawValue))
    }

    /// How many clients work for a service, up to ``TrustLimits/countedCrew``. One shard sees too few leases to tell that alone.
    func independentClients(in service: Service) throws -> Int {
        let crew: Int = service.settings.trust == .sampled ? statuses.crewSize(at: context.now) : 0
        return try confirmations.independentClients(in: service, crew: crew)
    }

    /// Whether the service uses sampling or known answers.
    func measuresClients(_ service: Service) -> Bool {
        service.settings.trust == .sampled || known.areUsed(in: service.name)
    }
}
