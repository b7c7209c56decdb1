import ShardMessages
import Values

/// What happens when a client or an import names another account id than the one that is stored for a user.
struct MismatchRules: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesLeases, UsesObservations, UsesMismatches {
    let stores: Stores

    private var marker: TaskMarker { TaskMarker(stores: stores) }
    var table: AccountMismatches { accountMismatches }

    /// Evaluates a row with a differing account id. The position counts as reported and waits for another client. When
    /// enough proven clients report the same id, the task fails until an operator corrects the id.
    ///
    /// If the id was corrected after the lease was granted, the client compared against the old id. Its mismatch then
    /// does not count, and the user keeps waiting.
    func judgeMismatch(_ account: AccountID, _ position: Int, _ report: inout ReportInProgress) throws {
        let uid = report.users.entries[position].uid
        let lease = report.lease
        let isCurrent = Self.isCurrent(lease, since: try table.correction(of: uid)?.at)
        report.accounts.append(ReportInProgress.FoundAccount(uid: uid, account: account, flagsUser: isCurrent))
        // For a known answer, the client may correct its mismatch as for any user. A refusal would reveal that it is a
        // known answer.
        guard !report.bucket[position].isKnown else { return report.bucket[position].reported = true }
        guard isCurrent else { return report.bucket[position].makeOutdated() }
        let others = try current(of: uid).count { mismatch in
            try mismatch.client != lease.client && mismatch.account == account
                && leases.find(mismatch.lease)?.isProven == true
        }
        if others + (lease.isProven ? 1 : 0) >= Limits.agreeingMismatches {
            report.bucket[position] = .failed(.accountMismatch)
            report.failed += 1
        } else {
            report.bucket[position].makeMismatched()
        }
    }

    /// Whether the lease was granted after the last correction of the account id.
    private static func isCurrent(_ lease: Lease, since corrected: Timestamp?) -> Bool {
        corrected.map { lease.granted > $0 } ?? true
    }

    /// The mismatches from leases that were granted after the last correction, unless they are reverted.
    func current(of uid: Int64) throws -> [AccountMismatch] {
        let corrected = try table.correction(of: uid)?.at
        return try table.all(of: uid).filter { mismatch in
            guard let lease = try leases.find(mismatch.lease) else { return false }
            return try Self.isCurrent(lease, since: corrected)
                && !observations.revertMarks.isReverted(mismatch, of: lease)
        }
    }

    /// Whether `result` repeats a mismatch that was already reported under this lease.
    func isMismatch(_ result: ReportedResult, under lease: Lease, uid: Int64) throws -> Bool {
        try table.all(of: uid).contains { $0.lease == lease.id && $0.account == result.accountID }
    }

    /// Merges an imported account id into a user. It fills a missing id or completes a rounded one. It replaces a
    /// different id only if `replacing` is set, or if a check has found that one. A rounded id never replaces the exact one.
    ///
    /// - Returns: the updated user, or `nil` if the ids conflict.
    func joined(_ user: UserRow, _ account: AccountID, replacing: Bool) throws -> UserRow? {
        if let known = user.account {
            if account.isRounded(from: known) { return user }
            if account == known {
                // An operator has confirmed the id, so a revert can no longer remove it.
                if !user.marks.isDisjoint(with: [.foundID, .listedID]) {
                    try users.mark(user.uid, [.foundID, .listedID], false)
                }
                guard replacing, user.possiblyRenamed else { return user }
            } else {
                guard replacing || known.isRounded(from: account) || user.marks.contains(.foundID) else { return nil }
            }
        }
        var changed: UserRow = user
        try setAccount(account, of: &changed)
        if user.account != nil {
            try table.correct(user.uid, to: account, at: context.now)
            try checkAgain(user, isOtherAccount: user.marks.contains(.foundID) && user.account != account)
        } else if context.version.includes(.accounts) {
            if try mayBeMissedByName(user) { try table.correct(user.uid, to: account, at: context.now) }
            try checkAgain(user, isOtherAccount: false)
        }
        try recheckIfMissed(user.uid)
        return try users.find(uid: user.uid)
    }

