import HashRing

/// One client's result for one user, with its lease.
struct Observation {
    var client: ClientID
    var lease: LeaseID
    var home: ShardID
    var at: Timestamp
    var row: ObservationRow
    /// Orders the leases of a shard. Not set before the observation is stored.
    var leaseNumber: Int64 = 0
    var reverts: [RevertPeriod] = []

    var isReverted: Bool { reverts.contains { $0.until == nil } }

    func isReverted(at moment: Timestamp) -> Bool {
        reverts.contains { period in period.since <= moment && (period.until.map { moment < $0 } ?? true) }
    }
}

/// The observations of the buckets that were read last. Without it, reading a bucket's users one by one would read the
/// whole bucket for each.
///
/// A bucket is unpacked only when it is asked for again. So a reader that needs more buckets than fit here never
/// unpacks one that it reads only once.
struct ObservationCache {
    fileprivate enum Entry {
        case askedOnce
        case unpacked([Int: [Observation]])
    }

    /// The sum of the versions of the tables that it was read from.
    fileprivate var version = 0
    fileprivate var buckets: [TaskKey: Entry] = [:]
}

extension TaskStore {
    /// The rows reported under a lease, by position. Works even if its bucket was split since.
    func rows(of lease: Lease) throws -> [Int: ObservationRow] {
        var rows: [Int: ObservationRow] = [:]
        for record in try observations.records(of: lease.first, count: lease.count) where record.lease == lease.number {
            let start = Int(record.bucket.rawValue - lease.first.rawValue)
            for row in record.rows { rows[start + row.position] = row }
        }
        return rows
    }

    /// All observations of one position of a bucket, oldest first, including the reverted ones.
    func allObservations(of bucket: TaskKey, at position: Int) throws -> [Observation] {
        let version = observations.version + revertMarks.version
        if observationCache.version != version || observationCache.buckets.count > Limits.cachedObservationBuckets {
            observationCache = ObservationCache(version: version)
        }
        switch observationCache.buckets[bucket] {
        case .unpacked(let said): return said[position] ?? []
        case .askedOnce:
            let said: [Int: [Observation]] = try readObservations(of: bucket) { _ in true }
            observationCache.buckets[bucket] = .unpacked(said)
            return said[position] ?? []
        case nil:
            observationCache.buckets[bucket] = .askedOnce
            return try readObservations(of: bucket) { $0 == position }[position] ?? []
        }
    }

    /// The same for some positions, without the cache.
    func readObservations(of bucket: TaskKey, where isWanted: (Int) -> Bool) throws -> [Int: [Observation]] {
        var said: [Int: [Observation]] = [:]
        for record in try observations.records(of: bucket, where: isWanted) {
            let lease: Lease = try leases.lease(numbered: record.lease)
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
        return said
    }

    /// Whether `row` completes a verdict: enough distinct clients agree. Sets the terms for that in the row.
    func decides(_ row: inout ObservationRow, after votes: [Observation], _ report: inout ReportInProgress) -> Bool {
        let (client, redundancy) = (report.lease.client, report.bucket.redundancy)
        let others = votes.isEmpty ? votes : votes.filter { $0.client != client }
        report.comparison?.setTerms(of: &row, after: others)
        guard !others.isEmpty else {
            return redundancy <= 1 && !row.needsSecond && !row.hasIgnored && !row.isConditional
        }
        var quorum = Quorum(others)
        let own = Observation(client: client, lease: report.lease.id, home: report.lease.home, at: now, row: row)
        let isDecided = quorum.add(own, redundancy: redundancy) != nil
        if let comparison = report.comparison, comparison.isSampled {
            comparison.compare(own, with: others, decides: isDecided)
            return isDecided
        }
        guard isDecided else { return false }
        for vote in quorum.votes {
            report.judged[vote.client, default: AgreementTally()].judged += 1
            if vote.row.agrees(with: row) { report.judged[vote.client, default: AgreementTally()].agreeing += 1 }
            report.homes[vote.client] = vote.home
        }
        return true
    }
}

/// The rule that says which observations of a task make its verdict.
///
/// It depends only on the stored observations. So a report and the history, which is derived later, always agree.
struct Quorum {
    /// Each client's latest observation, oldest first.
    private(set) var votes: [Observation] = []

    /// Starts from observations that made no verdict.
    init(_ earlier: [Observation] = []) {
        for observation in earlier { replaceVote(by: observation) }
    }

    /// Counts the task's next observation. Conditional results never decide (N14).
    ///
    /// - Returns: the agreeing observations, with this one last, if they make a verdict.
    mutating func add(_ observation: Observation, redundancy: Int) -> [Observation]? {
        replaceVote(by: observation)
        let row = observation.row
        guard !row.isConditional, !row.ignored.contains(observation.client) else { return nil }
        let agreeing = votes.filter {
            !$0.row.isConditional && $0.row.agrees(with: row) && !row.ignored.contains($0.client)
        }
        return agreeing.count >= max(redundancy, row.needsSecond ? 2 : 1) ? agreeing : nil
    }

    private mutating func replaceVote(by observation: Observation) {
        votes.removeAll { $0.client == observation.client }
        votes.append(observation)
    }
}

/// Reads the observations of waiting tasks, including those made before a task was moved. Each bucket is read once.
///
/// It does not see later changes, so it serves a single report or grant.
struct VoteReader {
    private final class Contents {
        let bucket: Bucket
        let said: [Int: [Observation]]
        /// Empty if no task has an earlier one.
        let tasks: [Task]

        init(_ bucket: Bucket, in store: TaskStore) throws {
            self.bucket = bucket
            said = try store.readObservations(of: bucket.first) { bucket[$0].isWaiting || bucket[$0] == .moved }
            tasks = bucket.hasEarlier ? try store.tasks.tasks(from: bucket.first, count: bucket.count) : []
        }
    }

    private let store: TaskStore
    private var read: [Contents]

    init(_ bucket: Bucket, in store: TaskStore) throws {
        self.store = store
        read = [try Contents(bucket, in: store)]
    }

    /// Each client's latest observation of a position that is not reverted, and the user's last task that ended.
    mutating func votes(at position: Int) throws -> (votes: [Observation], ended: TaskKey?) {
        var said = read[0].said[position] ?? []
        var next = try store.task(before: read[0].tasks.isEmpty ? nil : read[0].tasks[position])
        while let key = next, let moved = try moved(key) {
            said.insert(contentsOf: moved.said, at: 0)
            next = try store.task(before: moved.task)
        }
        return (Quorum(said.filter { !$0.isReverted }).votes, next)
    }

    /// A task's observations, and the task if it may have an earlier one; `nil` if it was not moved.
    private mutating func moved(_ key: TaskKey) throws -> (said: [Observation], task: Task?)? {
        if let contents = read.last(where: { $0.bucket.position(of: key) != nil }) {
            guard let position = contents.bucket.position(of: key), contents.bucket[position] == .moved else {
                return nil
            }
            return (contents.said[position] ?? [], contents.tasks.isEmpty ? nil : contents.tasks[position])
        }
        let status = try store.status(of: key)
        guard status.outcome == .moved else { return nil }
        guard let bucket = status.bucket?.bucket else { return ([], try store.tasks.task(key)) }
        read.append(try Contents(bucket, in: store))
        return try moved(key)
    }
}
