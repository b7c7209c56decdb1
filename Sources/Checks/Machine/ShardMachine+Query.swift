extension ShardMachine {
    /// Answers from the applied state, including changes not yet committed to the file. Changes nothing.
    ///
    /// `moment` is the caller's wall time. The shard's own time is that of its last entry, so without `moment` a
    /// client's waiting period would never end on an idle shard.
    package func query(_ query: Query, at moment: Timestamp? = nil) throws -> QueryResult {
        context.asked = moment
        defer { context.asked = nil }
        return try saboteur?.answer(query) ?? answer(query)
    }

    func answer(_ query: Query) throws -> QueryResult {
        if let answer = try home.query(query) { return answer }
        switch query {
        case .openWork:
            let work = try home.openWork()
            return .openWork(
                OpenWork(
                    undecided: work.undecided, ending: work.ending, outbox: channels.heads, jobs: hasJobs,
                    sources: try home.sources.records()))
        case .lease(let lease, let client, let secret): return try users.lease(lease, client, secret)
        case .mayRenew(let lease, let client, let secret): return try users.mayRenew(lease, client, secret)
        case .mayReport(let lease, let client, let secret, let rows, let release):
            return try users.mayReport(lease, client, secret, rows: rows, release: release)
        case .leaseAsGranted(let lease, let client): return try users.leaseAsGranted(lease, client)
        case .leases(let leases, let client): return try users.leases(leases, client)
        case .users(let filter, let page): return try users.list(filter, page)
        case .user(let name, let asOf): return try users.show(name, asOf: asOf)
        case .events(let name, let page): return try users.trace(name, page)
        case .relations(let query) where query.wantsNewest:
            return .relations(try NewestRelations(query, in: users).page())
        case .relations(let query): return .relations(try RelationReader(query, in: users).page())
        case .counts(let service): return .counts(try users.counts(service))
        case .export(let service, let page): return try users.export(service, page)
        case .outbox(let target, let after, let limit):
            let found = try channels.events(target, after: after, limit: limit)
            return .outbox(first: found.first, events: found.events.fittingOneEntry)
        case .audit(let query): return try answer(query)
        case .statistics:
            var statistics = try users.statistics()
            statistics.clients = try home.clientCounts()
            statistics.trust.add(try home.reputations.totals())
            return .statistics(statistics)
        case .digest: return .digest(try digest())
        case .authenticate, .mayLease, .mayRegister, .mayUnregister, .client, .clients, .activity, .slots:
            preconditionFailure("every query of the client store has an answer")
        }
    }
}
