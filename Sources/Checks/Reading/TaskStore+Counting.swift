extension TaskStore {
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
        counts.byVerdict = Verdict.allCases.compactMap { verdict in
            let count = kept.byVerdict[Int(verdict.rawValue)]
            return count > 0 ? VerdictCount(verdict: verdict, count: count) : nil
        }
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
            tasks.pending += counts.pending
            tasks.bucketed += counts.bucketed
            tasks.leased += counts.leased
            tasks.done += counts.done
            tasks.failed += counts.failed
            for count in counts.byVerdict { byVerdict[Int(count.verdict.rawValue)] += count.count }
            tasks.oldestWaiting = [tasks.oldestWaiting, counts.oldestWaiting].compactMap { $0 }.min()
        }
        tasks.unmarked = totals.unmarked
        tasks.deleted = totals.deleted
        tasks.possiblyRenamed = totals.possiblyRenamed
        tasks.byVerdict = Verdict.allCases.compactMap { verdict in
            let count = byVerdict[Int(verdict.rawValue)]
            return count > 0 ? VerdictCount(verdict: verdict, count: count) : nil
        }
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
        let times = try [ready[queue.id]?.oldest, apart[queue.id]?.oldest].compactMap { first -> Timestamp? in
            guard let first, let bucket = try buckets.bucket(at: first) else { return nil }
            // A bucket that a revert reopened has not been waiting since its tasks arrived.
            return bucket.epoch > bucket.formed ? bucket.epoch : try tasks.arrival(of: first)
        }
        if let oldest = times.min() { return oldest }
        return queue.waiting > 0 ? try tasks.arrival(of: TaskKey(queue: queue.id, number: queue.formed)) : nil
    }
}
