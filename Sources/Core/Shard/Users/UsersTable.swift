import Coding
import ShardMessages
import ShardStore
import Values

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
    var marks: UserMarks
    var past: UserPast = UserPast()

    var possiblyRenamed: Bool { marks.contains(.mismatch) }
    var reference: UserReference? { name.map { UserReference(screenName: $0, accountID: account) } }
    /// The name under which the user was added; `nil` if it was added by id.
    var ownName: ScreenName? { name?.isID == true ? past.formerName : name }
}

/// A user's former name and withdrawn ids. Few users have any, so they are stored apart.
struct UserPast: Equatable, PackedRecord {
    /// The user's key before it was changed to `id:ID`.
    var formerName: ScreenName?
    /// The numbers of the leases that may have contained an id that was later withdrawn. Their results do not count.
    var doubtedLeases: Range<Int64> = 0..<0
    /// The id that only reverted lists have given.
    var withdrawnID: AccountID?

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let name: ScreenName? = try coder.next(\.formerName)
        let (first, end) = try (coder.next(\.doubtedLeases.lowerBound), coder.next(\.doubtedLeases.upperBound))
        try coder.require(first <= end, "leases")
        return Self(formerName: name, doubtedLeases: first..<end, withdrawnID: try coder.trailing(\.withdrawnID))
    }
}

/// The users, append-only in order of arrival, with their totals and the tombstones of the deleted ones.
final class UsersTable {
    static let pastsTable: String = "CREATE TABLE user_pasts(uid INTEGER PRIMARY KEY, past BLOB NOT NULL) STRICT;"

    let tombstones: Tombstones
    private(set) var totals: UserTotals
    private var savedTotals: UserTotals
    private let context: ShardContext
    private let queues: TaskQueues
    private let cache: BucketCache
    private let sql: StatementCache
    private(set) var nextUID: Int64
    /// The cached result of ``hasNameless()``.
    private var knowsNameless: Bool?
    /// The users that the present log entry or query has read. Asking, review and count each need the same ones.
    private var recent: [Int64: UserRow] = [:]

