import ShardMessages
import Values

/// Why a task waits. A task without a reason is withdrawn (I26).
enum TaskReason {
    /// An operator has asked for it. That holds until the user has a result from this check or a later one.
    case order
    /// A crawl reaches the user in its present run, or may in its ``CrawlWalk``, and lacks a result.
    case crawl
    /// A dataset has the user, and lacks an answer that meets its terms.
    case dataset
}

/// What is known about one user in one service, as far as the reasons for a task depend on it.
struct LatestCheck {
    let user: UserRow
    let service: Service
    /// It has a meaning only if the service has a queue.
    let owner: OwnerID
    /// The user's latest task; `nil` if it never had one.
    let task: TaskStatus?
    /// The origin of the latest task, with the open requests of earlier ones.
    let origin: TaskOrigin
    let findings: Findings
    let paths: [CrawlPath]

    var isWaiting: Bool { task?.outcome.isWaiting == true }
    /// Whether the latest check repeats one that is in doubt, and has no result.
    var isInDoubt: Bool { origin.contains(.doubt) && findings.state != .done }
}

/// Says why a task waits. It writes nothing; ``TaskReview`` acts on its answers.
struct TaskReasons: UsesUsers, UsesTasks, UsesObservations, UsesGraph {
    let stores: Stores

    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    /// `nil` for a deleted user, and for a known answer.
    func latestCheck(of id: OwnerID) throws -> LatestCheck? {
        guard let service = graph.service(of: id), let user = try users.find(uid: id.uid), user.name != nil else {
            return nil
        }
        return try latestCheck(of: user, in: service)
    }

    func latestCheck(of user: UserRow, in service: Service) throws -> LatestCheck {
        let key = try tasks.latest(of: user, service: service.name)
        let findings = try Findings(of: user, for: service.name, in: observations)
        let origin = try key.map { try OldLogTasks(stores: stores).origin(of: $0, user, in: service) } ?? []
        return try LatestCheck(
            user: user, service: service, owner: graph.ownerID(user.uid, service.name), task: key.map(tasks.status),
            origin: origin.union(tasks.openRequests(after: findings)), findings: findings,
            paths: paths.paths(of: user, in: service)
        )
    }

    /// The first reason that applies to the user's latest task; `nil` if nothing asks for it.
    func reason(for check: LatestCheck) throws -> TaskReason? {
        if check.origin.contains(.order) { return .order }
        if isReached(check) || CrawlWalk(stores: stores).mayReach(check), try lacksResult(check) { return .crawl }
        return try isNeededByDataset(check) ? .dataset : nil
    }

    // MARK: An order

    /// Whether an order is open although no task waits, as after a revert or its undo. A failed task stays failed.
    func lacksOrderedTask(_ check: LatestCheck) throws -> Bool {
        try [.done, .unmarked].contains(check.findings.state) && check.service.state != .revoked
            && tasks.openRequests(after: check.findings).contains(.order)
    }

    // MARK: A crawl

    /// Whether a crawl reaches the user now. A service that reads no lists has no crawl of its own, so its seeds do not count.
    func isReached(_ check: LatestCheck) -> Bool {
        check.paths.contains { path in
            paths.isPresent(path, in: check.service) && (!path.isSeed || check.service.schema == .users)
        }
    }

    /// Whether a crawl that reaches the user cannot do with the stored result.
    func lacksResult(_ check: LatestCheck) throws -> Bool {
        guard let decision = check.findings.decision, !check.isInDoubt else { return true }
        return try !crawlAccepts(decision, in: check.service)
    }

    func crawlAccepts(_ result: Observation, in service: Service) throws -> Bool {
        try result.at >= graph.ledger.freshSince(in: service.name)
            && !result.row.isSkipped(butFits: service.settings.maxConnections)
    }

    /// Whether a crawl that reaches the user must give it a task. A failed one stays failed until next month's crawl.
    func lacksTask(_ check: LatestCheck) throws -> Bool {
        guard !check.isWaiting, check.service.state != .revoked, try lacksResult(check) else { return false }
        guard let task = check.task, task.state == .failed else { return true }
        return try tasks.table.arrival(of: task.key) < graph.ledger.freshSince(in: check.service.name)
    }

    // MARK: A dataset

    private func isNeededByDataset(_ check: LatestCheck) throws -> Bool {
        guard let question = Question(answeredBy: check.service) else { return false }
        return try needs.parts(asking: question, about: check.user).contains { part in
            try oldLogKeepsTask(check)
                || needs.reasonToAsk(question, about: check.user, with: check.findings, in: part) != nil
        }
    }

    /// Whether the user's result was read only for a dataset: a crawl could do with the result before it.
    func isResultOnlyForDataset(_ check: LatestCheck) throws -> Bool {
        guard let task = check.findings.decidingTask, try tasks.origin(of: task) == .need else { return false }
        var checks = CheckReader(upTo: task, in: observations)
        _ = try checks.next()
        while let earlier = try checks.next() {
            let decisions = earlier.decisions { $0.counts(for: check.user, asOf: nil) }
            if let result = decisions.last?.last { return try crawlAccepts(result, in: check.service) }
        }
        return false
    }

    // MARK: Old logs

    /// In state version 15, a task in doubt stays for a dataset that does not wait for it.
    private func oldLogKeepsTask(_ check: LatestCheck) -> Bool {
        check.isInDoubt && !context.version.includes(.openRequests)
    }
}
