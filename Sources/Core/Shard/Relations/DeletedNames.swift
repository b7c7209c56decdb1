import ShardMessages
import ShardStore

/// The names and ids that were ever deleted, in any shard, by their keyed hashes.
final class DeletedNames {
    struct Entry {
        var state: NameState
        /// Whether imports refuse the name.
        var isBlocked = false
        /// Whether lists still contain the name. It stays hidden meanwhile, even if it was added again.
        var isBeingErased = false
    }

    static let table = """
        CREATE TABLE deleted_names(
            name INTEGER PRIMARY KEY, version INTEGER NOT NULL, deleted INTEGER NOT NULL, blocked INTEGER NOT NULL,
            erasing INTEGER NOT NULL
        ) STRICT;
        """

    /// Leads from the names of a deleted account, and from its id, to its id. Users below `later` were there before.
    static let accountsTable: String = """
        CREATE TABLE deleted_accounts(key INTEGER PRIMARY KEY, account INTEGER NOT NULL, later INTEGER NOT NULL) STRICT;
        CREATE INDEX deleted_accounts_account ON deleted_accounts(account);
        """

    private let sql: StatementCache
    private let context: ShardContext
    private(set) var isEmpty: Bool

    init(_ context: ShardContext) throws {
        self.context = context
        sql = context.sql
        isEmpty = try !sql.exists("SELECT 1 FROM deleted_names")
    }

    /// A name without a row has version 0.
    func entry(_ key: NameKey) throws -> Entry {
        let stored = isEmpty ? nil : try sql.first("SELECT * FROM deleted_names WHERE name = ?", key, read: Self.entry)
        return stored ?? Entry(state: NameState(key: key, version: 0, isDeleted: false))
    }

    /// Whether the name must be neither stored nor shown.
    func hides(_ key: @autoclosure () -> NameKey) throws -> Bool {
        guard !isEmpty else { return false }
        let entry = try entry(key())
        return entry.state.isDeleted || entry.isBeingErased
    }

    func save(_ entry: Entry) throws {
        try sql.run(
            "REPLACE INTO deleted_names VALUES(?, ?, ?, ?, ?)", entry.state.key, entry.state.version,
            entry.state.isDeleted, entry.isBlocked, entry.isBeingErased)
        isEmpty = false
    }

    func all() throws -> [NameState] { try sql.all("SELECT * FROM deleted_names") { try Self.entry($0).state } }

    // MARK: Accounts

    func link(_ key: NameKey, to account: NameKey, firstLaterUser: Int64) throws {
        try sql.run("REPLACE INTO deleted_accounts VALUES(?, ?, ?)", key, account, firstLaterUser)
    }

    /// A name that is added again may be another account's.
    func unlink(_ name: NameKey) throws {
        try sql.run("DELETE FROM deleted_accounts WHERE key = ? AND key != account", name)
    }

    /// Whether the name was deleted as that of one account, so that other accounts may bear it. Before state version 8, a
    /// block holds for them too.
    func sparesIDs(_ name: NameKey) throws -> Bool {
        try sql.exists("SELECT 1 FROM deleted_accounts WHERE key = ? AND key != account", name)
            && (context.version.includes(.jobs) || !entry(name).isBlocked)
    }

    /// Whether this shard had the user before it learnt that the account is deleted.
    func predates(_ uid: Int64, deletionOf account: NameKey) throws -> Bool {
        try sql.exists("SELECT 1 FROM deleted_accounts WHERE key = ? AND later > ?", account, uid)
    }

    /// The keys of all names of the account that has this key, and that of its id.
    func keys(sharingAccountWith key: NameKey) throws -> [NameKey] {
        try sql.all(
            "SELECT key FROM deleted_accounts WHERE account = (SELECT account FROM deleted_accounts WHERE key = ?) ORDER BY 1",
            key
        ) { try $0[0] }
    }

    /// The deletions of all accounts that have not come back.
    func deletions() throws -> [AccountDeletion] {
        let ids: [NameKey] = try sql.all("SELECT key FROM deleted_accounts WHERE key = account ORDER BY 1") {
            try $0[0]
        }
        return try ids.map(entry).filter(\.state.isDeleted).map { id in
            let names: [NameKey] = try keys(sharingAccountWith: id.state.key).filter { $0 != id.state.key }
            return try AccountDeletion(
                account: id.state, names: names.map { try entry($0).state }, isBlocked: id.isBlocked)
        }
    }

    private static func entry(_ row: StoredRow) throws -> Entry {
        try Entry(
            state: NameState(key: row[0], version: row.count(1), isDeleted: row[2]), isBlocked: row[3],
            isBeingErased: row[4])
    }
}
