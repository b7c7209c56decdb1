import ShardMessages
import Values

/// Withdraws the waiting tasks and the id of a discovered user that is no longer in any valid list, and restores them
/// if it is listed again.
///
/// The user stays, as an unmarked one, and so do all results.
struct Withdrawals: UsesUsers, UsesTasks, UsesQueues, UsesObservations, UsesDoubts, UsesChannels, UsesDatasets,
    UsesGraph
{
    /// The value of `revert` for a task that is leased now. It is withdrawn only when the lease ends, so that it is
    /// never leased twice.
    private static let afterLease: Int64 = 0

    let stores: Stores

    private var lists: ListSource { ListSource(stores: stores) }
    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var keys: UserKeys { UserKeys(stores: stores) }
    private var found: FoundIdentities { FoundIdentities(stores: stores) }

    func take(_ listed: [UserReference], of service: ServiceName, doubtedBy revert: RevertID?) throws {
        var restored: Int64 = 0
        for entry in listed {
            guard let user = try keys.find(listed: entry).row else { continue }
            guard let revert else {
                try claim(user, as: entry.accountID)
                if user.marks.contains(.withdrawn), try markAgain(user) { restored += 1 }
                continue
            }
            let isOfID: Bool = user.marks.contains(.listedID) && user.account == entry.accountID
            for target in try (isOfID ? [""] : []) + services(of: user).map(\.text) {
                try doubts.add(user.uid, target, revert.rawValue, service)
            }
        }
        if restored > 0 { channels.emit(.review(.budgetReturned(service, -restored)), to: .budgets) }
    }

    /// Whether ``claim(_:as:)`` would change anything.
    func isInDoubt(_ user: UserRow, as account: AccountID?) throws -> Bool {
        let restoresID = account != nil && account == user.past.withdrawnID
        return try restoresID || doubts.exist(about: user.uid, includingID: account == user.account)
    }

    /// Notes that a valid list contains the user, so that it is not withdrawn.
    func claim(_ user: UserRow, as account: AccountID?) throws {
        if let account, account == user.past.withdrawnID { try found.restoreListedID(of: user) }
        try doubts.clear(user.uid, includingID: account == user.account)
    }

    /// The services for which the user may have been discovered. The settings may have changed since, to stop a flood.
    private func services(of user: UserRow) throws -> [ServiceName] {
        try graph.lists.owners(of: user.uid).compactMap { graph.service(of: $0.id) }.filter {
            $0.state != .revoked
        }.map(\.name)
    }

    /// Queues the user's withdrawn tasks again, unless their crawl is stopped. Returns whether there were any.
    private func markAgain(_ user: UserRow) throws -> Bool {
        try services(of: user).count { service in
            guard let current = try users.find(uid: user.uid),
                let last = try tasks.latest(of: current, service: service), try tasks.isWithdrawn(last, of: current),
                try !CrawlPaths(stores: stores).isStopped(graph.ownerID(user.uid, service))
            else { return false }
            let marking: Marking = Marking(service: service, lane: .normal)
            return try marker.recheck(current, marking, queues.queue(marking))
        } > 0
    }

    /// Withdraws one batch of the tasks and ids that only reverted lists support. Returns `true` when none are left.
    func step(of revert: RevertID) throws -> Bool {
        let due: [Doubt] = try doubts.first(Limits.rowsPerEntry / 2, of: revert.rawValue)
        try withdraw(due, of: revert.rawValue)
        return due.isEmpty
    }

    /// Withdraws the tasks that have waited for these leases to end.
    func leasesEnded(_ leases: [Lease]) throws {
        for lease in leases where !doubts.isKnownToBeEmpty {
            for task in try tasks.table.tasks(from: lease.first, count: lease.count) {
                let due: [Doubt] = try doubts.all(
                    about: task.uid, in: tasks.service(of: lease.first), of: Self.afterLease)
                if !due.isEmpty { try withdraw(due, of: Self.afterLease) }
            }
        }
    }

    private func withdraw(_ due: [Doubt], of revert: Int64) throws {
        var refunds: [ServiceName: Int64] = [:]
        for doubt in due {
            try doubts.remove(doubt, of: revert)
            guard let user = try users.find(uid: doubt.uid), user.name != nil else { continue }
            guard let target = doubt.target else {
                try found.withdrawListedID(of: user)
                continue
            }
            guard let task = try discoveredTask(of: user, in: target) else { continue }
            guard task.state != .leased else {
                try doubts.add(user.uid, target.text, Self.afterLease, doubt.source)
                continue
            }
            if !user.marks.contains(.withdrawn),
                DiscoveryLedger.day(of: user.added) == DiscoveryLedger.day(of: context.now)
            {
                refunds[doubt.source, default: 0] += 1
            }
            try withdrawTask(task, of: user)
        }
        for (service, count) in refunds.sorted(by: { $0.key < $1.key }) {
            channels.emit(.review(.budgetReturned(service, count)), to: .budgets)
        }
        try doubts.checkIfEmpty()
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
