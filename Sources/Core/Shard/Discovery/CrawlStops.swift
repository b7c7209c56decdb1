import ShardMessages
import Values

/// Withdraws the waiting tasks that only stopped crawls have asked for.
///
/// A job goes over the owners once for each stop. A leased task cannot be taken back, so a task is looked at again whenever it
/// begins to wait: after a lease, a revert or a late addition.
struct CrawlStops: UsesUsers, UsesTasks, UsesObservations, UsesDatasets, UsesGraph {
    /// What a withdrawal costs, in rows of an entry.
    private static let rowsPerTask: Int = 3

    let stores: Stores

    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    /// Stops the next owner. Returns the next cursor, or `nil` at the end.
    func stopNextOwner(_ job: GraphJob, _ rows: inout Int) throws -> Int64? {
        guard let owner = try graph.lists.firstOwner(from: OwnerID(rawValue: job.cursor)) else { return nil }
        if owner.id.service == job.subject { try discovery.liftOutdatedBudgetStops(of: owner) }
        rows += Self.rowsPerTask
        try withdrawIfStopped(owner.id)
        return owner.id.next.rawValue
    }

    func withdrawIfStopped(_ id: OwnerID) throws {
        guard let service = graph.service(of: id), try paths.isStopped(id), let user = try users.find(uid: id.uid),
            user.name != nil, let last = try tasks.latest(of: user, service: service.name)
        else { return }
        let task = try tasks.status(of: last)
        guard task.outcome.isWaiting, task.state != .leased, !user.marks.contains(.rechecked) else { return }

        // Of the lists that have a result, discovery asks only for skipped ones again.
        let findings = try Findings(of: user, for: service.name, in: observations)
        guard (findings.decision?.row.verdict ?? .skipped) == .skipped else { return }
        if let question = Question(answeredBy: service), try leaveToDatasets(question, about: user, findings) { return }

        try withdrawDatasetTask(task, of: user)
        for source in try paths.paths(of: id).compactMap(\.source) {
            try graph.crawl.park(user.uid, by: source, isStopped: true)
        }
    }

    /// Returns whether a dataset needs the task. It then ends with that dataset.
    private func leaveToDatasets(_ question: Question, about user: UserRow, _ findings: Findings) throws -> Bool {
        guard datasets.isInUse else { return false }
        if user.marks.contains(.ordered(question)) {
            try users.mark(user.uid, .ordered(question), false)
            datasets.noteChange(ofUser: user.uid)
        }
        return try needs.parts(asking: question, about: user).contains {
            try needs.reasonToAsk(question, about: user, with: findings, in: $0) != nil
        }
    }
}
