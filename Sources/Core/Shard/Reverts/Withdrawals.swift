import ShardMessages
import Values

/// Takes the paths and the id from a discovered user that is no longer in any valid list. Its waiting tasks then have no
/// reason, and ``TaskReview`` withdraws them. A list that names the user later discovers it anew.
///
/// The user stays, as an unmarked one, and so do all results.
struct Withdrawals: UsesUsers, UsesTasks, UsesDoubts, UsesChannels, UsesGraph {
    let stores: Stores

    private var keys: UserKeys { UserKeys(stores: stores) }
    private var found: FoundIdentities { FoundIdentities(stores: stores) }
    private var paths: CrawlPaths { CrawlPaths(stores: stores) }
    private var reasons: TaskReasons { TaskReasons(stores: stores) }
    private var oldLog: OldLogWithdrawals { OldLogWithdrawals(stores: stores) }
    private var isOldLog: Bool { !context.version.includes(.taskReasons) }

    func take(_ listed: [UserReference], of service: ServiceName, doubtedBy revert: RevertID?) throws {
        var restored: Int64 = 0
        for entry in listed {
            guard let user = try keys.find(listed: entry).row else { continue }
            guard let revert else {
                try claim(user, as: entry.accountID)
                if isOldLog, user.marks.contains(.withdrawn), try oldLog.markAgain(user) { restored += 1 }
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

    /// Notes that valid lists give these users their ids, although those lists lead nowhere.
    func claimIDs(of listed: [UserReference]) throws {
        for entry in listed {
            guard let account = entry.accountID, let user = try keys.find(listed: entry).row else { continue }
            if account == user.past.withdrawnID { try found.restoreListedID(of: user) }
            if account == user.account { try doubts.clearID(of: user.uid) }
        }
    }

    /// The services for which the user may have been discovered. The settings may have changed since, to stop a flood.
    func services(of user: UserRow) throws -> [ServiceName] {
        try graph.lists.owners(of: user.uid).compactMap { graph.service(of: $0.id) }.filter {
            $0.state != .revoked
        }.map(\.name)
    }

    /// Withdraws one batch of the tasks and ids that only reverted lists support. Returns `true` when none are left.
    func step(of revert: RevertID) throws -> Bool {
        let due: [Doubt] = try doubts.first(Limits.rowsPerEntry / 2, of: revert.rawValue)
        try withdraw(due, of: revert.rawValue)
        return due.isEmpty
    }

    func withdraw(_ due: [Doubt], of revert: Int64) throws {
        var refunds: [ServiceName: Int64] = [:]
        for doubt in due {
            try doubts.remove(doubt, of: revert)
            guard let user = try users.find(uid: doubt.uid), user.name != nil else { continue }
            guard let target = doubt.target else {
                try found.withdrawListedID(of: user)
                continue
            }
            let isRefunded =
                try isOldLog ? oldLog.withdraw(doubt, about: user, in: target) : takePaths(from: user, in: target)
            if isRefunded { refunds[doubt.source, default: 0] += 1 }
        }
        for (service, count) in refunds.sorted(by: { $0.key < $1.key }) {
            channels.emit(.review(.budgetReturned(service, count)), to: .budgets)
        }
        try doubts.checkIfEmpty()
    }

    /// Takes back the present paths that lists have given the user. Returns whether the budget gets the user back.
    private func takePaths(from user: UserRow, in name: ServiceName) throws -> Bool {
        guard let service = context.service(name) else { return false }
        let before = try paths.paths(of: user, in: service)
        let after = before.map { path in
            let isTaken = !path.isSeed && paths.isPresent(path, in: service)
            return isTaken ? CrawlPath(source: path.source, run: CrawlPath.reverted, depth: path.depth) : path
        }
        guard after != before else { return false }
        let id = graph.ownerID(user.uid, name)
        try paths.save(after, of: id, in: name)
        graph.review(.result, of: id)

        let check = try reasons.latestCheck(of: user, in: service)
        guard let task = check.task, check.findings.decision == nil, try reasons.reason(for: check) == nil else {
            return false
        }
        // An invented account must not stay among the failed ones either.
        if task.state == .failed { try withdrawAndRecount([(task, user)]) }
        // A user has taken budget once, however many services it was found for.
        return try hasTakenTodaysBudget(user) && !wasTakenBack(user, before: id)
    }

    private func wasTakenBack(_ user: UserRow, before id: OwnerID) throws -> Bool {
        try graph.lists.owners(of: user.uid).contains {
            try $0.id != id && paths.paths(of: $0).contains(where: \.isReverted)
        }
    }

    func hasTakenTodaysBudget(_ user: UserRow) -> Bool {
        !user.marks.contains(.withdrawn) && DiscoveryLedger.day(of: user.added) == DiscoveryLedger.day(of: context.now)
    }
}
