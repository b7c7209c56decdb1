import Coding
import HashRing
import ShardMessages
import Values

/// A user that a lease held, with all that is known about it.
struct LeasedUser {
    var user: UserRow
    /// The position in the lease.
    var position: Int
    /// The user's tasks of all services, oldest first.
    var tasks: [ObservedTask]
    /// What the lease reported, if the work includes it.
    var observation: Observation?
    /// The verdict for the lease's service.
    var current: CurrentVerdict
}

/// Reads a client's work in one shard, lease by lease. A revert and its dry run both use it, so they count alike.
struct WorkReader: UsesUsers, UsesTasks, UsesBuckets, UsesLeases, UsesObservations {
    let stores: Stores

    /// Visits the leases after the number `cursor`, until they add up to about ``Limits/rowsPerEntry`` users.
    ///
    /// - Returns: the cursor to continue with; `nil` at the end.
    func visitLeases(of work: ClientWork, after cursor: Int64, _ visit: (Lease) throws -> Void) throws -> Int64? {
        var cursor = cursor
        var rows = 0
        while let lease = try lease(of: work, after: cursor) {
            guard rows < Limits.rowsPerEntry else { return cursor }
            cursor = lease.number
            rows += 1
            guard work.overlaps(lease.granted, lease.ended ?? context.now) else { continue }
            rows += lease.count
            try visit(lease)
        }
        return nil
    }

    private func lease(of work: ClientWork, after cursor: Int64) throws -> Lease? {
        guard let id = work.lease else { return try leases.next(of: work.client, after: cursor) }
        return try leases.find(id).flatMap { $0.client == work.client && $0.number > cursor ? $0 : nil }
    }

    /// The users that the lease was granted, without the deleted ones.
    func users(of lease: Lease, in work: ClientWork) throws -> [LeasedUser] {
        let service = tasks.service(of: lease.first)
        let bucket = try buckets.table.bucket(at: lease.first)
        return try tasks.table.tasks(from: lease.first, count: lease.count).enumerated().compactMap { position, task in
            guard lease.holds(position), let user = try users.find(uid: task.uid), user.name != nil else {
                return nil
            }
            let tasks: [ObservedTask]
            if let bucket, position < bucket.count, user.last == task.key, task.previous == nil {
                // The user's only task, which is the usual case, needs no further reads.
                let status = TaskStatus(key: task.key, bucket: (bucket, position), outcome: bucket[position])
                tasks = [try observations.observed(status)]
            } else {
                tasks = try observations.observedTasks(upTo: user.last)
            }
            let said = tasks.first { $0.key == task.key }?.observations ?? []
            return LeasedUser(
                user: user, position: position, tasks: tasks,
                observation: said.first { $0.lease == lease.id && work.includes($0) },
                current: CurrentVerdict(tasks, service: service))
        }
    }

    func counts(of users: [LeasedUser], in work: ClientWork) -> WorkCounts {
        var counts = WorkCounts()
        for user in users {
            guard let observation = user.observation, !observation.isReverted else { continue }
            counts.observations += 1
            // A user is counted at its last lease, so no set of users has to be kept between steps.
            let comesAgain = user.tasks.contains { task in
                task.observations.contains {
                    $0.leaseNumber > observation.leaseNumber && !$0.isReverted && work.includes($0)
                }
            }
            if !comesAgain { counts.users += 1 }
            guard user.current.rests(on: observation.lease) else { continue }
            counts.verdicts += 1
            if user.current.sources.count == 1 { counts.unconfirmed += 1 }
        }
        return counts
    }

    /// One bounded step of a dry run.
    func count(_ work: ClientWork, after cursor: Int64) throws -> AuditResult {
        var sum = WorkCounts()
        let next = try visitLeases(of: work, after: cursor) {
            sum.add(counts(of: try users(of: $0, in: work), in: work))
        }
        return .counted(sum, next: next)
    }

    /// A page of the observations.
    func list(_ work: ClientWork, _ page: Page) throws -> Listing<ObservationItem> {
        let cursor = page.cursor(WorkCursor.self) ?? WorkCursor(after: 0)
        var items: [ObservationItem] = []
        var next: WorkCursor?
        let last = try visitLeases(of: work, after: cursor.after) { lease in
            guard next == nil else { return }
            for user in try users(of: lease, in: work)
            where lease.number - 1 > cursor.after || user.position >= cursor.start {
                guard let observation = user.observation, let name = user.user.name else { continue }
                guard items.count < page.limit else {
                    next = WorkCursor(after: lease.number - 1, start: user.position)
                    return
                }
                items.append(ObservationItem(observation, name, tasks.service(of: lease.first), user.current))
            }
        }
        return Listing(items: items, next: (next ?? last.map { WorkCursor(after: $0) })?.encoded())
    }
}

/// Shows which observations a user's verdict rests on.
struct OriginReader: UsesUsers, UsesObservations {
    let stores: Stores

    /// The verdict that is valid now or was valid at `asOf`, with the user's observations. `nil` for an unknown user.
    func origin(of name: ScreenName, service: ServiceName, asOf: Timestamp?) throws -> VerdictOrigin? {
        guard let user = try users.find(name) else { return nil }
        let moment = asOf ?? context.now
        let valid = try observations.history(of: user, service: service).filter { record in
            record.validFrom <= moment && (record.validTo.map { moment < $0 } ?? true)
        }
        let verdict = valid.last { !$0.conditional } ?? valid.last
        let tasks = try observations.observedTasks(upTo: user.last, service: service)
        let current = CurrentVerdict(tasks, service: service)
        let all = tasks.flatMap(\.observations)
        let sources = all.dropLast(Limits.observationsPerOrigin).filter { verdict?.leases.contains($0.lease) == true }
        let shown = sources + all.suffix(Limits.observationsPerOrigin)
        return VerdictOrigin(verdict: verdict, observations: shown.map { ObservationItem($0, name, service, current) })
    }
}

extension ObservationItem {
    fileprivate init(_ said: Observation, _ name: ScreenName, _ service: ServiceName, _ current: CurrentVerdict) {
        self.init(
            service: service, client: said.client, lease: said.lease, at: said.at,
            status: said.isReverted ? .reverted : current.rests(on: said.lease) ? .current : .unused,
            result: ReportedResult(
                screenName: name, verdict: said.row.verdict, followsChecker: said.row.followsChecker,
                details: said.row.details))
    }
}

extension ClientWork {
    func includes(_ observation: Observation) -> Bool {
        observation.client == client && includes(observation.at) && (lease == nil || lease == observation.lease)
    }
}
