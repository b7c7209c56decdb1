import ShardMessages
import Values

/// The observations of the buckets that were read last. Without it, reading a bucket's users one by one would read the
/// whole bucket for each.
///
/// A bucket is unpacked only for a reader that goes through it in order, or keeps returning to it. A later list has its
/// accounts in another order, and an unpacked bucket would be dropped before that list needs it again.
private struct ObservationCache {
    enum Entry {
        /// The position that was read last, and how many were read one by one.
        case single(position: Int, said: [Observation], reads: Int)
        case unpacked([Int: [Observation]])
    }

    /// A reader that moves on by so many positions goes through the bucket in order.
    static let steps: ClosedRange<Int> = 1...3
    /// So many single reads cost about as much as unpacking.
    static let singleReads: Int = 8

    /// The sum of the versions of the tables that it was read from.
    var version = 0
    var buckets: [TaskKey: Entry] = [:]
}

/// What clients have reported, and the verdicts that follow from it. Their history is derived, not stored.
final class ObservationStore {
    let table: ObservationsTable
    let revertMarks: RevertMarks
    let streaks: Streaks
    let recentChecks: RecentChecks = RecentChecks()
    private var cache: ObservationCache = ObservationCache()

    let context: ShardContext
    let tasks: TaskStore
    let statuses: TrustStatuses
    private let leases: LeasesTable

    init(context: ShardContext, tasks: TaskStore, leases: LeasesTable, statuses: TrustStatuses) throws {
        self.statuses = statuses
        self.context = context
        self.tasks = tasks
        self.leases = leases
        table = ObservationsTable(context.sql)
        revertMarks = try RevertMarks(context.sql)
        streaks = Streaks(sql: context.sql, queues: tasks.queues)
    }

    /// Increases with every write that can change a ``Check`` whose tasks have buckets.
    var versionOfChecks: Int { table.version + revertMarks.version + tasks.version }

    /// The rows reported under a lease, by position. Works even if its bucket was split since.
    func rows(of lease: Lease) throws -> [Int: ObservationRow] {
        var rows: [Int: ObservationRow] = [:]
        for record in try table.records(of: lease.first, count: lease.count) where record.lease == lease.number {
            let start = Int(record.bucket.rawValue - lease.first.rawValue)
            for row in record.rows { rows[start + row.position] = row }
        }
        return rows
    }

    /// All observations of one position of a bucket, oldest first, including the reverted ones.
    func allObservations(of bucket: TaskKey, at position: Int) throws -> [Observation] {
        let version = table.version + revertMarks.version
        if cache.version != version || cache.buckets.count > Limits.cachedObservationBuckets {
            cache = ObservationCache(version: version)
        }
        switch cache.buckets[bucket] {
        case .unpacked(let said): return said[position] ?? []
        case .single(let last, let said, let reads):
            if position == last { return said }
            if reads < ObservationCache.singleReads, !ObservationCache.steps.contains(position - last) {
                return try readSingle(position, of: bucket, after: reads)
            }
            let all: [Int: [Observation]] = try readObservations(of: bucket) { _ in true }
            cache.buckets[bucket] = .unpacked(all)
            return all[position] ?? []
        case nil: return try readSingle(position, of: bucket, after: 0)
        }
    }

    private func readSingle(_ position: Int, of bucket: TaskKey, after reads: Int) throws -> [Observation] {
        let said: [Observation] = try readObservations(of: bucket, upTo: position) { $0 == position }[position] ?? []
        cache.buckets[bucket] = .single(position: position, said: said, reads: reads + 1)
        return said
    }

    /// Reads the observations of some positions of a bucket, without the cache.
    func readObservations(of bucket: TaskKey, upTo last: Int = .max, where isWanted: (Int) -> Bool) throws -> [Int:
        [Observation]]
    {
        var said: [Int: [Observation]] = [:]
        for record in try table.records(of: bucket, upTo: last, where: isWanted) where !record.rows.isEmpty {
            let lease: Lease = try leases.lease(numbered: record.lease)
            let marks = try revertMarks.all(of: lease)
            let start = bucket.number - lease.first.number
            for row in record.rows {
                var observation = Observation(
                    client: lease.client, lease: lease.id, home: lease.home, at: record.at, row: row)
                (observation.leaseNumber, observation.isByID) = (lease.number, lease.isByID)
                observation.reverts = marks.compactMap { $0.covers(start + row.position) ? $0.period : nil }
                said[row.position, default: []].append(observation)
            }
        }
        return said
    }

