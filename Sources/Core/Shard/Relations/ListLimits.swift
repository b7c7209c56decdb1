import ShardStore

/// How long a list each user of a live lease may have. It is fixed at the grant, because the holder goes by it. A lease
/// without users of datasets has one row for all. Before state version 14 it has none, and goes by its service.
struct ListLimits {
    static let table: String = """
        CREATE TABLE list_limits(
            lease INTEGER NOT NULL, uid INTEGER NOT NULL, connections INTEGER NOT NULL, PRIMARY KEY(lease, uid)
        ) STRICT, WITHOUT ROWID;
        """

    /// No user has this uid.
    static let allUsers: Int64 = 0

    let sql: StatementCache

    func set(_ limit: Int, for uid: Int64, under lease: Lease) throws {
        try sql.run("REPLACE INTO list_limits VALUES(?, ?, ?)", lease.number, uid, limit)
    }

    func limit(for uid: Int64, under lease: Lease) throws -> Int? {
        try sql.first(
            "SELECT connections FROM list_limits WHERE lease = ? AND uid IN (?, ?)", lease.number, uid, Self.allUsers
        ) { try $0.count(0) }
    }

    /// What the lease tells its holder.
    func highest(under lease: Lease) throws -> Int? {
        try sql.first("SELECT connections FROM list_limits WHERE lease = ? ORDER BY 1 DESC", lease.number) {
            try $0.count(0)
        }
    }

    func forget(_ lease: Lease) throws { try sql.run("DELETE FROM list_limits WHERE lease = ?", lease.number) }
}
