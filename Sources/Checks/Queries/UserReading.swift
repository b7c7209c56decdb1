import Coding

extension TaskStore {
    /// A user with its tasks and verdicts; with `asOf`, the verdicts that were valid then.
    func show(_ name: ScreenName, asOf: Timestamp?) throws -> QueryResult {
        guard let user = try users.find(name), let reference = user.reference else { return .refused(.unknownUser) }
        var tasks: [UserRecord.TaskRecord] = []
        var seen: Set<ServiceName> = []
        for task in try chain(from: user.last) {
            let service = service(of: task.key)
            guard seen.insert(service).inserted else { continue }
            let status = try status(of: task.key)
            tasks.append(
                UserRecord.TaskRecord(
                    service: service, state: status.state, lane: shownLane(status), attempt: status.attempt,
                    failure: status.outcome.failure))
        }
        var verdicts = try history(of: user)
        if let asOf {
            verdicts = verdicts.filter { $0.validFrom <= asOf && ($0.validTo.map { asOf < $0 } ?? true) }
        }
        var record = UserRecord(
            user: reference, addedAt: user.added, tasks: tasks.sorted { $0.service < $1.service },
            verdicts: verdicts,
            possiblyRenamed: user.possiblyRenamed,
            accountMismatches: user.possiblyRenamed
                ? try currentMismatches(of: user.uid).filter { $0.account != user.account } : [])
        record.mayHaveRelations = graph.isInUse
        record.depth = try Discovery(self).depth(of: user)
        return .user(record)
    }

    /// The lane shown in the API. A task that was marked urgent while leased is shown as urgent.
    func shownLane(_ status: TaskStatus) -> Lane {
        status.outcome.isWaiting && status.outcome.raised ? .urgent : lane(of: status.key)
    }

    /// The list item of a user for one service.
    func item(_ user: UserRow, _ reference: UserReference, service: ServiceName) throws -> UserListItem {
        guard let key = try latest(of: user, service: service) else {
            return UserListItem(user: reference, state: .unmarked, lane: nil, attempt: 0)
        }
        let status = try status(of: key)
        return UserListItem(
            user: reference, state: status.state, lane: shownLane(status), attempt: status.attempt,
            failure: status.outcome.failure)
    }

    /// Users by filter: in order of arrival, or by name where a prefix is given.
    func list(_ filter: UserFilter, _ page: Page) throws -> QueryResult {
        let (rows, next) = try scan(page, prefix: filter.prefix)
        var items: [UserListItem] = []
        for (position, user) in rows.enumerated() {
            guard let reference = user.reference, user.possiblyRenamed || !filter.possiblyRenamed else { continue }
            // As in the counts: a user that the service cannot mark is not one of its unmarked users.
            if filter.state == .unmarked, reference.screenName.platform != platform(of: filter.service) { continue }
            let item = try item(user, reference, service: filter.service)
            guard filter.state.map({ $0 == item.state }) ?? true, filter.lane.map({ $0 == item.lane }) ?? true else {
                continue
            }
            items.append(item)
            if items.count == page.limit, position < rows.count - 1 || next != nil {
                return .users(Listing(items: items, next: cursor(behind: user, prefix: filter.prefix)))
            }
        }
        return .users(Listing(items: items, next: next))
    }

    /// Every user with its current verdict, in order of arrival.
    func export(_ service: ServiceName, _ page: Page) throws -> QueryResult {
        let (rows, next) = try scan(Page(after: page.after, limit: page.limit), prefix: nil, limit: page.limit)
        var items: [ExportRow] = []
        for user in rows {
            guard let reference = user.reference else { continue }
            let last: TaskKey? = try latest(of: user, service: service)
            let state: TaskState = try last.map { try status(of: $0).state } ?? .unmarked
            let current: VerdictRecord? = try currentRecord(upTo: last, service: service)
            var row = ExportRow(
                user: reference, state: state, verdict: current?.verdict, conditional: current?.conditional ?? false,
                validFrom: current?.validFrom, clients: current?.clients ?? [],
                details: current?.details ?? ResultDetails())
            // A plain verdict of a finished task has no flags, so most users need no second reading.
            if context.hasDatasets, state != .unmarked,
                state != .done || row.details.hasFields || row.verdict == .skipped
            {
                let findings = try Findings(of: user, for: service, in: self)
                (row.flags, row.unconfirmedVerdict) = (findings.flags, findings.unconfirmed?.row.verdict)
            }
            items.append(row)
        }
        return .export(Listing(items: items, next: next))
    }

