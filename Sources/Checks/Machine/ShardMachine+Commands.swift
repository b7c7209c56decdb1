import HashRing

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
