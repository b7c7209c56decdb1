import Coding
import HashRing
import ShardMessages
import ShardStore
import TrustRules
import Values

extension ShardMachine {
    /// Dispatches a command to the store that handles it.
    package func apply(_ entry: CommandEnvelope) throws -> Outcome {
        try parts.noteSilence(until: entry.stamp)
        try parts.noteLeap(to: entry.stamp)
        context.begin(stamp: entry.stamp, seed: entry.seed, spotCheckShares: entry.spotCheckShares)
        switch entry.command {
        case .configure(let configuration):
            let version = context.version.number
            try parts.configure(configuration)
            // A new state version may have created tables.
            if context.version.number != version { try file.releaseMemory() }
            return .done
        case .digest: return .digest(try beginDigest())
        case .jobStep:
            // A step of each kind, so that a long revert does not hold up the other jobs.
            try parts.jobs.step()
            try parts.graphWork.step()
            try parts.revertJobs.step()
            try DatasetErasure(stores: parts.stores).step()
            try parts.datasetPasses.step()
            try parts.acceptance.step()
            return .jobStep(more: hasJobs)
        case .purge:
            try parts.purge()
            try home.purge()
            try parts.datasets.purge()
            try parts.datasetPasses.beginDue()
            return .done
        case .inbox(let source, let first, let events): return try take(events, from: source, first: first)
        case .skipEvents(let source, let through):
            channels.take(source, through: through)
            return .inbox(source: source, through: channels.taken(source))
        case .outboxDelivered(let target, let through):
            try channels.delivered(target, through: through)
            return .done
        case .inboxes(let batches):
            return .inboxes(try batches.flatMap { try take($0.events, from: $0.source, first: $0.first).watermarks })
        case .outboxesDelivered(let watermarks):
            for watermark in watermarks { try channels.delivered(watermark.peer, through: watermark.through) }
            return .done
        case .addUsers(let references, let marking, let replacingAccounts):
            return try parts.adding.add(references, mark: marking, replacingAccounts: replacingAccounts)
        case .addKnown(let answers, let service): return try parts.knownAnswers.add(answers, to: service)
        case .mark(let names, let marking): return try parts.adding.mark(names, marking)
        case .markUnmarked(let marking): return try parts.jobs.start(.markUnmarked, marking)
        case .recheck(let names, let marking): return try parts.adding.recheck(names, marking)
        case .recheckOlder(let moment, let marking): return try parts.jobs.start(.recheck(olderThan: moment), marking)
        case .reportedJob(let id, let marking, let moment):
            guard context.version.includes(.longHistories) else { return .refused(.notConfigured) }
            return try parts.jobs.start(moment.map { .recheck(olderThan: $0) } ?? .markUnmarked, marking, as: id)
        case .deleteUser(let name): return try parts.deleting.delete(name)
        case .deleteAccount(let name, let account):
            guard context.version.includes(.accounts) else { return .refused(.notConfigured) }
            return try parts.deleting.delete(name, as: account)
        case .adoptDeletion(let deletion): return try parts.accountWork.apply(deletion)
        case .graph(let command): return try parts.graphWork.apply(command)
        case .discovery(let command): return try parts.graphWork.apply(command)
        case .dataset(let command): return try parts.datasetCalls.apply(command)
        case .grant(let order): return try parts.granting.grant(order)
        case .fence(let lease, let client): return try parts.holding.fence(lease, client: client)
        case .cancel(let lease, let client): return try parts.holding.cancel(lease, client: client)
        case .report(let lease, let client, let secret, let rows, let release):
            return try parts.reporting.report(lease, client, secret, rows: rows, release: release)
        case .renew(let lease, let client, let secret): return try parts.holding.renew(lease, client, secret)
        case .giveBack(let lease, let client, let secret): return try parts.holding.giveBack(lease, client, secret)
        case .lapse(let leases): return try parts.holding.lapse(leases)
        case .release(let leases): return try parts.holding.release(leases)
        case .register(let id, let registration): return try home.register(id, registration)
        case .reserve(let reservation): return try home.reserve(reservation)
        case .ask(let slot, let lease, let shard): return try home.ask(slot, after: lease, shard: shard)
        case .granted(let slot, let lease, let users, _): return try home.granted(slot, lease: lease, users: users)
        case .exhausted(let slot, let lease): return try home.exhausted(slot, lease: lease)
        case .fault(let id, let fault, let count, let lease):
            return try home.countFault(id, fault, count: count, lease: lease)
        case .touch(let ids): return try home.touch(ids)
        case .beginUnregister(let id, let cause, let generation):
            return try home.beginUnregister(id, by: cause, generation: generation)
        case .slotCancelled(let slot, let lease): return try home.slotCancelled(slot, lease: lease)
        case .finishUnregister(let id, let generation): return try home.finishUnregister(id, generation: generation)
        case .revert(let work):
            guard let client = try home.clients.find(work.client) else { return .refused(.unknownClient) }
            return try home.reverts.start(work, of: client)
        case .undoRevert(let id): return try home.reverts.undo(id)
        case .quarantine(let id, let reason): return try home.quarantine(id, for: .stated(reason))
        case .reinstate(let id): return try home.reinstate(id)
        case .vouch(let id, let vouching): return try home.vouch(vouching, for: id)
        case .attend(let volunteer):
            try home.reputations.attend(volunteer)
            return .done
        case .keepSources(let records): return try home.keep(records)
        }
    }
}