    // MARK: Verdicts

    /// The user's latest verdict for a service, searching backward from `last`, a task of that service.
    func verdict(from last: TaskKey?, service: ServiceName) throws -> Verdict? {
        // A revert leaves the outcomes of earlier tasks as they are, so only the observations can tell.
        guard revertMarks.isEmpty else { return try currentVerdict(upTo: last, service: service).verdict }
        var next: TaskKey? = last
        while let key = next {
            if let verdict = try tasks.status(of: key).outcome.verdict { return verdict }
            next = try tasks.task(before: tasks.table.task(key))
        }
        return nil
    }

    /// A user's verdicts for one service or all, oldest first. They are derived from the observations, so a recheck
    /// or a revert adds to the history and overwrites nothing.
    ///
    /// - Parameter only: ignores every other verdict, which then closes nothing.
    func history(of user: UserRow, service: ServiceName? = nil, only: Verdict? = nil) throws -> [VerdictRecord] {
        let tasks = try observedTasks(upTo: user.last, service: service)
        var seen: Set<ServiceName> = []
        let records = tasks.filter { seen.insert($0.service).inserted }
            .flatMap { VerdictHistory(tasks, service: $0.service, only: only).records }
        return records.enumerated()
            .sorted { ($0.element.validFrom, $0.offset) < ($1.element.validFrom, $1.offset) }.map(\.element)
    }

    /// The last record of ``history(of:service:only:)`` that is still valid. `last` is the service's latest task.
    ///
    /// A verdict that no revert has touched ends all earlier verdicts, so older checks are not read.
    func currentRecord(upTo last: TaskKey?, service: ServiceName) throws -> VerdictRecord? {
        try VerdictHistory(recentTasks(upTo: last), service: service, only: nil).records.last { $0.validTo == nil }
    }

    /// The latest note among the observations that make the ``currentRecord(upTo:service:)``.
    func note(of record: VerdictRecord, upTo last: TaskKey?) throws -> String? {
        let sources: [Observation] = try recentTasks(upTo: last).flatMap(\.observations)
        return sources.last { record.leases.contains($0.lease) && $0.row.details.hasNote }?.row.details.note
    }

    private func recentTasks(upTo last: TaskKey?) throws -> [ObservedTask] {
        var checks = CheckReader(upTo: last, in: self)
        var tasks: [ObservedTask] = []
        while let check = try checks.next() {
            tasks.insert(contentsOf: check.tasks, at: 0)
            if !check.wasEverReverted, !check.decisions().isEmpty { break }
        }
        return tasks
    }

    /// The verdict that the service's task `last` and those before it make. It reads back to the last check that decided.
    func currentVerdict(upTo last: TaskKey?, service: ServiceName) throws -> CurrentVerdict {
        var checks = CheckReader(upTo: last, in: self)
        var tasks: [ObservedTask] = []
        while let check = try checks.next() {
            tasks.insert(contentsOf: check.tasks, at: 0)
            if !check.decisions(counting: { !$0.isReverted }).isEmpty { break }
        }
        return CurrentVerdict(tasks, service: service)
    }

    /// The task `last` and the user's earlier tasks, of one service or all, oldest first.
    func observedTasks(upTo last: TaskKey?, service: ServiceName? = nil) throws -> [ObservedTask] {
        try tasks.chain(from: last).reversed().compactMap { task in
            guard service == nil || service == tasks.service(of: task.key) else { return nil }
            return try observed(tasks.status(of: task.key))
        }
    }

    func observed(_ status: TaskStatus) throws -> ObservedTask {
        let bucket = status.bucket?.bucket
        return try reloaded(
            ObservedTask(
                key: status.key, service: tasks.service(of: status.key), bucket: bucket?.first,
                redundancy: bucket?.redundancy ?? 1, isMoved: status.outcome == .moved))
    }

    /// The task with its observations as they are stored now.
    func reloaded(_ task: ObservedTask) throws -> ObservedTask {
        guard let bucket = task.bucket else { return task }
        var task = task
        task.observations = try allObservations(of: bucket, at: task.key.number - bucket.number)
        return task
    }

    /// The findings of the built-in service that answers a question on the user's platform.
    func findings(of user: UserRow, on question: Question, asOf: Timestamp? = nil) throws -> Findings {
        guard let service = user.name.flatMap({ context.service(answering: question, on: $0.platform) }) else {
            return Findings()
        }
        return try Findings(of: user, for: service.name, asOf: asOf, in: self)
    }
}
