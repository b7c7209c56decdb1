import ShardMessages
import Values

/// Keeps the waiting tasks of a crawl while `service discover` goes over the stored lists.
///
/// A new run reaches most accounts of the last one again within moments. Their tasks would be withdrawn only to be queued
/// anew. So they stay until this *walk* ends, and only those that it has not reached are withdrawn then.
///
/// No shard can tell when the others have finished. The node that took the order says so, and a deadline stands in for it.
/// An early end does no harm: an account that is reached later gets a new task.
struct CrawlWalk: UsesQueues, UsesGraph {
    let stores: Stores

    /// Begins a walk for a new run over the stored lists. Any other change of a service, such as a stop, ends it.
    func takeChange(since earlier: [Service]) throws {
        let services: [Service] = context.configuration.services
        guard context.version.includes(.keptTasks), services != earlier else { return }

        let runs: [(old: CrawlRuns, new: CrawlRuns)] = services.map { service in
            (earlier.first { $0.name == service.name }?.runs ?? CrawlRuns(), service.runs)
        }
        // Next month's crawl waits for new lists, and must read no account that only the old ones name.
        let isWalk: Bool =
            runs.contains { $0.new.lastWalk > $0.old.lastWalk }
            && runs.allSatisfy { $0.new.freshSince == $0.old.freshSince }
        guard isWalk, queues.counts.values.contains(where: { $0.pending + $0.bucketed + $0.leased > 0 }) else {
            return try end()
        }
        try graph.ledger.setWalkDeadline(context.now.adding(seconds: Limits.walkSeconds))
    }

    /// Has every owner reviewed that has a path of an earlier run.
    func end() throws {
        guard graph.ledger.walkDeadline != nil else { return }
        try graph.ledger.setWalkDeadline(nil)
        try graph.jobs.save(GraphJob(kind: .beginRun, subject: GraphJob.serviceWithoutTasks))
    }

    func endIfDue() throws {
        if let deadline = graph.ledger.walkDeadline, deadline <= context.now { try end() }
    }

    /// Whether a walk is under way that may renew one of the user's paths, as far as the settings tell.
    func mayReach(_ check: LatestCheck) -> Bool {
        graph.ledger.walkDeadline != nil
            && check.paths.contains { path in
                guard !path.isReverted, let source = path.source.flatMap(context.service) else { return false }
                return source.runs.lastWalk > source.runs.afterStop && path.depth <= source.settings.maxDepth
                    && source.discoversFor.contains(check.service.name)
            }
    }
}
