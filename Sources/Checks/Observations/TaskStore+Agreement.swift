import HashRing

/// One client's result for one user, with its lease.
struct Observation {
    var client: ClientID
    var lease: LeaseID
    var home: ShardID
    var at: Timestamp
    var row: ObservationRows.Row
    /// Orders the leases of a shard. Not set before the observation is stored.
    var leaseNumber: Int64 = 0
    var reverts: [RevertPeriod] = []

    var isReverted: Bool { reverts.contains { $0.until == nil } }

    func isReverted(at moment: Timestamp) -> Bool {
        reverts.contains { period in period.since <= moment && (period.until.map { moment < $0 } ?? true) }
    }
}

/// The observations of the buckets that were read last. Without it, reading a bucket's users one by one would unpack
/// the whole bucket for each.
struct ObservationCache {
    /// The sum of the versions of the tables that it was read from.
    fileprivate var version = 0
    fileprivate var buckets: [TaskKey: [Int: [Observation]]] = [:]
}

extension TaskStore {
    /// The rows reported under a lease, by position. Works even if its bucket was split since.
    func rows(of lease: Lease) throws -> [Int: ObservationRows.Row] {
        var rows: [Int: ObservationRows.Row] = [:]
        for record in try observations.records(of: lease.first, count: lease.count) where record.lease == lease.number {
            let start = Int(record.bucket.rawValue - lease.first.rawValue)
            for row in record.rows { rows[start + row.position] = row }
        }
        return rows
    }

    /// All observations of a bucket by position, oldest first, including the reverted ones.
    func allObservations(of bucket: TaskKey) throws -> [Int: [Observation]] {
        let version = observations.version + revertMarks.version
        if observationCache.version != version || observationCache.buckets.count > Limits.cachedObservationBuckets {
            observationCache = ObservationCache(version: version)
        }
        if let known = observationCache.buckets[bucket] { return known }
        var said: [Int: [Observation]] = [:]
        for record in try observations.records(of: bucket) {
            guard let lease = try leases.find(number: record.lease) else { continue }
            let marks = try revertMarks.all(of: lease)
            let start = bucket.number - lease.first.number
            for row in record.rows {
                var observation = Observation(
                    client: lease.client, lease: lease.id, home: lease.home, at: record.at, row: row)
                observation.leaseNumber = lease.number
                observation.reverts = marks.compactMap { $0.covers(start + row.position) ? $0.period : nil }
                said[row.position, default: []].append(observation)
            }
        }
        observationCache.buckets[bucket] = said
        return said
    }

    /// The observations of a bucket that count, by position, oldest first.
    func loadObservations(of bucket: TaskKey) throws -> [Int: [Observation]] {
        let all = try allObservations(of: bucket)
        return revertMarks.isEmpty ? all : all.mapValues { $0.filter { !$0.isReverted } }
    }

    /// The observations that count, of a task and of the tasks that it was moved from, oldest first.
    func loadObservations(of key: TaskKey) throws -> [Observation] {
        var said: [Observation] = []
        var next: TaskKey? = key
        while let key = next {
            if let (bucket, position) = try status(of: key).bucket {
                said.insert(contentsOf: try allObservations(of: bucket.first)[position] ?? [], at: 0)
            }
            next = try latest(from: tasks.task(key)?.previous, service: service(of: key))
            if let earlier = next, try status(of: earlier).outcome != .moved { next = nil }
        }
        return said.filter { !$0.isReverted }
    }

    /// Whether `row` completes a verdict: enough distinct clients agree. Conditional results do not count (N14).
    func agrees(_ row: ObservationRows.Row, _ report: inout ReportInProgress) throws -> Bool {
        let key = report.bucket.first.advanced(by: row.position)
        if report.said == nil { report.said = try loadObservations(of: report.bucket.first) }
        let earlier =
            report.bucket.hasEarlier ? try loadObservations(of: key) : report.said?[row.position] ?? []
        var quorum = Quorum()
        for observation in earlier { _ = quorum.add(observation, redundancy: report.bucket.redundancy) }
        let lease = report.lease
        let own = Observation(client: lease.client, lease: lease.id, home: lease.home, at: now, row: row)
        guard quorum.add(own, redundancy: report.bucket.redundancy) != nil else { return false }
        for vote in quorum.votes where quorum.votes.count > 1 {
            report.judged[vote.client, default: Judged()].judged += 1
            if vote.row.agrees(with: row) { report.judged[vote.client, default: Judged()].agreeing += 1 }
            report.homes[vote.client] = vote.home
        }
        return true
    }
}