    init(_ context: ShardContext, queues: TaskQueues, cache: BucketCache) throws {
        self.cache = cache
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

    func countGrant() { totals.leasesGranted += 1 }

    func countResults(_ count: Int) {
        totals.resultsAccepted += count
        if context.keepsResultHistory { totals.history.record(count, at: context.now) }
    }

    func endResultHistory(at time: Timestamp) { totals.history.end(at: time) }

    /// Adds a user under ``nextUID``.
    ///
    /// - Parameter wasDeleted: whether it is counted among the deleted users until now.
    /// - Returns: `false` when the name is there already; nothing changed then.
    func add(_ user: UserReference, last: TaskKey?, generation: Int64, wasDeleted: Bool, marks: UserMarks = []) throws
        -> Bool
    {
        let added: Int = try sql.run(
            "INSERT INTO users VALUES(?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING", nextUID, user.screenName,
            user.accountID, context.now, last?.rawValue ?? 0, generation, marks.rawValue)
        guard added == 1 else { return false }
        nextUID += 1
        totals.addUsers(1, of: user.screenName.platform)
        if wasDeleted { totals.deleted -= 1 }
        if last == nil { totals.unmarked += 1 }
        if user.screenName.isID { knowsNameless = true }
        return true
    }

    func find(_ name: ScreenName) throws -> UserRow? {
        try keep(sql.first("SELECT * FROM users WHERE name = ?", name, read: user))
    }

    /// Finds many users. Those that were added in this order are read together, which saves a search of the index for each.
    func find(_ names: [ScreenName?]) throws -> [UserRow?] {
        var following: ArraySlice<UserRow> = []
        var previous: Int64?
        return try names.enumerated().map { place, name in
            guard let name else { return nil }
            if following.first?.name == name { return following.popFirst() }
            guard let user = try find(name) else { return nil }
            if following.isEmpty, previous == user.uid - 1 {
                following = try users(user.uid + 1...Int64.max, limit: names.count - place - 1)[...]
            }
            previous = user.uid
            return user
        }
    }

    func find(uid: Int64) throws -> UserRow? {
        try recent[uid] ?? keep(sql.first("SELECT * FROM users WHERE uid = ?", uid, read: user))
    }

    private func keep(_ user: UserRow?) -> UserRow? {
        if let user, recent.count < 2 * Limits.rowsPerEntry { recent[user.uid] = user }
        return user
    }

    func forgetRecent() { if !recent.isEmpty { recent = [:] } }

    /// Whether any user has a key of the form `id:ID`.
    func hasNameless() throws -> Bool {
        let found: Bool = try knowsNameless ?? sql.exists("SELECT 1 FROM users WHERE name > 'id:' AND name < 'id;'")
        knowsNameless = found
        return found
    }

    /// The users in the range that have an id.
    func identified(_ uids: Range<Int64>) throws -> [UserRow] {
        try sql.all(
            "SELECT * FROM users WHERE uid >= ? AND uid < ? AND account NOT NULL ORDER BY uid", uids.lowerBound,
            uids.upperBound, read: user)
    }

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

    func setLast(_ key: TaskKey, of user: UserRow) throws {
        try sql.run("UPDATE users SET last = ? WHERE uid = ?", key, user.uid)
        recent[user.uid]?.last = key
        if user.last == nil { totals.unmarked -= 1 }
    }

    /// Sets the account id and clears `possiblyRenamed`.
    func setAccount(_ user: inout UserRow, _ account: AccountID?, isFound: Bool) throws {
        if user.possiblyRenamed { totals.possiblyRenamed -= 1 }
        try writeAccount(&user, account, isFound: isFound)
    }

    /// Keeps the user's id for good, so that no revert takes it back, and clears `possiblyRenamed`.
    func keepAccount(of user: inout UserRow) throws {
        // Before state version 8 the count was not lowered here, and all replicas must agree.
        if user.possiblyRenamed, context.version.includes(.keptAccounts) { totals.possiblyRenamed -= 1 }
        try writeAccount(&user, user.account, isFound: false)
    }

    private func writeAccount(_ user: inout UserRow, _ account: AccountID?, isFound: Bool) throws {
        user.account = account
        user.marks.subtract([.mismatch, .foundID, .listedID])
        if isFound, account != nil { user.marks.insert(.foundID) }
        try sql.run("UPDATE users SET account = ?, flags = ? WHERE uid = ?", account, user.marks.rawValue, user.uid)
        recent[user.uid] = nil
        cache.forgetAll()
    }

    func setPossiblyRenamed(_ isSet: Bool, of user: UserRow) throws {
        guard isSet != user.possiblyRenamed else { return }
        try mark(user.uid, .mismatch, isSet)
        totals.possiblyRenamed += isSet ? 1 : -1
    }

    func mark(_ uid: Int64, _ marks: UserMarks, _ isSet: Bool = true) throws {
        try sql.run(
            "UPDATE users SET flags = flags & ~? | ? WHERE uid = ?", marks.rawValue, isSet ? marks.rawValue : 0, uid)
        if isSet { recent[uid]?.marks.formUnion(marks) } else { recent[uid]?.marks.subtract(marks) }
    }

    /// Stores the user's key and its past.
    func saveNameAndPast(of user: inout UserRow) throws {
        user.marks.insert(.past)
        try sql.run("UPDATE users SET name = ?, flags = ? WHERE uid = ?", user.name, user.marks.rawValue, user.uid)
        try sql.run("REPLACE INTO user_pasts VALUES(?, ?)", user.uid, user.past.encoded())
        recent[user.uid] = nil
        knowsNameless = nil
        cache.forgetAll()
    }

    /// Erases the personal data of a row, and counts the user as deleted.
    func empty(_ user: UserRow) throws {
        guard let name = user.name else { return }
        totals.addUsers(-1, of: name.platform)
        totals.deleted += 1
        if user.possiblyRenamed { totals.possiblyRenamed -= 1 }
        if user.last == nil { totals.unmarked -= 1 }
        try sql.run("UPDATE users SET name = NULL, account = NULL, added = 0, flags = 0 WHERE uid = ?", user.uid)
        if user.marks.contains(.past) { try sql.run("DELETE FROM user_pasts WHERE uid = ?", user.uid) }
        recent[user.uid] = nil
        knowsNameless = nil
        cache.forgetAll()
    }

    private func user(_ row: StoredRow) throws -> UserRow {
        var user: UserRow = try UserRow(
            uid: row[0], name: row[1], account: row[2], added: row[3],
            last: row.column(4).integer == 0 ? nil : queues.key(in: row, at: 4), generation: row[5],
            marks: UserMarks(rawValue: row.count(6)))
        guard user.marks.contains(.past) else { return user }
        let past: UserPast? = try sql.first("SELECT past FROM user_pasts WHERE uid = ?", user.uid) { try $0.record(0) }
        try row.require(past != nil, at: 6)
        user.past = past ?? UserPast()
        return user
    }
}
