import HashRing
import ShardStore

/// One shard's state machine. It applies committed entries in order, changes the tables and returns their outcomes.
///
/// Deterministic: two machines that applied the same log have the same tables, regardless of restarts (I8). Not
/// `Sendable`: only the shard's applier uses it, on one thread at a time.
package final class ShardMachine {
    package let shard: ShardID
    /// The last entry applied, committed to the file or not.
    package private(set) var appliedIndex: UInt64

    let file: ShardFile
    let context: ShardContext
    let channels: Channels
    let users: TaskStore
    let revertJobs: RevertJobs
    let home: ClientStore
    /// Set after a failed apply or commit. The open transaction is then in an unknown state, so no more entries are
    /// accepted.
    private var failure: (any Error)?

    /// Opens or creates the shard's file. With a `nil` path the shard is in memory. O(open buckets + live leases).
    ///
    /// - Parameters:
    ///   - cluster: the cluster's id. A file of another cluster is refused. A file without a cluster is adopted.
    ///   - creating: `false` if the file must already exist with contents, as a received snapshot does.
    /// - Throws: ``StoreError`` for the file, ``CommandDecodingError`` for a state of a later version.
    package convenience init(
        path: String?, shard: ShardID, keys: ShardKeys, cluster: String? = nil, creating: Bool = true
    ) throws {
        try self.init(
            path: path, shard: shard, keys: keys, cluster: cluster, creating: creating, faults: [])
    }

    /// The same with deliberate faults.
    package convenience init(
        path: String?, shard: ShardID, keys: ShardKeys, cluster: String? = nil, creating: Bool = true,
        faults: PlantedFaults
    ) throws {
        let file = try ShardFile(
            path: path, shard: shard.rawValue, cluster: cluster, creating: creating, migrations: ShardSchema.migrations)
        try self.init(file, shard: shard, keys: keys, faults: faults)
    }

    init(_ file: ShardFile, shard: ShardID, keys: ShardKeys, faults: PlantedFaults) throws {
        self.shard = shard
        self.file = file
        appliedIndex = file.committedIndex
        context = try ShardContext(shard: shard, connection: file.connection, keys: keys, faults: faults)
        channels = try Channels(file.connection)
        users = try TaskStore(context, channels: channels)
        home = try ClientStore(context, channels: channels, trust: users.trust, isMeasuring: users.measuresClients)
        revertJobs = try RevertJobs(users)
    }

    /// Whether a durable job waits.
    var hasJobs: Bool { users.jobs.count > 0 || users.graph.hasWork || revertJobs.hasWork }

    /// `nil` unless a test has planted a fault.
    var saboteur: Saboteur? { context.faults.isEmpty ? nil : Saboteur(self) }

    /// Statements run on the shard's file since it was opened (N7).
    package var statements: UInt64 { file.connection.statements }

    /// Rows of the shard's file written, changed and deleted since it was opened (N7).
    package var rows: UInt64 { file.connection.rows }

    /// Applies entries in order and skips those up to ``appliedIndex``. `command` is `nil` for Raft's empty and
    /// configuration entries, which only advance ``appliedIndex``. Nothing is durable before ``checkpoint()``.
    ///
    /// - Throws: ``StoreError`` or ``CommandDecodingError``. The machine then accepts no more entries. A new machine on
    ///   the same file starts from the last ``commit()``.
    package func apply(_ entries: [(index: UInt64, term: UInt64, command: [UInt8]?)]) throws -> AppliedBatch {
        if let failure { throw failure }
        do {
            try file.openTransaction()
            var outcomes: [AppliedBatch.AppliedOutcome] = []
            var leases: [AppliedBatch.LeaseChange] = []
            for entry in entries where entry.index > appliedIndex {
                if let bytes = entry.command {
                    let envelope = try CommandEnvelope(encoded: bytes)
                    context.begin(stamp: envelope.stamp, seed: envelope.seed)
                    let outcome = try saboteur?.apply(envelope.command) ?? apply(envelope.command)
                    try users.graph.finishEntry(in: users)
                    try users.formDue()
                    outcomes.append(AppliedBatch.AppliedOutcome(index: entry.index, outcome: outcome))
                    leases += users.takeLeaseChanges()
                }
                appliedIndex = entry.index
            }
            return AppliedBatch(
                outcomes: outcomes, emitted: channels.takeEmitted(), credentials: context.takeCredentialChanges(),
                leases: leases, summary: try summary())
        } catch {
            failure = error
            throw error
        }
    }

    /// Commits the open transaction. The file then holds everything applied, but is not yet safe from a power loss.
    ///
    /// - Throws: ``StoreError``. The machine then accepts no more entries.
    package func commit() throws {
        if let failure { throw failure }
        do {
            try flush()
            try file.commit(applied: appliedIndex)
        } catch {
            failure = error
            throw error
        }
    }

    /// Commits and makes everything applied durable in the file.
    ///
    /// - Returns: the index up to which the log is no longer needed for this shard.
    package func checkpoint() throws -> UInt64 {
        try commit()
        return try file.checkpoint()
    }

    /// Writes pending in-memory changes to the tables.
    func flush() throws {
        try context.flush()
        try channels.flush()
        try users.flush()
        try home.flush()
    }
}