extension OutboxEvent {
    /// Whether the state version that the event needs has reached the shard.
    fileprivate func isUnderstood(in context: ShardContext) -> Bool {
        switch self {
        case .leaseDead, .leaseEnded, .resultsAccepted, .faults: true
        case .graph, .compared, .trustChanged, .revert: context.version.includes(.relationsAndTrust)
        case .datasetDropped: context.version.includes(.datasets)
        case .datasetChanged(_, let terms): context.version.includes(number: terms.stateVersion)
        case .contactsFiled: context.version.includes(.contacts)
        case .recovery: context.version.includes(.recoveryEvents)
        case .account: context.version.includes(.accounts)
        case .review(.identified): context.version.includes(.taskReasons)
        case .measured, .rootChanged, .review: context.version.includes(.roots)
        }
    }
}

extension ShardMachine {
    /// Applies incoming events once each. Events up to the watermark are skipped. Events after a gap are ignored, and
    /// the source sends them again. So are events that need a state version which has not reached this shard yet.
    func take(_ events: [OutboxEvent], from source: ShardID, first: UInt64) throws -> Outcome {
        if events.allSatisfy({ $0.isUnderstood(in: context) }),
            let covered = channels.covered(source, first: first, count: events.count)
        {
            for event in events.dropFirst(covered) { try take(event, from: source) }
            if !events.isEmpty { channels.take(source, through: first + UInt64(events.count) - 1) }
        }
        return .inbox(source: source, through: channels.taken(source))
    }

    package func take(_ event: OutboxEvent, from source: ShardID) throws {
        switch event {
        case .leaseDead, .leaseEnded, .resultsAccepted, .faults, .compared, .measured: try home.take(event)
        case .rootChanged(let client, let status):
            try parts.acceptance.take(status, of: client)
            if status.vouchedAt == nil || status.hasLeft { try parts.datasets.endPrivateLeases(of: client) }
            try home.take(event)
        case .trustChanged(let client, let status):
            let gained: [ServiceName] = try parts.trust.statuses.set(status, of: client)
            try parts.acceptance.clearWaitingResults(of: client, in: gained, isFlawless: status.isFlawless)
            try home.take(event)
        case .graph(let event): try parts.graphWork.take(event, from: source)
        case .account(let event): try parts.accountWork.take(event, from: source)
        case .recovery(let event): try inventoryExchange.take(event, from: source)
        case .datasetDropped(let id): try parts.datasets.drop(id)
        case .datasetChanged(let id, let terms): parts.datasetPasses.adopt(terms, of: id)
        case .contactsFiled(let id, let contacts): try ContactCalls(stores: parts.stores).take(contacts, of: id)
        case .review(.wanted(let order)): try home.reverts.wantReview(for: order)
        case .review(.begin(let order, let stage)): try parts.revertJobs.start(stage, of: order)
        case .review(.finished(let order, let stage)): try home.reverts.noteEnd(of: stage, for: order, in: source)
        case .review(let event): try parts.listReview.take(event, from: source)
        case .revert(.order(let order)): try parts.revertJobs.start(order)
        case .revert(.distrust(let work)): try parts.revertJobs.distrust(work)
        case .revert(.progress(let order, let counts, let isDone)):
            try home.reverts.noteProgress(order, counts, isDone: isDone, of: source)
        }
    }
}

