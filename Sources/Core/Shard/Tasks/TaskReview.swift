import ShardMessages
import Values

/// Keeps the tasks in step with their reasons, at the end of each log entry.
///
/// Whatever gives or takes a reason only notes the owner: a stop, a new run, a deleted dataset, a revert, a found path. The
/// review then withdraws a task that has no reason, and gives an order or a crawl the task that it lacks. A leased task cannot be taken
/// back, so it is reviewed again when its lease ends.
struct TaskReview: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesLeases, UsesObservations, UsesDatasets, UsesGraph
{
    /// What has changed for an owner. Each case includes the work of those before it.
    enum Scope: Comparable {
        /// Its task may have lost its reason.
        case task
        /// Its results or its paths. An order or a crawl may now need a task, and other lists may lead on.
        case result
        /// It has a shorter path or is in a new run, so its lists are followed again.
        case path
    }

    let stores: Stores

    private var reasons: TaskReasons { TaskReasons(stores: stores) }
    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }
    private var marker: TaskMarker { TaskMarker(stores: stores) }

    func finishEntry() throws {
        _ = graph.takeChanged()
        for (uid, question) in datasets.takeLeftBehind().left {
            try OldLogTasks(stores: stores).recordOrigin(of: question, forLeaving: uid)
            try note(question, about: uid)
        }
        for uid in datasets.takeLeftWithoutTerms() {
            for question in Question.allCases { try note(question, about: uid) }
        }
        for (uid, question) in try datasets.changedListAccounts(in: tasks) { try note(question, about: uid) }

        var readings = UnconfirmedReadings(stores: stores)
        let reviews: [(key: OwnerID, value: Scope)] = graph.takeReviews()
        guard !reviews.isEmpty else { return }
        // No other review needs these withdrawals at once, so each bucket is written once. A result's review may reopen one.
        let mayWait: Bool = reviews.allSatisfy { $0.value == .task }
        var unwanted: [(task: TaskStatus, user: UserRow)] = []
        for (id, scope) in reviews {
            guard try scope > .task || mayHaveWork(about: id), let check = try reasons.latestCheck(of: id) else {
                continue
            }
            if scope >= .result {
                try Discovery(stores: stores).follow(check, again: scope == .path)
                try unparkIfNotStopped(check)
            }

            var reason: TaskReason?
            if check.isWaiting {
                reason = try reasons.reason(for: check)
                if reason == nil, let task = try taskToWithdraw(check) { unwanted.append((task, check.user)) }
                if !mayWait { try withdrawAndRecount(exchange(&unwanted, with: [])) }
            } else if scope >= .result, try reasons.lacksOrderedTask(check) {
                try queue(check, origin: .order)
            } else if scope >= .result, reasons.isReached(check), try reasons.lacksTask(check) {
                let isResumed = try readings.resume(check) { try reasons.crawlAccepts($0, in: check.service) }
                if !isResumed { try queue(check, origin: check.isInDoubt ? .doubt : .need) }
            }
            try recount(check, reason: reason)
        }
        try withdrawAndRecount(unwanted)
        try readings.finish()
    }

    /// A task that has ended and is not counted needs no reason. Finding that out takes no look at the results.
    private func mayHaveWork(about id: OwnerID) throws -> Bool {
        guard let service = graph.service(of: id), let user = try users.find(uid: id.uid) else { return false }
        if let question = Question(answeredBy: service), user.marks.contains(.onlyForDatasets(question)) { return true }
        return try tasks.latest(of: user, service: service.name).map { try tasks.status(of: $0).outcome.isWaiting }
            ?? false
    }

    /// Has the user's task for a dataset's question reviewed.
    func note(_ question: Question, about uid: Int64) throws {
        guard let user = try users.find(uid: uid), let service = needs.service(for: question, about: user),
            queues.services.contains(service.name)
        else { return }
        graph.review(.task, of: graph.ownerID(uid, service.name))
    }

    private func queue(_ check: LatestCheck, origin: TaskOrigin) throws {
        let marking = Marking(service: check.service.name, lane: .normal)
        _ = try marker.recheck(check.user, marking, queues.queue(marking), origin: origin)
    }

    /// For a task without a reason. If a stop has taken that, the user is noted as stopped.
    private func taskToWithdraw(_ check: LatestCheck) throws -> TaskStatus? {
        guard let task = check.task, context.rules.withdrawsTasksWithoutReason else { return nil }
        if task.state == .leased { try graph.reviewLeases(upTo: leases.lastNumber) }
        guard task.state != .leased, try !finishIfDecided(task, check) else { return nil }

        let stoppers = check.paths.compactMap { paths.stopper(of: $0, in: check.service) }
        guard try !stoppers.isEmpty && reasons.lacksResult(check) else { return task }
        for service in stoppers { try graph.crawl.park(check.user.uid, by: service, isStopped: true) }
        return task
    }

    /// An undo leaves a leased task open, although it brings the task's verdict back. That task is done, not withdrawn.
    private func finishIfDecided(_ task: TaskStatus, _ check: LatestCheck) throws -> Bool {
        guard check.findings.decision != nil, case (var bucket, let position)? = task.bucket else { return false }
        let current = try observations.currentVerdict(upTo: task.key, service: check.service.name)
        guard current.isOfLatestTask, let verdict = current.verdict else { return false }

        bucket[position] = .verdict(verdict)
        queues.move(1, from: task.state, to: .done, in: check.service.name)
        try buckets.save(&bucket)
        datasets.noteChange(ofUser: check.user.uid)
        return true
    }

    // MARK: Counts

    /// A user counts as stopped only until its crawl goes on.
    private func unparkIfNotStopped(_ check: LatestCheck) throws {
        let stoppers = check.paths.compactMap { paths.stopper(of: $0, in: check.service) }
        for source in check.paths.map({ $0.source ?? check.service.name }) where !stoppers.contains(source) {
            try graph.crawl.unpark(check.user.uid, by: source)
        }
    }

    /// Counts the waiting lists that are no work of a crawl. One whose dataset is deleted counts until its lease ends.
    private func recount(_ check: LatestCheck, reason: TaskReason?) throws {
        guard check.service.schema == .users, let question = Question(answeredBy: check.service) else { return }
        let wasCounted = check.user.marks.contains(.onlyForDatasets(question))
        let isLeftOver = wasCounted && reason == nil && check.task?.state == .leased
        let counts = reason == .dataset || isLeftOver
        guard counts != wasCounted else { return }
        try users.mark(check.user.uid, .onlyForDatasets(question), counts)
        queues.countOnlyForDatasets(counts ? 1 : -1, in: check.service.name)
    }

    /// For a user that is being deleted.
    func uncount(_ user: UserRow) throws {
        for question in Question.allCases where user.marks.contains(.onlyForDatasets(question)) {
            guard let service = needs.service(for: question, about: user) else { continue }
            queues.countOnlyForDatasets(-1, in: service.name)
        }
    }
}
