/// What the shard of the users knows about trust. The evidence about a client is in its home shard: ``Reputations``.
final class TrustStore {
    let statuses: TrustStatuses
    let confirmations: Confirmations
    let known: KnownAnswers

    init(context: ShardContext, queues: TaskQueues) throws {
        statuses = try TrustStatuses(context.sql)
        confirmations = try Confirmations(context.sql)
        known = try KnownAnswers(context, queues: queues)
    }

    /// Whether the service uses sampling or known answers.
    func measuresClients(_ service: Service) -> Bool {
        service.settings.trust == .sampled || known.areUsed(in: service.name)
    }
}