extension ShardMachine {
    package func answer(_ query: Query) throws -> QueryResult {
        switch query {
        case .authenticate(let id, let secret): return try home.authenticate(id, secret)
        case .mayLease(let reservation): return try home.mayLease(reservation)
        case .mayRegister(let id, let registration):
            return try home.rejection(to: registration, of: id).map { .refused($0) } ?? .authenticated
        case .mayUnregister(let id, let cause): return try home.mayUnregister(id, by: cause)
        case .client(let id): return try home.answer(about: id) { .client(try home.record(of: $0)) }
        case .clients(let page, let filter): return .clients(try home.list(page, filter))
        case .activity(let id, let from, let to, let page):
            return try home.answer(about: id) { _ in
                .activity(try home.activity.list(id, from: from, to: to, page: page))
            }
        case .slots(let id): return .slots(home.slots.open(of: id).map(\.ask))
        case .openWork:
            let work = try home.openWork()
            return .openWork(
                OpenWork(
                    undecided: work.undecided, ending: work.ending, outbox: channels.heads, jobs: hasJobs,
                    sources: try home.sources.records()))
        case .mayGrant(let order): return .mayGrant(try parts.granting.preview(order))
        case .lease(let lease, let client, let secret): return try parts.leaseReader.lease(lease, client, secret)
        case .mayRenew(let lease, let client, let secret): return try parts.holding.mayRenew(lease, client, secret)
        case .mayReport(let lease, let client, let secret, let rows, let release):
            return try parts.reporting.mayReport(lease, client, secret, rows: rows, release: release)
        case .leaseAsGranted(let lease, let client): return try parts.leaseReader.leaseAsGranted(lease, client)
        case .leases(let leases, let client): return try parts.leaseReader.leases(leases, client)
        case .liveLeases(let filter, let page): return .liveLeases(try parts.liveLeaseReader.list(filter, page))
        case .lateLeases(let now, let oldest):
            return .lateLeases(try parts.liveLeaseReader.late(at: now, oldest: oldest))
        case .job(let id): return .job(try parts.jobs.reports.progress(of: id))
        case .account(let query): return .account(try parts.accountReader.answer(query))
        case .usedUpBudgets: return .usedUpBudgets(try parts.graph.passes.usedUpBudgets())
        case .batchNames: return .batchNames(try parts.batches.names())
        case .standings(let parcels): return .standings(try parcels.map(parts.discovered.standings))
        case .past(let query): return .past(try parts.pastReader.answer(query))
        case .personalData(let query): return .personalData(try PersonalDataReader(stores: parts.stores).answer(query))
        case .users(let filter, let page): return try parts.userReader.list(filter, page)
        case .user(let name, let asOf): return try parts.userReader.show(name, asOf: asOf)
        case .events(let name, let page): return try parts.traceReader.trace(name, page)
        case .relations(let query) where query.wantsNewest:
            return .relations(try NewestRelations(query, in: parts.lists).page())
        case .relations(let query): return .relations(try RelationReader(query, in: parts.lists).page())
        case .counts(let service): return .counts(try parts.statisticsReader.counts(service))
        case .export(let service, let page): return try parts.userReader.export(service, page)
        case .dataset(let query): return try parts.datasetCalls.answer(query)
        case .outbox(let target, let after, let limit):
            let found = try channels.events(target, after: after, limit: limit)
            return .outbox(first: found.first, events: found.events.fittingOneEntry)
        case .audit(let query): return try answer(query)
        case .appliedIndex: return .appliedIndex(appliedIndex)
        case .statistics:
            var statistics = try parts.statisticsReader.statistics()
            statistics.clients = try home.clientCounts()
            statistics.trust.add(try home.reputations.totals())
            statistics.restrictions =
                try CoolDownReader(stores: parts.stores).coolDowns() + home.clients.throttles(at: home.context.now)
            return .statistics(statistics)
        case .digest: return .digest(try digest())
        }
    }
}

extension ShardMachine {
    func answer(_ query: AuditQuery) throws -> QueryResult {
        switch query {
        case .revert(let id):
            return try home.reverts.record(id).map { .audit(.revert($0)) } ?? .refused(.unknownRevert)
        case .reverts(let client, let page):
            return try home.answer(about: client) { _ in .audit(.reverts(try home.reverts.list(of: client, page))) }
        case .count(let work, let after):
            return .audit(try parts.workReader.count(work, after: after))
        case .observations(let work, let page):
            return .audit(.observations(try parts.workReader.list(work, page)))
        case .origin(let name, let service, let asOf):
            return try parts.originReader.origin(of: name, service: service, asOf: asOf).map { .audit(.origin($0)) }
                ?? .refused(.unknownUser)
        }
    }
}
