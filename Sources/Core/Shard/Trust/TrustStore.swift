import Coding
import TrustRules
import Values

/// What the shard of the users knows about trust. The evidence about a client is in its home shard: ``Reputations``.
final class TrustStore {
    let statuses: TrustStatuses
    let confirmations: Confirmations
    let known: KnownAnswers
    /// For each queue that ``Acceptance`` has to go through: the next task.
    private(set) var reviews: [TaskKey]
    /// The held buckets whose only voter has earned trust since, and which ``Acceptance`` has yet to go through.
    private(set) var cleared: [TaskKey]
    /// The held buckets whose results may count by now, and which ``Acceptance`` has yet to go through.
    private(set) var due: [TaskKey]
    /// When to look for such buckets again; `nil` while time alone lets no result count.
    private(set) var nextSearch: Timestamp?
    /// The leases of trusted clients in which a difference was found, and which ``FollowUps`` has yet to go through.
    private(set) var contradicted: [LeaseID]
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
        (reviews, cleared, due) = try (keys("reviews"), keys("cleared"), keys("due"))
        contradicted = try context.load("contradicted") ?? []
        nextSearch = try (context.load("nextSearch") as [Timestamp]?)?.first
    }

    /// Has the held users of these services looked at again, because their results may count now.
    ///
    /// - Parameter roles: the other queues have users that have failed, and results from before sampling was turned on.
    func review(_ services: [ServiceName], roles: [TaskQueue.Role] = [.held]) throws {
        let held: [Int] = queues.all.filter { roles.contains($0.role) && services.contains($0.service) }.map(\.id)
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

    func setContradicted(_ leases: [LeaseID]) throws {
        guard leases != contradicted else { return }
        contradicted = leases
        try context.store("contradicted", leases)
    }

    func setDue(_ keys: [TaskKey]) throws {
        guard keys != due else { return }
        due = keys
        try context.store("due", keys.map(\.rawValue))
    }

    func setNextSearch(_ time: Timestamp?) throws {
        guard time != nextSearch else { return }
        nextSearch = time
        try context.store("nextSearch", time.map { [$0] } ?? [])
    }

    /// What to expect from the vouched clients for users that have waited in a held bucket.
    ///
    /// - Parameter voters: the clients that have reported on them.
    func prospect(of wait: HeldWait?, voters: some Sequence<ClientID>, in service: ServiceName) -> RootProspect {
        guard context.version.includes(.endingWaits) else { return .expected }
        return RootProspect(
            hasAnswered: voters.contains(where: statuses.isVouched), isReturned: wait?.isReturned == true,
            after: wait?.seconds(until: context.now) ?? 0, context.settings(service))
    }

    /// How many clients work for a service, up to ``TrustLimits/countedCrew``. One shard sees too few leases to tell that alone.
    func independentClients(in service: Service) throws -> Int {
        let crew: Int = service.settings.trust == .sampled ? statuses.crewSize(in: [service.name]) : 0
        return try confirmations.independentClients(in: service, crew: crew)
    }

    /// Whether the service uses sampling or known answers.
    func measuresClients(_ service: Service) -> Bool {
        service.settings.trust == .sampled || known.areUsed(in: service.name)
    }
}
