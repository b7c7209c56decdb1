import ShardMessages
import Values

/// Updates a user's id and its `renamed` mark from what its checks have found.
struct FoundIdentities: UsesUsers, UsesTasks, UsesQueues, UsesLeases, UsesObservations, UsesDatasets, UsesGraph,
    UsesIdentities
{
    let stores: Stores

    private var nameObservations: NameObservationReader { NameObservationReader(stores: stores) }
    private var currentName: CurrentName { CurrentName(stores: stores) }
    private var marker: TaskMarker { TaskMarker(stores: stores) }
    private var marking: DatasetMarking { DatasetMarking(stores: stores) }
    private var mismatches: MismatchRules { MismatchRules(stores: stores) }

    /// Applies the id and name of a new verdict. It is the newest one, so earlier verdicts need not be read.
    func take(_ observed: NameObservation, of user: UserRow) throws {
        guard try !user.past.doubtedLeases.contains(observed.lease) || confirmsWithdrawnID(observed, of: user) else {
            return try recheckDoubted(user)
        }
        guard try nameObservations.tellsAboutAccount(observed) else { return }
        var user: UserRow = user
        if user.account == nil, let id = observed.account {
            try setAccount(id, of: &user, isFound: true)
            if try endDoubts(of: &user) { identities.noteRedecision(of: user.uid) }
        }
        try identities.recordCheck(of: user, foundAs: user.name(for: observed.name))
        if user.marks.contains(.unboundRows) {
            // An older client does not say under which name it has found an account.
            let isSilent: Bool =
                try observed.name == nil && !observed.isMissing && !leases.lease(numbered: observed.lease).isByID
            try marking.settleRows(
                of: user, hasName: isSilent || user.account == nil || user.name(for: observed.name) == user.ownName)
            user = try users.find(uid: user.uid) ?? user
        }
        // This account was never seen under the user's name. Rows that have only that name may mean somebody else.
        if datasets.isInUse, observed.isMissing || observed.name?.other != nil, user.account != nil,
            !user.marks.contains(.foundID), try !nameObservations.hadOwnName(user, before: observed.lease)
        {
            try marking.separateRowsWithoutID(of: user)
        }
    }

    /// Reads the user's checks again, after some of them were reverted or restored.
    ///
    /// It must not ask for another such reading: the log entry ends only when none is left.
    func decideAgain(_ user: UserRow) throws {
        var user: UserRow = user
        if user.account == nil || user.marks.contains(.foundID) {
            if let old = user.account, case let finder = try lastLease(finding: old, for: user),
                try !nameObservations.isConfirmed(old, of: user, shownAfter: finder)
            {
                // No result holds an id that a list gave and a check by id only confirmed. An undo needs it back.
                if finder == 0, context.version.includes(.safeDefaults) { user.past.withdrawnID = old }
                try withdrawID(of: &user, shownAfter: finder)
            }
            if user.account == nil, let id = try nameObservations.foundID(of: user) ?? confirmedID(of: user) {
                try setAccount(id, of: &user, isFound: true)
                if try staysWithoutDoubts(id, of: user) { try endDoubts(of: &user) }
            }
        }
        try identities.setName(currentName.lastName(of: user)?.found ?? user.ownName, of: user)
    }

    /// Removes a user's id if it came only from lists that were reverted. An id that a check has also found stays.
    func withdrawListedID(of listed: UserRow) throws {
        guard listed.marks.contains(.listedID), let id = listed.account, listed.name?.isID == false else { return }
        try mismatches.dismiss(of: listed)
        guard var user = try users.find(uid: listed.uid) else { return }
        guard try !nameObservations.isConfirmed(id, of: user, shownAfter: 0) else {
            return try setAccount(id, of: &user, isFound: true)
        }
        user.past.withdrawnID = id
        try users.saveNameAndPast(of: &user)
        // Only leases that looked up by id are affected by a wrong id.
        let byID: [Int64] = try tasks.chain(from: user.last).flatMap { try leases.leases(covering: $0.key) }
            .filter(\.isByID).map(\.number)
        guard let first = byID.min() else { return try setAccount(nil, of: &user) }
        try withdrawID(of: &user, shownAfter: first - 1)
    }

    func restoreListedID(of listed: UserRow) throws {
        var user: UserRow = listed
        let id: AccountID? = exchange(&user.past.withdrawnID, with: nil)
        try users.saveNameAndPast(of: &user)
        guard user.account == nil else { return }
        try setAccount(id, of: &user, isFound: true)
        if try endDoubts(of: &user) { identities.noteRedecision(of: user.uid) }
        try users.mark(user.uid, .foundID, false)
        try users.mark(user.uid, .listedID)
    }

    /// Whether a lease that was granted before a revert has found the withdrawn id under the user's own name. The id would
    /// have stayed if that result had arrived first.
    private func confirmsWithdrawnID(_ observed: NameObservation, of user: UserRow) throws -> Bool {
        guard context.version.includes(.taskReasons), user.account == nil, let id = observed.account else {
            return false
        }
        return try observed.name == .own && isOnlyID(id, of: user)
    }

    /// The withdrawn id, if a doubted result confirms it. Such a result may have been reverted when the id was withdrawn.
    private func confirmedID(of user: UserRow) throws -> AccountID? {
        guard context.version.includes(.taskReasons), !user.past.doubtedLeases.isEmpty else { return nil }
        let found = try nameObservations.newest(
            of: user, counting: { !$0.isReverted }, { $0.name == .own ? $0.account ?? user.past.withdrawnID : nil })
        guard let id = found?.found, try isOnlyID(id, of: user), try staysWithoutDoubts(id, of: user) else {
            return nil
        }
        return id
    }

    /// Whether ``decideAgain(_:)`` would leave the user this id once the doubted results count again.
    private func staysWithoutDoubts(_ id: AccountID, of doubted: UserRow) throws -> Bool {
        var user: UserRow = doubted
        user.past.doubtedLeases = 0..<0
        return try nameObservations.isConfirmed(id, of: user, shownAfter: lastLease(finding: id, for: user))
    }

    /// Whether no list and no check has ever given the user another id.
    private func isOnlyID(_ id: AccountID, of user: UserRow) throws -> Bool {
        let found = try observations.observedTasks(upTo: user.last).flatMap(\.observations).compactMap(\.row.account)
        return user.past.withdrawnID ?? id == id && found.allSatisfy { $0 == id }
    }

    /// Lets the doubted results count again if the user has got back the id that their leases contained. Returns whether it has.
    @discardableResult
    private func endDoubts(of user: inout UserRow) throws -> Bool {
        guard context.version.includes(.taskReasons), !user.past.doubtedLeases.isEmpty, let id = user.account,
            try isOnlyID(id, of: user)
        else { return false }

        user.past.doubtedLeases = 0..<0
        try users.saveNameAndPast(of: &user)
        try reviewChecks(of: user)
        return true
    }

    /// For a user of whose results others count from now on.
    private func reviewChecks(of user: UserRow) throws {
        for service in queues.services where try tasks.latest(of: user, service: service) != nil {
            graph.review(.result, of: graph.ownerID(user.uid, service))
        }
    }

    /// The number of the last lease whose client found the id by the user's name.
    private func lastLease(finding id: AccountID, for user: UserRow) throws -> Int64 {
        try observations.observedTasks(upTo: user.last).flatMap(\.observations).filter { $0.row.account == id }
            .map(\.leaseNumber).max() ?? 0
    }

    /// Takes back an id that only reverted checks have found. Later leases contained that id, so their clients may have
    /// looked up another account. Their results stop counting, and the user is checked again.
    private func withdrawID(of user: inout UserRow, shownAfter finder: Int64) throws {
        let earlier: Range<Int64> = user.past.doubtedLeases
        let first: Int64 = earlier.isEmpty ? finder + 1 : earlier.lowerBound
        user.past.doubtedLeases = first..<max(first, leases.lastNumber + 1)
        try identities.beginUse()
        try users.saveNameAndPast(of: &user)
        let former: ScreenName? = user.name?.isID == true ? user.past.formerName : nil
        if let holder = try former.flatMap({ try users.find($0) }) {
            // The name now belongs to another user, so the dataset rows move to that user. This user keeps the id.
            try marking.passRows(of: user, to: holder)
            user.past.formerName = nil
            try users.saveNameAndPast(of: &user)
            try users.keepAccount(of: &user)
        } else {
            if let former { try setKey(former, of: &user) }
            try setAccount(nil, of: &user)
        }
        try recheckDoubted(user)
        try reviewChecks(of: user)
    }

    private func recheckDoubted(_ user: UserRow) throws {
        for service in queues.services {
            guard let current = try users.find(uid: user.uid),
                let last = try tasks.latest(of: current, service: service)
            else { continue }
            let marking: Marking = Marking(service: service, lane: tasks.lane(of: last))
            let sources: [Observation] = try observations.currentVerdict(upTo: last, service: service).sources
            guard sources.contains(where: { current.past.doubtedLeases.contains($0.leaseNumber) }),
                context.refusal(for: marking) == nil
            else { continue }
            try marker.repeatCheck(of: current, marking, origin: .need)
        }
    }
}
