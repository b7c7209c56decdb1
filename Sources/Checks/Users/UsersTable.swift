import Coding
import ShardStore

/// A user's row. A deleted user's row stays, without a name, so that its tasks stay in their ranges.
struct UserRow {
    var uid: Int64
    /// `nil`: deleted.
    var name: ScreenName?
    var account: AccountID?
    var added: Timestamp
    /// The user's latest task, of any service.
    var last: TaskKey?
    var generation: Int64
    /// A result named another account id.
    var possiblyRenamed: Bool

    var reference: UserReference? { name.map { UserReference(screenName: $0, accountID: account) } }
}

/// The users, append-only in order of arrival, with their totals and the tombstones of the deleted ones.
final class UsersTable {
    let tombstones: Tombstones
    var totals: UserTotals
    private var savedTotals: UserTotals
    private let context: ShardContext
    private let queues: TaskQueues
    private let sql: StatementCache
    private(set) var nextUID: Int64

    init(_ context: ShardContext, queues: TaskQueues) throws {
        self.context = context
        sql = context.sql
        self.queues = queues
        nextUID = try sql.value("SELECT max(uid) + 1 FROM users") ?? 1
        tombstones = try Tombstones(sql, key: context.keys.tombstone)
        totals = try context.load("totals") ?? UserTotals()
        savedTotals = totals
    }

    /// Writes the totals if they have changed.
    func flush() throws {
        guard totals != savedTotals else { return }
        try context.store("totals", totals)
        savedTotals = totals
    }

    /// Adds a user under ``nextUID``.
    ///
    /// - Returns: `false` when the name is there already; nothing changed then.
    func add(_ user: UserReference, at: Timestamp, last: TaskKey?, generation: Int64) throws -> Bool {
        let added: Int = try sql.run(
            "INSERT INTO users VALUES(?, ?, ?, ?, ?, ?, 0) ON CONFLICT DO NOTHING", nextUID, user.screenName,
            user.accountID, at, last?.rawValue ?? 0, generation)
        guard added == 1 else { return false }
        nextUID += 1
        return true
    }

    func find(_ name: ScreenName) throws -> UserRow? {
        try sql.first("SELECT * FROM users WHERE name = ?", name, read: user)
    }

    func find(uid: Int64) throws -> UserRow? { try sql.first("SELECT * FROM users WHERE uid = ?", uid, read: user) }

    /// Users `first...last` by uid, deleted ones included, at most `limit`.
    func users(_ uids: ClosedRange<Int64>, limit: Int = Int.max) throws -> [UserRow] {
        try sql.all(
            "SELECT * FROM users WHERE uid BETWEEN ? AND ? ORDER BY uid LIMIT ?", uids.lowerBound, uids.upperBound,
            limit, read: user)
    }

    /// Users whose name begins with `text`, after `name`, by name.
    func users(prefix text: String, after name: String, limit: Int) throws -> [UserRow] {
        // `~` sorts behind every character of a name.
        try sql.all(
            "SELECT * FROM users WHERE name > ? AND name >= ? AND name < ? ORDER BY name LIMIT ?", name, text,
            text + "~", limit, read: user)
    }

    /// The names and account ids of consecutive users. A grant needs no other columns, and uids have no gaps.
    func references(_ uids: ClosedRange<Int64>) throws -> [BucketUsers.Entry] {
        var entries: [BucketUsers.Entry] = []
        entries.reserveCapacity(uids.count)
        try sql.forEach(
            "SELECT name, account FROM users WHERE uid BETWEEN ? AND ? ORDER BY uid", uids.lowerBound, uids.upperBound
        ) { row in
            let name: ScreenName? = try row[0]
            let user: UserReference? = try name.map { try UserReference(screenName: $0, accountID: row[1]) }
            entries.append(BucketUsers.Entry(uid: uids.lowerBound + Int64(entries.count), user: user))
        }
        guard entries.count == uids.count else { throw sql.damage("a row of `users` is missing among \(uids)") }
        return entries
    }

    func setLast(_ uid: Int64, _ key: TaskKey) throws {
        try sql.run("UPDATE users SET last = ? WHERE uid = ?", key, uid)
    }

    /// Sets the account id and clears `possiblyRenamed`.
    func setAccount(_ uid: Int64, _ account: AccountID) throws {
        try sql.run("UPDATE users SET account = ?, flags = 0 WHERE uid = ?", account, uid)
    }

    func flagRenamed(_ uid: Int64, _ isRenamed: Bool = true) throws {
        try sql.run("UPDATE users SET flags = ? WHERE uid = ?", isRenamed, uid)
    }

    /// Erases the personal data of a row.
    func empty(_ uid: Int64) throws {
        try sql.run("UPDATE users SET name = NULL, account = NULL, added = 0, flags = 0 WHERE uid = ?", uid)
    }

    private func user(_ row: StoredRow) throws -> UserRow {
        try UserRow(
            uid: row[0], name: row[1], account: row[2], added: row[3],
            last: row.column(4).integer == 0 ? nil : queues.key(in: row, at: 4), generation: row[5],
            possiblyRenamed: row.count(6) & 1 != 0)
    }
}
