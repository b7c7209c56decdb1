import ShardMessages
import Values

/// Marks or rechecks all users of a shard, in steps of one log entry.
final class UserJobs: UsesUsers, UsesTasks, UsesQueues, UsesObservations, UsesDatasets {
    let reports: JobReports
    private let table: JobsTable

    let stores: Stores

    init(stores: Stores) throws {
        self.stores = stores
        table = try JobsTable(stores.context.sql)
        reports = JobReports(sql: stores.context.sql)
    }

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var hooks: UserHooks { UserHooks(stores: stores) }

    var hasWork: Bool { table.count > 0 }

    /// Starts a durable job over all current users. With an id, it starts once, and its progress can be asked for.
    func start(_ work: Job.Work, _ marking: Marking, as id: JobID? = nil) throws -> Outcome {
        if let refusal = context.refusal(for: marking) { return .refused(refusal) }
        if let id, try reports.hasBegun(id, for: marking.service) { return .done }
        let job: Job = try table.add(work, marking, lastUID: users.nextUID - 1)
        if let id { try reports.begin(job, as: id) }
        return .jobStarted(UInt64(job.number))
    }

    /// One bounded step of the oldest job.
    func step() throws {
        guard var job = try table.oldest() else { return }
        let goesOn: Bool = job.cursor < job.lastUID && context.refusal(for: job.marking) == nil
        let batch = goesOn ? try users.users(job.cursor + 1...job.lastUID, limit: Limits.rowsPerEntry) : []
        let queued: Int = try visit(batch, for: &job)
        try reports.noteStep(of: job, queued: queued)
        if job.cursor >= job.lastUID { try table.finish(job) } else { try table.move(job) }
    }

    /// Does the job's work for these users and moves its cursor, to the end if there are none. Returns the new tasks.
    private func visit(_ batch: [UserRow], for job: inout Job) throws -> Int {
        job.cursor = batch.last?.uid ?? job.lastUID
        guard !batch.isEmpty else { return 0 }
        let marking: Marking = job.marking
        let queue = try queues.queue(marking)
        let platform = context.platform(of: marking.service)
        return try batch.count { [work = job.work] user in
            guard user.name?.platform == platform else { return false }
            switch work {
            case .markUnmarked: return try markIfUnmarked(user, marking, queue)
            case .recheck(let moment): return try recheck(user, ifOlderThan: moment, marking, queue)
            }
        }
    }

    private func markIfUnmarked(_ user: UserRow, _ marking: Marking, _ queue: Int) throws -> Bool {
        let isUnmarked = try !tasks.isMarked(user, for: marking.service)
        try hooks.markOfAllOrdered(for: user, isUnmarked: isUnmarked, in: marking.service)
        // The order is not about the others, but an urgent one raises their tasks.
        let isOrdered = try isUnmarked || waitsOnlyForDatasets(user, in: marking.service)
        return try marker.mark(user, marking, queue, origin: isOrdered ? .order : .need)
    }

    /// Such a user would become unmarked again when its datasets are deleted. The order keeps its task, but makes no seed.
    private func waitsOnlyForDatasets(_ user: UserRow, in name: ServiceName) throws -> Bool {
        guard context.version.includes(.openRequests), datasets.wasEverUsed, let service = context.service(name),
            let task = try tasks.latest(of: user, service: name), try tasks.status(of: task).outcome.isWaiting
        else { return false }
        let reasons = TaskReasons(stores: stores)
        // A leased task has no reason if its dataset is deleted already.
        return try reasons.reason(for: reasons.latestCheck(of: user, in: service)) ?? .dataset == .dataset
    }

    private func recheck(_ user: UserRow, ifOlderThan moment: Timestamp, _ marking: Marking, _ queue: Int) throws
        -> Bool
    {
        guard let key = try tasks.latest(of: user, service: marking.service),
            try !oldLogPassesOverWaitingTasks || !tasks.status(of: key).outcome.isWaiting,
            let deciding = try observations.currentVerdict(upTo: key, service: marking.service).sources.last,
            deciding.at < moment
        else { return false }
        try hooks.recheckOrdered(for: user, isNamed: false, in: marking.service)
        return try marker.recheck(user, marking, queue, origin: .order)
    }

    // MARK: Old logs

    private var oldLogPassesOverWaitingTasks: Bool { !context.version.includes(.taskReasons) }
}
