import AnswerRules
import Coding
import ShardMessages
import Values

/// A live lease on the senders or the group of a dataset. The catalog's shard keeps it in its part of the dataset.
struct CatalogLease: PackedRecord {
    let kind: PrivateLeaseRecord.Kind
    let number: Int64
    let client: ClientID
    /// The version of the senders or the group at the time of the grant.
    let edition: Int
    let grantedAt: Timestamp
    var deadline: Timestamp

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            kind: coder.next(\.kind), number: coder.next(\.number), client: coder.next(\.client),
            edition: coder.next(\.edition), grantedAt: coder.next(\.grantedAt), deadline: coder.next(\.deadline))
    }
}

/// Hands the work that names a sender or a group to vouched clients, and takes their reports.
///
/// A private lease is exclusive and has a deadline, like any lease. It has no bucket and no slot, and no trust is derived
/// from it. Nothing happens at its deadline: the work can simply be leased again, and a late report is refused.
struct PrivateLeasing: UsesUsers, UsesDatasets, UsesGraph, UsesTrust {
    /// Rows of new members come after those of any file.
    static let firstAddedRow: Int = 1 << 31

    let stores: Stores

    private var tables: ReachTables { datasets.reach }
    private var parts: [DatasetPart] { datasets.wholeParts.filter(\.hasPrivateData) }
    private var deadline: Timestamp { context.now.adding(seconds: Limits.privateLeaseSeconds) }

    // MARK: Granting

    /// - Parameter allGroups: whether the client can read several groups, and a post's audience.
    func offer(to client: ClientID, allGroups: Bool) throws -> PrivateOffer {
        guard trust.statuses.isVouched(client) else { return .notVouched }
        let parts: [DatasetPart] = self.parts
        guard !parts.isEmpty else { return .neverAny }
        let hasWork: Bool = try parts.contains {
            try dueAtCatalog(in: $0, allGroups: allGroups) != nil || !dueTies(in: $0).isEmpty
        }
        return hasWork ? .work : .nothingNow
    }

    func grant(to client: ClientID, allGroups: Bool) throws -> PrivateLeaseRecord? {
        guard trust.statuses.isVouched(client) else { return nil }
        let parts: [DatasetPart] = self.parts
        guard !parts.isEmpty else { return nil }
        // Each request begins at another dataset, so that a large one does not hold up the others.
        let first: Int = context.draw(0, below: parts.count)
        for var part in parts[first...] + parts[..<first] {
            guard
                let lease = try grantAtCatalog(to: client, allGroups: allGroups, in: &part)
                    ?? grantTies(to: client, in: part)
            else {
                continue
            }
            part.privateWorkAt = context.now
            datasets.save(part)
            return lease
        }
        return nil
    }

    private func newLease(_ kind: PrivateLeaseRecord.Kind, in part: DatasetPart) -> PrivateLeaseRecord {
        let id = PrivateLeaseID(dataset: part.id, shard: context.shard, number: Int64(context.choice >> 1))
        return PrivateLeaseRecord(id: id, kind: kind, deadline: deadline)
    }

    private func grantAtCatalog(to client: ClientID, allGroups: Bool, in part: inout DatasetPart) throws
        -> PrivateLeaseRecord?
    {
        guard let (kind, terms) = try dueAtCatalog(in: part, allGroups: allGroups) else { return nil }
        var lease: PrivateLeaseRecord = newLease(kind, in: part)
        if kind == .senders {
            lease.senders = terms.senders?.all.map(\.actor) ?? []
        } else {
            lease.groups = terms.group?.kinds ?? []
        }
        let held = CatalogLease(
            kind: kind, number: lease.id.number, client: client, edition: terms.edition(of: kind) ?? 0,
            grantedAt: context.now, deadline: lease.deadline)
        part.catalogLeases = liveLeases(in: part, under: terms) + [held]
        return lease
    }

