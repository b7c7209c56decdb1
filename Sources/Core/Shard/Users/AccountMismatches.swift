import ShardMessages
import ShardStore
import Values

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
