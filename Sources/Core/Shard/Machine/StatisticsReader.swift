import ShardMessages
import Values

/// Reads the counts of a service and the totals of a shard.
struct StatisticsReader: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesLeases, UsesTrust {
    let stores: Stores

    private var confirmations: ConfirmationReader { ConfirmationReader(stores: stores) }
    private var crawls: CrawlReader { CrawlReader(stores: stores) }

    /// One service's tasks by state, users by verdict, and oldest waiting time.
    func counts(_ service: ServiceName) throws -> ShardCounts {
        let kept = queues.counts[service] ?? ServiceCounts()
        var counts = ShardCounts()
        counts.unmarked = users.totals.userCount(of: context.platform(of: service)) - kept.marked
        counts.pending = kept.pending
        counts.bucketed = kept.bucketed
        counts.leased = kept.leased
        counts.done = kept.done
        counts.failed = kept.failed
        counts.deleted = users.totals.deleted
        counts.possiblyRenamed = users.totals.possiblyRenamed
        counts.byVerdict = kept.byVerdict.verdictCounts
        counts.oldestWaiting = try queues.all.filter { $0.service == service }.compactMap(oldestWaiting).min()
        counts.discovery = try crawls.counts(of: service)
        return counts
    }

    /// The shard's totals over all services.
    func statistics() throws -> ShardStatistics {
        var statistics = ShardStatistics()
        statistics.users = users.totals.users
        statistics.leasesLive = leases.live.count
        statistics.leasesGranted = UInt64(users.totals.leasesGranted)
        statistics.resultsAccepted = UInt64(users.totals.resultsAccepted)
        statistics.history = users.totals.history
        statistics.trust.services = context.configuration.services.filter(trust.measuresClients).map(trustTotals)
        confirmations.addLeftWaiting(to: &statistics)
        var sum = ShardCounts()
        var byVerdict = Verdict.zeroCounts
        for service in queues.counts.keys.sorted() {
            let counts = try counts(service)
            statistics.services.append(ShardStatistics.ServiceCounts(service: service, counts: counts))
            sum.leased += counts.leased
            sum.done += counts.done
            sum.failed += counts.failed
            for count in counts.byVerdict { byVerdict[Int(count.verdict.rawValue)] += count.count }
            // Nobody can take the tasks of a revoked service, so they do not count as waiting.
            guard context.service(service)?.state != .revoked else { continue }
            sum.pending += counts.pending
            sum.bucketed += counts.bucketed
            sum.oldestWaiting = [sum.oldestWaiting, counts.oldestWaiting].compactMap { $0 }.min()
        }
        sum.unmarked = users.totals.unmarked
        sum.deleted = users.totals.deleted
        sum.possiblyRenamed = users.totals.possiblyRenamed
        sum.byVerdict = byVerdict.verdictCounts
        statistics.tasks = sum
        return statistics
    }

    private func trustTotals(of service: Service) -> ServiceTrust {
        var totals = ServiceTrust(service: service.name)
        totals.trustedClients = trust.statuses.trusted(for: service.name).count
        totals.knownUsers = trust.known.count(in: service.name)
        confirmations.count(into: &totals)
        return totals
    }

    /// When the first task of a queue that is neither leased nor finished was marked.
    private func oldestWaiting(_ queue: TaskQueue) throws -> Timestamp? {
        let times = try [buckets.ready[queue.id]?.oldest, buckets.isolated[queue.id]?.oldest].compactMap {
            first -> Timestamp? in
            guard let first, let bucket = try buckets.table.bucket(at: first) else { return nil }
            // A bucket that a revert reopened has not been waiting since its tasks arrived.
            return bucket.epoch > bucket.formed ? bucket.epoch : try tasks.table.arrival(of: first)
        }
        if let oldest = times.min() { return oldest }
        return queue.waiting > 0 ? try tasks.table.arrival(of: TaskKey(queue: queue.id, number: queue.formed)) : nil
    }
}
