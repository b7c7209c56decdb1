/// How a volunteer reads lists from a platform.
///
/// The first run for a user looks the account up, and each further run reads one page. Between runs the user is
/// waiting again, and its ``ListProgress`` is saved. So a list survives rate limits, failures and restarts.
extension Volunteer {
    /// Starts the next request for a lease of the schema `users`.
    mutating func startListRun(at place: Int, of service: ListService, _ platform: PlatformTerms, now: Double) {
        let lease = leases[place]
        let available = budget.available(now: now)
        // Free pages do not count toward the limits.
        let next = lease.waiting.firstIndex {
            available > 0 || (!isPaying && lease.lists[$0.screenName]?.position != nil)
        }
        guard let next else { return }
        leases[place].waiting.swapAt(lease.waiting.startIndex, next)
        guard let list = lease.lists[lease.waiting[next].screenName], let position = list.position else {
            return startRun(at: place, users: 1, now: now)
        }
        // One user more than `maxConnections` shows that the list is too long.
        let useful = max(0, service.maxConnections - list.count) + 1
        let size = isPaying ? min(platform.usersPerPage, useful, available) : platform.usersPerPage
        pageCharge = isPaying ? size : 0
        let page = ListJob.Page(accountID: position.accountID, cursor: position.cursor, size: size)
        startRun(at: place, users: 1, page: page, now: now)
    }

    mutating func absorb(_ step: ListStep, of lease: String, now: Double) {
        if case .page(_, let read, _) = step, let charge = pageCharge, isPaying {
            refund(charge - read)
            pageCharge = 0
        }
        guard let place = leases.firstIndex(where: { $0.id == lease }),
            let user = leases[place].beingChecked.values.first
        else { return }
        checkerSucceeded()
        switch step {
        case .account(let id, let size):
            beginList(of: user, ListProgress.Position(accountID: id, size: max(0, size ?? 0)), at: place, now: now)
        case .page(let users, _, let next): addPage(users, next: next, of: user, at: place, now: now)
        }
        if leases[place].beingChecked.removeValue(forKey: user.screenName.lowercased()) != nil {
            leases[place].waiting = ([user] + Array(leases[place].waiting))[...]
        }
        isWorkSaved = false
    }

    /// Decides whether the pages are worth reading.
    private mutating func beginList(
        of user: UserReference, _ position: ListProgress.Position, at place: Int, now: Double
    ) {
        let lease = leases[place]
        let needed = leases.flatMap(\.lists.values).reduce(0) { $0 + $1.remaining }
        if let known = user.accountID, known != position.accountID {
            // The cluster rejects this row, and flags the user as possibly renamed.
            absorb(position.row(for: user, .unknown), of: lease.id, now: now)
        } else if position.size > lease.listService?.maxConnections ?? 0 {
            absorb(position.row(for: user, .skipped), of: lease.id, now: now)
        } else if isPaying, !budget.admit(needed + position.size, now: now) {
            leases[place].giveUpList(of: user.screenName)
            say(.listGivenBack(screenName: user.screenName, "its \(position.size) users would exceed your limit"))
        } else {
            leases[place].lists[user.screenName, default: ListProgress()].position = position
        }
    }

    private mutating func addPage(
        _ users: [UserReference], next: String?, of user: UserReference, at place: Int, now: Double
    ) {
        guard var position = leases[place].lists[user.screenName]?.position else { return }
        position.emptyPages = users.isEmpty ? position.emptyPages + 1 : 0
        guard next == nil || (next != position.cursor && position.emptyPages < Limits.emptyPages) else {
            leases[place].giveUpList(of: user.screenName)
            return say(.listGivenBack(screenName: user.screenName, "the platform's pages do not end"))
        }
        position.cursor = next
        leases[place].lists[user.screenName]?.position = position
        let row = position.row(for: user, .listed, ListPart(users, isLast: next == nil))
        absorb(row, of: leases[place].id, now: now)
    }
}

extension ListProgress.Position {
    fileprivate func row(for user: UserReference, _ outcome: Verdict, _ list: ListPart = ListPart()) -> CheckResult {
        let id = accountID.utf8.count <= Limits.accountIDBytes ? accountID : nil
        return CheckResult(screenName: user.screenName, accountID: id, outcome: outcome, list: list)
    }
}