    // MARK: Accounts that were missed for lack of their id

    /// Whether a result `nonexistent` is stored or may be on its way. Only then is the time of a first id worth storing.
    private func mayBeMissedByName(_ user: UserRow) throws -> Bool {
        guard context.version.includes(.openRequests) else { return false }
        return try tasks.chain(from: user.last).contains { task in
            let status = try tasks.status(of: task.key)
            return try status.state == .leased
                || observations.observed(status).observations.contains { $0.row.verdict == .nonexistent }
        }
    }

    /// Whether the result is `nonexistent`, and its lease lacked the user's present id. The account may have another name.
    func isMissedForLackOfID(_ user: UserRow, in result: Observation) throws -> Bool {
        guard result.row.verdict == .nonexistent, context.version.includes(.openRequests),
            let corrected = try table.correction(of: user.uid)?.at
        else { return false }
        return try !Self.isCurrent(leases.lease(numbered: result.leaseNumber), since: corrected)
    }

    /// Repeats the checks whose verdict is such a result. It can become the verdict long after the id has arrived.
    func recheckIfMissed(_ uid: Int64) throws {
        guard context.version.includes(.openRequests), try table.correction(of: uid) != nil else { return }
        for service in queues.services {
            guard let user = try users.find(uid: uid), let task = try tasks.latest(of: user, service: service) else {
                continue
            }
            let findings = try Findings(of: user, for: service, in: observations)
            let marking = Marking(service: service, lane: tasks.lane(of: task))
            guard let result = findings.decision, try isMissedForLackOfID(user, in: result),
                try !tasks.openRequests(after: findings).contains(.doubt), context.refusal(for: marking) == nil
            else { continue }
            try marker.repeatCheck(of: user, marking, origin: .doubt)
        }
    }

    // MARK: Retrying

    /// Forgets the mismatches with an id that is taken back, and retries the user.
    func dismiss(of user: UserRow) throws {
        guard try !table.all(of: user.uid).isEmpty else { return }
        try checkAgain(user, isOtherAccount: false)
        try table.erase(user.uid)
    }

    /// Clears a waiting task's mismatch and returns its bucket to normal leasing, even while it is leased.
    private func putBack(_ key: TaskKey) throws {
        guard case (var bucket, let position)? = try tasks.status(of: key).bucket, bucket[position].isMismatched else {
            return
        }
        switch bucket.state {
        case .ready:
            buckets.withdraw(bucket)
            bucket[position].dismissMismatch()
            bucket.isolatedSince = nil
            buckets.offer(bucket)
        case .leased:
            if bucket[position].reported {
                bucket[position].makeOutdated()
            } else {
                bucket[position].dismissMismatch()
            }
            bucket.isolatedSince = nil
        case .closed: return
        }
        try buckets.table.save(bucket)
    }

    /// Retries a user whose account id was corrected. Failed tasks are requeued, and the clients that reported a
    /// mismatch may lease the user again. A name that did not exist is requeued too: the account may have another one.
    private func checkAgain(_ user: UserRow, isOtherAccount: Bool) throws {
        let reporters = Set(try table.all(of: user.uid).map(\.client)).sorted()
        var seen: Set<ServiceName> = []
        for task in try tasks.chain(from: user.last) {
            let service = tasks.service(of: task.key)
            guard seen.insert(service).inserted else { continue }
            for client in reporters { try buckets.exclusions.lift(client, from: task.key) }
            try putBack(task.key)
            let marking = Marking(service: service, lane: tasks.lane(of: task.key))
            let status: TaskStatus = try tasks.status(of: task.key)
            let wasMissing: Bool = context.version.includes(.accounts) && status.outcome.verdict == .nonexistent
            guard status.state == .failed || wasMissing || isOtherAccount, context.refusal(for: marking) == nil,
                let current = try users.find(uid: user.uid)
            else { continue }
            try marker.repeatCheck(of: current, marking, origin: .doubt)
        }
    }
}
