import ShardMessages
import Values

/// How a revert withdrew tasks and brought them back before state version 15. Old logs replay by these rules. Never change
/// what they do.
struct OldLogWithdrawals: UsesUsers, UsesTasks, UsesQueues, UsesObservations, UsesDoubts, UsesDatasets, UsesGraph {
    /// The value of `revert` for a task that is leased now. It is withdrawn only when the lease ends, so that it is
    /// never leased twice.
    private static let afterLease: Int64 = 0

    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var withdrawals: Withdrawals { Withdrawals(stores: stores) }

    /// Queues the user's withdrawn tasks again, unless their crawl is stopped. Returns whether there were any.
    func markAgain(_ user: UserRow) throws -> Bool {
        try withdrawals.services(of: user).count { service in
            guard let current = try users.find(uid: user.uid),
                let last = try tasks.latest(of: current, service: service), try tasks.isWithdrawn(last, of: current),
                try !OldLogCrawlPaths(stores: stores).isStopped(graph.ownerID(user.uid, service))
            else { return false }
            let marking: Marking = Marking(service: service, lane: .normal)
            return try marker.recheck(current, marking, queues.queue(marking), origin: .need)
        } > 0
    }

    /// Withdraws the tasks that have waited for these leases to end.
    func leasesEnded(_ leases: [Lease]) throws {
        for lease in leases where !doubts.isKnownToBeEmpty {
            for task in try tasks.table.tasks(from: lease.first, count: lease.count) {
                let due: [Doubt] = try doubts.all(
                    about: task.uid, in: tasks.service(of: lease.first), of: Self.afterLease)
                if !due.isEmpty { try withdrawals.withdraw(due, of: Self.afterLease) }
            }
        }
    }

    /// Returns whether the budget gets the user back.
    func withdraw(_ doubt: Doubt, about user: UserRow, in target: ServiceName) throws -> Bool {
        guard let task = try discoveredTask(of: user, in: target) else { return false }
        guard task.state != .leased else {
            try doubts.add(user.uid, target.text, Self.afterLease, doubt.source)
            return false
        }
        try withdrawTasks([(task, user)])
        return withdrawals.hasTakenTodaysBudget(user)
    }

    /// The user's waiting or failed task, if only discovery has asked for it and it has no verdict.
    private func discoveredTask(of user: UserRow, in service: ServiceName) throws -> TaskStatus? {
        guard !user.marks.contains(.rechecked), let last = try tasks.latest(of: user, service: service),
            case let status = try tasks.status(of: last),
            status.outcome.isWaiting || status.state == .failed,
            let owner = try graph.lists.owner(graph.ownerID(user.uid, service)), owner.depth > 0,
            owner.depth != ListOwner.outsideCrawl,
            try !datasets.isInUse || datasets.tables.accounts(of: user.uid).isEmpty,
            try Findings(of: user, for: service, in: observations).decision == nil
        else { return nil }
        return status
    }
}
