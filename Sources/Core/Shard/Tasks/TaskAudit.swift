import ShardMessages
import Values

/// Checks I26 in both directions. It reads every user, so only tests and simulations run it.
private struct TaskAudit: UsesUsers, UsesQueues, UsesGraph {
    let stores: Stores

    private var reasons: TaskReasons { TaskReasons(stores: stores) }

    func violations() throws -> [String] {
        let all = try users.users(1...Int64.max).filter { $0.name != nil }
        var found: [String] = []
        for service in queues.services.compactMap(context.service) {
            var onlyForDatasets = 0
            for user in all {
                let check = try reasons.latestCheck(of: user, in: service)
                if let fault = try violation(in: check) { found.append("\(user.uid) in \(service.name) \(fault)") }
                guard let question = Question(answeredBy: service), user.name?.platform == service.platform else {
                    continue
                }
                if user.marks.contains(.onlyForDatasets(question)) {
                    onlyForDatasets += 1
                    if !check.isWaiting {
                        found.append("\(user.uid) in \(service.name) counts as waiting for a dataset")
                    }
                }
            }
            if onlyForDatasets != queues.counts[service.name]?.onlyForDatasets ?? 0 {
                found.append("\(service.name) miscounts the lists that wait for datasets")
            }
        }
        return found.map { "I26: in shard \(context.shard), \($0)" }
    }

    private func violation(in check: LatestCheck) throws -> String? {
        // A changed `maxConnections` takes effect with the next run.
        if reasons.isReached(check), check.findings.decision?.row.verdict == .skipped { return nil }
        guard check.isWaiting else {
            if try reasons.isReached(check) && reasons.lacksTask(check) { return "lacks the task that its crawl needs" }
            return try reasons.lacksOrderedTask(check) ? "lacks the task that its order needs" : nil
        }
        let isReviewedLater = check.task?.state == .leased
        return try isReviewedLater || reasons.reason(for: check) != nil ? nil : "waits without a reason"
    }
}

extension ShardMachine {
    /// The tasks that wait without a reason, and the accounts for which an order or a crawl waits without a task. O(users).
    ///
    /// - Returns: `nil` while a job may still be mending them, and before state version 15.
    package func violationsOfTaskReasons() throws -> [String]? {
        guard context.version.includes(.taskReasons), !hasJobs else { return nil }
        return try TaskAudit(stores: parts.stores).violations()
    }
}
