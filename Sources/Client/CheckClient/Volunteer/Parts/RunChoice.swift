import enum Values.CommonLimits
import struct Values.PlatformTerms

/// The work of one run of the checker: some users of one service, or a page of one user's list.
struct RunPlan: Sendable {
    let users: [(lease: String, user: UserReference)]
    var page: ListJob.Page?
    /// The look-ups that are counted for it in advance.
    let charge: Int

    /// `nil` without users.
    init?(_ users: [(lease: String, user: UserReference)]) {
        guard !users.isEmpty else { return nil }
        self.users = users
        charge = users.count
    }

    init?(first count: Int, of lease: HeldLease) { self.init(lease.waiting.prefix(count).map { (lease.id, $0) }) }

    init(pageAt position: ListProgress.Position, size: Int, of user: UserReference, in lease: String, charge: Int) {
        users = [(lease, user)]
        page = ListJob.Page(accountID: position.accountID, cursor: position.cursor, size: size)
        self.charge = charge
    }
}

/// Finds the users for the next request to a platform.
///
/// It passes over a lease whose deadline is over, because its users may belong to another client by now.
struct RunChoice {
    struct WaitingPage {
        let plan: RunPlan
        /// The users of its list that are still to be read.
        let remaining: Int
    }

    let leases: [HeldLease]
    /// The look-ups that the volunteer's own limits allow.
    let available: Int
    let now: Double

    /// Tells for a lease whether the unreported work is below a limit. The work of leases that are cut off counts only
    /// against those, so that a lost shard stops no other.
    private func room(below limit: Int, for size: (HeldLease) -> Int) -> (HeldLease) -> Bool {
        let ofAll = leases.reduce(0) { $0 + size($1) }
        let ofReachable = leases.reduce(0) { $1.isCutOff ? $0 : $0 + size($1) }
        return { ($0.isCutOff ? ofAll : ofReachable) < limit }
    }

    /// For a platform that takes one request at a time: the first users that wait.
    func firstRequest(to platform: PlatformTerms) -> RunPlan? {
        let hasRoom = room(below: Limits.unreportedResults, for: \.backlog)
        let canKeepMore = leases.reduce(0) { $0 + $1.unreported } + platform.usersPerRequest <= Limits.paidResults
        guard available > 0, canKeepMore,
            let lease = leases.first(where: { !$0.waiting.isEmpty && now < $0.deadline && hasRoom($0) }),
            let user = lease.waiting.first
        else { return nil }
        guard let service = lease.listService else {
            return RunPlan(first: min(platform.usersPerRequest, available), of: lease)
        }
        guard let list = lease.lists[user.screenName], let position = list.position else {
            return RunPlan(first: 1, of: lease)
        }
        // One user more than `maxConnections` shows that the list is too long.
        let size = min(platform.usersPerPage, max(0, service.maxConnections - list.count) + 1, available)
        return RunPlan(pageAt: position, size: size, of: user, in: lease.id, charge: size)
    }

    /// The longest of the lists that have begun, and of those that have not. Their pages are free.
    func longestLists(on platform: PlatformTerms, in agenda: inout Agenda) -> (begun: WaitingPage?, new: WaitingPage?) {
        let hasRoom = room(below: Limits.unreportedEntries) { $0.hasLists ? $0.backlog : 0 }
        var (begun, new): (WaitingPage?, WaitingPage?)
        for lease in leases where lease.hasLists && now < lease.deadline && hasRoom(lease) {
            for user in lease.waiting {
                guard let list = lease.lists[user.screenName], let position = list.position,
                    agenda.isDue(position.notBefore ?? now)
                else { continue }
                let isNew = position.cursor == nil
                guard list.remaining > (isNew ? new : begun)?.remaining ?? -1 else { continue }

                let size = platform.usersPerPage - (position.isEarly == true ? 1 : 0)
                let plan = RunPlan(pageAt: position, size: size, of: user, in: lease.id, charge: 0)
                let page = WaitingPage(plan: plan, remaining: list.remaining)
                if isNew { new = page } else { begun = page }
            }
        }
        return (begun, new)
    }

    /// Users of one service whose profiles are needed, from as many leases as it takes to fill a request.
    func profiles(on platform: PlatformTerms, isAlone: Bool, mustBeFull: Bool) -> RunPlan? {
        let size = min(platform.usersPerRequest, available)
        guard size > 0 else { return nil }
        let mostUnderWay = isAlone ? CommonLimits.lookupsPerWindow : Limits.verdictsUnderWay
        let hasRoom = room(below: mostUnderWay - size + 1) { $0.hasLists ? 0 : $0.beingChecked.count + $0.backlog }

        var batches: [(service: String, users: [(lease: String, user: UserReference)])] = []
        for lease in leases where now < lease.deadline && (lease.hasLists || hasRoom(lease)) {
            let index = batches.firstIndex { $0.service == lease.service } ?? batches.count
            for user in lease.waiting where lease.lists[user.screenName]?.position == nil {
                if index == batches.count { batches.append((lease.service, [])) }
                guard !batches[index].users.contains(where: { $0.user.screenName == user.screenName }) else { continue }
                batches[index].users.append((lease.id, user))
                if batches[index].users.count == size { return RunPlan(batches[index].users) }
            }
        }
        return mustBeFull ? nil : batches.first.flatMap { RunPlan($0.users) }
    }
}