    private func grantTies(to client: ClientID, in part: DatasetPart) throws -> PrivateLeaseRecord? {
        let uids = try dueTies(in: part)
        guard !uids.isEmpty, let senders = part.terms?.senders,
            let fingerprint = senders.fingerprint
        else { return nil }
        var lease: PrivateLeaseRecord = newLease(.ties, in: part)
        lease.senders = senders.on(.bluesky).map(\.actor)
        lease.freshSince = senders.checkedAt
        for uid in uids {
            guard let user = try users.find(uid: uid), let account = user.account else {
                // The checker sent a verdict without an account id, and the platform can look up ties only by id.
                try datasets.failTies(of: uid, in: part.id)
                continue
            }
            try tables.lease(uid, under: lease, to: client, fingerprint: fingerprint)
            // Aliases have the same id, which the lease lists only once.
            if !lease.accounts.contains(account) { lease.accounts.append(account) }
            if try TieKeeping(stores: stores).hasUnknownSetting(user), !lease.unknownSettings.contains(account) {
                lease.unknownSettings.append(account)
            }
        }
        return lease.accounts.isEmpty ? nil : lease
    }

    /// The next unleased work on the dataset's senders or group. Only the catalog's shard has such work.
    private func dueAtCatalog(in part: DatasetPart, allGroups: Bool) throws -> (PrivateLeaseRecord.Kind, DatasetTerms)?
    {
        guard context.shard == DatasetID.catalog, let terms = try datasets.catalog.record(part.id)?.terms else {
            return nil
        }
        let held: [PrivateLeaseRecord.Kind] = liveLeases(in: part, under: terms).map(\.kind)
        let recheck: Timestamp? = terms.lastRecheck(at: context.now, by: context.clocks)
        if let senders = terms.senders, !held.contains(.senders), !senders.all.contains(where: { $0.state == .deleted })
        {
            // A sender that was gone or had opted out may have returned.
            let retry: Timestamp = context.now.adding(seconds: -Limits.senderRetrySeconds)
            if senders.needLookUp(since: recheck) || !senders.unusable.isEmpty && senders.needLookUp(since: retry) {
                return (.senders, terms)
            }
        }
        guard let group = terms.group, allGroups || !group.needsAllGroups, held.allSatisfy({ $0 == .senders }) else {
            return nil
        }
        if group.needsReading(since: recheck) { return (.members, terms) }
        return group.needsFinding ? (.source, terms) : nil
    }

    private func liveLeases(in part: DatasetPart, under terms: DatasetTerms) -> [CatalogLease] {
        part.catalogLeases.filter {
            $0.deadline > context.now && $0.edition == terms.edition(of: $0.kind) && trust.statuses.isVouched($0.client)
        }
    }

    /// The users for the next lease on ties. While more users are expected soon, only full requests are leased.
    private func dueTies(in part: DatasetPart) throws -> [Int64] {
        guard let terms = part.terms, let senders = terms.senders, senders.fingerprint != nil,
            !senders.needLookUp(since: terms.lastRecheck(at: context.now, by: context.clocks))
        else { return [] }
        let perRequest: Int = CommonLimits.tiesPerRequest
        let limit: Int = perRequest * max(1, Limits.requestsPerTieLease / senders.on(.bluesky).count)
        let due: [(uid: Int64, due: Timestamp)] = try tables.dueTasks(in: part.id, at: context.now, limit: limit)
        guard let oldest = due.first?.due else { return [] }
        guard due.count < perRequest else { return due.dropLast(due.count % perRequest).map(\.uid) }
        let expectsMore: Bool = part.progress.accounts { $0.platform == .bluesky && $0.waits(for: .dm) } > 0
        return expectsMore && oldest.adding(seconds: Limits.tieBatchSeconds) > context.now ? [] : due.map(\.uid)
    }

    // MARK: Reports

    func take(_ report: PrivateReport, under id: PrivateLeaseID, from client: ClientID) throws {
        guard var part = datasets.whole(id.dataset), trust.statuses.isVouched(client) else {
            throw CheckRefusal.leaseGone
        }
        let held: CatalogLease? = try catalogLease(id, of: client, in: part)
        let tasks: [ReachTables.LeasedTask] = try tables.tasks(under: id, of: client).filter {
            $0.deadline > context.now
        }
        guard held != nil || !tasks.isEmpty else { throw CheckRefusal.leaseGone }
        part.catalogLeases.removeAll { $0.number == id.number }
        part.privateWorkAt = context.now
        datasets.save(part)
        let source = WorkSource(client: client, at: context.now)
        if let held { try take(report, under: held, in: part.id, from: source) }
        try take(report.ties, for: tasks, in: part.id, from: source)
    }

