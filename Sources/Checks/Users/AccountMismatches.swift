import ShardStore

/// Account ids that clients reported and that differ from the stored ones. There is one row per user and client with
/// the latest report, and one for the operator's latest correction.
struct AccountMismatches {
    private struct Row {
        let client: ClientID
        let account: AccountID
        /// `nil` in the operator's row.
        let lease: LeaseID?
        let at: Timestamp
    }

    static let table = """
        CREATE TABLE account_mismatches(
            uid INTEGER NOT NULL, client INTEGER NOT NULL, account TEXT NOT NULL, lease BLOB NOT NULL, at INTEGER NOT NULL,
            PRIMARY KEY(uid, client)
        ) STRICT, WITHOUT ROWID;
        """

    /// The client id in the operator's row. No real client has it.
    private static let byOperator = ClientID(rawValue: 0)

    let sql: StatementCache

    func add(_ mismatch: AccountMismatch, to uid: Int64) throws {
        let known = try rows(of: uid)
        guard known.count < Limits.mismatchesPerUser || known.contains(where: { $0.client == mismatch.client }) else {
            return
        }
        try write(uid, mismatch.client, mismatch.account, mismatch.lease.bytes, mismatch.at)
    }

    /// Records that an operator corrected the user's account id.
    func correct(_ uid: Int64, to account: AccountID, at: Timestamp) throws {
        try write(uid, Self.byOperator, account, [], at)
    }

    /// The mismatches that clients reported, oldest first.
    func all(of uid: Int64) throws -> [AccountMismatch] {
        try rows(of: uid).compactMap { row in
            row.lease.map { AccountMismatch(account: row.account, client: row.client, lease: $0, at: row.at) }
        }
    }

    /// The operator's last correction.
    func correction(of uid: Int64) throws -> (account: AccountID, at: Timestamp)? {
        try rows(of: uid).first { $0.client == Self.byOperator }.map { ($0.account, $0.at) }
    }

    func erase(_ uid: Int64) throws { try sql.run("DELETE FROM account_mismatches WHERE uid = ?", uid) }

    private func write(_ uid: Int64, _ client: ClientID, _ account: AccountID, _ lease: [UInt8], _ at: Timestamp) throws
    {
        try sql.run(
            """
            INSERT INTO account_mismatches VALUES(?1, ?2, ?3, ?4, ?5)
            ON CONFLICT DO UPDATE SET account = ?3, lease = ?4, at = ?5
            """, uid, client, account.text, lease, at)
    }

    private func rows(of uid: Int64) throws -> [Row] {
        try sql.all("SELECT client, account, lease, at FROM account_mismatches WHERE uid = ? ORDER BY at, client", uid)
        { row in
            let client: ClientID = try row[0]
            let isCorrection: Bool = client == Self.byOperator && row.column(2).bytes.isEmpty
            return try Row(client: client, account: row[1], lease: isCorrection ? nil : row[2] as LeaseID, at: row[3])
        }
    }
}

extension TaskStore {
    /// Notes that a client found another account under a user's name (N14).
    func note(_ found: ReportInProgress.FoundAccount, by lease: Lease) throws {
        if found.flagsUser, let user = try users.find(uid: found.uid), !user.possiblyRenamed {
            try users.flagRenamed(user.uid)
            totals.possiblyRenamed += 1
        }
        datasets.noteChange(ofUser: found.uid)
        try mismatches.add(
            AccountMismatch(account: found.account, client: lease.client, lease: lease.id, at: now), to: found.uid)
    }

    /// Evaluates a row with a differing account id. The position counts as reported and waits for another client. When
    /// enough proven clients report the same id, the task fails until an operator corrects the id.
    ///
    /// If the id was corrected after the lease was granted, the client compared against the old id. Its mismatch then
    /// does not count, and the user keeps waiting.
    func judgeMismatch(_ account: AccountID, _ position: Int, _ report: inout ReportInProgress) throws {
        let uid = report.users.entries[position].uid
        let lease = report.lease
        let isCurrent = Self.isCurrent(lease, since: try mismatches.correction(of: uid)?.at)
        report.accounts.append(ReportInProgress.FoundAccount(uid: uid, account: account, flagsUser: isCurrent))
        // The client may correct a known user like any other. Otherwise the refusal would reveal it.
        guard !report.bucket[position].isKnown else { return report.bucket[position].reported = true }
        guard isCurrent else { return report.bucket[position].makeOutdated() }
        let others = try currentMismatches(of: uid).count { mismatch in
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
    func currentMismatches(of uid: Int64) throws -> [AccountMismatch] {
        let corrected = try mismatches.correction(of: uid)?.at
        return try mismatches.all(of: uid).filter { mismatch in
            guard let lease = try leases.find(mismatch.lease) else { return false }
            return try Self.isCurrent(lease, since: corrected) && !revertMarks.isReverted(mismatch, of: lease)
        }
    }

    /// Whether `result` repeats a mismatch that was already reported under this lease.
    func isMismatch(_ result: ReportedResult, under lease: Lease, uid: Int64) throws -> Bool {
        try mismatches.all(of: uid).contains { $0.lease == lease.id && $0.account == result.accountID }
    }

    /// Merges an imported account id into a user. It fills a missing id or completes a rounded one. It replaces a
    /// different id only if `replacing` is set. A rounded id never replaces the exact one.
    ///
    /// - Returns: the updated user, or `nil` if the ids conflict.
    func joined(_ user: UserRow, _ account: AccountID, replacing: Bool) throws -> UserRow? {
        if let known = user.account {
            if account.isRounded(from: known) { return user }
            if account == known {
                guard replacing, user.possiblyRenamed else { return user }
            } else {
                guard replacing || known.isRounded(from: account) else { return nil }
            }
        }
        try users.setAccount(user.uid, account)
        try forgetNames(of: user)
        datasets.noteChange(ofUser: user.uid)
        if user.possiblyRenamed { totals.possiblyRenamed -= 1 }
        if user.account != nil {
            try mismatches.correct(user.uid, to: account, at: now)
            try checkAgain(user)
        }
        return try users.find(uid: user.uid)
    }

    /// Clears a waiting task's mismatch and returns its bucket to normal leasing, even while it is leased.
    private func putBack(_ key: TaskKey) throws {
        guard case (var bucket, let position)? = try status(of: key).bucket, bucket[position].isMismatched else {
            return
        }
        switch bucket.state {
        case .ready:
            withdraw(bucket)
            bucket[position].dismissMismatch()
            bucket.isolatedSince = nil
            offer(bucket)
        case .leased:
            if bucket[position].reported {
                bucket[position].makeOutdated()
            } else {
                bucket[position].dismissMismatch()
            }
            bucket.isolatedSince = nil
        case .closed: return
        }
        try buckets.save(bucket)
    }

    /// Retries a user whose account id was corrected. Failed tasks are requeued, and the clients that reported a
    /// mismatch may lease the user again.
    private func checkAgain(_ user: UserRow) throws {
        let reporters = Set(try mismatches.all(of: user.uid).map(\.client)).sorted()
        var seen: Set<ServiceName> = []
        for task in try chain(from: user.last) {
            let service = service(of: task.key)
            guard seen.insert(service).inserted else { continue }
            for client in reporters { try exclusions.lift(client, from: task.key) }
            try putBack(task.key)
            let marking = Marking(service: service, lane: lane(of: task.key))
            guard try status(of: task.key).state == .failed, refusal(for: marking) == nil,
                let current = try users.find(uid: user.uid)
            else { continue }
            _ = try recheck(current, marking, try queues.queue(marking))
        }
    }
}
