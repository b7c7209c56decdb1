import ShardMessages
import Values

/// Why a task waits. A task without a reason is withdrawn (I26).
enum TaskReason {
    /// An operator has asked for it. That holds until it is done.
    case order
    /// A crawl reaches the user in its present run, and lacks a result.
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
    let origin: TaskOrigin?
    let findings: Findings
    let paths: [CrawlPath]

    var isWaiting: Bool { task?.outcome.isWaiting == true }
    /// Whether the latest check repeats one that is in doubt, and has no result.
    var isInDoubt: Bool { origin == .doubt && findings.state != .done }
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
        return try LatestCheck(
            user: user, service: service, owner: graph.ownerID(user.uid, service.name), task: key.map(tasks.status),
            origin: key.map { try OldLogTasks(stores: stores).origin(of: $0, user, in: service) },
            findings: Findings(of: user, for: service.name, in: observations), paths: paths.paths(of: user, in: service)
        )
    }

    /// The first reason that applies to the user's latest task; `nil` if nothing asks for it.
    func reason(for check: LatestCheck) throws -> TaskReason? {
        if check.origin == .order { return .order }
        if isReached(check), try lacksResult(check) { return .crawl }
        return try isNeededByDataset(check) ? .dataset : nil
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
        return try decision.at < graph.ledger.freshSince(in: check.service.name)
            || decision.row.isSkipped(butFits: check.service.settings.maxConnections)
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
            try check.isInDoubt || needs.reasonToAsk(question, about: check.user, with: check.findings, in: part) != nil
        }
    }
}