extension ShardMachine {
    /// Dispatches a command to the store that handles it.
    func apply(_ command: Command) throws -> Outcome {
        switch command {
        case .configure(let configuration):
            try context.configure(configuration)
            users.leases.noteAllLive()
            return .done
        case .digest: return .digest(try digest())
        case .jobStep:
            // A step of each kind, so that a long revert does not hold up the other jobs.
            try users.jobStep()
            try users.graph.step(in: users)
            try revertJobs.step()
            return .jobStep(more: hasJobs)
        case .purge:
            try users.purge()
            try home.purge()
            return .done
        case .inbox(let source, let first, let events): return try take(events, from: source, first: first)
        case .outboxDelivered(let target, let through):
            try channels.delivered(target, through: through)
            return .done
        case .addUsers(let references, let marking, let replacingAccounts):
            return try users.add(references, mark: marking, replacingAccounts: replacingAccounts)
        case .addKnown(let answers, let service): return try users.addKnown(answers, to: service)
        case .mark(let names, let marking): return try users.mark(names, marking)
        case .markUnmarked(let marking): return try users.start(.markUnmarked, marking)
        case .recheck(let names, let marking): return try users.recheck(names, marking)
        case .recheckOlder(let moment, let marking): return try users.start(.recheck(olderThan: moment), marking)
        case .deleteUser(let name): return try users.delete(name)
        case .graph(let command): return try users.graph.apply(command, in: users)
        case .grant(let order): return try users.grant(order)
        case .fence(let lease, let client): return try users.fence(lease, client: client)
        case .cancel(let lease, let client): return try users.cancel(lease, client: client)
        case .report(let lease, let client, let secret, let rows, let release):
            return try users.report(lease, client, secret, rows: rows, release: release)
        case .renew(let lease, let client, let secret): return try users.renew(lease, client, secret)
        case .giveBack(let lease, let client, let secret): return try users.giveBack(lease, client, secret)
        case .lapse(let leases): return try users.lapse(leases)
        case .release(let leases): return try users.release(leases)
        case .register, .reserve, .ask, .granted, .exhausted, .fault, .touch, .beginUnregister, .slotCancelled,
            .finishUnregister, .quarantine, .reinstate, .keepSources, .revert, .undoRevert:
            guard let outcome = try home.apply(command) else {
                preconditionFailure("every command of the client store has an outcome")
            }
            return outcome
        }
    }

    /// Applies incoming events once each. Events up to the watermark are skipped. Events after a gap are ignored, and
    /// the source sends them again. So are events that need a state version which has not reached this shard yet.
    private func take(_ events: [OutboxEvent], from source: ShardID, first: UInt64) throws -> Outcome {
        if context.hasVersion3 || !events.contains(where: \.needsVersion3),
            let covered = channels.covered(source, first: first, count: events.count)
        {
            for event in events.dropFirst(covered) { try take(event, from: source) }
            if !events.isEmpty { channels.take(source, through: first + UInt64(events.count) - 1) }
        }
        return .inbox(source: source, through: channels.taken(source))
    }

    func take(_ event: OutboxEvent, from source: ShardID) throws {
        switch event {
        case .leaseDead, .leaseEnded, .resultsAccepted, .faults, .compared: try home.take(event)
        case .trustChanged(let client, let status):
            try users.trust.set(status, of: client)
            try home.take(event)
        case .graph(let event): try users.graph.take(event, from: source, in: users)
        case .revert(.order(let order)): try revertJobs.start(order)
        case .revert(.distrust(let work)): try revertJobs.distrust(work)
        case .revert(.progress(let order, let counts, let isDone)):
            try home.reverts.noteProgress(order, counts, isDone: isDone, of: source)
        }
    }

    /// The shard's summary. Called after each batch and after opening.
    package func summary() throws -> ShardSummary {
        ShardSummary(
            applied: appliedIndex, time: context.now, ready: users.readiness, outbox: channels.heads,
            jobs: hasJobs,
            nextPurge: [try users.nextPurge(), try home.nextPurge()].compactMap { $0 }.min())
    }
}

extension OutboxEvent {
    fileprivate var needsVersion3: Bool {
        switch self {
        case .leaseDead, .leaseEnded, .resultsAccepted, .faults: false
        case .graph, .compared, .trustChanged, .revert: true
        }
    }
}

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