    /// Renews the lease on a group. The answer has the time at which the reading began, and the first number for the new rows.
    func continueReading(under id: PrivateLeaseID, of client: ClientID, newRows: Int) throws -> ReachAnswer {
        guard var part = datasets.whole(id.dataset), try catalogLease(id, of: client, in: part)?.kind == .members,
            let place = part.catalogLeases.firstIndex(where: { $0.number == id.number })
        else { throw CheckRefusal.leaseGone }
        var answer = ReachAnswer(
            reading: part.catalogLeases[place].grantedAt, firstRow: Self.firstAddedRow + part.addedRows)
        if let group = try datasets.catalog.record(part.id)?.terms?.group, group.areSeveral {
            answer.groupKeys = group.sources.map(\.key)
        }
        part.catalogLeases[place].deadline = deadline
        part.addedRows += newRows
        part.privateWorkAt = context.now
        datasets.save(part)
        return answer
    }

    private func catalogLease(_ id: PrivateLeaseID, of client: ClientID, in part: DatasetPart) throws -> CatalogLease? {
        guard !part.catalogLeases.isEmpty, let terms = try datasets.catalog.record(part.id)?.terms else { return nil }
        return liveLeases(in: part, under: terms).first { $0.number == id.number && $0.client == client }
    }

    private func take(_ report: PrivateReport, under lease: CatalogLease, in id: DatasetID, from source: WorkSource)
        throws
    {
        let found: [FoundSender] = try report.senders.map { sender in
            let isBlocked: Bool = try sender.id.map { try graph.deleted.entry(graph.key($0)).isBlocked } ?? false
            return isBlocked ? FoundSender(state: .deleted) : sender
        }
        try datasets.reviseTerms(of: id) { terms in
            guard lease.kind != .senders else {
                guard found.count == terms.senders?.all.count else { return }
                terms.senders?.take(found, checkedAt: lease.grantedAt, from: source)
                return
            }
            terms.group?.take(report, isReading: lease.kind == .members, begunAt: lease.grantedAt, from: source)
        }
    }

    private func take(
        _ reported: [PrivateReport.AccountTies], for tasks: [ReachTables.LeasedTask], in id: DatasetID,
        from source: WorkSource
    ) throws {
        let results = Dictionary(reported.map { ($0.account, $0) }) { first, _ in first }
        for task in tasks {
            guard let user = try users.find(uid: task.uid), let result = user.account.flatMap({ results[$0] }) else {
                try tables.putBack(task.uid, in: id, due: context.now, attempts: task.attempts)
                continue
            }
            if let ties = result.ties,
                try ties.acceptsFollowed != nil || !TieKeeping(stores: stores).hasUnknownSetting(user)
            {
                let stored = ReachTables.StoredTies(
                    account: result.account, fingerprint: task.fingerprint, source: source,
                    leasedAt: task.deadline.adding(seconds: -Limits.privateLeaseSeconds), ties: ties)
                try datasets.saveTies(stored, of: task.uid, in: id)
            } else if task.attempts + 1 < Limits.tieAttempts {
                let due: Timestamp = context.now.adding(seconds: 2 << task.attempts)
                try tables.putBack(task.uid, in: id, due: due, attempts: task.attempts + 1)
            } else {
                try datasets.failTies(of: task.uid, in: id)
            }
        }
    }

    // MARK: Progress

    func activity(in id: DatasetID) throws -> PrivateActivity {
        var activity = PrivateActivity()
        activity.appliedTerms = 0
        guard let part = datasets.whole(id), let terms = part.terms else { return activity }
        activity.lastAt = part.privateWorkAt
        activity.hasOpenTies = try !tables.dueTasks(in: id, at: Timestamp(milliseconds: .max), limit: 1).isEmpty
        activity.isReadingGroup = liveLeases(in: part, under: terms).contains { $0.kind == .members }
        activity.appliedTerms = terms.version - (part.pass?.nextRow == nil ? 0 : 1)
        return activity
    }
}
