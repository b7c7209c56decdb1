import ShardStore

/// What clients found under a user's name instead of the stored account, and when an operator corrected that: one row for each
/// client, with its last word.
final class AccountMismatches {
    static let table = """
        CREATE TABLE account_mismatches(
            uid INTEGER NOT NULL, client INTEGER NOT NULL, account TEXT NOT NULL, lease BLOB NOT NULL, at INTEGER NOT NULL,
            PRIMARY KEY(uid, client)
        ) STRICT, WITHOUT ROWID;
        """

    /// Stands for the operator where a client's id would be; no client has it.
    private static let byOperator = ClientID(rawValue: 0)

    private let insert: Statement
    private let byUser: Statement
    private let delete: Statement

    init(_ connection: Connection) throws {
        insert = try connection.prepare(
            """
            INSERT INTO account_mismatches VALUES(?1, ?2, ?3, ?4, ?5)
            ON CONFLICT DO UPDATE SET account = ?3, lease = ?4, at = ?5
            """)
        byUser = try connection.prepare(
            "SELECT client, account, lease, at FROM account_mismatches WHERE uid = ?1 ORDER BY at, client")
        delete = try connection.prepare("DELETE FROM account_mismatches WHERE uid = ?1")
    }

    func add(_ mismatch: AccountMismatch, to uid: Int64) throws {
        let known = try rows(of: uid)
        guard known.count < Limits.mismatchesPerUser || known.contains(where: { $0.client == mismatch.client }) else {
            return
        }
        try write(uid, mismatch.client, mismatch.account, mismatch.lease.bytes, mismatch.at)
    }

    /// An operator gave the user this account.
    func correct(_ uid: Int64, to account: AccountID, at: Timestamp) throws {
        try write(uid, Self.byOperator, account, [], at)
    }

    /// What clients found, in order.
    func all(of uid: Int64) throws -> [AccountMismatch] {
        try rows(of: uid).compactMap { row in
            LeaseID(bytes: row.lease[...]).map {
                AccountMismatch(account: row.account, client: row.client, lease: $0, at: row.at)
            }
        }
    }

    /// The operator's last correction.
    func correction(of uid: Int64) throws -> (account: AccountID, at: Timestamp)? {
        try rows(of: uid).first { $0.client == Self.byOperator }.map { ($0.account, $0.at) }
    }

    func erase(_ uid: Int64) throws {
        delete.bind(1, uid)
        try delete.run()
    }

    private func write(_ uid: Int64, _ client: ClientID, _ account: AccountID, _ lease: [UInt8], _ at: Timestamp) throws
    {
        insert.bind(1, uid)
        insert.bind(2, Int64(bitPattern: client.rawValue))
        insert.bind(3, account.text)
        insert.bind(4, lease)
        insert.bind(5, at.milliseconds)
        try insert.run()
    }

    private func rows(
        of uid: Int64
    ) throws -> [(client: ClientID, account: AccountID, lease: [UInt8], at: Timestamp)] {
        byUser.bind(1, uid)
        var rows: [(client: ClientID, account: AccountID, lease: [UInt8], at: Timestamp)] = []
        while try byUser.next() {
            guard let account = AccountID(byUser.text(1)) else { continue }
            rows.append(
                (
                    ClientID(rawValue: UInt64(bitPattern: byUser.int(0))), account, byUser.blob(2),
                    Timestamp(milliseconds: byUser.int(3))
                ))
        }
        return rows
    }
}

extension UserRole {
    /// Notes that a client found another account under a user's name (N14).
    func note(_ found: ReportInProgress.FoundAccount, by lease: Lease) throws {
        guard let user = try users.find(uid: found.uid) else { return }
        if found.isNews, !user.possiblyRenamed {
            try users.flagRenamed(user.uid)
            totals.possiblyRenamed += 1
        }
        try mismatches.add(
            AccountMismatch(account: found.account, client: lease.client, lease: lease.id, at: now), to: user.uid)
    }

    /// What another account under a user's name means for the task: this client has done its part, and another one looks. When
    /// enough clients that do finish buckets have found the same account, the task has failed, visibly, until the id is corrected.
    ///
    /// If an operator has corrected the id since the lease was granted, its holder was asked about the wrong account. That says
    /// nothing about the right one: the user waits as if nobody had looked.
    func judgeMismatch(_ account: AccountID, _ position: Int, _ report: inout ReportInProgress) throws {
        let uid = report.users.entries[position].uid
        let lease = report.lease
        let isCurrent = Self.isCurrent(lease, since: try mismatches.correction(of: uid)?.at)
        report.accounts.append(ReportInProgress.FoundAccount(uid: uid, account: account, isNews: isCurrent))
        guard isCurrent else { return report.bucket[position].makeOvertaken() }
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

    /// Whether the holder of a lease was asked about the account that is stored now.
    private static func isCurrent(_ lease: Lease, since corrected: Timestamp?) -> Bool {
        corrected.map { lease.granted > $0 } ?? true
    }

    /// What clients found that were asked about the account that is stored now.
    func currentMismatches(of uid: Int64) throws -> [AccountMismatch] {
        let corrected = try mismatches.correction(of: uid)?.at
        return try mismatches.all(of: uid).filter { mismatch in
            try leases.find(mismatch.lease).map { Self.isCurrent($0, since: corrected) } ?? false
        }
    }

    /// Whether a client repeats what an ended lease of its has said already.
    func isMismatch(_ result: ReportedResult, under lease: Lease, uid: Int64) throws -> Bool {
        try mismatches.all(of: uid).contains { $0.lease == lease.id && $0.account == result.accountID }
    }

    /// Compares the account id of an operator's list with the stored one: it fills a gap, completes an id that lost digits, and
    /// replaces another one only if that is asked for. An id never loses digits.
    ///
    /// - Returns: the user as it is now; `nil` when the ids differ.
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
        if user.possiblyRenamed { totals.possiblyRenamed -= 1 }
        if user.account != nil {
            try mismatches.correct(user.uid, to: account, at: now)
            try checkAgain(user)
        }
        return try users.find(uid: user.uid)
    }

    /// A waiting task that was set apart for its account is one like others again, also while it is leased.
    private func putBack(_ key: TaskKey) throws {
        guard case (var bucket, let position)? = try standing(of: key).bucket, bucket[position].isMismatched else {
            return
        }
        switch bucket.state {
        case .ready:
            withdraw(bucket)
            bucket[position].dismissMismatch()
            bucket.apart = nil
            offer(bucket)
        case .leased:
            if bucket[position].reported {
                bucket[position].makeOvertaken()
            } else {
                bucket[position].dismissMismatch()
            }
            bucket.apart = nil
        case .closed: return
        }
        try buckets.save(bucket)
    }

    /// A user whose account was corrected gets another chance: failed tasks begin anew, and the clients that found the other
    /// account may have it again.
    private func checkAgain(_ user: UserRow) throws {
        let reporters = Set(try mismatches.all(of: user.uid).map(\.client)).sorted()
        var seen: Set<ServiceName> = []
        for task in try chain(from: user.last) {
            let service = service(of: task.key)
            guard seen.insert(service).inserted else { continue }
            for client in reporters { try exclusions.lift(client, from: task.key) }
            try putBack(task.key)
            let marking = Marking(service: service, lane: lane(of: task.key))
            guard try standing(of: task.key).state == .failed, refusal(for: marking) == nil,
                let current = try users.find(uid: user.uid)
            else { continue }
            _ = try recheck(current, marking, try queues.queue(marking))
        }
    }
}