    /// The next users to scan and the cursor after them. The cursor is `nil` at the end.
    private func scan(
        _ page: Page, prefix: String?, limit: Int = Limits.usersPerScan
    ) throws -> (rows: [UserRow], next: [UInt8]?) {
        let rows: [UserRow]
        if let prefix {
            let after = page.after.map { String(decoding: $0, as: UTF8.self) } ?? ""
            rows = try users.users(prefix: prefix, after: after, limit: limit)
        } else {
            let after = page.cursor(Int64.self) ?? 0
            rows = after < users.nextUID - 1 ? try users.users(max(0, after) + 1...users.nextUID - 1, limit: limit) : []
        }
        guard rows.count == limit, let last = rows.last else { return (rows, nil) }
        return (rows, cursor(behind: last, prefix: prefix))
    }

    private func cursor(behind user: UserRow, prefix: String?) -> [UInt8] {
        if prefix != nil, let name = user.name { return Array(name.folded.utf8) }
        return user.uid.encoded()
    }

    /// One service's tasks by state, users by verdict, and oldest waiting time.
    func counts(_ service: ServiceName) throws -> ShardCounts {
        let kept = queues.counts[service] ?? ServiceCounts()
        var counts = ShardCounts()
        counts.unmarked = totals.userCount(of: platform(of: service)) - kept.marked
        counts.pending = kept.pending
        counts.bucketed = kept.bucketed
        counts.leased = kept.leased
        counts.done = kept.done
        counts.failed = kept.failed
        counts.deleted = totals.deleted
        counts.possiblyRenamed = totals.possiblyRenamed
        counts.byVerdict = kept.byVerdict.verdictCounts
        counts.oldestWaiting = try queues.all.filter { $0.service == service }.compactMap(oldestWaiting).min()
        counts.discovery = try Discovery(self).counts(of: service)
        return counts
    }

    /// The shard's totals over all services.
    func statistics() throws -> ShardStatistics {
        var statistics = ShardStatistics()
        statistics.users = totals.users
        statistics.leasesLive = leases.live.count
        statistics.leasesGranted = UInt64(totals.leasesGranted)
        statistics.resultsAccepted = UInt64(totals.resultsAccepted)
        statistics.history = totals.history
        statistics.trust.services = context.configuration.services.filter(measuresClients).map(trustTotals)
        var tasks = ShardCounts()
        var byVerdict = Verdict.zeroCounts
        for service in queues.counts.keys.sorted() {
            let counts = try counts(service)
            statistics.services.append(ShardStatistics.ServiceCounts(service: service, counts: counts))
            tasks.leased += counts.leased
            tasks.done += counts.done
            tasks.failed += counts.failed
            for count in counts.byVerdict { byVerdict[Int(count.verdict.rawValue)] += count.count }
            // Nobody can take the tasks of a revoked service, so they do not count as waiting.
            guard context.service(service)?.state != .revoked else { continue }
            tasks.pending += counts.pending
            tasks.bucketed += counts.bucketed
            tasks.oldestWaiting = [tasks.oldestWaiting, counts.oldestWaiting].compactMap { $0 }.min()
        }
        tasks.unmarked = totals.unmarked
        tasks.deleted = totals.deleted
        tasks.possiblyRenamed = totals.possiblyRenamed
        tasks.byVerdict = byVerdict.verdictCounts
        statistics.tasks = tasks
        return statistics
    }

    private func trustTotals(of service: Service) -> TrustTotals.OfService {
        var totals = TrustTotals.OfService(service: service.name)
        totals.trustedClients = trust.trusted(for: service.name).count
        totals.knownUsers = known.count(in: service.name)
        for lane in Lane.allCases { HeldUsers(store: self, service: service, lane: lane).count(into: &totals) }
        return totals
    }

    /// When the first task of a queue that is neither leased nor finished was marked.
    private func oldestWaiting(_ queue: TaskQueue) throws -> Timestamp? {
        let times = try [ready[queue.id]?.oldest, isolated[queue.id]?.oldest].compactMap { first -> Timestamp? in
            guard let first, let bucket = try buckets.bucket(at: first) else { return nil }
            // A bucket that a revert reopened has not been waiting since its tasks arrived.
            return bucket.epoch > bucket.formed ? bucket.epoch : try tasks.arrival(of: first)
        }
        if let oldest = times.min() { return oldest }
        return queue.waiting > 0 ? try tasks.arrival(of: TaskKey(queue: queue.id, number: queue.formed)) : nil
    }
}
